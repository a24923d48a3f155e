//! Folds the appends and commits of the topics that flows name, or with programs of all topics, and turns their final read into items.

use std::collections::{BTreeMap, BTreeSet};

use harness::judge::flows::{
    self, End, Envelope, IdReader, Item, Location, Message, MessageState, Progress, Sources, Stamp, StoredRecord,
    workers,
};
use harness::services::failing::RecordId;
use harness::topology::service_of;
use plan::{Consumer, Flow, Plan};
use sorted::{Map, Set};
use trace::{DeadLetter, Event, EventKind, Name, Partition, Phase, RemovalReason, ShareOutcome};

/// The history of the topics that flows name.
pub(crate) struct TopicHistory {
    /// `None` for all.
    topics: Option<Set<Name>>,
    partitions: Map<Partition, PartitionHistory>,
    /// Whether the final read has begun.
    is_verifying: bool,
}

#[derive(Default)]
struct PartitionHistory {
    /// The leaders' appends, by leader epoch and base offset.
    appends: BTreeMap<(i32, i64), Stamp>,
    /// By group: each commit before the final read that was higher than all earlier ones.
    commits: Map<Name, Vec<(i64, Stamp)>>,
    /// The batches that each service fetched: the end offset by the base offset.
    served: Map<&'static str, BTreeMap<i64, i64>>,
    /// The records that a share group has finished before the final read.
    shared: BTreeMap<i64, Progress>,
    /// The first reason why the log lacks records that consumers could read.
    gap: Option<String>,
    high_watermark: i64,
    leader_epoch: i32,
}

impl TopicHistory {
    pub fn new(plan: &Plan) -> TopicHistory {
        TopicHistory {
            topics: (!plan.has_programs()).then(|| flows::ends(plan)),
            partitions: Map::new(),
            is_verifying: false,
        }
    }

    pub fn observe(&mut self, event: &Event) {
        self.is_verifying |= matches!(event.kind, EventKind::PhaseBegan { phase: Phase::Verify });
        if let Some(partition) =
            event.kind.partition().filter(|it| self.topics.as_ref().is_none_or(|topics| topics.contains(&it.topic)))
        {
            self.partitions.entry(partition).or_default().observe(partition, event, self.is_verifying);
        }
    }

    /// The items of a topic.
    pub fn end(&self, sources: &Sources<'_>, topic: Name, flow: &Flow) -> End {
        let (reads, mut end) = (sources.contents.partitions.borrow(), End::default());
        let workers = workers(sources.plan, flow);
        let dead_letter_of = sources.dead_letters(flow);
        let mut records = Vec::new();
        for (partition, read) in reads.iter().filter(|(partition, _)| partition.topic == topic) {
            let removal = self.partitions.get(partition).and_then(|it| it.gap.clone());
            end.gap = end.gap.or(read.gap.clone()).or(removal);
            records.extend(read.records.iter().map(|it| (self.append_of(*partition, it), *partition, it)));
        }
        if reads.keys().all(|partition| partition.topic != topic) {
            end.gap = Some(format!("the final read did not include {topic}; declare it as a [[topic]]"));
        }
        sorted::sort_by_key(&mut records, |(stored, ..)| *stored);
        let input_id = IdReader::new(flow.part(0));
        let mut seen = BTreeSet::new();
        for (stored, partition, record @ StoredRecord { offset, key, value, origin, .. }) in records {
            // A processor gives a record a new number each time it writes it.
            let number = is_built_in_producer(sources.plan, origin.0)
                .then(|| (origin.0, sources.contents.original_of(origin.0, origin.1)));
            let mut item = item_of(partition, record, stored);
            if seen.insert((number, key, value, input_id.envelope_ids(&item))) {
                item.progress = dead_letter_of(RecordId::of(origin.0, origin.1).hash)
                    .unwrap_or_else(|| self.commit_of(sources.plan, partition, *offset, &workers));
            }
            end.items.push(item);
        }
        end
    }

