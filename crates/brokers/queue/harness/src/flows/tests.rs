//! Tests which messages of a queue count as inputs and outputs, on made-up events.

use harness::judge::Fold;
use harness::judge::flows::{Contents, FlowResult, History, Publish, Sources, check};
use harness::judge::initial_state;
use plan::Plan;
use scenario::Scenario;
use state::ClusterState;
use trace::{DeadLetter, DrainOutcome, Event, EventId, EventKind, Name, Phase, RemovalReason};

use crate::fold::QueueFold;
use crate::marks::QueueMarks;

/// A run in which `billing` reads `orders` and writes `invoices`. All messages have the same `message-id`.
struct Run {
    plan: Plan,
    state: ClusterState,
    history: History,
    folds: [Box<dyn Fold>; 1],
    contents: Contents,
    events: u64,
}

const MESSAGE: u64 = 7;

impl Run {
    fn new() -> Run {
        let text = "schema = 1\nname = 'it'\nintent = 'A flow.'\ncluster = { system = 'rabbitmq', brokers = 1 }
            queue = [{ name = 'orders' }, { name = 'invoices' }]
            producer = [{ name = 'shop', queue = 'orders', rate = '1/s' }]
            consumer = [{ name = 'billing', queues = ['orders'] }]
            expect = { flows = [{ from = 'orders', to = 'invoices', by = 'order', times = 'exactly-once' }] }";
        let plan = Scenario::parse("it.toml", text, &Default::default()).unwrap().resolve(1, None).unwrap();
        let (state, history) = (initial_state(&plan), History::default());
        let folds = [Box::new(QueueFold::new(&plan, QueueMarks::default())) as _];
        Run { plan, state, history, folds, contents: Contents::default(), events: 0 }
    }

    /// Events are ten seconds apart.
    fn emit(&mut self, node: &str, kind: EventKind) -> &mut Run {
        self.events += 1;
        let (id, at) = (EventId(self.events), self.events * 10_000_000_000);
        let event = Event { id, at, node: Name::new(node), cause: EventId::ROOT, kind };
        self.history.observe(&event);
        self.folds[0].observe(&event, &self.state, &mut Default::default());
        self
    }

