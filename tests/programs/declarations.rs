//! Queues and topics that a program declares itself, and declarations that conflict with the scenario's.

use std::fs;

use super::script::{PRODUCER, Run, Script, run};

const RABBITMQ: &str = r#"
cluster = { system = "rabbitmq", brokers = 1, config = { default_user = "shop", default_pass = "p@ss", default_vhost = "post" } }
phases = { warmup = "3s", chaos = "4s", settle = "6s" }
producer = [{ name = "shop", queue = "own", rate = "2/s" }]
service = [{ name = "app", command = ["sh", "app.sh", "{url}"] }]
"#;

/// A method frame of AMQP 0-9-1.
fn frame(channel: u8, [class, method]: [u8; 2], arguments: &[u8]) -> Vec<u8> {
    [&[1, 0, channel, 0, 0, 0, 4 + arguments.len() as u8, 0, class, 0, method], arguments, &[0xce]].concat()
}

fn declare(name: &str, is_durable: bool, more_keys: &str) -> Run {
    declaring(name, is_durable, more_keys).run()
}

/// A program that logs in, and declares the classic queue `own`.
fn declaring(name: &str, is_durable: bool, more_keys: &str) -> Script {
    let script = "echo $1; (cat frames; sleep 1) | ./client send broker-1 5672 > /dev/null; sleep 100";
    let script = Script::new(name, script, &format!("{RABBITMQ}{more_keys}"));
    let frames = [
        b"AMQP\0\0\x09\x01".to_vec(),
        frame(0, [10, 11], b"\0\0\0\0\x05PLAIN\0\0\0\x0a\0shop\0p@ss\x05en_US"),
        frame(0, [10, 31], &[0, 1, 0, 2, 0, 0, 0, 0]),
        frame(0, [10, 40], b"\x04post\0\0"),
        frame(1, [20, 10], &[0]),
        frame(1, [50, 10], &[b"\0\0\x03own".as_slice(), &[u8::from(is_durable) << 1, 0, 0, 0, 0]].concat()),
    ];
    fs::write(script.path("service/frames"), frames.concat()).unwrap();
    script
}

const CRASH: &str = r#"fault = [{ at = "2s", kind = "crash", node = "leader(own)", down = "1s" }]"#;

#[test]
#[ignore = "slow"]
fn the_final_read_finds_the_messages_of_a_queue_that_only_the_program_declares() {
    let run = declare("own-queue", true, CRASH);
    run.assert_ends(0, &["PASS"]);
    assert!(!run.text.contains("not checked"), "{}", run.text);
    assert_eq!(run.lines(), ["amqp://shop:****@broker-1:5672/post"]);
}

#[test]
#[ignore = "slow"]
fn messages_in_a_transient_queue_of_the_program_are_lost_with_its_broker() {
    declare("own-transient", false, CRASH).assert_ends(1, &["lost-write/transient", "own is not durable"]);
}

#[test]
#[ignore = "slow"]
fn a_queue_or_topic_that_no_one_declares_fails_the_run() {
    let run_on_queues = declare("no-queue", true, r#"expect.flows = [{ from = "own", to = "other", by = "key" }]"#);
    run_on_queues.assert_ends(1, &["the queue `other` never existed", "program/undeclared"]);
    let flow = "[expect]\nflows = [{ from = 'orders', to = 'other', by = 'key' }]";
    run("no-topic", "./client produce a", &format!("{PRODUCER}{flow}"))
        .assert_ends(1, &["the topic `other` never existed"]);
}

#[test]
#[ignore = "slow"]
fn a_refused_login_names_the_settings_that_permit_it() {
    for (name, setting, remedy) in [
        ("other-user", "default_user=other", "there is no user 'shop'; declare users with"),
        ("other-vhost", "default_vhost=other", "The default virtual host is `other`: set `default_vhost`"),
    ] {
        let script = declaring(name, true, "");
        let output = script.command().args(["--set", &format!("cluster.config.{setting}")]).output().unwrap();
        script.finish(output).assert_ends(1, &[remedy]);
    }
}

#[test]
#[ignore = "slow"]
fn a_conflicting_declaration_ends_the_run_with_the_remedy() {
    let run = declare("conflict", true, r#"queue = [{ name = "own" }]"#);
    run.assert_ends(1, &["declares the queue `own` differently", "'x-queue-type'", "Remove that [[queue]]"]);
    assert!(run.events.last().unwrap().at < 3_000_000_000);
}

#[test]
#[ignore = "slow"]
fn a_provisional_queue_gives_way_to_the_programs_declaration() {
    let run = declare("provisional", true, r#"queue = [{ name = "own", provisional = true }]"#);
    run.assert_ends(0, &["PASS", "so the run started again"]);
    assert_eq!(run.lines().len(), 1);
}

#[test]
#[ignore = "slow"]
fn a_loss_in_the_queue_that_replaced_a_provisional_one_fails_the_run() {
    let keys = format!("queue = [{{ name = 'own', provisional = true }}]\n{CRASH}");
    declare("provisional-loss", false, &keys).assert_ends(1, &["so the run started again", "lost-write/transient"]);
}

#[test]
fn a_provisional_queue_does_not_excuse_the_conflict_of_another() {
    let run = declare("provisional-other", true, "queue = [{ name = 'own' }, { name = 'other', provisional = true }]");
    run.assert_ends(1, &["declares the queue `own` differently"]);
}
