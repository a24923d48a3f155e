//! Tests journeys and mistakes on made-up logs. Each mistake has a correct order beside it, which must not be accused.

mod causes;
mod lookalikes;
mod overwrites;

use plan::secrets::Masker;
use plan::{FlowKey, Times};
use steps::labels::Mode;
use steps::{Cover, Log, LoggedStep, Role, Step, StepName, Stream};
use trace::{EventId, Journey, JourneyRowKind, Name, Partition, StopReason};

use crate::cause::{Example, Inquiry, explain};
use crate::describe;
use crate::evidence::{Evidence, Target};
use crate::fate::{Anomaly, Case};
use crate::history::{Activity, Calls, Change, Connections, FaultSpan, Line, ProcessChange};
use crate::ids::{IdReader, has_word};
use crate::item::{Envelope, Item, Location, Progress, Stamp};
use crate::matching::{Comparison, Entry};

const MILLISECOND: u64 = 1_000_000;

/// A run in which each call takes one millisecond and one event.
struct Run {
    log: Log,
    activity: Activity,
    connections: Connections,
    faults: Vec<FaultSpan>,
    now: u64,
    node: Name,
    process: EventId,
    target: Target,
    location: Location,
    progress: Progress,
}

fn orders() -> Stream {
    Stream::Process(Name::new("orders/0"))
}

impl Run {
    /// A flow from `orders` to `invoices`, in which `o-1` fails at offset 1, and `o-17` succeeds at offset 2.
    fn new() -> Run {
        Run {
            log: Log::default(),
            activity: Activity::default(),
            connections: Connections::default(),
            faults: Vec::new(),
            now: 10,
            node: Name::new("billing-0"),
            process: EventId(1),
            target: Target::Messages("invoices".into()),
            location: Location::Record(Partition::new("orders", 0), 1),
            progress: Progress::Unknown,
        }
    }

    /// The same with a queue, or with requests as inputs.
    fn at(location: Location) -> Run {
        Run { location, ..Run::new() }
    }

    fn tick(&mut self) -> Stamp {
        self.now += 1;
        Stamp { event: EventId(self.now), at: self.now * MILLISECOND }
    }

    /// Adds a step with one item, and returns the step's index.
    fn add(&mut self, peer: &str, name: &str, role: Role, content: &str) -> usize {
        let (index, Stamp { event, at }) = (self.log.steps.len(), self.tick());
        let (name, detail) = name.split_once("; ").unwrap_or((name, ""));
        let item = steps::Item::new(Stream::Connection(0), index as i64, &[content.as_bytes()]);
        let modes = [Mode::InTransaction, Mode::AutomaticallyAcknowledged, Mode::WithoutConfirms, Mode::NoRequeue];
        let mode = modes.into_iter().find(|mode| mode.label() == detail).unwrap_or(Mode::Plain);
        let step = Step { items: vec![item], mode, detail: detail.into(), ..Step::new(StepName::parse(name), role) };
        let (connection, is_received) = (Some((0, Name::new(peer))), role == Role::Input || role.is_response());
        self.log.steps.push(LoggedStep {
            step,
            at,
            event,
            node: self.node,
            process: self.process,
            connection,
            is_received,
        });
        index
    }

    fn cover(&mut self, earlier: usize, name: &str, role: Role) -> usize {
        let (item, peer) =
            (self.log.steps[earlier].step.items[0].clone(), self.log.steps[earlier].connection.unwrap().1);
        let index = self.add(peer.as_str(), name, role, "");
        let first = if item.stream == orders() { 0 } else { item.index };
        self.log.steps[index].step.covers.push(Cover { stream: item.stream, indexes: first..=item.index });
        index
    }

    fn fetch(&mut self, id: &str) -> usize {
        let index = self.add("broker-1", "Fetch from orders", Role::Input, id);
        let item = &mut self.log.steps[index].step.items[0];
        (item.stream, item.index) = (orders(), if id == "o-1" { 1 } else { 2 });
        index
    }

