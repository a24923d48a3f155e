//! Derives from a plan's settings how long each step of a recovery may take. All times are in nanoseconds.

use scenario::{FaultKind, Plan, Selector, System};
use sorted::Map;
use trace::{Name, broker_name};

pub(super) const SECOND: u64 = 1_000_000_000;
/// The time for which ActiveMQ's store keeps the lock of a silent broker, with the time that it needs to notice the silence.
pub(super) const LEASE: u64 = 96 * SECOND;
/// The time that a broker needs to give up one attempt to reach the store.
pub(super) const STORE_CONNECT: u64 = 16 * SECOND;
/// Erlang's `net_setuptime`, and the pause between two attempts to connect.
pub(super) const NODE_CONNECT: u64 = 8 * SECOND;
/// `quorum_tick_interval`, at which a follower restarts an election that a late message has cancelled.
const RAFT_TICK: u64 = 5 * SECOND;
/// `khepri_default_timeout`, for which a change waits if a deposed leader of the metadata store has taken it.
pub(super) const METADATA_TIMEOUT: u64 = 30 * SECOND;
/// The time beyond the net tick for which a synchronous command waits if a deposed leader of a quorum queue has taken it.
pub(super) const COMMAND_TIMEOUT_MARGIN: u64 = 5 * SECOND;
/// The longest sequence of election timeouts: the wait for the leader, a pre-vote of a member with a short log, and a lost request.
const ELECTION_ROUNDS: u64 = 3;
/// The slowest links and disks that count as healthy, by their 99th percentiles.
const MAX_LATENCY: u64 = SECOND / 20;
const MAX_SYNC: u64 = SECOND / 5;
/// The time for retransmissions and queued writes after a link or a disk was slow.
const SLOW_FAULT_LINGER: u64 = 30 * SECOND;

/// The settings that limit the time of a recovery. Where brokers differ, each is the longest.
#[derive(Clone, Debug)]
pub struct RecoveryTimeouts {
    pub(super) brokers: Vec<Name>,
    /// The allowance for round trips, fsyncs and short back-offs in every deadline.
    pub(super) slack: u64,
    /// The time that the confirm or the delivery of one message of a backlog may take.
    pub(super) round: u64,
    /// `raft.adaptive_failure_detector.poll_interval`; 0 on ActiveMQ.
    pub(super) poll_interval: u64,
    /// The silence after which a node has closed its connection to another: 1.25 times `net_ticktime`. 0 on ActiveMQ.
    pub(super) net_tick: u64,
    /// `lockAcquireSleepInterval`; 0 on RabbitMQ.
    pub(super) lock_interval: u64,
    /// By consumer, the silence after which a broker has closed its connection. A consumer without heartbeats is missing.
    pub(super) idle_timeouts: Map<Name, u64>,
    /// By fault, the time for which its effect can outlast it.
    pub(super) lingers: Map<Name, u64>,
    /// By `isolate` fault with `except`, whether the exception can only be clients.
    pub(super) exceptions: Map<Name, bool>,
}

impl RecoveryTimeouts {
    /// Returns `None` if no deadline holds: the network or the disks are slow without any fault, or the brokers are those of
    /// RabbitMQ 3.10, which stay partitioned after healing, and wait for each other when they start.
    pub(in crate::queue) fn of(plan: &Plan) -> Option<RecoveryTimeouts> {
        if plan.queueing.is_rabbitmq_3() {
            return None;
        }
        let (latency, sync) = (plan.network.latency.p99.nanos(), plan.disk.sync.p99.nanos());
        if latency > MAX_LATENCY || sync > MAX_SYNC || plan.network.loss.0 > 0 || plan.network.bandwidth.is_some() {
            return None;
        }
        let ids = 1..=plan.cluster.brokers;
        let longest = |system: System, key: &str, unit: u64| match plan.system == system {
            true => ids.clone().map(|id| plan.cluster.broker_config(id).integer(key).unsigned_abs() * unit).max(),
            false => None,
        };
        let seconds = |key| longest(System::RabbitMq, key, SECOND).unwrap_or(0);
        let millis = |system, key| longest(system, key, SECOND / 1_000).unwrap_or(0);
        let has_heartbeats = || ids.clone().all(|id| plan.cluster.broker_config(id).integer("heartbeat") > 0);
        // Both brokers check periodically, and give a client up within three periods.
        let idle_timeout = |subscriber: &scenario::Subscriber| {
            let period = match (plan.system, subscriber.heartbeat) {
                (System::ActiveMq, _) => ["wireFormat.idleTimeout", "wireFormat.maxInactivityDuration"]
                    .into_iter()
                    .fold(0, |period, key| millis(System::ActiveMq, key).max(period)),
                (_, Some(heartbeat)) => heartbeat.nanos(),
                (_, None) if has_heartbeats() => seconds("heartbeat"),
                (_, None) => 0,
            };
            (period > 0).then(|| (Name::new(&subscriber.name), 3 * period))
        };
        let (mut lingers, mut exceptions) = (Map::new(), Map::new());
        for fault in &plan.faults {
            let id = Name::new(&fault.id);
            match &fault.kind {
                FaultKind::SlowLink { latency: delay, .. } | FaultKind::SlowDisk { sync: delay, .. } => {
                    lingers.insert(id, SLOW_FAULT_LINGER + 4 * delay.p99.nanos());
                }
                FaultKind::LossyLink { .. } => _ = lingers.insert(id, SLOW_FAULT_LINGER),
                FaultKind::Isolate { except: Some(except), .. } => {
                    exceptions.insert(id, matches!(except, Selector::Group(group) if group == "clients"));
                }
                _ => {}
            }
        }
        let clients = plan.producers.iter().map(|it| it.count).chain(plan.consumers.iter().map(|it| it.count));
        Some(RecoveryTimeouts {
            brokers: ids.clone().map(|id| broker_name(id as i32)).collect(),
            slack: 10 * SECOND + 100 * (latency + sync),
            // The clients share a broker, which may serve them in turn.
            round: SECOND / 50 * clients.map(u64::from).sum::<u64>() + 8 * (latency + sync),
            poll_interval: millis(System::RabbitMq, "raft.adaptive_failure_detector.poll_interval"),
            net_tick: seconds("net_ticktime") / 4 * 5,
            lock_interval: millis(System::ActiveMq, "lockAcquireSleepInterval"),
            idle_timeouts: plan.queueing.subscribers.iter().filter_map(idle_timeout).collect(),
            lingers,
            exceptions,
        })
    }

    /// The time from the suspicion of a leader to the election of the next.
    pub(super) fn election(&self) -> u64 {
        RAFT_TICK + ELECTION_ROUNDS * (self.poll_interval + SECOND)
    }
}