    /// The records of all topics.
    pub fn all_messages(&self, sources: &Sources<'_>) -> Vec<Message> {
        let mut all = Vec::new();
        for (partition, read) in sources.contents.partitions.borrow().iter() {
            let topic = self.partitions.iter().filter(|(it, _)| it.topic == partition.topic);
            let mut readers = topic.flat_map(|(_, history)| history.served.keys());
            let has_reader = readers.any(|service| sources.plan.program(service).is_some());
            let commits = self.partitions.get(partition).into_iter().flat_map(|history| history.commits.values());
            let committed = commits.filter_map(|commits| Some(commits.last()?.0)).max().unwrap_or(0);
            // A dead letter stays in its topic although a listener has read it, as Spring's does by default.
            let keeps_all = is_for_dead_letters(partition.topic.as_str());
            for record in &read.records {
                let state = match record.offset < committed {
                    false if has_reader => MessageState::Waiting,
                    true if !keeps_all => MessageState::Removed,
                    _ => MessageState::Kept,
                };
                let item = item_of(*partition, record, self.append_of(*partition, record));
                all.push(Message { item, writer: record.origin.0, state, is_finished: record.offset < committed });
            }
        }
        all
    }

    fn append_of(&self, partition: Partition, record: &StoredRecord) -> Stamp {
        let appends = self.partitions.get(&partition).map(|it| &it.appends);
        let batch = appends.and_then(|appends| appends.range(..=(record.leader_epoch, record.offset)).next_back());
        batch.map_or_else(Stamp::default, |(_, stamp)| *stamp)
    }

    /// A record is done once the groups of all workers have committed a higher offset.
    fn commit_of(&self, plan: &Plan, partition: Partition, offset: i64, workers: &[&Consumer]) -> Progress {
        // A share group commits no offsets.
        let is_committing = |group: &&String| !plan.is_share_group(group);
        let groups: Option<Vec<&String>> = workers.iter().map(|it| it.group.as_ref().filter(is_committing)).collect();
        let Some(groups) = groups.filter(|groups| !groups.is_empty()) else {
            let has_commits = || {
                self.partitions.iter().any(|(it, history)| it.topic == partition.topic && !history.commits.is_empty())
            };
            return self
                .partitions
                .get(&partition)
                .map_or(Progress::Unknown, |it| it.observed_progress(plan, offset, has_commits));
        };
        let Some(history) = self.partitions.get(&partition) else { return Progress::Pending };
        let commit = |group: &String| {
            let commits = history.commits.get(&Name::new(group))?;
            commits.get(commits.partition_point(|(committed, _)| *committed <= offset)).map(|(_, stamp)| *stamp)
        };
        let commits: Option<Vec<Stamp>> = groups.into_iter().map(commit).collect();
        match commits.into_iter().flatten().max() {
            Some(commit) if workers.iter().any(|it| history.was_served(&it.name, offset)) => Progress::Done(commit),
            Some(commit) => Progress::Skipped(commit),
            None => Progress::Pending,
        }
    }
}

/// An item that needs no output.
fn item_of(partition: Partition, record: &StoredRecord, stored: Stamp) -> Item {
    Item {
        key: record.key.clone(),
        value: record.value.clone(),
        envelope: Envelope { headers: record.headers.clone(), ..Envelope::default() },
        location: Location::Record(partition, record.offset),
        stored,
        progress: Progress::Optional,
    }
}

fn is_for_dead_letters(topic: &str) -> bool {
    let mut words = topic.split(|it: char| !it.is_ascii_alphabetic());
    words.any(|word| ["dlt", "dlq", "dead", "deadletter"].iter().any(|it| word.eq_ignore_ascii_case(it)))
}

fn is_built_in_producer(plan: &Plan, node: Name) -> bool {
    let service = service_of(node);
    plan.producers.iter().any(|it| it.name == service) && plan.program(service).is_none()
}

