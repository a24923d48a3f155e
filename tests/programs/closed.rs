//! A program's connection that a broker closes has its reason in the result.

use super::script::{PRODUCER, run};

const RABBITMQ: &str = r#"
cluster = { system = "rabbitmq", brokers = 1 }
queue = [{ name = "mail" }]
phases = { warmup = "3s", chaos = "12s", settle = "4s" }
producer = [{ name = "app", queue = "mail", command = ["sh", "app.sh"] }]
"#;

#[test]
#[ignore = "slow"]
fn missed_heartbeats_and_an_incomplete_handshake_are_named() {
    // The header, Connection.StartOk, Connection.TuneOk with a heartbeat of 1 s, and Connection.Open.
    let script = r"
sleep 2
./client hold localhost 5672 &
{
  printf 'AMQP\0\0\11\1'
  printf '\1\0\0\0\0\0\44\0\12\0\13\0\0\0\0\5PLAIN\0\0\0\14\0guest\0guest\5en_US\316'
  printf '\1\0\0\0\0\0\14\0\12\0\37\0\1\0\2\0\0\0\1\316'
  printf '\1\0\0\0\0\0\10\0\12\0\50\1/\0\0\316'
  sleep 100
} | ./client send localhost 5672";
    let phrases = ["app-0 connection closed by the broker: missed heartbeats", "handshake_timeout acted on app-0"];
    run("missed-heartbeats", script, RABBITMQ).assert_ends(1, &phrases);
}

#[test]
fn an_unsupported_kafka_request_is_named() {
    let script = r"sleep 4; printf '\0\0\0\13\0\3\0\143\0\0\0\1\0\0\0' | ./client send localhost 9092; sleep 100";
    let phrase = "app-0 connection closed by the broker: Metadata version 99 is not supported";
    run("unsupported-request", script, PRODUCER).assert_ends(1, &[phrase]);
}