    fn publish(&mut self, node: &str, queue: &str, order: u32) -> &mut Run {
        self.contents.add_publish(&self.plan, MESSAGE, || Publish {
            node: Name::new(node),
            exchange: Name::new(""),
            routing_key: Name::new(queue),
            message_id: Some("same".into()),
            correlation_id: None,
            headers: Vec::new(),
            body: format!(r#"{{"order":{order},"in":"{queue}"}}"#).into(),
        });
        self
    }

    fn enqueue(&mut self, queue: &str, entry: u64) -> &mut Run {
        self.emit(
            "broker-1",
            EventKind::MessageEnqueued { queue: Name::new(queue), entry, message: MESSAGE, change: 0 },
        )
    }

    fn confirm(&mut self, node: &str) -> &mut Run {
        self.emit(node, EventKind::MessageConfirmed { message: MESSAGE })
    }

    fn ack(&mut self, queue: &str, entry: u64) -> &mut Run {
        let (queue, reason, dead_letter) = (Name::new(queue), RemovalReason::Acked, DeadLetter::No);
        self.emit(
            "broker-1",
            EventKind::MessageRemoved { queue, entry, message: MESSAGE, reason, dead_letter, change: 0 },
        )
    }

    /// Order 1 is confirmed and acknowledged, and its invoice has entered its queue.
    fn invoiced() -> Run {
        let mut run = Run::new();
        run.publish("shop-0", "orders", 1).enqueue("orders", 1).confirm("shop-0");
        run.publish("billing-0", "invoices", 1).enqueue("invoices", 1).ack("orders", 1);
        run
    }

    fn finish(&mut self) -> FlowResult {
        self.emit("world", EventKind::PhaseBegan { phase: Phase::Verify });
        for queue in ["orders", "invoices"].map(Name::new) {
            self.emit("auditor", EventKind::QueueDrained { queue, outcome: DrainOutcome::Complete });
        }
        let Run { plan, state, history, folds, contents, .. } = self;
        check(&Sources {
            plan,
            history,
            folds,
            contents,
            failing: &Default::default(),
            facts: &[],
            router: &state.queueing.router,
            services_keep_running: false,
        })
        .remove(0)
    }

    #[track_caller]
    fn assert_signatures(&mut self, expected: &[&str]) {
        let result = self.finish();
        assert_eq!(result.vacuity, None);
        assert_eq!(result.findings.iter().map(|it| it.signature.as_str()).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn an_output_that_the_broker_lost_counts_only_if_its_own_publisher_got_a_confirm() {
    Run::invoiced().assert_signatures(&["flow/missing/orders/invoices"]);
    Run::invoiced().confirm("billing-0").assert_signatures(&[]);
}

#[test]
fn a_resent_output_is_a_duplicate_only_if_both_copies_survived() {
    let resent = || {
        let mut run = Run::invoiced();
        run.publish("billing-0", "invoices", 1).enqueue("invoices", 2).confirm("billing-0").ack("invoices", 2);
        run
    };
    resent().assert_signatures(&[]);
    resent().ack("invoices", 1).assert_signatures(&["flow/duplicate/orders/invoices"]);
}

#[test]
fn an_input_that_the_broker_lost_needs_an_output_only_if_it_was_confirmed() {
    let lost = || {
        let mut run = Run::new();
        run.publish("shop-0", "orders", 1).enqueue("orders", 1);
        run
    };
    assert_eq!(lost().finish().vacuity.as_deref(), Some("orders has no inputs"));
    lost().confirm("shop-0").assert_signatures(&["flow/lost/orders/invoices"]);
}

#[test]
fn an_input_that_the_final_read_acknowledged_is_unfinished() {
    let mut run = Run::new();
    run.publish("shop-0", "orders", 1).enqueue("orders", 1);
    run.emit("auditor", EventKind::MessageDrained { queue: Name::new("orders"), message: MESSAGE });
    run.ack("orders", 1).assert_signatures(&["flow/unfinished/orders/invoices"]);
}

#[test]
fn different_messages_with_one_id_are_told_apart_only_if_all_arrived() {
    let second = || {
        let mut run = Run::invoiced();
        run.ack("invoices", 1).publish("shop-0", "orders", 2);
        run
    };
    second().enqueue("orders", 2).ack("orders", 2).assert_signatures(&["flow/missing/orders/invoices"]);
    assert!(second().finish().vacuity.unwrap().contains("shares its message-id"));
}

/// The events of clients, which are all that a run on an original broker has.
impl Run {
    fn on_original() -> Run {
        let mut run = Run::new();
        run.plan.original.release = Some("4.2.5".into());
        run.folds = [Box::new(QueueFold::new(&run.plan, QueueMarks::default()))];
        for queue in ["orders", "invoices"].map(Name::new) {
            run.state.queueing.queues.entry(queue).or_default().queue_type = Some(trace::QueueType::Quorum);
        }
        run
    }

    fn send(&mut self, node: &str, queue: &str) -> &mut Run {
        let (exchange, routing_key, text) = (Name::new(""), Name::new(queue), trace::Text(None));
        let kind =
            EventKind::MessagePublished { message: MESSAGE, sequence: 0, exchange, routing_key, attempt: 0, text };
        self.publish(node, queue, 1).emit(node, kind)
    }

    fn consume(&mut self, queue: &str, redelivered: bool) -> &mut Run {
        let (queue, message, delivery_tag) = (Name::new(queue), MESSAGE, self.events);
        let received =
            EventKind::MessageReceived { queue, message, delivery_tag, redelivered, delivery_count: 0, deaths: 0 };
        let settled = EventKind::MessageSettled { queue, message, delivery_tag, outcome: trace::Settlement::Ack };
        self.emit("billing-0", received).emit("billing-0", settled)
    }

    fn drain(&mut self, queue: &str) -> &mut Run {
        self.emit("auditor", EventKind::MessageDrained { queue: Name::new(queue), message: MESSAGE })
    }
}

#[test]
fn on_an_original_an_input_is_lost_unfinished_or_without_output_by_what_clients_read() {
    let ordered = || {
        let mut run = Run::on_original();
        run.send("shop-0", "orders").confirm("shop-0");
        run
    };
    ordered().assert_signatures(&["flow/lost/orders/invoices"]);
    ordered().consume("orders", false).drain("orders").assert_signatures(&["flow/unfinished/orders/invoices"]);
    ordered()
        .consume("orders", false)
        .send("billing-0", "invoices")
        .assert_signatures(&["flow/missing/orders/invoices"]);
    ordered().consume("orders", false).send("billing-0", "invoices").drain("invoices").assert_signatures(&[]);
}

#[test]
fn on_an_original_an_output_is_a_duplicate_only_if_two_copies_were_sent_and_read() {
    let sent = |times: usize| {
        let mut run = Run::on_original();
        run.send("shop-0", "orders").confirm("shop-0").consume("orders", false);
        (0..times).for_each(|_| _ = run.send("billing-0", "invoices"));
        run
    };
    let duplicate = ["flow/duplicate/orders/invoices"];
    sent(2).drain("invoices").assert_signatures(&[]);
    sent(2).drain("invoices").drain("invoices").assert_signatures(&duplicate);
    sent(2).consume("invoices", false).consume("invoices", true).assert_signatures(&[]);
    sent(2).consume("invoices", false).consume("invoices", false).assert_signatures(&duplicate);
    sent(1).consume("invoices", false).consume("invoices", false).assert_signatures(&[]);
}
