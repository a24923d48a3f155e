//! Tests of Terraform files.

use odradek_deployment::kafka::{Cluster, Role};
use odradek_deployment::{Deployment, Message, Options, Origin, Settings};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::support::{kafka, read, try_read};

const CASE: &str = include_str!("../../../../../tests/cases/assess/terraform-msk.tf");

/// A cluster in unknown subnets, with the configuration `c`.
const CLUSTER: &str = r#"resource "aws_msk_cluster" "main" {
  kafka_version          = "3.7.x.kraft"
  number_of_broker_nodes = var.brokers
  broker_node_group_info { client_subnets = module.vpc.private_subnets }
  configuration_info { arn = aws_msk_configuration.c.arn }
}
"#;

fn try_text(text: &str) -> Result<Deployment, Message> {
    try_read(&[("main.tf", text)], &[], &Options::default())
}

/// Evaluates an expression as the number of partitions of a topic.
fn partitions(expression: &str) -> Result<u32, Message> {
    let text = format!("resource \"kafka_topic\" \"t\" {{\n name = \"t\"\n partitions = {expression}\n}}\n");
    try_text(&text).map(|deployment| kafka(&deployment).topics[0].partitions.value)
}

fn count(cluster: &Cluster, role: Role) -> usize {
    cluster.nodes.iter().filter(|node| node.role == role).count()
}

fn broker_settings(cluster: &Cluster) -> &Settings {
    &cluster.nodes.iter().find(|node| node.role.is_broker()).unwrap().settings
}

fn topics(cluster: &Cluster) -> Vec<(&str, u32, u32)> {
    cluster.topics.iter().map(|it| (&*it.name, it.partitions.value, it.replication.value)).collect()
}

fn edit(settings: &Settings, name: &str) -> String {
    let edit = settings.edit(name, "9").unwrap();
    format!("{} {}", edit.location, edit.text)
}

#[test]
fn only_the_attached_configuration_and_msks_defaults_apply() {
    let deployment = read(&[("main.tf", CASE)]);
    let (cluster, settings) = (kafka(&deployment), broker_settings(kafka(&deployment)));
    assert_eq!((count(cluster, Role::Broker), count(cluster, Role::ZooKeeper)), (4, 3));
    let racks: Vec<&str> = cluster.nodes[..4].iter().map(|node| &*node.rack.as_ref().unwrap().value).collect();
    assert_eq!((racks, &*cluster.version.value), (vec!["a", "b", "a", "b"], "3.6.0"));
    assert_eq!(topics(cluster), [("invoices", 6, 2), ("reminders", 2, 2)]);
    assert_eq!(settings.value("min.insync.replicas"), Some("2"));
    let unclean = settings.get("unclean.leader.election.enable").unwrap();
    assert_eq!((&*unclean.value, &unclean.origin), ("true", &Origin::Default("Amazon MSK".into())));
    assert_eq!(edit(settings, "min.insync.replicas"), "main.tf:17 min.insync.replicas = 9");
    assert_eq!(edit(settings, "default.replication.factor"), "main.tf:3 default = 9");
    assert_eq!(edit(settings, "unclean.leader.election.enable"), "main.tf:14 unclean.leader.election.enable = 9");
    assert_eq!(edit(&cluster.topics[0].settings, "retention.ms"), "main.tf:47 \"retention.ms\" = \"9\"");
}

#[test]
fn a_variable_has_terraforms_precedence_and_is_an_error_without_a_value() {
    let text = format!("{CLUSTER}resource \"aws_msk_configuration\" \"c\" {{ server_properties = \"\" }}\n");
    let brokers = |others: &[(&str, &str)], options: &Options| {
        try_read(&[("main.tf", &text)], others, options).map(|it| count(kafka(&it), Role::Broker))
    };
    let mut options = Options::default();
    assert!(brokers(&[], &options).unwrap_err().help.unwrap().contains("var"));
    let declaration = ("variables.tf", "variable \"brokers\" { default = 2 }");
    assert_eq!(brokers(&[declaration], &options), Ok(2));
    options.environment.insert("TF_VAR_brokers".into(), "3".into());
    assert_eq!(brokers(&[declaration], &options), Ok(3));
    let both = [declaration, ("terraform.tfvars", "brokers = 6")];
    assert_eq!(brokers(&both, &options), Ok(6));
    options.variables.insert("brokers".into(), "9".into());
    assert_eq!(brokers(&both, &options), Ok(9));
}

#[test]
fn a_template_file_keeps_its_lines_and_unknown_subnets_are_assumed() {
    let configuration = r#"resource "aws_msk_configuration" "c" {
  server_properties = templatefile("${path.module}/p.tpl", { more = { "num.partitions" = 4 } })
}"#;
    let template = "%{ for k, v in more ~}\n${k}=${v}\n%{ endfor ~}\nmin.insync.replicas=1\n";
    let inputs = [("a/main.tf", CLUSTER), ("a/c.tf", configuration), ("prod.tfvars", "brokers = 3")];
    let deployment = try_read(&inputs, &[("a/p.tpl", template)], &Options::default()).unwrap();
    let cluster = kafka(&deployment);
    assert_eq!((count(cluster, Role::Controller), &*cluster.version.value), (3, "3.7"));
    assert!(matches!(cluster.nodes[0].rack.as_ref().unwrap().origin, Origin::Assumed(_)));
    assert_eq!(edit(broker_settings(cluster), "min.insync.replicas"), "a/p.tpl:4 min.insync.replicas = 9");
    assert_eq!(edit(broker_settings(cluster), "num.partitions"), "a/c.tf:2 \"num.partitions\" = 9");
}

