//! Collects the items at the ends of a flow from the final read, the history of the queues, and the facts.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use scenario::{Consumer, Flow, FlowEnd, Plan};
use state::Router;
use trace::{DrainOutcome, Name, Partition, RemovalReason};

use super::contents::{Contents, Publish, StoredRecord};
use super::history::{Entry, History};
use super::item::{End, Item, Location, Progress, Stamp};
use crate::failing::{FailingRecords, RecordId};
use crate::service_rows::service_of;
use crate::user_services::Fact;

/// Everything that a finished run knows about the ends of its flows.
pub struct Sources<'a> {
    pub plan: &'a Plan,
    pub history: &'a History,
    pub contents: &'a Contents,
    pub failing: &'a FailingRecords,
    pub facts: &'a [Fact],
    pub router: &'a Router,
}

/// The end of a flow at which an item is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Side {
    Input,
    Output,
}

/// The consumers whose commits or acknowledgements show that an input is finished. Empty if the outputs come from a service further on.
pub fn workers<'a>(plan: &'a Plan, flow: &Flow) -> Vec<&'a Consumer> {
    let FlowEnd::Messages(from) = &flow.from else { return Vec::new() };
    let is_declared_writer = |consumer: &&Consumer| match &flow.to {
        FlowEnd::Messages(to) => consumer.output.as_ref().is_some_and(|output| output.to == *to),
        FlowEnd::Facts(name) => plan.program(&consumer.name).is_some_and(|it| it.facts.contains_key(name)),
    };
    let readers = plan.consumers.iter().filter(|consumer| consumer.topics.contains(from));
    if plan.consumers.iter().any(|consumer| is_declared_writer(&consumer)) {
        return readers.filter(is_declared_writer).collect();
    }
    let programs: Vec<_> = readers.clone().filter(|consumer| plan.program(&consumer.name).is_some()).collect();
    if programs.is_empty() { readers.collect() } else { programs }
}

impl Sources<'_> {
    /// The items at one end of the flow.
    pub fn end(&self, flow: &Flow, side: Side) -> End {
        let mut end = match if side == Side::Input { &flow.from } else { &flow.to } {
            FlowEnd::Facts(name) => self.facts(name),
            FlowEnd::Messages(queue) if self.plan.has_queues() => self.queue(Name::new(queue), flow, side),
            FlowEnd::Messages(topic) => self.topic(Name::new(topic), flow),
        };
        // Kafka's services keep running during the final read, which reaches the partitions at different times.
        if let Some(verify) = self.history.verify.filter(|_| !self.plan.has_queues()) {
            end.items.retain(|item| item.stored < verify);
        }
        end.items.sort_by_key(|item| item.stored);
        end
    }

    fn facts(&self, name: &str) -> End {
        let mut seen = BTreeSet::new();
        let mut end = End::default();
        for fact in self.facts.iter().filter(|fact| fact.what.as_str() == name) {
            let id = Some(Bytes::from(fact.id.clone()));
            end.items.push(Item {
                key: id.clone(),
                value: id,
                location: Location::Fact(fact.node),
                stored: Stamp { event: fact.event, at: fact.at },
                progress: if seen.insert(&fact.id) { Progress::Unknown } else { Progress::Optional },
            });
        }
        end
    }

    fn topic(&self, topic: Name, flow: &Flow) -> End {
        let (reads, mut end) = (self.contents.partitions.borrow(), End::default());
        let workers = workers(self.plan, flow);
        let dead_letter_of = self.dead_letters(flow);
        let mut records = Vec::new();
        for (partition, read) in reads.iter().filter(|(partition, _)| partition.topic == topic) {
            let removal = self.history.partitions.get(partition).and_then(|it| it.gap.clone());
            end.gap = end.gap.or(read.gap.clone()).or(removal);
            records.extend(read.records.iter().map(|it| (self.append_of(*partition, it), *partition, it)));
        }
        if reads.keys().all(|partition| partition.topic != topic) {
            end.gap = Some(format!("the final read did not include {topic}; declare it as a [[topic]]"));
        }
        records.sort_by_key(|(stored, ..)| *stored);
        let mut seen = BTreeSet::new();
        for (stored, partition, StoredRecord { offset, key, value, origin, .. }) in records {
            // A processor gives a record a new number each time it writes it.
            let number = self.is_built_in_producer(origin.0).then_some(origin);
            let progress = match seen.insert((number, key, value)) {
                true => dead_letter_of(RecordId::of(origin.0, origin.1).hash)
                    .unwrap_or_else(|| self.commit_of(partition, *offset, &workers)),
                false => Progress::Optional,
            };
            let location = Location::Record(partition, *offset);
            end.items.push(Item { key: key.clone(), value: value.clone(), location, stored, progress });
        }
        end
    }

    /// Returns a function that finds, by its hash, an input that a worker has dead-lettered, at once or after retry stages.
    fn dead_letters(&self, flow: &Flow) -> impl Fn(u64) -> Option<Progress> {
        let (workers, mut by_original) = (workers(self.plan, flow), BTreeMap::new());
        for (&(service, hash), &(to, stamp)) in &self.history.dead_letters {
            if workers.iter().any(|worker| worker.name == service) {
                by_original.insert(self.failing.original_hash(hash), Progress::DeadLettered(to, stamp));
            }
        }
        move |hash| by_original.get(&self.failing.original_hash(hash)).copied()
    }

    fn is_built_in_producer(&self, node: Name) -> bool {
        let service = service_of(node);
        self.plan.producers.iter().any(|it| it.name == service) && self.plan.program(service).is_none()
    }

    fn append_of(&self, partition: Partition, record: &StoredRecord) -> Stamp {
        let appends = self.history.partitions.get(&partition).map(|it| &it.appends);
        let batch = appends.and_then(|appends| appends.range(..=(record.leader_epoch, record.offset)).next_back());
        batch.map_or_else(Stamp::default, |(_, stamp)| *stamp)
    }

    /// A record is done once the groups of all workers have committed a higher offset.
    fn commit_of(&self, partition: Partition, offset: i64, workers: &[&Consumer]) -> Progress {
        // A share group commits no offsets.
        let is_committing = |group: &&String| !self.plan.is_share_group(group);
        let groups: Option<Vec<&String>> = workers.iter().map(|it| it.group.as_ref().filter(is_committing)).collect();
        let Some(groups) = groups.filter(|groups| !groups.is_empty()) else { return Progress::Unknown };
        let Some(history) = self.history.partitions.get(&partition) else { return Progress::Pending };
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

    fn queue(&self, queue: Name, flow: &Flow, side: Side) -> End {
        let (publishes, mut end) = (self.contents.publishes.borrow(), End::default());
        if matches!(self.history.drains.get(&queue), None | Some(DrainOutcome::Unavailable)) {
            end.gap = Some(format!("the final read could not read {queue} to its end"));
        }
        let dead_letter_of = self.dead_letters(flow);
        let is_direct = !workers(self.plan, flow).is_empty();
        for (&(_, id), message) in self.history.messages.range((queue, 0)..=(queue, u64::MAX)) {
            let publishes = self.routed_to(queue, publishes.get(&id).map_or(&[], Vec::as_slice));
            let is_confirmed = publishes.iter().any(|it| self.history.confirmed.contains(&(it.node, id)));
            let Some(messages) = assign_entries(&publishes, &message.entries, flow) else {
                end.gap.get_or_insert_with(|| describe_ambiguity(queue, &publishes, &message.entries));
                continue;
            };
            for (publish, entries) in messages {
                let item = |entry: &Entry, progress| item_of(publish, queue, entry, progress);
                if side == Side::Output {
                    end.items.extend(outputs(entries, is_confirmed).into_iter().map(|it| item(it, Progress::Unknown)));
                    continue;
                }
                let progress = match progress_of(entries, message.is_drained, is_confirmed) {
                    Progress::Done(_) if !is_direct => Progress::Unknown,
                    progress => dead_letter_of(id).unwrap_or(progress),
                };
                end.items.push(item(&entries[0], progress));
                // A message that returns through a dead-letter exchange is not a second input.
                let kept = entries.iter().filter(|it| it.removal.is_none_or(|it| it.0 == RemovalReason::Acked));
                end.items.extend(kept.skip(1).map(|entry| item(entry, Progress::Optional)));
            }
        }
        end
    }

    /// Selects the publishes of one message id that reach the queue, since a service may give an output the id of its input. Selects
    /// all if none does, as for a dead letter.
    fn routed_to<'p>(&self, queue: Name, publishes: &'p [Publish]) -> Vec<&'p Publish> {
        let is_routed = |it: &&Publish| {
            publishes.len() > 1 && self.router.route(it.exchange, it.routing_key, &Default::default()).contains(&queue)
        };
        let routed: Vec<&Publish> = publishes.iter().filter(is_routed).collect();
        if routed.is_empty() { publishes.iter().collect() } else { routed }
    }
}

