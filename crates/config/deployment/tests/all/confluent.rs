//! Tests of reading the resources of Confluent for Kubernetes.

use odradek_deployment::Deployment;
use odradek_deployment::kafka::{Role, Storage};

use crate::kubernetes::edited;
use crate::support::{kafka, read_folder};

const MIN_ISR: &str = "min.insync.replicas";

fn resource(kind: &str, name: &str, spec: &str) -> String {
    format!("apiVersion: platform.confluent.io/v1beta1\nkind: {kind}\nmetadata: {{ name: {name} }}\nspec:{spec}\n---\n")
}

fn read(text: &str) -> Deployment {
    read_folder(&[("k.yaml", text)], None).unwrap()
}

fn count(deployment: &Deployment, role: Role) -> usize {
    kafka(deployment).nodes.iter().filter(|node| node.role == role).count()
}

#[test]
fn a_kafka_resource_alone_has_its_brokers_with_claims() {
    let deployment = read(&resource("Kafka", "bus", " { replicas: 3, dataVolumeCapacity: 10Gi }"));
    let broker = &kafka(&deployment).nodes[0];
    assert_eq!((count(&deployment, Role::Broker), broker.storage.value), (3, Storage::Persistent));
    assert_eq!(
        (broker.settings.value("default.replication.factor"), broker.settings.value(MIN_ISR)),
        (Some("3"), Some("2"))
    );
}

#[test]
fn fewer_than_three_brokers_have_one_replica_unless_an_override_says_otherwise() {
    let spec = "\n  replicas: 2\n  image: {application: 'confluentinc/cp-server:7.9.0'}\n  \
                configOverrides: {server: [default.replication.factor=2, password.encoder.secret=hunter2]}";
    let deployment = read(&(resource("Kafka", "bus", spec) + &resource("Zookeeper", "zk", " {replicas: 1}")));
    let cluster = kafka(&deployment);
    let factors = ["default.replication.factor", "offsets.topic.replication.factor"];
    assert_eq!(factors.map(|name| cluster.nodes[0].settings.value(name)), [Some("2"), Some("1")]);
    assert_eq!((cluster.version.value.as_str(), count(&deployment, Role::ZooKeeper)), ("3.9", 1));
    assert!(!format!("{deployment:?}").contains("hunter2"));
}

#[test]
fn each_cluster_gets_its_controllers_racks_and_topics() {
    let cluster = |name: &str, controllers: u32| {
        let spec = format!(
            " {{replicas: 4, rackAssignment: {{availabilityZoneCount: 2}}, dependencies: {{kRaftController: {{clusterRef: {{name: {name}-c}}}}}}}}"
        );
        let topic = format!(" {{name: of_{name}, partitionCount: 6, replicas: 2, kafkaClusterRef: {{name: {name}}}}}");
        let controllers = resource("KRaftController", &format!("{name}-c"), &format!(" {{replicas: {controllers}}}"));
        [resource("Kafka", name, &spec), controllers, resource("KafkaTopic", name, &topic)].concat()
    };
    let text = cluster("a", 1) + &cluster("b", 5);
    assert!(read_folder(&[("k.yaml", &text)], None).unwrap_err().text.contains("2 clusters"));
    let deployment = read_folder(&[("k.yaml", &text)], Some("b")).unwrap();
    let topics: Vec<_> = kafka(&deployment).topics.iter().map(|it| (it.name.as_str(), it.partitions.value)).collect();
    assert_eq!((topics, count(&deployment, Role::Controller)), (vec![("of_b", 6)], 5));
    let racks: Vec<_> = kafka(&deployment).nodes.iter().filter_map(|it| Some(it.rack.clone()?.value)).collect();
    assert_eq!(racks, ["0", "1", "0", "1"]);
}

#[test]
fn a_topic_of_another_cluster_and_a_key_of_strimzi_are_reported() {
    let remote = resource("KafkaTopic", "far", " {kafkaRest: {endpoint: 'https://pkc-1.aws.confluent.cloud:443'}}");
    let text = [resource("Kafka", "bus", " {replicas: 3}"), remote, resource("KafkaTopic", "near", " {partitions: 6}")];
    let deployment = read(&text.concat());
    assert_eq!(kafka(&deployment).topics.iter().map(|it| &it.name).collect::<Vec<_>>(), ["near"]);
    assert!(deployment.warnings[0].text.contains("`far` is left out"));
    assert_eq!(deployment.ineffective[0].help.as_deref(), Some("write `partitionCount`"));
}

#[test]
fn invalid_resources_are_refused_with_their_line() {
    let cases = [
        ("Kafka", " {}", "k.yaml:3: the Kafka `a` has no pods"),
        ("Kafka", " {replicas: 4000000000}", "limit of 99"),
        (
            "Kafka",
            " {replicas: 1, configOverrides: {server: {a: b}}}",
            "k.yaml:4: `configOverrides.server` must be a list",
        ),
        ("Kafka", " {replicas: 1, configOverrides: {server: ['num.partitions=${N}']}}", "template"),
        ("Zookeeper", " {replicas: 3}", "needs its Kafka resource"),
    ];
    for (kind, spec, expected) in cases {
        let error = read_folder(&[("k.yaml", &resource(kind, "a", spec))], None).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn edits_change_replicas_overrides_and_topics() {
    let brokers =
        resource("Kafka", "bus", "\n  replicas: 1\n  configOverrides:\n    server:\n      - num.partitions=1");
    let text = brokers + &resource("KafkaTopic", "orders", "\n  replicas: 1");
    let edits = |it: &Deployment| {
        let (node, topic) = (&kafka(it).nodes[0], &kafka(it).topics[0]);
        let counts =
            [node.count_site.as_ref(), topic.replication.site.as_ref()].map(|site| site.map(|it| it.edit("", "3")));
        let settings = [
            node.settings.edit("num.partitions", "6"),
            node.settings.edit(MIN_ISR, "2"),
            topic.settings.edit(MIN_ISR, "2"),
        ];
        counts.into_iter().chain(settings).map(Option::unwrap).collect()
    };
    let brokers =
        "\n  replicas: 3\n  configOverrides:\n    server:\n      - num.partitions=6\n      - min.insync.replicas=2";
    let topic = "\n  replicas: 3\n  configs:\n    min.insync.replicas: \"2\"";
    assert_eq!(
        edited(&text, edits),
        Some(resource("Kafka", "bus", brokers) + &resource("KafkaTopic", "orders", topic))
    );
}
