//! Builds the rows of queues, with their ready and unacknowledged messages.

use std::collections::BTreeSet;

use figures::text::counted;
use trace::{EventKind, Name};

use super::{Cell, CellState, Contents, Heading, Instant, Line, Phrase, Row, Target, window};
use crate::layout::grouped;
use crate::model::{Channel, service_of};
use crate::run::Experiment;

pub(crate) const CONTENTS: Contents = Contents {
    lines,
    heading,
    row,
    legend: &[
        (CellState::Done, "has left the queue"),
        (CellState::Delivered, "unacknowledged"),
        (CellState::Waiting, "ready"),
    ],
};

fn lines(at: Instant) -> Vec<Line> {
    let is_used =
        |name: &Name| at.model.queues().entries.contains_key(name) || name.as_str() != plan::DEAD_LETTER_QUEUE;
    let queues =
        at.state.queueing.queues.iter().filter(|(name, it)| !it.deleted && it.queue_type.is_some() && is_used(name));
    queues.flat_map(|(name, _)| [Line::Heading(*name, None), Line::Row(Channel::Queue(*name), None)]).collect()
}

fn heading(at: Instant, name: Name, _: Option<Name>) -> Heading {
    let consumers = at.state.queueing.queues.get(&name).into_iter().flat_map(|queue| queue.consumers.values());
    let consumers: BTreeSet<Name> = consumers.map(|consumer| consumer.client).collect();
    let readers = at.model.traffic().reads.keys().filter(|(_, channel)| *channel == Channel::Queue(name));
    let service = readers.filter_map(|(client, _)| service_of(*client)).next();
    let plan = at.model.plan();
    let is_consumer =
        |service: &Name| plan.is_some_and(|plan| plan.consumers.iter().any(|it| it.name == service.as_str()));
    let mut experiments =
        Vec::from_iter(service.filter(is_consumer).map(|it| ("+ consumer".to_owned(), Experiment::AddConsumer(it))));
    let publisher = plan.filter(|plan| !plan.has_processes()).and_then(|plan| {
        let producer = plan.producers.iter().find(|it| it.topic == name.as_str())?;
        producer.publisher.as_ref()
    });
    experiments.extend(publisher.map(|it| {
        let text = if it.persistent { "persistent \u{2192} transient" } else { "transient \u{2192} persistent" };
        (text.to_owned(), Experiment::Persistent(name, !it.persistent))
    }));
    Heading {
        title: format!("{} {name}", at.state.destination_kind(name)),
        reader: match consumers.len() {
            0 => Phrase::new("no consumer", service.is_some()),
            count => Phrase::new(counted(count as u64, "consumer"), false),
        },
        members: consumers.into_iter().map(|node| Phrase::of_client(at, node)).collect(),
        experiments,
    }
}

fn row(at: Instant, channel: Channel, _: Option<Name>, room: usize) -> Row {
    let name = channel.as_partition().topic;
    let Some(queue) = at.state.queueing.queues.get(&name) else { return Row::default() };
    let entries = at.model.queues().entries.get(&name).map_or(&[][..], |entries| entries.until(at.event));
    // A lost entry is never removed, so only the newest ones count, as many as the queue has.
    let (ready, unacked) = (queue.ready(), queue.unacked());
    let is_stored = |removed: Option<usize>| removed.is_none_or(|removed| removed > at.event);
    let stored = entries.iter().rev().filter(|it| is_stored(it.removed)).take((ready + unacked) as usize);
    let is_unacked = |entry| queue.copy().is_some_and(|copy| copy.unacked.contains_key(&entry));
    let (held, waiting): (Vec<_>, Vec<_>) = stored.partition(|it| is_unacked(it.entry));
    let done = entries.iter().rev().filter(|it| !is_stored(it.removed)).take(room);
    let in_order = [(waiting, CellState::Waiting), (held, CellState::Delivered), (done.collect(), CellState::Done)];
    let all: Vec<_> =
        in_order.iter().flat_map(|(entries, state)| entries.iter().map(move |it| (it.message, *state))).rev().collect();
    let (listed, removed) = (in_order[2].0.len() as u64, queue.removed.values().sum::<u64>());
    let unlisted = removed.saturating_sub(listed);
    let cell = |position: u64| {
        let Some((message, state)) = position.checked_sub(unlisted).map(|index| all[index as usize]) else {
            return Cell::Omitted(1);
        };
        let published = at.model.queues().published(message).map(|index| &at.model.events()[index]);
        let (number, key) = match published.map(|event| (event.node, &event.kind)) {
            Some((node, EventKind::MessagePublished { sequence, .. })) => (sequence.to_string(), node.to_string()),
            _ => ("?".to_owned(), String::new()),
        };
        Cell::Record { number, key, state, target: Target::Message(message) }
    };
    let (slots, cursor) = window(unlisted + all.len() as u64, unlisted + listed, room);
    let dead_letters = (queue.dead_letters > 0).then(|| format!("{} dead-lettered", grouped(queue.dead_letters)));
    Row {
        name: at.state.topic_of(name).map_or(name.to_string(), str::to_owned),
        leader: queue.leader,
        cells: slots.into_iter().map(|slot| slot.into_cell(cell)).collect(),
        cursor: Some(cursor),
        progress: Phrase::new(format!("{} ready, {} unacknowledged", grouped(ready), grouped(unacked)), false),
        owner: Phrase::new(dead_letters.unwrap_or_default(), true),
    }
}
