//! Builds the [`Life`] of a record by following it through Kafka's logs, replicas and consumer groups.

use std::collections::{BTreeMap, BTreeSet};

use judge::Fate;
use trace::{Abandonment, Event, EventKind, Name, Partition, ShareOutcome, broker_name};

use crate::model::{Life, LifeEvent, LifeStep, Model, ReaderFate, RecordId, service_of};

/// The kinds of events that can be a step.
const STEP_KINDS: &[&str] = &[
    "RecordSent",
    "Appended",
    "HighWatermarkMoved",
    "RecordAcked",
    "RecordFailed",
    "RecordUnknown",
    "RecordPolled",
    "RecordProcessed",
    "RecordAbandoned",
    "ShareRecordReceived",
    "ShareRecordProcessed",
    "ShareRecordsSettled",
    "SharePartitionLoaded",
    "OffsetCommitted",
    "PositionReset",
    "BecameLeader",
    "Truncated",
    "LogLoaded",
    "LogStartMoved",
    "LogCleaned",
    "ReplicaStopped",
];

/// One reader's handling of the record.
#[derive(Clone, Copy, Default)]
struct ReaderProgress {
    processed: u32,
    skipped: Option<Name>,
    /// The fate that a share group or a failing consumer gave the record, unless a member processed it.
    settled: Option<Fate>,
}

/// Follows a record through the events.
struct Tracker<'a> {
    model: &'a Model,
    record: RecordId,
    /// Each partition, offset and leader epoch at which the record was stored.
    locations: Vec<(Partition, i64, i32)>,
    steps: Vec<LifeStep>,
    /// The brokers that have the record, each with its offset there.
    holders: BTreeMap<Name, i64>,
    readers: BTreeMap<Name, ReaderProgress>,
    groups: BTreeSet<Name>,
    leader: Option<Name>,
    acked: bool,
    is_committed: bool,
    expired: bool,
    /// The log is compacted below this offset.
    compacted_to: i64,
}

impl Model {
    /// Builds a record's life by scanning all events since it was sent.
    pub fn life(&self, record: RecordId) -> Life {
        let locations = self.records().locations(self, record);
        let sent = self.records().sent(record);
        let partition = locations.first().map(|(partition, _, _)| *partition);
        let partition = partition.or_else(|| self.partition_of(record));
        let mut tracker = Tracker {
            model: self,
            record,
            locations,
            steps: Vec::new(),
            holders: BTreeMap::new(),
            readers: partition.map_or_else(BTreeMap::new, |partition| self.readers_of(partition)),
            groups: BTreeSet::new(),
            leader: None,
            acked: false,
            is_committed: false,
            expired: false,
            compacted_to: 0,
        };
        let is_step_kind: Vec<bool> = self.index().kind_names().map(|name| STEP_KINDS.contains(&name)).collect();
        let kinds = self.index().kinds().iter().enumerate().skip(sent.unwrap_or(0));
        for (index, _) in kinds.filter(|(_, kind)| is_step_kind[usize::from(**kind)]) {
            if let Some(what) = tracker.step(&self.events()[index]) {
                tracker.steps.push(LifeStep { index, what });
            }
        }
        tracker.into_life(partition)
    }

    /// The groups and standalone consumers that read a partition.
    fn readers_of(&self, partition: Partition) -> BTreeMap<Name, ReaderProgress> {
        let clients = self.last_state().clients.iter().filter(|(node, _)| service_of(**node).is_some());
        let reading_clients = clients.filter(|(_, client)| {
            client.partitions.get(&partition).is_some_and(|own| own.position.is_some() || own.polled > 0)
        });
        let readers = reading_clients.map(|(node, client)| client.membership.group.unwrap_or(*node));
        let owners = self.groups().all.iter().filter(|(_, group)| group.owners.contains_key(&partition));
        readers.chain(owners.map(|(group, _)| *group)).map(|reader| (reader, ReaderProgress::default())).collect()
    }

    /// The number of groups and standalone consumers that read a partition during the run.
    pub(crate) fn reader_count(&self, partition: Partition) -> usize {
        // In a trace without events of clients, only a group's commits show that it reads.
        let groups = self.last_state().groups.values().filter(|group| group.committed.contains_key(&partition));
        self.readers_of(partition).len().max(groups.count())
    }

