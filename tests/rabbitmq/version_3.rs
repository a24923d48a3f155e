//! Compares version 3.10 with the measurements of a real cluster, which `PAGE` shows.

use std::ops::RangeInclusive;

use trace::EventKind;

use super::load::*;
use crate::support::queue::comparison::*;
use crate::support::queue::load::*;

const PAGE: &str = "tests/external/real-rabbitmq/results.md";
/// The silence after which a node gives up a connection: `net_ticktime`, and up to a quarter more.
const NET_TICK: RangeInclusive<f64> = 60.0..=75.0;
/// The silence after which a quorum queue has a new leader.
const ELECTION: RangeInclusive<f64> = 5.0..=11.0;
/// The deliveries whose acknowledgements one failure can lose: the prefetch.
const IN_FLIGHT: RangeInclusive<f64> = 0.0..=10.0;
/// Messages a second. The real load had 50.
const RATE: u32 = 10;
const FLOWS: &[&str] = &["quorum-near", "quorum-far", "mirrored-near", "mirrored-far", "classic-near", "classic-far"];

fn load(faults: Vec<(f64, String)>, end: f64) -> Load {
    Load { version: "3.10", flows: FLOWS, rate: RATE, faults, end, ..Load::default() }
}

fn row(flows: &'static [&'static str], measures: Vec<Measure>) -> Row {
    (flows, measures)
}

fn cut_off(seconds: f64) -> (f64, String) {
    cut("other(brokers)", seconds)
}

/// The time for which the broker returned messages.
fn returned_for(real: RangeInclusive<f64>) -> Measure {
    Measure::seconds("returned for", real, |flow| vec![flow.returned as f64 / f64::from(RATE)])
}

/// The time in which the lost messages were published.
fn lost_for(real: RangeInclusive<f64>) -> Measure {
    Measure::seconds("lost the messages of", real, |flow| vec![flow.lost as f64 / f64::from(RATE)])
}

/// The times of the events that `is_wanted` selects, in seconds from the load's time 0.
fn times(run: &Run, is_wanted: impl Fn(&EventKind) -> bool) -> Vec<f64> {
    let events = run.outcome.events.iter().filter(|event| is_wanted(&event.kind));
    events.map(|event| event.at as f64 / 1e9 - WARMUP - LEAD).collect()
}

#[test]
#[ignore = "slow"]
fn a_kill_moves_replicated_queues_and_returns_the_messages_for_a_classic_queue() {
    let run = load(vec![kill(0.0, 1, 26.6)], 32.0).run();
    let rows = vec![
        row(&["quorum-near", "quorum-far"], vec![lost(0..=0), twice(0..=3), pause(0.2..=0.6)]),
        row(&["mirrored-near", "mirrored-far"], vec![lost(0..=0), twice(3..=3).within(IN_FLIGHT), pause(0.4..=0.4)]),
        row(&["classic-far"], vec![lost(0..=0), twice(3..=4).within(IN_FLIGHT), returned_for(26.2..=26.6)]),
    ];
    assert_rows(PAGE, "kill -9, back after 26.6 s", &run, rows);
    let (at, code, text) = &run.flows["classic-far"].errors[0];
    let expected =
        "NOT_FOUND - home node 'rabbit@broker-1' of durable queue 'classic-far' in vhost '/' is down or inaccessible";
    assert_eq!((*code, text.as_str()), (404, expected));
    assert!(*at < 1.5, "the consumer's first attempt fails at once, not at {at} s");
    assert!(run.flows["mirrored-far"].cancels.is_empty(), "a consumer moves to the new master without a cancel");
}

#[test]
#[ignore = "slow"]
fn a_kill_loses_only_the_unconfirmed_messages_that_are_under_way() {
    let flows = &["quorum-near-plain", "mirrored-near-plain"];
    let run = Load { flows, allow: &["lost-write/unconfirmed"], ..load(vec![kill(0.0, 1, 3.0)], 5.0) }.run();
    let never_arrived = Measure::count("never arrived", 1..=1, |flow| vec![flow.never_arrived as f64]);
    assert_rows(PAGE, "kill -9, without confirms", &run, vec![row(flows, vec![never_arrived.within(0.0..=1.0)])]);
}

