//! Decides which channels get chips of their own in a broker, and merges the others into summary chips.

use std::collections::BTreeMap;

use trace::Name;

use super::{Broker, Channel, Chip, ChipKey, ChipRole, Context, Node, Status, counted, kafka, queue};
use crate::layout::grouped;

/// The text of a replica that does not exist yet.
pub(super) const NOT_CREATED: &str = "not created";

/// The channels behind each chip of one broker.
pub(super) struct ChipPlan(BTreeMap<ChipKey, Vec<Channel>>);

impl ChipPlan {
    pub fn of(context: &Context, broker: Name) -> ChipPlan {
        let (model, max_chips) = (context.model, context.query.max_chips.max(2));
        let is_held = |it: &Channel| model.traffic().channels.get(it).is_some_and(|it| it.holders.contains(&broker));
        let selected = context.query.selected.filter(is_held);
        let others = model.ranked_channels(broker).iter().copied().filter(|it| Some(*it) != selected);
        let ranked: Vec<Channel> = selected.into_iter().chain(others).collect();
        let own_chips = |channels: &[Channel]| channels.iter().map(|it| (ChipKey::Channel(*it), vec![*it])).collect();
        if ranked.len() <= max_chips {
            return ChipPlan(own_chips(&ranked));
        }
        // Topics get a summary each if these take at most half of the chips.
        let mut topics: Vec<ChipKey> = Vec::new();
        let fits = ranked[usize::from(selected.is_some())..].iter().all(|channel| {
            if !topics.contains(&topic_key(*channel)) {
                topics.push(topic_key(*channel));
            }
            topics.len() <= max_chips / 2
        });
        // A single chip beside the summary is only for the selection: an arbitrary one would say little about the broker.
        let summaries = if fits { topics.len() } else { 1 };
        let (own, merged) =
            ranked.split_at(if max_chips == 2 { usize::from(selected.is_some()) } else { max_chips - summaries });
        let mut plan: BTreeMap<ChipKey, Vec<Channel>> = own_chips(own);
        for channel in merged {
            plan.entry(if fits { topic_key(*channel) } else { ChipKey::Others }).or_default().push(*channel);
        }
        ChipPlan(plan)
    }

    /// The chip that stands for a channel which the broker holds. `None` for an internal topic without a chip.
    pub fn key(&self, channel: Channel) -> Option<ChipKey> {
        let summaries = [topic_key(channel), ChipKey::Others].into_iter().filter(|_| !channel.is_internal());
        [ChipKey::Channel(channel)].into_iter().chain(summaries).find(|key| self.0.contains_key(key))
    }

    pub fn broker(&self, context: &Context, node: Node) -> Broker {
        let (broker, mut leads) = (node.name, 0);
        let mut chips = Vec::new();
        for (key, channels) in &self.0 {
            let roles: Vec<ChipRole> = channels.iter().map(|channel| role(context, broker, *channel).0).collect();
            leads += roles.iter().filter(|role| **role == ChipRole::Leader).count();
            chips.push(match *key {
                ChipKey::Channel(channel) => own_chip(context, broker, channel),
                key => summary_chip(context, broker, key, &roles, self.0.len() > 1),
            });
        }
        Broker { node, zone: context.model.zone_of(broker), chips, leads }
    }
}

fn topic_key(channel: Channel) -> ChipKey {
    match channel {
        Channel::Partition(partition) => ChipKey::Topic(partition.topic),
        Channel::Queue(_) => ChipKey::Others,
    }
}

fn is_stopped(context: &Context, broker: Name) -> bool {
    matches!(context.status(broker), Status::Down | Status::Absent)
}

fn last_process_event(context: &Context, broker: Name) -> Option<usize> {
    context.model.index_of(context.state.nodes.get(&broker)?.event)
}

/// Whether the broker is down, and led the channel when it stopped.
fn was_leader(context: &Context, broker: Name, channel: Channel) -> bool {
    is_stopped(context, broker)
        && last_process_event(context, broker).is_some_and(|stop| context.last_leader(channel, stop) == Some(broker))
}

/// The role of a broker's replica, also in plain words.
pub(super) fn role(context: &Context, broker: Name, channel: Channel) -> (ChipRole, &'static str) {
    if is_stopped(context, broker) {
        let text = match last_process_event(context, broker) {
            None => NOT_CREATED,
            Some(_) if was_leader(context, broker, channel) => context.model.texts().former_leader,
            Some(_) => "down",
        };
        return (ChipRole::Offline, text);
    }
    match channel {
        Channel::Partition(partition) => kafka::role(context, broker, partition),
        Channel::Queue(name) => queue::role(context, broker, name),
    }
}

fn own_chip(context: &Context, broker: Name, channel: Channel) -> Chip {
    let (role, role_text) = role(context, broker, channel);
    let (figure, facts) = match channel {
        Channel::Partition(partition) => kafka::describe(context, broker, partition),
        Channel::Queue(name) => queue::describe(context, broker, name, role),
    };
    let details = [format!("{channel} on {broker}: {role_text}")].into_iter().chain(facts).collect();
    Chip {
        key: ChipKey::Channel(channel),
        name: channel.to_string(),
        role,
        role_text: role_text.into(),
        was_leader: was_leader(context, broker, channel),
        figure,
        details,
    }
}

fn summary_chip(context: &Context, broker: Name, key: ChipKey, roles: &[ChipRole], has_siblings: bool) -> Chip {
    let count = |role: ChipRole| roles.iter().filter(|it| **it == role).count() as u64;
    let (leads, stale, behind) = (count(ChipRole::Leader), count(ChipRole::StaleLeader), count(ChipRole::Behind));
    let noun = context.model.terms().partition;
    let total = grouped(roles.len() as u64);
    let name = match key {
        ChipKey::Topic(topic) => format!("{topic} ({total})"),
        _ if has_siblings => format!("{total} more"),
        _ => counted(roles.len(), noun),
    };
    let (role, role_text) = match context.status(broker) {
        Status::Down => (ChipRole::Offline, "down".to_owned()),
        Status::Absent => (ChipRole::Offline, "not running".to_owned()),
        _ if leads == 0 => (ChipRole::Summary, "leads none".to_owned()),
        _ => (ChipRole::Summary, format!("leads {}", grouped(leads))),
    };
    let problems = [(stale, "stale"), (behind, "behind")].into_iter().filter(|(count, _)| *count > 0);
    let figure = problems.map(|(count, word)| format!("{} {word}", grouped(count))).next().unwrap_or_default();
    let counts = [
        (leads, "leads"),
        (stale, "thinks it leads"),
        (count(ChipRole::Follower), "in sync"),
        (behind, "behind"),
        (count(ChipRole::Offline), "offline"),
    ];
    let lines = counts.into_iter().filter(|it| it.0 > 0).map(|(count, label)| format!("{label}: {}", grouped(count)));
    let heading = format!("{} on {broker} without a chip", counted(roles.len(), noun));
    Chip {
        key,
        name,
        role,
        role_text,
        was_leader: false,
        figure,
        details: [heading].into_iter().chain(lines).collect(),
    }
}
