use plan::System;
use trace::EventKind as K;
use trace::{BrokerList, Event, EventId, Name, Phase, QueueType, StopReason};

use crate::causes::Causes;
use crate::fold::ClusterState;
use crate::tests::{began, events_of, ids};
use crate::{DigestBuilder, describe};

/// Two brokers and their store. The first broker is the primary, and has the queue `mail`. Events are two seconds apart.
struct TestRun {
    state: ClusterState,
    digest: DigestBuilder,
}

fn lock(holder: &str, held: bool, reason: &str) -> K {
    K::StoreLockChanged { holder: Name::new(holder), held, reason: Name::new(reason) }
}

impl TestRun {
    fn new() -> TestRun {
        let mut run =
            TestRun { state: ClusterState::default(), digest: DigestBuilder::new("title".into(), Vec::new()) };
        for node in ["store-1", "broker-1", "broker-2"] {
            run.emit(node, K::NodeStarted { incarnation: 0 });
        }
        run.take_over("broker-1").open("broker-1", "mail", true, 0);
        run.emit("world", K::PhaseBegan { phase: Phase::Chaos });
        run
    }

    fn emit(&mut self, node: &str, kind: K) -> &mut TestRun {
        let text = describe(System::ActiveMq, &kind);
        assert!(!["declared", "shared", "exchange"].iter().any(|word| text.contains(word)), "{text}");
        let id = EventId(self.state.last.0 + 1);
        let event = Event { id, at: id.0 * 2_000_000_000, node: Name::new(node), cause: EventId::ROOT, kind };
        self.state.apply(&event);
        self.digest.observe(&event, &self.state);
        self
    }

    fn take_over(&mut self, broker: &str) -> &mut TestRun {
        self.emit("store-1", lock(broker, true, "acquired")).emit(broker, K::PrimaryChanged { is_primary: true })
    }

    fn open(&mut self, broker: &str, queue: &str, durable: bool, messages: u64) -> &mut TestRun {
        let (queue, queue_type, members) = (Name::new(queue), QueueType::Shared, BrokerList::new([1, 2]));
        self.emit(broker, K::QueueDeclared { queue, queue_type, durable, members, index: 0 });
        self.emit(broker, K::QueueRecovered { queue, entries: (0..messages).map(|it| (it, it)).collect() });
        self.emit(broker, K::QueueLeaderStarted { queue, term: 0 })
    }

    fn obstacle(&self) -> String {
        self.state.obstacle_of_primary().map(|it| it.words).unwrap_or_default()
    }
}

#[test]
fn a_new_primary_has_only_the_queues_that_it_recovers() {
    let mut run = TestRun::new();
    run.open("broker-1", "empty", true, 0).open("broker-1", "screen-0:news", false, 0);
    assert_eq!((run.state.standbys(), run.state.is_store_in_sync()), (vec![Name::new("broker-2")], true));
    run.emit("broker-1", K::NodeStopped { reason: StopReason::PowerLoss });
    assert!(run.state.queue("screen-0:news").is_none());
    assert_eq!(run.obstacle(), "there is no primary: broker-1 is down, and still holds the store's lock");
    run.emit("store-1", lock("broker-1", false, "lease-expired"))
        .take_over("broker-2")
        .open("broker-2", "mail", true, 3);
    let mail = run.state.queue("mail").expect("the queue is recovered");
    assert_eq!((mail.leader, mail.depth(), run.obstacle()), (run.state.primary(), 3, String::new()));
    assert!(run.state.queue("empty").is_none());
}

#[test]
fn a_primary_that_lost_the_lock_changes_only_its_own_copies_and_the_digest_tells_its_story() {
    let mut run = TestRun::new();
    run.open("broker-1", "screen-0:news", false, 0).emit("world", began("cut", "isolate", "broker-1"));
    run.emit("store-1", lock("broker-1", false, "lease-expired")).take_over("broker-2");
    run.open("broker-2", "screen-0:news", false, 0);
    assert!(run.state.standbys().is_empty() && !run.state.is_store_in_sync());
    let (queue, reason) = (Name::new("screen-0:news"), Name::new("auto-delete"));
    run.emit("broker-1", K::QueueDeleted { queue, reason, index: 0 })
        .emit("broker-1", K::PrimaryChanged { is_primary: false });
    assert_eq!(run.state.queue("screen-0:news").and_then(|it| it.leader), Some(Name::new("broker-2")));
    let digest = run.digest.finish(Vec::new(), &run.state).render(false);
    let expected = [
        "title",
        "#1 isolate broker-1 (primary)",
        "   another broker is the primary",
        "   the store took its lock back from broker-1: the lease expired",
        "   broker-1 still acts as the primary, without the lock",
        "   broker-1 found its lock lost, and is a standby again",
        "   screen-0:news  deleted: it is not durable, and its consumer is gone",
    ];
    assert_eq!(digest.lines().collect::<Vec<_>>(), expected);
}

#[test]
fn a_change_of_primary_is_traced_to_the_release_of_the_lock() {
    let events = events_of(&[
        ("store-1", 0, lock("broker-1", true, "acquired")),
        ("world", 0, began("cut", "isolate", "broker-1")),
        ("world", 0, began("other", "crash", "shop-0")),
        ("store-1", 0, lock("broker-1", false, "lease-expired")),
        ("store-1", 0, lock("broker-2", true, "acquired")),
        ("broker-2", 5, K::PrimaryChanged { is_primary: true }),
    ]);
    assert_eq!(ids(&Causes::new(&events).why(EventId(6))), [6, 5, 4]);
}
