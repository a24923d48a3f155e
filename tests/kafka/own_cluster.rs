//! Tests runs that take their topics and their broker and client settings from the files of a user's Kafka cluster.

use std::process::Output;

use outcome::Verdict;
use trace::EventKind;

use crate::support::{Folder, assert_contains, assert_exit, assert_status, file, odradek, parse_plan, run_traced};

/// The settings of Kafka's sample `server.properties`, and a few common additions.
const BROKER: &str = "# Server Basics\nbroker.id=0\nnum.network.threads=3\nnum.io.threads=8\nsocket.request.max.bytes=104857600\n\
    log.dirs=/var/lib/kafka-1,\\\n   /var/lib/kafka-2\nnum.partitions=1\noffsets.topic.replication.factor=3\noffsets.topic.num.partitions=50\n\
    transaction.state.log.min.isr=2\nlog.retention.hours=168\nzookeeper.connect=localhost:2181\nmin.insync.replica=2\n\
    zookeeper.connection.timeout.ms=18000\ninter.broker.protocol.version=3.5-IV2\ncompression.type=lz4\n\
    unclean.leader.election.enable=True\nssl.keystore.password=swordfish\n";
const PRODUCER: &str = "bootstrap.servers=one:9092\nacks=-1\ncompression.type=zstd\nlinger.ms = 7\nbatch.size: 32768\n";
const CONSUMER: &str = "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor\nmax.poll.records=50\nenable.auto.commit=false\n";

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Runs `odradek COMMAND mail.toml` with the three properties files and further arguments.
fn with_files(folder: &Folder, command: &str, more: &[&str]) -> Output {
    for (name, text) in [("server", BROKER), ("producer", PRODUCER), ("consumer", CONSUMER)] {
        folder.write(format!("{name}.properties"), text);
    }
    let mail = file("scenarios/mail.toml").display().to_string();
    let files = [
        "server.properties",
        "producer.member-service=producer.properties",
        "consumer.mail-service=consumer.properties",
    ];
    let mut arguments = vec![command, &mail];
    arguments.extend(files.iter().flat_map(|file| ["--properties", file]));
    arguments.extend(more);
    odradek(&folder.0, &arguments)
}

#[test]
fn a_plan_applies_properties_files_and_lists_the_settings_that_it_ignores() {
    let folder = Folder::new("properties");
    let output = with_files(&folder, "plan", &["--toml", "--set", "cluster.config.num.io.threads=4"]);
    let (plan, output_text) = (text(&output.stdout), text(&output.stderr));
    assert!(output.status.success(), "{output_text}");
    for wanted in [
        "num.io.threads = 4",
        "log.dirs = \"/var/lib/kafka-1,/var/lib/kafka-2\"",
        "inter.broker.protocol.version = \"3.6\"",
        "unclean.leader.election.enable = true",
        "compression.type = \"zstd\"",
        "linger.ms = 7",
        "batch.size = 32768",
        "partition.assignment.strategy = \"cooperative-sticky\"",
        "max.poll.records = 50",
        // The scenario's settings remain unless the file overrides them.
        "replica.lag.time.max.ms = 10000",
    ] {
        assert!(plan.contains(wanted), "{wanted} is missing in {plan}");
    }
    let not_simulated = "server.properties: not simulated: broker.id, num.network.threads, socket.request.max.bytes, \
                zookeeper.connection.timeout.ms, ssl.keystore.password\n";
    assert!(output_text.contains(not_simulated), "{output_text}");
    let misspelt = "warning: server.properties:14: `min.insync.replica` is not applied, and may change the result\n\
                    help: did you mean `min.insync.replicas`?";
    assert!(output_text.contains(misspelt), "{output_text}");
    assert!(output_text.contains("`__consumer_offsets` has 1, and that counts"), "{output_text}");
    assert!(!output_text.contains("swordfish") && !plan.contains("swordfish"), "the password must not be printed");
}

const ZOOKEEPER: &str = r#"
schema   = 1
name     = "zk"
intent   = "Everything survives a power loss of all ZooKeeper nodes."
cluster  = { brokers = 3, zookeepers = 3 }
topic    = [{ name = "orders", partitions = 1, replication = 3 }]
producer = [{ name = "shop", topic = "orders", rate = "5/s" }]
phases   = { chaos = "8s" }
fault    = [{ at = "1s", kind = "power-loss", node = ["zk-1", "zk-2", "zk-3"], down = "5s", keep = "none" }]
"#;

