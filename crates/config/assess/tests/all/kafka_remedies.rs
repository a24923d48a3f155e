//! Tests the changes that are proposed for Kafka, with scripted results.

use odradek_assess::{Assessment, Failure, Finding, Rollout};
use plan::Plan;

use crate::scripted::{Answer, ScriptedRunner};
use crate::support::{assess_with, finding};

const KRAFT: &str = "process.roles=broker,controller\ncontroller.quorum.voters=1@a:9093,2@b:9093,3@c:9093";
const ZOOKEEPER: &str = "zookeeper.connect=a:2181,b:2181,c:2181";
const SAFE: &str = "default.replication.factor=3\nmin.insync.replicas=2";

/// Assesses files in which a failure does `harm` until the remedy of `rule` is applied.
fn assess_until(files: &[(&str, &str)], (failure, harm): (Failure, Answer), rule: &str) -> Assessment {
    let decide = |plan: &Plan| match plan.name.split_once("after-") {
        Some((_, rules)) if rules.contains(rule) => Answer::Fine,
        _ if plan.name.starts_with(failure.id()) => harm,
        _ => Answer::Fine,
    };
    assess_with(files, &[], &mut ScriptedRunner::new(decide))
}

/// The finding `id` of brokers that have these settings each.
fn finding_of_brokers(mode: &str, settings: &[&str], harm: (Failure, Answer), id: &str) -> Finding {
    let file = |(number, own)| (format!("{number}.properties"), format!("broker.id={number}\n{mode}\n{own}\n"));
    let files: Vec<(String, String)> = (1..).zip(settings).map(file).collect();
    let files: Vec<(&str, &str)> = files.iter().map(|(path, text)| (&**path, &**text)).collect();
    finding_of(&files, harm, id)
}

fn finding_of(files: &[(&str, &str)], harm: (Failure, Answer), id: &str) -> Finding {
    finding(&assess_until(files, harm, id.split('/').next().unwrap()), id).clone()
}

/// Each edit as "file: text".
fn edits(finding: &Finding) -> Vec<String> {
    let edits = finding.fix.iter().flat_map(|fix| &fix.changes).flat_map(|change| &change.edits);
    edits.map(|edit| format!("{}: {}", edit.location.file, edit.text)).collect()
}

/// A Strimzi cluster of Kafka 4.1 with one pool of combined nodes.
fn strimzi(nodes: u32, storage: &str, config: &str) -> String {
    format!(
        "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaNodePool\n\
         metadata: {{ name: all, labels: {{ strimzi.io/cluster: bus }} }}\n\
         spec:\n  replicas: {nodes}\n  roles: [controller, broker]\n  storage: {{ type: {storage} }}\n---\n\
         apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\nmetadata: {{ name: bus }}\n\
         spec:\n  kafka:\n    version: 4.1.0\n    config:\n      {}\n",
        config.replace('\n', "\n      ")
    )
}

const CRASH: (Failure, Answer) = (Failure::Crash, Answer::Stops);
const SECOND_FAILURE: (Failure, Answer) = (Failure::SecondFailure, Answer::Lost);
const WEEKEND: (Failure, Answer) = (Failure::Weekend, Answer::Lost);

#[test]
fn a_default_replication_factor_is_raised_on_all_brokers_and_on_the_controller() {
    let voters = "controller.quorum.voters=9@c:9093";
    let node = |id, role| format!("node.id={id}\nprocess.roles={role}\n{voters}\n");
    let texts = [node(1, "broker"), node(2, "broker"), node(3, "broker"), node(9, "controller")];
    let paths = ["1.properties", "2.properties", "3.properties", "9.properties"];
    let files: Vec<(&str, &str)> = paths.into_iter().zip(texts.iter().map(String::as_str)).collect();
    let finding = finding_of(&files, CRASH, "topic-replication/any-topic");
    assert_eq!(edits(&finding), paths.map(|path| format!("{path}: default.replication.factor=3")));
}

