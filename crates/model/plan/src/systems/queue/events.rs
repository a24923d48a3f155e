//! The parts that the tables of protocol events of all queue brokers share. `sim` recognises the kinds in `queue/event_kinds.rs`.

use crate::plan::events::{Cause, EventForm, Role, count_if, event};
use crate::values::random::Stream;
use crate::{Duration, Plan, Queue, Selector};

/// The number of messages among which a fault at a message's event falls.
const MESSAGES: u64 = 8;

/// A consumer is killed, so that its deliveries return and it subscribes again.
pub const CONSUMER_RESTART: Cause = Cause::Restart(draw_consumer);

/// Draws a node of a consumer, or a broker if there is no consumer. Its broker notices the end of its process at once.
fn draw_consumer(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    match plan.consumers.is_empty() {
        true => (stream.broker(plan), Duration::ZERO),
        false => (any_of(&stream.pick(&plan.consumers).name), Duration::ZERO),
    }
}

/// One random node of a group.
pub fn any_of(group: &str) -> Selector {
    Selector::Any(Box::new(Selector::Group(group.into())))
}

pub(crate) fn count_published(plan: &Plan) -> u64 {
    count_if(!plan.producers.is_empty(), MESSAGES)
}

fn count_consumed(plan: &Plan) -> u64 {
    count_if(!plan.consumers.is_empty(), count_published(plan))
}

/// `has_target` says whether the dead letters of a queue go anywhere.
pub(crate) fn count_dead_letters(plan: &Plan, has_target: fn(&Queue) -> bool) -> u64 {
    let has_failures = plan.consumers.iter().any(|it| it.failures.can_fail());
    count_if(has_failures && plan.queueing().queues.iter().any(has_target), 2)
}

pub(crate) const ENQUEUE: EventForm =
    event("enqueue", Role::Broker, Cause::Traffic, count_published, "A queue accepted a message.");
pub(crate) const CONFIRM: EventForm =
    event("ack", Role::Client, Cause::Traffic, count_published, "A producer learned that the broker has its message.");
pub(crate) const ASSIGN: EventForm =
    event("assign", Role::Broker, Cause::Traffic, count_consumed, "A queue gave a message to a consumer.");
pub(crate) const SETTLE: EventForm = event(
    "settle",
    Role::Client,
    Cause::Traffic,
    count_consumed,
    "A consumer acknowledged, rejected or gave back a message.",
);
pub(crate) const REMOVE: EventForm =
    event("remove", Role::Broker, Cause::Traffic, count_consumed, "A message left its queue, and is no dead letter.");
pub(crate) const SUBSCRIBE: EventForm = event(
    "subscribe",
    Role::Broker,
    CONSUMER_RESTART,
    |plan| count_if(!plan.consumers.is_empty(), 1),
    "A broker added a consumer to a queue.",
);
pub(crate) const UNSUBSCRIBE: EventForm = event(
    "unsubscribe",
    Role::Broker,
    CONSUMER_RESTART,
    |plan| count_if(!plan.consumers.is_empty(), 1),
    "A broker removed a consumer from a queue.",
);

pub(crate) const fn dead_letter(count: fn(&Plan) -> u64) -> EventForm {
    event("dead-letter", Role::Broker, Cause::Traffic, count, "A message left its queue as a dead letter.")
}

/// The time between two messages of the plan's fastest producer.
pub fn message_period(plan: &Plan) -> Duration {
    plan.producers.iter().map(|producer| producer.rate.interval()).min().unwrap_or(Duration::from_secs(1))
}
