//! Tests variants that differ in system on the command line: the table, its JSON, and default variants.
//!
//! `UPDATE_DOCS=1 ODRADEK_ALL_SEEDS=1 .ci/slow-tests systems::` writes the tables of docs/guides/compare-brokers.md.

use serde_json::Value;

use crate::support::{Folder, assert_exit, file, odradek, read_file, runs_all_seeds};

const SYSTEMS: [&str; 3] = ["kafka", "rabbitmq", "activemq"];

/// The mailer acknowledges before it processes, and is killed while it processes a message.
const SCENARIO: &str = r#"schema = 1
name = "small"
intent = "A mailer dies."
phases = { warmup = "6s", chaos = "4s", settle = "8s" }
cluster = { brokers = 1 }
producer = [{ name = "shop", rate = "2/s" }]
consumer = [{ name = "mailer", process = "10ms" }]
expect = { allow = ["unprocessed"] }
fault = [
    { at = "0s", kind = "slow-consumer", consumer = "mailer", process = "1m", for = "1s" },
    { at = "1s", kind = "kill-client", node = "mailer-0", down = "2s" },
]

[[variant]]
name = "kafka"
cluster = { controllers = 1, config = { group.initial.rebalance.delay.ms = 0, group.min.session.timeout.ms = "1s" } }
topic = [{ name = "mail" }, { name = "__consumer_offsets", partitions = 1, replication = 1 }]
producer = [{ name = "shop", topic = "mail" }]
[[variant.consumer]]
name = "mailer"
group = "mailers"
topics = ["mail"]
commit = "before-processing"
config = { auto.offset.reset = "earliest", session.timeout.ms = "1500ms", heartbeat.interval.ms = "400ms" }

[[variant]]
name = "rabbitmq"
cluster = { system = "rabbitmq" }
queue = [{ name = "mail" }]
producer = [{ name = "shop", queue = "mail" }]
consumer = [{ name = "mailer", queues = ["mail"], ack = "before-processing" }]

[[variant]]
name = "activemq"
cluster = { system = "activemq" }
queue = [{ name = "mail" }]
producer = [{ name = "shop", queue = "mail" }]
consumer = [{ name = "mailer", queues = ["mail"], ack = "before-processing" }]
"#;