    fn reader(&self, node: Name) -> Name {
        let client = self.last_state().clients.get(&node);
        client.and_then(|client| client.membership.group).unwrap_or(node)
    }
}

impl Tracker<'_> {
    /// Applies an event and returns its effect on the record, if any.
    fn step(&mut self, event: &Event) -> Option<LifeEvent> {
        if let Some(id) = RecordId::of(event) {
            return (id == self.record).then(|| self.on_client_event(event)).flatten();
        }
        match &event.kind {
            EventKind::Appended { partition, base_offset, records, leader_epoch, leading, .. } => {
                let covered = *base_offset..base_offset.saturating_add(i64::from(*records));
                let contains_record = |(of, offset, epoch): &&(Partition, i64, i32)| {
                    covered.contains(offset) && (*epoch < 0 || epoch == leader_epoch) && of == partition
                };
                let (_, offset, _) = *self.locations.iter().find(contains_record)?;
                self.holders.insert(event.node, offset);
                Some(if *leading { LifeEvent::Appended(offset, *leader_epoch) } else { LifeEvent::Replicated })
            }
            EventKind::HighWatermarkMoved { partition, to, leading: true, .. } => {
                let commits = !self.is_committed && self.holds_below(event, *partition, *to);
                self.is_committed |= commits;
                commits.then_some(LifeEvent::Committed)
            }
            EventKind::OffsetCommitted { group, partition, offset, .. } => {
                let leader = self.leader.filter(|leader| self.holders.contains_key(leader))?;
                let commits_past_record = self.is_in_partition(*partition) && self.holders[&leader] < *offset;
                (commits_past_record && self.groups.insert(*group)).then_some(LifeEvent::OffsetCommitted(*group))
            }
            EventKind::PositionReset { partition, from, to, reason } => {
                let offset = *self.holders.values().next().filter(|_| self.is_in_partition(*partition))?;
                let reader = self.readers.get_mut(&self.model.reader(event.node))?;
                let skips_record =
                    (*from..*to).contains(&offset) && reason.as_str() != "committed" && reader.processed == 0;
                skips_record.then(|| LifeEvent::Skipped(*reader.skipped.insert(*reason)))
            }
            EventKind::RecordAbandoned { partition, offset, action, .. }
                if self.locations.iter().any(|(of, at, _)| (of, at) == (partition, offset)) =>
            {
                self.readers.get_mut(&self.model.reader(event.node))?.settled = Some(match action {
                    Abandonment::Skipped => Fate::SkippedAfterFailure,
                    Abandonment::DeadLettered => Fate::DeadLettered,
                    // The copy in the retry topic has a life of its own.
                    Abandonment::Deferred => Fate::Unchecked,
                });
                None
            }
            EventKind::SharePartitionLoaded { group, partition, start_offset, .. }
                if self.holds_below(event, *partition, *start_offset) =>
            {
                self.readers.get_mut(group)?.settled.get_or_insert(Fate::SentBeforeStart);
                None
            }
            EventKind::ShareRecordsSettled { group, partition, first, last, outcome, is_finished: true, .. }
                if self.holds_below(event, *partition, last.saturating_add(1))
                    && !self.holds_below(event, *partition, *first) =>
            {
                self.readers.get_mut(group)?.settled = match outcome {
                    ShareOutcome::Accepted => self.readers.get(group)?.settled.or(Some(Fate::AckedOnly)),
                    ShareOutcome::Rejected => Some(Fate::Rejected),
                    _ => state::gives_up(&event.kind).then_some(Fate::GivenUp),
                };
                None
            }
            EventKind::BecameLeader { partition, .. } if self.is_in_partition(*partition) => {
                self.leader = Some(event.node);
                let lacks_record = !self.holders.is_empty() && !self.holders.contains_key(&event.node);
                lacks_record.then_some(LifeEvent::LedWithout)
            }
            EventKind::Truncated { partition, to, .. } => self.on_log_cut(event, *partition, *to, LifeEvent::Truncated),
            EventKind::LogLoaded { partition, log_end, .. } => {
                self.on_log_cut(event, *partition, *log_end, LifeEvent::NotOnDisk)
            }
            EventKind::ReplicaStopped { partition, deleted: true } => {
                self.on_log_cut(event, *partition, i64::MIN, LifeEvent::ReplicaDeleted)
            }
            EventKind::LogCleaned { partition, upto, .. } if self.is_in_partition(*partition) => {
                self.compacted_to = self.compacted_to.max(*upto);
                None
            }
            EventKind::LogStartMoved { partition, to } if self.holds_below(event, *partition, *to) => {
                self.expired = true;
                self.holders.remove(&event.node).map(|_| LifeEvent::Expired)
            }
            _ => None,
        }
    }

    fn on_client_event(&mut self, event: &Event) -> Option<LifeEvent> {
        // Ignore the auditor, which reads all logs at the end of the run.
        let reader = service_of(event.node).map(|_| self.model.reader(event.node));
        Some(match &event.kind {
            EventKind::RecordSent { .. } => LifeEvent::Sent,
            EventKind::RecordAcked { .. } => {
                self.acked = true;
                LifeEvent::Acknowledged
            }
            EventKind::RecordFailed { error, .. } => LifeEvent::Failed(*error),
            EventKind::RecordUnknown { error, .. } => LifeEvent::Unknown(*error),
            EventKind::RecordPolled { .. } | EventKind::ShareRecordReceived { .. } => {
                reader.map(|_| LifeEvent::Polled)?
            }
            EventKind::ShareRecordProcessed { succeeded: false, .. } => return None,
            _ => {
                self.readers.entry(reader?).or_default().processed += 1;
                LifeEvent::Processed
            }
        })
    }

    fn is_in_partition(&self, partition: Partition) -> bool {
        self.locations.first().is_some_and(|(of, _, _)| *of == partition)
    }

    /// Whether the event's broker has the record at an offset lower than `below`.
    fn holds_below(&self, event: &Event, partition: Partition, below: i64) -> bool {
        self.is_in_partition(partition) && self.holders.get(&event.node).is_some_and(|offset| *offset < below)
    }

    /// Handles a broker's log being cut to `end`. Returns `step` if that removed the record.
    fn on_log_cut(&mut self, event: &Event, partition: Partition, end: i64, step: LifeEvent) -> Option<LifeEvent> {
        let contains_record =
            self.is_in_partition(partition) && self.holders.get(&event.node).is_some_and(|offset| *offset >= end);
        contains_record.then(|| self.holders.remove(&event.node)).flatten().map(|_| step)
    }

    /// Whether compaction removed the record because its key has a newer value.
    fn is_superseded(&self) -> bool {
        let key = |sent: usize| match self.model.events()[sent].kind {
            EventKind::RecordSent { key, .. } => Some(key),
            _ => None,
        };
        let (Some(sent_index), Some((partition, offset, _))) =
            (self.model.records().sent(self.record), self.locations.last())
        else {
            return false;
        };
        let mut later = self.model.records().range(*partition, offset.saturating_add(1), self.compacted_to);
        later.any(|(_, _, joined)| joined.sent.is_some_and(|sent| key(sent as usize) == key(sent_index)))
    }

    fn into_life(mut self, partition: Option<Partition>) -> Life {
        let state = partition.and_then(|partition| self.model.last_state().partitions.get(&partition));
        let is_in_log = match state.and_then(|state| state.leader).map(broker_name) {
            Some(leader) => self.holders.contains_key(&leader),
            None => !self.holders.is_empty(),
        };
        let is_deleted = state.is_some_and(|state| state.deleted);
        let is_superseded = self.is_superseded();
        let fate = |reader: &Name, progress: &ReaderProgress| match progress {
            ReaderProgress { processed: 1, .. } => Fate::Processed,
            ReaderProgress { processed: 2.., .. } => Fate::ProcessedAgain,
            _ if is_deleted => Fate::TopicDeleted,
            _ if !is_in_log && self.expired => Fate::DeletedUnread,
            _ if !is_in_log => Fate::Lost,
            ReaderProgress { settled: Some(fate), .. } => *fate,
            ReaderProgress { skipped: Some(reason), .. } if reason.as_str() == "initial" => Fate::SentBeforeStart,
            ReaderProgress { skipped: Some(_), .. } => Fate::Skipped,
            _ if is_superseded => Fate::Superseded,
            _ if self.groups.contains(reader) => Fate::CommittedOnly,
            _ => Fate::Unread,
        };
        let is_group = |reader: &Name| self.model.groups().all.contains_key(reader);
        let readers = self.readers.iter().filter(|_| self.acked);
        let fates: Vec<ReaderFate> = readers
            .map(|(reader, progress)| ReaderFate {
                reader: *reader,
                is_group: is_group(reader),
                fate: fate(reader, progress),
            })
            .collect();
        let lost = self.acked && !is_in_log && !is_deleted && !self.expired;
        let is_healthy = |fate: &ReaderFate| matches!(fate.fate, Fate::Processed | Fate::Unread);
        let succeeded = self.acked && !lost && fates.iter().all(is_healthy);
        let first_loss = self.steps.iter().find(|step| step.what.is_loss()).filter(|_| !succeeded);
        let blame = first_loss.and_then(|step| Some((step.index, self.model.fault_behind(step.index)?)));
        let transactions = self.model.transactions();
        let abort = self.locations.last().and_then(|(partition, offset, _)| transactions.abort_of(*partition, *offset));
        if let Some((index, reason)) = abort {
            let position = self.steps.partition_point(|step| step.index < index);
            self.steps.insert(position, LifeStep { index, what: LifeEvent::Aborted(reason) });
        }
        let aborted = abort.is_some();
        Life { record: self.record, steps: self.steps, fates, lost, aborted, blame }
    }
}

