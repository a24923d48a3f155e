//! Growing a cluster to three nodes by copying a service.

use odradek_deployment::kafka::Role;

use super::*;

const SINGLE_NODE: &str = "services:
  kafka:
    image: apache/kafka:4.0.0
    container_name: shop-kafka
    ports:
      - \"9092:9092\"
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: IN://kafka:29092,OUT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: IN://kafka:29092,OUT://${HOST:-localhost}:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:PLAINTEXT,OUT:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: IN
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
    volumes:
      - ./data:/var/lib/kafka/data
";

/// The text after the nodes with a role have grown to three.
#[track_caller]
fn grow(text: &str, role: Role) -> Option<String> {
    let edits = |deployment: &Deployment| {
        let last = kafka(deployment).nodes.iter().rfind(|node| node.role == role).unwrap();
        vec![last.count_site.as_ref().unwrap().edit("", "3")]
    };
    let (text, deployment) = apply(text, &[], edits)?;
    assert_eq!(kafka(&deployment).nodes.iter().filter(|node| node.role == role).count(), 3, "{text}");
    assert_eq!(deployment.warnings, [], "{text}");
    Some(text)
}

#[track_caller]
fn assert_counts(text: &str, expected: &[(&str, usize)]) {
    for (part, count) in expected {
        assert_eq!(text.matches(part).count(), *count, "{part}\n{text}");
    }
}

#[test]
fn a_copy_has_its_own_names_id_ports_listeners_and_volume() {
    let first = SINGLE_NODE.replace("1@localhost:9093", "1@kafka:9093,2@kafka-2:9093,3@kafka-3:9093");
    let copy = |id: u32| {
        let port = 8992 + 100 * id;
        (first.strip_prefix("services:\n").unwrap().replace("  kafka:", &format!("  kafka-{id}:")))
            .replace("shop-kafka", &format!("shop-kafka-{id}"))
            .replace("\"9092:", &format!("\"{port}:"))
            .replace("NODE_ID: 1", &format!("NODE_ID: \"{id}\""))
            .replace("//kafka:", &format!("//kafka-{id}:"))
            .replace("}:9092", &format!("}}:{port}"))
            .replace("./data", &format!("kafka-{id}-data"))
    };
    let expected = format!("{first}{}{}volumes:\n  kafka-2-data: {{}}\n  kafka-3-data: {{}}\n", copy(2), copy(3));
    assert_eq!(grow(SINGLE_NODE, Role::Combined).unwrap(), expected);
}

#[test]
fn a_broker_that_advertises_only_localhost_gets_a_listener_for_the_others_and_a_cluster_id() {
    let text = "services:
  kafka0:
    image: bitnami/kafka:3.7
    ports: [{ target: 9092, published: 9092 }]
    environment:
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://localhost:9093
      - KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka0:9093
";
    let expected = [
        ("KAFKA_KRAFT_CLUSTER_ID=", 3),
        ("INTER_BROKER_LISTENER_NAME=REPLICATION\n", 3),
        ("MAP=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,REPLICATION:PLAINTEXT\n", 3),
        ("=PLAINTEXT://:9092,CONTROLLER://kafka0:9093,REPLICATION://:19092\n", 1),
        ("=PLAINTEXT://localhost:9292,REPLICATION://kafka2:19092\n", 1),
        ("published: \"9292\"", 1),
    ];
    assert_counts(&grow(text, Role::Combined).unwrap(), &expected);
}

#[test]
fn the_services_that_depend_on_the_node_depend_on_its_copies() {
    let users =
        "  a: { image: a, depends_on: [kafka] }\n  b:\n    image: b\n    depends_on:\n      kafka: { condition: x }\n";
    let text = grow(&format!("{SINGLE_NODE}{users}"), Role::Combined).unwrap();
    assert_counts(&text, &[("[kafka, kafka-2, kafka-3]", 1), ("      kafka-3: { condition: x }", 1)]);
}

