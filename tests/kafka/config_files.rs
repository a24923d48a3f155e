//! Tests real-world properties files and topic descriptions: each setting is applied, rejected, or named.

use std::fs;

use outcome::Verdict;
use plan::{Commit, Config, Plan, TRANSACTIONS_TOPIC};
use trace::EventKind;

use crate::support::{Folder, assert_contains, file, odradek, parse_plan, read_file, run_traced};

/// A folder with the files of tests/cases/input.
struct Cases(Folder);

/// The result of a command: the plan that it printed (`None` after exit status 2) and its standard error.
struct PlanResult {
    plan: Option<Plan>,
    messages: String,
}

impl Cases {
    fn new(name: &str) -> Cases {
        let folder = Folder::new(name);
        for entry in fs::read_dir(file("tests/cases/input")).unwrap().map(Result::unwrap) {
            fs::copy(entry.path(), folder.0.join(entry.file_name())).unwrap();
        }
        Cases(folder)
    }

    fn plan(&self, scenario: &str, arguments: &[&str]) -> PlanResult {
        let output = odradek(&self.0.0, &[&["plan", scenario, "--toml"], arguments].concat());
        let messages = String::from_utf8(output.stderr).unwrap();
        assert!(matches!(output.status.code(), Some(0 | 2)), "{messages}");
        let plan = output
            .status
            .success()
            .then(|| scenario::parse_plan("plan", &String::from_utf8(output.stdout).unwrap()).unwrap());
        PlanResult { plan, messages }
    }

    /// Plans base.toml with `--properties ARGUMENT`.
    fn with(&self, argument: &str) -> PlanResult {
        self.plan("base.toml", &["--properties", argument])
    }

    /// Plans base.toml with a properties file that contains `text`. `path` is the argument's prefix, such as
    /// `producer.w=`.
    fn with_text(&self, path: &str, text: &str) -> PlanResult {
        self.write("it", text);
        self.with(&format!("{path}it"))
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.0.join(name), text).unwrap();
    }

    /// Runs `new --topics` on the file. Returns the plan of the generated scenario and the messages of `new`.
    fn plan_from_topics(&self, name: &str) -> PlanResult {
        let stem = name.trim_end_matches(".txt");
        let output = odradek(&self.0.0, &["new", stem, "--topics", name]);
        let plan = output
            .status
            .success()
            .then(|| self.plan(&format!("scenarios/{stem}"), &[]).plan.expect("a valid scenario"));
        PlanResult { plan, messages: String::from_utf8(output.stderr).unwrap() }
    }
}

impl PlanResult {
    /// Asserts that there is a plan, and exactly one warning containing each of `expected`, in order.
    #[track_caller]
    fn assert_warnings(self, expected: &[&str]) -> Plan {
        let found: Vec<&str> = self.messages.split("warning: ").skip(1).collect();
        let fit = found.len() == expected.len() && found.iter().zip(expected).all(|(found, it)| found.contains(it));
        assert!(fit && self.plan.is_some(), "expected {expected:?} in: {}", self.messages);
        self.plan.unwrap()
    }

    #[track_caller]
    fn assert_refused(self, expected: &str) {
        assert!(self.plan.is_none() && self.messages.contains(expected), "expected `{expected}` in: {}", self.messages);
    }
}

#[track_caller]
fn assert_settings(config: &Config, expected: &str) {
    for (name, value) in expected.split_whitespace().map(|setting| setting.split_once('=').unwrap()) {
        assert_eq!(config.value(name).to_string(), value, "{name}");
    }
}

#[test]
fn latin_1_upper_case_and_any_order_of_assignors_are_accepted() {
    let cases = Cases::new("accepted");
    assert_settings(
        &cases.with("latin1-comment.properties").assert_warnings(&[]).machines().config,
        "min.insync.replicas=2",
    );
    assert!(cases.with("producer.w=upper-case.properties").assert_warnings(&[]).producers[0].config.gives("acks"));
    let plan = cases.with("consumer.r=assignor-upgrade.properties").assert_warnings(&[]);
    assert_settings(&plan.consumers[0].config, "partition.assignment.strategy=cooperative-sticky,range");
}

