//! Tests of Strimzi's manifests.

use odradek_deployment::kafka::{Role, Storage};
use odradek_deployment::{Deployment, Message, Options, Origin};

use crate::support::{kafka, read, try_read};

const TRAPS: &str = include_str!("../../../../../tests/cases/assess/strimzi-traps.yaml");
const WELL_CONFIGURED: &str = include_str!("../../../../../tests/cases/assess/strimzi-well-configured.yaml");
const WITH_ZOOKEEPER: &str = "\
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: old}
spec:
  entityOperator: {topicOperator: {}}
  zookeeper: {replicas: 1, storage: {type: ephemeral}}
  kafka:
    replicas: 2
    storage: {type: persistent-claim}
";

fn resource(kind: &str, name: &str, cluster: &str, spec: &str) -> String {
    let metadata = format!("{{name: {name}, labels: {{strimzi.io/cluster: {cluster}}}}}");
    format!("---\napiVersion: kafka.strimzi.io/v1\nkind: {kind}\nmetadata: {metadata}\nspec: {spec}\n")
}

fn read_one(text: &str) -> Deployment {
    read(&[("kafka.yaml", text)])
}

fn error(text: &str) -> Message {
    try_read(&[("kafka.yaml", text)], &[], &Options::default()).unwrap_err()
}

fn lines(messages: &[Message]) -> Vec<usize> {
    let mut lines: Vec<usize> = messages.iter().map(|message| message.location.line).collect();
    lines.sort_unstable();
    lines
}

fn nodes(deployment: &Deployment) -> Vec<(Role, Storage)> {
    kafka(deployment).nodes.iter().map(|node| (node.role, node.storage.value)).collect()
}

fn topics(deployment: &Deployment) -> Vec<(&str, u32, u32)> {
    kafka(deployment).topics.iter().map(|it| (it.name.as_str(), it.partitions.value, it.replication.value)).collect()
}

#[test]
fn pools_decide_the_nodes_and_ignored_lines_are_reported() {
    let deployment = read_one(TRAPS);
    assert_eq!(
        nodes(&deployment),
        [[(Role::Controller, Storage::Persistent); 3], [(Role::Broker, Storage::Pod); 3]].concat()
    );
    assert_eq!(topics(&deployment), [("berth_changes", 3, 1), ("arrivals", 6, 3)]);
    assert_eq!(kafka(&deployment).version.value, "3.9.0");
    assert_eq!(lines(&deployment.ineffective), [23, 33, 81]);
    assert_eq!(lines(&deployment.skipped), [86]);
    let edit = kafka(&deployment).topics[0].replication.site.as_ref().unwrap().edit("", "3");
    assert_eq!((edit.location.line, edit.text.as_str()), (11, "replicas: 3"));
}

#[test]
fn a_well_configured_cluster_has_three_assumed_zones_and_no_remarks() {
    let deployment = read_one(WELL_CONFIGURED);
    assert_eq!((&deployment.ineffective, &deployment.warnings), (&Vec::new(), &Vec::new()));
    let racks: Vec<_> = kafka(&deployment).nodes[3..].iter().map(|node| node.rack.as_ref().unwrap()).collect();
    assert_eq!(racks.iter().map(|rack| &rack.value).collect::<Vec<_>>(), ["a", "b", "c"]);
    assert!(matches!(racks[0].origin, Origin::Assumed(_)));
}

#[test]
fn a_cluster_with_zookeeper_ignores_pools_until_they_are_enabled() {
    let pool = resource("KafkaNodePool", "pool", "old", "{replicas: 1, roles: [broker], storage: {type: ephemeral}}");
    let text = format!("{WITH_ZOOKEEPER}{pool}");
    let deployment = read_one(&text);
    let (broker, member) = ((Role::Broker, Storage::Persistent), (Role::ZooKeeper, Storage::Pod));
    assert_eq!((nodes(&deployment), lines(&deployment.ineffective)), (vec![broker, broker, member], vec![13]));
    let deployment =
        read_one(&text.replace("{name: old}", "{name: old, annotations: {strimzi.io/node-pools: enabled}}"));
    assert_eq!(
        (nodes(&deployment), lines(&deployment.ineffective)),
        (vec![(Role::Broker, Storage::Pod), member], vec![8, 9])
    );
}

