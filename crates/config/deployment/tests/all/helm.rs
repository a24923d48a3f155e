//! Tests of the values of Bitnami's Helm chart.

use odradek_deployment::kafka::{Role, Storage};
use odradek_deployment::{Deployment, Message, Options, Origin};

use crate::support::{kafka, read, try_read};

const STALE_KEYS: &str = include_str!("../../../../../tests/cases/assess/helm-stale-keys.yaml");
const MIN_ISR: &str = "min.insync.replicas";

fn read_one(text: &str) -> Deployment {
    read(&[("values.yaml", text)])
}

fn error(text: &str) -> Message {
    try_read(&[("values.yaml", text)], &[], &Options::default()).unwrap_err()
}

fn roles(deployment: &Deployment) -> Vec<Role> {
    kafka(deployment).nodes.iter().map(|node| node.role).collect()
}

fn setting<'a>(deployment: &'a Deployment, node: usize, name: &str) -> Option<&'a str> {
    kafka(deployment).nodes[node].settings.value(name)
}

fn edit(deployment: &Deployment, name: &str) -> (usize, String) {
    let edit = kafka(deployment).nodes[0].settings.edit(name, "3").unwrap();
    (edit.location.line, edit.text)
}

fn ineffective_lines(deployment: &Deployment) -> Vec<usize> {
    let mut lines: Vec<usize> = deployment.ineffective.iter().map(|message| message.location.line).collect();
    lines.sort_unstable();
    lines
}

#[test]
fn keys_of_an_older_chart_have_no_effect_beside_newer_ones() {
    let deployment = read_one(STALE_KEYS);
    assert_eq!(roles(&deployment), [Role::Combined; 3]);
    assert_eq!(ineffective_lines(&deployment), [2, 3, 4, 6, 10]);
    assert_eq!((setting(&deployment, 0, MIN_ISR), kafka(&deployment).version.value.as_str()), (None, "3.8.1"));
    assert_eq!(edit(&deployment, "num.partitions"), (31, "num.partitions=3".into()));
    assert_eq!(edit(&deployment, MIN_ISR), (28, "min.insync.replicas=3".into()));
    assert_eq!(kafka(&deployment).topics.iter().map(|topic| topic.replication.value).collect::<Vec<_>>(), [1, 3]);
    assert!(deployment.warnings[0].text.starts_with("version 31 of Bitnami's Kafka chart is assumed"));
    assert!(!format!("{deployment:?}").contains("not-a-real-password"));
}

#[test]
fn the_first_generation_has_its_own_defaults_and_reads_variables() {
    let deployment = read_one(
        "replicaCount: 2\nlogRetentionBytes: _2_000_000\nzookeeper: {persistence: {enabled: no}}\nextraEnvVars:\n\
         - {name: KAFKA_CFG_MIN_INSYNC_REPLICAS, value: '2'}\n- {name: KAFKA_NUM_PARTITIONS, value: '9'}\n",
    );
    assert_eq!(roles(&deployment), [Role::Broker, Role::Broker, Role::ZooKeeper]);
    assert_eq!(kafka(&deployment).nodes[2].storage.value, Storage::Pod);
    let names = ["offsets.topic.replication.factor", "log.retention.bytes", MIN_ISR, "num.partitions"];
    assert_eq!(names.map(|name| setting(&deployment, 0, name)), ["1", "2000000", "2", "1"].map(Some));
    assert_eq!(edit(&deployment, "log.retention.bytes"), (2, "logRetentionBytes: _3".into()));
    assert_eq!(edit(&deployment, MIN_ISR), (5, "value: \"3\"".into()));
    assert_eq!(ineffective_lines(&deployment), [6]);
}

#[test]
fn the_last_generation_applies_overrides_by_role_and_ignores_extra_config() {
    let deployment = read_one(
        "overrideConfiguration: {min.insync.replicas: 1}\ncontroller: {replicaCount: 1, controllerOnly: true}\n\
         broker: {replicaCount: 2, overrideConfiguration: {min.insync.replicas: 2}}\nextraConfig: num.partitions=4\n\
         brokerRackAwareness: {enabled: true, cloudProvider: aws-az}\n",
    );
    assert_eq!(roles(&deployment), [Role::Controller, Role::Broker, Role::Broker]);
    assert_eq!((setting(&deployment, 1, MIN_ISR), setting(&deployment, 1, "num.partitions")), (Some("2"), None));
    let broker = &kafka(&deployment).nodes[2];
    assert_eq!((broker.id, broker.rack.as_ref().unwrap().value.as_str()), (Some(101), "b"));
    assert_eq!(ineffective_lines(&deployment), [4]);
}