#[test]
fn enable_auto_commit_sets_the_commit_mode_or_gets_a_warning() {
    let cases = Cases::new("auto-commit");
    let plan = cases.with("consumer.r=auto-commit.properties").assert_warnings(&[]);
    assert_eq!(plan.consumers[0].commit, Commit::Auto);
    assert_settings(&plan.consumers[0].config, "auto.commit.interval.ms=1000");
    let plan = cases.with_text("consumer.r=", "group.id=x\nenable.auto.commit=false").assert_warnings(&[]);
    assert_eq!(plan.consumers[0].commit, Commit::AfterProcessing);
    cases
        .plan("base.toml", &["--properties", "consumer.r=it", "--set", "consumer.r.commit=auto"])
        .assert_warnings(&["it:2: enable.auto.commit=false is not applied"]);
    cases.with_text("consumer.r=", "auto.commit.interval.ms=5").assert_warnings(&["has no effect"]);
    cases.with_text("producer.w=", "transactional.id=x").assert_warnings(&["--set producer.w.transaction=10"]);
}

#[test]
fn librdkafkas_names_and_values_are_applied_with_its_defaults() {
    let cases = Cases::new("librdkafka");
    let plan = cases.with("producer.w=librdkafka-producer.properties").assert_warnings(&[]);
    assert_settings(&plan.producers[0].config, "acks=1 delivery.timeout.ms=5000 retries=0 enable.idempotence=false");
    let text =
        "enable.idempotence=1\nmessage.timeout.ms=0\nqueue.buffering.max.kbytes=2\npartitioner=murmur2\nlinger.ms=0.5";
    let plan = cases.with_text("producer.w=", text).assert_warnings(&["it:5: `linger.ms` is not applied"]);
    let expected = "enable.idempotence=true max.in.flight.requests.per.connection=5 delivery.timeout.ms=2147483647 \
                    buffer.memory=2048 partitioner=murmur2_random";
    assert_settings(&plan.producers[0].config, expected);
    let text = "auto.offset.reset=largest\nfetch.wait.max.ms=7\nenable.auto.offset.store=false";
    let plan = cases.with_text("consumer.r=", text).assert_warnings(&["`enable.auto.offset.store` is not applied"]);
    assert_settings(&plan.consumers[0].config, "auto.offset.reset=latest fetch.max.wait.ms=7");
    let plan = cases
        .with_text("producer.w=", "key.serializer=a.B\nrequest.required.acks=1")
        .assert_warnings(&["Java's is `acks`"]);
    assert_settings(&plan.producers[0].config, "acks=all");
}

#[test]
fn a_librdkafka_file_is_accepted_for_a_direct_producer() {
    let arguments = ["--properties", "producer.w=librdkafka-producer.properties", "--set", "producer.w.direct=r"];
    let planned = Cases::new("direct").plan("base.toml", &arguments);
    assert!(planned.plan.is_some(), "{}", planned.messages);
}

#[test]
fn springs_keys_are_applied_with_its_precedence_and_units() {
    let cases = Cases::new("spring");
    let plan = cases.with("producer.w=spring-application.properties").assert_warnings(&[]);
    assert_settings(&plan.producers[0].config, "acks=1 enable.idempotence=false");
    cases.with("spring-application.properties").assert_refused("producer.NAME=FILE");
    let text = "server.port=80\nspring.kafka.producer.properties[retries]=1\nspring.kafka.producer.retries=2\n\
                spring.kafka.producer.batchSize=2KB\nspring.kafka.consumer.fetch-max-wait=2s\n\
                spring.kafka.properties.fetch.max.wait.ms=1\nspring.kafka.consumer.isolation-level=READ-COMMITTED\n\
                spring.kafka.listener.ack-mode=manual\napp.kafka.acks=0";
    let plan = cases.with_text("producer.w=", text).assert_warnings(&["it:6:", "`app.kafka.acks`"]);
    assert_settings(&plan.producers[0].config, "retries=1 batch.size=2048");
    let plan = cases.with_text("consumer.r=", text).assert_warnings(&["ack-mode", "`app.kafka.acks`"]);
    assert_settings(&plan.consumers[0].config, "fetch.max.wait.ms=2000 isolation.level=read_committed");
    cases
        .with_text("producer.w=", &format!("{text}\n#---\nspring.config.activate.on-profile=a"))
        .assert_refused("profiles");
}