impl PartitionHistory {
    /// The progress of a record whose readers or groups the scenario does not declare, as far as fetches and commits show it.
    fn observed_progress(&self, plan: &Plan, offset: i64, topic_has_commits: impl Fn() -> bool) -> Progress {
        if !plan.has_programs()
            || plan.consumers.iter().any(|it| it.group.as_ref().is_some_and(|it| plan.is_share_group(it)))
        {
            return Progress::Unknown;
        }
        if let Some(progress) = self.shared.get(&offset) {
            return *progress;
        }
        let consumers = plan.consumers.iter().map(|it| it.name.as_str()).filter(|it| plan.program(it).is_none());
        let programs = plan.programs().map(|it| it.service.as_str());
        let readers = programs.chain(consumers);
        let is_served = |offset: i64| readers.clone().any(|service| self.was_served(service, offset));
        // A reader that never commits and has stopped reading may still hold its last records.
        let has_stopped = || self.appends.keys().next_back().is_some_and(|(_, last)| !is_served(*last));
        let later = |commits: &Vec<(i64, Stamp)>| commits.iter().find(|it| it.0 > offset).map(|it| it.1);
        match (is_served(offset), self.commits.values().find_map(later)) {
            (false, Some(commit)) => Progress::Skipped(commit),
            (false, None) => Progress::Unread,
            (true, None) if topic_has_commits() || has_stopped() => Progress::Pending,
            _ => Progress::Unknown,
        }
    }

    /// Whether a broker sent the record at `offset` to a node of the service.
    fn was_served(&self, service: &str, offset: i64) -> bool {
        let batch = self.served.get(service).and_then(|batches| batches.range(..=offset).next_back());
        batch.is_some_and(|(_, end)| offset < *end)
    }

    fn observe(&mut self, partition: Partition, event: &Event, is_verifying: bool) {
        let stamp = Stamp::of(event);
        match event.kind {
            EventKind::Appended { leading: true, leader_epoch, base_offset, .. } => {
                self.appends.insert((leader_epoch, base_offset), stamp);
            }
            EventKind::Served { client, base_offset, records, .. } => {
                let end = self.served.entry(service_of(client)).or_default().entry(base_offset).or_default();
                *end = (*end).max(base_offset + i64::from(records));
            }
            EventKind::OffsetCommitted { group, offset, .. } if !is_verifying => {
                let commits = self.commits.entry(group).or_default();
                if commits.last().is_none_or(|(highest, _)| offset > *highest) {
                    commits.push((offset, stamp));
                }
            }
            EventKind::ShareRecordsSettled { first, last, outcome, is_finished: true, .. } if !is_verifying => {
                let progress = match outcome {
                    ShareOutcome::Gap => return,
                    ShareOutcome::Accepted => Progress::Done(stamp),
                    ShareOutcome::Rejected => Progress::Removed(RemovalReason::Rejected, DeadLetter::No, stamp),
                    _ => Progress::Removed(RemovalReason::DeliveryLimit, DeadLetter::No, stamp),
                };
                self.shared.extend((first..=last).map(|offset| (offset, progress)));
            }
            EventKind::HighWatermarkMoved { to, leading: true, .. } => {
                self.high_watermark = self.high_watermark.max(to)
            }
            // A deposed leader may still apply an older decision.
            EventKind::BecameLeader { leader_epoch, log_end, .. } if leader_epoch >= self.leader_epoch => {
                self.leader_epoch = leader_epoch;
                if log_end < self.high_watermark {
                    self.add_gap(format!("{partition} lost records when {} became its leader at {stamp}", event.node));
                }
            }
            EventKind::PartitionCreated { .. } if self.high_watermark > 0 => {
                self.add_gap(format!("{partition} lost its records, and was created again at {stamp}"));
            }
            EventKind::LogStartMoved { to: 1.., .. } => self.add_gap(format!(
                "records of {partition} were deleted at {stamp}; raise the topic's retention.ms and retention.bytes"
            )),
            EventKind::LogCleaned { removed: 1.., .. } => self.add_gap(format!(
                "compaction removed records of {partition} at {stamp}; set the topic's cleanup.policy to `delete`"
            )),
            _ => {}
        }
    }

    fn add_gap(&mut self, gap: String) {
        self.gap.get_or_insert(gap);
    }
}
