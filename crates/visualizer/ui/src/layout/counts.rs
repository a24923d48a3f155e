//! Builds the counts above the map, and the list that each of them opens.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use figures::text::counted;
use state::ClusterState;
use trace::Name;

use super::topics::Instant;
use super::{format_time, grouped};
use crate::model::{Awaited, Channel, ChannelCounts, ChannelState, Condition, Loss, Model, Severity, Wait};

/// The subject of a count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Counted {
    /// The partitions or queues with this problem, or all of them.
    Channels(Condition),
    Waits,
    Losses,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Count {
    pub subject: Counted,
    /// The number, or `?` if the trace cannot tell it.
    pub number: String,
    pub label: String,
    pub severity: Severity,
}

/// The counts at an instant. `channels` are those of its state.
pub(crate) fn counts(at: Instant, channels: &[ChannelState]) -> Vec<Count> {
    let (model, totals) = (at.model, ChannelCounts::of(channels));
    let count = |subject, number: u64, label: String, severity| Count {
        subject,
        number: grouped(number),
        label,
        severity: if number == 0 { Severity::Normal } else { severity },
    };
    let plural = |number: u64, noun: &str| format!("{noun}{}", if number == 1 { "" } else { "s" });
    let mut counts = Vec::new();
    if !model.traffic().channels.is_empty() {
        let all = totals.all as u64;
        counts.push(count(
            Counted::Channels(Condition::Healthy),
            all,
            plural(all, model.terms().partition),
            Severity::Normal,
        ));
        for problem in Condition::PROBLEMS {
            let Some(label) = model.problem_label(problem) else { continue };
            let severity = if problem == Condition::Degraded { Severity::Warning } else { Severity::Error };
            counts.push(count(Counted::Channels(problem), totals.get(problem) as u64, label.to_owned(), severity));
        }
    }
    // Only the clients of a scenario record their work.
    if !model.services().work.is_empty() {
        let services = BTreeSet::from_iter(model.waits_at(at.time).map(|(service, _)| service)).len() as u64;
        counts.push(count(
            Counted::Waits,
            services,
            format!("{} waiting", plural(services, "service")),
            Severity::Warning,
        ));
    }
    match model.losses() {
        Some(losses) => {
            let label = if losses.are_timed { "lost" } else { "lost by the end" };
            counts.push(count(Counted::Losses, losses.count(at.time), label.to_owned(), Severity::Violation));
        }
        None if model.traffic().channels.is_empty() => {}
        None => counts
            .push(Count { number: "?".to_owned(), ..count(Counted::Losses, 0, "lost".to_owned(), Severity::Normal) }),
    }
    counts
}

/// The reason for a service's wait at `time` (ns), whose state is `state`.
pub(crate) fn wait_reason(
    model: &Model,
    state: &ClusterState,
    time: u64,
    service: Name,
    wait: &Wait,
) -> Option<String> {
    (model.layouts().obstacle_of_wait)(model, state, service, wait).or_else(|| {
        // The story names a reader by its group.
        let groups = model.services().readers.iter().filter(|(_, reader)| reader.service == service).map(|it| *it.0);
        let cause =
            groups.chain([service]).find_map(|client| model.diagnosed_cause(client, wait.partition.topic, time))?;
        Some(format!("for most of this wait, {cause}"))
    })
}

/// Describes the longest wait in progress, of one service or of any, with its reason.
pub(crate) fn describe_longest_wait(at: Instant, of: Option<Name>) -> Option<String> {
    let waits = at.model.waits_at(at.time).filter(|(service, _)| of.is_none_or(|of| of == *service));
    // A reader mostly waits because a writer does.
    let (service, wait) = waits.min_by_key(|(_, wait)| (is_read(wait), wait.from))?;
    let channel = channel_of(&wait);
    Some(match wait_reason(at.model, at.state, at.time, service, &wait) {
        Some(reason) => format!("{service} waits to {} {channel}: {reason}", verb(&wait)),
        None => format!("{service} waits to {} {channel}", verb(&wait)),
    })
}

pub(super) fn is_read(wait: &Wait) -> bool {
    matches!(wait.awaited, Awaited::Records | Awaited::Messages)
}

fn verb(wait: &Wait) -> &'static str {
    if is_read(wait) { "read" } else { "write to" }
}

pub(crate) fn channel_of(wait: &Wait) -> Channel {
    match wait.awaited {
        Awaited::Acknowledgement | Awaited::Records => Channel::Partition(wait.partition),
        _ => Channel::Queue(wait.partition.topic),
    }
}

/// The value of a cell, which also orders its column.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Value {
    None,
    Word(&'static str),
    /// A broker, by its id.
    Broker(i32),
    Channel(Channel),
    Number(i64),
    /// So many of so many.
    Share(usize, usize),
    /// A time of the run, in ns.
    Time(u64),
    /// The worst is first.
    Condition(Reverse<Condition>, &'static str),
}

impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Value::None => f.write_str("\u{2013}"),
            Value::Word(word) | Value::Condition(_, word) => f.write_str(word),
            Value::Broker(id) => trace::broker_name(*id).fmt(f),
            Value::Channel(channel) => channel.fmt(f),
            Value::Number(number) => number.fmt(f),
            Value::Share(some, all) => write!(f, "{some} of {all}"),
            Value::Time(time) => f.write_str(&format_time(*time)),
        }
    }
}

