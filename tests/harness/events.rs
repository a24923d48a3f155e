//! Tests faults that fire at protocol events, in complete runs.

use outcome::Verdict;
use sim::{Outcome, RunRequest};
use trace::{Event, EventKind, Mode};

use crate::support::parse_plan;

const BASE: &str = r#"schema = 1
name = "events"
intent = "A fault fires at an event."
seed = 5
cluster = { brokers = 3, controllers = 3 }
topic = [{ name = "orders", partitions = 2, replication = 3 }]
producer = [{ name = "shop", topic = "orders", rate = "10/s" }]
phases = { warmup = "5s", chaos = "8s", settle = "25s" }
"#;

fn run(faults: &str, trace: Mode) -> Outcome {
    let plan = parse_plan(&format!("{BASE}{faults}"));
    sim::run(&plan, RunRequest { trace, ..RunRequest::default() }).unwrap_or_else(|error| panic!("{error}"))
}

fn fault(condition: &str, kind: &str) -> String {
    let duration = if kind == "crash" { "down" } else { "for" };
    format!("[[fault]]\nid = 'late'\nwhen = '{condition}'\nkind = '{kind}'\nnode = 'emitter'\n{duration} = '1s'\n")
}

fn is_late_fault(event: &Event) -> bool {
    matches!(event.kind, EventKind::FaultBegan { fault, .. } if fault.as_str() == "late")
}

/// Asserts that the fault hit the node of the event that triggered it, in the same instant, and returns that event.
fn assert_hits_emitter(outcome: &Outcome) -> &Event {
    assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
    let began = outcome.events.iter().find(|event| is_late_fault(event)).expect("the fault fired");
    let cause = outcome.events.iter().find(|event| event.id == began.cause).expect("the trace is full");
    assert!(
        matches!(began.kind, EventKind::FaultBegan { target, .. } if target.only_node() == Some(cause.node)),
        "{began:?}"
    );
    assert_eq!(began.at, cause.at, "each task's poll takes time, so none ran in between");
    cause
}

#[test]
#[ignore = "slow"]
fn a_fault_hits_the_emitter_of_the_nth_event_before_any_other_task_runs() {
    for kind in ["crash", "pause"] {
        let outcome = run(&fault("events(append, 2s) >= 3", kind), Mode::Full);
        let is_counted =
            |it: &&Event| it.at >= 7_000_000_000 && matches!(it.kind, EventKind::Appended { leading: true, .. });
        assert_eq!(outcome.events.iter().filter(is_counted).nth(2), Some(assert_hits_emitter(&outcome)));
    }
}

#[test]
#[ignore = "slow"]
fn a_fault_at_a_vote_gives_the_same_run_in_every_trace_mode() {
    let cause = "[[fault]]\nat = '1s'\nkind = 'isolate'\nnode = 'quorum-leader'\nfor = '6s'\n";
    let faults = format!("{cause}{}", fault("events(vote) >= 1", "crash"));
    let full = run(&faults, Mode::Full);
    assert!(matches!(assert_hits_emitter(&full).kind, EventKind::VoteGranted { .. }));
    assert_eq!(run(&faults, Mode::None).record.fingerprint, full.record.fingerprint);
}

#[test]
#[ignore = "slow"]
fn a_fault_at_an_event_leaves_the_run_before_it_unchanged() {
    let (with, without) = (run(&fault("events(replication, 3s) >= 2", "crash"), Mode::Full), run("", Mode::Full));
    let count = with.events.iter().position(is_late_fault).expect("the fault fired");
    assert!(with.events[..count] == without.events[..count]);
}

#[test]
#[ignore = "slow"]
fn an_expectation_counts_events_without_a_trace() {
    let outcome = run("expect = { never = ['events(produce-ack) > 20'] }", Mode::None);
    assert!(outcome.record.reason.contains("events(produce-ack) > 20"), "{}", outcome.record.reason);
}
