//! Finds the periods in which publishers waited for confirms, and consumers for messages.

use std::collections::BTreeMap;

use plan::Plan;
use state::{ClusterState, OUTAGE_THRESHOLD_NS, QueueState};
use trace::{Event, EventKind, Name, Partition, Phase};

use super::conditions::is_unavailable;
use super::queue_of;
use crate::model::{Awaited, Wait, service_of};

/// The waits of all services.
#[derive(Default)]
pub struct Waits {
    /// The end of each wait, by service, start, queue and kind. Times are in ns.
    ends: BTreeMap<(Name, u64, Name, Awaited), u64>,
    /// By queue and service.
    readers: BTreeMap<Name, BTreeMap<Name, Reader>>,
    /// Whether a publisher sends without confirms. Its messages wait in front of an unavailable queue unnoticed.
    has_unconfirmed_publisher: bool,
}

/// One service's consumption of one queue.
#[derive(Default)]
struct Reader {
    /// The number of deliveries that each node has received and not yet worked on.
    unprocessed: BTreeMap<Name, u64>,
    /// The time since which the service has been idle, although messages are ready or on their way to the queue.
    since: Option<u64>,
}

impl Waits {
    /// Notes the outages of a publisher that `event` may end.
    pub fn push_before(&mut self, event: &Event, before: &ClusterState) {
        use EventKind as K;
        let may_end_outage = matches!(
            event.kind,
            K::MessagePublished { .. }
                | K::MessageConfirmed { .. }
                | K::MessageSentUnconfirmed { .. }
                | K::NodeStopped { .. }
        );
        let Some(service) = may_end_outage.then(|| service_of(event.node)).flatten() else { return };
        for (name, queue) in &before.queueing.queues {
            if let Some((from, to)) = queue.blocked.get(&event.node).and_then(|it| it.outage(event.at)) {
                self.ends.insert((service, from, *name, Awaited::Confirm), to);
            }
        }
    }

    /// Updates the readers. `state` must already include `event`.
    pub fn push(&mut self, event: &Event, state: &ClusterState, plan: Option<&Plan>) {
        let node = event.node;
        match event.kind {
            EventKind::SubscriptionStarted { queue, .. } | EventKind::SubscriptionEnded { queue, .. } => {
                self.count(queue, node, |_| 0);
            }
            EventKind::MessageReceived { queue, .. } => self.count(queue, node, |count| count + 1),
            EventKind::MessageProcessed { queue, .. } => self.count(queue, node, |count| count.saturating_sub(1)),
            EventKind::NodeStopped { .. } => {
                for reader in self.readers.values_mut().flat_map(BTreeMap::values_mut) {
                    reader.unprocessed.remove(&node);
                }
            }
            EventKind::MessageSentUnconfirmed { .. } => self.has_unconfirmed_publisher = true,
            EventKind::RaftApplied { .. } | EventKind::StoreWritten { .. } => return,
            EventKind::PhaseBegan { .. } | trace::queue_events!() => {}
            _ => return,
        }
        self.update_readers(queue_of(&event.kind), state, plan);
    }

    fn count(&mut self, queue: Name, node: Name, change: fn(u64) -> u64) {
        let Some(service) = service_of(node) else { return };
        let reader = self.readers.entry(queue).or_default().entry(service).or_default();
        let count = reader.unprocessed.entry(node).or_default();
        *count = change(*count);
    }

    /// Starts and ends the waits for one queue, or for all.
    fn update_readers(&mut self, only: Option<Name>, state: &ClusterState, plan: Option<&Plan>) {
        let is_running = !matches!(state.phase, Some((Phase::Verify, _)));
        for (queue, readers) in self.readers.iter_mut().filter(|(queue, _)| only.is_none_or(|only| only == **queue)) {
            let is_unreachable = || self.has_unconfirmed_publisher && is_unavailable(plan, state, *queue);
            let is_due =
                is_running && (state.queueing.queues.get(queue).is_some_and(has_due_messages) || is_unreachable());
            for (service, reader) in readers {
                if is_due && reader.unprocessed.values().all(|count| *count == 0) {
                    reader.since.get_or_insert(state.at);
                } else if let Some(from) = reader.since.take().filter(|from| is_noticeable(*from, state.at)) {
                    self.ends.insert((*service, from, *queue, Awaited::Messages), state.at);
                }
            }
        }
    }

    /// The waits of a service, including those that are open in `last`, the state at the end of the trace.
    /// A publisher's waits are for `response`.
    pub fn of(&self, service: Name, last: &ClusterState, response: Awaited) -> Vec<Wait> {
        let ended = self.ends.iter().filter(|((of, ..), _)| *of == service);
        let mut ends: BTreeMap<_, _> =
            ended.map(|((_, from, queue, awaited), to)| ((*from, *queue, *awaited), *to)).collect();
        for (name, queue) in &last.queueing.queues {
            let publishers = queue.blocked.iter().filter(|(node, _)| service_of(**node) == Some(service));
            let outages = publishers.filter_map(|(_, blocked)| blocked.outage(last.at));
            ends.extend(outages.map(|(from, to)| ((from, *name, Awaited::Confirm), to)));
            let since = self.readers.get(name).and_then(|readers| readers.get(&service)?.since);
            let since = since.filter(|from| is_noticeable(*from, last.at));
            ends.extend(since.map(|from| ((from, *name, Awaited::Messages), last.at)));
        }
        let wait = |((from, topic, awaited), to)| {
            let awaited = if awaited == Awaited::Confirm { response } else { awaited };
            Wait { partition: Partition { topic, index: 0 }, awaited, from, to }
        };
        ends.into_iter().map(wait).collect()
    }
}

fn has_due_messages(queue: &QueueState) -> bool {
    queue.ready() > 0 || queue.blocked.values().any(|publisher| publisher.pending() > 0)
}

fn is_noticeable(from: u64, to: u64) -> bool {
    to.saturating_sub(from) > OUTAGE_THRESHOLD_NS
}
