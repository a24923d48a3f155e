//! Tests a definitions file that RabbitMQ 4.2.5 has exported, in `serve` and in a scenario.

use super::serving::{connect, start};
use crate::support::data_directory::{assert_refused_untouched, stop, unpack};
use crate::support::{Folder, file, odradek};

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
    std::fs::read_to_string(file("tests/external/originals/policies/definitions.json")).unwrap()
}

fn utf16_with_crlf(text: &str) -> Vec<u8> {
    format!("\u{feff}{}", text.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
#[ignore = "slow"]
fn a_run_accounts_for_what_policies_remove_in_any_encoding_and_shows_no_hash() {
    let folder = Folder::new("rabbitmq-export");
    std::fs::write(folder.0.join("s.toml"), SCENARIO).unwrap();
    let output = |line: &str| {
        let output = odradek(&folder.0, &line.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    let [plain, windows] = [export().into_bytes(), utf16_with_crlf(&export())].map(|bytes| {
        std::fs::write(folder.0.join("definitions.json"), bytes).unwrap();
        output("plan s.toml --toml")
    });
    assert_eq!(plain, windows);
    let result = output("run s.toml --out run");
    for fate in ["length limit (x-max-length=2)", "delivery limit (x-delivery-limit=1)", "(x-message-ttl=300)"] {
        assert!(result.contains(fate), "{result}");
    }
    std::fs::remove_file(folder.0.join("definitions.json")).unwrap();
    assert!(output("replay run").contains("same fingerprint"));
    let export: serde_json::Value = serde_json::from_str(&export()).unwrap();
    let hash = export["users"][1]["password_hash"].as_str().unwrap();
    let trace = trace::TraceReader::new(std::fs::File::open(folder.0.join("run/trace.jsonl.zst")).unwrap()).unwrap();
    output("report run");
    assert!(!std::fs::read_to_string(folder.0.join("run/report.html")).unwrap().contains(hash));
    assert!(plain.contains(hash) && !result.contains(hash) && !trace.header().plan.contains(hash));
}

#[test]
#[ignore = "slow"]
fn served_brokers_import_the_file_once_and_keep_its_policies_without_it() {
    let folder = Folder::new("rabbitmq-definitions");
    std::fs::write(folder.0.join("d.json"), utf16_with_crlf(&export())).unwrap();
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
        std::fs::write(folder.0.join("d.json"), export().replace(from, to)).unwrap();
        assert_refused_untouched(&folder, "--system rabbitmq --port 0 --data data --definitions d.json", expected);
    }
    assert_refused_untouched(&folder, "--port 0 --definitions d.json", "--definitions applies only to RabbitMQ");
}
