//! Tests files that are empty, unknown, damaged, too large when expanded, or full of secrets.

use odradek_deployment::{Cluster, Deployment, Options};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

use crate::support::{read, read_folder, try_read};

macro_rules! case {
    ($name:literal) => {
        include_str!(concat!("../../../../../tests/cases/assess/", $name))
    };
}

const SERVER: &str = case!("server-kraft.properties");
const COMPOSE: &str = case!("compose-apache-anchors.yml");
const DEFINITIONS: &str = case!("rabbitmq-definitions.json");
const SAMPLES: &[&str] = &[
    SERVER,
    COMPOSE,
    DEFINITIONS,
    case!("compose-confluent-extends.yml"),
    case!("kafka-topics-describe.txt"),
    case!("kafka-configs-describe.txt"),
    case!("spring-application.yml"),
    case!("terraform-msk.tf"),
    include_str!("../../../../../tests/cases/input/cluster-with-topics.strimzi.yaml"),
];

#[track_caller]
fn assert_refused(text: &str, expected: &str) {
    let error = try_read(&[("file", text)], &[], &Options::default()).expect_err("an error");
    assert!(error.to_string().contains(expected) && error.help.is_some(), "expected `{expected}` in: {error}");
}

#[test]
fn an_empty_unknown_or_invalid_file_is_refused_with_its_line_and_help() {
    assert_refused("\n# nothing\n", "file:1: this file is empty");
    assert_refused("Dear diary,\ntoday it rained.", "describes no cluster");
    assert_refused("motd=A server\nmax-players=20\nretries=3", "describes no cluster");
    assert_refused("kind: Deployment\nspec:\n  replicas: 3", "YAML, but describes no cluster");
    assert_refused("services:\n  a:\n    image: [kafka\n  b: 1", "file:4: invalid YAML");
    assert!(try_read(&[], &[], &Options::default()).is_err());
}

#[test]
fn an_unrendered_template_is_refused() {
    let helm = "apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\nmetadata:\n  name: {{ .Release.Name }}\n";
    assert_refused(helm, "not rendered");
    assert_refused("services:\n{% for id in ids %}\n  kafka{{ id }}:\n{% endfor %}", "file:2: ");
}

#[test]
fn unknown_files_of_a_folder_are_skipped_but_a_broken_known_one_is_refused() {
    let others = [
        ("README.md", "Set this:\n```\nbroker.id=2\nmin.insync.replicas=2\n```"),
        ("connect.properties", "bootstrap.servers=a:1\ngroup.id=connect\nkey.converter=a"),
        ("admin.properties", "bootstrap.servers=a:1\nsecurity.protocol=SSL"),
        ("service.yaml", "kind: Service\nname: {{ .Release.Name }}"),
        ("empty", ""),
    ];
    let deployment = read_folder(&[&others[..], &[("server", SERVER)]].concat(), None).unwrap();
    assert_eq!((deployment.files.len(), deployment.skipped.len()), (1, others.len()));
    assert!(read_folder(&others, None).unwrap_err().text.contains("no file in this folder"));
    let broken = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nspec:\n  partitions: 1\n replicas: 1";
    assert_eq!(&*read_folder(&[("server", SERVER), ("topic", broken)], None).unwrap_err().location.file, "topic");
}

#[test]
fn files_of_several_clusters_need_a_choice() {
    let choose = |inputs: &[(&str, &str)], name: Option<&str>| {
        try_read(inputs, &[], &Options { cluster: name.map(str::to_owned), ..Options::default() })
    };
    let both = [("server", SERVER), ("definitions", DEFINITIONS)];
    assert!(choose(&both, None).unwrap_err().to_string().contains("--cluster kafka"));
    assert!(matches!(choose(&both, Some("kafka")).unwrap().cluster, Cluster::Kafka(_)));
    let rabbitmq = choose(&both, Some("rabbitmq")).unwrap();
    assert!(matches!(rabbitmq.cluster, Cluster::RabbitMq(_)));

    let two = [("server", SERVER), ("compose", COMPOSE)];
    assert!(choose(&two, None).unwrap_err().text.contains("2 clusters"));
    assert_eq!(choose(&two, Some("server")).unwrap().cluster, read(&two[..1]).cluster);
    assert!(choose(&two, Some("other")).unwrap_err().text.contains("no cluster `other`"));
}

