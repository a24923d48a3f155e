use trace::EventKind as K;
use trace::{
    BrokerList, DeadLetter, Detector, Event, EventId, Name, Phase, PublishFailure, QueueType, QuorumRole,
    RemovalReason, StopReason, Text,
};

use crate::fold::ClusterState;
use crate::fold::queue::QueueState;
use crate::tests::began;
use crate::{DigestBuilder, describe, difference};

const SECOND: u64 = 1_000_000_000;

/// Three brokers with the queue `mail`, led by the first. Events are one second apart.
struct TestRun {
    state: ClusterState,
    digest: DigestBuilder,
}

fn mail() -> Name {
    Name::new("mail")
}

impl TestRun {
    fn new(queue_type: QueueType) -> TestRun {
        let mut run =
            TestRun { state: ClusterState::default(), digest: DigestBuilder::new("title".into(), Vec::new()) };
        for node in ["broker-1", "broker-2", "broker-3"] {
            run.emit(node, K::NodeStarted { incarnation: 0 });
        }
        let members = BrokerList::new([1, 2, 3]);
        run.emit("broker-1", K::QueueDeclared { queue: mail(), queue_type, durable: true, members, index: 5 });
        run.lead("broker-1", u64::from(queue_type == QueueType::Quorum));
        run.emit("world", K::PhaseBegan { phase: Phase::Chaos });
        run
    }

    fn emit(&mut self, node: &str, kind: K) -> &mut TestRun {
        let id = EventId(self.state.last.0 + 1);
        let event = Event { id, at: id.0 * SECOND, node: Name::new(node), cause: EventId::ROOT, kind };
        assert!(!describe(plan::System::RabbitMq, &event.kind).contains('{'), "the event has a description of its own");
        self.state.apply(&event);
        self.digest.observe(&event, &self.state);
        self
    }

    fn lead(&mut self, node: &str, term: u64) -> &mut TestRun {
        self.emit(node, K::QueueLeaderStarted { queue: mail(), term })
    }

    fn enqueue(&mut self, node: &str, entry: u64, change: u64) -> &mut TestRun {
        self.emit(node, K::MessageEnqueued { queue: mail(), entry, message: entry, change })
    }

    fn reject(&mut self, node: &str, entry: u64, change: u64) -> &mut TestRun {
        let (reason, dead_letter) = (RemovalReason::Rejected, DeadLetter::AtLeastOnce);
        self.emit(node, K::MessageRemoved { queue: mail(), entry, message: entry, reason, dead_letter, change })
    }

    fn mail(&self) -> &QueueState {
        self.state.queue("mail").expect("the queue exists")
    }
}

#[test]
fn a_change_that_a_new_leader_reports_again_counts_once() {
    let mut run = TestRun::new(QueueType::Quorum);
    for leader in ["broker-1", "broker-2"] {
        run.enqueue(leader, 1, 1).enqueue(leader, 2, 2).enqueue(leader, 3, 3).reject(leader, 1, 4);
        run.emit(leader, K::MessageAssigned { queue: mail(), entry: 2, message: 2, consumer: 1, change: 5 });
    }
    let queue = run.mail();
    assert_eq!((queue.ready(), queue.unacked(), queue.held(), queue.dead_letters, queue.depth()), (1, 1, 1, 1, 2));
}

#[test]
fn each_side_of_a_split_brain_has_its_own_copy() {
    let mut run = TestRun::new(QueueType::Mirrored);
    run.enqueue("broker-1", 1, 0).lead("broker-2", 0);
    run.emit("broker-2", K::QueueRecovered { queue: mail(), entries: [(1, 1)].into() });
    run.enqueue("broker-1", 2, 0).enqueue("broker-1", 3, 0);
    assert_eq!((run.mail().ready(), run.state.is_queue_in_sync(run.mail(), run.state.at)), (1, false));
    run.emit("broker-2", K::QueueLeaderStopped { queue: mail() });
    assert_eq!((run.mail().leader, run.mail().ready()), (Some(Name::new("broker-1")), 3));
}

