//! Builds the [`Life`] of a record: its steps, and its fate for each reader.

use std::collections::BTreeMap;

use figures::kafka::life::{Location, Trail, follow};
use judge::Fate;
use trace::{Abandonment, EventKind, Name, Partition, ShareOutcome, broker_name};

use crate::model::{Channel, Life, LifeEvent, LifeStep, Model, ReaderFate, RecordId, service_of};

/// One reader's handling of the record.
#[derive(Clone, Copy, Default)]
struct ReaderProgress {
    processed: u32,
    skipped: Option<Name>,
    has_committed: bool,
    /// Whether the reader is a program, of which only the fetches and commits are visible.
    is_program: bool,
    /// Whether a broker has sent the record to that program.
    has_fetched: bool,
    /// The fate that a share group or a failing consumer gave the record, unless a member processed it.
    settled: Option<Fate>,
}

impl Model {
    /// Builds a record's life by scanning all events.
    pub fn life(&self, record: RecordId) -> Life {
        let trail = follow(self.events(), &[record]).remove(0);
        let partition = trail.locations.first().map(|it| it.partition).or_else(|| self.partition_of(record));
        let state = partition.and_then(|partition| self.last_state().partitions.get(&partition));
        let is_in_log = match state.and_then(|state| state.leader).map(broker_name) {
            Some(leader) => trail.holders.contains_key(&leader),
            None => !trail.holders.is_empty(),
        };
        let is_deleted = state.is_some_and(|state| state.deleted);
        let has_step = |what| trail.steps.iter().any(|step| step.what == what);
        let (is_acked, is_expired) = (has_step(LifeEvent::Acknowledged), has_step(LifeEvent::Expired));
        let location = trail.locations.last().copied();
        let is_superseded = location.is_some_and(|location| self.is_superseded(record, location));
        let fate = |progress: &ReaderProgress| match progress {
            ReaderProgress { processed: 1, .. } => Fate::Processed,
            ReaderProgress { processed: 2.., .. } => Fate::ProcessedAgain,
            _ if is_deleted => Fate::TopicDeleted,
            _ if !is_in_log && is_expired => Fate::DeletedUnread,
            _ if !is_in_log => Fate::Lost,
            ReaderProgress { settled: Some(fate), .. } => *fate,
            ReaderProgress { skipped: Some(reason), .. } if reason.as_str() == "initial" => Fate::SentBeforeStart,
            ReaderProgress { skipped: Some(_), .. } => Fate::Skipped,
            _ if is_superseded => Fate::Superseded,
            ReaderProgress { has_fetched: true, has_committed: true, .. } => Fate::Committed,
            ReaderProgress { has_fetched: true, .. } => Fate::Uncommitted,
            ReaderProgress { is_program: true, has_committed: true, .. } => Fate::Skipped,
            ReaderProgress { has_committed: true, .. } => Fate::CommittedOnly,
            _ => Fate::Unread,
        };
        let mut fates = Vec::new();
        if let Some(partition) = partition.filter(|_| is_acked) {
            for (reader, progress) in self.progress(partition, &trail) {
                fates.push(ReaderFate {
                    reader,
                    is_group: progress.is_program || self.groups().all.contains_key(&reader),
                    fate: fate(&progress),
                });
            }
        }
        let mut steps = trail.steps;
        let abort = location.and_then(|it| self.transactions().abort_of(it.partition, it.offset));
        if let Some((index, reason)) = abort {
            let position = steps.partition_point(|step| step.index < index);
            steps.insert(position, LifeStep { index, what: LifeEvent::Aborted(reason) });
        }
        let lost = is_acked && !is_in_log && !is_deleted && !is_expired;
        let flow_failures = self.flow_failures_of(record, &steps);
        Life { record, steps, fates, flow_failures, lost, aborted: abort.is_some() }
    }

