//! Tests the tools for investigating and sharing a failure (reseeding, `likelihood`, `report`, `export`).

use std::process::Output;

use ::plan::Plan;
use scenario::Options;
use serde_json::Value;
use trace::{Event, EventKind};

use crate::support::{Folder, assert_contains, assert_exit, command, odradek, parse_plan, plan, printed, run_traced};

/// Two brokers. A network partition and then a crash of the leader lose records written with acks=1. The slow link is
/// irrelevant.
pub const PLANTED: &str = r#"schema = 1
name = "planted"
seed = 3
intent = "What a leader <alone> acknowledged is lost with it."
[cluster]
brokers = 2
zookeepers = 1
config = { unclean.leader.election.enable = true }
[[topic]]
name = "orders"
partitions = 1
replication = 2
assignment = [[1, 2]]
[[producer]]
name = "shop"
topic = "orders"
rate = "10/s"
value = "10B"
config = { acks = "1", request.timeout.ms = "2s" }
[phases]
warmup = "3s"
chaos = "20s"
settle = "20s"
[[fault]]
id = "harmless"
at = "1s"
kind = "slow-link"
from = "shop-0"
to = "broker-2"
latency = { p50 = "5ms", p99 = "9ms" }
for = "900ms"
optional = true
[[fault]]
id = "cut"
at = "4s"
kind = "partition"
from = "broker-1"
to = "broker-2"
for = "14s"
[[fault]]
id = "dead"
at = "12s"
kind = "crash"
node = "broker-1"
down = "7s"
[expect]
always = ["lost-write"]
"#;

fn planted(reseed: &str) -> Plan {
    let text = PLANTED.replace("[expect]", &format!("{reseed}[expect]"));
    parse_plan(&text)
}

/// The time of the reseed in nanoseconds: 3 s of warm-up plus 10 s.
const RESEED_AT_NS: u64 = 13_000_000_000;

#[test]
#[ignore = "slow"]
fn a_reseeded_run_is_identical_before_the_reseed_and_differs_after_it() {
    let reseeded = |seed: u64| run_traced(&planted(&format!("[[reseed]]\nat = \"10s\"\nseed = {seed}\n"))).events;
    let (plain, first, second) = (run_traced(&planted("")).events, reseeded(1), reseeded(2));
    let before =
        |events: &[Event]| events.iter().take_while(|event| event.at < RESEED_AT_NS).cloned().collect::<Vec<_>>();
    assert!(before(&plain).len() > 1_000);
    assert_eq!(before(&plain), before(&first));
    assert_eq!(before(&plain), before(&second));
    assert!(plain != first && first != second, "each seed must give different events after the reseed");
    assert_eq!(first, reseeded(1), "the same seed must give the same events");
    let began =
        |events: &[Event]| events.iter().filter(|event| matches!(event.kind, EventKind::FaultBegan { .. })).count();
    assert_eq!((began(&plain), began(&first)), (3, 3), "faults begin as planned");
}

#[test]
#[ignore = "slow"]
fn no_fault_begins_after_a_reseed_without_faults() {
    let events = run_traced(&planted("[[reseed]]\nat = \"10s\"\nfaults = false\n")).events;
    let began = |event: &&Event| matches!(event.kind, EventKind::FaultBegan { .. });
    assert_eq!(events.iter().filter(began).count(), 2, "`dead` would be the third");
    assert!(events.iter().filter(began).all(|event| event.at < RESEED_AT_NS));
    let ended = |event: &&Event| matches!(event.kind, EventKind::FaultEnded { .. }) && event.at > RESEED_AT_NS;
    assert_eq!(events.iter().filter(ended).count(), 1, "`cut` heals as planned");
}

#[test]
fn a_run_that_passes_says_how_many_records_were_lost() {
    let text = PLANTED.replace("always = [\"lost-write\"]", "always = [\"recovery\"]");
    let plan = parse_plan(&text);
    let record = crate::support::run(&plan).record;
    let lost = record.records.lost;
    assert!(record.verdict == outcome::Verdict::Pass && lost > 0, "{}: {lost}", record.reason);
    assert_contains(&record.reason, &[&format!("PASS: {lost} lost (`always` leaves lost-write out)")]);
}

