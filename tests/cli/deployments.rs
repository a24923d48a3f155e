//! Tests `cluster.from`: the files that `assess` reads are the scenario's cluster, also in a review.

use std::fs;

use plan::{Plan, System};

use super::review::git;
use crate::support::{
    Folder, assert_contains, assert_exit, assert_status, command, file, odradek, odradek_with_stdin, printed,
};

const SCENARIO: &str = "scenarios/s.toml";
const MANIFEST: &str = "deploy/kafka.yaml";

/// Six brokers in three zones. `min.insync.replicas` is in line 10, and the topic's `spec` in line 22.
const STRIMZI: &str = "\
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: { name: prod, annotations: { strimzi.io/kraft: enabled, strimzi.io/node-pools: enabled } }
spec:
  kafka:
    version: 3.9.0
    rack: { topologyKey: topology.kubernetes.io/zone }
    config:
      offsets.topic.num.partitions: 1
      min.insync.replicas: 2
  entityOperator: { topicOperator: {} }
---
{ apiVersion: kafka.strimzi.io/v1beta2, kind: KafkaNodePool, metadata: { name: b, labels: { strimzi.io/cluster: prod } },
  spec: { replicas: 6, roles: [broker], storage: { type: persistent-claim, size: 9Gi } } }
---
{ apiVersion: kafka.strimzi.io/v1beta2, kind: KafkaNodePool, metadata: { name: c, labels: { strimzi.io/cluster: prod } },
  spec: { replicas: 3, roles: [controller], storage: { type: persistent-claim, size: 9Gi } } }
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: { name: orders, labels: { strimzi.io/cluster: prod } }
spec: { partitions: 2, replicas: 3 }
";

const ZONE_LOSS: &str = r#"schema = 1
name     = "s"
intent   = "Losing a zone blocks writes for under 45 s."
cluster  = { from = "../deploy" }
producer = [{ name = "writers", topic = "*", rate = "2kB/s" }]
consumer = [{ name = "readers", topics = ["*"] }]
fault    = [{ at = "5s", kind = "power-loss", node = "zone(b)", down = "50s" }]
expect   = { never = ["blocked(*) > 45s"] }
"#;

fn project(name: &str) -> Folder {
    let folder = Folder::with_file(name, SCENARIO, ZONE_LOSS);
    folder.write(MANIFEST, STRIMZI);
    folder
}

/// The plan of the scenario with these further arguments, and the messages on standard error.
fn plan(folder: &Folder, arguments: &[&str]) -> (Plan, String) {
    let output = assert_exit(&folder.0, &[&["plan", SCENARIO, "--toml"], arguments].concat(), 0);
    let [text, messages] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    (scenario::parse_plan("plan.toml", &text).expect("a plan is complete without files"), messages)
}

fn racks(plan: &Plan) -> String {
    (1..=plan.machines().brokers).filter_map(|id| plan.machines().rack(id)).collect()
}

#[test]
fn the_files_give_the_nodes_zones_version_settings_and_topics_and_the_assumptions_are_shown() {
    let (plan, messages) = plan(&project("from-whole"), &[]);
    assert_eq!(
        (racks(&plan).as_str(), plan.zone("b")),
        ("abcabc", ["broker-2", "broker-5", "controller-2"].map(String::from).into())
    );
    let config = &plan.machines().config;
    assert_eq!(
        (config.integer("min.insync.replicas"), config.text("inter.broker.protocol.version")),
        (2, Some("3.9".into()))
    );
    assert_eq!((plan.topics()[0].partitions, plan.producers[0].name.as_str()), (2, "writers-orders"));
    assert_eq!(messages, "assumed for s: the zones a, b, c; the clients' default settings for writers and readers\n");
}

#[test]
fn other_keys_and_the_command_line_override_the_files() {
    let folder = project("from-overrides");
    let own = "cluster = { from = '../deploy', brokers = 4, zookeepers = 1, config = { min.insync.replicas = 1 } }
               topic = [{ name = 'mail' }, { name = 'orders', partitions = 5 }]";
    folder.write(SCENARIO, ZONE_LOSS.replace("cluster  = { from = \"../deploy\" }", own));
    let (own, _) = plan(&folder, &[]);
    assert_eq!(
        (racks(&own).as_str(), own.quorum().zookeepers, own.machines().config.integer("min.insync.replicas")),
        ("abca", 1, 1)
    );
    let topics = Vec::from_iter(own.topics().iter().map(|it| (it.name.as_str(), it.partitions, it.replication)));
    assert_eq!(topics, [("orders", 5, 3), ("mail", 1, 1)]);

    folder.write("other/kafka.yaml", STRIMZI.replace("replicas: 3 }", "replicas: 2 }"));
    let (changed, _) = plan(&folder, &["--set", "cluster.brokers=8", "--set", "cluster.from=../other"]);
    assert_eq!((racks(&changed).as_str(), changed.topics()[0].replication), ("abcabcab", 2));
}

