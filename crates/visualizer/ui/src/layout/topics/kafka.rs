//! Builds the rows of Kafka's partitions, with the offsets and the state of each group.

use std::collections::{BTreeMap, BTreeSet};

use figures::text::counted;
use state::{ConsumerGroup, is_internal};
use trace::{Name, Partition, broker_name};

use super::{Cell, CellState, Contents, Heading, Instant, Line, Phrase, Row, Target, window};
use crate::layout::grouped;
use crate::layout::members::is_rebalancing;
use crate::model::{Channel, service_of, text_of};
use crate::run::Experiment;

pub(crate) const CONTENTS: Contents = Contents {
    lines,
    heading,
    row,
    legend: &[
        (CellState::Done, "committed"),
        (CellState::Delivered, "read, not committed"),
        (CellState::Waiting, "unread"),
        (CellState::Unreplicated, "not replicated yet"),
    ],
};

fn partitions_of(at: Instant, topic: Name) -> impl Iterator<Item = Partition> {
    at.state.partitions.iter().filter(move |(it, state)| it.topic == topic && !state.deleted).map(|(it, _)| *it)
}

/// Each client that reads a partition at any time, with the reader that it belongs to.
fn reads(at: Instant) -> impl Iterator<Item = (Partition, Name, Name)> {
    at.model.traffic().reads.iter().filter_map(|((client, channel), route)| match channel {
        Channel::Partition(partition) if !trace::NodeName::of(*client).is_runner() => {
            Some((*partition, *client, route.group.unwrap_or(*client)))
        }
        _ => None,
    })
}

fn lines(at: Instant) -> Vec<Line> {
    let existing = at.state.partitions.iter().filter(|(it, state)| !is_internal(it.topic) && !state.deleted);
    let mut topics: BTreeMap<Name, (Vec<Partition>, BTreeSet<Name>)> = BTreeMap::new();
    existing.for_each(|(partition, _)| topics.entry(partition.topic).or_default().0.push(*partition));
    for (partition, _, reader) in reads(at) {
        topics.get_mut(&partition.topic).into_iter().for_each(|(_, readers)| _ = readers.insert(reader));
    }
    let mut lines = Vec::new();
    for (topic, (partitions, readers)) in topics {
        for reader in readers.iter().copied().map(Some).chain(readers.is_empty().then_some(None)) {
            lines.push(Line::Heading(topic, reader));
            lines.extend(partitions.iter().map(|partition| Line::Row(Channel::Partition(*partition), reader)));
        }
    }
    lines
}

fn heading(at: Instant, topic: Name, reader: Option<Name>) -> Heading {
    let clients = reads(at).filter(|(partition, _, it)| partition.topic == topic && Some(*it) == reader);
    let clients: BTreeSet<Name> = clients.map(|(_, client, _)| client).collect();
    let is_group = reader.is_some_and(|reader| !clients.contains(&reader));
    let group = reader.and_then(|reader| at.state.groups.get(&reader));
    let members = group.iter().flat_map(|group| group.members.values().map(|member| member.client));
    let has_started = |client: &&Name| at.state.nodes.contains_key(*client);
    let members: BTreeSet<Name> = members.chain(clients.iter().filter(has_started).copied()).collect();
    let service = clients.first().and_then(|client| service_of(*client)).filter(|_| is_group);
    Heading {
        title: format!("topic {topic}"),
        reader: match reader {
            Some(name) if is_group => describe_group(name, group),
            Some(name) => Phrase::new(format!("read by {name}, without a group"), false),
            None => Phrase::new("no reader", false),
        },
        members: members.into_iter().filter(|_| is_group).map(|node| Phrase::of_client(at, node)).collect(),
        experiments: at.model.plan().map(|plan| experiments(at, plan, topic, service)).unwrap_or_default(),
    }
}

fn describe_group(name: Name, group: Option<&ConsumerGroup>) -> Phrase {
    match group {
        Some(group) if is_rebalancing(group.state) => Phrase::new(format!("group {name}: rebalancing"), true),
        Some(group) if group.size > 0 => {
            let members = counted(group.size.into(), "member");
            Phrase::new(format!("group {name}: stable, {members}, generation {}", group.generation), false)
        }
        _ => Phrase::new(format!("group {name}: no members"), group.is_some()),
    }
}