    fn request(&mut self) -> usize {
        self.add("buyers-0", "POST /orders from buyers", Role::Input, r#"{"id":"o-1"}"#)
    }

    fn publish(&mut self, id: &str) -> usize {
        self.add("broker-1", "Produce to invoices", Role::Write, id)
    }

    fn ack(&mut self, input: usize) {
        self.cover(input, "OffsetCommit", Role::Acknowledge);
    }

    fn respond(&mut self, request: usize) {
        self.cover(request, "response", Role::Response);
    }

    /// Writes to the database in a transaction, and commits.
    fn store(&mut self, statement: &str, content: &str) {
        let write = self.add("db", &format!("{statement} to db; in a transaction"), Role::Write, content);
        self.respond(write);
        let commit = self.cover(write, "COMMIT to db", Role::Commit);
        self.respond(commit);
    }

    fn change(&mut self, change: Change) {
        let stamp = self.tick();
        self.activity.changes.push(ProcessChange { node: self.node, stamp, change });
    }

    fn end(&mut self, change: Change) {
        self.change(change);
        self.process = self.tick().event;
    }

    fn kill(&mut self) {
        self.end(Change::Stopped(StopReason::Crash));
    }

    fn journey(&self, anomaly: Anomaly) -> Journey {
        self.with_case(anomaly, |evidence, comparison, case| {
            let example = Example::of(evidence, comparison, case);
            let inquiry = Inquiry { run: evidence, comparison, standstill: None, may_accuse: true };
            let mistake = explain(inquiry, &example).mistake;
            describe::journey(evidence, "it".into(), comparison, &example, &[], mistake)
        })
    }

    fn with_case<T>(&self, anomaly: Anomaly, use_case: impl Fn(&Evidence, &Comparison, &Case) -> T) -> T {
        let item = |id: &'static str, location, event, progress| Item {
            key: Some(id.into()),
            value: None,
            envelope: Envelope::default(),
            location,
            stored: Stamp { event: EventId(event), at: event * MILLISECOND },
            progress,
        };
        let record = |topic, offset| Location::Record(Partition::new(topic, 0), offset);
        let inputs =
            [item("o-1", self.location, 2, self.progress), item("o-17", record("orders", 2), 3, Progress::Unknown)];
        let output = item("o-17", record("invoices", 0), 900, Progress::Unknown);
        let reader = IdReader::new(FlowKey::Key.into());
        let entries: Vec<Entry> = inputs.iter().map(|input| (input, &reader)).collect();
        let comparison = Comparison::new(&entries, &[(&output, &reader)]);
        use_case(&self.evidence(&Calls::default()), &comparison, &Case::new(anomaly, &"o-1".into(), &inputs[0]))
    }

    fn evidence<'a>(&'a self, calls: &'a Calls) -> Evidence<'a> {
        Evidence {
            other_ids: Vec::new(),
            log: &self.log,
            id_fields: vec!["id".into()],
            activity: &self.activity,
            faults: &self.faults,
            calls,
            verify: Stamp { event: EventId(60_000), at: 60_000 * MILLISECOND },
            brokers: [Name::new("broker-1")].into_iter().collect(),
            servers: [Name::new("db")].into_iter().collect(),
            workers: vec!["billing"],
            readers: vec!["billing"],
            connections: &self.connections,
            masker: Masker::default(),
            targets: vec![self.target.clone()],
            times: Times::AtLeastOnce,
        }
    }

    fn slug(&self, anomaly: Anomaly) -> String {
        self.journey(anomaly).mistake.map(|mistake| mistake.slug).unwrap_or_default()
    }
}

/// Builds the run with the mistake and the one without it, and asserts that only the first is accused. The guide must explain it.
#[track_caller]
fn assert_only_mistake_is_named(slug: &str, anomaly: Anomaly, build: impl Fn(bool) -> Run) {
    assert_eq!([true, false].map(|is_wrong| build(is_wrong).slug(anomaly)), [slug, ""]);
    let headings = include_str!("../../../../../../docs/guides/service-mistakes.md").lines();
    let mut slugs = headings.filter_map(|line| Some(line.strip_prefix("## ")?.to_lowercase().replace(' ', "-")));
    assert!(slugs.any(|heading| heading == slug), "the guide has no heading for {slug}");
}