#[test]
#[ignore = "slow"]
fn show_filters_by_node_and_reports_when_no_event_matches() {
    let folder = Folder::with_file("show", "planted.toml", PLANTED);
    odradek(&folder.0, &["run", "planted.toml", "--out", "it"]);
    let state = printed(&odradek(&folder.0, &["show", "it", "--at", "10s", "--node", "broker-1"]));
    let replicas: Vec<&str> = state.lines().filter(|line| line.starts_with("   broker-")).collect();
    assert!(replicas.len() == 1 && replicas[0].contains("broker-1"), "{state}");
    assert!(!state.contains("because of"), "the state must not list events: {state}");
    let nothing = printed(&odradek(&folder.0, &["show", "it", "--kind", "NodePanicked"]));
    assert_eq!(nothing, "no such event\n");
}

#[test]
#[ignore = "slow"]
fn likelihood_jumps_at_the_fault_that_makes_the_failure_possible() {
    let folder = Folder::with_file("likelihood", "planted.toml", PLANTED);
    let likelihood = |more: &[&str]| {
        let common = ["likelihood", "planted.toml", "--points", "8", "--tails", "2"];
        odradek(&folder.0, &[&common[..], more].concat())
    };
    let output = likelihood(&["--json"]);
    assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
    let found: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(found["signature"], "lost-write/acked-one/after-election");
    let jump = &found["jumps"][0];
    assert_eq!(jump["curve"], "without_later_faults");
    assert_eq!(jump["faults"], serde_json::json!(["dead"]), "{jump}");
    let (from, to) = (jump["from_ns"].as_u64().unwrap(), jump["to_ns"].as_u64().unwrap());
    assert!((from..to).contains(&15_000_000_000) && to - from < 1_000_000_000, "{jump}");
    let text = printed(&likelihood(&["--jobs", "1"]));
    assert_contains(&text, &["-- dead: crash broker-1", "largest jump without later faults"]);
}

#[test]
#[ignore = "slow"]
fn likelihood_rejects_a_plan_that_does_not_fail() {
    let folder =
        Folder::with_file("likelihood-of-nothing", "planted.toml", PLANTED.replace("acks = \"1\"", "acks = \"all\""));
    let healthy = assert_exit(&folder.0, &["likelihood", "planted.toml", "--points", "2", "--tails", "1"], 2);
    assert_contains(&printed(&healthy), &["does not fail"]);
}

