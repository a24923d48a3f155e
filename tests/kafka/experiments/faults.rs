//! Compares brokers and ZooKeeper under faults with Apache Kafka.

use ::outcome::Verdict;
use scenario::Options;
use sim::Outcome;
use state::ClusterState;
use trace::{Name, Partition};

use super::{assert_blocked, outcome, run_with_seed, story_time};
use crate::support::{plan, run};

/// The result of a run with one topic that has a leader on each of three brokers.
pub(super) struct FaultRun {
    pub outcome: Outcome,
    /// The longest time without an acknowledgement per partition, in seconds.
    pub outages: [f64; 3],
    /// The final leader of each partition.
    pub leaders: [Option<i32>; 3],
    /// The number of controller elections.
    controllers: usize,
}

pub(super) fn run_with_faults(chaos: &str, faults: &str, also: &[&str]) -> FaultRun {
    let faults = format!("fault=[{faults}]");
    let chaos = format!("phases.chaos=\"{chaos}\"");
    let set: Vec<&str> = [faults.as_str(), chaos.as_str()].into_iter().chain(also.iter().copied()).collect();
    let outcome = outcome("three-brokers", &set);
    let mut state = ClusterState::default();
    outcome.events.iter().for_each(|event| state.apply(event));
    let producer = &state.clients[&Name::new("load-0")];
    let of = |index: i32| Partition::new("t", index);
    let outages = [0, 1, 2].map(|index| producer.partitions[&of(index)].blocked.longest(state.at) as f64 / 1e9);
    let leaders = [0, 1, 2].map(|index| state.partitions[&of(index)].leader);
    let controllers = state.controller.map_or(0, |(_, epoch)| epoch as usize);
    FaultRun { outcome, outages, leaders, controllers }
}

impl FaultRun {
    /// Asserts that every record was acknowledged and stored once, and that each partition's outage in seconds is in
    /// its range.
    #[track_caller]
    pub fn assert_no_loss_and_outages(&self, outages: [std::ops::RangeInclusive<f64>; 3]) {
        let record = &self.outcome.record;
        assert_eq!(record.verdict, Verdict::Pass, "{}", record.reason);
        let records = record.records;
        assert_eq!((records.acked, records.lost, records.duplicated), (records.sent, 0, 0), "{records:?}");
        // `-- --nocapture kafka::experiments` prints the figures of benches/real-time/README.md.
        println!("silent for {:.1?} s", self.outages);
        let within = self.outages.iter().zip(&outages).all(|(seen, expected)| expected.contains(seen));
        assert!(within, "silent for {:?} s, not {outages:?}", self.outages);
    }
}

/// A session of 18 s expires 12 to 20 s after a crash: it counts from the last ping, and expires on a tick.
const UNTIL_SESSION_EXPIRES: std::ops::RangeInclusive<f64> = 12.0..=20.9;