fn experiments(at: Instant, plan: &plan::Plan, topic: Name, service: Option<Name>) -> Vec<(String, Experiment)> {
    let mut experiments = Vec::from_iter(service.map(|it| ("+ consumer".to_owned(), Experiment::AddConsumer(it))));
    let partitions = partitions_of(at, topic).count() as u32 + 1;
    experiments.push(("+ partition".to_owned(), Experiment::AddPartition(topic, partitions)));
    let producer = plan.producers.iter().find(|it| it.topic == topic.as_str() && it.transactions.is_none());
    if let Some(acks) = producer.filter(|_| !plan.has_processes()).and_then(|it| it.config.text("acks")) {
        let other = if acks == "all" { "1" } else { "all" };
        experiments.push((format!("acks {acks} \u{2192} {other}"), Experiment::Acks(topic, other)));
    }
    experiments
}

fn row(at: Instant, channel: Channel, reader: Option<Name>, room: usize) -> Row {
    let partition = channel.as_partition();
    let Some(stored) = at.state.partitions.get(&partition) else { return Row::default() };
    // Without a leader, the longest log has the records that the next one may have.
    let log = stored.leading_replica().or_else(|| stored.replicas.values().max_by_key(|replica| replica.log_end));
    let (start, end) = log.map_or((0, 0), |log| (log.log_start, log.log_end.max(log.log_start)));
    let group = reader.and_then(|reader| at.state.groups.get(&reader));
    let owner = group.map_or(reader, |group| {
        group.members.values().find(|member| member.assigned.contains(&partition)).map(|member| member.client)
    });
    let position = owner.and_then(|owner| at.state.clients.get(&owner)?.partitions.get(&partition)?.position);
    // An earlier owner may have read further than the present one.
    let members = at.state.clients.values().filter(|client| group.is_some() && client.membership.group == reader);
    let read_to = members.filter_map(|client| client.partitions.get(&partition)?.position).max().max(position);
    let shared = reader.and_then(|reader| at.state.share_groups.get(&reader)?.partitions.get(&partition));
    let (cursor_name, cursor) = match (shared, group) {
        (Some(shared), _) => ("start offset", Some(shared.start_offset())),
        (None, Some(group)) => ("committed", group.committed.get(&partition).map(|it| it.offset)),
        (None, None) => ("position", position),
    };
    let cell = |index: u64| {
        let offset = start + index as i64;
        let record = at.model.records().seen_at(at.model, partition, offset, at.event);
        let sent = record.and_then(|record| at.model.records().sent(record));
        let key = sent.and_then(|sent| text_of(&at.model.events()[sent])).map(|text| text.key.clone());
        let is_held =
            shared.map_or(Some(offset) < read_to, |it| it.in_flight.get(&offset).is_some_and(Option::is_some));
        let state = match () {
            () if Some(offset) < cursor => CellState::Done,
            () if is_held => CellState::Delivered,
            () if log.is_some_and(|log| offset >= log.high_watermark) => CellState::Unreplicated,
            () => CellState::Waiting,
        };
        let target = Target::Offset(partition, offset, record);
        Cell::Record { number: offset.to_string(), key: key.unwrap_or_default(), state, target }
    };
    let focus = cursor.unwrap_or(if reader.is_some() { start } else { end });
    let losses = at.model.losses().filter(|losses| losses.are_timed).map_or(&[][..], |losses| losses.until(at.time));
    let lost = losses.iter().filter(|loss| loss.channel == channel).count() as u64;
    let room = room.saturating_sub(usize::from(lost > 0));
    let (slots, index) = window((end - start) as u64, (focus - start).max(0) as u64, room);
    let lag = reader.and_then(|reader| at.model.lag(at.state, reader, partition)).map(|lag| lag.max(0) as u64);
    let parts = [cursor.map(|it| format!("{cursor_name} {it}")), lag.map(|lag| format!("lag {}", grouped(lag)))];
    Row {
        name: partition.to_string(),
        leader: stored.leader.filter(|_| stored.leaderless_since.is_none()).map(broker_name),
        cells: slots
            .into_iter()
            .map(|slot| slot.into_cell(cell))
            .chain((lost > 0).then_some(Cell::Lost(lost)))
            .collect(),
        cursor: cursor.map(|_| index),
        progress: Phrase::new(Vec::from_iter(parts.into_iter().flatten()).join(", "), false),
        owner: match (owner, group) {
            _ if shared.is_some() => Phrase::new("shared by the members", false),
            (Some(owner), _) if at.state.nodes.contains_key(&owner) || group.is_some() => Phrase::of_client(at, owner),
            (None, Some(group)) if !group.has_unknown_members() => Phrase::new("no owner", true),
            _ => Phrase::default(),
        },
    }
}
