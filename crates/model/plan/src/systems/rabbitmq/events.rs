//! The kinds of protocol event of RabbitMQ, and the faults that cause them.

use crate::plan::events::{Cause, EventForm, Role, count_if, event};
use crate::systems::queue::events as shared;
use crate::tables::queue::DEAD_LETTER_EXCHANGE;
use crate::values::random::Stream;
use crate::{Duration, Plan, Queue, QueueType, Selector};

/// The leader of a Raft group falls silent.
pub const ELECTION: Cause = Cause::Failover(draw_raft_leader);
/// A broker falls silent until the net tick.
const DISCONNECTION: Cause = Cause::Failover(|plan, stream| (stream.broker(plan), super::net_ticktime(plan)));
/// The leader of a Raft group shuts down, and its peers elect the next one at once.
pub const HANDOVER: Cause = Cause::Shutdown(draw_raft_leader);
/// The broker of a queue without Raft starts again.
const HOME_RESTART: Cause = Cause::AnyOf(&[Cause::Restart(draw_home), Cause::Shutdown(draw_home)]);
/// A queue with an owner ends with the owner's connection or with its broker.
pub const OWNER_RECONNECTION: Cause = Cause::AnyOf(&[Cause::Restart(draw_owner), Cause::Restart(draw_home)]);

#[rustfmt::skip] // one row per line
pub(super) static EVENTS: &[EventForm] = &[
    shared::ENQUEUE,
    shared::CONFIRM,
    shared::ASSIGN,
    shared::SETTLE,
    shared::REMOVE,
    shared::dead_letter(|plan| shared::count_dead_letters(plan, |queue| queue.text(DEAD_LETTER_EXCHANGE).is_some())),
    shared::SUBSCRIBE,
    shared::UNSUBSCRIBE,
    event("apply", Role::Broker, Cause::Traffic, |plan| count_if(has_quorum_queue(plan), shared::count_published(plan)), "A Raft member applied a committed entry."),
    event("suspect", Role::Broker, ELECTION, count_peers, "The failure detector of Raft began to suspect a node."),
    event("pre-vote", Role::Broker, ELECTION, count_groups, "A Raft member began a pre-vote."),
    event("candidate", Role::Broker, ELECTION, count_groups, "A Raft member began an election."),
    event("leader", Role::Broker, ELECTION, count_groups, "A Raft member became the leader."),
    event("node-down", Role::Broker, DISCONNECTION, count_peers, "A broker's connection to another ended."),
    event("node-up", Role::Broker, Cause::AnyOf(&[DISCONNECTION, HANDOVER]), count_peers, "A broker connected to another."),
    event("recover", Role::Broker, HOME_RESTART, |plan| queues_without_raft(plan).len() as u64, "A broker loaded a classic queue from its disk, or promoted its mirror."),
    event("declare", Role::Broker, OWNER_RECONNECTION, count_owned, "A queue was added to the metadata."),
    event("delete", Role::Broker, OWNER_RECONNECTION, count_owned, "A queue was removed from the metadata."),
];

/// Whether the plan has a quorum queue.
pub fn has_quorum_queue(plan: &Plan) -> bool {
    plan.queueing().queues.iter().any(|queue| queue.queue_type == QueueType::Quorum)
}

fn queues_without_raft(plan: &Plan) -> Vec<&Queue> {
    plan.queueing().queues.iter().filter(|queue| queue.queue_type != QueueType::Quorum).collect()
}

/// The leaders of the quorum queues and of the metadata store.
fn raft_leaders(plan: &Plan) -> Vec<Selector> {
    let queues = plan.queueing().queues.iter().filter(|queue| queue.queue_type == QueueType::Quorum);
    let metadata = (!plan.queueing().is_rabbitmq_3()).then_some(Selector::MetadataLeader);
    queues.map(|queue| Selector::QueueLeader(queue.name.clone())).chain(metadata).collect()
}

/// Groups with one leader elect together. An election needs three members.
pub fn count_groups(plan: &Plan) -> u64 {
    count_if(plan.machines().brokers > 2, raft_leaders(plan).len().min(3) as u64)
}

fn count_peers(plan: &Plan) -> u64 {
    u64::from(plan.machines().brokers.saturating_sub(1))
}

/// The number of events of queues with an owner in one round; 0 if the plan has no such queue.
pub fn count_owned(plan: &Plan) -> u64 {
    count_if(
        plan.queueing().queues.iter().any(|it| it.owner.is_some() && (it.exclusive || it.auto_delete || !it.durable)),
        1,
    )
}

fn draw_raft_leader(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    let leaders = raft_leaders(plan);
    let node = if leaders.is_empty() { stream.broker(plan) } else { stream.pick(&leaders).clone() };
    (node, super::election_time(plan))
}

/// The others notice the end of a process at once.
fn draw_home(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    match queues_without_raft(plan).as_slice() {
        [] => (stream.broker(plan), Duration::ZERO),
        queues => (Selector::QueueLeader(stream.pick(queues).name.clone()), Duration::ZERO),
    }
}

fn draw_owner(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    let owners: Vec<&String> = plan.queueing().queues.iter().filter_map(|queue| queue.owner.as_ref()).collect();
    if owners.is_empty() {
        draw_home(plan, stream)
    } else {
        (shared::any_of(stream.pick(owners.as_slice()).as_str()), Duration::ZERO)
    }
}
