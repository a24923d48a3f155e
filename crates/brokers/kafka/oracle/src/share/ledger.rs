//! Folds the events of share groups into the state of each offset, as the brokers and as the clients know it.

use sorted::Map;
use trace::{Event, EventId, EventKind, Name, Partition, ShareOutcome};

use crate::sparse::Table;

/// The end of a record's deliveries, as a leader reported it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Finish {
    pub outcome: ShareOutcome,
    pub leader_epoch: i32,
    pub event: EventId,
    pub at: u64,
}

impl Finish {
    /// Whether the share coordinator had stored the outcome. A leader does not wait for that after an expiry or a gap.
    pub fn is_stored(&self) -> bool {
        !matches!(self.outcome, ShareOutcome::LockExpired | ShareOutcome::Gap)
    }
}

/// The reason why a member lost a record that it had acquired.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub(crate) enum Release {
    ByMember,
    LockExpired,
    SessionClosed,
    /// A leader loaded the partition, and locks are not stored.
    Reloaded,
}

/// The history of one offset in one group.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OffsetHistory {
    /// The highest delivery count that a leader or a client reported.
    pub max_count: u16,
    /// The delivery count that was stored with the last release.
    pub stored_count: u16,
    pub finish: Option<Finish>,
    /// The last `ShareRecordReceived` event and its time.
    pub received: Option<(EventId, u64)>,
    /// Whether a service processed the record, even during the verify phase.
    pub is_processed: bool,
    /// Whether a service failed on the record, and has not learned the result of an acknowledgement since.
    pub has_open_failure: bool,
    /// The number of failed attempts of services.
    pub failures: u32,
    /// The node and the event of the last failed attempt.
    pub last_failure: Option<(Name, EventId)>,
    /// A client's last acceptance or rejection, whatever its result. A failed one may have been stored.
    pub acknowledgement: Option<ShareOutcome>,
    /// The node and event of the last acquisition, until a leader settles it.
    held: Option<(Name, EventId)>,
    /// The node and event of the first successful attempt.
    first_success: Option<(Name, EventId)>,
}

/// The last acquisition of an offset since a leader loaded the partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Acquisition {
    /// The node that holds the record; `None` once the record is available again.
    pub holder: Option<Name>,
    pub count: u16,
    pub event: EventId,
}

/// A leader's memory of a partition. Each `SharePartitionLoaded` starts a new one.
#[derive(Debug, Default)]
pub(crate) struct Load {
    pub leader_epoch: i32,
    pub event: EventId,
    /// The offsets that the leader has given out, and that are not finished.
    pub unfinished: Map<i64, Acquisition>,
}

/// One partition of one share group.
#[derive(Debug, Default)]
pub(crate) struct SharePartition {
    /// The offset at which the group began, with the event and its time.
    pub origin: Option<(i64, EventId, u64)>,
    /// The stored start offset and its event.
    pub stored_start: Option<(i64, EventId)>,
    pub state_epoch: i32,
    /// By broker. A deposed leader keeps its load until it learns of its successor.
    pub loads: Map<Name, Load>,
    pub offsets: Map<i64, OffsetHistory>,
    /// The offset of the last attempt of any member, if that attempt failed.
    pub last_failed: Option<i64>,
    /// Whether an unclean election may have discarded stored state.
    pub may_have_lost_state: bool,
    /// By offset and node: the event of each acquisition that ended without an acceptance or rejection.
    releases: Table<(i64, Name), Vec<(EventId, Release)>>,
}

impl SharePartition {
    /// The offset's history, which is empty if no event names the offset.
    pub fn history(&self, offset: i64) -> OffsetHistory {
        self.offsets.get(&offset).copied().unwrap_or_default()
    }

    /// The load of the most recent leader.
    pub fn newest_load(&self) -> Option<&Load> {
        self.loads.values().max_by_key(|load| (load.leader_epoch, load.event))
    }

    /// The end of the acquisition in which a record was processed in vain. `repeat` is the second success, which belongs to
    /// the earlier acquisition if its member was slow.
    pub fn release_of_processed(&self, offset: i64, repeat: (Name, EventId)) -> Option<Release> {
        let before = |(node, success)| self.releases.get(&(offset, node))?.iter().rfind(|it| it.0 < success).copied();
        [self.history(offset).first_success?, repeat].into_iter().find_map(before).map(|(_, release)| release)
    }

    /// Replaces the offset's holder, and notes why the previous one lost the record.
    fn set_holder(&mut self, offset: i64, next: Option<(Name, EventId)>, release: Option<Release>) {
        let held = std::mem::replace(&mut self.offsets.entry(offset).or_default().held, next);
        if let Some(((node, acquired), release)) = held.zip(release) {
            self.releases.entry((offset, node)).or_default().push((acquired, release));
        }
    }

