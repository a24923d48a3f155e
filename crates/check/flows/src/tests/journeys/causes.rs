//! Tests the first difference, the marks and the description of a service that is stuck.

use outcome::causes::Cause;
use trace::{ConnectFailure, Event, EventKind};

use super::*;
use crate::cause::{Inquiry, distinct_causes, explain_uncounted};

impl Run {
    fn cause(&self, anomaly: Anomaly) -> Cause {
        self.with_case(anomaly, |evidence, comparison, case| {
            let inquiry = Inquiry { run: evidence, comparison, standstill: None, may_accuse: true };
            distinct_causes(inquiry, [case].into_iter()).remove(0)
        })
    }

    fn observe(&mut self, node: Name, kind: EventKind) {
        let Stamp { event: id, at } = self.tick();
        self.connections.observe(&Event { id, at, cause: EventId::ROOT, node, kind });
    }

    fn standstill(&self) -> String {
        describe::standstill(&self.evidence(&Calls::default())).unwrap().text
    }
}

/// `o-17` is stored, acknowledged and then finished by `last`. `o-1` is killed before that.
fn stored_then(last: impl Fn(&mut Run)) -> Run {
    let mut run = Run {
        target: Target::Rows { server: Name::new("db"), query: "done".into(), text: String::new() },
        ..Run::new()
    };
    for id in ["o-17", "o-1"] {
        let input = run.fetch(id);
        run.store("INSERT jobs", id);
        run.ack(input);
        if id == "o-17" {
            last(&mut run);
        }
    }
    run.kill();
    run
}

#[test]
fn the_missing_step_has_the_statement_of_the_other_input_and_equal_steps_are_folded() {
    let cause =
        stored_then(|run| run.store("INSERT mails", "insert into mails values ($1)\no-17")).cause(Anomaly::Missing);
    assert_eq!((&*cause.name, &*cause.step), ("billing/acknowledging-first/fetch-from-orders", "INSERT mails to db"));
    let rows =
        cause.difference.rows.iter().map(|it| format!("{} {} {}{}", it.kind.symbol(), it.label, it.remark, it.request));
    let missing = "! billing: INSERT mails to db killed before thisinsert into mails values ($1) o-17";
    assert_eq!(
        Vec::from_iter(rows),
        ["= 3 steps as usual ", "= billing: OffsetCommit ", missing, "- billing: COMMIT to db "]
    );
    let marks = Vec::from_iter(cause.marks.iter().map(|it| (&*it.step, &*it.result)));
    assert_eq!(marks, [("OffsetCommit", "took effect"), ("INSERT mails to db", "killed before this")]);
}

#[test]
fn an_input_that_was_handed_over_to_a_table_is_not_acknowledged_too_early() {
    assert_eq!(stored_then(|run| run.store("UPDATE jobs", "o-17")).slug(Anomaly::Stuck), "");
}

#[test]
fn a_publish_without_confirms_is_named_although_a_reset_has_kept_it_from_the_steps() {
    let mut run = on_queue();
    let input = run.fetch("o-17");
    run.add("broker-1", "basic.publish to invoices; without confirms", Role::Write, "o-17");
    run.ack(input);
    let input = run.fetch("o-1");
    run.ack(input);
    run.kill();
    assert_eq!(run.slug(Anomaly::Missing), "publishing-without-confirms");
}

#[test]
fn an_id_in_binary_data_is_whole_after_its_length() {
    let uuid = "1aaaaaaa-aaaa-4aaa-8aaa-000000000001";
    assert!(has_word(format!("\n${uuid}B\u{2}").as_bytes(), uuid.as_bytes()) && has_word(b"\n\x03o-12\x01", b"o-1"));
    assert!(!has_word(b"values ($1)", b"1") && !has_word(b"\n\x04o-12", b"o-1"));
}

#[test]
fn a_stuck_service_shows_its_exception_and_no_earlier_warning_or_later_remark() {
    let mut run = on_queue();
    let traceback = ["Traceback (most recent call last):", "  File \"./a.py\", line 3, in f", "KeyError: 'id'"];
    for text in [&["WARN a send failed"; 3][..], &traceback, &["(Background on this error at: a)"]].concat() {
        let stamp = run.tick();
        run.activity.lines.push(Line { node: run.node, stamp, text: text.into() });
    }
    assert!(run.standstill().contains("billing-0 printed \"KeyError: 'id'\" (a.py:3) at"), "{}", run.standstill());
}

#[test]
fn a_stuck_service_shows_its_repeated_error_and_its_last_attempt_to_connect() {
    let ended = Stamp { event: EventId(5), at: 5 * MILLISECOND };
    let mut run = Run { progress: Progress::Unsubscribed(Name::new("reset"), ended), ..on_queue() };
    assert_eq!(run.slug(Anomaly::Unfinished), "no-reconnection-or-resubscription");
    for text in ["Error: EOF", "Error: busy 1", "Error: busy 2", "Error: busy 3"] {
        let stamp = run.tick();
        run.activity.lines.push(Line { node: run.node, stamp, text: text.into() });
    }
    let broker = Name::new("broker-1");
    run.observe(run.node, EventKind::ConnectFailed { peer: broker, reason: ConnectFailure::TimedOut });
    let expected =
        "connect to broker-1, at 0.015 s, timed out. billing-0 printed \"Error: busy 3\" 3 times, last at 0.014 s";
    assert!(run.standstill().ends_with(expected), "{}", run.standstill());

    run.observe(run.node, EventKind::ConnectionOpened { connection: 1, peer: broker });
    run.observe(broker, EventKind::RequestRefused { peer: run.node, reason: "403 ACCESS_REFUSED".into() });
    assert!(run.standstill().contains("403 ACCESS_REFUSED"), "{}", run.standstill());
    assert_eq!(run.slug(Anomaly::Unfinished), "", "the service has tried to subscribe again");
}

