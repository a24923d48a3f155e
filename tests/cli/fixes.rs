//! The cause and the fix that `odradek run` prints after it has tried them.

use crate::support::{Folder, assert_contains, assert_exit, assert_status, command, json_lines, printed};

const KAFKA: &str = r#"cluster = { brokers = 3, controllers = "combined" }
topic = [{ name = "orders", partitions = 1, replication = 3 }]
"#;
const RABBITMQ: &str = r#"cluster = { system = "rabbitmq", brokers = 3 }
"#;
const ACTIVEMQ: &str = r#"cluster = { system = "activemq", brokers = 2 }
queue = [{ name = "orders" }]
"#;
const ISOLATED_LEADER: &str = r#"producer = [{ name = "shop", topic = "orders", rate = "20/s", config = { acks = "1" } }]
fault = [{ at = "5s", kind = "isolate", node = "leader(orders/0)", except = "clients", for = "20s" }]"#;

/// Runs a scenario that fails, and returns its screen as one line.
fn screen(name: &str, scenario: &str) -> String {
    assert_status(&folder_with(name, scenario), "run s.toml", 1).split_whitespace().collect::<Vec<_>>().join(" ")
}

fn folder_with(name: &str, scenario: &str) -> Folder {
    let head = "schema = 1\nname = 's'\nintent = 'A test.'\nphases = { warmup = '5s', chaos = '30s', settle = '60s' }";
    Folder::with_file(&format!("fixes-{name}"), "s.toml", format!("{head}\n{scenario}"))
}

#[test]
#[ignore = "slow"]
fn a_loss_by_acks_has_its_size_its_cause_and_the_line_of_its_fix() {
    let fix = r#"fix: acks = "all" for shop (s.toml:7). With that, the same seed passes."#;
    assert_contains(
        &screen("acks", &format!("{KAFKA}{ISOLATED_LEADER}")),
        &["acknowledged records were lost. which: offsets", "cause: shop has acks=1", fix],
    );
}

#[test]
#[ignore = "slow"]
fn a_loss_that_no_setting_prevents_gets_no_fix() {
    let scenario = r#"producer = [{ name = "shop", topic = "orders", rate = "20/s", config = { acks = "1" } }]
fault = [{ at = "5s", kind = "replace-disk", node = "brokers", down = "5s" }]"#;
    let screen = screen("disks", &format!("{}{scenario}", KAFKA.replace("\"combined\"", "1")));
    assert!(screen.contains("were lost") && !screen.contains("acks=1") && !screen.contains("fix:"), "{screen}");
    let (_, after_election) = screen.split_once("becomes the leader without them").expect(&screen);
    assert!(!after_election.contains("acknowledges"), "{screen}");
}

#[test]
#[ignore = "slow"]
fn two_settings_that_help_only_together_are_both_named() {
    let scenario = r#"queue = [{ name = "orders", type = "classic", durable = false }]
producer = [{ name = "shop", queue = "orders", rate = "5/s", persistent = false }]
fault = [{ at = "5s", kind = "shutdown", node = "leader(orders)", down = "5s" }]"#;
    assert_contains(
        &screen("transient", &format!("{RABBITMQ}{scenario}")),
        &["persistent = true for shop", ", and durable = true for orders"],
    );
}

#[test]
#[ignore = "slow"]
fn an_early_acknowledgement_is_named_on_the_consumer() {
    let scenario = r#"producer = [{ name = "shop", queue = "orders", rate = "5/s" }]
consumer = [{ name = "mailer", queues = ["orders"], ack = "before-processing", process = "190ms" }]
fault = [{ at = "5.1s", kind = "kill-client", node = "mailer", down = "2s" }]"#;
    let expected = ["cause: mailer acknowledges before it processes", r#"ack = "after-processing" for mailer"#];
    assert_contains(&screen("ack", &format!("{ACTIVEMQ}{scenario}")), &expected);
}

#[test]
#[ignore = "slow"]
fn a_group_that_waits_for_a_slow_consumer_gets_that_fault_as_its_cause_and_no_timeout() {
    let folder = Folder::new("fixes-slow");
    assert_status(&folder, "run rebalance-storm --variant eager --out run", 0);
    let text = assert_status(&folder, "show run --why wait:1", 0);
    // With the default of max.poll.interval.ms, the slow members make a partition wait even longer.
    assert!(text.contains("cause: Of the 2 faults, slow-consumer") && !text.contains("fix:"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_run_its_folder_and_every_output_of_a_sweep_have_the_same_explanation() {
    let folder = folder_with("outputs", &format!("{KAFKA}{ISOLATED_LEADER}"));
    let run = json_lines(&assert_exit(&folder.0, &["run", "s.toml", "--json"], 1)).remove(0);
    let explanation = &run["explanation"];
    assert_eq!((&explanation["count"], &explanation["total"]), (&run["records"]["lost"], &run["records"]["acked"]));
    assert_eq!(explanation["fix"]["tried"], serde_json::json!([r#"producer.shop.config.acks="all""#]));
    let verdict: serde_json::Value = serde_json::from_str(&folder.read("runs/s/1/verdict.json")).unwrap();
    assert_eq!(verdict["explanation"], *explanation);
    // The stored run is the one that failed, and not one that tried a fix.
    assert_contains(&assert_status(&folder, "replay runs/s/1", 0), &["same fingerprint"]);

    let parts = [explanation["harm"].as_str().unwrap(), "shop has acks=1", "the same seed passes"];
    assert_status(&folder, "report runs/s/1 --out page.html", 0);
    assert_contains(&folder.read("page.html"), &parts);
    assert_contains(&folder.read("page.html"), &["lost-write</code>: failed", "always default</code>: failed"]);
    let mut sweep =
        command(&folder.0, &["sweep", "s.toml", "--variant", "written", "--seeds", "1..2", "--junit", "junit.xml"]);
    let screen = printed(&sweep.env("GITHUB_STEP_SUMMARY", "summary.md").output().unwrap());
    for text in [screen, folder.read("junit.xml"), folder.read("summary.md")] {
        assert_contains(&text.split_whitespace().collect::<Vec<_>>().join(" "), &parts);
    }
}