#[test]
fn config_or_a_config_map_replaces_extra_config() {
    let deployment =
        read_one("config: num.partitions=4\nextraConfig: min.insync.replicas=2\nbroker: {replicaCount: 1}\n");
    assert_eq!((setting(&deployment, 0, MIN_ISR), setting(&deployment, 0, "num.partitions")), (None, Some("4")));
    assert_eq!(ineffective_lines(&deployment), [2]);
    let deployment = read_one("existingConfigmap: mine\nextraConfig: min.insync.replicas=2\n");
    assert!(deployment.warnings.iter().any(|warning| warning.text.contains("cannot be read")));
    assert_eq!(setting(&deployment, 0, MIN_ISR), None);
}

#[test]
fn a_later_file_merges_maps_replaces_texts_and_removes_nulls() {
    let base = "extraConfig: num.partitions=4\nextraConfigYaml: {log.retention.hours: 1, default.replication.factor: 2}\n\
                controller: {replicaCount: 1, persistence: {enabled: false}}\n";
    let later = "extraConfig: min.insync.replicas=2\nextraConfigYaml: {log.retention.hours: null}\n";
    let deployment = read(&[("a.yaml", base), ("b.yaml", later), ("c.yaml", "controller: {replicaCount: 5}")]);
    assert_eq!((roles(&deployment).len(), kafka(&deployment).nodes[0].storage.value), (5, Storage::Pod));
    let names = ["num.partitions", "log.retention.hours", "default.replication.factor", MIN_ISR];
    assert_eq!(names.map(|name| setting(&deployment, 0, name)), [None, None, Some("2"), Some("2")]);
}

#[test]
fn a_chart_file_or_a_variable_decides_the_generation() {
    let values = [("shop/values.yaml", "web: {port: 80}\nkafka:\n  replicaCount: 1\n")];
    let chart =
        "apiVersion: v2\ndependencies:\n- {name: kafka, version: ~26.8, repository: 'oci://example/bitnamicharts'}\n";
    let deployment = try_read(&values, &[("shop/Chart.yaml", chart)], &Options::default()).unwrap();
    assert_eq!((roles(&deployment).len(), ineffective_lines(&deployment), deployment.warnings.len()), (3, vec![3], 0));
    assert_eq!(kafka(&deployment).version.origin, Origin::Default("version 26 of the chart".into()));
    let options = Options { variables: [("chartVersion".into(), "20.0.6".into())].into(), ..Options::default() };
    assert_eq!(roles(&try_read(&values, &[], &options).unwrap()), [Role::Broker, Role::ZooKeeper]);
}

#[test]
fn values_of_other_charts_are_refused() {
    for text in [
        "controller: {replicaCount: 2}\nrbac: {create: true}\n",
        "replicaCount: 3\nzookeeper: {enabled: true, replicaCount: 3}\n",
        "replicaCount: 1\nimage: {repository: bitnami/kafka}\ningress: {enabled: false}\n",
        "kafka: {brokers: 3, memory: 2Gi, offsetsTopicReplicationFactor: 3}\n",
    ] {
        error(text);
    }
    let chart = [("Chart.yaml", "apiVersion: v2\nname: mine\n")];
    let error = try_read(&[("values.yaml", "numPartitions: 3\n")], &chart, &Options::default()).unwrap_err();
    assert!(error.text.contains("another chart"), "{error}");
}

#[test]
fn values_that_install_no_cluster_or_hide_a_setting_are_errors_with_their_line() {
    for (text, line, expected) in [
        ("kafka:\n  kraft: {enabled: true}\n  enabled: false\n", 3, "not installed"),
        ("kraft: {enabled: true}\nzookeeper: {enabled: true}\n", 2, "migration"),
        ("controller: {controllerOnly: true}\n", 1, "no broker"),
        ("extraConfig: |\n  num.partitions=1\n  min.insync.replicas={{ .Values.isr }}\n", 3, "not rendered"),
        ("overrideConfiguration: |\n  num.partitions=1\n", 2, "must be a map"),
    ] {
        let error = error(text);
        assert!(error.location.line == line && error.text.contains(expected), "{error}");
    }
}