    fn apply(&mut self, event: &Event) {
        match event.kind {
            EventKind::SharePartitionLoaded { start_offset, leader_epoch, .. } => {
                self.loads.insert(event.node, Load { leader_epoch, event: event.id, unfinished: Map::new() });
                // Until a start offset is stored, each leader applies `share.auto.offset.reset` again.
                if self.stored_start.is_none() {
                    self.origin = Some((start_offset, event.id, event.at));
                }
            }
            EventKind::ShareStateStored { start_offset, state_epoch, .. } => {
                if state_epoch > self.state_epoch && self.stored_start.is_some() {
                    self.reset();
                }
                self.state_epoch = state_epoch;
                if start_offset >= 0 {
                    self.stored_start = Some((start_offset, event.id));
                    self.origin.get_or_insert((start_offset, event.id, event.at));
                }
            }
            EventKind::ShareRecordsAcquired { first, last, client, delivery_count: count, .. } => {
                let acquisition = Acquisition { holder: Some(client), count, event: event.id };
                (first..=last).for_each(|offset| self.acquire(event.node, offset, acquisition));
            }
            EventKind::ShareRecordsSettled { first, last, outcome, is_finished, .. } => {
                (first..=last).for_each(|offset| self.settle(event, offset, outcome, is_finished));
            }
            EventKind::ShareRecordReceived { offset, delivery_count, .. } => {
                let history = self.offsets.entry(offset).or_default();
                history.max_count = history.max_count.max(delivery_count);
                history.received = Some((event.id, event.at));
            }
            EventKind::ShareRecordProcessed { offset, succeeded, .. } => {
                let history = self.offsets.entry(offset).or_default();
                history.is_processed |= succeeded;
                history.first_success = history.first_success.or(succeeded.then_some((event.node, event.id)));
                history.has_open_failure = !succeeded;
                self.last_failed = (!succeeded).then_some(offset);
                if !succeeded {
                    (history.failures, history.last_failure) = (history.failures + 1, Some((event.node, event.id)));
                }
            }
            EventKind::ShareAcknowledged { first, last, outcome, .. } => {
                for offset in first..=last {
                    let history = self.offsets.entry(offset).or_default();
                    history.has_open_failure = false;
                    history.acknowledgement = is_final(outcome).then_some(outcome).or(history.acknowledgement);
                }
            }
            _ => {}
        }
    }

    fn acquire(&mut self, broker: Name, offset: i64, acquisition: Acquisition) {
        let is_new = self.loads.get(&broker).is_none_or(|load| !load.unfinished.contains_key(&offset));
        self.set_holder(offset, acquisition.holder.zip(Some(acquisition.event)), is_new.then_some(Release::Reloaded));
        let load = self.loads.entry(broker).or_default();
        load.unfinished.insert(offset, acquisition);
        let history = self.offsets.entry(offset).or_default();
        history.max_count = history.max_count.max(acquisition.count);
        history.finish.take_if(|finish| !finish.is_stored() && finish.leader_epoch <= load.leader_epoch);
    }

    fn settle(&mut self, event: &Event, offset: i64, outcome: ShareOutcome, is_finished: bool) {
        let release = match outcome {
            ShareOutcome::Released => Some(Release::ByMember),
            ShareOutcome::LockExpired => Some(Release::LockExpired),
            ShareOutcome::SessionClosed => Some(Release::SessionClosed),
            ShareOutcome::Accepted | ShareOutcome::Rejected | ShareOutcome::Gap => None,
        };
        self.set_holder(offset, None, release);
        let load = self.loads.entry(event.node).or_default();
        let history = self.offsets.entry(offset).or_default();
        if is_finished {
            load.unfinished.remove(&offset);
            let finish = Finish { outcome, leader_epoch: load.leader_epoch, event: event.id, at: event.at };
            history.finish.get_or_insert(finish);
        } else if let Some(acquisition) = load.unfinished.get_mut(&offset) {
            acquisition.holder = None;
            if outcome == ShareOutcome::Released {
                history.stored_count = acquisition.count;
            }
        }
    }

    /// Forgets the brokers' state after an operator has reset or deleted the group's offsets.
    fn reset(&mut self) {
        self.stored_start = None;
        self.loads.clear();
        self.offsets.values_mut().for_each(|history| (history.finish, history.stored_count) = (None, 0));
    }
}

/// Whether an acknowledgement with this outcome ends a record's deliveries.
pub(crate) fn is_final(outcome: ShareOutcome) -> bool {
    matches!(outcome, ShareOutcome::Accepted | ShareOutcome::Rejected)
}

/// The partitions of all share groups.
#[derive(Default)]
pub(crate) struct ShareLedger(Map<(Name, Partition), SharePartition>);

impl ShareLedger {
    /// The group's state of a partition, once an event has named both.
    pub fn get(&self, group: Name, partition: Partition) -> Option<&SharePartition> {
        self.0.get(&(group, partition))
    }

    /// Applies an event that is not traffic.
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::SharePartitionLoaded { group, partition, .. }
            | EventKind::ShareStateStored { group, partition, .. }
            | EventKind::ShareRecordsAcquired { group, partition, .. }
            | EventKind::ShareRecordsSettled { group, partition, .. }
            | EventKind::ShareRecordReceived { group, partition, .. }
            | EventKind::ShareRecordProcessed { group, partition, .. }
            | EventKind::ShareAcknowledged { group, partition, .. } => {
                self.0.entry((group, partition)).or_default().apply(event);
            }
            // The state belongs to a topic id, so a recreated topic starts without any.
            EventKind::PartitionCreated { partition, .. } => self.0.retain(|(_, known), _| *known != partition),
            EventKind::LeadershipDecided { partition, unclean: true, .. }
                if partition.topic.as_str() == "__share_group_state" =>
            {
                self.0.values_mut().for_each(|state| state.may_have_lost_state = true);
            }
            _ => {}
        }
    }
}
