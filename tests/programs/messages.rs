//! The reasons that a verdict gives for a program that does not work.

use super::script::{PRODUCER, run};

#[test]
fn a_program_that_repeats_one_error_ends_the_run_early() {
    let run = run("error-loop", "while :; do echo 'SerializationException: not 8 bytes'; done", PRODUCER);
    run.assert_ends(1, &["same error 500 times", "\"SerializationException: not 8 bytes\"", "program/error-loop/app"]);
}

#[test]
#[ignore = "slow"]
fn an_error_loop_after_a_fault_only_warns_and_a_missing_output_beside_it_fails_the_run() {
    let keys = r#"
        facts = { taken = 'taken (.)', done = 'done (.)' }
        [[fault]]
        at = "1s"
        kind = "pause"
        node = "broker-1"
        for = "100ms"
        [expect]
        allow = ["flow/idle"]
        flows = [{ from = "fact(taken)", to = "fact(done)", by = "id" }]"#;
    for (name, done, status, verdict) in [("loop-alone", "b", 0, "PASS"), ("loop-harm", "a", 1, "flow/missing")] {
        let script = format!(
            "./client produce a; printf 'taken a\\ntaken b\\ndone a\\ndone {done}\\n'; sleep 6
            for i in $(seq 600); do echo 'Error: no route'; done; sleep 100"
        );
        let run = run(name, &script, &format!("{PRODUCER}{keys}"));
        run.assert_ends(status, &[verdict]);
        assert!(run.warnings().iter().any(|it| it.starts_with("repeated-error")), "{}", run.text);
    }
}

#[test]
#[ignore = "slow"]
fn a_crash_loop_quotes_the_exception_above_a_long_stack_trace() {
    for (name, frame) in [("java-trace", r"\tat Main.run"), ("php-trace", "#1 main.php")] {
        let script =
            format!("echo 'Exception: no such table'; for i in $(seq 30); do printf '{frame}\\n'; done; exit 1");
        run(name, &script, PRODUCER).assert_ends(1, &["Its last error: \"Exception: no such table\""]);
    }
}

#[test]
#[ignore = "slow"]
fn a_client_of_openwire_at_another_address_is_told_the_right_one() {
    let scenario = r#"
        cluster = { system = "activemq", brokers = 1, aliases = ["bus:61616"] }
        phases = { warmup = "2s", chaos = "1s", settle = "2s" }
        consumer = [{ name = "app", command = ["sh", "app.sh"] }]"#;
    for (name, address) in [("openwire-alias", "bus 61616"), ("openwire-bytes", "broker-1 5672")] {
        let script = format!(r"printf '\0\0\0\20\1ActiveMQ' | ./client send {address}; sleep 100");
        let run = run(name, &script, scenario);
        run.assert_ends(1, &["it uses OpenWire at an address that does not serve it", "pass {openwire} in `env`"]);
        assert!(!run.text.contains("TLS"), "{}", run.text);
    }
}

#[test]
#[ignore = "slow"]
fn a_service_that_never_fetches_is_not_said_to_have_lost_its_input() {
    let scenario = r#"
        cluster = { brokers = 1, controllers = "combined" }
        topic = [{ name = "orders" }]
        phases = { warmup = "3s", chaos = "1s", settle = "6s" }
        producer = [{ name = "shop", topic = "orders", rate = "2/s", value = "10B" }]
        consumer = [{ name = "app", command = ["sh", "app.sh"], facts = { done = 'done (\S+)' } }]
        expect.flows = [{ from = "orders", to = "fact(done)", by = "key" }]"#;
    let run = run("never-fetches", "./client ping broker-1 9092; sleep 100", scenario);
    run.assert_ends(1, &["flow/unfinished", "app never read it. It read no input at all"]);
}

#[test]
#[ignore = "slow"]
fn a_missing_output_names_the_queue_whose_consumer_has_not_noticed_a_power_loss() {
    let scenario = r#"
        cluster = { system = "rabbitmq", brokers = 1 }
        queue = [{ name = "mail" }]
        phases = { warmup = "3s", chaos = "3s", settle = "8s", extension = "0s" }
        producer = [{ name = "shop", queue = "mail", rate = "5/s" }]
        consumer = [{ name = "mailer", queues = ["mail"] }]
        service = [{ name = "app", command = ["sh", "app.sh"], facts = { took = 'took (.)', sent = 'sent (.)' } }]
        fault = [{ at = "1s", kind = "power-loss", node = "broker-1", down = "1s" }]
        expect.flows = [{ from = "fact(took)", to = "fact(sent)", by = "id" }]"#;
    run("backlog", "echo took 1; sleep 100", scenario)
        .assert_ends(1, &["flow/missing", " messages still waited in mail;"]);
}
