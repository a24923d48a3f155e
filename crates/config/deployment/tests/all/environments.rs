//! Tests folders that describe several environments.

use odradek_deployment::Cluster;

use crate::support::{kafka, read, read_folder};

fn terraform(min_isr: u32) -> String {
    format!(
        "resource \"kafka_topic\" \"orders\" {{\n  name = \"orders\"\n  partitions = 3\n  replication_factor = 3\n  \
         config = {{ \"min.insync.replicas\" = \"{min_isr}\" }}\n}}\n"
    )
}

fn topic(min_isr: u32) -> String {
    format!(
        "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\n\
         metadata: {{name: orders, labels: {{strimzi.io/cluster: bus}}}}\nspec:\n  config:\n    min.insync.replicas: {min_isr}\n"
    )
}

fn strimzi(name: &str, brokers: u32) -> String {
    format!(
        "apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\nmetadata: {{name: {name}}}\nspec:\n  \
         kafka: {{replicas: {brokers}, storage: {{type: ephemeral}}}}\n  zookeeper: {{replicas: 3, storage: {{type: ephemeral}}}}\n"
    )
}

fn broker_count(files: &[(&str, &str)], cluster: &str) -> usize {
    let deployment = read_folder(files, Some(cluster)).unwrap_or_else(|error| panic!("{error}"));
    kafka(&deployment).nodes.iter().filter(|node| node.role.is_broker()).count()
}

#[test]
fn topics_of_two_environments_need_a_choice_and_keep_their_own_lines() {
    for (paths, texts) in [
        (["prod/main.tf", "staging/main.tf"], [terraform(1), terraform(2)]),
        (["k8s/prod/topics.yaml", "k8s/staging/topics.yaml"], [topic(1), topic(2)]),
        (["topics-prod.yaml", "topics-staging.yaml"], [topic(1), topic(2)]),
    ] {
        let files = [(paths[0], &*texts[0]), (paths[1], &*texts[1])];
        let error = read_folder(&files, None).unwrap_err();
        assert!(error.text.contains(&format!("`prod` ({}:", paths[0])) && error.text.contains("`staging`"), "{error}");
        let deployment = read_folder(&files, Some("prod")).unwrap();
        let min_isr = kafka(&deployment).topics[0].settings.get("min.insync.replicas").unwrap();
        assert_eq!((&*min_isr.value, &*min_isr.origin.location().unwrap().file), ("1", paths[0]));
        assert!(deployment.skipped[0].text.contains("`staging` is left out"));
    }
}

#[test]
fn an_environment_has_the_shared_files_and_its_own_clients() {
    let files = [
        ("base/topic.yaml", &*topic(2)),
        ("overlays/blue/kafka.yaml", &strimzi("bus", 1)),
        ("overlays/blue/producer.properties", "acks=0\nlinger.ms=1\n"),
        ("overlays/green/kafka.yaml", &strimzi("bus", 5)),
    ];
    assert_eq!((broker_count(&files, "blue"), broker_count(&files, "green")), (1, 5));
    let green = read_folder(&files, Some("green")).unwrap();
    assert_eq!((&*kafka(&green).topics[0].name, kafka(&green).producers.len()), ("orders", 0));
    assert!(read_folder(&files, Some("bus")).unwrap_err().text.contains("2 clusters"));
}

#[test]
fn a_cluster_is_chosen_by_its_unique_name_or_within_its_environment() {
    let two = format!("{}---\n{}", strimzi("a", 3), strimzi("b", 5));
    let files = [("dev/kafka.yaml", &*strimzi("a", 1)), ("production/kafka.yaml", &two)];
    assert!(read_folder(&files, Some("prod")).unwrap_err().to_string().contains("--cluster production:NAME"));
    assert_eq!((broker_count(&files, "b"), broker_count(&files, "production:a")), (5, 3));
}