#[test]
fn a_service_whose_commits_all_fail_stands_still_and_their_error_is_named() {
    let mut run = Run::new();
    run.fetch("o-1");
    for _ in 0..3 {
        let commit = run.add("broker-1", "OffsetCommit", Role::Acknowledge, "");
        run.log.steps[commit].step.items.clear();
        run.add("broker-1", "response to OffsetCommit; NOT_COORDINATOR", Role::Error, "");
    }
    let text = run.standstill();
    assert!(text.contains("`OffsetCommit` 3 times") && text.contains("which failed (NOT_COORDINATOR)"), "{text}");
}

/// `o-17` stores a key and then its mail. `o-1` stores the key, and fails to store the mail.
fn failed_after_key() -> (Run, usize) {
    let mut run = Run {
        target: Target::Rows { server: Name::new("db"), query: "mails".into(), text: "select id from mails".into() },
        ..Run::new()
    };
    let input = run.fetch("o-17");
    run.store("INSERT keys", "o-17");
    run.store("INSERT mails", "o-17");
    run.ack(input);
    let input = run.fetch("o-1");
    run.store("INSERT keys", "o-1");
    let write = run.add("db", "INSERT mails to db", Role::Write, "o-1");
    run.cover(write, "error", Role::Error);
    (run, input)
}

#[test]
fn a_retry_that_finds_its_own_key_has_not_ignored_the_error() {
    let (mut run, input) = failed_after_key();
    run.store("INSERT keys", "o-1");
    run.ack(input);
    assert_eq!(run.slug(Anomaly::Missing), "a-deduplication-key-outside-the-transaction");
}

#[test]
fn a_consumer_that_exits_after_a_failure_has_not_ignored_it() {
    let (mut run, input) = failed_after_key();
    run.ack(input);
    assert_eq!(run.slug(Anomaly::Missing), "ignored-send-errors");
    run.end(Change::Exited { status: Name::new("1"), was_requested: false });
    assert_eq!(run.slug(Anomaly::Missing), "acknowledging-first");
}

#[test]
fn an_output_that_comes_late_is_a_mistake_only_after_a_failed_attempt() {
    assert_only_mistake_is_named("retrying-out-of-order", Anomaly::Reordered, |has_failed| {
        let mut run = Run::new();
        run.fetch("o-1");
        let first = run.publish("o-1");
        if has_failed {
            run.cover(first, "response; NOT_LEADER", Role::Error);
            run.publish("o-1");
        } else {
            run.respond(first);
        }
        run
    });
}

#[test]
fn a_second_delivery_is_a_mistake_only_if_it_is_never_acknowledged() {
    assert_only_mistake_is_named("a-duplicate-that-is-never-acknowledged", Anomaly::Unfinished, |is_held| {
        let mut run = on_queue();
        run.fetch("o-1");
        let output = run.publish("o-1");
        run.respond(output);
        run.kill();
        let second = run.fetch("o-1");
        if !is_held {
            run.ack(second);
        }
        run
    });
}

#[test]
fn a_reader_of_changes_is_not_blamed_for_a_row_that_the_outbox_never_had() {
    assert_only_mistake_is_named("ignored-send-errors", Anomaly::Missing, |has_outbox_row| {
        let mut run = Run::new();
        let order = run.add("db", "change orders from db", Role::Input, "o-1");
        let last = if has_outbox_row { run.add("db", "change outbox from db", Role::Input, "o-1") } else { order };
        let (name, began) = (Name::new("reset-connections"), run.tick());
        run.faults.push(FaultSpan {
            id: name,
            kind: name,
            target: trace::FaultTarget::parse(name, Name::new("billing-0")),
            began,
            ended: None,
        });
        run.ack(last);
        run.add("db", "change orders from db", Role::Input, "o-17");
        let usual = run.add("db", "change outbox from db", Role::Input, "o-17");
        let output = run.publish("o-17");
        run.respond(output);
        run.ack(usual);
        run
    });
}

#[test]
fn a_low_count_is_due_to_the_commit_only_if_the_process_ended_before_its_next_write() {
    let slug = |is_written: bool, is_killed: bool| {
        let mut run = Run::new();
        let input = run.fetch("o-1");
        run.ack(input);
        if is_written {
            run.store("UPDATE counts", "o-1");
        }
        if is_killed {
            run.kill();
        }
        run.with_case(Anomaly::Missing, |evidence, comparison, case| {
            let inquiry = Inquiry { run: evidence, comparison, standstill: None, may_accuse: true };
            let (_, cause) = explain_uncounted(inquiry, case)?;
            Some(cause.mistake?.slug)
        })
    };
    assert_eq!(slug(false, true).as_deref(), Some("acknowledging-first"));
    assert_eq!([slug(true, true), slug(false, false)], [None, None]);
}