#[test]
fn a_queue_is_leaderless_while_only_a_deposed_leader_serves_it() {
    let mut run = TestRun::new(QueueType::Quorum);
    let before = run.lead("broker-2", 2).state.clone();
    run.emit("broker-2", K::NodeStopped { reason: StopReason::Crash });
    assert_eq!((run.mail().leader, run.mail().leaderless_for(run.state.at + SECOND)), (None, SECOND));
    assert_eq!(run.state.obstacle_of_queue(mail()).unwrap().words, "queue mail has no leader: broker-2 is down");
    assert_eq!(difference(&before, &run.state).iter().map(|it| it.field).collect::<Vec<_>>(), ["process", "leader"]);
    assert_eq!(run.lead("broker-3", 3).mail().leaderless_since, None);
}

#[test]
fn a_member_is_out_of_sync_once_it_lacks_an_entry_that_is_a_second_old() {
    let mut run = TestRun::new(QueueType::Quorum);
    let applied = |index| K::RaftApplied { name: mail(), group: 5, index, term: 1, hash: 0 };
    run.emit("broker-1", applied(1))
        .emit("broker-2", applied(1))
        .emit("broker-3", applied(1))
        .emit("broker-1", applied(2));
    let is_in_sync = |delay| run.state.is_queue_in_sync(run.mail(), run.state.at + delay);
    assert_eq!((is_in_sync(SECOND / 2), is_in_sync(SECOND)), (true, false));
}

#[test]
fn a_queue_is_blocked_while_a_message_that_is_routed_to_it_waits_for_a_confirm() {
    let (mut run, exchange) = (TestRun::new(QueueType::Quorum), Name::new("amq.topic"));
    let (destination, routing_key) = (mail(), Name::new("order.*"));
    run.emit(
        "broker-1",
        K::BindingChanged { exchange, destination, to_exchange: false, routing_key, exists: true, index: 6 },
    );
    for (message, key) in [(1, "other"), (2, "order.eu")] {
        let (routing_key, text) = (Name::new(key), Text(None));
        run.emit("shop-0", K::MessagePublished { message, sequence: message, exchange, routing_key, attempt: 0, text });
    }
    run.emit("shop-0", K::PublishFailed { message: 2, reason: PublishFailure::Nacked, will_retry: true });
    assert_eq!((run.mail().blocked_for(run.state.at), run.mail().failed), (SECOND, 1));
    run.emit("shop-0", K::MessageConfirmed { message: 2 });
    assert_eq!((run.mail().blocked_for(run.state.at), run.mail().confirmed), (0, 1));
}

#[test]
fn the_digest_is_the_same_whichever_broker_wins_the_election() {
    for winner in ["broker-2", "broker-3"] {
        let mut run = TestRun::new(QueueType::Quorum);
        run.emit("world", began("cut", "isolate", "broker-1")).lead(winner, 2);
        let (name, role) = (Name::new("khepri"), QuorumRole::Leader);
        run.emit(winner, K::RaftRoleChanged { name, group: 0, role, term: 2, last_index: 0, last_term: 0 });
        for node in ["broker-2", "broker-3"] {
            run.emit(
                node,
                K::PeerStatusChanged { peer: Name::new("broker-1"), detector: Detector::NetTick, reachable: false },
            );
        }
        run.reject(winner, 1, 1)
            .emit("shop-0", K::PublishFailed { message: 1, reason: PublishFailure::Nacked, will_retry: true });
        let digest = run.digest.finish(Vec::new(), &run.state);
        let expected = [
            "title",
            "#1 isolate broker-1 (leads mail)",
            "   declared down (net tick or reset): broker-1 <-> broker-2, broker-3",
            "   metadata store  has a leader",
            "   mail  is led by another broker",
            "   mail  messages dead-lettered: rejected",
            "   shop-0  publishes nacked",
        ];
        assert_eq!(digest.render(false).lines().collect::<Vec<_>>(), expected);
        assert!(digest.render(true).contains(&format!("mail  leader broker-1 -> {winner}")));
    }
}