#[test]
fn a_closing_bracket_at_the_indentation_of_its_key_is_accepted() {
    let text = "services:\n  kafka:\n    image: apache/kafka:4.0.0\n    ports: [\n      \"9092\",\n    ]\n";
    assert_eq!(read(&[("file", text)]).files[0].format, "compose file");
}

#[test]
#[ignore = "slow"]
fn deep_or_exploding_yaml_is_refused() {
    let block: String = (0..500).map(|depth| format!("{}a:\n", " ".repeat(depth))).collect();
    assert_refused(&block, "nesting exceeds");
    assert_refused(&format!("a: {}", "[".repeat(100_000)), "file:1: ");
    assert_refused(&format!("a: {}", "{a: ".repeat(100_000)), "file:1: ");
    assert_refused(&"- ".repeat(100_000), "nesting exceeds");

    let level = |level: usize| format!("a{0}: &a{0} [{1}]\n", level + 1, format!("*a{level}, ").repeat(9));
    assert_refused(&format!("a0: &a0 x\n{}", (0..30).map(level).collect::<String>()), "aliases expand");
    let keys: String = (0..2_000).map(|key| format!("key{key}: 1, ")).collect();
    assert_refused(&format!("a: &a {{{keys}}}\nb:\n  <<: [{}]", "*a, ".repeat(20_000)), "aliases expand");
}

#[test]
fn no_result_and_no_message_has_a_secret() {
    let jaas = "sasl.jaas.config=a.PlainLoginModule required\n  password=\"swordfish\";\n";
    let compose = "services:\n  kafka:\n    image: apache/kafka:4.0.0\n    environment:\n      \
                   KAFKA_PROCESS_ROLES: broker,controller\n      KAFKA_SSL_KEY_PASSWORD: swordfish\n";
    for text in [
        format!("{SERVER}{jaas}vault.token=swordfish\nssl.keystore.key=-----BEGIN KEY-----\nswordfish\nswordfish=="),
        format!("{SERVER}num.io.threads=swordfish"),
        format!("{SERVER}log.cleanup.policy=swordfish"),
        format!("{SERVER}process.roles=swordfish"),
        format!("bootstrap.servers=a:1\nacks=all\n{jaas}"),
        compose.to_owned(),
        format!("{compose}      KAFKA_NUM_PARTITIONS: swordfish"),
        format!("{compose}     KAFKA_SSL_KEYSTORE_PASSWORD: \"swordfish"),
        "spring:\n  kafka:\n    producer:\n      acks: all\n    properties:\n      my.token: swordfish".to_owned(),
        DEFINITIONS.replacen('{', "{\"users\": [{\"name\": \"a\", \"password\": \"swordfish\"}],", 1),
    ] {
        let result = format!("{:?}", try_read(&[("file", &text)], &[], &Options::default()));
        assert!(!result.to_lowercase().contains("swordfish"), "{result}");
    }
}

/// Text that is likely to confuse a reader.
const INSERTIONS: &[&str] = &[
    "",
    "0",
    "-1",
    "99999999999",
    "4294967295",
    "\n",
    " ",
    ":",
    "=",
    ",",
    "${",
    "}",
    "{{",
    "[",
    "\"",
    "'",
    "*",
    "\\",
    "İ",
    "\n---\n",
    "null",
    "$",
];

proptest! {
    #![proptest_config(ProptestConfig { cases: 500, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow"]
    fn a_damaged_file_gives_a_complete_cluster_or_an_error(
        sample in select(SAMPLES),
        edits in prop::collection::vec((any::<Index>(), 0..6usize, select(INSERTIONS)), 1..4),
    ) {
        let mut chars: Vec<char> = sample.chars().collect();
        for (position, removed, inserted) in edits {
            let start = position.index(chars.len());
            chars.splice(start..chars.len().min(start + removed), inserted.chars());
        }
        let result = try_read(&[("file", &String::from_iter(chars))], &[], &Options::default());
        if let Ok(Deployment { cluster: Cluster::Kafka(cluster), .. }) = result {
            prop_assert!(cluster.nodes.iter().any(|node| node.role.is_broker()));
            prop_assert!(cluster.nodes.iter().any(|node| node.role.stores_metadata()));
            prop_assert!(!cluster.topics.is_empty());
        }
    }
}
