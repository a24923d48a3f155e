//! Lists the waits of each service, as crate `state` decides them for the run: a producer's from [`Blocked`], and a reader's from
//! the story's builder.

use std::collections::BTreeMap;

use state::{Blocked, ClusterState, ReadWait};
use trace::{Event, EventKind, Name, Partition};

use super::{Channel, Model, service_of};

/// The reason for a wait.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Awaited {
    /// A producer had records for the partition, and none was acknowledged.
    Acknowledgement,
    /// Records were stored in the partition or on their way to it, and its reader processed none.
    Records,
    /// A publisher had messages for the queue, and none was confirmed.
    Confirm,
    /// Messages were in the queue or on their way to it, and its consumers finished none.
    Messages,
    /// A producer had messages for a queue of ActiveMQ, and the broker accepted none.
    Acceptance,
}

/// A period of more than a second in which a service waited on a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Wait {
    /// The partition that the service waited on. A queue is partition 0 of its name.
    pub partition: Partition,
    /// Whether the service waited for acknowledgements or for records.
    pub awaited: Awaited,
    /// The start, in ns.
    pub from: u64,
    /// The end in ns, or the end of the trace if the wait never ended.
    pub to: u64,
}

impl Wait {
    /// The duration, in ns.
    pub fn lasted(&self) -> u64 {
        self.to.saturating_sub(self.from)
    }
}

/// The end of each outage of a service's producers, by its start and its channel. Times are in ns.
type Ends = BTreeMap<(u64, Channel), u64>;

/// The outages of producers, by service. The state has only those in progress.
#[derive(Default)]
pub(super) struct Outages(BTreeMap<Name, Ends>);

impl Outages {
    /// Notes the outages that `event` may end, from the state before it.
    pub fn push(&mut self, event: &Event, before: &ClusterState) {
        let mut note = |channel: Channel, blocked: &Blocked| {
            if let Some((from, to)) = blocked.outage(event.at)
                && let Some(service) = service_of(event.node)
            {
                self.0.entry(service).or_default().insert((from, channel), to);
            }
        };
        match event.kind {
            EventKind::RecordSent { partition, .. } | EventKind::RecordAcked { partition, .. } => {
                if let Some(counters) = before.clients.get(&event.node).and_then(|it| it.partitions.get(&partition)) {
                    note(Channel::Partition(partition), &counters.blocked);
                }
            }
            EventKind::ProducerFull { .. }
            | EventKind::MessagePublished { .. }
            | EventKind::MessageConfirmed { .. }
            | EventKind::MessageSentUnconfirmed { .. }
            | EventKind::NodeStopped { .. } => {
                writes_of(event.node, before).for_each(|(channel, blocked)| note(channel, blocked));
            }
            _ => {}
        }
    }
}

/// The pending writes of a node to each partition and queue.
fn writes_of(node: Name, state: &ClusterState) -> impl Iterator<Item = (Channel, &Blocked)> {
    let partitions = state.clients.get(&node).into_iter().flat_map(|client| &client.partitions);
    let queues = state.queueing.queues.iter();
    partitions
        .map(|(partition, counters)| (Channel::Partition(*partition), &counters.blocked))
        .chain(queues.filter_map(move |(name, queue)| Some((Channel::Queue(*name), queue.blocked.get(&node)?))))
}

impl Model {
    /// The waits of a service, sorted by start.
    pub fn waits(&self, service: Name) -> Vec<Wait> {
        let mut waits = self.write_waits(service);
        for ReadWait { partition, from, to, .. } in self.read_waits(|wait| self.is_reader(service, wait)) {
            waits.push(Wait { partition, awaited: self.support().indexing.awaited_by_readers, from, to });
        }
        waits.sort_by_key(|wait| (wait.from, wait.partition));
        waits
    }

    fn write_waits(&self, service: Name) -> Vec<Wait> {
        let last = self.last_state();
        let mut ends = self.outages.0.get(&service).cloned().unwrap_or_default();
        for node in last.clients.keys().filter(|node| service_of(**node) == Some(service)) {
            for (channel, blocked) in writes_of(*node, last) {
                ends.extend(blocked.outage(last.at).map(|(from, to)| ((from, channel), to)));
            }
        }
        let awaited = self.support().indexing.awaited_by_writers;
        ends.into_iter()
            .map(|((from, channel), to)| Wait { partition: channel.as_partition(), awaited, from, to })
            .collect()
    }

    /// Whether a wait is that of the service, of its group, or of a queue that it reads.
    fn is_reader(&self, service: Name, wait: &ReadWait) -> bool {
        if wait.reader == service || self.services.readers.get(&wait.reader).is_some_and(|it| it.service == service) {
            return true;
        }
        let place = wait.partition.topic;
        let mut consumers = self.plan().into_iter().flat_map(|plan| &plan.consumers);
        self.last_state().queueing.queues.contains_key(&place)
            && consumers.any(|it| it.name == service.as_str() && it.topics.iter().any(|queue| queue == place.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{TraceBuilder, orders};

    #[test]
    fn a_producer_waits_from_its_send_until_the_acknowledgement_or_the_end_of_the_trace() {
        let mut builder = TraceBuilder::new();
        let waits = |builder: &TraceBuilder| {
            let waits = builder.clone().model().waits(Name::new("shop"));
            Vec::from_iter(waits.iter().map(|wait| (wait.awaited, wait.from / 1_000_000_000, wait.to / 1_000_000_000)))
        };
        builder.emit(
            "shop-0",
            0,
            EventKind::RecordSent { partition: orders(), sequence: 0, key: 0, text: trace::Text(None) },
        );
        for _ in 0..4 {
            builder.emit("broker-2", 0, EventKind::NodePaused);
        }
        assert_eq!(waits(&builder), [(Awaited::Acknowledgement, 1, 5)]);
        builder.emit("shop-0", 0, EventKind::RecordAcked { partition: orders(), offset: 0, sequence: 0 });
        builder.emit("broker-2", 0, EventKind::NodePaused);
        assert_eq!(waits(&builder), [(Awaited::Acknowledgement, 1, 6)]);
    }
}