    /// The progress of each of the partition's readers with a record.
    fn progress(&self, partition: Partition, trail: &Trail) -> BTreeMap<Name, ReaderProgress> {
        let mut readers = self.readers_of(partition);
        for event in self.events() {
            if let EventKind::Served { partition: of, base_offset, records, client, .. } = event.kind
                && let offsets = (base_offset..base_offset.saturating_add(records.into()))
                && trail.locations.iter().any(|it| it.partition == of && offsets.contains(&it.offset))
                && let Some(route) = self.traffic().reads.get(&(client, Channel::Partition(of)))
                && let Some(progress) = readers.get_mut(&route.group.unwrap_or(client))
            {
                progress.has_fetched = progress.is_program;
            }
            if let EventKind::SharePartitionLoaded { group, partition: of, start_offset, .. } = event.kind
                && trail.locations.iter().any(|it| it.partition == of && it.offset < start_offset)
                && let Some(progress) = readers.get_mut(&group)
            {
                progress.settled = Some(Fate::SentBeforeStart);
            }
        }
        for step in &trail.steps {
            let event = &self.events()[step.index];
            let reader = match step.what {
                LifeEvent::OffsetCommitted(group) | LifeEvent::Settled(group, _) => group,
                _ => self.reader(event.node),
            };
            if step.what == LifeEvent::Processed {
                readers.entry(reader).or_default().processed += 1;
            }
            let Some(progress) = readers.get_mut(&reader) else { continue };
            match step.what {
                LifeEvent::Skipped(reason) => progress.skipped = Some(reason),
                LifeEvent::OffsetCommitted(_) => progress.has_committed = true,
                LifeEvent::Abandoned(Abandonment::Skipped, _) => progress.settled = Some(Fate::SkippedAfterFailure),
                LifeEvent::Abandoned(Abandonment::DeadLettered, _) => progress.settled = Some(Fate::DeadLettered),
                // The copy in the retry topic has a life of its own.
                LifeEvent::Abandoned(Abandonment::Deferred, _) => progress.settled = Some(Fate::Unchecked),
                LifeEvent::Settled(_, ShareOutcome::Accepted) => {
                    progress.settled =
                        progress.settled.filter(|it| *it != Fate::SentBeforeStart).or(Some(Fate::AckedOnly));
                }
                LifeEvent::Settled(_, ShareOutcome::Rejected) => progress.settled = Some(Fate::Rejected),
                LifeEvent::Settled(..) if state::gives_up(&event.kind) => progress.settled = Some(Fate::GivenUp),
                _ => {}
            }
        }
        readers
    }

    /// Whether compaction removed the record because its key has a newer value.
    fn is_superseded(&self, record: RecordId, location: Location) -> bool {
        let key = |sent: usize| match self.events()[sent].kind {
            EventKind::RecordSent { key, .. } => Some(key),
            _ => None,
        };
        let Some(sent_index) = self.records().sent(record) else { return false };
        let cleanings = self.events()[sent_index..].iter().filter_map(|event| match event.kind {
            EventKind::LogCleaned { partition, upto, .. } if partition == location.partition => Some(upto),
            _ => None,
        });
        let compacted_to = cleanings.max().unwrap_or(0);
        let mut later = self.records().range(location.partition, location.offset.saturating_add(1), compacted_to);
        later.any(|(_, _, joined)| joined.sent.is_some_and(|sent| key(sent as usize) == key(sent_index)))
    }

    /// The groups and standalone consumers that read a partition.
    fn readers_of(&self, partition: Partition) -> BTreeMap<Name, ReaderProgress> {
        let clients = self.last_state().clients.iter().filter(|(node, _)| service_of(**node).is_some());
        let reading_clients = clients.filter(|(_, client)| {
            client.partitions.get(&partition).is_some_and(|own| own.position.is_some() || own.polled > 0)
        });
        let readers = reading_clients.map(|(node, client)| client.membership.group.unwrap_or(*node));
        let owners = self.groups().all.iter().filter(|(_, group)| group.owners.contains_key(&partition));
        let built_in = readers.chain(owners.map(|(group, _)| *group)).map(|reader| (reader, ReaderProgress::default()));
        let routes = self.traffic().reads.iter().filter(|((client, channel), _)| {
            *channel == Channel::Partition(partition) && self.programs().role(*client).is_some()
        });
        let program = ReaderProgress { is_program: true, ..ReaderProgress::default() };
        routes.filter_map(|(_, route)| Some((route.group?, program))).chain(built_in).collect()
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
            (
                "broker-1",
                LifeEvent::Confirmed { acks: 1, isr: Some(trace::BrokerList::new([1, 2, 3])), is_only_copy: true },
            ),
            ("order-service-0", LifeEvent::Acknowledged),
            ("broker-2", LifeEvent::LedWithout { is_unclean: false }),
            ("broker-1", LifeEvent::Truncated(283)),
        ];
        assert_eq!(steps, expected);
        assert!(life.lost && life.fates.iter().all(|fate| fate.fate == Fate::Lost), "{life:?}");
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
        assert!(!life.lost);
        assert_eq!(life.fates.iter().map(|fate| fate.fate).collect::<Vec<_>>(), [Fate::Processed]);
    }

    #[test]
    fn a_failed_record_has_no_fate() {
        let mut builder = TraceBuilder::new();
        let (partition, sequence) = (orders(), 0);
        builder.emit("order-service-0", 0, EventKind::RecordSent { partition, sequence, key: 0, text: Text(None) });
        let error = Name::new("TIMED_OUT");
        builder.emit("order-service-0", 0, EventKind::RecordFailed { partition, sequence, error });
        let model = builder.model();
        let (steps, life) = life(&model, 0);
        assert_eq!(steps.last(), Some(&("order-service-0", LifeEvent::Failed(error))));
        assert!(life.fates.is_empty() && !life.lost);
    }

    #[test]
    fn an_unsent_record_has_no_steps() {
        let model = Model::example();
        let (steps, life) = life(&model, 1_000_000);
        assert!(steps.is_empty() && life.fates.is_empty() && !life.lost);
    }
}