#[test]
fn a_service_gets_the_settings_of_each_application_that_uses_its_topic() {
    let folder = project("from-clients");
    let spring = |name: &str, kafka: &str| format!("spring:\n  application.name: {name}\n  kafka:\n{kafka}");
    folder.write(
        "deploy/shop/application.yml",
        spring("shop", "    producer: { acks: 1 }\n    consumer: { group-id: mail }\n"),
    );
    folder.write("deploy/till/application.yml", spring("till", "    producer: { acks: 0 }\n"));
    let (both, _) = plan(&folder, &[]);
    let producers = both.producers.iter().map(|it| format!("{} {} {}", it.name, it.rate, it.config.value("acks")));
    assert_eq!(Vec::from_iter(producers), ["writers-orders-shop 1/s 1", "writers-orders-till 1/s 0"]);
    assert_eq!((both.consumers[0].name.as_str(), both.consumers[0].group.as_deref()), ("readers", Some("mail")));
    let (named, _) =
        plan(&folder, &["--set", "producer.writers.config.linger.ms=7", "--set", "producer.writers.name=till"]);
    let [only] = &named.producers[..] else { panic!("{:?}", named.producers) };
    assert_eq!((only.config.text("acks"), only.config.integer("linger.ms")), (Some("0".into()), 7));
}

#[test]
fn a_client_file_with_only_a_setting_that_brokers_have_too_is_read_by_its_name_or_its_address() {
    for (file, address, expected) in [
        ("producer.properties", "", [10_000, 30_000]),
        ("Mail-Consumer.properties", "", [30_000, 10_000]),
        ("client.properties", "bootstrap.servers=kafka:9092\r\n", [10_000, 10_000]),
        ("other.properties", "", [30_000, 30_000]),
    ] {
        let folder = project("from-shared-setting");
        folder.write(format!("deploy/{file}"), format!("{address}request.timeout.ms=10000\n"));
        let (plan, _) = plan(&folder, &[]);
        let configs = [&plan.producers[0].config, &plan.consumers[0].config];
        assert_eq!(configs.map(|it| it.duration("request.timeout.ms").millis()), expected, "{file}");
    }
}

#[test]
fn a_file_or_a_value_that_cannot_be_read_is_an_error_at_its_line() {
    let folder = project("from-errors");
    for (old, new, error) in [
        ("min.insync.replicas: 2", "min.insync.replicas: many", "deploy/kafka.yaml:10: "),
        ("partitions: 2, replicas: 3", "partitions: 2, replicas: 7", "deploy/kafka.yaml:22: replication 7 is above"),
        ("spec: { partitions: 2,", "spec: {{ partitions: [2,", "deploy/kafka.yaml:2"),
    ] {
        folder.write(MANIFEST, STRIMZI.replace(old, new));
        assert_contains(&assert_status(&folder, "plan scenarios/s.toml", 2), &[error]);
    }
    folder.write(MANIFEST, STRIMZI);
    for (set, error) in
        [("from=../gone", "cannot read gone"), ("from=[]", "needs a file"), ("system=rabbitmq", "describe kafka")]
    {
        assert_contains(&assert_status(&folder, &format!("plan {SCENARIO} --set cluster.{set}"), 2), &[error]);
    }
}

#[test]
fn a_setting_or_a_storage_that_is_not_simulated_is_listed_until_the_scenario_accepts_it() {
    let folder = project("from-ignored");
    let manifest = STRIMZI.replace("offsets.topic.num.partitions: 1", "remote.log.storage.system.enable: true");
    folder.write(MANIFEST, manifest.replacen("type: persistent-claim, size: 9Gi", "type: ephemeral", 1));
    let (ignoring, messages) = plan(&folder, &[]);
    let expected = ["remote.log.storage.system.enable (kafka.yaml)", "storage that is not persistent (kafka.yaml)"];
    assert_eq!(ignoring.expect.ignored_settings, expected);
    assert_contains(
        &messages,
        &["warning: deploy/kafka.yaml:9: ", "warning: deploy/kafka.yaml:14: a node loses its data"],
    );
    assert!(plan(&folder, &["--set", "expect.ignored_settings=[]"]).0.expect.ignored_settings.is_empty());
}