#[test]
fn a_help_within_an_environment_names_values_of_cluster_that_are_accepted() {
    let kafka = |name: &str| {
        format!(
            "  {name}-zk: {{image: zookeeper}}\n  {name}:\n    image: confluentinc/cp-kafka:7.6.0\n    \
             environment: {{KAFKA_ZOOKEEPER_CONNECT: '{name}-zk:2181'}}\n"
        )
    };
    let two_of_kafka = format!("services:\n{}{}", kafka("a"), kafka("b"));
    let two_of_rabbitmq = "services:\n  a: {image: 'rabbitmq:4'}\n  b: {image: 'rabbitmq:4'}\n";
    for compose in [&*two_of_kafka, two_of_rabbitmq] {
        let files = [("dev/compose.yaml", compose), ("prod/compose.yaml", compose)];
        let help = read_folder(&files, Some("prod")).unwrap_err().help.unwrap();
        assert!(help.starts_with("pass --cluster with one of: prod:a, prod:b"), "{help}");
        read_folder(&files, Some("prod:b")).unwrap();
    }
    let files = [("dev/kafka.yaml", &*strimzi("a", 1)), ("prod/kafka.yaml", &strimzi("a", 3))];
    assert_eq!(read_folder(&files, Some("prod:rabbitmq")).unwrap_err().help.unwrap(), "pass only --cluster prod");
}

#[test]
fn the_values_of_an_environment_override_the_shared_values() {
    let files = [
        ("values-dev.yaml", "controller: {replicaCount: 1}\n"),
        ("values-prod.yaml", "controller: {replicaCount: 5}\n"),
        ("values.yaml", "kraft: {enabled: true}\ncontroller: {replicaCount: 3}\n"),
    ];
    assert!(read_folder(&files, None).unwrap_err().text.contains("2 clusters"));
    assert!(read_folder(&files[1..], None).unwrap_err().text.contains("variant for the environment `prod`"));
    assert_eq!((broker_count(&files, "dev"), broker_count(&files, "prod")), (1, 5));
}

#[test]
fn values_that_cannot_be_applied_to_one_chart_are_refused_and_not_skipped() {
    let files = [
        ("kafka/values-prod.yaml", "controller: {replicaCount: 1}\n"),
        ("kafka/values.yaml", "kraft: {enabled: true}\n"),
        ("rabbitmq/values-prod.yaml", "replicaCount: 1\n"),
        ("rabbitmq/values.yaml", "image: {repository: bitnami/rabbitmq}\nreplicaCount: 3\n"),
    ];
    assert!(read_folder(&files, Some("prod")).unwrap_err().text.contains("cannot be applied"));
    let cluster = read_folder(&files[2..], Some("prod")).unwrap().cluster;
    assert!(matches!(cluster, Cluster::RabbitMq(cluster) if cluster.nodes.value == 1));
}

#[test]
fn servers_of_two_environments_are_not_one_cluster() {
    let server = |id: u32| format!("broker.id={id}\nzookeeper.connect=a:2181\n");
    let files =
        [("dev/server.properties", &*server(1)), ("prod/a.properties", &server(2)), ("prod/b.properties", &server(3))];
    assert!(read_folder(&files, None).unwrap_err().text.contains("`dev` (dev/server.properties:1)"));
    assert_eq!(broker_count(&files, "prod"), 2);
}

#[test]
fn the_chosen_environment_activates_its_spring_profile() {
    let files = [
        ("app/application-prod.yml", "spring.kafka.producer.acks: 0\n"),
        ("app/application.yml", "spring.kafka.producer.acks: all\n"),
        ("dev/kafka.yaml", &*strimzi("bus", 1)),
        ("prod/kafka.yaml", &strimzi("bus", 3)),
    ];
    let deployment = read_folder(&files, Some("prod")).unwrap();
    assert_eq!(kafka(&deployment).producers[0].settings.value("acks"), Some("0"));
}

#[test]
fn folders_without_a_broker_and_tests_of_a_program_are_no_environments() {
    let files = [
        ("home/dev/app/dev/notes.yaml", "a: 1\n"),
        ("home/dev/app/prod/kafka.yaml", &*strimzi("bus", 3)),
        ("home/dev/app/src/test/producer.properties", "acks=0\nlinger.ms=1\n"),
        ("home/dev/app/test-topic.yaml", &topic(2)),
    ];
    assert_eq!(kafka(&read_folder(&files, None).unwrap()).topics[0].name, "orders");
}

#[test]
fn conflicting_settings_of_a_topic_are_reported_with_both_lines() {
    let deployment =
        read(&[("main.tf", &terraform(1)), ("orders.properties", "retention.ms=1000\nmin.insync.replicas=2\n")]);
    let warning = deployment.warnings.iter().find(|it| it.text.contains("min.insync.replicas")).unwrap();
    assert!(warning.location.to_string() == "orders.properties:2" && warning.text.ends_with("main.tf:5"), "{warning}");
    assert_eq!(&*kafka(&deployment).topics[0].origin.location().unwrap().file, "orders.properties");
}
