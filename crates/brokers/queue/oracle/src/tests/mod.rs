//! Builds the events of small runs on a queue broker, and judges them.

mod activemq;
mod brokers;
mod clients;
mod liveness;
mod losses;
mod managed;
mod preconditions;
mod programs;
mod recovery;
mod tally;

use judge::{ClusterJudge, Context, EndOfRun, Finding, ViolationDraft, Visibility};
use plan::{Plan, System};
use scenario::Scenario;
use trace::EventKind as K;
use trace::{
    BrokerList, DeadLetter, DrainOutcome, Event, EventId, Name, Phase, PublishFailure, QueueType, RemovalReason,
    Settlement, StopReason, Text,
};

use crate::QueueJudge;

const SCENARIO: &str = r#"
schema = 1
name = "queues"
intent = "Messages."
[cluster]
system = "rabbitmq"
brokers = 3
[[queue]]
name = "dead"
[[queue]]
name = "mail"
#queue
[[producer]]
name = "shop"
rate = "1/h"   # the tests publish single messages, and the producer must not count as silent
value = "10B"
#producer
[[consumer]]
name = "mailer"
count = 2
queues = ["mail"]
#consumer
"#;

/// The arguments that send a queue's dead letters to the queue `dead`.
const TO_DEAD: &str = r#"x-dead-letter-exchange = "", x-dead-letter-routing-key = "dead""#;

/// Asserts that `expect.allow` accepts a signature that an oracle reports in a test.
pub(crate) fn assert_is_listed(oracle: &str, draft: &ViolationDraft) {
    let signature = format!("{oracle}/{}", draft.kind);
    assert!(
        System::RabbitMq.signatures().contains(&signature),
        "add `{signature}` to plan/src/systems/queue/signatures.rs"
    );
}

/// A run in which `shop-0` publishes, and `mailer-0` consumes `mail` as consumer 1. A message's id is its number.
struct TestRun {
    plan: Plan,
    context: Context,
    events: Vec<Event>,
    now: u64,
    /// The queue of the following steps.
    queue: Name,
}

impl TestRun {
    fn new() -> TestRun {
        TestRun::with("", "", "")
    }