/// Runs a command on `text`, which must succeed, and returns its standard output.
fn run(folder: &Folder, text: &str, command: &str, options: &[&str]) -> String {
    folder.write("small.toml", text);
    let output = assert_exit(&folder.0, &[&[command, "small.toml"], options].concat(), 0);
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn json(lines: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn assert_table_fits(screen: &str) {
    let table: Vec<&str> = screen.lines().take_while(|line| !line.contains("odradek")).collect();
    assert!(table.iter().all(|line| line.chars().count() <= 100), "{screen}");
    assert!(table.iter().any(|line| line.contains("without mail")), "{screen}");
}

#[test]
#[ignore = "slow"]
fn the_same_failure_gives_the_same_measures_on_every_system_and_only_kafka_keeps_the_messages() {
    let folder = Folder::new("systems-run");
    let records = json(&run(&folder, SCENARIO, "run", &["--json", "--trace", "none"]));
    let screen = run(&folder, SCENARIO, "run", &[]);
    assert_table_fits(&screen);
    assert_eq!(records.len(), SYSTEMS.len());
    for (record, system) in records.iter().zip(SYSTEMS) {
        let measure = |name: &str| record["measures"][name].as_u64().unwrap();
        let counts = ["lost", "sent_twice", "out_of_order", "waiting", "not_accepted"].map(measure);
        assert_eq!((record["variant"].as_str(), counts), (Some(system), [1, 0, 0, 0, 0]), "{record}");
        assert_eq!(record["records"]["acked"], measure("accepted"));
        assert_eq!(measure("readable_again"), if system == "kafka" { measure("accepted") - 1 } else { 0 });
        assert!((2_000..4_000).contains(&measure("longest_without_mail_ms")), "{record}");
        assert!((1..500).contains(&measure("longest_sender_wait_ms")), "{record}");
        assert!(screen.lines().any(|line| line.split_whitespace().take(2).eq([system, "1"])), "{screen}");
        // A run without measures has the same fingerprint.
        assert_exit(&folder.0, &["replay", &format!("runs/small/{system}/1")], 0);
    }
}

#[test]
#[ignore = "slow"]
fn a_sweep_totals_the_measures_of_each_system_and_a_merge_repeats_its_table() {
    let folder = Folder::new("systems-sweep");
    let lines = json(&run(&folder, SCENARIO, "sweep", &["--seeds", "1..3", "--json", "--out", "out"]));
    let rows = lines[6]["variants"].as_array().unwrap();
    assert_eq!(rows.len(), SYSTEMS.len());
    for row in rows {
        let own = lines.iter().filter(|line| line["variant"] == row["variant"]);
        let accepted: f64 = own.filter_map(|line| line["measures"]["accepted"].as_f64()).sum();
        assert_eq!((&row["system"], &row["measures"]["runs"]), (&row["variant"], &2.into()));
        assert_eq!(row["measures"]["accepted"]["total"], accepted);
        assert_eq!(row["measures"]["lost"]["total"], 2.0);
    }
    let merged = String::from_utf8(odradek(&folder.0, &["merge", "out"]).stdout).unwrap();
    assert_table_fits(&merged);
    assert!(
        merged.contains("small: median / worst of 2 runs each") && merged.contains("\nactivemq  1 / 1 "),
        "{merged}"
    );
}

#[test]
#[ignore = "slow"]
fn a_default_variant_runs_as_a_file_without_variants_and_the_others_on_request() {
    let folder = Folder::new("systems-default");
    let text = SCENARIO.replace("name = \"rabbitmq\"\n", "name = \"rabbitmq\"\ndefault = true\n");
    let [record] = json(&run(&folder, &text, "run", &["--json", "--out", "here"])).try_into().unwrap();
    assert!(record["variant"].is_null() && record.get("measures").is_none(), "{record}");
    assert!(folder.read("here/plan.toml").contains("\"rabbitmq\""));
    let screen = run(&folder, &text, "run", &["--variant", "activemq", "--trace", "none"]);
    assert!(screen.contains("sweep small.toml --seeds 50 --variant activemq\n"), "{screen}");
    let runs =
        |options: &[&str]| run(&folder, &text, "check", &[&["--seeds", "1"], options].concat()).lines().count() - 1;
    assert_eq!([runs(&[]), runs(&["--variant", "kafka"]), runs(&["--all-variants"])], [1, 1, 3]);
}

#[test]
fn plan_shows_every_variant_and_wants_one_for_toml() {
    let folder = Folder::new("systems-plan");
    let plans = run(&folder, SCENARIO, "plan", &[]);
    assert!(SYSTEMS.iter().all(|system| plans.contains(&format!("small/{system}, seed 1"))), "{plans}");
    let refused = assert_exit(&folder.0, &["plan", "small.toml", "--toml"], 2);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("choose one of kafka, rabbitmq, activemq"));
}

/// Asserts that each page has a block with the command, and below it the table that the command prints.
fn assert_table_on_pages(command: &str, pages: &[&str]) {
    let folder = Folder::new("systems-pages");
    let output = odradek(&folder.0, &command.split(' ').collect::<Vec<_>>());
    let screen = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{screen}");
    let rows = screen
        .lines()
        .skip_while(|line| !line.contains("longest wait"))
        .take_while(|line| !line.starts_with("0 in every run"));
    let table: String = rows.map(|line| format!("{line}\n")).collect();
    assert!(SYSTEMS.iter().all(|system| table.contains(system)), "{screen}");
    let prompt = format!("$ odradek {command}\n");
    for page in pages {
        let text = read_file(page);
        let (before, rest) = text.split_once(&prompt).unwrap_or_else(|| panic!("{page} lacks {prompt}"));
        let (shown, after) = rest.split_once("```").unwrap();
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::write(file(page), format!("{before}{prompt}{table}```{after}")).unwrap();
        } else {
            assert!(shown == table, "write this table to {page} with UPDATE_DOCS=1:\n{table}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_pages_show_the_current_table_of_three_brokers() {
    assert_table_on_pages("run mail-on-three-brokers", &["docs/guides/compare-brokers.md"]);
    if runs_all_seeds() {
        assert_table_on_pages("sweep mail-on-three-brokers --seeds 20", &["docs/guides/compare-brokers.md"]);
    }
}
