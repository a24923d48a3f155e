//! Tests that the traps of real files become findings. Only the failures that show a trap are simulated.

use odradek_assess::{Assessment, Effect, Failure, Severity};
use plan::Plan;

use crate::scripted::{Answer, ScriptedRunner};
use crate::support::{assess_with, finding, read_files};

macro_rules! case {
    ($name:literal) => {
        ($name, include_str!(concat!("../../../../../tests/cases/assess/", $name)))
    };
}

fn assess_failures(file: (&str, &str), profiles: &[&str], failures: &[Failure]) -> Assessment {
    let decide = |plan: &Plan| match failures.iter().any(|failure| plan.name.starts_with(failure.id())) {
        true => Answer::Simulate,
        false => Answer::Fine,
    };
    let mut runner = ScriptedRunner::new(decide);
    // With the budget spent, each scenario gets one seed.
    runner.events = 100_000_000;
    assess_with(&[file], profiles, &mut runner)
}

/// Asserts that a run proves the fix of a finding, and that the fix has an edit in a line.
#[track_caller]
fn assert_proved(assessment: &Assessment, id: &str, severity: Severity, (line, text): (usize, &str)) {
    let finding = finding(assessment, id);
    assert_eq!(finding.severity, severity, "{finding:#?}");
    let worst = &finding.evidence[0];
    assert!(worst.after.as_ref().is_some_and(|after| after.effect < worst.before.effect), "{finding:#?}");
    let mut edits = finding.fix.iter().flat_map(|fix| &fix.changes).flat_map(|change| &change.edits);
    assert!(edits.any(|edit| edit.location.line == line && edit.text.contains(text)), "{finding:#?}");
}

#[test]
#[ignore = "slow"]
fn offsets_with_one_replica_and_missing_volumes_and_one_low_min_isr_are_proved() {
    let failures = [Failure::Crash, Failure::Recreate, Failure::SecondFailure];
    let assessment = assess_failures(case!("compose-apache-anchors.yml"), &[], &failures);
    assert_proved(&assessment, "offsets-replication", Severity::Stops, (11, "REPLICATION_FACTOR: 3"));
    assert_proved(&assessment, "storage", Severity::Lost, (14, "volume"));
    assert_proved(&assessment, "min-isr", Severity::Lost, (29, "KAFKA_MIN_INSYNC_REPLICAS: 2"));
}

#[test]
#[ignore = "slow"]
fn two_brokers_with_three_replicas_of_offsets_hide_further_findings() {
    let failures = [Failure::None, Failure::Crash, Failure::Controller];
    let assessment = assess_failures(case!("compose-confluent-extends.yml"), &[], &failures);
    assert_proved(&assessment, "offsets-replication-above-brokers", Severity::Stops, (9, "REPLICATION_FACTOR: 2"));
    assert_proved(&assessment, "min-isr-not-below-replication", Severity::Stops, (13, "REPLICATION_FACTOR: 3"));
    assert_proved(&assessment, "zookeepers", Severity::Stops, (2, "3"));
}

#[test]
#[ignore = "slow"]
fn offsets_with_one_replica_are_not_rated_by_records_that_a_topic_with_one_replica_loses() {
    let assessment = assess_failures(case!("compose-wurstmeister.yml"), &[], &[Failure::PowerLoss]);
    let details = |id| Vec::from_iter(finding(&assessment, id).evidence.iter().map(|it| it.before.detail.as_str()));
    assert!(details("topic-replication/profiles").iter().any(|detail| detail.contains("were lost")));
    let of_offsets = details("offsets-replication");
    assert!(!of_offsets.iter().any(|detail| detail.contains("were lost")), "{of_offsets:#?}");
}

#[test]
#[ignore = "slow"]
fn acks_of_the_leader_alone_and_a_short_poll_interval_are_proved() {
    let assessment =
        assess_failures(case!("spring-application.yml"), &["prod"], &[Failure::Crash, Failure::SlowConsumer]);
    assert_proved(&assessment, "acks/spring-application", Severity::Lost, (29, "all"));
    assert_proved(&assessment, "poll-interval/spring-application", Severity::Stops, (15, "10"));
}

#[test]
#[ignore = "slow"]
fn a_retention_below_a_weekend_and_the_unclean_election_of_msk_are_proved() {
    let assessment = assess_failures(case!("terraform-msk.tf"), &[], &[Failure::SecondFailure, Failure::Weekend]);
    assert_proved(&assessment, "retention/invoices", Severity::Lost, (47, "604800000"));
    assert_proved(&assessment, "unclean-election", Severity::Lost, (14, "false"));
}

#[track_caller]
fn assert_understood(file: (&str, &str), profiles: &[&str], expected: &[&str]) {
    let statements = odradek_assess::understood(&read_files(&[file], profiles));
    let lines: Vec<String> = statements.iter().map(|it| format!("{} [{}]", it.text, it.origin)).collect();
    for text in expected {
        assert!(lines.iter().any(|line| line.contains(text)), "no `{text}` in {lines:#?}");
    }
}

#[test]
fn brokers_that_differ_and_defaults_are_listed_with_their_origins() {
    let expected = [
        "min.insync.replicas=2 on ash and birch [compose-apache-anchors.yml:10]",
        "min.insync.replicas=1 on cedar [compose-apache-anchors.yml:29]",
        "unclean.leader.election.enable=false [default of Kafka]",
        "parcels: 6 partitions, 3 replicas",
    ];
    assert_understood(case!("compose-apache-anchors.yml"), &[], &expected);
    assert_understood(case!("compose-confluent-extends.yml"), &[], &["Kafka 3.5, simulated as 3.6"]);
    assert_understood(case!("terraform-msk.tf"), &[], &["4 brokers", "brokers in 2 racks", "retention 1 day"]);
}

#[test]
fn clients_are_listed_with_the_settings_that_take_effect() {
    let file = case!("spring-application.yml");
    assert_understood(file, &[], &[": idempotent", "3 members", "commits after processing", "120 ms for each record"]);
    assert_understood(file, &["prod"], &["acks=1, not idempotent", "retries=0", "auto commit every 2 s"]);
}

#[test]
fn five_hundred_topics_are_listed_in_groups() {
    let topic =
        |n| format!("Topic: t{n}\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: retention.ms={}\n", 1000 + n % 50);
    let text: String = (0..500).map(topic).collect();
    let statements = odradek_assess::understood(&read_files(&[("topics.txt", &text)], &[]));
    assert!(statements.len() <= 40, "{statements:#?}");
}

#[test]
#[ignore = "slow"]
fn anonymous_volumes_lose_records_when_containers_are_removed_but_not_in_a_rolling_update() {
    let text = case!("compose-confluent-extends.yml");
    let assessment = assess_failures(text, &[], &[Failure::RollingUpdate, Failure::Recreate]);
    let effect =
        |failure| assessment.table[0].cells.iter().find(|cell| cell.failure == failure).map(|cell| cell.effect);
    assert_eq!(effect(Failure::Recreate), Some(Effect::Lost));
    assert!(effect(Failure::RollingUpdate) < Some(Effect::Lost));
}
