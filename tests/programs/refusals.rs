//! Runs programs that send requests in old versions of Kafka's protocol.

use super::script::{PRODUCER, run};

/// Creates the topic `made` with CreateTopics version 0, as kafka-go 0.4.17 does.
const CREATE: &str = r"printf '\0\0\0\46\0\23\0\0\0\0\0\1\0\0\0\0\0\1\0\4made\0\0\0\1\0\1\0\0\0\0\0\0\0\0\0\0\23\210' |
    ./client send broker-1 9092 | grep -aq made";

#[test]
#[ignore = "slow"]
fn a_removed_version_works_below_kafka_4_and_leads_the_verdict_from_then_on() {
    let script = format!("sleep 2; {CREATE} && ./client produce a");
    let old = PRODUCER.replace("[cluster]", "[cluster]\nconfig = { inter.broker.protocol.version = '3.9' }");
    let served = run("legacy-served", &script, &old);
    served.assert_ends(0, &["PASS"]);
    assert_eq!(served.warnings(), [""; 0]);
    let phrases = [": app-0 was refused CreateTopics version 0, which Kafka 4.0 removed. Upgrade", "may be the cause"];
    run("legacy-removed", &script, PRODUCER).assert_ends(1, &phrases);
}

#[test]
fn a_program_that_does_without_a_refused_request_passes_with_a_warning() {
    let script = r"sleep 2; printf '\0\0\0\12\0\1\0\2\0\0\0\1\0\0' | ./client send broker-1 9092; ./client produce a";
    let run = run("legacy-optional", script, PRODUCER);
    run.assert_ends(0, &["PASS"]);
    assert_eq!(run.warnings(), ["unserved-request: Fetch version 2"]);
}
