//! Tests what the commands show of a run on ActiveMQ.

use crate::support::{Folder, assert_contains, assert_exit};

/// The words of other brokers. `partition` is also the name of a fault.
const FOREIGN_WORDS: [&str; 8] = ["quorum", "exchange", "raft", "confirm", " nack", "leader", "publish", "alarm"];

/// Runs a command that must succeed, and returns its output.
fn output(folder: &Folder, arguments: &[&str]) -> String {
    let output = assert_exit(&folder.0, arguments, 0);
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn assert_shown(output: &str, texts: &[&str]) {
    assert_contains(output, texts);
    let has_foreign_word = |line: &&str| FOREIGN_WORDS.iter().any(|word| line.contains(word));
    // The bodies of messages are random letters.
    assert_eq!(output.lines().filter(|line| !line.contains("shop-0/")).find(has_foreign_word), None);
}

#[test]
#[ignore = "slow"]
fn a_failover_is_shown_in_the_words_of_activemq() {
    let folder = Folder::new("activemq-views");
    let screen = output(&folder, &["run", "activemq/amqp-or-jms", "--variant", "jms", "--out", "run"]);
    assert_shown(&screen, &["accepted messages"]);
    let tables = output(&folder, &["run", "activemq/amqp-or-jms", "--variant", "jms", "--out", "run", "--verbose"]);
    assert_contains(&tables, &["queue  accepted  failed"]);
    let show = |options: &[&str]| output(&folder, &[&["show", "run"], options].concat());
    assert_shown(&show(&["--at", "8s"]), &["primary none; standby broker-2; holder of the store's lock none"]);
    assert_shown(&show(&["--at", "14s"]), &["primary broker-2;", "ActiveMQ.DLQ  queue: 5 ready"]);
    assert_shown(&show(&["--from", "0s"]), &["becomes the primary", "is accepted"]);
    let causes = show(&["--why", "mark:dead-lettered"]);
    assert_shown(&causes, &["suppresses a duplicate", "fault primary-crash"]);
    assert!(!causes.contains("gives message"), "other messages of the prefetch are no causes:\n{causes}");
    let export = |format| output(&folder, &["export", "run", "--format", format, "--from", "10s", "--to", "13s"]);
    assert_shown(&export("perfetto"), &["locked by broker-2", "to ActiveMQ.DLQ"]);
    assert_shown(&export("csv"), &["to ActiveMQ.DLQ"]);
    let report = output(&folder, &["report", "run", "--out", "/dev/stdout"]);
    let (report, _) = report.split_once("How to repeat").expect("the plan follows this heading");
    assert_shown(report, &["no primary", "broker-2 is the primary", "broker-2 holds the store's lock"]);
}

#[test]
fn a_processed_message_in_the_dead_letter_queue_is_not_listed_as_unprocessed() {
    let folder = Folder::new("activemq-variants");
    let screen = output(&folder, &["run", "activemq/amqp-or-jms", "--trace", "none"]);
    assert_shown(&screen, &["processed  longest wait", "0 in every run: acknowledged and lost, missed by a reader"]);
    let row = |variant| screen.lines().find_map(|line| line.strip_prefix(variant)).expect("each variant has a row");
    let processed_again = |variant| row(variant).split_whitespace().next();
    assert_eq!([processed_again("amqp "), processed_again("jms ")], [Some("5"), Some("0")], "{screen}");
}
