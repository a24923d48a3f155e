//! Compares a simulated run on a queue broker with edited copies that stand for the real one.

use std::sync::LazyLock;

use plan::Plan;
use sim::Outcome;
use trace::{Event, EventKind, Name, broker_name};

use crate::testing::{queue_plan, rabbitmq};
use crate::{Answer, Comparison, RealPlan};

const SECOND: u64 = 1_000_000_000;

/// A run in which the broker of the classic queue `jobs`, which also leads `mail`, is down from 6 s to 16 s.
static RUN: LazyLock<(Plan, Outcome)> = LazyLock::new(|| {
    let rest = "[[queue]]\nname = 'jobs'\ntype = 'classic'\n[[producer]]\nname = 'cron'\nqueue = 'jobs'\nrate = '5/s'\n\
        [[fault]]\nat = '1s'\nkind = 'crash'\nnode = 'leader(jobs)'\ndown = '10s'";
    let mut plan = queue_plan("", rest);
    let outcome = crate::simulate(&mut plan).expect("the simulated run failed");
    (plan, outcome)
});

fn compare_after(change: impl FnOnce(&mut Outcome)) -> Comparison {
    let ((plan, ours), mut theirs) = (&*RUN, RUN.1.clone());
    change(&mut theirs);
    theirs.events.sort_by_key(|event| event.at);
    Comparison::new(&RealPlan::with_shim(plan, &ours.events, &rabbitmq("4.2.5"), Ok(None)), ours, &theirs)
}

#[track_caller]
fn assert_differs_in(comparison: &Comparison, expected: &[&str]) {
    let differing: Vec<&str> = comparison.rows.iter().filter(|row| !row.agrees).map(|row| row.what.as_str()).collect();
    assert_eq!((comparison.answer(), &differing[..]), (Answer::Differs, expected), "{comparison:?}");
}

/// Delays the confirms of `cron` after the restart by 15 s, and with `starts_late` also the end of the broker's start.
fn prolong_outage(run: &mut Outcome, starts_late: bool) {
    *run.record.blocked_seconds.get_mut("jobs").unwrap() += 15.0;
    for event in run.events.iter_mut().filter(|event| event.at >= 16 * SECOND) {
        let is_late = match event.kind {
            EventKind::MessageConfirmed { .. } => event.node.as_str() == "cron-0",
            ref kind => starts_late && event.node == broker_name(1) && super::measure::is_serving(kind),
        };
        event.at += u64::from(is_late) * 15 * SECOND;
    }
}

fn add_event(run: &mut Outcome, node: Name, kind: EventKind) {
    run.events.push(Event { node, kind, at: 40 * SECOND, ..run.events[0].clone() });
}

#[test]
fn an_outage_may_be_longer_only_while_a_node_starts() {
    let explained = compare_after(|run| prolong_outage(run, true));
    assert_eq!(explained.answer(), Answer::Agrees, "{explained:?}");
    assert!(
        explained
            .rows
            .iter()
            .any(|row| row.what == "jobs: longest outage" && row.theirs.ends_with("s to start a node)"))
    );
    let unexplained = compare_after(|run| prolong_outage(run, false));
    assert_differs_in(&unexplained, &["jobs: longest outage", "cron: longest pause of confirms"]);
}

#[test]
fn a_slow_start_may_explain_more_failures_but_never_a_loss() {
    let after_slow_start = |failed, lost| {
        compare_after(|run| {
            prolong_outage(run, true);
            (run.record.records.failed, run.record.records.lost) = (failed, lost);
        })
    };
    assert_eq!(after_slow_start(100, 0).obstacles[0].what, "start of a node");
    assert_differs_in(&after_slow_start(0, 1), &["confirmed and lost"]);
}

#[test]
fn any_broker_may_win_an_election_but_there_must_be_one() {
    let is_election =
        |event: &Event| matches!(event.kind, EventKind::QueueLeaderStarted { .. }) && event.node != broker_name(1);
    let other_winner = compare_after(|run| {
        for event in run.events.iter_mut().filter(|event| is_election(event)) {
            event.node = broker_name(5 - trace::broker_id(event.node).unwrap());
        }
    });
    assert_eq!((other_winner.answer(), other_winner.notes.len()), (Answer::Agrees, 0), "{other_winner:?}");
    assert_differs_in(&compare_after(|run| run.events.retain(|event| !is_election(event))), &["leaders of mail"]);
}

#[test]
fn a_single_message_at_the_delivery_limit_or_left_in_a_queue_is_a_difference() {
    let (queue, message) = (Name::new("mail"), 7);
    let received = |delivery_count| {
        let kind = EventKind::MessageReceived {
            queue,
            message,
            delivery_tag: 1,
            redelivered: true,
            delivery_count,
            deaths: 0,
        };
        compare_after(|run| add_event(run, Name::new("mailer-0"), kind))
    };
    assert_differs_in(&received(20), &["mail: most deliveries of a message"]);
    assert_eq!(received(19).answer(), Answer::Agrees);
    let left = compare_after(|run| add_event(run, Name::new("auditor"), EventKind::MessageDrained { queue, message }));
    assert_differs_in(&left, &["mail: messages at the end"]);
}
