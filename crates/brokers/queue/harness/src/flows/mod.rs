//! Folds the copies of messages in the queues that flows name, or with programs in all queues, and turns them into items.

mod from_clients;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use harness::judge::flows::{
    self, End, Envelope, IdReader, Item, Location, Message, MessageState, Progress, Publish, Side, Sources, Stamp,
    workers,
};
use plan::{Flow, FlowEnd, Plan};
use sorted::{Map, Set};
use state::{ClusterState, Router};
use trace::{DeadLetter, DrainOutcome, Event, EventKind, Name, Phase, RemovalReason};

use self::from_clients::FromClients;

/// The history of the queues that flows name.
#[derive(Default)]
pub(crate) struct QueueHistory {
    ends: Set<Name>,
    /// Whether the other queues are included too.
    has_all: bool,
    /// By queue and message id.
    messages: BTreeMap<(Name, u64), MessageHistory>,
    /// Takes the place of `messages` on an original broker.
    from_clients: Option<FromClients>,
    /// The publisher and the id of each confirmed message.
    confirmed: BTreeSet<(Name, u64)>,
    /// The result of each queue's final read.
    drains: Map<Name, DrainOutcome>,
    /// The end of the last subscription to each queue that has had no delivery since. Kept at the final read if the queue
    /// has no consumer then.
    unsubscribed: Map<Name, (Name, Stamp)>,
    /// The queues to which each node is subscribed.
    subscriptions: BTreeSet<(Name, Name)>,
    is_verifying: bool,
    /// The queues that had messages when the final read began, each with whether any had ever been delivered or dead-lettered.
    remaining: Map<Name, bool>,
    /// The greatest depth at the beginning of the final read, among the queues that have had a consumer.
    pub backlog: Option<(u64, Name)>,
}

/// The history of one message id in one queue.
#[derive(Default)]
struct MessageHistory {
    entries: Vec<Entry>,
    /// Whether the final read found the message.
    is_drained: bool,
}

/// One copy of a message in a queue.
struct Entry {
    id: u64,
    enqueued: Stamp,
    /// Whether the queue delivered or removed the copy, which proves that it was not lost before.
    was_seen: bool,
    /// The removal, unless the final read caused it.
    removal: Option<(RemovalReason, DeadLetter, Stamp)>,
}

impl QueueHistory {
    pub fn new(plan: &Plan) -> QueueHistory {
        let from_clients = plan.original.is_selected().then(|| FromClients::new(plan));
        let mut ends = flows::ends(plan);
        // An original reports no queue, so a program's copies are found only in the declared ones.
        if plan.has_programs() {
            ends.extend(plan.queueing().queues.iter().map(|it| Name::new(&it.name)));
        }
        QueueHistory { ends, has_all: plan.has_programs(), from_clients, ..QueueHistory::default() }
    }