fn on_queue() -> Run {
    Run::at(Location::Message(Name::new("orders")))
}

fn on_requests() -> Run {
    Run::at(Location::Request(Name::new("buyers-0")))
}

#[test]
fn an_id_matches_only_as_a_whole_word() {
    let has = |id: &str, texts: [&str; 3]| texts.map(|text| has_word(text.as_bytes(), id.as_bytes()));
    assert_eq!(has("o-1", ["o-1", "lock:o-1.", "\0mail-o-1\0"]), [true; 3]);
    assert_eq!(has("o-1", ["o-17", "foo-1", "o-1-2"]), [false; 3]);
    assert_eq!(has("17", ["o-17", "3.17", "17.5"]), [false; 3]);
    assert_eq!(has("", ["", "a", " "]), [false; 3]);
}

#[test]
fn a_journey_has_the_steps_lines_and_kill_of_its_own_message_beside_a_success() {
    let mut run = Run::new();
    let (failed, other) = (run.fetch("o-1"), run.fetch("o-17"));
    for text in ["billing o-1", "billing o-17", "buffer is full"] {
        let stamp = run.tick();
        run.activity.lines.push(Line { node: run.node, stamp, text: text.into() });
    }
    run.publish("o-1");
    run.ack(failed);
    let publish = run.publish("o-17");
    run.respond(publish);
    run.ack(other);
    run.kill();
    let journey = run.journey(Anomaly::Missing);
    let rows = journey.messages[0].rows.iter().map(|row| format!("{}>{} {}", row.from, row.to, row.text));
    let expected = [
        "broker> input in orders/0 at offset 1",
        "broker>billing-0 Fetch from orders",
        "billing-0> billing o-1",
        "billing-0> buffer is full",
        "billing-0>broker Produce to invoices (no response)",
        "billing-0>broker OffsetCommit",
        "billing-0> billing-0 is killed",
        "> no invoice at the end of the run",
    ];
    assert_eq!(rows.collect::<Vec<_>>(), expected);
    let success = &journey.messages[1];
    assert_eq!((&*success.id, success.rows.last().unwrap().kind), ("o-17", JourneyRowKind::Output));
    assert_eq!(journey.mistake.unwrap().text, "billing committed the offset before its invoice was acknowledged");
}

#[test]
fn a_commit_is_a_mistake_only_before_the_confirm() {
    assert_only_mistake_is_named("acknowledging-first", Anomaly::Missing, |is_wrong| {
        let mut run = Run::new();
        let (input, publish) = (run.fetch("o-1"), run.publish("o-1"));
        if !is_wrong {
            run.respond(publish);
        }
        run.ack(input);
        run.kill();
        run
    });
}

#[test]
fn a_message_that_is_dropped_without_any_failure_proves_no_mistake() {
    assert_only_mistake_is_named("automatic-acknowledgement", Anomaly::Missing, |is_killed| {
        let mut run = on_queue();
        run.add("broker-1", "basic.deliver; automatically acknowledged", Role::Input, "o-1");
        if is_killed {
            run.kill();
        }
        run
    });
    let mut run = Run::new();
    let input = run.fetch("o-1");
    run.ack(input);
    assert_eq!(run.slug(Anomaly::Missing), "");
}

#[test]
fn an_acknowledgement_after_an_error_or_a_timeout_is_a_mistake_unless_a_retry_succeeded() {
    for has_error in [true, false] {
        assert_only_mistake_is_named("ignored-send-errors", Anomaly::Missing, |is_wrong| {
            let mut run = Run { target: Target::Requests("charged".into(), vec![Name::new("bank")]), ..Run::new() };
            let (input, call) = (run.fetch("o-1"), run.add("bank", "POST /charge to bank", Role::Write, "o-1"));
            if has_error {
                run.cover(call, "response; status 503", Role::Error);
            } else {
                run.log.add_close(run.process, 0);
            }
            if !is_wrong {
                let retry = run.add("bank", "POST /charge to bank", Role::Write, "o-1");
                run.respond(retry);
            }
            run.ack(input);
            run
        });
    }
}