#[cfg(test)]
mod tests {
    use trace::Text;

    use super::*;
    use crate::model::tests::{TraceBuilder, orders};

    fn life(model: &Model, sequence: u64) -> (Vec<(&str, LifeEvent)>, Life) {
        let life = model.life(RecordId { producer: Name::new("order-service-0"), sequence });
        let steps = life.steps.iter().map(|step| (model.events()[step.index].node.as_str(), step.what));
        (steps.collect(), life)
    }

    #[test]
    fn a_record_acknowledged_by_an_isolated_leader_is_lost_at_the_next_election() {
        let model = Model::example();
        let (steps, life) = life(&model, 283);
        let expected = [
            ("order-service-0", LifeEvent::Sent),
            ("broker-1", LifeEvent::Appended(283, 0)),
            ("order-service-0", LifeEvent::Acknowledged),
            ("broker-2", LifeEvent::LedWithout),
            ("broker-1", LifeEvent::Truncated),
        ];
        assert_eq!(steps, expected);
        assert!(life.lost && life.fates.iter().all(|fate| fate.fate == Fate::Lost), "{life:?}");
        let (first_loss, fault) = life.blame.unwrap();
        assert_eq!(first_loss, life.steps[3].index);
        assert!(matches!(model.events()[fault].kind, EventKind::FaultBegan { .. }));
    }