#[test]
fn a_file_of_another_format_or_for_another_component_is_refused() {
    let cases = Cases::new("formats");
    cases.with_text("", "house:\n  colour: red\n").assert_refused("YAML");
    cases.with_text("", "{\n\"min.insync.replicas\": 2\n}").assert_refused("JSON");
    cases.with("base.toml").assert_refused("TOML");
    cases.with("producer-without-path.properties").assert_refused("--properties producer.NAME=FILE");
    cases.with_text("", "bootstrap.servers=a:1\ngroup.id=a\nrequest.timeout.ms=5").assert_refused("consumer.NAME=FILE");
    cases.with_text("", "retention.ms=5\nmin.insync.replicas=2").assert_refused("topic.NAME=FILE");
    cases.with_text("", "broker.id=1\nacks=all").assert_warnings(&["it is a setting of a producer"]);
    cases.with_text("", "log.dir:\nmin.insync.replicas: 2\n   num.partitions : 2").assert_warnings(&[]);
}

/// A Strimzi cluster with two topics.
const MANIFESTS: &str = include_str!("../cases/input/cluster-with-topics.strimzi.yaml");

#[test]
fn properties_takes_the_settings_of_brokers_topics_and_clients_from_other_formats() {
    let cases = Cases::new("other-formats");
    let compose = file("tests/cases/assess/compose-apache-anchors.yml").display().to_string();
    let result = cases.with(&compose);
    assert!(result.messages.contains("`cedar` has another `min.insync.replicas`"), "{}", result.messages);
    assert_settings(
        &result.plan.unwrap().machines().config,
        "min.insync.replicas=2 offsets.topic.replication.factor=1",
    );

    let plan = cases.with_text("topic.orders=", MANIFESTS).assert_warnings(&[]);
    assert_settings(&plan.topics()[0].config, "retention.ms=60000");
    cases.with_text("producer.w=", MANIFESTS).assert_refused("describes no producer");

    let spring = "spring:\n  kafka:\n    producer:\n      batch-size: 32KB\n";
    assert_settings(&cases.with_text("producer.w=", spring).plan.unwrap().producers[0].config, "batch.size=32768");
    cases.with_text("", spring).assert_refused("describes no broker");
}

#[test]
fn new_takes_the_topics_of_a_folder_and_skips_its_other_files() {
    let cases = Cases::new("folder");
    for (name, text) in [
        ("k8s/kafka/all.yaml", MANIFESTS),
        ("k8s/README.md", "# Example\n```\nbroker.id=1\nmin.insync.replicas=many\n```\n"),
        ("k8s/logo.png", "\0\0\0"),
        ("k8s/.old/server.properties", "broker.id=1\nmin.insync.replicas=many"),
        ("k8s/target/server.properties", "broker.id=1\nmin.insync.replicas=many"),
    ] {
        fs::create_dir_all(cases.0.0.join(name).parent().unwrap()).unwrap();
        cases.write(name, text);
    }
    std::os::unix::fs::symlink("..", cases.0.0.join("k8s/kafka/loop")).unwrap();
    let plan = cases.plan_from_topics("k8s").assert_warnings(&[]);
    let topics: Vec<_> = plan.topics().iter().map(|it| (it.name.as_str(), it.partitions, it.replication)).collect();
    assert_eq!(topics[..2], [("orders", 4, 2), ("audit", 1, 3)]);
}

#[test]
fn a_file_that_describes_other_nodes_gets_a_warning_with_the_option_that_matches_them() {
    let cases = Cases::new("topology");
    let expected = "1 KRaft controller in combined mode, and that is not applied: this one has 3 KRaft controllers\n\
                    help: add --set cluster.controllers=1";
    cases.with("one-voter.properties").assert_warnings(&[expected]);
    cases.with("zookeeper-broker.properties").assert_warnings(&["--set cluster.zookeepers=1"]);
    let matched = ["--properties", "zookeeper-broker.properties", "--set", "cluster.zookeepers=1"];
    cases.plan("base.toml", &matched).assert_warnings(&[]);
    let voters = "controller.quorum.voters=1@a:1,2@b:1,3@c:1\nprocess.roles=broker";
    cases.with_text("", voters).assert_warnings(&[]);
    cases.with_text("", &format!("{voters},controller")).assert_warnings(&["--set cluster.controllers=combined"]);
    cases.with_text("", "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2").assert_warnings(&["3 ZooKeeper servers"]);
}

