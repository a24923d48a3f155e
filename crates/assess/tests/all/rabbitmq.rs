//! Tests of assessing RabbitMQ.

use odradek_assess::{Assessment, Effect, Failure, Finding};

use crate::support::assess_files;

fn effect(assessment: &Assessment, queue: &str, failure: Failure) -> Effect {
    let row = assessment.table.iter().find(|row| row.topics[0] == queue).expect("the queue has a row");
    row.cells.iter().find(|cell| cell.failure == failure).expect("the failure has a cell").effect
}

/// Asserts that a finding has an edit with this line and text, and that its fix leaves neither a loss nor a stop.
fn assert_fixed(assessment: &Assessment, id: &str, line: usize, text: &str) {
    let finding: &Finding = assessment.findings.iter().find(|it| it.id == id).unwrap_or_else(|| panic!("no {id}"));
    let mut edits = finding.fix.iter().flat_map(|fix| &fix.changes).flat_map(|change| &change.edits);
    assert!(edits.any(|edit| edit.location.line == line && edit.text == text), "{finding:#?}");
    assert!(finding.evidence[0].after.as_ref().is_some_and(|cell| cell.effect < Effect::Stops), "{finding:#?}");
}

#[test]
fn each_trap_of_the_definitions_is_shown_and_fixed() {
    let text = include_str!("../../../../tests/cases/assess/rabbitmq-definitions.json");
    let assessment = assess_files(&[("definitions.json", text)]);
    for (queue, failure, expected) in [
        ("jobs", Failure::None, Effect::Fine),
        ("jobs", Failure::Crash, Effect::Stops),
        ("jobs", Failure::PowerLoss, Effect::Lost),
        ("scratch", Failure::ConsumerRestart, Effect::Lost),
        ("letters", Failure::Crash, Effect::Stops),
        ("letters", Failure::Weekend, Effect::Lost),
        ("letters", Failure::PoisonMessage, Effect::Lost),
    ] {
        assert_eq!(effect(&assessment, queue, failure), expected, "{queue}, {}", failure.id());
    }
    assert_fixed(&assessment, "classic-queue/jobs", 10, r#""x-queue-type": "quorum""#);
    assert_fixed(&assessment, "transient-queue/scratch", 11, r#""durable": true"#);
    assert_fixed(&assessment, "quorum-members/letters", 12, r#""x-quorum-initial-group-size": 3"#);
    assert_fixed(&assessment, "no-dead-letters/letters", 12, r#""x-dead-letter-routing-key": "letters.dead""#);
    assert_eq!(assessment.findings.len(), 7, "three lines have no effect");
}

#[test]
fn quorum_queues_with_dead_letters_have_only_limits() {
    let text = include_str!("../../../../tests/cases/assess/rabbitmq-well-configured.json");
    let assessment = assess_files(&[("definitions.json", text)]);
    assert_eq!(assessment.findings, []);
    assert_eq!(assessment.table[0].topics, ["orders", "invoices"]);
    assert!(assessment.limits.iter().any(|limit| limit.id == "disk-alarm"));
}

#[test]
fn a_partition_loses_mirrored_messages_unless_the_minority_pauses() {
    let json = r#"{"rabbit_version": "3.12.1", "queues": [{"name": "jobs"}],
        "policies": [{"name": "ha", "pattern": "", "definition": {"ha-mode": "all"}}]}"#;
    let conf = "consumer_timeout = 31622400000\ncluster_partition_handling = ignore";
    let assessment = assess_files(&[("definitions.json", json), ("rabbitmq.conf", conf)]);
    assert_eq!(effect(&assessment, "jobs", Failure::Partition), Effect::Lost);
    assert_fixed(&assessment, "partition-handling", 2, "cluster_partition_handling = pause_minority");
}
