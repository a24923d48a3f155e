//! Finds the periods in which brokers led partitions. A broker that is down or paused does not lead.

use std::collections::BTreeMap;

use trace::{Event, EventKind, Partition, broker_id};

/// A period in which a running broker believed it led a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LeaderSpan {
    /// The broker id.
    pub broker: i32,
    /// The leader epoch.
    pub epoch: i32,
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The index of the event that ended the period. `None` if it lasts to the end of the trace.
    pub to: Option<usize>,
}

/// Builds each partition's spans, event by event.
#[derive(Default)]
pub struct LeaderTracker {
    /// The partitions that each paused broker led, with their epochs. The broker leads them again when it resumes.
    paused: BTreeMap<i32, Vec<(Partition, i32)>>,
}

impl LeaderTracker {
    /// Updates `leaders`, whose spans are sorted by start, with the event at `index`.
    pub fn observe(&mut self, leaders: &mut BTreeMap<Partition, Vec<LeaderSpan>>, index: usize, event: &Event) {
        use EventKind as K;
        let is_relevant = matches!(
            event.kind,
            K::BecameLeader { .. }
                | K::BecameFollower { .. }
                | K::ReplicaStopped { .. }
                | K::NodeStopped { .. }
                | K::NodePaused
                | K::NodeResumed
        );
        let Some(broker) = is_relevant.then(|| broker_id(event.node)).flatten() else { return };
        let begin = |epoch| LeaderSpan { broker, epoch, from: index, to: None };
        // Returns the epoch of the span that it ends.
        let end = |spans: &mut Vec<LeaderSpan>| {
            let open = spans.iter_mut().rfind(|span| span.broker == broker).filter(|span| span.to.is_none())?;
            open.to = Some(index);
            Some(open.epoch)
        };
        match event.kind {
            K::BecameLeader { partition, leader_epoch, .. } => {
                let spans = leaders.entry(partition).or_default();
                end(spans);
                spans.push(begin(leader_epoch));
            }
            K::BecameFollower { partition, .. } | K::ReplicaStopped { partition, .. } => {
                leaders.get_mut(&partition).and_then(end);
            }
            K::NodePaused => {
                let led = leaders.iter_mut().filter_map(|(partition, spans)| Some((*partition, end(spans)?)));
                self.paused.entry(broker).or_default().extend(led);
            }
            K::NodeResumed => {
                for (partition, epoch) in self.paused.remove(&broker).unwrap_or_default() {
                    leaders.entry(partition).or_default().push(begin(epoch));
                }
            }
            K::NodeStopped { .. } => {
                self.paused.remove(&broker);
                for spans in leaders.values_mut() {
                    end(spans);
                }
            }
            _ => {}
        }
    }
}

/// The leaders of a partition from one change to the next.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Leadership {
    /// The index of the event at which the period starts.
    pub from: usize,
    /// The open span with the highest epoch. `None` if no broker leads.
    pub leader: Option<LeaderSpan>,
    /// The other open spans, whose brokers have not yet learned of the newer epoch.
    pub deposed: Vec<LeaderSpan>,
}

/// Divides the time since a partition's first leader into periods, at each start and end of its spans.
pub fn leaderships(spans: &[LeaderSpan]) -> Vec<Leadership> {
    let changes: sorted::Set<usize> = spans.iter().flat_map(|span| span.to.into_iter().chain([span.from])).collect();
    let period = |from: usize| {
        let is_open = |span: &LeaderSpan| span.from <= from && span.to.is_none_or(|to| from < to);
        let mut open: Vec<LeaderSpan> = spans.iter().copied().filter(is_open).collect();
        open.sort_by_key(|span| span.epoch);
        Leadership { from, leader: open.pop(), deposed: open }
    };
    changes.into_iter().map(period).collect()
}

#[cfg(test)]
mod tests {
    use trace::{BrokerList, EventId, StopReason, broker_name};

    use super::*;

    #[test]
    fn a_paused_or_stopped_broker_does_not_lead_and_a_resumed_one_is_deposed() {
        let partition = Partition::new("orders", 0);
        let isr = BrokerList::new([1, 2]);
        let lead =
            |leader_epoch| EventKind::BecameLeader { partition, leader_epoch, log_end: 0, isr, partition_epoch: 0 };
        let kinds = [
            (1, lead(0)),
            (1, EventKind::NodePaused),
            (2, lead(1)),
            (1, EventKind::NodeResumed),
            (1, EventKind::BecameFollower { partition, leader_epoch: 1, leader: 2, log_end: 0 }),
            (2, EventKind::NodeStopped { reason: StopReason::Crash }),
        ];
        let (mut tracker, mut leaders) = (LeaderTracker::default(), BTreeMap::new());
        for (index, (broker, kind)) in kinds.into_iter().enumerate() {
            let event = Event { id: EventId(1), at: 0, node: broker_name(broker), cause: EventId::ROOT, kind };
            tracker.observe(&mut leaders, index, &event);
        }
        let periods = leaderships(&leaders[&partition]);
        let periods: Vec<_> = periods.iter().map(|it| (it.leader.map(|span| span.broker), it.deposed.len())).collect();
        assert_eq!(periods, [(Some(1), 0), (None, 0), (Some(2), 0), (Some(2), 1), (Some(2), 0), (None, 0)]);
    }
}