#[test]
fn a_copy_keeps_the_container_port_from_which_the_image_derived_its_listener() {
    let text = "services:
  zk: { image: 'zookeeper:3.9' }
  kafka:
    image: confluentinc/cp-kafka:7.6.0
    ports: ['127.0.0.1:9092:9092']
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zk:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
";
    let expected = [
        ("KAFKA_LISTENERS: PLAINTEXT://0.0.0.0:29092,HOST://0.0.0.0:9092\n", 2),
        ("PLAINTEXT://kafka-2:29092,HOST://localhost:9192\n", 1),
        ("'127.0.0.1:9192:9092'", 1),
    ];
    assert_counts(&grow(text, Role::Broker).unwrap(), &expected);
}

#[test]
fn each_image_of_zookeeper_gets_its_own_list_of_servers() {
    let images = [
        ("confluentinc/cp-zookeeper", "ZOOKEEPER_SERVER_ID", "ZOOKEEPER_SERVERS=zk:2888:3888;zk-2:2888:3888;zk-3:"),
        ("bitnami/zookeeper", "ZOO_SERVER_ID", "ZOO_SERVERS=zk:2888:3888,zk-2:2888:3888,zk-3:"),
        ("zookeeper", "ZOO_MY_ID", "ZOO_SERVERS=server.1=zk:2888:3888;2181 server.2=zk-2:2888:3888;2181 server.3="),
    ];
    for (image, id, servers) in images {
        let text = ZOOKEEPER_CLUSTER.replace("confluentinc/cp-zookeeper", image);
        let text = text.replace(" { ZOOKEEPER_CLIENT_PORT: 2181 }", "\n      - ZOOKEEPER_CLIENT_PORT=2181");
        let expected = [(servers, 3), (id, 3), (&format!("{id}=3"), 1), ("CONNECT: zk:2181,zk-2:2181,zk-3:2181\n", 3)];
        assert_counts(&grow(&text, Role::ZooKeeper).unwrap(), &expected);
    }
}

#[test]
fn a_dedicated_controller_is_copied_and_listed_in_a_shared_anchor() {
    let text = "x-env: &env
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: C
services:
  controller:
    image: apache/kafka
    environment: { <<: *env, KAFKA_NODE_ID: 1, KAFKA_PROCESS_ROLES: controller, KAFKA_LISTENERS: 'C://:9093' }
  broker:
    image: apache/kafka
    environment: { <<: *env, KAFKA_NODE_ID: 2, KAFKA_PROCESS_ROLES: broker, KAFKA_LISTENERS: 'PLAINTEXT://:9092' }
";
    let text = grow(&grow(text, Role::Controller).unwrap(), Role::Broker).unwrap();
    assert_counts(&text, &[("1@controller:9093,3@controller-2:9093,4@controller-3:9093", 1), ("ID: \"6\"", 1)]);
}

#[test]
fn a_node_whose_copies_might_not_work_is_left_to_a_person() {
    let changes = [
        ("OUT:PLAINTEXT", "OUT:SSL"),
        ("apache/kafka", "example/kafka"),
        ("apache/kafka:4.0.0", "confluentinc/cp-kafka:7.7.0"),
        ("    ports:", "    network_mode: host\n    ports:"),
        ("    ports:", "    command: /etc/kafka/docker/run\n    ports:"),
        ("QUORUM_VOTERS: 1@", "QUORUM_BOOTSTRAP_SERVERS: "),
        ("9092:9092", "9092-9094:9092-9094"),
    ];
    for (old, new) in changes {
        assert_eq!(grow(&SINGLE_NODE.replace(old, new), Role::Combined), None, "{new}");
    }
}

#[test]
fn an_edit_holds_no_secret_of_the_service_that_it_copies() {
    let deployment = compose(&SINGLE_NODE.replace("    volumes:", "      PASSWORD: hunter2\n    volumes:"), &[]);
    assert!(!format!("{deployment:?}").contains("hunter2"));
}