#[test]
fn growing_one_combined_node_raises_all_replicas_and_minimums_in_one_finding() {
    let config = "offsets.topic.replication.factor: 1\ntransaction.state.log.replication.factor: 1\n\
                  transaction.state.log.min.isr: 1";
    let text = strimzi(1, "persistent-claim", config);
    let finding = finding_of(&[("k.yaml", &text)], (Failure::Controller, Answer::Stops), "brokers");
    let expected = [
        "replicas: 3",
        "default.replication.factor: 3",
        "offsets.topic.replication.factor: 3",
        "transaction.state.log.replication.factor: 3",
        "transaction.state.log.min.isr: 2",
        "min.insync.replicas: 2",
    ];
    assert_eq!(edits(&finding), expected.map(|text| format!("k.yaml: {text}")));
    assert!(finding.fix.unwrap().together_with.is_empty());
}

#[test]
fn a_longer_retention_of_another_broker_is_not_shortened() {
    let settings = ["log.retention.hours=1", "log.retention.ms=60000", "log.retention.hours=720"];
    let finding = finding_of_brokers(&format!("{ZOOKEEPER}\n{SAFE}"), &settings, WEEKEND, "retention");
    assert_eq!(edits(&finding), ["1.properties: log.retention.hours=168", "2.properties: log.retention.ms=604800000"]);
}

#[test]
#[ignore = "slow"]
fn the_metric_of_unclean_elections_depends_on_the_version_and_the_mode() {
    let has_own_metric = |mode: &str| {
        let settings = format!("{SAFE}\nunclean.leader.election.enable=true");
        let finding = finding_of_brokers(mode, &[settings.as_str(); 3], SECOND_FAILURE, "unclean-election");
        finding.metric.unwrap().contains("UncleanLeaderElectionsPerSec")
    };
    assert!(has_own_metric(KRAFT) && has_own_metric(&format!("{ZOOKEEPER}\ninter.broker.protocol.version=3.6")));
    let text = strimzi(3, "persistent-claim", "unclean.leader.election.enable: true").replace("4.1.0", "3.8.0");
    let metric = finding_of(&[("k.yaml", &text)], SECOND_FAILURE, "unclean-election").metric.unwrap();
    assert!(metric.contains("only from Kafka 3.9"), "{metric}");
}

#[test]
fn a_stop_in_a_partition_of_a_kraft_cluster_is_a_limit() {
    let text = strimzi(3, "persistent-claim", "default.replication.factor: 3\nmin.insync.replicas: 2");
    let assessment = assess_until(&[("k.yaml", &text)], (Failure::Partition, Answer::Stops), "no rule");
    assert_eq!((assessment.findings.len(), assessment.limits[0].rule), (0, "cut-off-leader"));
}

#[test]
#[ignore = "slow"]
fn scenarios_do_not_depend_on_the_names_of_nodes_and_racks() {
    let texts = |pool: &str| {
        let text = strimzi(3, "persistent-claim", "default.replication.factor: 3").replace("name: all", pool);
        let racks = text.replace("    version:", "    rack: { topologyKey: kubernetes.io/hostname }\n    version:");
        let mut runner = ScriptedRunner::new(|_: &Plan| Answer::Fine);
        assess_with(&[("k.yaml", &racks)], &[], &mut runner);
        runner.runs.iter().map(|run| run.scenario.text.clone()).collect::<Vec<_>>()
    };
    assert_eq!(texts("name: north"), texts("name: south"));
}

fn rollout(finding: Finding) -> Rollout {
    finding.fix.expect("the finding has a fix").rollout
}

/// Asserts that a fix is a procedure with these texts in this order.
#[track_caller]
fn assert_procedure(finding: Finding, texts: &[&str]) {
    let Rollout::Procedure { steps } = rollout(finding.clone()) else { panic!("{finding:#?}") };
    let positions: Vec<_> = texts.iter().map(|text| steps.iter().position(|step| step.contains(text))).collect();
    assert!(positions[0].is_some() && positions.is_sorted(), "{steps:#?}");
}

#[track_caller]
fn new_cluster_reason(finding: Finding) -> String {
    let Rollout::NewCluster { reason } = rollout(finding.clone()) else { panic!("{finding:#?}") };
    reason
}

