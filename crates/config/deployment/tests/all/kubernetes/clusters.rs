//! Workloads form clusters by the quorum that they use.

use odradek_deployment::kafka::{Role, Storage};

use super::*;
use crate::support::{kafka, read_folder};

fn brokers(name: &str, connect: &str) -> String {
    let env = format!("env: [{{name: KAFKA_ZOOKEEPER_CONNECT, value: '{connect}'}}]");
    workload(name, 1, "confluentinc/cp-kafka:7.5.0", &env, "---\n")
}

fn names(text: &str, cluster: Option<&str>) -> Vec<String> {
    kafka(&read_folder(&[("k.yaml", text)], cluster).unwrap()).nodes.iter().map(|node| node.name.clone()).collect()
}

#[test]
fn brokers_with_one_ensemble_and_chroot_are_one_cluster() {
    let ensembles =
        workload("zk", 1, "zookeeper:3.9", "", "---\n") + &workload("solr-zk", 1, "zookeeper:3.9", "", "---\n");
    let text = [brokers("a", "zk:2181"), brokers("b", "zk-0.zk:2181"), brokers("c", "zk:2181/c"), ensembles].concat();
    assert_refused(&text, "2 clusters: `a` (k.yaml:3), `c`");
    assert_eq!(names(&text, Some("a")), ["a-0", "b-0", "zk-0"]);
    assert_eq!(names(&text, Some("c")), ["c-0", "zk-0"]);
}

#[test]
fn namesakes_in_two_namespaces_are_two_clusters() {
    let one = |namespace: &str| brokers(&format!("bus, namespace: {namespace}"), "zk:2181");
    assert_refused(&(one("test") + &one("live")), "2 clusters: `live/bus` (k.yaml:14), `test/bus`");
    // One address may be that of a Service.
    assert_eq!(names(&(one("test") + &one("live")), Some("live/bus")).len(), 4);
}

#[test]
fn brokers_join_the_controllers_that_they_list() {
    let set = |name: &str, replicas, role: &str| {
        let env = format!(
            "env: [{{name: KAFKA_PROCESS_ROLES, value: {role}}}, {{name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: '0@c-0.c:9093'}}]"
        );
        workload(name, replicas, "apache/kafka:4.0.0", &env, "---\n")
    };
    assert_eq!(names(&(set("c", 1, "controller") + &set("b", 2, "broker")), None), ["c-0", "b-0", "b-1"]);
    assert_refused(&(set("c", 2, "controller") + &set("b", 2, "broker")), "`c-1` is a controller and no voter");
    assert_refused(&set("c", 1, "controller"), "no broker in the files uses these controllers");
}

#[test]
fn zookeeper_loses_its_data_unless_both_directories_have_a_volume() {
    let storage = |mounts: &str| {
        let text =
            brokers("a", "zk:2181") + &workload("zk", 1, "zookeeper:3.9", &format!("volumeMounts: [{mounts}]"), CLAIM);
        nodes(&text).into_iter().find(|node| node.role == Role::ZooKeeper).unwrap().storage.value
    };
    assert_eq!(storage("{name: data, mountPath: /data}"), Storage::Pod);
    assert_eq!(
        storage("{name: data, mountPath: /data}, {name: data, mountPath: /datalog, subPath: log}"),
        Storage::Persistent
    );
}

#[test]
fn every_format_of_one_stream_is_read() {
    let confluent = "apiVersion: platform.confluent.io/v1beta1\nkind: Kafka\nmetadata: {name: operated}\nspec: {replicas: 3}\n---\n";
    let topic = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata: {name: orders}\n---\n";
    let text = [topic, confluent, &brokers("plain", "zk:2181")].concat();
    assert_refused(&text, "2 clusters: `operated` (k.yaml:7), `plain`");
    assert_refused(&(text + &workload("queues", 1, "rabbitmq:4.1", "", "")), "both Kafka and RabbitMQ");
    assert_eq!(kafka(&read(&[topic, &brokers("plain", "zk:2181")].concat())).topics[0].name, "orders");
}

#[test]
fn brokers_in_zones_without_racks_get_a_warning() {
    let spread = "      topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zone}]\n";
    let text = workload("bus", 6, "confluentinc/cp-kafka:7.5.0", &format!("env: [{ZOOKEEPER}]"), spread);
    assert_mentions(&read(&text).warnings, "have no racks");
}