#[test]
fn the_public_modules_describe_a_cluster() {
    let community = r#"source = "terraform-aws-modules/msk-kafka-cluster/aws"
        number_of_broker_nodes = 4
        broker_node_client_subnets = [aws_subnet.a.id, aws_subnet.b.id]
        configuration_server_properties = { "num.partitions" = 5 }"#;
    let cloud_posse = r#"source = "cloudposse/msk-apache-kafka-cluster/aws"
        broker_per_zone = 2
        subnet_ids = ["a", "b"]
        properties = { "num.partitions" = 5 }"#;
    for arguments in [community, cloud_posse] {
        let deployment = try_text(&format!("module \"m\" {{\n kafka_version = \"3.9.x\"\n {arguments}\n}}")).unwrap();
        let settings = broker_settings(kafka(&deployment));
        assert_eq!(count(kafka(&deployment), Role::Broker), 4);
        assert_eq!((settings.value("num.partitions"), settings.value("min.insync.replicas")), (Some("5"), Some("1")));
    }
}

#[test]
fn a_local_module_gets_its_arguments_and_the_defaults_of_optional_attributes() {
    let root = "module \"m\" {\n source = \"./m\"\n topics = yamldecode(file(\"topics.yml\"))\n}";
    let module = r#"variable "topics" { type = map(object({ size = number, copies = optional(number, 2) })) }
resource "kafka_topic" "t" {
  for_each           = var.topics
  name               = each.key
  partitions         = each.value.size
  replication_factor = try(each.value.copies, 1)
}"#;
    let others = [("topics.yml", "a: {size: 4}\nb:\n  size: 1\n  copies: 3")];
    let deployment = try_read(&[("main.tf", root), ("m/main.tf", module)], &others, &Options::default()).unwrap();
    assert_eq!(topics(kafka(&deployment)), [("a", 4, 2), ("b", 1, 3)]);
    let edit = kafka(&deployment).topics[1].replication.site.as_ref().unwrap().edit("", "2");
    assert_eq!(format!("{} {}", edit.location, edit.text), "topics.yml:4 copies: 2");
}

#[test]
fn expressions_have_the_values_that_terraform_gives_them() {
    for (expression, expected) in [
        ("1 + 2 * 3 - 2 - 1", 4),
        ("\"2\" * 3 > 5 && !false ? 7 : 8", 7),
        ("length([data.a.b.id, 1])", 2),
        ("lookup(merge({ a = 1 }, { a = 2, b = var.unset }), \"a\", 3)", 2),
        ("try({ a = 1 }.b, coalesce(null, \"\", 5))", 5),
        ("max([for n in range(4) : n if n % 2 == 0]...)", 2),
        ("length(toset(split(\",\", format(\"%s,b,%s\", \"a\", \"a\"))))", 2),
        ("join(\"\", [{ n = 1 }, { n = 2 }][*].n)", 12),
    ] {
        assert_eq!(partitions(expression), Ok(expected), "{expression}");
    }
    for unknown in ["try(data.a.b.size, 3)", "1 / 0", "sum([1])"] {
        assert_eq!(partitions(unknown).unwrap_err().location.line, 3, "{unknown}");
    }
}

#[test]
#[ignore = "slow"]
fn deep_or_exploding_input_is_refused() {
    let nested = |open: &str, close: &str, count| format!("{}1{}", open.repeat(count), close.repeat(count));
    let shapes = [("(", ")"), ("[\"]\",", "]"), ("\"${", "}\""), ("-", ""), ("1+", ""), ("true?1:", ""), ("{a=", "}")];
    for (open, close) in shapes {
        assert!(partitions(&nested(open, close, 100_000)).unwrap_err().text.contains("limit"), "{open}");
        // The parser's stack suffices for anything that the limits permit.
        for count in [14, 29, 63] {
            let _ = partitions(&nested(open, close, count));
        }
    }
    assert!(partitions(&format!("[1]{}", "[*]".repeat(20_000))).unwrap_err().text.contains("limit"));
    let loops = nested("[for n in range(1000) : ", "]", 4);
    assert!(partitions(&format!("length({loops})")).unwrap_err().text.contains("limit"));
    let topic = "resource \"kafka_topic\" \"t\" {\n count = local.a0\n name = \"t\"\n}\n";
    let error = |locals: &str| try_text(&format!("locals {{\n{locals}\n}}\n{topic}")).unwrap_err().text;
    assert!(error("a0 = 1000000").contains("limit"));
    assert!(error("a0 = local.b\nb = local.a0").contains("depends on itself"));
    assert!(error(&(0..500).map(|n| format!("a{n} = max(local.a{})\n", n + 1)).collect::<String>()).contains("limit"));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_expression_is_read_without_a_panic(
        expression in r#"(<<-?A\n|\nA\n|[$%]\{|[-"\\(){}\[\]/*#é1e.,~ ]|format\(|if a|9999999999999999999){0,12}"#,
    ) {
        let _ = partitions(&expression);
    }
}
