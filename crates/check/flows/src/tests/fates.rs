//! Tests the fates of an input that lacks its output, beside three inputs that have theirs.

use steps::{Cover, Log, LoggedStep, Role, Step, StepName, Stream};
use trace::{Event, EventKind, Phase};

use super::*;

const FAILED: &str = "o-4";

/// A run of 100 s in which `billing` has acknowledged the orders `o-1` to `o-4`, and all but the last have their invoices.
#[derive(Default)]
struct Run {
    messages: Vec<Message>,
    log: Log,
    /// The last order's, if a queue has dead-lettered it.
    progress: Option<Progress>,
    allow: &'static str,
}

fn order(id: &str, queue: &str, second: u64, rest: &str) -> Item {
    Item {
        key: None,
        value: Some(format!(r#"{{"id":"{id}","item":"tea"{rest}}}"#).into()),
        envelope: Envelope::default(),
        location: Location::Message(Name::new(queue)),
        stored: stamp(second),
        progress: Progress::Done(stamp(second + 1)),
    }
}

impl Run {
    fn with_message(mut self, item: Item, state: MessageState) -> Run {
        self.messages.push(Message {
            item,
            writer: Name::new("billing-0"),
            state,
            is_finished: state == MessageState::Removed,
        });
        self
    }

    fn with_copy(self, queue: &str, state: MessageState) -> Run {
        self.with_message(order(FAILED, queue, 50, r#","attempt":1"#), state)
    }

    /// Adds a step, and for a write also its response.
    fn with_step(mut self, peer: &str, name: &str, role: Role, content: &str) -> Run {
        let (index, Stamp { event, at }) = (self.log.steps.len() as i64, stamp(12));
        let item = steps::Item::new(Stream::Connection(0), index, &[content.as_bytes()]);
        let request = Step { items: vec![item], ..Step::new(StepName::parse(name), role) };
        let covers = vec![Cover { stream: Stream::Connection(0), indexes: index..=index }];
        let response =
            (role == Role::Write).then(|| Step { covers, ..Step::new(StepName::new("response"), Role::Response) });
        for step in [request].into_iter().chain(response) {
            let (node, connection, is_received) =
                (Name::new("billing-0"), Some((0, Name::new(peer))), step.role != Role::Write);
            self.log.add(LoggedStep { step, at, event, node, process: EventId(1), connection, is_received });
        }
        self
    }

    /// Every order is inserted, and those with an invoice are then marked as paid.
    fn with_rows(self) -> Run {
        let insert =
            |run: Run, id| run.with_step("db", "INSERT orders to db", Role::Write, &format!("insert {id} placed"));
        let run = ["o-1", "o-2", "o-3", FAILED].into_iter().fold(self, insert);
        ["o-1", "o-2", "o-3"].into_iter().fold(run, |run, id| run.with_update(id, "paid"))
    }

    fn with_update(self, id: &str, status: &str) -> Run {
        self.with_step(
            "db",
            "UPDATE orders to db",
            Role::Write,
            &format!("update set status = '{status}' where id = '{id}'"),
        )
    }

    fn result(self) -> FlowResult {
        let text = format!(
            "schema = 1\nname = 'it'\nintent = 'A flow.'\ncluster = {{ system = 'rabbitmq', brokers = 1 }}
            queue = [{{ name = 'orders' }}, {{ name = 'invoices' }}]
            server = [{{ name = 'db', preset = 'postgres' }}]
            producer = [{{ name = 'shop', queue = 'orders', rate = '1/s' }}]
            consumer = [{{ name = 'billing', queues = ['orders'], command = ['true'] }}]
            expect = {{ allow = [{}], flows = [{{ from = 'orders', to = 'invoices', by = 'id' }}] }}",
            self.allow
        );
        let plan = Scenario::parse("it.toml", &text, &Default::default()).unwrap().resolve(1, None).unwrap();
        let (mut history, Stamp { event: id, at }) = (History::default(), stamp(100));
        let kind = EventKind::PhaseBegan { phase: Phase::Verify };
        history.observe(&Event { id, at, node: Name::new("harness"), cause: EventId::ROOT, kind });
        let returned =
            self.messages.iter().map(|it| &it.item).filter(|it| it.location.place() == Some(Name::new("orders")));
        let returned: Vec<Item> = returned.cloned().collect();
        let messages = &|queue: Name, _: &Flow, side| {
            let mut items = Vec::from_iter((1..=3).map(|it| order(&format!("o-{it}"), queue.as_str(), 10 * it, "")));
            let failed = order(FAILED, "orders", 40, "");
            let failed = Item { progress: self.progress.unwrap_or(failed.progress), ..failed };
            items.extend([failed].into_iter().chain(returned.clone()).filter(|_| side == Side::Input));
            End { items, ..End::default() }
        };
        let (contents, all_messages) = (Contents::default(), self.messages);
        let (plan, history, contents, steps) = (&plan, &history, &contents, &self.log);
        let run = FinishedRun {
            plan,
            history,
            contents,
            facts: &[],
            messages,
            all_messages,
            backlog: None,
            steps,
            services_keep_running: false,
        };
        check(&run, None).remove(0)
    }

    /// The anomaly, or `incomplete`.
    fn fate(self) -> String {
        let result = self.result();
        let anomalies = result.findings.iter().map(|it| plan::Signature(&it.signature).kind());
        anomalies.chain(result.vacuity.as_ref().map(|_| "incomplete")).collect()
    }
}

#[test]
fn the_state_of_a_copy_decides_whether_its_input_waits_is_parked_or_is_gone() {
    let states = [MessageState::Waiting, MessageState::Kept, MessageState::Removed];
    assert_eq!(
        states.map(|state| Run::default().with_copy("later", state).fate()),
        ["incomplete", "parked", "missing"]
    );
}

#[test]
fn a_waiting_input_names_its_queue_and_asks_for_more_time() {
    let result = Run::default().with_copy("orders.wait", MessageState::Waiting).result();
    assert!(
        result.vacuity.as_ref().is_some_and(|it| it.contains("it is still in orders.wait")),
        "{:?}",
        result.vacuity
    );
    assert!(result.timeline.has_stored);
    assert_eq!(result.record.map(|it| (it.inputs, it.waiting, it.lost)), Some((4, 1, 0)));
}

#[test]
fn a_parked_input_has_no_mistake_and_its_result_offers_no_allowance() {
    let parked = |allow| Run { allow, ..Run::default() }.with_copy("failed", MessageState::Kept).result();
    let result = parked("");
    assert!(
        result.findings[0].summary.ends_with("accept the finding of a table of crash points"),
        "{:?}",
        result.findings
    );
    assert!(result.record.unwrap().mistakes.is_empty());
    assert_eq!(
        ["'flow/parked'", "'flow/missing'", "'flow/stuck'"].map(|it| parked(it).success.is_some()),
        [true, true, false]
    );
}

#[test]
fn a_dead_letter_of_the_queue_waits_if_its_next_queue_will_return_it() {
    let progress = Some(Progress::Removed(RemovalReason::Rejected, DeadLetter::AtMostOnce, stamp(41)));
    let fate = |state| Run { progress, ..Run::default() }.with_copy("later", state).fate();
    assert_eq!([MessageState::Waiting, MessageState::Kept].map(fate), ["incomplete", "dead-lettered"]);
}

#[test]
fn a_message_that_finished_inputs_leave_too_hides_no_loss() {
    let announce =
        |run: Run, it: u64| run.with_message(order(&format!("o-{it}"), "events", 10 * it + 1, ""), MessageState::Kept);
    assert_eq!((1..=4).fold(Run::default(), announce).fate(), "missing");
}

#[test]
fn a_copy_that_a_reader_has_returned_to_the_input_queue_is_no_further_input() {
    let run = Run::default().with_step("broker-1", "basic.deliver from orders", Role::Input, FAILED);
    let record = run.with_copy("orders", MessageState::Removed).result().record.unwrap();
    assert_eq!((record.inputs, record.lost), (4, 1));
}

#[test]
fn the_writes_of_an_input_tell_an_unfinished_row_from_another_ending_and_from_a_loss() {
    let run = || Run::default().with_rows();
    assert_eq!(run().fate(), "stuck");
    assert_eq!(run().with_update(FAILED, "cancelled").fate(), "ended-otherwise");
    assert_eq!(run().with_update(FAILED, "paid").fate(), "missing");
    assert_eq!(run().with_step("payments", "POST /void to payments", Role::Write, FAILED).fate(), "ended-otherwise");
}

#[test]
fn a_message_that_is_no_copy_shows_another_ending() {
    let cancellation =
        Item { value: Some(r#"{"id":"o-4","reason":"declined"}"#.into()), ..order(FAILED, "cancelled", 50, "") };
    assert_eq!(Run::default().with_message(cancellation, MessageState::Kept).fate(), "ended-otherwise");
}