#[test]
#[ignore = "slow"]
fn more_voters_are_for_a_new_cluster_and_a_dynamic_quorum_is_named_only_if_the_version_has_one() {
    let one_node = strimzi(1, "persistent-claim", "offsets.topic.replication.factor: 1");
    for (version, can_grow, can_convert) in [("3.8.0", false, false), ("3.9.0", true, false), ("4.1.0", true, true)] {
        let reason =
            new_cluster_reason(finding_of(&[("k.yaml", &one_node.replace("4.1.0", version))], CRASH, "brokers"));
        assert!(reason.contains("erases all topics") && reason.contains("MirrorMaker"), "{reason}");
        assert_eq!([reason.contains("add-controller"), reason.contains("upgrade --feature")], [can_grow, can_convert]);
    }
    let mode = "process.roles=broker\ncontroller.quorum.voters=9@c:9093";
    new_cluster_reason(finding_of_brokers(mode, &[SAFE; 3], (Failure::Controller, Answer::Stops), "controllers"));
}

#[test]
fn brokers_without_a_vote_are_added_and_filled_before_the_minimum_isr_is_deployed() {
    let settings = "offsets.topic.replication.factor=1\ntransaction.state.log.replication.factor=1\n\
                    transaction.state.log.min.isr=1";
    let finding = finding_of_brokers("zookeeper.connect=a:2181", &[settings], CRASH, "brokers");
    let steps =
        ["only the new brokers", "__consumer_offsets", "--execute", "Deploy the edited", "min.insync.replicas=2"];
    assert_procedure(finding, &steps);
}

#[test]
fn zookeeper_grows_by_one_server_at_a_time() {
    let harm = (Failure::Controller, Answer::Stops);
    let finding = finding_of_brokers("zookeeper.connect=a:2181", &[SAFE; 3], harm, "zookeepers");
    assert_procedure(finding, &["only one server", "zookeeper.connect"]);
}

#[test]
#[ignore = "slow"]
fn a_higher_minimum_isr_is_in_place_only_with_three_replicas_everywhere_and_without_elr() {
    let min_isr = |mode, settings| finding_of_brokers(mode, &[settings; 3], SECOND_FAILURE, "min-isr");
    assert_eq!(rollout(min_isr(ZOOKEEPER, "default.replication.factor=3")), Rollout::InPlace);
    let weak_offsets = min_isr(ZOOKEEPER, "default.replication.factor=3\noffsets.topic.replication.factor=1");
    assert_procedure(weak_offsets, &["__consumer_offsets", "--verify", "Deploy the edited"]);
    assert_procedure(min_isr(KRAFT, "default.replication.factor=3"), &["Deploy the edited", "--entity-default"]);
}

#[test]
fn persistent_storage_for_the_pods_of_controllers_is_for_a_new_cluster() {
    let text = strimzi(3, "ephemeral", "default.replication.factor: 3");
    let reason = new_cluster_reason(finding_of(&[("k.yaml", &text)], (Failure::Recreate, Answer::Lost), "storage"));
    assert!(reason.contains("empty disks"), "{reason}");
}

#[test]
fn a_remedy_of_a_row_has_an_id_for_each_topic() {
    let topic = |name| format!("Topic: {name}\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: retention.ms=1000\n");
    let finding = finding_of(&[("topics.txt", &["a", "b"].map(topic).concat())], WEEKEND, "retention/a");
    assert_eq!(finding.member_ids, ["retention/a", "retention/b"]);
    assert_procedure(finding, &["kafka-log-dirs", "Deploy the edited"]);
}

#[test]
#[ignore = "slow"]
fn a_setting_of_brokers_whose_deployment_erases_their_data_is_not_safe_in_place() {
    let finding = |storage| {
        let config = "default.replication.factor: 3\nmin.insync.replicas: 2\nunclean.leader.election.enable: true";
        finding_of(&[("k.yaml", &strimzi(3, storage, config))], SECOND_FAILURE, "unclean-election")
    };
    assert_eq!(rollout(finding("persistent-claim")), Rollout::InPlace);
    assert_procedure(finding("ephemeral"), &["persistent storage first", "Deploy"]);
}
