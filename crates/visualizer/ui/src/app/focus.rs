//! The focus that all panels follow: an event, and the selected node, partition and offset.

use state::is_internal;
use trace::{EventKind, Name, Partition};

use crate::layout::{Thing, partitions_by_need};
use crate::model::{Channel, Model, queue_of};
use crate::run::leader_of;

/// The current event and selection.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Focus {
    /// The event's index in the trace. All panels show the cluster right after this event.
    pub event: usize,
    /// The selected node.
    pub node: Option<Name>,
    /// The partition whose replica logs are shown.
    pub partition: Option<Partition>,
    /// The queue whose details are shown.
    pub queue: Option<Name>,
    /// The offset highlighted in the replica logs.
    pub offset: Option<i64>,
    /// The violation whose evidence is shown, as an index into the outline's violations.
    pub violation: Option<usize>,
    /// The item selected last, which the inspector shows.
    pub thing: Option<Thing>,
}

impl Focus {
    /// Moves to `event` and keeps the selection. An offset stays selected only with its record.
    pub fn at_event(self, model: &Model, event: usize) -> Focus {
        if event >= model.len() {
            return self;
        }
        let offset = self.offset.filter(|_| matches!(self.thing, Some(Thing::Record(_))));
        Focus { event, offset, violation: violations_of(model, event).next(), ..self }
    }

    /// Selects a partition and a queue unless there is one: that whose leader changes first, or else the first partition
    /// or the busiest queue. An internal topic's partition stays only if the user chose it, or there is no other.
    pub(crate) fn with_default_selection(self, model: &Model) -> Focus {
        let changes = || model.history().leader_changes.iter().map(|index| &model.events()[*index as usize].kind);
        let is_of_user = |partition: &Partition| !is_internal(partition.topic);
        let partition = (self.partition.filter(|partition| is_of_user(partition) || self.thing.is_some()))
            .or_else(|| changes().filter_map(EventKind::partition).find(is_of_user))
            .or_else(|| partitions_by_need(model, &Default::default()).first().copied());
        let busiest = || model.queues().all.iter().rev().max_by_key(|(_, queue)| queue.depths.len());
        let queue = self.queue.or_else(|| changes().find_map(queue_of)).or_else(|| busiest().map(|(name, _)| *name));
        Focus { partition, queue, ..self }
    }

    /// Moves to `event` and selects the node, partition and offset that it names. The others stay.
    pub fn on_event(self, model: &Model, event: usize) -> Focus {
        let Some(found) = model.events().get(event) else { return self };
        let (partition, offset) = partition_and_offset(&found.kind);
        let node = (found.node.as_str() != "world").then_some(found.node).or(self.node);
        let offset = if partition.is_some() { offset } else { self.offset };
        let queue = queue_of(&found.kind).or(self.queue);
        let focus =
            Focus { event, node, partition: partition.or(self.partition), queue, offset, thing: None, violation: None };
        let violation = violations_of(model, event).next();
        violation.map_or(focus, |violation| focus.on_evidence(model, violation))
    }

    /// Moves to the event that committed a violation and selects the evidence. `violation` is an index into the
    /// outline's violations.
    pub fn on_violation(self, model: &Model, violation: usize) -> Focus {
        let Some(item) = model.outline().violations.get(violation) else { return self };
        let event = (model.support().navigation.moment_of_violation)(model, item.commits.unwrap_or(item.index));
        self.on_event(model, event).on_evidence(model, violation)
    }

    /// The selected queue, or else the selected partition.
    pub(crate) fn channel(self) -> Option<Channel> {
        self.queue.map(Channel::Queue).or(self.partition.map(Channel::Partition))
    }

    /// The selector for a new fault: the selected node, or else the leader of the selected queue.
    pub(crate) fn fault_target(self) -> Option<Name> {
        self.node.or(self.queue.map(|queue| Name::new(&leader_of(queue.as_str()))))
    }

    /// Selects the subject of a violation: its queue, the offset at which the logs diverge, or the lost record.
    fn on_evidence(self, model: &Model, violation: usize) -> Focus {
        let item = &model.outline().violations[violation];
        (model.support().navigation.on_evidence)(Focus { violation: Some(violation), ..self }, model, item)
    }
}

/// The indexes of the violations that an event committed or reports.
fn violations_of(model: &Model, event: usize) -> impl Iterator<Item = usize> {
    let all = model.outline().violations.iter().enumerate();
    all.filter(move |(_, item)| item.index == event || item.commits == Some(event)).map(|(number, _)| number)
}

/// The limit on back steps.
const MAX_HISTORY: usize = 200;

/// The navigation history of a focus.
#[derive(Default, Debug)]
pub struct History<Focus> {
    past: Vec<Focus>,
    future: Vec<Focus>,
}

impl<Focus: PartialEq> History<Focus> {
    /// Records the focus that a jump has just left.
    pub fn leave(&mut self, left: Focus) {
        if self.past.last() != Some(&left) {
            self.past.push(left);
        }
        if self.past.len() > MAX_HISTORY {
            self.past.remove(0);
        }
        self.future.clear();
    }

    /// Steps back from `current` and returns the previous focus.
    pub fn back(&mut self, current: Focus) -> Option<Focus> {
        let focus = self.past.pop()?;
        self.future.push(current);
        Some(focus)
    }

    /// Undoes [`History::back`] and returns the restored focus.
    pub fn forward(&mut self, current: Focus) -> Option<Focus> {
        let focus = self.future.pop()?;
        self.past.push(current);
        Some(focus)
    }
}

/// The partition and offset that an event is about.
pub(super) fn partition_and_offset(kind: &EventKind) -> (Option<Partition>, Option<i64>) {
    use EventKind as K;
    let offset = match kind {
        K::LogLoaded { log_end, .. } | K::BecameLeader { log_end, .. } | K::BecameFollower { log_end, .. } => {
            Some(*log_end)
        }
        K::Appended { base_offset, .. }
        | K::Deduplicated { base_offset, .. }
        | K::ProduceAcked { base_offset, .. }
        | K::Served { base_offset, .. } => Some(*base_offset),
        K::Truncated { to, .. }
        | K::LogStartMoved { to, .. }
        | K::LogCleaned { upto: to, .. }
        | K::HighWatermarkMoved { to, .. }
        | K::PositionReset { to, .. } => Some(*to),
        K::OffsetListed { offset, .. }
        | K::RecordAcked { offset, .. }
        | K::RecordPolled { offset, .. }
        | K::RecordProcessed { offset, .. }
        | K::ShareRecordReceived { offset, .. }
        | K::ShareRecordProcessed { offset, .. }
        | K::ShareRecordsAcquired { first: offset, .. }
        | K::ShareRecordsSettled { first: offset, .. }
        | K::OffsetCommitted { offset, .. }
        | K::OffsetForgotten { offset, .. }
        | K::OffsetServed { offset, .. }
        | K::CommitAcked { offset, .. }
        | K::CommitFailed { offset, .. } => Some(*offset).filter(|offset| *offset >= 0),
        _ => None,
    };
    (kind.partition(), offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn back_then_forward_restores_the_focus() {
        let (one, two) = (Focus { event: 1, ..Focus::default() }, Focus { event: 2, ..Focus::default() });
        let mut history = History::default();
        history.leave(one);
        assert_eq!(history.back(two), Some(one));
        assert_eq!(history.back(one), None);
        assert_eq!(history.forward(one), Some(two));
    }
}
