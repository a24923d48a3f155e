//! Edits of Strimzi's manifests, Helm's values and properties give the expected text, and the value is read back.

use odradek_deployment::Edit;
use odradek_deployment::kafka::{Cluster, Storage};

use crate::editing::apply_if_automatic;
use crate::support::{kafka, read};

const MIN_ISR: &str = "min.insync.replicas";

/// Applies the edits of a cluster, and returns the texts and the cluster after them; `None` if they are made by hand.
fn apply(texts: &[&str], edits: impl Fn(&Cluster) -> Vec<Edit>) -> Option<(Vec<String>, Cluster)> {
    let names: Vec<String> = (0..texts.len()).map(|index| format!("f{index}")).collect();
    let inputs: Vec<_> = names.iter().map(String::as_str).zip(texts.iter().copied()).collect();
    let (texts, deployment) = apply_if_automatic(&inputs, &[], |deployment| edits(kafka(deployment)))?;
    Some((texts, kafka(&deployment).clone()))
}

#[track_caller]
fn assert_setting(before: &str, name: &str, after: &str) {
    let brokers = |cluster: &Cluster| cluster.nodes.clone().into_iter().filter(|node| node.role.is_broker());
    let edits = |cluster: &Cluster| brokers(cluster).map(|node| node.settings.edit(name, "2").unwrap()).collect();
    let (texts, cluster) = apply(&[before], edits).unwrap();
    assert_eq!(texts, [after]);
    assert!(brokers(&cluster).all(|node| node.settings.value(name) == Some("2")));
}

fn count(cluster: &Cluster) -> Vec<Edit> {
    vec![cluster.nodes[0].count_site.as_ref().unwrap().edit("replicas", "3")]
}

fn storage(cluster: &Cluster) -> Vec<Edit> {
    let nodes = cluster.nodes.iter().filter(|node| node.storage.value != Storage::Persistent);
    nodes.map(|node| node.storage.site.as_ref().unwrap().edit("", "")).collect()
}

fn last_topic(cluster: &Cluster) -> Vec<Edit> {
    let topic = cluster.topics.last().unwrap();
    let replication = topic.replication.site.as_ref().unwrap().edit("replication.factor", "3");
    vec![replication, topic.settings.edit("retention.ms", "604800000").unwrap()]
}

fn strimzi(kafka: &str) -> String {
    format!(
        "apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\nmetadata: {{name: bus}}\nspec:\n  zookeeper:\n    replicas: 3\n    \
         storage: {{type: persistent-claim, size: 1Gi}}\n  kafka:\n    version: 3.7.0\n{kafka}"
    )
}

const TWO: &str = "    replicas: 2\n    storage: {type: ephemeral}\n";

#[test]
fn strimzi_gets_a_setting_whatever_its_config_is() {
    let with = |config: &str| strimzi(&format!("{TWO}{config}"));
    let after = with("    config:\n      min.insync.replicas: 2\n");
    for config in ["", "    config:\n", "    config: {}\n", "    config:\n      min.insync.replicas: 1\n"] {
        assert_setting(&with(config), MIN_ISR, &after);
    }
    let aliased = "    config:\n      num.partitions: &n 1\n      min.insync.replicas: *n\n";
    assert_setting(&with(aliased), MIN_ISR, &with(&aliased.replace("*n", "2")));
    assert!(apply(&[&with(aliased)], |it| vec![it.nodes[0].settings.edit("num.partitions", "2").unwrap()]).is_none());
}

#[test]
fn strimzi_grows_unless_each_broker_needs_a_host() {
    let (texts, cluster) = apply(&[&strimzi(TWO)], count).unwrap();
    assert_eq!((texts, cluster.nodes.len()), (vec![strimzi(&TWO.replace('2', "3"))], 6));
    assert!(apply(&[&strimzi(&format!("{TWO}    listeners: [{{type: ingress}}]\n"))], count).is_none());
}