fn item_of(publish: &Publish, queue: Name, entry: &Entry, progress: Progress) -> Item {
    Item {
        key: publish.correlation_id.clone().or(publish.message_id.clone()),
        value: Some(publish.body.clone()),
        location: Location::Message(queue),
        stored: entry.enqueued,
        progress,
    }
}

/// Assigns the copies of one message id to the publishes that made them. `None` if that is not certain.
fn assign_entries<'a>(
    publishes: &[&'a Publish],
    entries: &'a [Entry],
    flow: &Flow,
) -> Option<Vec<(&'a Publish, &'a [Entry])>> {
    let (first, others) = publishes.split_first()?;
    let id = |publish| item_of(publish, Name::new(""), &entries[0], Progress::Unknown).id(&flow.by);
    let is_equal = |it: &&Publish| (&it.correlation_id, &it.body) == (&first.correlation_id, &first.body);
    if publishes.len() == entries.len() && !others.iter().all(is_equal) {
        return Some(publishes.iter().copied().zip(entries.chunks(1)).collect());
    }
    others.iter().all(|other| id(other) == id(first)).then(|| vec![(*first, entries)])
}

fn describe_ambiguity(queue: Name, publishes: &[&Publish], entries: &[Entry]) -> String {
    let message = format!("the message that entered {queue} at {}", entries[0].enqueued);
    match publishes.len() {
        0 => format!("no client was seen to publish {message}"),
        _ => format!("{message} shares its message-id with different messages; give each its own"),
    }
}

/// The copies that count as outputs. If the broker lost all, one counts if the broker had confirmed it.
fn outputs(entries: &[Entry], is_confirmed: bool) -> Vec<&Entry> {
    let seen: Vec<&Entry> = entries.iter().filter(|entry| entry.was_seen).collect();
    if seen.is_empty() && is_confirmed { vec![&entries[0]] } else { seen }
}

fn progress_of(entries: &[Entry], is_drained: bool, is_confirmed: bool) -> Progress {
    let mut removals = entries.iter().filter_map(|entry| entry.removal);
    match (removals.clone().find(|it| it.0 == RemovalReason::Acked), removals.next_back()) {
        (Some((.., ack)), _) => Progress::Done(ack),
        _ if is_drained => Progress::Pending,
        (_, Some((reason, dead_letter, stamp))) => Progress::Removed(reason, dead_letter, stamp),
        _ if is_confirmed => Progress::Lost,
        _ => Progress::Optional,
    }
}
