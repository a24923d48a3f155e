//! Tracks the reading of programs by the brokers' events: the offsets that each was sent, and the groups that it used.
//!
//! A client library fetches ahead and discards, so a record that was sent to a program need not have been polled. Only the
//! converse is certain, and a program's position is its group's committed offset.

use std::collections::BTreeMap;

use judge::{Context, ProgramRow, service_of};
use sorted::Set;
use trace::{Event, EventId, EventKind, Name, Partition};

use crate::sparse::Table;

/// The offsets of one partition that a client has learned of.
#[derive(Default)]
struct Sent {
    /// The half-open ranges of the batches in Fetch responses, by start. They neither overlap nor touch.
    ranges: BTreeMap<i64, i64>,
    /// The highest offset in a ListOffsets response.
    listed: i64,
    /// The highest position that any response has made possible.
    furthest: i64,
}

impl Sent {
    fn add(&mut self, mut from: i64, mut to: i64) {
        while let Some((&start, &end)) = self.ranges.range(..=to).next_back().filter(|(_, end)| **end >= from) {
            self.ranges.remove(&start);
            (from, to) = (from.min(start), to.max(end));
        }
        self.ranges.insert(from, to);
        self.furthest = self.furthest.max(to);
    }

    fn contains(&self, offset: i64) -> bool {
        self.ranges.range(..=offset).next_back().is_some_and(|(_, end)| offset < *end)
    }
}

/// The reading of all clients in a run with programs, until the final read. Empty in other runs.
#[derive(Default)]
pub(crate) struct ProgramReads {
    programs: Set<Name>,
    /// The nodes whose process has stopped.
    stopped: Set<Name>,
    /// By client and partition.
    sent: Table<(Name, Partition), Sent>,
    /// By client, group and topic: the last request for a committed offset.
    offset_fetches: Table<(Name, Name, Name), EventId>,
    /// Each client with a group that it has joined.
    members: Set<(Name, Name)>,
    /// Whether the brokers are Apache Kafka's own processes, which do not report their groups' members.
    is_original: bool,
    /// By group and partition.
    committed: Table<(Name, Partition), i64>,
    /// By group and partition: the highest commit since the last one from outside the group, such as an operator's reset.
    highest_commits: Table<(Name, Partition), i64>,
    /// By group and topic: the largest advance of a partition's offset by one commit.
    largest_steps: Table<(Name, Name), i64>,
}

/// One topic, as a program's service or declared group reads it.
pub(crate) struct Reading<'a> {
    reads: &'a ProgramReads,
    /// The group that the scenario declares, or else the service.
    pub reader: Name,
    pub is_declared_group: bool,
    pub topic: Name,
    /// The group in which the program really commits; `None` if it has committed nothing of the topic.
    pub group: Option<Name>,
    /// The reader's nodes, and all other members of `group`.
    pub clients: Vec<Name>,
}

impl ProgramReads {
    pub fn new(context: &Context) -> ProgramReads {
        ProgramReads { programs: context.programs.clone(), ..ProgramReads::default() }
    }

    #[inline]
    pub fn is_active(&self) -> bool {
        !self.programs.is_empty()
    }

    pub fn is_program(&self, node: Name) -> bool {
        self.programs.contains(&node)
    }

    pub fn is_running(&self, node: Name) -> bool {
        !self.stopped.contains(&node)
    }