#[test]
fn a_controller_uses_only_its_metadata_volume_and_a_broker_all() {
    let volumes = "storage: {type: jbod, volumes: [{id: 0, type: ephemeral}, {id: 1, type: persistent-claim, kraftMetadata: shared}]}";
    let pool = |role| resource("KafkaNodePool", role, "c", &format!("{{replicas: 1, roles: [{role}], {volumes}}}"));
    let deployment =
        read_one(&[resource("Kafka", "c", "c", "{kafka: {}}"), pool("controller"), pool("broker")].concat());
    assert_eq!(nodes(&deployment), [(Role::Controller, Storage::Persistent), (Role::Broker, Storage::Pod)]);
    assert_eq!(lines(&deployment.warnings), [15]);
}

#[test]
fn a_second_config_replaces_the_first_and_the_operator_sets_min_isr() {
    let text = format!("{WITH_ZOOKEEPER}    config: {{min.insync.replicas: 2}}\n    config: {{num.partitions: 4}}\n");
    let deployment = read_one(&text);
    let settings = &kafka(&deployment).nodes[0].settings;
    assert_eq!(settings.get("min.insync.replicas").unwrap().origin, Origin::Default("Strimzi".into()));
    assert_eq!((settings.value("num.partitions"), lines(&deployment.ineffective)), (Some("4"), vec![10]));
}

#[test]
fn a_json_list_is_read_and_edited_as_json() {
    let deployment = read_one(
        r#"{"kind": "List", "items": [{"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic",
            "metadata": {"name": "a", "annotations": {"strimzi.io/managed": "false"}}, "spec": {"partitions": 2, "replicas": 1}}]}"#,
    );
    assert_eq!((topics(&deployment), lines(&deployment.warnings)), (vec![("a", 2, 1)], vec![2]));
    assert_eq!(kafka(&deployment).topics[0].replication.site.as_ref().unwrap().edit("", "3").text, "\"replicas\": 3");
}

#[test]
fn five_hundred_topic_files_join_a_cluster_that_comes_last() {
    let topic = |number| (format!("{number}.yaml"), resource("KafkaTopic", &format!("t{number}"), "library", "{}"));
    let files: Vec<_> = (0..500).map(topic).chain([("kafka.yaml".into(), WELL_CONFIGURED.into())]).collect();
    let deployment = read(&files.iter().map(|(path, text)| (path.as_str(), text.as_str())).collect::<Vec<_>>());
    assert_eq!((topics(&deployment).len(), topics(&deployment)[0]), (503, ("t0", 1, 3)));
}

#[test]
fn two_clusters_need_a_choice_and_the_other_one_is_not_reported() {
    let files = [("a.yaml", TRAPS), ("b.yaml", WELL_CONFIGURED)];
    assert!(try_read(&files, &[], &Options::default()).unwrap_err().to_string().contains("--cluster"));
    let deployment = try_read(&files, &[], &Options { cluster: Some("library".into()), ..Options::default() }).unwrap();
    assert_eq!((topics(&deployment).len(), deployment.ineffective.len()), (3, 0));
}

#[test]
fn a_template_is_an_error_only_where_it_matters() {
    for (template, command) in
        [("{{ .Values.count }}", "helm template"), ("'{{ count }}'", "helm template"), ("${count}", "envsubst")]
    {
        let error = error(&WITH_ZOOKEEPER.replace("replicas: 2", &format!("replicas: {template}")));
        assert!(error.location.line == 8 && error.to_string().contains(command), "{error}");
    }
    assert_eq!(error(&format!("{{{{- if .Values.enabled }}}}\n{WITH_ZOOKEEPER}{{{{- end }}}}\n")).location.line, 1);
    assert_eq!(error(&format!("{WITH_ZOOKEEPER}    config:\n      min.insync.replicas: ${{isr}}\n")).location.line, 11);
    read_one(&format!("{WITH_ZOOKEEPER}    config:\n      rsm.config.key: ${{secrets:a/b:c}}\n"));
}

#[test]
fn incomplete_or_repeated_resources_are_refused() {
    let pool = resource(
        "KafkaNodePool",
        "p",
        "c",
        "{replicas: 4000000000, roles: [broker, controller], storage: {type: ephemeral}}",
    );
    let cluster = resource("Kafka", "c", "c", "{kafka: {}}");
    for (text, expected) in [
        (cluster.clone(), "has no broker"),
        (pool.clone(), "needs its Kafka resource"),
        (format!("{cluster}{pool}"), "more than the limit"),
    ] {
        assert!(error(&text).text.contains(expected), "{}", error(&text));
    }
}