    #[test]
    fn a_healthy_record_is_on_every_replica_and_processed_once() {
        let model = Model::example();
        let (steps, life) = life(&model, 100);
        let count = |wanted: LifeEvent| steps.iter().filter(|(_, event)| *event == wanted).count();
        let once =
            [LifeEvent::Sent, LifeEvent::Committed, LifeEvent::Acknowledged, LifeEvent::Polled, LifeEvent::Processed];
        assert!(once.into_iter().all(|event| count(event) == 1), "{steps:?}");
        assert_eq!(count(LifeEvent::Replicated), 2);
        assert_eq!((life.lost, life.blame), (false, None));
        assert_eq!(life.fates.iter().map(|fate| fate.fate).collect::<Vec<_>>(), [Fate::Processed]);
    }

    #[test]
    fn a_failed_record_has_no_fate_and_blames_the_preceding_fault() {
        let mut builder = TraceBuilder::new();
        let fault = builder.fault("cut", "isolate", "broker-1");
        let (partition, sequence) = (orders(), 0);
        builder.emit("order-service-0", 0, EventKind::RecordSent { partition, sequence, key: 0, text: Text(None) });
        let error = Name::new("TIMED_OUT");
        builder.emit("order-service-0", 0, EventKind::RecordFailed { partition, sequence, error });
        let model = builder.model();
        let (steps, life) = life(&model, 0);
        assert_eq!(steps.last(), Some(&("order-service-0", LifeEvent::Failed(error))));
        assert!(life.fates.is_empty() && !life.lost);
        assert_eq!(life.blame, Some((2, fault as usize - 1)));
    }

    #[test]
    fn an_unsent_record_has_no_steps() {
        let model = Model::example();
        let (steps, life) = life(&model, 1_000_000);
        assert!(steps.is_empty() && life.fates.is_empty() && !life.lost && life.blame.is_none());
    }
}