#[test]
#[ignore = "slow"]
fn a_rolling_restart_loses_nothing() {
    let run = load(vec![stop(0.0, 1, 13.5), stop(16.0, 2, 3.0), stop(22.0, 3, 3.0)], 28.0).run();
    let repeats = |real| twice(real).within(0.0..=30.0);
    let rows = vec![
        row(&["quorum-near", "quorum-far"], vec![lost(0..=0), repeats(13..=17), pause(0.15..=2.0)]),
        row(&["mirrored-near", "mirrored-far"], vec![lost(0..=0), repeats(16..=17), pause(0.0..=1.3)]),
        row(&["classic-far"], vec![lost(0..=0), repeats(17..=17), returned_for(13.0..=14.0)]),
    ];
    assert_rows(PAGE, "clean stop and start of each", &run, rows);
}

#[test]
#[ignore = "slow"]
fn a_short_freeze_of_one_node_pauses_a_mirrored_queue_on_all() {
    let run = load(vec![freeze(10.0)], 14.0).run();
    let rows = vec![
        row(&["quorum-far"], vec![lost(0..=0), twice(0..=0), pause(7.0..=7.0).within(ELECTION)]),
        row(&["quorum-near"], vec![lost(0..=0), twice(0..=0), pause(10.4..=10.4)]),
        row(&["mirrored-near", "mirrored-far"], vec![lost(0..=0), twice(0..=0), pause(10.0..=10.0)]),
        row(&["classic-near", "classic-far"], vec![lost(0..=0), twice(0..=0), pause(10.0..=10.0)]),
    ];
    assert_rows(PAGE, "frozen for 10 s", &run, rows);
}

#[test]
#[ignore = "slow"]
fn a_freeze_past_the_net_tick_leaves_the_nodes_partitioned() {
    let run = Load { allow: &["liveness/partitioned", "unseen"], ..load(vec![freeze(70.0)], 85.0) }.run();
    let rows = vec![
        row(&["quorum-far"], vec![lost(0..=0), pause(6.8..=6.8).within(ELECTION)]),
        row(&["mirrored-near", "classic-near"], vec![lost(0..=0), pause(70.0..=70.0)]),
        row(&["mirrored-far"], vec![pause(68.0..=68.0).within(NET_TICK), lost_for(110.3..=110.3).differs(0.0..=0.0)]),
    ];
    assert_rows(PAGE, "frozen for 70 s", &run, rows);
    let far = &run.flows["classic-far"];
    assert!(far.nacked > 0 && far.returned > 0 && far.subscriptions.is_empty(), "the queue stays down: {far:?}");
}

#[test]
#[ignore = "slow"]
fn a_long_cut_with_ignore_loses_the_confirmed_messages_of_the_restarted_master() {
    let flows = &[
        "quorum-near",
        "quorum-far",
        "mirrored-near",
        "mirrored-far",
        "mirrored-split",
        "classic-near",
        "classic-far",
    ];
    let faults = vec![cut_off(90.0), stop(111.5, 1, 3.0)];
    let run = Load { flows, allow: &["lost-write/split-brain"], ..load(faults, 118.0) }.run();
    let rows = vec![
        row(&["quorum-far"], vec![lost(0..=0), pause(5.8..=5.8).within(ELECTION)]),
        row(&["quorum-near"], vec![lost(0..=0), pause(112.0..=112.0)]),
        row(&["mirrored-near", "mirrored-far"], vec![lost(0..=0), confirm_pause(63.0..=72.0).within(NET_TICK)]),
        row(&["mirrored-split"], vec![lost_for(111.3..=111.3)]),
        row(&["classic-far"], vec![lost(0..=0), cancelled(67.0..=67.0).within(NET_TICK)]),
    ];
    assert_rows(PAGE, "cut off for 90 s, restarted at 112 s", &run, rows);
    let (stuck, far) = (&run.flows["quorum-near"], &run.flows["classic-far"]);
    assert!(stuck.never_arrived >= 110 * RATE as usize, "nothing that was sent since the cut is stored: {stuck:?}");
    assert!(far.nacked > 0 && far.returned > 0 && far.subscriptions[0] > 111.5, "down until the restart: {far:?}");
    assert!(run.flows["classic-near"].confirm_pause.from > 111.0, "only the restart pauses a local queue");
}