    /// Applies an event of a queue broker or its clients. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        if !self.is_verifying {
            self.observe_subscriptions(event);
            if self.is_verifying {
                self.backlog = largest_backlog(before);
                let queues = before.queueing.queues.iter().filter(|(_, it)| !it.deleted && it.depth() > 0);
                self.remaining = queues.map(|(name, it)| (*name, it.delivered > 0 || it.dead_letters > 0)).collect();
            }
        }
        match event.kind {
            EventKind::MessageConfirmed { message } => drop(self.confirmed.insert((event.node, message))),
            EventKind::QueueDrained { queue, outcome } => drop(self.drains.insert(queue, outcome)),
            _ if before.queueing.is_repeated(&event.kind) => {}
            _ => match &mut self.from_clients {
                Some(from_clients) => from_clients.observe(event, before, &self.ends),
                None => self.observe_queue(&event.kind, Stamp::of(event)),
            },
        }
    }

    fn observe_subscriptions(&mut self, event: &Event) {
        let (node, stamp) = (event.node, Stamp::of(event));
        match event.kind {
            EventKind::SubscriptionStarted { queue, .. } => _ = self.subscriptions.insert((node, queue)),
            EventKind::SubscriptionEnded { queue, reason } => {
                self.subscriptions.remove(&(node, queue));
                self.unsubscribed.insert(queue, (reason, stamp));
            }
            EventKind::NodeStopped { .. } => {
                for (_, queue) in self.subscriptions.iter().filter(|(subscriber, _)| *subscriber == node) {
                    self.unsubscribed.insert(*queue, (Name::new("its process ended"), stamp));
                }
                self.subscriptions.retain(|(subscriber, _)| *subscriber != node);
            }
            EventKind::MessageReceived { queue, .. } => _ = self.unsubscribed.remove(&queue),
            EventKind::PhaseBegan { phase: Phase::Verify } => {
                self.subscriptions.iter().for_each(|(_, queue)| _ = self.unsubscribed.remove(queue));
                self.is_verifying = true;
            }
            _ => {}
        }
    }

    fn observe_queue(&mut self, kind: &EventKind, stamp: Stamp) {
        let new_entry = |id| Entry { id, enqueued: stamp, was_seen: false, removal: None };
        match *kind {
            EventKind::MessageEnqueued { queue, entry, message, .. } if self.has_all || self.ends.contains(&queue) => {
                self.messages.entry((queue, message)).or_default().entries.push(new_entry(entry));
            }
            // A broker can end between storing a message and reporting it.
            EventKind::QueueRecovered { queue, ref entries } if self.ends.contains(&queue) => {
                for &(entry, message) in entries {
                    let known = &mut self.messages.entry((queue, message)).or_default().entries;
                    if known.iter().all(|it| it.id != entry) {
                        known.push(new_entry(entry));
                    }
                }
            }
            EventKind::MessageAssigned { queue, entry, message, .. } => self.see(queue, message, entry, None),
            EventKind::MessageRemoved { queue, entry, message, reason, dead_letter, .. } => {
                self.see(queue, message, entry, Some((reason, dead_letter, stamp)));
            }
            EventKind::MessageDrained { queue, message } => {
                self.messages.get_mut(&(queue, message)).into_iter().for_each(|it| it.is_drained = true);
            }
            _ => {}
        }
    }

    fn see(&mut self, queue: Name, message: u64, entry: u64, removal: Option<(RemovalReason, DeadLetter, Stamp)>) {
        let Some(MessageHistory { entries, is_drained }) = self.messages.get_mut(&(queue, message)) else { return };
        if let Some(entry) = entries.iter_mut().rfind(|it| it.id == entry) {
            entry.was_seen = true;
            entry.removal = entry.removal.or(removal.filter(|_| !*is_drained));
        }
    }

    /// The items of a queue.
    pub fn end(&self, sources: &Sources<'_>, queue: Name, flow: &Flow, side: Side) -> End {
        let (publishes, mut end) = (sources.contents.publishes.borrow(), End::default());
        if matches!(self.drains.get(&queue), None | Some(DrainOutcome::Unavailable)) {
            end.gap = Some(format!("the final read could not read {queue} to its end"));
        }
        let dead_letter_of = sources.dead_letters(flow);
        let is_direct = !workers(sources.plan, flow).is_empty();
        let index = flow.ends().position(|end| *end == FlowEnd::Messages(queue.to_string()));
        let reader = IdReader::new(flow.part(index.unwrap_or_default()));
        let inferred = self.from_clients.as_ref().map(|it| it.messages(queue)).unwrap_or_default();
        let reported = self.messages.range((queue, 0)..=(queue, u64::MAX)).map(|(&(_, id), message)| (id, message));
        for (id, message) in reported.chain(inferred.iter().map(|(id, message)| (*id, message))) {
            let publishes = routed_to(sources.router, queue, publishes.get(&id).map_or(&[], Vec::as_slice));
            let is_confirmed = publishes.iter().any(|it| self.confirmed.contains(&(it.node, id)));
            let Some(messages) = assign_entries(&publishes, &message.entries, &reader) else {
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
                    _ if sources.contents.is_copy(id) => Progress::Optional,
                    Progress::Done(_) if !is_direct => Progress::Unknown,
                    Progress::Pending if dead_letter_of(id).is_none() => {
                        self.unsubscribed.get(&queue).map_or(Progress::Pending, |it| Progress::Unsubscribed(it.0, it.1))
                    }
                    Progress::Removed(reason, DeadLetter::AtMostOnce, at) if self.was_dropped(id, at) => {
                        Progress::Removed(reason, DeadLetter::No, at)
                    }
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

    /// Whether a dead letter is known to have reached no queue.
    fn was_dropped(&self, id: u64, removal: Stamp) -> bool {
        let copies = self.messages.iter().filter(|((_, it), _)| *it == id).flat_map(|(_, message)| &message.entries);
        self.has_all && self.from_clients.is_none() && copies.map(|it| it.enqueued.at).all(|at| at < removal.at)
    }

    /// The messages of all queues.
    pub fn all_messages(&self, sources: &Sources<'_>) -> Vec<Message> {
        let (publishes, mut all) = (sources.contents.publishes.borrow(), Vec::new());
        let of_queue = |queue: &Name| {
            let messages = self.from_clients.as_ref().map(|it| it.messages(*queue)).unwrap_or_default();
            messages.into_iter().map(|(id, message)| ((*queue, id), message)).collect::<Vec<_>>()
        };
        let inferred: Vec<_> = self.ends.iter().flat_map(of_queue).collect();
        for (&(queue, id), message) in self.messages.iter().chain(inferred.iter().map(|(key, it)| (key, it))) {
            let publishes = publishes.get(&id).map_or(&[][..], Vec::as_slice);
            let routed = routed_to(sources.router, queue, publishes);
            for (index, entry) in message.entries.iter().enumerate() {
                // A copy that no publish has routed here is the dead letter of the latest one.
                let Some(publish) = routed.get(index).copied().or(publishes.last()) else { continue };
                let state = self.state_of(sources, queue, message, entry);
                all.push(Message {
                    item: item_of(publish, queue, entry, Progress::Unknown),
                    writer: publish.node,
                    is_finished: state == MessageState::Removed,
                    state,
                });
            }
        }
        all
    }

    fn state_of(&self, sources: &Sources<'_>, queue: Name, message: &MessageHistory, entry: &Entry) -> MessageState {
        let remaining = self.remaining.get(&queue).copied();
        let is_present = if self.drains.contains_key(&queue) { message.is_drained } else { remaining.is_some() };
        let declared = sources.plan.queueing().queue(queue.as_str());
        let has_exit = declared.is_some_and(|it| it.text("x-dead-letter-exchange").is_some())
            || sources.contents.queues_with_dead_letters.borrow().contains(&queue);
        let has_reader = self.unsubscribed.contains_key(&queue) || self.subscriptions.iter().any(|it| it.1 == queue);
        match is_present && entry.removal.is_none() {
            true if has_exit || has_reader || remaining == Some(true) => MessageState::Waiting,
            true => MessageState::Kept,
            false => MessageState::Removed,
        }
    }
}

/// Selects the publishes of one message id that reach the queue, since a service may give an output the id of its input. Selects
/// all if none does, as for a dead letter.
fn routed_to<'p>(router: &Router, queue: Name, publishes: &'p [Publish]) -> Vec<&'p Publish> {
    let is_routed = |it: &&Publish| {
        publishes.len() > 1 && router.route(it.exchange, it.routing_key, &Default::default()).contains(&queue)
    };
    let routed: Vec<&Publish> = publishes.iter().filter(is_routed).collect();
    if routed.is_empty() { publishes.iter().collect() } else { routed }
}