#[test]
fn a_publish_without_confirms_is_a_mistake_unless_another_service_got_it() {
    assert_only_mistake_is_named("publishing-without-confirms", Anomaly::Missing, |is_wrong| {
        let mut run = on_requests();
        run.request();
        run.add("broker-1", "basic.publish; without confirms", Role::Write, "o-1");
        run.kill();
        if !is_wrong {
            run.node = Name::new("mailer-0");
            run.fetch("o-1");
        }
        run
    });
}

#[test]
fn a_commit_without_a_publish_is_a_mistake_unless_it_wrote_an_outbox() {
    assert_only_mistake_is_named(
        "writing-to-a-database-and-a-broker-without-an-outbox",
        Anomaly::Missing,
        |is_wrong| {
            let mut run = on_requests();
            let request = run.request();
            run.store(if is_wrong { "INSERT orders" } else { "INSERT outbox" }, "o-1");
            run.ack(request);
            run.kill();
            run
        },
    );
}

#[test]
fn a_publish_is_a_mistake_if_its_transaction_was_never_committed() {
    assert_only_mistake_is_named("publishing-before-the-commit", Anomaly::Unexpected, |is_wrong| {
        let mut run = on_requests();
        let write = run.add("db", "INSERT orders to db; in a transaction", Role::Write, "o-1");
        if !is_wrong {
            run.cover(write, "COMMIT to db", Role::Commit);
        }
        run.publish("o-1");
        run.kill();
        run
    });
}

#[test]
fn deleting_a_row_of_the_outbox_is_a_mistake_only_before_the_confirm() {
    assert_only_mistake_is_named("marking-the-outbox-before-the-confirm", Anomaly::Missing, |is_wrong| {
        let mut run = on_requests();
        run.store("INSERT outbox", "o-1");
        run.add("db", "SELECT outbox to db", Role::Read, "");
        let publish = run.publish("o-1");
        if !is_wrong {
            run.respond(publish);
        }
        run.store("DELETE outbox", "7");
        run.kill();
        run.add("db", "SELECT outbox to db", Role::Read, "");
        run
    });
}

#[test]
fn a_key_is_a_mistake_only_if_it_was_committed_before_the_work() {
    let build = |is_wrong: bool| {
        let mut run = Run { target: Target::Requests("charged".into(), vec![Name::new("bank")]), ..Run::new() };
        run.fetch("o-1");
        let key = run.add("db", "INSERT seen to db; in a transaction", Role::Write, "o-1");
        if is_wrong {
            run.cover(key, "COMMIT to db", Role::Commit);
        }
        run.kill();
        let again = run.fetch("o-1");
        run.store("INSERT seen", "o-1");
        run.ack(again);
        run
    };
    assert_only_mistake_is_named("a-deduplication-key-outside-the-transaction", Anomaly::Missing, build);
}

#[test]
fn the_commit_of_a_later_finished_record_is_a_mistake_if_an_earlier_one_is_unfinished() {
    assert_only_mistake_is_named("offsets-stored-out-of-order-by-a-worker-pool", Anomaly::Missing, |is_wrong| {
        let mut run = Run::new();
        let (_, later) = (run.fetch("o-1"), run.fetch("o-17"));
        for id in ["o-17", "o-1"].into_iter().take(if is_wrong { 1 } else { 2 }) {
            let publish = run.publish(id);
            run.respond(publish);
        }
        run.ack(later);
        run.kill();
        run
    });
}

#[test]
fn a_process_that_outlives_a_fault_has_skipped_the_record_or_ignored_the_error() {
    let slug = |(is_later_record_committed, target): (bool, &str)| {
        let mut run = Run { target: Target::Requests("charged".into(), vec![Name::new("bank")]), ..Run::new() };
        let (input, later) = (run.fetch("o-1"), run.fetch("o-17"));
        let (name, began) = (Name::new("reset-connections"), run.tick());
        run.faults.push(FaultSpan {
            id: name,
            kind: name,
            target: trace::FaultTarget::parse(name, Name::new(target)),
            began,
            ended: None,
        });
        if !is_later_record_committed {
            run.ack(input);
        }
        let call = run.add("bank", "POST /charge to bank", Role::Write, "o-17");
        run.respond(call);
        run.ack(later);
        run.slug(Anomaly::Missing)
    };
    let on_node = [(true, "billing-0"), (false, "billing-0")];
    assert_eq!(on_node.map(slug), ["skipping-a-failed-record", "ignored-send-errors"]);
    assert_eq!(slug((false, "billing-0 to db")), "", "a fault on the database fails no request to the bank");
}