#[test]
fn an_ignored_setting_of_durability_makes_a_run_incomplete_until_it_is_accepted() {
    let folder = Folder::with_file("force-sync", "zk.toml", ZOOKEEPER);
    folder.write("zoo.cfg", "tickTime=2000\nforceSync=no\n");
    let run = "run zk.toml --properties zoo.cfg --out r";
    assert_contains(&assert_status(&folder, run, 1), &["INCOMPLETE", "forceSync (zoo.cfg:2)"]);
    assert_contains(&assert_status(&folder, "run r/plan.toml --trace none", 1), &["INCOMPLETE", "forceSync"]);
    assert_contains(&assert_status(&folder, &format!("{run} --set expect.ignored_settings=[]"), 0), &["PASS"]);
}

#[test]
fn another_ignored_setting_is_listed_once_and_the_run_passes() {
    let folder = Folder::with_file("listed-once", "zk.toml", ZOOKEEPER);
    folder.write("server.properties", "vendor.banner=hello\n");
    let printed = assert_status(&folder, "run zk.toml --properties server.properties --trace none", 0);
    assert_contains(&printed, &["not simulated: vendor.banner", "PASS"]);
    assert_eq!(printed.matches("vendor.banner").count(), 1, "{printed}");
}

#[test]
fn a_served_cluster_with_a_verdict_refuses_an_ignored_setting_of_durability() {
    let folder = Folder::with_file("serve-force-sync", "zoo.cfg", "forceSync=no\n");
    let printed = assert_status(&folder, "serve --port 0 --control 127.0.0.1:0 --stop-on-eof --properties zoo.cfg", 2);
    assert_contains(&printed, &["`serve` does not apply forceSync"]);
}

/// Topic descriptions in the format of Kafka 4, and one in that of Kafka 2.3.
const TOPICS: &str = "\
Topic: orders.v1\tTopicId: IzKxD9XvSfKQOtYNPSGVnQ\tPartitionCount: 2\tReplicationFactor: 3\tConfigs: cleanup.policy=compact,delete,min.insync.replicas=2
\tTopic: orders.v1\tPartition: 0\tLeader: 101\tReplicas: 101,102,103\tIsr: 101,102,103\tElr: \tLastKnownElr: 
\tTopic: orders.v1\tPartition: 1\tLeader: 102\tReplicas: 102,103,101\tIsr: 102,103,101\tElr: \tLastKnownElr: 
Topic: __consumer_offsets\tPartitionCount: 10\tReplicationFactor: 3\tConfigs: cleanup.policy=compact
Topic:audit\tPartitionCount:1\tReplicationFactor:1\tConfigs:
\tTopic: audit\tPartition: 0\tLeader: 103\tReplicas: 103\tIsr: 103
";

#[test]
#[ignore = "slow"]
fn a_scenario_with_the_topics_of_a_cluster_runs_with_its_settings() {
    let folder = Folder::new("topics");
    // Pasting on Windows or from a document changes the line endings and the column separators.
    for (name, described) in [("mine", TOPICS.to_owned()), ("pasted", TOPICS.replace('\t', "  ").replace('\n', "\r\n"))]
    {
        folder.write(format!("{name}.txt"), described);
        folder.write("server.properties", BROKER);
        assert_exit(&folder.0, &["new", name, "--topics", &format!("{name}.txt")], 0);
    }
    let planned = |name: &str| {
        text(&assert_exit(&folder.0, &["plan", &format!("scenarios/{name}.toml"), "--toml"], 0).stdout).to_string()
    };
    let mine = planned("mine");
    assert_eq!(planned("pasted").replace("pasted", "mine"), mine);
    let plan = scenario::parse_plan("plan", &mine).unwrap();
    let topics =
        Vec::from_iter(plan.topics().iter().map(|it| (it.name.as_str(), it.partitions, it.assignment.clone())));
    let orders = ("orders.v1", 2, Some(vec![vec![1, 2, 3], vec![2, 3, 1]]));
    assert_eq!(topics, [orders, ("__consumer_offsets", 10, None), ("audit", 1, Some(vec![vec![3]]))]);
    assert_eq!(plan.topics()[0].config.text("cleanup.policy").as_deref(), Some("compact,delete"));
    let arguments = ["run", "scenarios/mine.toml", "--properties", "server.properties", "--trace", "none"];
    let output = assert_exit(&folder.0, &arguments, 1);
    assert_contains(&text(&output.stdout), &["INCOMPLETE", "the run ignores min.insync.replica"]);
    assert_exit(&folder.0, &[&arguments[..], &["--set", "expect.ignored_settings=[]"]].concat(), 0);

    folder.write("topics.txt", "Error: no such broker\n");
    let output = assert_exit(&folder.0, &["new", "none", "--topics", "topics.txt"], 2);
    assert!(text(&output.stderr).contains("topics.txt:1: this file describes no cluster"), "{}", text(&output.stderr));
}