#[test]
fn serve_warns_of_other_nodes_and_of_settings_that_it_does_not_apply() {
    let cases = Cases::new("serve-properties");
    cases.write("it", "process.roles=broker\nnode.id=1\nmax.connections=5\nbroker.rack=a\nsnapCount=5");
    // The unknown setting makes the command exit before it starts a node.
    let output = odradek(&cases.0.0, &["serve", "--properties", "it", "--set", "no.such=1"]);
    let messages = String::from_utf8(output.stderr).unwrap();
    assert_contains(
        &messages,
        &["not simulated: node.id\n", "`broker.rack` is not applied", "`snapCount` is not applied", "--controllers 3"],
    );
    assert!(!messages.contains("max.connections"), "{messages}");
}

#[test]
#[ignore = "slow"]
fn only_ignored_settings_of_durability_replication_or_timeouts_get_a_warning_and_an_entry() {
    let cases = Cases::new("harmless");
    let planned = cases
        .with_text("", "listeners=A://:1\nzookeeper.max.in.flight.requests=10\nremote.log.storage.system.enable=false");
    assert_contains(&planned.messages, &["not simulated: listeners, zookeeper.max.in.flight.requests, remote."]);
    planned.assert_warnings(&[]);
    for line in ["remote.log.storage.system.enable=true", "log.dir=/a,/b", "vendor.replicas=2"] {
        let planned = cases.with_text("", line);
        assert!(!planned.messages.contains("not simulated: "), "{}", planned.messages);
        let plan = planned.assert_warnings(&["is not applied, and may change the result"]);
        assert_eq!(plan.expect.ignored_settings.len(), 1, "{line}");
    }
    cases.with_text("", "# nothing").assert_warnings(&["no settings found"]);
    cases.with_text("", "KAFKA_MIN_INSYNC_REPLICAS=2").assert_warnings(&["did you mean `min.insync.replicas`?"]);
    let planned = cases.with_text("consumer.r=", "interceptor.classes=a.B");
    assert_contains(&planned.messages, &["not simulated: interceptor.classes"]);
    assert_eq!(planned.assert_warnings(&[]).expect.ignored_settings, [""; 0]);
    cases
        .with_text("producer.w=", "\nacks=1\nenable.idempotence=true")
        .assert_refused("it:2: acks: enable.idempotence = true needs");
}

#[test]
#[ignore = "slow"]
fn no_message_quotes_a_secret() {
    let cases = Cases::new("secrets");
    cases.write("jaas", "sasl.jaas.config=a.Module required\n  username=\"MADEUP\"\n  user_MADEUP=\"MADEUP\";");
    cases.write("joined", "num.partitions=1 \\\nssl.key.password=MADEUP");
    for name in ["pem.properties", "jaas", "joined"] {
        for planned in [cases.with(name), cases.plan(name, &[]), cases.plan_from_topics(name)] {
            assert!(!planned.messages.is_empty() && !planned.messages.contains("MADEUP"), "{}", planned.messages);
        }
    }
    cases.with_text("", "sasl.jaas.config=a\nMADEUP.MADEUP").assert_warnings(&["it:2: this line is not applied"]);
    cases.with("pem.properties").assert_warnings(&["pem.properties:3: this line continues a secret value"]);
}

#[test]
#[ignore = "slow"]
fn a_description_keeps_its_placement_and_settings_in_every_form() {
    let cases = Cases::new("described");
    let plan = cases.plan_from_topics("topics-table-form.txt").assert_warnings(&[]);
    assert_eq!((plan.machines().brokers, &plan.topics()[0].assignment), (4, &Some(vec![vec![1, 2, 3], vec![2, 3, 4]])));
    assert_settings(&plan.topics()[0].config, "min.insync.replicas=2");
    let plan = cases.plan_from_topics("topics-wrapped.txt").assert_warnings(&[]);
    assert_settings(&plan.topics()[0].config, "min.insync.replicas=2 unclean.leader.election.enable=true");
    let plan = cases.plan_from_topics("topics-empty-value.txt").assert_warnings(&[]);
    assert_settings(&plan.topics()[0].config, "cleanup.policy=delete retention.ms=-1");
    let plan = cases.plan_from_topics("topics-one-partition-rf1.txt").assert_warnings(&[]);
    assert_eq!(plan.topics()[0].assignment, Some(vec![vec![1], vec![2, 3, 1], vec![3, 1, 2]]));
}