    /// Adds lines to the tables of `mail`, the producer and the consumer.
    fn with(queue: &str, producer: &str, consumer: &str) -> TestRun {
        let target = if producer.contains("exchange") { "" } else { "queue = \"mail\"\n" };
        let text = SCENARIO.replace("#queue", queue).replace("#consumer", consumer);
        let text = text.replace("#producer", &format!("{target}{producer}"));
        let scenario =
            Scenario::parse("queues.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
        let plan = scenario.resolve(1, None).expect("the scenario resolves");
        let context = Context::for_queues(&plan, Visibility::All);
        let mut run = TestRun { plan, context, events: Vec::new(), now: 0, queue: Name::new("mail") };
        for node in ["broker-1", "broker-2", "broker-3", "shop-0", "mailer-0"] {
            run.emit(node, K::NodeStarted { incarnation: 0 });
        }
        for (spec, index) in run.plan.queueing().queues.clone().iter().zip(1..) {
            let (queue_type, members, term) = match spec.queue_type {
                plan::QueueType::Quorum => (QueueType::Quorum, BrokerList::new([1, 2, 3]), 1),
                _ => (QueueType::Classic, BrokerList::new([1]), 0),
            };
            let queue = Name::new(&spec.name);
            run.emit("broker-1", K::QueueDeclared { queue, queue_type, durable: spec.durable, members, index });
            run.emit("broker-1", K::QueueLeaderStarted { queue, term });
        }
        run.subscribe("mailer-0", 1);
        run
    }

    fn emit(&mut self, node: &str, kind: K) -> &mut TestRun {
        self.now += 1_000;
        let id = EventId(self.events.len() as u64 + 1);
        self.events.push(Event { id, at: self.now, node: Name::new(node), cause: EventId::ROOT, kind });
        self
    }

    fn use_version_3(&mut self) -> &mut TestRun {
        self.plan.queueing_mut().unwrap().version = "3.10".into();
        self.context = Context::for_queues(&self.plan, Visibility::All);
        self
    }

    fn wait(&mut self, seconds: u64) -> &mut TestRun {
        self.now += seconds * 1_000_000_000;
        self
    }

    fn in_queue(&mut self, queue: &str) -> &mut TestRun {
        self.queue = Name::new(queue);
        self
    }

    /// Names the oracle in `expect.violation`.
    fn request(&mut self, slug: &str) -> &mut TestRun {
        self.context.expected.insert(slug.into());
        self
    }

    /// Names the oracle in `expect.always`.
    fn name(&mut self, slug: &str) -> &mut TestRun {
        self.context.named.insert(slug.into());
        self
    }

    /// Keeps only the events that a run on a real broker has.
    fn hide_brokers(&mut self) -> &mut TestRun {
        self.events.retain(|event| !matches!(event.kind, trace::queue_broker_events!()));
        self.context = Context::for_queues(&self.plan, Visibility::Clients);
        self
    }

    fn subscribe(&mut self, client: &str, consumer: u64) -> &mut TestRun {
        let (queue, prefetch) = (self.queue, 2);
        self.emit(
            "broker-2",
            K::ConsumerAdded { queue, consumer, client: Name::new(client), prefetch, auto_ack: false },
        );
        self.emit(client, K::SubscriptionStarted { queue, broker: Name::new("broker-2") })
    }

    fn fault(&mut self, kind: &str, target: &str) -> &mut TestRun {
        self.emit(
            "world",
            K::FaultBegan {
                fault: Name::new(kind),
                kind: Name::new(kind),
                target: trace::FaultTarget::parse(Name::new(kind), Name::new(target)),
            },
        )
    }

    fn crash(&mut self, node: &str) -> &mut TestRun {
        self.emit(node, K::NodeStopped { reason: StopReason::Crash })
    }

    fn publish(&mut self, message: u64) -> &mut TestRun {
        let publisher = &self.plan.producers[0].publisher.as_ref().unwrap();
        let k = plan::Producer { key: "{k}".into(), ..self.plan.producers[0].clone() }.render(1, 0, message).key;
        let routing_key = Name::new(&publisher.routing_key.replace("{k}", &k));
        let (exchange, text) = (Name::new(&publisher.exchange), Text(None));
        self.emit("shop-0", K::MessagePublished { message, sequence: message, exchange, routing_key, attempt: 0, text })
    }

    fn confirm(&mut self, message: u64) -> &mut TestRun {
        self.emit("shop-0", K::MessageConfirmed { message })
    }

    fn fail(&mut self, message: u64, reason: PublishFailure, will_retry: bool) -> &mut TestRun {
        self.emit("shop-0", K::PublishFailed { message, reason, will_retry })
    }

    fn enqueue(&mut self, message: u64) -> &mut TestRun {
        self.emit("broker-1", K::MessageEnqueued { queue: self.queue, entry: message, message, change: 0 })
    }

    /// Publishes, enqueues and confirms.
    fn store(&mut self, message: u64) -> &mut TestRun {
        self.publish(message).enqueue(message).confirm(message)
    }

    fn assign(&mut self, message: u64, consumer: u64) -> &mut TestRun {
        self.emit("broker-1", K::MessageAssigned { queue: self.queue, entry: message, message, consumer, change: 0 })
    }

    fn requeue(&mut self, message: u64) -> &mut TestRun {
        let (queue, by_consumer) = (self.queue, false);
        self.emit("broker-1", K::MessageRequeued { queue, entry: message, message, by_consumer, change: 0 })
    }

    fn remove(&mut self, message: u64, reason: RemovalReason, dead_letter: DeadLetter) -> &mut TestRun {
        let queue = self.queue;
        self.emit("broker-1", K::MessageRemoved { queue, entry: message, message, reason, dead_letter, change: 0 })
    }

    fn receive(&mut self, client: &str, message: u64, redelivered: bool) -> &mut TestRun {
        let (queue, delivery_tag) = (self.queue, message);
        let is_receipt = |kind: &K| matches!(kind, K::MessageReceived { message: it, .. } if *it == message);
        let earlier = self.events.iter().filter(|event| is_receipt(&event.kind)).count() as u32;
        let delivery_count = if redelivered { earlier } else { 0 };
        self.emit(client, K::MessageReceived { queue, message, delivery_tag, redelivered, delivery_count, deaths: 0 })
    }

    /// Assigns the message to `mailer-0`, which receives it.
    fn deliver(&mut self, message: u64, redelivered: bool) -> &mut TestRun {
        self.assign(message, 1).receive("mailer-0", message, redelivered)
    }

    fn process(&mut self, message: u64) -> &mut TestRun {
        self.emit(
            "mailer-0",
            K::MessageProcessed { queue: self.queue, message, delivery_tag: message, succeeded: true },
        )
    }

    fn settle(&mut self, message: u64, outcome: Settlement) -> &mut TestRun {
        self.emit("mailer-0", K::MessageSettled { queue: self.queue, message, delivery_tag: message, outcome })
    }

    /// Delivers, processes, acknowledges and removes.
    fn consume(&mut self, message: u64, redelivered: bool) -> &mut TestRun {
        self.deliver(message, redelivered).process(message).settle(message, Settlement::Ack);
        self.remove(message, RemovalReason::Acked, DeadLetter::No)
    }

    fn phase(&mut self, phase: Phase) -> &mut TestRun {
        self.emit("world", K::PhaseBegan { phase })
    }

    /// Ends the run a minute later. The final read finds these messages.
    fn drain(&mut self, found: &[(&str, u64)]) -> &mut TestRun {
        self.drain_with(found, DrainOutcome::Complete)
    }

    /// Like [`TestRun::drain`], with this outcome for `mail`.
    fn drain_with(&mut self, found: &[(&str, u64)], of_mail: DrainOutcome) -> &mut TestRun {
        self.wait(60).phase(Phase::Verify);
        for (queue, message) in found {
            self.emit("auditor", K::MessageDrained { queue: Name::new(queue), message: *message });
        }
        for spec in self.plan.queueing().queues.clone() {
            let outcome = if spec.name == "mail" { of_mail } else { DrainOutcome::Complete };
            self.emit("auditor", K::QueueDrained { queue: Name::new(&spec.name), outcome });
        }
        self
    }

    fn judge(&self, slugs: &[&str]) -> (QueueJudge, Vec<Finding>) {
        let (mut judge, mut findings) = (QueueJudge::new(self.context.clone(), slugs), Vec::new());
        self.events.iter().for_each(|event| judge.observe(event, &mut findings));
        let last_event = self.events.last().expect("a run has events").id;
        judge.finish(&EndOfRun { now: self.now, last_event, ..EndOfRun::default() }, &mut findings);
        (judge, findings)
    }

    /// Asserts that the signature's oracle reports this signature and no other.
    #[track_caller]
    fn assert_fires(&mut self, signature: &str) -> &mut TestRun {
        let (_, findings) = self.judge(&[signature.split('/').next().expect("a slug")]);
        assert_eq!(findings.iter().map(|it| &it.signature).collect::<Vec<_>>(), [signature], "{findings:#?}");
        self
    }

    /// Asserts that the oracle makes a check and finds no violation.
    #[track_caller]
    fn assert_passes(&mut self, slug: &str) -> &mut TestRun {
        let (judge, findings) = self.judge(&[slug]);
        assert_eq!(findings, []);
        assert!(judge.report()[0].facts > 0, "the oracle made no check");
        self
    }
}
