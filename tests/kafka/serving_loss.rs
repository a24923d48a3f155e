//! Tests that the verdict of a served Kafka cluster reports lost records.

use client::{Acks, Producer, ProducerConfig, Record};

use crate::cli::control::{assert_ok_json, await_verdict, run_control};
use crate::cli::serving::ServeProcess;
use crate::load::{Client, DEADLINE, addresses, until};
use crate::support::{Folder, assert_contains};

/// Writes records to `orders/0` with acks=1, and waits until they are acknowledged.
fn produce_with_acks_one(bootstrap: &str, count: u64) {
    let servers = addresses(bootstrap);
    let client = Client::start("shop", move |host| {
        Box::pin(async move {
            let config = ProducerConfig { acks: Acks::Leader, enable_idempotence: false, ..ProducerConfig::default() };
            let producer = Producer::new(host, servers, config);
            for number in 0..count {
                producer.send(Record::new("orders", number).partition(0).value("order")).await.unwrap();
            }
            producer.close(DEADLINE).await;
        })
    });
    client.result();
}

#[test]
#[ignore = "slow"]
fn records_that_a_cut_off_leader_acknowledged_before_its_crash_fail_the_verdict_unless_they_are_allowed() {
    let folder = Folder::new("control-loss");
    let options = "--port 0 --controllers 1 --controller-port 0 --control 127.0.0.1:0 --topic orders --set broker.session.timeout.ms=4000";
    let (mut serving, ready) = ServeProcess::start_until_ready(&folder, &options.split(' ').collect::<Vec<_>>());
    let (bootstrap, control) = (ready["bootstrap"].as_str().unwrap(), ready["control"].as_str().unwrap());
    let run = |arguments: &[&str]| run_control(&folder, control, arguments);
    assert_ok_json(&run(&["fault", "partition", "leader(orders/0)", "--to", "other(brokers)"]));
    produce_with_acks_one(bootstrap, 50);
    assert_ok_json(&run(&["fault", "crash", "leader(orders/0)"]));
    let text = await_verdict(&folder, control, &["lost-write/acked-one/after-election"], &[]);
    assert_contains(&text, &["FAIL: lost-write/acked-one/after-election at ", "orders/0: 50 records lost", "--allow"]);

    let allowed = assert_ok_json(&run(&["verdict", "--allow", "lost-write/acked-one"]));
    assert_eq!(allowed["allowed"]["lost-write/acked-one/after-election"], 50, "{allowed}");
    for (signature, status) in [("lost-write/acked-all", 1), ("lost-write/acked-on", 2), ("log-matching", 2)] {
        assert_eq!(run(&["verdict", "--allow", signature]).status.code(), Some(status), "{signature}");
    }
    assert_ok_json(&run(&["fault", "heal"]));
    until("the cluster is healthy", || assert_ok_json(&run(&["state"]))["healthy"] == true);
    serving.signal("-TERM");
    assert_eq!(serving.wait().code(), Some(1), "{}", serving.stderr_text());
}
