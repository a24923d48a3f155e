//! Tests that judging a range of events gives the same result as judging them one by one, for any client behaviour.

use judge::{ClientKind, ClusterJudge, Finding};
use proptest::prelude::*;
use state::ClusterState;
use trace::{EventId, EventKind, EventRange, EventRanges, Mode, Name, Recorder};

use super::{PRODUCER, TestRun, email};
use crate::{KafkaJudge, SLUGS};

/// The action, the first offset, the difference between sequence number and offset, and the number of records.
type Step = (u8, i64, u64, i64);

/// Offsets 0 to 3 are committed, 4 to 6 aborted, and those from 8 on open. Then the clients perform `steps`, all in one
/// instant.
fn new_run(mut run: TestRun, steps: &[Step]) -> TestRun {
    run.expect("redelivery")
        .commit(4)
        .add_to_transaction(&[0])
        .produce_in_transaction(1, 3)
        .prepare_transaction(false)
        .write_marker(false);
    run.complete_transaction(false).add_to_transaction(&[0]).produce_in_transaction(1, 4).replicate_all();
    (0..14).for_each(|sequence| _ = run.sent(sequence));
    let consumers = run.context.clients.iter().filter(|(_, spec)| spec.kind == ClientKind::Consumer);
    let consumers: Vec<&str> = consumers.map(|(name, _)| name.as_str()).collect();
    let (partition, producer, begin) = (email(), Name::new(PRODUCER), run.events.len());
    for &(action, first, shift, count) in steps {
        let consumer = consumers[usize::from(action) % consumers.len()];
        for offset in first..first + count {
            let sequence = offset as u64 + shift;
            match action {
                0 => run.acked(sequence, offset),
                1..=4 => run.polled_by(consumer, offset, sequence),
                5..=6 => {
                    let processed = EventKind::RecordProcessed { partition, offset, sequence, producer, key: 0 };
                    run.emit_caused_by(consumer, EventId(run.events.len() as u64), processed)
                }
                _ => run.reset(-1, offset),
            };
        }
    }
    run.events[begin..].iter_mut().for_each(|event| event.at = run.now);
    run.read(&[(0, 0), (1, 1), (2, 2), (3, 3)]);
    run
}

fn ranges(run: &TestRun) -> EventRanges {
    let (mut recorder, mut ranges) = (Recorder::new(Mode::None), EventRanges::default());
    run.events.iter().for_each(|event| _ = recorder.record(event.at, event.node, event.cause, event.kind.clone()));
    recorder.take_ranges(&mut ranges);
    ranges
}

fn judged_by_range(run: &TestRun) -> String {
    render_results(run, |judge, state, findings| {
        for range in ranges(run).iter() {
            judge.observe_range(range, findings);
            state.apply_range(range);
        }
    })
}

fn judged_one_by_one(run: &TestRun) -> String {
    render_results(run, |judge, state, findings| {
        for event in &run.events {
            judge.observe_range(EventRange::of(event), findings);
            state.apply(event);
        }
    })
}

/// Renders all results of judging the run as text.
fn render_results(run: &TestRun, feed: impl FnOnce(&mut KafkaJudge, &mut ClusterState, &mut Vec<Finding>)) -> String {
    let (mut judge, mut state) = (KafkaJudge::new(run.context.clone(), &SLUGS), ClusterState::default());
    let mut findings = Vec::new();
    feed(&mut judge, &mut state, &mut findings);
    judge.finish(&run.end, &mut findings);
    findings.sort_by_key(|finding| finding.oracle);
    format!("{:#?}", (findings, judge.report(), judge.take_tally().summary(), judge.fates(), state))
}

proptest! {
    #[test]
    fn judging_a_range_equals_judging_its_events_one_by_one(
        is_grouped in any::<bool>(),
        steps in prop::collection::vec((0..8u8, 0..10i64, 0..2u64, 1..6i64), 1..12),
    ) {
        let run = new_run(if is_grouped { TestRun::with_group("duplicate") } else { TestRun::with_transactions("duplicate") }, &steps);
        prop_assert_eq!(judged_by_range(&run), judged_one_by_one(&run));
    }
}

#[test]
fn a_duplicate_in_the_middle_of_a_range_is_found() {
    let run = new_run(TestRun::with_transactions("duplicate"), &[(1, 1, 1, 1), (1, 0, 0, 4)]);
    assert_eq!(ranges(&run).iter().last().map(|range| range.count()), Some(4));
    let found = judged_by_range(&run);
    assert!(found.contains("record 2 was polled at offset 2, and before at offset 1"), "{found}");
}

#[test]
fn reprocessing_by_a_new_member_is_found_in_its_first_range() {
    let run = new_run(TestRun::with_group("redelivery"), &[(6, 8, 1, 3), (5, 5, 1, 4)]);
    let found = judged_by_range(&run);
    assert!(found.contains("record 9 at offset 8, which its group had done before"), "{found}");
}
