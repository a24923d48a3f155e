//! Turns the changes in the brokers' status into events, so that selectors and conditions work as with built-in brokers.
//!
//! [`super::observable`] lists the checks that these events support.

use plan::{Plan, Queue, STORE_NODE};
use sorted::Map;
use trace::{BrokerList, EventKind, Name, QueueType};

use super::status::{Role, Status};
use crate::queue::needs_depth;

/// The state that the recorded events describe.
pub struct Observer {
    brokers: BrokerList,
    queues: Vec<Queue>,
    records_depth: bool,
    previous: Map<Name, Status>,
}

impl Observer {
    /// An observer that has seen no broker.
    pub fn new(plan: &Plan) -> Observer {
        Observer {
            brokers: BrokerList::new(1..=plan.machines().brokers as i32),
            queues: plan.queueing().queues.clone(),
            records_depth: needs_depth(plan),
            previous: Map::new(),
        }
    }

    /// The events, each with its node, that lead from a broker's previous status to this one. `None` is a broker that has
    /// stopped or is still starting.
    pub fn on_status(&mut self, broker: Name, status: Option<Status>) -> Vec<(Name, EventKind)> {
        let lock = |held, reason| {
            (Name::new(STORE_NODE), EventKind::StoreLockChanged { holder: broker, held, reason: Name::new(reason) })
        };
        let (mut events, mut before) = (Vec::new(), self.previous.remove(&broker));
        let ended = before.take_if(|before| status.as_ref().is_none_or(|now| now.process != before.process));
        events.extend(ended.filter(Status::has_lock).map(|_| lock(false, "released")));
        let Some(now) = status else { return events };
        if now.has_lock() && !before.as_ref().is_some_and(Status::has_lock) {
            events.push(lock(true, "acquired"));
        }
        if now.role != Role::Recovering && before.as_ref().is_none_or(|before| before.role != now.role) {
            // For a standby, this marks the end of the broker's start.
            events.push((broker, EventKind::PrimaryChanged { is_primary: now.is_primary() }));
        }
        if now.is_primary() {
            let before = before.as_ref().filter(|before| before.is_primary());
            let of_queues = self.queues.iter().flat_map(|queue| self.queue_events(queue, before, &now));
            events.extend(of_queues.map(|kind| (broker, kind)));
        }
        self.previous.insert(broker, now);
        events
    }

    /// A new primary serves all queues of the plan, since it creates a queue at its first use.
    fn queue_events(&self, planned: &Queue, before: Option<&Status>, now: &Status) -> Vec<EventKind> {
        let (queue, mut events) = (Name::new(&planned.name), Vec::new());
        if before.is_none() {
            let (queue_type, durable, members) = (QueueType::Shared, planned.durable, self.brokers);
            events.push(EventKind::QueueDeclared { queue, queue_type, durable, members, index: 0 });
            events.push(EventKind::QueueLeaderStarted { queue, term: 0 });
        }
        // A broker reports only the number of its messages, and this is the one event that sets a queue's depth.
        let depth = |status: &Status| status.depths.get(&planned.name).copied().unwrap_or(0);
        if self.records_depth && before.map(depth) != Some(depth(now)) {
            events.push(EventKind::QueueRecovered { queue, entries: vec![(0, 0); depth(now)].into() });
        }
        events
    }
}
