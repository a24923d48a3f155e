//! Tests of the clusters among Terraform's modules.

use odradek_deployment::{Deployment, Message};

use crate::support::{choose, kafka, read, read_folder};

fn topic(name: &str, partitions: u32) -> String {
    format!("resource \"kafka_topic\" \"{name}\" {{\n  name = \"{name}\"\n  partitions = {partitions}\n}}\n")
}

fn provider(host: &str) -> String {
    format!("provider \"kafka\" {{ bootstrap_servers = [\"{host}.example:9092\"] }}\n")
}

fn cluster(brokers: &str) -> String {
    format!(
        "resource \"aws_msk_cluster\" \"this\" {{\n  kafka_version = \"3.6.0\"\n  number_of_broker_nodes = {brokers}\n  \
         broker_node_group_info {{ client_subnets = [\"a\", \"b\"] }}\n}}\n"
    )
}

/// The number of brokers, and the partitions of each topic.
fn shape(deployment: Result<Deployment, Message>) -> (usize, Vec<u32>) {
    let cluster = kafka(&deployment.unwrap()).clone();
    let brokers = cluster.nodes.iter().filter(|node| node.role.is_broker()).count();
    (brokers, cluster.topics.iter().map(|topic| topic.partitions.value).collect())
}

#[test]
fn root_modules_with_the_same_topic_or_other_servers_or_environments_need_a_choice() {
    for (paths, texts) in [
        (["eu/main.tf", "us/main.tf"], [topic("a", 1), topic("a", 2)]),
        (["eu/main.tf", "us/main.tf"], [provider("eu") + &topic("a", 1), provider("us") + &topic("b", 2)]),
        (["prod/main.tf", "staging/main.tf"], [topic("a", 1), topic("b", 2)]),
    ] {
        let (files, name) = ([(paths[0], &*texts[0]), (paths[1], &*texts[1])], paths[1].split('/').next());
        let error = choose(&files, None).unwrap_err();
        assert!(error.text.contains(&format!("`{}` ({}:", name.unwrap(), paths[1])), "{error}");
        assert_eq!(shape(choose(&files, name)), (3, vec![2]));
    }
}

#[test]
fn a_cluster_and_its_topics_in_separate_root_modules_stay_together() {
    let (small, large, a, b) = (cluster("2"), cluster("4"), topic("a", 1), topic("b", 2));
    let files = [("msk/main.tf", &*large), ("shop/main.tf", &a), ("mail/main.tf", &b)];
    assert_eq!(shape(read_folder(&files, None)), (4, vec![2, 1]));
    let files =
        [("msk/eu/main.tf", &*small), ("msk/us/main.tf", &large), ("topics/eu/main.tf", &a), ("topics/us/main.tf", &b)];
    assert_eq!(
        (shape(read_folder(&files, Some("eu"))), shape(read_folder(&files, Some("us")))),
        ((2, vec![1]), (4, vec![2]))
    );
}

#[test]
fn topics_without_a_provider_use_that_of_a_parent_folder_and_join_no_other_by_chance() {
    let (shop, mail) = (provider("shop") + &topic("a", 1), provider("mail") + &topic("b", 2));
    let (shared, c, d) = (provider("shared"), topic("c", 3), topic("d", 4));
    let mut files = vec![("shop/main.tf", &*shop), ("mail/main.tf", &mail), ("shared/shop/main.tf", &c)];
    assert_eq!(shape(choose(&files, Some("mail"))).1, [2]);
    assert!(choose(&files, None).unwrap_err().text.contains("3 clusters"));
    files.extend([("shared/provider.tf", &*shared), ("shared/dev-tools/main.tf", &d)]);
    assert_eq!(shape(choose(&files, Some("shared"))).1, [4, 3]);
}

#[test]
fn providers_with_aliases_are_separate_clusters() {
    let with = |alias: &str, text: String| text.replace("  name", &format!("  provider = kafka.{alias}\n  name"));
    let text = with("main", topic("a", 1)) + &with("backup", topic("b", 2));
    assert!(choose(&[("main.tf", &text)], None).unwrap_err().text.contains("`backup` (main.tf:6)"));
    assert_eq!(shape(choose(&[("main.tf", &text)], Some("main"))), (3, vec![1]));
}

#[test]
fn calls_of_one_module_are_listed_with_their_names_and_lines_and_only_the_chosen_has_errors() {
    let root = "module \"small\" {\n  source = \"./m\"\n  size = 2\n}\nmodule \"broken\" {\n  source = \"./m\"\n}\n";
    let files = [("main.tf", root), ("m/main.tf", &(cluster("var.size") + &topic("a", 5)))];
    let error = choose(&files, None).unwrap_err();
    assert!(error.text.contains("`broken` (main.tf:5), `small` (main.tf:1)"), "{error}");
    assert_eq!(shape(choose(&files, Some("small"))), (2, vec![5]));
    assert!(choose(&files, Some("broken")).unwrap_err().text.contains("`size` has no value"));
}

#[test]
fn values_of_several_environments_are_never_mixed_or_dropped_silently() {
    let main = format!("variable \"size\" {{ default = 2 }}\n{}", cluster("var.size"));
    let files = [("main.tf", &*main), ("env/dev.tfvars", "size = 4"), ("env/prod.tfvars", "size = 6")];
    assert!(choose(&files, None).unwrap_err().text.contains("different environments"));
    assert_eq!(shape(read_folder(&files, Some("prod"))).0, 6);
    let deployment = read_folder(&[("main.tf", &main), ("regions/eu.tfvars", "size = 4")], None).unwrap();
    assert!(deployment.warnings.iter().any(|it| it.text.contains("not applied")));
}

#[test]
fn the_offsets_of_two_msk_brokers_have_two_replicas() {
    let deployment = read(&[("main.tf", &cluster("2"))]);
    assert_eq!(kafka(&deployment).nodes[0].settings.value("offsets.topic.replication.factor"), Some("2"));
}

#[test]
fn brokers_of_other_providers_are_named() {
    for block in [
        "resource \"yandex_mdb_kafka_cluster\" \"a\" {}\n",
        "resource \"kubernetes_manifest\" \"a\" {\n  manifest = {\n    kind = \"Kafka\"\n  }\n}\n",
        "resource \"docker_container\" \"a\" {\n  image = \"apache/kafka:4.0.0\"\n}\n",
    ] {
        let error = choose(&[("main.tf", &(topic("a", 1) + block))], None).unwrap_err();
        assert!(error.text.contains("Terraform") && error.text.ends_with("is not read"), "{error}");
    }
    let deployment = read(&[("main.tf", &(topic("a", 1) + "resource \"confluent_kafka_cluster\" \"a\" {}\n"))]);
    assert!(deployment.warnings[0].text.contains("Confluent Cloud"));
}
