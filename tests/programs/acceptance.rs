//! An accepted finding, an older entry and an allowance hide no other bug.

use std::fs;
use std::path::PathBuf;
use std::sync::LazyLock;

use super::script::{Run, Script};
use crate::support::{assert_contains, compile_c};

const SCENARIO: &str = r#"
cluster = { system = "activemq", brokers = 1 }
queue = [{ name = "orders" }, { name = "cancelled" }]
producer = [{ name = "web", queue = "orders", rate = "1/s", fields = { id = "o-{n}" }, client = "jms", message_type = "text" }]
consumer = [{ name = "shop", count = 1, queues = ["orders"], command = ["./shop"] }]
stub = [{ name = "payments", port = 8080 }, { name = "shipping", port = 8080 }]
phases = { warmup = "5s", chaos = "10s", settle = "20s" }
expect.flows = [{ from = "orders", to = "fact(shipping)", by = "id" }]
"#;
const CANCELLED: &str = "shop/parked/post-orders-to-payments";

/// A project with `shop.c`, and with one of its bugs.
fn project(name: &str, scenario: &str, bug: &str) -> Script {
    static SHOP: LazyLock<PathBuf> = LazyLock::new(|| compile_c("tests/programs/shop.c"));
    let script = Script::new(name, "", scenario);
    std::os::unix::fs::symlink(&*SHOP, script.path("service/shop")).unwrap();
    set_bug(&script, bug);
    script
}

fn set_bug(script: &Script, bug: &str) {
    fs::write(script.path("service/bug"), bug).unwrap();
}

/// Tries one cell, in which an order is cancelled.
fn lose_a_payment(script: &Script) -> Run {
    super::crash_points::sweep(script, &["--step", "payments", "--failure", "request-lost"])
}

#[test]
#[ignore = "slow"]
fn accepting_a_cancelled_order_accepts_no_other_ending_and_no_service_that_never_recovers() {
    let script = project("accept-seen", SCENARIO, "errors");
    let findings = script.path("service/s.findings");
    assert!(!lose_a_payment(&script).text.contains("errors"));
    let accept = script.run_with(&["accept", CANCELLED, "--reason", "Cancelling is intended"]);
    accept.assert_ends(0, &["still new, since your table did not show it", "ends at errors"]);
    let exact = fs::read_to_string(&findings).unwrap();
    assert_contains(&exact, &["ends at cancelled", "shop: peer-down at POST /orders to payments"]);
    assert!(!exact.contains("errors"), "{exact}");
    lose_a_payment(&script).assert_ends(0, &["no new finding"]);

    set_bug(&script, "breaker");
    lose_a_payment(&script).assert_ends(1, &["FAIL: 1 new finding", "shop/flow/stalled"]);

    set_bug(&script, "misspelt");
    fs::write(&findings, exact.split("[[accepted.behaviour]]").next().unwrap()).unwrap();
    lose_a_payment(&script).assert_ends(1, &["INCOMPLETE: the earlier acceptance of", "ends at canceled"]);
}

#[test]
#[ignore = "slow"]
fn an_allowance_of_parked_inputs_leaves_a_cell_incomplete_until_its_behaviour_is_accepted() {
    let script = project("accept-allowed", &format!("{SCENARIO}expect.allow = ['flow/parked']"), "");
    lose_a_payment(&script).assert_ends(1, &["INCOMPLETE: allow = [\"flow/parked\"]", "ends at cancelled"]);
    script.run_with(&["accept", "--all", "--reason", "Cancelling is intended"]).assert_ends(0, &[CANCELLED]);
    lose_a_payment(&script).assert_ends(0, &["no new finding"]);
    set_bug(&script, "misspelt");
    lose_a_payment(&script).assert_ends(1, &["INCOMPLETE", "ends at canceled"]);
}

#[test]
#[ignore = "slow"]
fn a_quick_table_finds_the_orders_that_are_dropped_while_a_peer_refuses_connections() {
    let scenario = SCENARIO.replace(r#"to = "fact(shipping)""#, r#"to = ["fact(shipping)", "cancelled"]"#);
    let script = project("quick-outage", &scenario, "skips-refused");
    super::crash_points::sweep(&script, &["--quick"])
        .assert_ends(1, &["LOST", "a long outage of the peer at `POST /orders to shipping`"]);
}
