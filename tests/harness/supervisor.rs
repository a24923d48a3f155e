//! Checks that a service that exits is restarted if its scenario sets `restart`.

use scenario::{Options, Scenario};
use trace::{EventKind, Name, StopReason};

use crate::support::{overrides, read_file, run_traced};

/// Counts the exits and the starts of the first of two processes that share a `group.instance.id`.
fn count_exits_and_starts(set: &[&str]) -> (usize, usize) {
    let text = read_file("scenarios/flaws/static-duplicate-instance.toml");
    let options = Options { without_flaws: true, ..overrides(set) };
    let plan = Scenario::parse("it", &text, &options).unwrap().resolve(1, None).unwrap();
    let outcome = run_traced(&plan);
    let own = || outcome.events.iter().filter(|event| event.node == Name::new("mail-service-0"));
    let exited = |kind: &EventKind| *kind == EventKind::NodeStopped { reason: StopReason::Exit };
    let started = |kind: &EventKind| matches!(kind, EventKind::NodeStarted { .. });
    (own().filter(|event| exited(&event.kind)).count(), own().filter(|event| started(&event.kind)).count())
}

#[test]
#[ignore = "slow"]
fn a_fenced_service_stays_down_unless_it_has_a_supervisor() {
    assert_eq!(count_exits_and_starts(&[]), (1, 1));
    let (exited, started) = count_exits_and_starts(&["consumer.mail-service.restart=\"4s\""]);
    // Each restart fences the other process, which restarts and fences this one again.
    assert!(exited > 1 && started >= exited, "{exited} exits, {started} starts");
}