#[test]
fn each_ephemeral_volume_becomes_a_claim() {
    let jbod =
        |volumes: &str| strimzi(&format!("    replicas: 1\n    storage:\n      type: jbod\n      volumes:\n{volumes}"));
    let before = jbod("      - id: 0\n        type: ephemeral\n      - {id: 1, type: ephemeral, sizeLimit: 5Gi}\n");
    let after = jbod(
        "      - id: 0\n        type: persistent-claim\n        size: 100Gi\n      - {id: 1, type: persistent-claim, size: 5Gi}\n",
    );
    let (texts, cluster) = apply(&[&before], storage).unwrap();
    assert_eq!((texts, cluster.nodes[0].storage.value), (vec![after], Storage::Persistent));
}

#[test]
fn a_topic_of_strimzi_is_edited_in_yaml_and_json() {
    let head = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata: {name: a}\nspec:\n";
    let after = format!("{head}  replicas: 3 # few\n  config:\n    retention.ms: 604800000");
    assert_eq!(apply(&[&format!("{head}  replicas: 1 # few")], last_topic).unwrap().0, [after]);
    let json = |spec| {
        format!(
            r#"{{"apiVersion":"kafka.strimzi.io/v1","kind":"KafkaTopic","metadata":{{"name":"a"}},"spec":{{{spec}}}}}"#
        )
    };
    let after = json(r#""replicas":3,"config":{"retention.ms":"604800000"}"#);
    assert_eq!(apply(&[&json(r#""replicas":1"#)], last_topic).unwrap().0, [after]);
}

#[test]
fn each_generation_of_the_chart_gets_a_setting_in_its_own_way() {
    let old = "replicaCount: 3\noffsetsTopicReplicationFactor: 1\n";
    assert_setting(old, "offsets.topic.replication.factor", &old.replace('1', "2"));
    assert_setting(old, "default.replication.factor", &format!("{old}defaultReplicationFactor: 2\n"));
    let variable = format!("{old}extraEnvVars:\n  - name: KAFKA_CFG_MIN_INSYNC_REPLICAS\n    value: \"2\"\n");
    for before in [old, &format!("{old}extraEnvVars: []\n"), &variable.replace('2', "1")] {
        assert_setting(before, MIN_ISR, &variable);
    }
    let roles =
        "kraft: {enabled: true}\ncontroller: {replicaCount: 3, controllerOnly: false}\nbroker: {replicaCount: 1}\n";
    for config in ["", "extraConfig: \"\"\n", "extraConfig: |\n  min.insync.replicas=1\n"] {
        assert_setting(
            &format!("{roles}{config}"),
            MIN_ISR,
            &format!("{roles}extraConfig: |\n  min.insync.replicas=2\n"),
        );
    }
    let after = "extraConfig: |\n  num.partitions=1\n  min.insync.replicas=2\n";
    assert_setting("extraConfig: |\n  num.partitions=1\n", MIN_ISR, after);
    assert_setting("extraConfig: \"num.partitions=1\"\n", MIN_ISR, after);
    let new = "kraftVersion: 1\ncontroller: {controllerOnly: false}\n";
    for config in ["", "overrideConfiguration: {}\n", "overrideConfiguration:\n  min.insync.replicas: 1\n"] {
        assert_setting(
            &format!("{new}{config}"),
            MIN_ISR,
            &format!("{new}overrideConfiguration:\n  min.insync.replicas: \"2\"\n"),
        );
    }
    let text = "overrideConfiguration: |\n  min.insync.replicas: \"2\"\n";
    assert_setting(&text.replace("\"2\"", "1"), MIN_ISR, text);
    assert_setting(&text.replace('2', "1"), MIN_ISR, text);
}

#[test]
fn a_value_of_helm_is_changed_in_the_file_that_decides_it() {
    let base = "kafka:\n  extraConfig: \"\"\n  controller:\n    replicaCount: 2\n    persistence: {enabled: false}\n";
    let last = "kafka:\n  controller:\n    replicaCount: 1\n";
    let (texts, cluster) = apply(&[base, last], |it| [count(it), storage(it)].concat()).unwrap();
    assert_eq!(texts, [base.replace("false", "true"), last.replace('1', "3")]);
    assert_eq!((cluster.nodes.len(), cluster.nodes[0].storage.value), (3, Storage::Persistent));
    let old = "offsetsTopicReplicationFactor: 1\n";
    assert_eq!(apply(&[old], count).unwrap().0, [format!("{old}replicaCount: 3\n")]);
    let ports = format!("{old}externalAccess: {{enabled: true, service: {{nodePorts: [30001]}}}}\n");
    assert!(apply(&[&ports], count).is_none());
}

#[test]
fn a_provisioned_topic_overrides_its_anchor_and_quotes_its_settings() {
    let before = "extraConfig: \"\"\nprovisioning:\n  enabled: true\n  topics:\n    - &a {name: a, replicationFactor: 1}\n    - <<: *a\n      name: b\n";
    let (texts, cluster) = apply(&[before], last_topic).unwrap();
    assert_eq!(
        texts,
        [format!("{before}      replicationFactor: 3\n      config:\n        retention.ms: \"604800000\"\n")]
    );
    assert_eq!(cluster.topics.iter().map(|topic| topic.replication.value).collect::<Vec<_>>(), [1, 3]);
}

#[test]
fn a_property_is_replaced_in_its_line_or_added_at_the_end() {
    let server = "broker.id=1\nzookeeper.connect=z:2181\nnum.partitions = 1\n# end";
    assert_setting(server, "num.partitions", &server.replace("= 1", "= 2"));
    assert_setting(server, MIN_ISR, &format!("{server}\nmin.insync.replicas=2"));
}

/// The line and the help of the warning of missing racks.
fn rack_warning(text: &str) -> Option<(usize, String)> {
    let warning = read(&[("a.yaml", text)]).warnings.into_iter().find(|it| it.text.contains("have no racks"))?;
    Some((warning.location.line, warning.help?))
}

#[test]
fn brokers_in_zones_without_racks_get_a_warning_if_they_can_share_one() {
    let zone = "topologyKey: topology.kubernetes.io/zone";
    let cluster = |replicas: u32, pod: &str, rest: &str| {
        strimzi(&format!(
            "    replicas: {replicas}\n    storage: {{type: ephemeral}}\n    template:\n      pod: {{{pod}}}\n{rest}"
        ))
    };
    let spread = format!("topologySpreadConstraints: [{{maxSkew: 1, {zone}}}]");
    let (line, help) = rack_warning(&cluster(6, &spread, "")).unwrap();
    assert!(line == 13 && help.contains("`spec.kafka.rack`"));
    assert_eq!(rack_warning(&cluster(3, &spread, "")), None);
    assert_eq!(rack_warning(&cluster(6, &spread, &format!("    rack: {{{zone}}}\n"))), None);
    assert_eq!(
        rack_warning(&cluster(6, &spread.replace("topology.kubernetes.io/zone", "kubernetes.io/hostname"), "")),
        None
    );
    let apart = |kind, term: &str| {
        format!("affinity: {{podAntiAffinity: {{{kind}DuringSchedulingIgnoredDuringExecution: [{{{term}}}]}}}}")
    };
    assert_eq!(rack_warning(&cluster(4, &apart("required", zone), "")), None);
    assert!(rack_warning(&cluster(4, &apart("preferred", &format!("podAffinityTerm: {{{zone}}}")), "")).is_some());
    let two_zones = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: \
                     [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [a, b]}]}]}}}";
    assert!(rack_warning(&cluster(3, two_zones, "")).is_some());
    assert_eq!(rack_warning(&cluster(3, &two_zones.replace("a, b", "a"), "")), None);

    let values = format!("kraftVersion: 1\ncontroller:\n  replicaCount: 5\n  {zone}\n  controllerOnly: false\n");
    assert!(rack_warning(&values).is_some_and(|(line, help)| line == 4 && help.contains("brokerRackAwareness")));
    assert_eq!(rack_warning(&format!("{values}  podAntiAffinityPreset: hard\n")), None);
    assert_eq!(rack_warning(&format!("{values}brokerRackAwareness: {{enabled: true, cloudProvider: azure}}\n")), None);
}

#[test]
fn a_surrogate_pair_in_definitions_is_one_character() {
    let definitions = r#"{"queues": [{"name": "\ud83d\udce6", "vhost": "/", "durable": true}], "exchanges": []}"#;
    let deployment = read(&[("definitions.json", definitions)]);
    let odradek_deployment::Cluster::RabbitMq(cluster) = deployment.cluster else { panic!("expected RabbitMQ") };
    assert_eq!(cluster.queues[0].name, "\u{1F4E6}");
}