#[test]
#[ignore = "slow"]
fn a_crashed_brokers_partitions_move_when_its_session_expires() {
    for (node, leaders) in [("broker-3", [1, 2, 1]), ("controller", [2, 2, 3])] {
        let seen =
            run_with_faults("60s", &format!(r#"{{ at = "10s", kind = "crash", node = "{node}", down = "30s" }}"#), &[]);
        seen.assert_no_loss_and_outages([UNTIL_SESSION_EXPIRES; 3]);
        assert_eq!(seen.leaders, leaders.map(Some), "{node}");
    }
}

#[test]
#[ignore = "slow"]
fn a_broker_restarted_right_after_a_crash_is_unavailable_until_its_old_session_expires() {
    for at in ["4s", "8s"] {
        let seen = run_with_faults(
            "60s",
            &format!(r#"{{ at = "{at}", kind = "crash", node = "broker-3", down = "2s" }}"#),
            &[],
        );
        seen.assert_no_loss_and_outages([UNTIL_SESSION_EXPIRES; 3]);
        assert_eq!(seen.leaders, [1, 2, 1].map(Some));
    }
}

#[test]
#[ignore = "slow"]
fn a_rolling_restart_barely_interrupts_writes() {
    let rolling = r#"{ at = "8s", kind = "rolling-restart", nodes = "brokers", down = "3s", gap = "15s" }"#;
    run_with_faults("75s", rolling, &[]).assert_no_loss_and_outages([0.0..=1.3, 0.0..=1.3, 0.0..=1.3]);
}

#[test]
#[ignore = "slow"]
fn a_paused_broker_loses_its_partitions_only_when_its_session_expires() {
    let pause = |node: &str, lasts: &str| {
        run_with_faults("70s", &format!(r#"{{ at = "8s", kind = "pause", node = "{node}", for = "{lasts}" }}"#), &[])
    };
    let short = pause("broker-3", "10s");
    short.assert_no_loss_and_outages([9.5..=10.5, 9.5..=10.5, 9.5..=10.5]);
    assert_eq!((short.leaders, short.controllers), ([1, 2, 3].map(Some), 1));
    // The producer waits for `request.timeout.ms` before it looks for another leader.
    let (others, own) = (UNTIL_SESSION_EXPIRES, 29.0..=31.5);
    let long = pause("broker-3", "40s");
    long.assert_no_loss_and_outages([others.clone(), others.clone(), own.clone()]);
    assert_eq!((long.leaders, long.controllers), ([1, 2, 1].map(Some), 1));
    let controller = pause("controller", "40s");
    controller.assert_no_loss_and_outages([own, others.clone(), others]);
    assert_eq!((controller.leaders, controller.controllers), ([2, 2, 3].map(Some), 2));
}

#[test]
#[ignore = "slow"]
fn a_leader_cut_off_from_zookeeper_keeps_leading_until_the_network_heals() {
    let cut = |node: &str, also: &[&str]| {
        let cut = format!(r#"{{ at = "8s", kind = "partition", from = "{node}", to = "zookeepers", for = "40s" }}"#);
        run_with_faults("70s", &cut, also)
    };
    cut("broker-3", &[]).assert_no_loss_and_outages([0.0..=1.0, 0.0..=1.0, 22.0..=28.5]);
    cut("controller", &[]).assert_no_loss_and_outages([22.0..=28.5, 0.0..=1.0, 0.0..=1.0]);
    let acks = [r#"producer.load.config.acks="1""#, "producer.load.config.enable.idempotence=false"];
    let lost = cut("broker-3", &acks).outcome.record.records.lost;
    assert!((350..=500).contains(&lost), "{lost} lost, 419 on the real cluster");
}

#[test]
#[ignore = "slow"]
fn a_leader_without_followers_acknowledges_nothing_and_keeps_its_isr() {
    let cut = r#"{ at = "8s", kind = "partition", from = "broker-3", to = "other(brokers)", for = "60s" }"#;
    let seen = run_with_faults("90s", cut, &[]);
    seen.assert_no_loss_and_outages([30.0..=43.0, 30.0..=43.0, 60.0..=66.0]);
    assert_eq!(seen.leaders, [1, 2, 3].map(Some));
    assert!(story_time(&seen.outcome, "t/2  ISR 1,2,3 -> 3") > 78.0, "only after the cut");
}

#[test]
#[ignore = "slow"]
fn a_leader_that_reaches_one_follower_but_not_the_controller_blocks_writes() {
    let four = ["cluster.brokers=4", "topic.t.assignment=[[2, 3, 4], [3, 4, 2], [4, 2, 3]]"];
    let cut = r#"{ at = "8s", kind = "partition", from = "broker-2", to = ["broker-1", "broker-4"], for = "70s" }"#;
    let seen = run_with_faults("110s", cut, &four);
    seen.assert_no_loss_and_outages([66.0..=75.0, 0.0..=1.0, 30.0..=45.0]);
    assert_eq!(seen.leaders, [2, 3, 4].map(Some));
}

#[test]
#[ignore = "slow"]
fn after_all_brokers_crash_writes_resume_when_their_sessions_expire() {
    let seen = run_with_faults("60s", r#"{ at = "8s", kind = "crash", node = "brokers", down = "5s" }"#, &[]);
    seen.assert_no_loss_and_outages([12.0..=27.0, 12.0..=27.0, 12.0..=27.0]);
}

#[test]
#[ignore = "slow"]
fn writes_continue_without_a_zookeeper_quorum() {
    let seen = run_with_faults("80s", r#"{ at = "8s", kind = "crash", node = ["zk-1", "zk-2"], down = "60s" }"#, &[]);
    seen.assert_no_loss_and_outages([0.0..=1.0, 0.0..=1.0, 0.0..=1.0]);
    assert_eq!((seen.leaders, seen.controllers), ([1, 2, 3].map(Some), 1));
}

#[test]
#[ignore = "slow"]
fn a_leader_that_cannot_reach_the_controller_keeps_its_isr_and_writes_wait() {
    let outcome = outcome("cut-off-from-controller", &[]);
    assert_blocked(&outcome, "t", 145.0..=160.0);
    let records = outcome.record.records;
    assert!(records.failed + records.unknown > 400 && records.lost == 0, "{records:?}");
    // Before KIP-497 the leader wrote the ISR to ZooKeeper itself, so writes continued.
    let before = self::outcome("cut-off-from-controller", &[r#"cluster.config.inter.broker.protocol.version="2.6""#]);
    assert_blocked(&before, "t", 30.0..=45.0);
}

#[test]
#[ignore = "slow"]
fn a_follower_leads_when_a_leader_that_was_cut_off_dies() {
    let outcome = outcome("cut-off-then-dies", &[]);
    assert_blocked(&outcome, "t", 70.0..=78.0);
    assert_eq!(outcome.record.records.lost, 0);
}

#[test]
#[ignore = "slow"]
fn a_min_insync_replicas_above_the_replication_refuses_every_write_until_kafka_3_7() {
    let refused = outcome("min-insync-above-replicas", &[]);
    assert_eq!((refused.record.verdict, refused.record.records.acked), (Verdict::Fail, 0));
    assert!(refused.record.errors["t"].refused.contains_key("NOT_ENOUGH_REPLICAS"), "{:?}", refused.record.errors);
    let capped = outcome("min-insync-above-replicas", &[r#"cluster.config.inter.broker.protocol.version="3.7""#]);
    assert_eq!(capped.record.verdict, Verdict::Pass, "{}", capped.record.reason);
}

#[test]
#[ignore = "slow"]
fn a_flipped_bit_in_an_old_segment_costs_no_other_record() {
    // With these seeds, the flipped bit is in a batch header.
    for seed in crate::support::take([11, 13, 15], 1) {
        let outcome = run_with_seed("bit-rot-after-clean-stop", &[], seed);
        let records = outcome.record.records;
        assert!(records.lost < 200, "seed {seed}: {records:?}");
        assert!(!outcome.record.violations.iter().any(|it| it.oracle == "committed-durability"), "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn the_preferred_leader_returns_five_seconds_after_an_election() {
    let outcome = outcome("controller-restart", &[]);
    let after = story_time(&outcome, "leader 2 -> 1") - story_time(&outcome, "controller 1 -> 2");
    assert!((4.9..=7.0).contains(&after), "{after} s");
}

#[test]
#[ignore = "slow"]
fn without_a_supervisor_a_broker_that_starts_before_zookeeper_stays_down() {
    let alone = outcome("start-without-quorum", &[r#"cluster.restart="never""#]);
    story_time(&alone, "broker-3 stopped");
    let supervised = outcome("start-without-quorum", &[]);
    assert!(!supervised.digest().render(true).contains("broker-3 stopped"));
}

#[test]
#[ignore = "slow"]
fn followers_also_lose_the_records_that_their_leader_deleted() {
    let outcome = outcome("clock-jump-then-crash", &[]);
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    assert!(outcome.record.records.lost > 200, "{:?}", outcome.record.records);
}

#[test]
#[ignore = "slow"]
fn a_leader_that_restarts_remembers_one_batch_of_a_producer_and_stores_the_others_twice() {
    let outcome = outcome("leader-forgets-batches", &[]);
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    assert_eq!(outcome.record.records.lost, 0);
    assert!(outcome.signature().iter().all(|it| it.starts_with("duplicate/forgotten")));
}

#[test]
#[ignore = "slow"]
fn flush_ms_bounds_the_loss_only_with_a_short_flush_scheduler_interval() {
    let lost = |scheduler: &str| {
        let set = format!("cluster.config.log.flush.scheduler.interval.ms={scheduler}");
        let options = Options { set: vec![set], ..Options::default() };
        run(&plan("hazards/min-insync-one", 1, None, &options)).record.records.lost
    };
    // Six seconds at 20 records a second: 83 on the real cluster.
    assert!((1..=120).contains(&lost("1000")));
    // Brokers check only once, 30 s after they start. All later records are lost.
    assert!(lost("9223372036854775807") > 280);
}

#[test]
#[ignore = "slow"]
fn a_rack_failure_loses_nothing_because_replicas_are_spread_over_racks() {
    let brokers: Vec<String> =
        (1..=6).map(|id| format!(r#"{{ id = {id}, rack = "rack-{}" }}"#, (id - 1) / 2)).collect();
    let racks = format!("cluster.broker=[{}]", brokers.join(", "));
    let topic = r#"topic=[{ name = "t", partitions = 3, replication = 3, config = { min.insync.replicas = 2 } }]"#;
    let fault = r#"{ at = "8s", kind = "crash", node = ["broker-3", "broker-4"], down = "40s" }"#;
    let seen = run_with_faults("60s", fault, &["cluster.brokers=6", &racks, topic]);
    seen.assert_no_loss_and_outages([0.0..=20.9, 0.0..=20.9, 0.0..=20.9]);
}