#[test]
fn a_description_that_is_incomplete_or_damaged_gets_a_warning_or_an_error() {
    let cases = Cases::new("incomplete");
    cases
        .plan_from_topics("partial-describe.txt")
        .assert_warnings(&["its settings are missing, and partitions may be"]);
    let summary = "Topic: a PartitionCount: 2 ReplicationFactor: 1 Configs:\n";
    cases.write("short", &format!("{summary}Topic: a Partition: 1 Replicas: 7\nand so on"));
    cases.plan_from_topics("short").assert_warnings(&["only 1 of the 2 partitions", "line 3 is not understood"]);
    cases.write("damaged", &format!("{summary}Topic: a Partition: 0 Replicas: 1,x"));
    cases.plan_from_topics("damaged").assert_refused("damaged:2: `1,x` cannot be read as replicas");
    cases.write("large", &summary.replace('2', "4000000000"));
    cases.plan_from_topics("large").assert_refused("the limit is 1000");
}

#[test]
fn a_replication_factor_that_was_raised_later_does_not_change_the_offsets_topic() {
    let cases = Cases::new("raised-later");
    cases.plan_from_topics("topics-offsets-rf1.txt").assert_warnings(&[]);
    let planned = cases.plan("topics-offsets-rf1", &["--properties", "offsets-raised-later.properties"]);
    let plan = planned
        .assert_warnings(&["offsets.topic.replication.factor is 3, but the scenario's own `__consumer_offsets` has 1"]);
    let offsets = plan.topics().iter().find(|topic| topic.name == "__consumer_offsets").unwrap();
    assert_eq!(offsets.assignment, Some(vec![vec![1]]));
    cases.with("offsets-raised-later.properties").assert_warnings(&["is applied as in a new cluster"]);
}

#[test]
#[ignore = "slow"]
fn uneven_assignments_and_the_transactions_topic_are_created_as_declared() {
    let base = read_file("tests/cases/input/base.toml");
    for metadata in ["controllers = 1", "zookeepers = 1"] {
        let text = base
            .replace("[cluster]", "seed = 1\n[cluster]")
            .replace("controllers = 3", &format!("{metadata}\nconfig = {{ offsets.topic.num.partitions = 1 }}"))
            .replace("replication = 3", "replication = 1\nassignment = [[1], [2, 3, 1]]")
            .replace("value =", "transaction = 5\nvalue =")
            + &format!(
                "[[topic]]\nname = '{TRANSACTIONS_TOPIC}'\npartitions = 2\nreplication = 2\nassignment = [[3, 2], [2, 3]]\n"
            );
        let plan = parse_plan(&text);
        let outcome = run_traced(&plan);
        assert_eq!(outcome.record.verdict, Verdict::Pass, "{metadata}: {}", outcome.record.reason);
        let mut state = state::ClusterState::default();
        let is_before_load = |event: &&trace::Event| !matches!(event.kind, EventKind::RecordSent { .. });
        outcome.events.iter().take_while(is_before_load).for_each(|event| state.apply(event));
        let replicas =
            |topic, index| state.partitions[&trace::Partition::new(topic, index)].assignment.iter().collect::<Vec<_>>();
        assert_eq!([replicas("orders", 0), replicas("orders", 1)], [vec![1], vec![2, 3, 1]], "{metadata}");
        assert_eq!(replicas(TRANSACTIONS_TOPIC, 0), [3, 2], "{metadata}");
    }
}

#[test]
fn the_scenario_limits_list_the_trace_readers_line_limit() {
    assert_eq!(plan::limits::TRACE_LINE_BYTES, trace::LINE_LIMIT as u64);
}
