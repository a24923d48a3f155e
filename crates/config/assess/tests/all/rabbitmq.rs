//! Tests of assessing RabbitMQ.

use std::collections::BTreeMap;

use deployment::{Input, Options, Sources};
use odradek_assess::{Assessment, Assumed, ChangeOptions, Effect, Failure, Finding, PatchScope, Rollout};

use crate::support::{SerialRunner, assess_files, finding, ids};

const SAFE_QUEUE: &str = r#"{"rabbit_version": "4.1.0",
 "queues": [{"name": "jobs", "arguments": {"x-queue-type": "quorum", "x-delivery-limit": -1}}]}"#;

/// Assesses files, and asserts that all fixes are applied to their text and leave no loss or stop.
fn assert_all_fixed(files: &[(&str, &str)]) -> Assessment {
    let input = |(path, text): &(&str, &str)| Input { path: path.into(), text: (*text).into(), is_from_folder: false };
    let (inputs, others, options) = (files.iter().map(input).collect::<Vec<_>>(), BTreeMap::new(), Options::default());
    let sources = Sources::new(&inputs, &others, &options);
    let options = ChangeOptions { patch: Some(PatchScope::NewCluster), ..ChangeOptions::default() };
    let deployment = sources.read().unwrap();
    let assessment = odradek_assess::assess_and_edit(&deployment, &sources, &options, &mut SerialRunner).unwrap();
    let patch = assessment.patch.as_ref().expect("there are fixes");
    assert_eq!(patch.left_out, []);
    let cells = patch.table.iter().flat_map(|row| &row.cells);
    for cell in cells.filter(|cell| cell.failure.is_single() && cell.failure != Failure::FullDisk) {
        assert!(cell.effect < Effect::Stops, "{cell:#?}");
    }
    assessment
}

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
#[ignore = "slow"]
fn each_trap_of_the_definitions_is_shown_and_fixed() {
    let text = include_str!("../../../../../tests/cases/assess/rabbitmq-definitions.json");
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
    let dead_letters = finding(&assessment, "no-dead-letters/letters").fix.as_ref().unwrap();
    let Rollout::Procedure { steps } = &dead_letters.rollout else { panic!("the kept messages need disk space") };
    assert_eq!(steps[1..], ["Deploy the edited files."], "a policy changes an existing queue");
    assert_eq!(assessment.findings.len(), 7, "three lines have no effect");
}

#[test]
#[ignore = "slow"]
fn quorum_queues_with_dead_letters_have_only_limits() {
    let text = include_str!("../../../../../tests/cases/assess/rabbitmq-well-configured.json");
    let assessment = assess_files(&[("definitions.json", text)]);
    assert_eq!(assessment.findings, []);
    assert_eq!(assessment.table[0].topics, ["orders", "invoices"]);
    assert!(assessment.limits.iter().any(|limit| limit.id == "disk-alarm"));
}

#[test]
#[ignore = "slow"]
fn a_partition_loses_mirrored_messages_unless_the_minority_pauses() {
    let json = r#"{"rabbit_version": "3.12.1", "queues": [{"name": "jobs"}],
        "policies": [{"name": "ha", "pattern": "", "definition": {"ha-mode": "all"}}]}"#;
    let conf = "consumer_timeout = 31622400000\ncluster_partition_handling = ignore";
    let assessment = assess_files(&[("definitions.json", json), ("rabbitmq.conf", conf)]);
    assert_eq!(effect(&assessment, "jobs", Failure::Partition), Effect::Lost);
    assert_fixed(&assessment, "partition-handling", 2, "cluster_partition_handling = pause_minority");
}

#[test]
#[ignore = "slow"]
fn classic_queues_become_quorum_queues_that_keep_a_poison_message() {
    let json = r#"{"rabbit_version": "4.1.0", "queues": [{"name": "cache"}, {"name": "urgent", "arguments": {"x-max-priority": 9}}]}"#;
    let assessment = assert_all_fixed(&[("definitions.json", json)]);
    assert_eq!(ids(&assessment.findings), ["classic-queue/cache"]);
    assert_eq!(assessment.findings[0].member_ids, ["classic-queue/cache", "classic-queue/urgent"]);
    let fix = assessment.findings[0].fix.as_ref().unwrap();
    assert!(fix.caveat.as_ref().unwrap().contains("priorities are given up"), "{fix:#?}");
    assert!(matches!(&fix.rollout, Rollout::Procedure { steps } if steps[1].contains("rabbitmqctl delete_queue")));
    assert_eq!(assessment.assumed, [Assumed::Brokers, Assumed::Producers, Assumed::Consumers]);
}

#[test]
#[ignore = "slow"]
fn one_pod_without_a_volume_needs_a_new_cluster() {
    let cluster = "apiVersion: rabbitmq.com/v1beta1\nkind: RabbitmqCluster\nmetadata: { name: bus }\n\
                   spec:\n  replicas: 1\n  persistence: { storage: \"0\" }\n";
    let assessment = assert_all_fixed(&[("cluster.yaml", cluster), ("definitions.json", SAFE_QUEUE)]);
    assert_eq!(ids(&assessment.findings), ["storage", "node-count"]);
    assert!(matches!(assessment.findings[0].fix.as_ref().unwrap().rollout, Rollout::NewCluster { .. }));
    for failure in [Failure::RollingUpdate, Failure::Recreate, Failure::PowerLoss] {
        assert_eq!(effect(&assessment, "jobs", failure), Effect::Lost, "{}", failure.id());
    }
}

#[test]
#[ignore = "slow"]
fn three_containers_without_volumes_lose_their_messages_when_they_are_recreated() {
    let service = |name| format!("  {name}: {{ image: \"rabbitmq:4.1\", hostname: {name} }}\n");
    let compose = format!("services:\n{}", ["a", "b", "c"].map(service).concat());
    let peer = |(index, name)| format!("cluster_formation.classic_config.nodes.{index} = rabbit@{name}\n");
    let peers = [(1, "a"), (2, "b"), (3, "c")].map(peer).concat();
    let assessment =
        assert_all_fixed(&[("compose.yml", &compose), ("rabbitmq.conf", &peers), ("definitions.json", SAFE_QUEUE)]);
    assert_eq!(ids(&assessment.findings), ["storage"]);
    assert_eq!(effect(&assessment, "jobs", Failure::Recreate), Effect::Lost);
    assert_eq!(assessment.assumed, [Assumed::Producers, Assumed::Consumers]);
}

#[test]
#[ignore = "slow"]
fn an_application_without_confirms_and_acknowledgements_loses_messages_of_a_safe_queue() {
    let application = "spring:\n  application.name: shop\n  rabbitmq:\n    publisher-confirm-type: none\n    \
                       listener:\n      simple:\n        acknowledge-mode: none\n";
    let assessment = assert_all_fixed(&[("application.yml", application), ("definitions.json", SAFE_QUEUE)]);
    let mut rules: Vec<&str> = assessment.findings.iter().map(|finding| finding.rule).collect();
    rules.sort_unstable();
    assert_eq!(rules, ["auto-ack", "publisher-confirms"]);
    for failure in [Failure::Crash, Failure::ConsumerRestart, Failure::PoisonMessage] {
        assert_eq!(effect(&assessment, "jobs", failure), Effect::Lost, "{}", failure.id());
    }
    assert_eq!(assessment.assumed, [Assumed::Brokers]);
}