fn item_of(publish: &Publish, queue: Name, entry: &Entry, progress: Progress) -> Item {
    Item {
        key: publish.correlation_id.clone().or(publish.message_id.clone()),
        value: Some(publish.body.clone()),
        envelope: Envelope { headers: publish.headers.clone(), ..Envelope::default() },
        location: Location::Message(queue),
        stored: entry.enqueued,
        progress,
    }
}

/// Assigns the copies of one message id to the publishes that made them. `None` if that is not certain.
fn assign_entries<'a>(
    publishes: &[&'a Publish],
    entries: &'a [Entry],
    reader: &IdReader,
) -> Option<Vec<(&'a Publish, &'a [Entry])>> {
    let (first, others) = publishes.split_first()?;
    let id = |publish: &Publish| reader.ids(&item_of(publish, Name::new(""), &entries[0], Progress::Unknown));
    let is_equal =
        |it: &&Publish| (&it.correlation_id, &it.body) == (&first.correlation_id, &first.body) && id(it) == id(first);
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
        // Only an inferred removal leaves a copy unseen, and such a copy may never have arrived.
        _ if !is_confirmed && entries.iter().all(|entry| !entry.was_seen) => Progress::Optional,
        (_, Some((reason, dead_letter, stamp))) => Progress::Removed(reason, dead_letter, stamp),
        _ if is_confirmed => Progress::Lost,
        _ => Progress::Optional,
    }
}

/// The depth and the name of the longest queue that has had a consumer, unless all such queues are empty.
pub fn largest_backlog(state: &ClusterState) -> Option<(u64, Name)> {
    let queues = state.queueing.queues.iter().filter(|(_, it)| !it.deleted && it.delivered > 0 && it.depth() > 0);
    queues.map(|(name, queue)| (queue.depth(), *name)).max()
}
