//! Runs a program and a stub without a cluster.

use super::script::{Run, run};

const SCENARIO: &str = r#"
phases = { warmup = "1s", chaos = "8s", settle = "10s" }
stub = [{ name = "pay", routes = [{ path = "/charge/{id}", fact = "charged" }] }]
producer = [{ name = "app", command = ["sh", "app.sh"], facts = { accepted = 'accepted (\S+)' } }]
fault = [{ at = "500ms", kind = "crash", node = "pay", down = "2s" }]
expect.flows = [{ from = "fact(accepted)", to = "fact(charged)", by = "id" }]
"#;

/// Runs a program that accepts one order a second, and charges it with these commands.
fn charge_orders(name: &str, commands: &str) -> Run {
    let script = format!(
        r"charge() {{ printf 'POST /charge/%s HTTP/1.1\r\nConnection: close\r\n\r\n' $1 | ./client send pay 80; }}
        for id in 1 2 3 4 5 6; do echo accepted $id; {commands}; sleep 1; done"
    );
    run(name, &script, SCENARIO)
}

#[test]
#[ignore = "slow"]
fn a_program_that_retries_passes_although_its_stub_crashes() {
    let run = charge_orders("no-cluster-retries", "until charge $id; do sleep 1; done");
    run.assert_ends(0, &["6 inputs, 6 outputs"]);
    assert!(!run.text.contains("broker") && !run.text.contains("Kafka"), "{}", run.text);
}

#[test]
fn a_program_that_ignores_errors_fails_when_its_stub_crashes() {
    charge_orders("no-cluster-ignores", "charge $id").assert_ends(1, &["flow/missing"]);
}
