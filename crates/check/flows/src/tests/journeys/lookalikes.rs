//! Tests runs that resemble a known mistake and have another cause, and the description of a program that stands still.

use super::*;
use crate::ids::Id;

/// A consumer whose output is a row, and that tries `o-1` in the given way before it finishes `o-17` and is killed.
fn overtaken(attempt: fn(&mut Run)) -> String {
    let target = Target::Rows { server: Name::new("db"), query: "stored".into(), text: String::new() };
    let mut run = Run { target, ..Run::new() };
    let (_, later) = (run.fetch("o-1"), run.fetch("o-17"));
    attempt(&mut run);
    run.store("INSERT orders", "o-17");
    run.ack(later);
    run.kill();
    run.slug(Anomaly::Missing)
}

fn insert(run: &mut Run) -> usize {
    run.add("db", "INSERT orders to db", Role::Write, "o-1")
}

#[test]
fn a_commit_past_a_pending_write_is_a_worker_pool_and_past_an_abandoned_one_a_skip() {
    assert_eq!(overtaken(|run| _ = insert(run)), "offsets-stored-out-of-order-by-a-worker-pool");
    let abandon = |run: &mut Run| {
        insert(run);
        run.log.add_close(run.process, 0);
    };
    assert_eq!(overtaken(abandon), "skipping-a-failed-record");
}

#[test]
fn a_record_that_failed_three_times_was_skipped_even_if_the_process_ends_later() {
    let fail = |run: &mut Run| {
        for _ in 0..3 {
            let write = insert(run);
            run.cover(write, "response", Role::Error);
        }
    };
    assert_eq!(overtaken(fail), "skipping-a-failed-record");
}

#[test]
fn no_mistake_is_named_for_an_overtaken_record_whose_database_was_down() {
    let crash = |run: &mut Run| {
        let (name, began) = (Name::new("db"), run.tick());
        run.faults.push(FaultSpan {
            id: name,
            kind: Name::new("crash"),
            target: trace::FaultTarget::node(name),
            began,
            ended: None,
        });
    };
    assert_eq!(overtaken(crash), "");
}

#[test]
fn a_row_that_makes_a_consumer_skip_its_publish_needs_an_outbox() {
    let mut run = Run::new();
    run.fetch("o-1");
    run.store("INSERT orders", "o-1");
    run.kill();
    let again = run.fetch("o-1");
    run.add("db", "SELECT orders to db", Role::Read, "o-1");
    run.ack(again);
    assert_eq!(run.slug(Anomaly::Missing), "writing-to-a-database-and-a-broker-without-an-outbox");
}

#[test]
fn a_key_that_a_retry_finds_after_a_lost_response_is_the_mistake() {
    let mut run = on_queue();
    let input = run.add("broker-1", "basic.deliver from orders", Role::Input, "o-1");
    let [_, retry] = [(); 2].map(|()| run.add("db", "SETNX seen:* to db", Role::Write, "o-1"));
    run.respond(retry);
    run.ack(input);
    assert_eq!(run.slug(Anomaly::Missing), "a-deduplication-key-outside-the-transaction");
}

/// An API that passes each request to its own listener, in a message without the id. That of `o-1` is lost.
fn with_binary_messages(is_concurrent: bool) -> Journey {
    let mut run = Run { target: Target::Requests("done".into(), vec![Name::new("store")]), ..on_requests() };
    for (id, body) in [("o-17", "\0\x11"), ("o-1", "\0\x01")] {
        let request = run.add("buyers-0", "POST /orders from buyers", Role::Input, id);
        if is_concurrent {
            run.add("buyers-0", "POST /orders from buyers", Role::Input, "another");
        }
        run.add("broker-1", "basic.publish to work; without confirms", Role::Write, body);
        run.ack(request);
        if id == "o-17" {
            run.add("broker-1", "basic.deliver from work", Role::Input, body);
            let done = run.add("store", "POST /done to store", Role::Write, id);
            run.respond(done);
        }
    }
    run.kill();
    run.journey(Anomaly::Missing)
}

#[test]
fn a_message_without_the_id_is_followed_by_its_cause_or_else_no_mistake_is_named() {
    let journey = with_binary_messages(false);
    assert_eq!(journey.mistake.unwrap().slug, "publishing-without-confirms");
    assert!(journey.messages[1].rows.iter().any(|row| row.text == "basic.deliver from work (without the id)"));
    assert_eq!(with_binary_messages(true).mistake, None);
}

#[test]
fn a_number_is_an_id_in_the_flows_field_and_not_in_another_or_in_a_binary_key() {
    let id = Id { text: b"0", fields: &["id".to_owned()] };
    assert!([r#"{"id": 0}"#, r#"{"id":[7,0]}"#, "/orders/0"].iter().all(|it| id.is_in(it.as_bytes())));
    assert!(![r#"{"id":48,"tax":0}"#, "\x00\x000\npaid"].iter().any(|it| id.is_in(it.as_bytes())));
}

#[test]
fn a_repeated_output_in_one_transaction_with_its_offset_is_not_the_services_mistake() {
    assert_only_mistake_is_named("work-that-is-not-idempotent", Anomaly::Duplicate, |is_wrong| {
        let mut run = Run::new();
        for _ in 0..2 {
            let input = run.fetch("o-1");
            let output = run.add("broker-1", "Produce to invoices; in a transaction", Role::Write, "o-1");
            let ack = run.cover(
                input,
                if is_wrong { "OffsetCommit" } else { "TxnOffsetCommit; in a transaction" },
                Role::Acknowledge,
            );
            let commit = run.cover(output, "EndTxn commit", Role::Commit);
            run.log.steps[commit].step.covers[0].indexes = output as i64..=ack as i64;
        }
        run
    });
}

#[test]
fn a_program_that_stands_still_is_described_by_its_last_request_and_its_first_error() {
    let describe = |run: &Run| describe::standstill(&run.evidence(&Calls::default())).map(|it| it.text);
    let mut run = Run::new();
    let input = run.fetch("o-1");
    run.publish("o-1");
    for text in ["starting", "Error: gone", "Error: still gone"] {
        let stamp = run.tick();
        run.activity.lines.push(Line { node: run.node, stamp, text: text.into() });
    }
    let text = describe(&run).unwrap();
    assert!(
        text.contains("`Produce to invoices` at 0.012 s, which got no response")
            && text.ends_with("\"Error: gone\" at 0.014 s"),
        "{text}"
    );

    let (_, last) = (run.publish("o-1"), run.publish("o-1"));
    run.cover(last, "response; FENCED", Role::Error);
    assert!(
        describe(&run).unwrap().contains("3 times without finishing an input, last at 0.017 s, which failed (FENCED)")
    );

    run.now = 50_000;
    run.ack(input);
    assert_eq!(describe(&run), None);
}
