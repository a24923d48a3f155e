//! Caches the parts of the map that depend on the whole trace and not on the instant.

use std::collections::{BTreeMap, BTreeSet};

use plan::DEAD_LETTER_QUEUE;
use trace::Name;

use super::{Channel, Placement, Traffic};
use crate::model::{Model, Wait, service_of};

/// Built on first use, and again after the trace has grown.
pub(super) struct Summary {
    /// The channels of each broker, those whose leader changes first. Internal topics are left out unless there is nothing
    /// else, and so are deleted queues and ActiveMQ's dead-letter queue if they never had a message.
    ranked: BTreeMap<Name, Vec<Channel>>,
    /// The waits of each service by start, each with the latest end (ns) of the waits up to it.
    waits: BTreeMap<Name, Vec<(Wait, u64)>>,
}

impl Summary {
    fn of(model: &Model) -> Summary {
        let channels = &model.traffic.channels;
        let is_unused = |channel: &Channel, placement: &Placement| match channel {
            Channel::Queue(name) if placement.stored.is_empty() => {
                let is_deleted = model.last_state().queueing.queues.get(name).is_some_and(|queue| queue.deleted);
                is_deleted || name.as_str() == DEAD_LETTER_QUEUE
            }
            _ => false,
        };
        let mut shown: Vec<_> = channels.iter().filter(|it| !it.0.is_internal() && !is_unused(it.0, it.1)).collect();
        if shown.is_empty() {
            shown.extend(channels);
        }
        shown.sort_by_key(|(_, placement)| placement.leaders.until(usize::MAX).len() < 2);
        let mut ranked: BTreeMap<Name, Vec<Channel>> = BTreeMap::new();
        for (channel, placement) in shown {
            placement.holders.iter().for_each(|broker| ranked.entry(*broker).or_default().push(*channel));
        }
        let services: BTreeSet<Name> = model.last_state().clients.keys().filter_map(|node| service_of(*node)).collect();
        let waits_of = |service: Name| {
            let with_latest_end = model.waits(service).into_iter().scan(0, |latest, wait| {
                *latest = wait.to.max(*latest);
                Some((wait, *latest))
            });
            (service, with_latest_end.collect())
        };
        Summary { ranked, waits: services.into_iter().map(waits_of).collect() }
    }
}

impl Model {
    /// The index of flows.
    pub(crate) fn traffic(&self) -> &Traffic {
        &self.traffic
    }

    fn traffic_summary(&self) -> &Summary {
        self.traffic.summary.get_or_init(|| Summary::of(self))
    }

    /// The channels that a broker holds at any time, those most worth a chip of their own first.
    pub(crate) fn ranked_channels(&self, broker: Name) -> &[Channel] {
        self.traffic_summary().ranked.get(&broker).map_or(&[], Vec::as_slice)
    }

    /// The waits of [`Model::waits`] that are in progress at `time` (ns), each with its service.
    pub(crate) fn waits_at(&self, time: u64) -> impl Iterator<Item = (Name, Wait)> {
        // A wait that is open at the end of the trace ends with the last event, and is still in progress there.
        let min_end = time.saturating_add(1).min(self.span().1);
        self.traffic_summary().waits.iter().flat_map(move |(service, waits)| {
            let begun = &waits[..waits.partition_point(|(wait, _)| wait.from <= time)];
            let candidates = &begun[begun.partition_point(|(_, latest_end)| *latest_end < min_end)..];
            candidates.iter().filter(move |(wait, _)| wait.to >= min_end).map(|(wait, _)| (*service, *wait))
        })
    }
}
