//! Judging a range must find what judging its events one by one finds, whatever is wrong with them.

use proptest::prelude::*;
use state::ClusterState;
use trace::{EventId, EventKind, EventRanges, Mode, Name, Recorder};

use super::{PRODUCER, Story, email};
use crate::{ClientKind, Finding, Judge, SLUGS};

/// What happens, the first offset, how far the producer's numbers are off, and to how many records.
type Step = (u8, i64, u64, i64);

/// Offsets 0 to 3 are committed, 4 to 6 aborted and those from 8 on open. Then clients do anything with them, all in one instant.
fn story(mut story: Story, steps: &[Step]) -> Story {
    story.wants("redelivery").commit(4).opens(&[0]).produce_in_transaction(1, 3).decides(false).marks(false);
    story.completes(false).opens(&[0]).produce_in_transaction(1, 4).replicate_all();
    (0..14).for_each(|sequence| _ = story.sent(sequence));
    let consumers = story.context.clients.iter().filter(|(_, facts)| facts.kind == ClientKind::Consumer);
    let consumers: Vec<&str> = consumers.map(|(name, _)| name.as_str()).collect();
    let (partition, producer, begin) = (email(), Name::new(PRODUCER), story.events.len());
    for &(what, first, shift, count) in steps {
        let consumer = consumers[usize::from(what) % consumers.len()];
        for offset in first..first + count {
            let sequence = offset as u64 + shift;
            match what {
                0 => story.acked(sequence, offset),
                1..=4 => story.polled_by(consumer, offset, sequence),
                5..=6 => {
                    let processed = EventKind::RecordProcessed { partition, offset, sequence, producer, key: 0 };
                    story.tell_because(consumer, EventId(story.events.len() as u64), processed)
                }
                _ => story.reset(-1, offset),
            };
        }
    }
    story.events[begin..].iter_mut().for_each(|event| event.at = story.now);
    story.read(&[(0, 0), (1, 1), (2, 2), (3, 3)]);
    story
}

fn ranges(story: &Story) -> EventRanges {
    let (mut recorder, mut ranges) = (Recorder::new(Mode::None), EventRanges::default());
    story.events.iter().for_each(|event| _ = recorder.record(event.at, event.node, event.cause, event.kind.clone()));
    recorder.take_ranges(&mut ranges);
    ranges
}

fn judged_by_range(story: &Story) -> String {
    judged(story, |judge, state, findings| {
        for range in ranges(story).iter() {
            judge.observe_range(range, findings);
            state.apply_range(range);
        }
    })
}

fn judged_one_by_one(story: &Story) -> String {
    judged(story, |judge, state, findings| {
        for event in &story.events {
            judge.observe(event, findings);
            state.apply(event);
        }
    })
}

/// Everything that comes of judging, as text.
fn judged(story: &Story, show: impl FnOnce(&mut Judge, &mut ClusterState, &mut Vec<Finding>)) -> String {
    let (mut judge, mut state) = (Judge::new(story.context.clone(), &SLUGS), ClusterState::default());
    let mut findings = Vec::new();
    show(&mut judge, &mut state, &mut findings);
    judge.finish(&story.end, &mut findings);
    findings.sort_by_key(|finding| finding.oracle);
    format!("{:#?}", (findings, judge.report(), judge.take_tally().summary(), judge.fates(), state))
}

proptest! {
    #[test]
    fn a_range_is_judged_as_its_events_one_by_one(
        is_grouped in any::<bool>(),
        steps in prop::collection::vec((0..8u8, 0..10i64, 0..2u64, 1..6i64), 1..12),
    ) {
        let story = story(if is_grouped { Story::grouped("duplicate") } else { Story::transactional("duplicate") }, &steps);
        prop_assert_eq!(judged_by_range(&story), judged_one_by_one(&story));
    }
}

#[test]
fn a_duplicate_in_the_middle_of_a_range_is_found() {
    let story = story(Story::transactional("duplicate"), &[(1, 1, 1, 1), (1, 0, 0, 4)]);
    assert_eq!(ranges(&story).iter().last().map(|range| range.count()), Some(4));
    let found = judged_by_range(&story);
    assert!(found.contains("record 2 was polled at offset 2, and before at offset 1"), "{found}");
}

#[test]
fn work_that_a_new_member_does_again_is_found_in_its_first_range() {
    let story = story(Story::grouped("redelivery"), &[(6, 8, 1, 3), (5, 5, 1, 4)]);
    let found = judged_by_range(&story);
    assert!(found.contains("record 9 at offset 8, which its group had done before"), "{found}");
}