#[test]
#[ignore = "slow"]
fn a_long_cut_with_pause_minority_loses_nothing() {
    let flows = &["quorum-near", "quorum-far", "mirrored-near", "mirrored-far", "mirrored-split", "classic-far"];
    let config = r#"cluster_partition_handling = "pause_minority""#;
    let run = Load { flows, config, ..load(vec![cut_off(90.0)], 96.0) }.run();
    let rows = vec![
        row(&["quorum-far"], vec![lost(0..=0), pause(7.6..=7.6).within(ELECTION)]),
        row(&["quorum-near"], vec![lost(0..=0), confirm_pause(90.0..=90.0).differs(NET_TICK)]),
        row(
            &["mirrored-near", "mirrored-far", "mirrored-split"],
            vec![lost(0..=0), confirm_pause(68.0..=68.0).within(NET_TICK)],
        ),
        row(&["classic-far"], vec![lost(0..=0), delivery_pause(92.0..=92.0)]),
    ];
    assert_rows(PAGE, "cut off for 90 s, `pause_minority`", &run, rows);
    let changes = times(&run, |kind| matches!(kind, EventKind::MinorityPauseChanged { .. }));
    assert!(matches!(changes[..], [paused, 91.0..93.0] if NET_TICK.contains(&paused)), "{changes:?}");
    assert_eq!(run.flows["mirrored-near"].errors[0].1, 320);
}

#[test]
#[ignore = "slow"]
fn a_cut_shorter_than_the_net_tick_is_only_a_pause() {
    let run = load(vec![cut_off(40.0)], 60.0).run();
    let rows = vec![
        row(&["quorum-far"], vec![lost(0..=0), twice(0..=0), pause(9.9..=9.9).within(ELECTION)]),
        row(
            &["quorum-near", "mirrored-near", "mirrored-far", "classic-far"],
            vec![lost(0..=0), twice(0..=0), confirm_pause(54.0..=54.0)],
        ),
        row(&["classic-near"], vec![lost(0..=0), twice(0..=0), pause(0.0..=0.0)]),
    ];
    assert_rows(PAGE, "cut off for 40 s", &run, rows);
}

#[test]
#[ignore = "slow"]
fn a_kill_of_all_nodes_loses_nothing() {
    let run = load((1..=3).map(|broker| kill(0.0, broker, 12.5)).collect(), 18.0).run();
    let measures = vec![lost(0..=0), twice(2..=3).within(IN_FLIGHT), pause(13.0..=13.0)];
    assert_rows(PAGE, "kill -9 of all, back after 13 s", &run, vec![row(FLOWS, measures)]);
}

#[test]
fn a_node_that_stopped_earlier_waits_for_the_node_that_stopped_last() {
    let faults = vec![stop(0.0, 1, 5.0), stop(1.5, 2, 3.5), stop(3.0, 3, 12.0)];
    let run = Load { flows: &["mirrored-far"], ..load(faults, 20.0) }.run();
    let leaders = times(&run, |kind| matches!(kind, EventKind::QueueLeaderStarted { .. }));
    assert!(matches!(leaders[..], [_, 0.0..1.0, 1.5..2.5, 15.0..17.0]), "{leaders:?}");
}

#[test]
#[ignore = "slow"]
fn the_messages_of_a_killed_consumer_come_back_in_order() {
    let flows = &["quorum-far", "mirrored-far", "classic-far"];
    let crash = |flow| (0.0, format!(r#"kind = "kill-client", node = "from-{flow}-0", down = "1s""#));
    let run = Load { flows, rate: 50, ..load(flows.iter().map(crash).collect(), 3.0) }.run();
    assert_rows(
        PAGE,
        "consumer killed",
        &run,
        vec![row(flows, vec![lost(0..=0), unmarked(0..=0), out_of_order(0..=0)])],
    );
}

#[test]
#[ignore = "slow"]
fn an_alarm_on_one_node_blocks_the_publishers_of_all() {
    let flows = &["quorum-far", "mirrored-far", "classic-far"];
    let alarm = (0.0, r#"kind = "full-disk", node = "broker-3", for = "8s""#.to_owned());
    let run = Load { flows, ..load(vec![alarm], 12.0) }.run();
    assert_rows(
        PAGE,
        "disk alarm on broker-3",
        &run,
        vec![row(flows, vec![lost(0..=0), twice(0..=0), confirm_pause(7.0..=9.0)])],
    );
}