/// The subject of a row.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Item {
    Channel(ChannelState),
    Wait(Name, Wait),
    Loss(Loss),
}

impl Item {
    /// The cause of the row's trouble. Finding it is too slow for rows that are not visible.
    pub fn reason(&self, at: Instant) -> Option<String> {
        match *self {
            Item::Channel(it) if it.condition() == Condition::Healthy => None,
            Item::Channel(ChannelState { channel: Channel::Partition(partition), minimum, .. }) => {
                Some(at.state.obstacle_of_partition(partition, minimum)?.words)
            }
            Item::Channel(ChannelState { channel: Channel::Queue(queue), .. }) => {
                Some(at.state.obstacle_of_queue(queue)?.words)
            }
            Item::Wait(service, wait) => wait_reason(at.model, at.state, at.time, service, &wait),
            Item::Loss(_) => None,
        }
    }
}

pub(crate) const COLUMNS: usize = 4;

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct List {
    pub headers: [&'static str; COLUMNS],
    pub rows: Vec<(Item, [Value; COLUMNS])>,
    /// A sentence about the rows that the list leaves out.
    pub note: Option<String>,
}

/// The order and the filter of a list.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct ListOptions {
    pub column: usize,
    pub is_descending: bool,
    /// A row must have each word in one of its cells.
    pub filter: String,
}

pub(crate) fn list(at: Instant, channels: &[ChannelState], subject: Counted, options: &ListOptions) -> List {
    let mut list = match subject {
        Counted::Channels(problem) => list_channels(at.model, channels, problem),
        Counted::Waits => list_waits(at),
        Counted::Losses => list_losses(at),
    };
    for word in options.filter.to_lowercase().split_whitespace() {
        list.rows.retain(|(_, values)| values.iter().any(|value| value.to_string().to_lowercase().contains(word)));
    }
    list.rows.sort_by_key(|(_, values)| values[options.column]);
    if options.is_descending {
        list.rows.reverse();
    }
    list
}

/// The words for the worst problem of a partition or queue.
pub(crate) fn condition_label(model: &Model, condition: Condition) -> &'static str {
    model.problem_label(condition).unwrap_or("healthy")
}

fn list_channels(model: &Model, channels: &[ChannelState], problem: Condition) -> List {
    let row = |it: &ChannelState| {
        let values = [
            Value::Channel(it.channel),
            Value::Condition(Reverse(it.condition()), condition_label(model, it.condition())),
            it.leader.and_then(trace::broker_id).map_or(Value::None, Value::Broker),
            if it.replicas == 0 { Value::None } else { Value::Share(it.in_sync, it.replicas) },
        ];
        (Item::Channel(*it), values)
    };
    List {
        headers: [model.terms().partition, "state", model.terms().leader, "in sync"],
        rows: channels.iter().filter(|it| it.has(problem)).map(row).collect(),
        note: None,
    }
}

fn list_waits(at: Instant) -> List {
    let row = |(service, wait): (Name, Wait)| {
        let values = [
            Value::Word(service.as_str()),
            Value::Word(verb(&wait)),
            Value::Channel(channel_of(&wait)),
            Value::Time(wait.from),
        ];
        (Item::Wait(service, wait), values)
    };
    let headers = ["service", "waits to", at.model.terms().partition, "since"];
    List { headers, rows: at.model.waits_at(at.time).map(row).collect(), note: None }
}

fn list_losses(at: Instant) -> List {
    let terms = at.model.terms();
    let Some(losses) = at.model.losses() else {
        let note = "Only the run's verdict.json tells what was lost, and this trace has none that counts it.";
        return List { headers: [""; COLUMNS], rows: Vec::new(), note: Some(note.to_owned()) };
    };
    let row = |loss: &Loss| {
        let number = loss.offset.or(loss.record.map(|record| record.sequence as i64));
        let values = [
            Value::Channel(loss.channel),
            number.map_or(Value::None, Value::Number),
            loss.record.map_or(Value::None, |record| Value::Word(record.producer.as_str())),
            loss.at.map_or(Value::None, Value::Time),
        ];
        (Item::Loss(*loss), values)
    };
    let rows = Vec::from_iter(losses.until(at.time).iter().map(row));
    let others = counted(losses.total.saturating_sub(rows.len() as u64), &format!("more {}", terms.record));
    let note = match (rows.len() as u64) < losses.total {
        true if losses.are_timed => Some(format!("Later, the run loses {others}.")),
        true => Some(format!("The run also loses {others}, which the trace does not identify.")),
        false => None,
    };
    let has_offsets = losses.records.iter().any(|loss| loss.offset.is_some());
    List { headers: [terms.partition, if has_offsets { "offset" } else { "number" }, "sender", "lost at"], rows, note }
}