#[test]
fn an_exit_on_sigterm_is_a_mistake_only_with_the_output_unsent() {
    assert_only_mistake_is_named("no-flush-on-sigterm", Anomaly::Missing, |is_wrong| {
        let mut run = Run::new();
        let input = run.fetch("o-1");
        run.ack(input);
        if !is_wrong {
            let publish = run.publish("o-1");
            run.respond(publish);
        }
        run.end(Change::Exited { status: Name::new("exit status 0"), was_requested: true });
        run
    });
}

#[test]
fn a_rejection_after_an_error_is_a_mistake_only_without_requeue() {
    assert_only_mistake_is_named("rejecting-after-a-temporary-error", Anomaly::Dropped, |is_wrong| {
        let mut run = on_queue();
        let (input, publish) = (run.add("broker-1", "basic.deliver", Role::Input, "o-1"), run.publish("o-1"));
        run.cover(publish, "response", Role::Error);
        run.cover(input, if is_wrong { "basic.nack; no requeue" } else { "basic.nack; requeue" }, Role::Reject);
        run
    });
}

#[test]
fn an_unfinished_input_is_a_mistake_only_without_a_subscription() {
    assert_only_mistake_is_named("no-reconnection-or-resubscription", Anomaly::Unfinished, |is_wrong| {
        let ended = Progress::Unsubscribed(Name::new("connection lost"), Stamp::default());
        Run { progress: if is_wrong { ended } else { Progress::Pending }, ..on_queue() }
    });
}

#[test]
fn a_repeated_output_is_due_to_a_redelivery_only_if_the_message_came_twice() {
    assert_only_mistake_is_named("work-that-is-not-idempotent", Anomaly::Duplicate, |is_redelivered| {
        let mut run = Run::new();
        run.fetch("o-1");
        run.publish("o-1");
        if is_redelivered {
            run.kill();
            run.fetch("o-1");
        }
        run.publish("o-1");
        run
    });
}

#[test]
fn a_repeated_output_is_due_to_a_pause_only_if_the_other_instance_worked_during_it() {
    assert_only_mistake_is_named("a-lock-that-expires", Anomaly::Duplicate, |is_wrong| {
        let mut run = Run::new();
        run.add("db", "SET lock:* to db", Role::Write, "lock:o-1");
        run.change(Change::Paused);
        if !is_wrong {
            run.change(Change::Resumed);
        }
        (run.node, run.process) = (Name::new("billing-1"), EventId(2));
        run.publish("o-1");
        (run.node, run.process) = (Name::new("billing-0"), EventId(1));
        run.change(Change::Resumed);
        // The instance's own earlier step of that name does not hide the other instance's.
        run.publish("o-1");
        run.publish("o-1");
        run
    });
}

#[test]
fn a_repeated_output_after_a_pause_is_due_to_a_lock_only_if_a_step_takes_one() {
    for (name, content, slug) in [
        ("SET order:* to db", "SET\norder:o-1\n1\nNX\nPX\n500", "a-lock-that-expires"),
        ("UPDATE job_leases to db", "", "a-lock-that-expires"),
        ("LPOS orders to db", "LPOS\norders\no-1", "work-that-is-not-idempotent"),
        ("INSERT blocks to db", "o-1 bicycle lock", "work-that-is-not-idempotent"),
    ] {
        let mut run = on_requests();
        run.request();
        run.add("db", name, Role::Write, content);
        run.change(Change::Paused);
        (run.node, run.process) = (Name::new("billing-1"), EventId(2));
        run.request();
        run.publish("o-1");
        (run.node, run.process) = (Name::new("billing-0"), EventId(1));
        run.change(Change::Resumed);
        run.publish("o-1");
        assert_eq!(run.slug(Anomaly::Duplicate), slug, "{name}");
    }
}
