//! Tests a definitions file that RabbitMQ 4.2.5 has exported, in `serve` and in a scenario.

use super::serving::{connect, start};
use crate::support::data_directory::{assert_refused_untouched, stop, unpack};
use crate::support::{Folder, assert_contains, assert_exit, printed, read_file};

const SCENARIO: &str = r#"
schema = 1
name = "export"
intent = "Policies drop and dead-letter messages in three virtual hosts."
phases = { warmup = "2s", chaos = "1s", settle = "4s" }
cluster = { system = "rabbitmq", brokers = 3, definitions = "definitions.json" }
producer = [
  { name = "carts", exchange = "shop/carts", routing_key = "new", rate = "5/s" },
  { name = "invoices", queue = "billing/invoices", rate = "2/s" },
  { name = "late", queue = "ttl.quorum", rate = "2/s" },
]
consumer = [{ name = "billing", queues = ["billing/invoices"], fails = [1] }]
"#;

fn export() -> String {
    read_file("tests/external/originals/policies/definitions.json")
}

fn utf16_with_crlf(text: &str) -> Vec<u8> {
    format!("\u{feff}{}", text.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
#[ignore = "slow"]
fn a_run_accounts_for_what_policies_remove_in_any_encoding_and_shows_no_hash() {
    let folder = Folder::with_file("rabbitmq-export", "s.toml", SCENARIO);
    let output = |line: &str| {
        let output = assert_exit(&folder.0, &line.split(' ').collect::<Vec<_>>(), 0);
        printed(&output)
    };
    let [plain, windows] = [export().into_bytes(), utf16_with_crlf(&export())].map(|bytes| {
        folder.write("definitions.json", bytes);
        output("plan s.toml --toml")
    });
    assert_eq!(plain, windows);
    let result = output("run s.toml --out run --verbose");
    assert_contains(
        &result,
        &["length limit (x-max-length=2)", "delivery limit (x-delivery-limit=1)", "(x-message-ttl=300)"],
    );
    assert!(output("replay run").contains("same fingerprint"));
    // The stored plan has the policies, and refers to the file for the hashes.
    std::fs::remove_file(folder.0.join("definitions.json")).unwrap();
    let missing = printed(&assert_exit(&folder.0, &["replay", "run"], 2));
    assert_contains(&missing, &["the secret DEFINITIONS_TEXT is missing", "definitions.json"]);
    let export: serde_json::Value = serde_json::from_str(&export()).unwrap();
    let hash = export["users"][1]["password_hash"].as_str().unwrap();
    let trace = trace::TraceReader::new(std::fs::File::open(folder.0.join("run/trace.jsonl.zst")).unwrap()).unwrap();
    output("report run");
    assert!(!folder.read("run/report.html").contains(hash));
    assert!(!plain.contains(hash) && !result.contains(hash) && !trace.header().plan.contains(hash));
}

#[test]
#[ignore = "slow"]
fn served_brokers_import_the_file_once_and_keep_its_policies_without_it() {
    let folder = Folder::with_file("rabbitmq-definitions", "d.json", utf16_with_crlf(&export()));
    let starts = ["--definitions d.json", "--set load_definitions=d.json", ""];
    for (option, bodies) in starts.into_iter().zip([["1", "2"], ["3", "4"], ["5", "6"]]) {
        let (serving, ready) = start(&folder, &format!("--data data {option}"));
        let mut client = connect(&ready, 2);
        bodies.into_iter().for_each(|body| client.publish("", "cap.quorum", body));
        if option.is_empty() {
            assert_eq!(client.drain("cap.quorum"), ["4", "5", "6"]);
        }
        stop(serving);
    }
}

#[test]
#[ignore = "slow"]
fn a_directory_with_policies_opens_with_their_effect() {
    let folder = unpack("format-2-rabbitmq-policies", "whole");
    let (serving, ready) = start(&folder, "--data data --brokers 1");
    let mut client = connect(&ready, 1);
    for queue in ["cap.quorum", "cap.classic"] {
        client.publish("", queue, "4");
        assert_eq!(client.drain(queue), ["2", "3", "4"], "{queue}");
    }
    stop(serving);
}

#[test]
fn serve_refuses_invalid_definitions_before_it_writes_anything() {
    let folder = Folder::new("rabbitmq-invalid-definitions");
    for (from, to, expected) in [
        (r#""max-length": 3"#, r#""max-length": "3""#, r#"("cap"): <<"3">> is not a valid maximum length"#),
        (
            r#""destination": "mail""#,
            r#""destination": "post""#,
            "d.json: binding from 'orders' to 'post' in vhost '/'",
        ),
        ("]", "", "d.json: invalid JSON"),
    ] {
        folder.write("d.json", export().replace(from, to));
        assert_refused_untouched(&folder, "--system rabbitmq --port 0 --data data --definitions d.json", expected);
    }
    assert_refused_untouched(&folder, "--port 0 --definitions d.json", "--definitions applies only to RabbitMQ");
}