    #[inline(never)]
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::Served { partition, base_offset, records, client, .. } => {
                let end = base_offset.saturating_add(records.into());
                self.sent.entry((client, partition)).or_default().add(base_offset, end);
            }
            EventKind::OffsetListed { partition, offset, client, .. } => {
                let sent = self.sent.entry((client, partition)).or_default();
                (sent.listed, sent.furthest) = (sent.listed.max(offset), sent.furthest.max(offset));
            }
            EventKind::OffsetServed { group, partition, offset, client } => {
                let sent = self.sent.entry((client, partition)).or_default();
                sent.furthest = sent.furthest.max(offset);
                self.offset_fetches.insert((client, group, partition.topic), event.id);
                self.members.extend(self.is_original.then_some((client, group)));
            }
            EventKind::ReleaseStarted { .. } => self.is_original = true,
            EventKind::NodeStarted { .. } => drop(self.stopped.remove(&event.node)),
            EventKind::NodeStopped { .. } => drop(self.stopped.insert(event.node)),
            EventKind::MemberJoined { group, client, .. } => drop(self.members.insert((client, group))),
            EventKind::OffsetCommitted { group, partition, offset, member, .. } => {
                let highest = self.highest_commits.entry((group, partition)).or_default();
                *highest = if member.as_str().is_empty() { offset } else { offset.max(*highest) };
                let before = self.committed.insert((group, partition), offset).unwrap_or(0);
                let largest = self.largest_steps.entry((group, partition.topic)).or_default();
                *largest = offset.saturating_sub(before).max(*largest);
            }
            // The offsets of a deleted topic say nothing about the recreated one.
            EventKind::PartitionCreated { partition, .. } => {
                let stale = self.sent.iter_mut().filter(|((_, of), _)| *of == partition);
                stale.for_each(|(_, sent)| *sent = Sent { furthest: sent.furthest, ..Sent::default() });
                let commits = self.highest_commits.iter_mut().filter(|((_, of), _)| *of == partition);
                commits.for_each(|(_, highest)| *highest = 0);
            }
            _ => {}
        }
    }

    /// The highest offset of the partition that any member of the group has learned of.
    pub fn furthest(&self, group: Name, partition: Partition) -> i64 {
        let members = self.members.iter().filter(|(_, joined)| *joined == group);
        members.filter_map(|(client, _)| self.sent.get(&(*client, partition))).map(|it| it.furthest).max().unwrap_or(0)
    }

    /// The topics of which the client was sent records.
    fn fetched_topics(&self, client: Name) -> impl Iterator<Item = Name> {
        let own = self.sent.iter().filter(move |((to, _), sent)| *to == client && !sent.ranges.is_empty());
        own.map(|((_, partition), _)| partition.topic)
    }

    /// The topics that programs are declared to read or have fetched, once for each reader.
    pub fn readings(&self, context: &Context) -> Vec<Reading<'_>> {
        let declared_group = |node: Name| context.clients.get(&node).and_then(|spec| spec.group);
        let reader_of = |node: Name| declared_group(node).unwrap_or_else(|| Name::new(service_of(node)));
        let mut pairs: Set<(Name, Name, bool)> = Set::new();
        for &node in &self.programs {
            let declared = context.clients.get(&node).into_iter().flat_map(|spec| spec.topics.iter().copied());
            let topics = declared.chain(self.fetched_topics(node));
            pairs.extend(topics.map(|topic| (topic, reader_of(node), declared_group(node).is_some())));
        }
        let reading = |(topic, reader, is_declared_group): (Name, Name, bool)| {
            let mut clients: Vec<Name> =
                context.clients.keys().copied().filter(|it| reader_of(*it) == reader).collect();
            let fetches = self.offset_fetches.iter().filter(|((by, _, of), _)| *of == topic && clients.contains(by));
            // A program may use a new group in each process, so the latest one counts.
            let used = fetches.max_by_key(|((_, group, _), event)| (*group == reader, **event)).map(|(key, _)| key.1);
            let group = used.or(is_declared_group.then_some(reader));
            let group = group.filter(|group| self.largest_steps.contains_key(&(*group, topic)));
            clients.extend(self.members.iter().filter(|(_, joined)| Some(*joined) == group).map(|(client, _)| *client));
            Reading { reads: self, reader, is_declared_group, topic, group, clients }
        };
        pairs.into_iter().map(reading).collect()
    }

    /// One row for each node of a program.
    pub fn rows(&self) -> Vec<ProgramRow> {
        let row = |&node: &Name| {
            let fetches = || self.offset_fetches.keys().filter(move |(client, ..)| *client == node);
            let joined = self.members.iter().filter(|(client, _)| *client == node).map(|(_, group)| *group);
            let groups = joined.chain(fetches().map(|(_, group, _)| *group)).collect();
            let subscribed = fetches().map(|(.., topic)| *topic).chain(self.fetched_topics(node)).collect();
            ProgramRow::new(node, groups, subscribed, self.fetched_topics(node).collect())
        };
        self.programs.iter().map(row).collect()
    }
}

impl Reading<'_> {
    fn sent(&self, partition: Partition) -> impl Iterator<Item = &Sent> {
        self.clients.iter().filter_map(move |client| self.reads.sent.get(&(*client, partition)))
    }

    /// Whether a Fetch response to one of the reader's clients had this offset.
    pub fn was_sent(&self, partition: Partition, offset: i64) -> bool {
        self.sent(partition).any(|sent| sent.contains(offset))
    }

    /// Whether the reader was sent a record of any topic.
    pub fn has_fetched(&self) -> bool {
        self.clients.iter().any(|client| self.reads.fetched_topics(*client).next().is_some())
    }

    /// Whether the topic holds the reader's state and is no input, like a changelog or a global table of Kafka Streams.
    ///
    /// Such a topic is not declared, and is read without a group by a program that writes it or commits other topics.
    pub fn is_restoration(&self, context: &Context, writes_topic: impl FnOnce() -> bool) -> bool {
        let mut specs = self.clients.iter().filter_map(|client| context.clients.get(client));
        let fetches = || self.reads.offset_fetches.keys().filter(|(client, ..)| self.clients.contains(client));
        let is_input = self.group.is_some()
            || specs.any(|spec| spec.topics.contains(&self.topic))
            || fetches().any(|(.., topic)| *topic == self.topic);
        let commits = fetches().any(|(_, group, topic)| self.reads.largest_steps.contains_key(&(*group, *topic)));
        !is_input && (commits || writes_topic())
    }

    /// The offset at which the reader began: the first one that it was sent, or else the one that ListOffsets gave it.
    pub fn start(&self, partition: Partition) -> i64 {
        let first = self.sent(partition).filter_map(|sent| sent.ranges.keys().next().copied()).min();
        first.or_else(|| self.sent(partition).map(|sent| sent.listed).max()).unwrap_or(0)
    }

    /// The highest offset that the reader's group has committed. A member that has been frozen may commit an older one afterwards.
    pub fn highest_commit(&self, partition: Partition) -> i64 {
        self.group.and_then(|group| self.reads.highest_commits.get(&(group, partition))).copied().unwrap_or(0)
    }

    /// The largest advance of an offset by one commit.
    pub fn largest_step(&self) -> i64 {
        self.group.and_then(|group| self.reads.largest_steps.get(&(group, self.topic))).copied().unwrap_or(0)
    }

    /// For example `group billing`, or a service's name.
    pub fn label(&self) -> String {
        match self.group.or(self.is_declared_group.then_some(self.reader)) {
            Some(group) => format!("group {group}"),
            None => self.reader.to_string(),
        }
    }
}

#[cfg(test)]
mod tests;