#[test]
#[ignore = "slow"]
fn a_report_is_one_file_with_the_story_the_lanes_and_the_causes() {
    let folder = Folder::with_file("report", "planted.toml", PLANTED);
    assert_exit(&folder.0, &["run", "planted.toml", "--out", "it"], 1);
    let output = odradek(&folder.0, &["report", "it", "--text-only"]);
    assert_eq!((output.status.code(), printed(&output).trim()), (Some(0), "it/report.html"));
    let page = folder.read("it/report.html");
    assert_contains(
        &page,
        &[
            "partition broker-1 &lt;-&gt; broker-2",
            "What happened",
            "<svg class=\"lanes\"",
            "lost-write/acked-one",
            "odradek run planted.toml",
        ],
    );
    assert!(page.contains("&lt;alone&gt;") && !page.contains("<alone>"), "the intent is escaped");
    assert!(!page.contains("<script") && !page.contains("://"), "the report must be self-contained");
    assert_contains(&page, &["Content-Security-Policy\" content=\"default-src 'none'"]);
    for wrong in ["nowhere", "."] {
        let output = assert_exit(&folder.0, &["report", wrong], 2);
        assert_contains(&printed(&output), &["not a run directory"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_report_holds_the_viewer_and_the_trace_or_says_why_not() {
    let folder = Folder::with_file("replay", "planted.toml", PLANTED);
    assert_exit(&folder.0, &["run", "planted.toml", "--out", "it"], 1);
    let report = |version: &str| {
        let viewer =
            serde_json::json!({ "version": version, "script": "start()", "script_hash": "HASH", "module": "AAAA" });
        std::fs::write(folder.0.join("viewer.json"), viewer.to_string()).unwrap();
        command(&folder.0, &["report", "it"]).env("ODRADEK_VIEWER", "viewer.json").output().unwrap()
    };
    assert!(report(env!("CARGO_PKG_VERSION")).status.success());
    let parts = ["script-src 'sha256-HASH'", "<canvas hidden>", "data-recording=\"run 1\"", "<script>start()</script>"];
    assert_contains(&folder.read("it/report.html"), &parts);

    let refusal = report("0.1.0");
    assert_eq!(refusal.status.code(), Some(2));
    assert_contains(&printed(&refusal), &["belongs to Odradek 0.1.0", "deploy/viewer", "--text-only"]);

    std::fs::remove_file(folder.0.join("it/trace.jsonl.zst")).unwrap();
    assert_contains(&printed(&report(env!("CARGO_PKG_VERSION"))), &["has a replay, which the new page would lack"]);
    std::fs::remove_file(folder.0.join("it/report.html")).unwrap();
    assert_contains(&printed(&report(env!("CARGO_PKG_VERSION"))), &["it has no trace to replay"]);
    assert!(!folder.read("it/report.html").contains("<script"));
}

#[test]
#[ignore = "slow"]
fn a_trace_exports_to_every_format_and_svg_rejects_too_many_events() {
    let folder = Folder::with_file("export", "planted.toml", PLANTED);
    odradek(&folder.0, &["run", "planted.toml", "--out", "it"]);
    let export = |more: &[&str]| odradek(&folder.0, &[&["export", "it", "--format"][..], more].concat());
    let text = |output: &Output| {
        assert_eq!(output.status.code(), Some(0), "{}", printed(output));
        String::from_utf8(output.stdout.clone()).unwrap()
    };
    let perfetto: Value = serde_json::from_str(&text(&export(&["perfetto"]))).unwrap();
    let flows = |phase: &str| perfetto["traceEvents"].as_array().unwrap().iter().filter(|it| it["ph"] == phase).count();
    assert!(flows("s") > 100 && flows("f") > 100 && flows("f") <= flows("s"));
    let window = ["--from", "14.9s", "--to", "15.1s"];
    let csv = text(&export(&[&["csv"][..], &window[..]].concat()));
    assert!(csv.lines().count() > 5 && csv.contains("FaultBegan"), "{csv}");
    assert!(text(&export(&[&["shiviz"][..], &window[..]].concat())).starts_with("(?<host>"));
    let svg = text(&export(&[&["svg"][..], &window[..]].concat()));
    assert!(svg.starts_with("<svg") && svg.contains("stops: crash"), "{svg}");
    let whole = export(&["svg"]);
    assert_eq!(whole.status.code(), Some(2), "{}", printed(&whole));
    let refusal = printed(&whole);
    assert!(refusal.contains("too many for a picture"), "{refusal}");
    let (_, window) = refusal.split_once("--from ").unwrap_or_else(|| panic!("{refusal}"));
    let window: Vec<&str> = window.split(';').next().unwrap_or_default().split(' ').collect();
    text(&export(&[&["svg", "--from"][..], &window[..]].concat()));
    let empty = export(&["csv", "--from", "1000s"]);
    assert!(
        empty.status.code() == Some(2) && printed(&empty).contains("no events found in this time window"),
        "{}",
        printed(&empty)
    );
}

#[test]
#[ignore = "slow"]
fn the_canary_is_detected_only_with_a_seed_that_activates_it() {
    // Seed 79 activates the canary on the first start of broker-2. Seed 80 activates it on no broker.
    let options = Options { set: vec!["cluster.flaws=[\"canary\"]".into()], ..Options::default() };
    let oracles = |seed: u64, options: &Options| {
        let record = crate::support::run(&plan("chaos/storage", seed, None, options)).record;
        record.violations.into_iter().map(|violation| violation.oracle).collect::<Vec<_>>()
    };
    assert!(oracles(79, &options).iter().any(|oracle| oracle == "high-watermark"));
    assert_eq!(oracles(80, &options), Vec::<String>::new());
    assert_eq!(oracles(79, &Options::default()), Vec::<String>::new(), "off by default");
}

#[test]
#[ignore = "slow"]
fn the_report_of_a_sweep_keeps_the_replay_in_the_page_of_its_run() {
    let folder = Folder::with_file("fuller", "tiny.toml", format!("{}{}", super::outputs::TINY, super::outputs::FAILS));
    let version = env!("CARGO_PKG_VERSION");
    let viewer =
        serde_json::json!({ "version": version, "script": "start()", "script_hash": "HASH", "module": "AAAA" });
    folder.write("viewer.json", viewer.to_string());
    assert_exit(&folder.0, &["sweep", "tiny.toml", "--variant", "written", "--seeds", "1", "--out", "s"], 1);
    for page in ["s/tiny/0", "s"] {
        assert!(
            command(&folder.0, &["report", page])
                .env("ODRADEK_VIEWER", "viewer.json")
                .output()
                .unwrap()
                .status
                .success()
        );
    }
    assert_contains(&folder.read("s/tiny/0/report.html"), &["<script>start()</script>"]);
    let page = folder.read("s/report.html");
    assert_contains(&page, &["<code>tiny/0/report.html</code>"]);
    assert!(!page.contains("href="), "a link is dead if the page is sent alone");
}