#[test]
#[ignore = "slow"]
fn a_run_with_files_can_be_repeated_as_printed() {
    let folder = Folder::new("properties-again");
    let output = with_files(&folder, "run", &["--trace", "none", "--set", "expect.ignored_settings=[]", "--verbose"]);
    let output_text = text(&output.stdout);
    assert!(output.status.success(), "{output_text}{}", text(&output.stderr));
    let again = output_text.lines().find_map(|line| line.trim().strip_prefix("again:")).expect("a command");
    let arguments: Vec<&str> = again.split_whitespace().skip(1).map(|word| word.trim_matches('\'')).collect();
    assert_eq!(arguments.iter().filter(|word| **word == "--properties").count(), 3, "{again}");
    assert_exit(&folder.0, &arguments, 0);
}

#[test]
fn an_invalid_properties_line_is_reported_with_file_and_line() {
    let folder = Folder::new("properties-refused");
    for (line, wanted) in [
        ("min.insync.replicas=two", "it.properties:2: `min.insync.replicas` must be a whole number, not `two`"),
        ("num.partitions=0", "it.properties:2: `num.partitions` must be at least 1"),
        ("delete.topic.enable=yes", "it.properties:2: `delete.topic.enable` must be true or false, not `yes`"),
        ("compression.type=lz5", "it.properties:2: unknown value `lz5`"),
        ("log.dirs=C:\\users", "it.properties:2: `\\u` must be followed by four hexadecimal digits"),
    ] {
        folder.write("it.properties", format!("#\n{line}\n"));
        let output = odradek(&folder.0, &["plan", "mail", "--properties", "it.properties"]);
        assert_eq!(output.status.code(), Some(2), "{line}");
        assert!(text(&output.stderr).contains(wanted), "{}", text(&output.stderr));
    }
    let missing = assert_exit(&folder.0, &["plan", "mail", "--properties", "none.properties"], 2);
    assert!(text(&missing.stderr).contains("cannot read none.properties"), "{}", text(&missing.stderr));
    let unnamed = odradek(&folder.0, &["plan", "mail", "--properties", "order-service=it.properties"]);
    assert!(
        text(&unnamed.stderr).contains("producer.NAME or consumer.NAME can come before `=`"),
        "{}",
        text(&unnamed.stderr)
    );
}

#[test]
#[ignore = "slow"]
fn a_thousand_new_partitions_have_their_leaders_within_a_second() {
    for metadata in ["zookeepers = 1", "controllers = 3"] {
        let text = format!(
            r#"schema = 1
name = "large"
intent = "A large cluster works as soon as a small one."
seed = 1
[cluster]
brokers = 3
{metadata}
[[topic]]
name = "orders"
partitions = 1000
replication = 3
[[producer]]
name = "shop"
topic = "orders"
rate = "20/s"
value = "100B"
[[consumer]]
name = "mail"
topics = ["orders"]
config = {{ auto.offset.reset = "earliest" }}
[phases]
warmup = "5s"
chaos = "1s"
settle = "10s"
"#
        );
        let plan = parse_plan(&text);
        let outcome = run_traced(&plan);
        assert_eq!(outcome.record.verdict, Verdict::Pass, "{}", outcome.record.reason);
        let orders = |topic: &str| topic == "orders";
        let decided = outcome.events.iter().find(
            |it| matches!(&it.kind, EventKind::LeadershipDecided { partition, .. } if orders(partition.topic.as_str())),
        );
        let led = outcome.events.iter().filter(
            |it| matches!(&it.kind, EventKind::BecameLeader { partition, .. } if orders(partition.topic.as_str())),
        );
        let led: Vec<u64> = led.map(|event| event.at).collect();
        let waited =
            led.iter().max().expect("the partitions have leaders") - decided.expect("the controller decides").at;
        assert_eq!(led.len(), 1000, "{metadata}");
        assert!(waited < 1_000_000_000, "{metadata}: the last leader came after {waited} ns");
    }
}
