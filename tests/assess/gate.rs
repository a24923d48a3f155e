//! Checks what decides the verdict of `odradek assess`, and what the verdict admits.

use std::fs;

use serde_json::{Value, json};

use super::{FILE, assess, items, text, with_case, with_one_broker};
use crate::support::{assert_contains, assert_status, json_lines, odradek, take};

fn rules(report: &Value) -> Vec<&str> {
    items(&report["findings"]).iter().map(|finding| text(&finding["rule"])).collect()
}

#[test]
#[ignore = "slow"]
fn accepting_one_queue_accepts_no_other_and_keeps_it_out_of_the_patch() {
    let folder = with_case("assess-accept", "traps/two-classic-queues.json");
    let status = |ids: &str| {
        folder.write("accepted.txt", ids);
        let report = assess(&folder, "in --accept accepted.txt --patch out.patch --new-cluster");
        (text(&report["verdict"]).to_owned(), folder.read("out.patch"))
    };
    let (verdict, patch) = status("classic-queue/cache");
    let changes = |queue| patch.lines().any(|line| line.starts_with('-') && line.contains(queue));
    assert_eq!((&*verdict, changes("cache"), changes("payments")), ("fail", false, true), "{patch}");
    for ids in ["classic-queue/cache\nclassic-queue/payments", "classic-queue/*"] {
        let (verdict, patch) = status(ids);
        assert_eq!((&*verdict, patch.lines().count()), ("pass", 1), "{ids}");
    }
}

#[test]
#[ignore = "slow"]
fn assumed_brokers_and_clients_are_in_the_verdict_line_the_json_and_the_sarif() {
    let folder = with_case("assess-assumed", "rabbitmq-well-configured.json");
    let output = assert_status(&folder, "assess in --sarif out.sarif", 0);
    let verdict = output.lines().find(|line| line.starts_with("PASS: ")).unwrap();
    assert!(verdict.ends_with("; assumed: brokers, clients"), "{verdict}");
    let parts = json!(["brokers", "producers", "consumers"]);
    assert_eq!(assess(&folder, "in --understood")["assumed"], parts);
    let sarif: Value = serde_json::from_slice(&fs::read(folder.0.join("out.sarif")).unwrap()).unwrap();
    let run = &sarif["runs"][0];
    assert_eq!([&run["properties"]["assumed"], &run["results"][0]["ruleId"]], [&parts, &json!("assumed")]);
    let notification = &run["invocations"][0]["toolExecutionNotifications"][0]["message"]["text"];
    assert!(text(notification).ends_with("brokers, clients."), "{notification}");
}

#[test]
#[ignore = "slow"]
fn nodes_without_volumes_and_clients_without_acknowledgements_fail() {
    let cases = [
        ("rabbitmq-without-volumes.yml", "storage"),
        ("rabbitmq-operator", "storage"),
        ("spring-rabbitmq", "auto-ack"),
        ("stateful-set", "storage"),
    ];
    for (case, rule) in take(cases, 3) {
        let report = assess(&with_case("assess-fails", &format!("traps/{case}")), "in");
        assert!(report["verdict"] == "fail" && rules(&report).contains(&rule), "{case}: {:?}", rules(&report));
    }
}

#[test]
#[ignore = "slow"]
fn an_assessment_that_ignores_a_setting_of_durability_is_incomplete() {
    let folder = with_one_broker("assess-incomplete");
    folder.write("server.properties", folder.read(FILE) + "vendor.fsync=never\n");
    let failing = json_lines(&odradek(&folder.0, &["assess", "server.properties", "--json"]));
    let ids = failing.last().unwrap()["failing"].as_array().unwrap().iter();
    folder.write("accepted", ids.map(|id| format!("{}\n", id.as_str().unwrap())).collect::<String>());
    let command = "assess server.properties --accept accepted";
    let printed = assert_status(&folder, command, 1);
    assert_contains(&printed, &["INCOMPLETE", "vendor.fsync"]);
    assert_status(&folder, &format!("{command} --allow-incomplete"), 0);
}
