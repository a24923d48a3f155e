//! Checks that every violation, and every timeout during chaos, can be traced back to a fault.

use scenario::Options;
use sim::Outcome;
use state::Causes;
use trace::{Event, EventKind, Phase};

use crate::support::{Folder, file, odradek, plan, run_traced};

fn run_shipped(name: &str) -> Outcome {
    run_traced(&plan(name, 1, None, &Options::default()))
}

fn leads_to_a_fault(events: &[Event], event: &Event) -> bool {
    let why = Causes::new(events).why(event.id);
    why.iter().any(|reason| matches!(reason.kind, EventKind::FaultBegan { .. }))
}

#[test]
#[ignore = "slow"]
fn the_violation_of_every_flaw_scenario_leads_back_to_a_fault() {
    let of_kafka = ["hw-truncation-loss", "fast-failover-divergence", "isr-blind-write", "no-dir-fsync"];
    let of_rabbitmq = ["cleanup-deletes-new-queue", "recovered-journal-not-written", "raft-log-divergence"];
    for name in of_kafka.into_iter().chain(of_rabbitmq) {
        let outcome = run_shipped(&format!("flaws/{name}"));
        let events = &outcome.events;
        let first = events.iter().find(|event| matches!(event.kind, EventKind::Violation { .. }));
        let first = first.unwrap_or_else(|| panic!("{name} has a violation"));
        assert!(leads_to_a_fault(events, first), "{name}: event {} leads to no fault", first.id);
    }
}

#[test]
#[ignore = "slow"]
fn every_timeout_during_chaos_leads_back_to_a_fault() {
    for name in ["mail", "split-brain"] {
        let outcome = run_shipped(name);
        let events = &outcome.events;
        let chaos = events.iter().position(|event| event.kind == EventKind::PhaseBegan { phase: Phase::Chaos });
        let chaos = chaos.expect("the run has a chaos phase");
        let timeouts: Vec<&Event> =
            events[chaos..].iter().filter(|event| matches!(event.kind, EventKind::RequestTimedOut { .. })).collect();
        assert!(!timeouts.is_empty(), "{name}: nothing timed out");
        for timeout in timeouts {
            assert!(leads_to_a_fault(events, timeout), "{name}: event {} leads to no fault", timeout.id);
        }
    }
}

#[test]
#[ignore = "slow"]
fn why_names_the_cause_of_each_planted_bug() {
    let planted = [
        ("commit-acked-unreplicated", "__consumer_offsets/0 appends"),
        ("topic-recreated-same-name", "delete-topic orders"),
        ("former-generation-commits", "fault late-commit: hold"),
        ("buffer-memory-leak", "fault cut: partition"),
        ("offline-not-elected-on-return", "fault second: crash"),
        ("keeps-former-leader", "rejects a write: NOT_LEADER_OR_FOLLOWER"),
        ("controller-blind-write", "fault late: hold"),
        ("torn-batch-kept", "fault power-loss: power-loss"),
        ("snapshot-ahead-of-its-tree", "fault member: crash"),
    ];
    let folder = Folder::new("why");
    for (name, expected) in planted {
        let scenario = file(&format!("scenarios/flaws/{name}.toml"));
        let output = odradek(&folder.0, &["run", &scenario.to_string_lossy(), "--out", name]);
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stdout));
        let explanation = odradek(&folder.0, &["show", name, "--why", "violation:1"]).stdout;
        let explanation = String::from_utf8_lossy(&explanation);
        assert!(explanation.contains(expected), "{name}: no `{expected}` in\n{explanation}");
    }
}