#[test]
#[ignore = "slow"]
fn new_gives_a_valid_scenario_for_each_file_of_the_cases_that_assess_reads() {
    let folder = Folder::new("from-cases");
    let mut systems = Vec::new();
    let entries = ["tests/cases/assess", "tests/cases/assess/traps"].map(|name| fs::read_dir(file(name)).unwrap());
    for case in entries.into_iter().flatten().map(|entry| entry.unwrap().path()) {
        let path = case.to_str().unwrap();
        if !odradek(&folder.0, &["assess", path, "--understood"]).status.success() {
            continue;
        }
        let output = odradek(&folder.0, &["new", "s", "--topics", path]);
        // Kafka cannot create such a topic, and its client does not start with such settings.
        if ["is above the number of brokers", "enable.idempotence = true needs"]
            .iter()
            .any(|it| printed(&output).contains(it))
        {
            continue;
        }
        assert!(output.status.success(), "{path}: {}", printed(&output));
        systems.push(plan(&folder, &[]).0.system());
        fs::remove_file(folder.0.join(SCENARIO)).unwrap();
    }
    assert!(System::ALL.iter().all(|system| systems.contains(system)), "{systems:?}");
}

#[test]
fn new_refers_to_a_file_and_copies_from_standard_input_with_the_same_plan() {
    let folder = Folder::with_file("from-new", MANIFEST, STRIMZI);
    assert_status(&folder, "new s --topics deploy", 0);
    assert_contains(&folder.read(SCENARIO), &["cluster  = { from = \"../deploy\" }", "zone(b)"]);
    let (referring, _) = plan(&folder, &[]);
    fs::remove_file(folder.0.join(SCENARIO)).unwrap();
    let output = odradek_with_stdin(&folder.0, &["new", "s", "--topics", "-"], STRIMZI.as_bytes());
    assert_contains(&printed(&output), &["assumed for s: the zones a, b, c", "wrote"]);
    fs::remove_file(folder.0.join(MANIFEST)).unwrap();
    assert_eq!(plan(&folder, &[]).0, referring);
}

#[test]
#[ignore = "slow"]
fn a_review_reads_the_files_of_the_base_and_a_harmful_change_fails_at_its_line() {
    let folder = project("from-review");
    folder.write(".gitignore", "*.snap.new\n");
    git(&folder, "init --quiet");
    assert_status(&folder, "test --accept", 0);
    git(&folder, "add .");
    git(&folder, "commit --quiet --message=base");
    folder.write(MANIFEST, format!("# A comment moves all lines.\n{STRIMZI}"));
    assert_contains(&assert_status(&folder, "test --against HEAD", 0), &["1 same"]);

    folder.write(MANIFEST, STRIMZI.replace("min.insync.replicas: 2", "min.insync.replicas: 3"));
    let mut test = command(&folder.0, &["test", "--against", "HEAD", "--seeds", "2"]);
    let output = test.env("GITHUB_ACTIONS", "true").output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{}", printed(&output));
    let changed = "changed: deploy/kafka.yaml:10 (cluster.config.min.insync.replicas)";
    assert_contains(&printed(&output), &["1 worse", changed, "\n::error file=deploy/kafka.yaml,line=10,title=s::"]);

    // A file that git ignores is the same on both sides.
    folder.write(MANIFEST, STRIMZI);
    folder.write(".gitignore", "*.snap.new\n/deploy\n");
    git(&folder, "rm --quiet --cached -r deploy");
    git(&folder, "commit --quiet --all --message=rendered");
    assert_contains(&assert_status(&folder, "test --against HEAD", 1), &["NOT COMPARED", "the same deploy/kafka.yaml"]);
}

#[test]
#[ignore = "slow"]
fn a_fix_names_the_line_of_the_manifest() {
    let folder = project("from-fix");
    folder.write(MANIFEST, STRIMZI.replace("min.insync.replicas: 2", "broker.session.timeout.ms: 60000"));
    let screen = assert_status(&folder, &format!("run {SCENARIO} --trace none"), 1);
    assert_contains(&screen, &["broker.session.timeout.ms = \"15s\" for the cluster (deploy/kafka.yaml:10)"]);
}

#[test]
#[ignore = "slow"]
fn a_min_isr_that_needs_all_replicas_fails_a_pattern_once_and_its_fix_states_the_risk() {
    let folder = project("from-min-isr");
    folder.write(MANIFEST, STRIMZI.replace("min.insync.replicas: 2", "min.insync.replicas: 3"));
    let screen = assert_status(&folder, &format!("run {SCENARIO} --trace none"), 1);
    let signatures = Vec::from_iter(screen.lines().filter(|line| line.starts_with("signature: ")));
    assert_eq!(signatures, ["signature: never/blocked(*) > 45s"]);
    let words = Vec::from_iter(screen.split_whitespace()).join(" ");
    let fix = "min.insync.replicas = 2 for the cluster (deploy/kafka.yaml:10). With that, the same seed passes, but";
    assert_contains(&words, &[fix]);
}
