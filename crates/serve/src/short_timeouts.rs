//! The settings of `--short-timeouts`, with which a cluster notices a failed node within a few seconds.

use scenario::System;

/// Returns `NAME=VALUE` arguments. Each timeout leaves room for several heartbeats, so that a busy machine causes no failover.
pub fn short_timeouts(system: System) -> &'static [&'static str] {
    match system {
        System::Kafka => &[
            "broker.session.timeout.ms=2000",
            "broker.heartbeat.interval.ms=300",
            "zookeeper.session.timeout.ms=2000",
            // ZooKeeper grants no session timeout below two ticks.
            "tickTime=500",
            "controller.socket.timeout.ms=3000",
            "replica.lag.time.max.ms=3000",
            "replica.socket.timeout.ms=3000",
            "replica.fetch.backoff.ms=100",
            "group.initial.rebalance.delay.ms=0",
            "group.min.session.timeout.ms=1000",
        ],
        System::RabbitMq => &["net_ticktime=4", "raft.adaptive_failure_detector.poll_interval=1000"],
        System::ActiveMq => &["lockAcquireSleepInterval=200"],
    }
}
