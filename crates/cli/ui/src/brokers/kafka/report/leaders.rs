//! Builds the timeline lanes of a partition's leaders, from the same spans as the desktop app.

use std::collections::BTreeMap;

use figures::kafka::{LeaderSpan, LeaderTracker, leaderships};
use sorted::Set;
use trace::{Event, EventKind, Partition, broker_name};

use crate::report::lanes::{Bar, Lane, LaneBuilder};

/// A deposed leader is shown only if it lasts at least this long, because a short overlap is normal.
const MIN_DEPOSED_NS: u64 = 1_000_000_000;

/// The leaders of all partitions.
#[derive(Default)]
pub struct LeaderLanes {
    tracker: LeaderTracker,
    spans: BTreeMap<Partition, Vec<LeaderSpan>>,
    /// The epochs whose leader was not in sync when it was elected.
    unclean: Set<(Partition, i32)>,
}

impl LeaderLanes {
    /// Follows the event at `index` of the trace.
    pub fn observe(&mut self, index: usize, event: &Event) {
        self.tracker.observe(&mut self.spans, index, event);
        if let EventKind::LeadershipDecided { partition, leader_epoch, unclean: true, .. } = event.kind {
            self.unclean.insert((partition, leader_epoch));
        }
    }

    /// The lane of a partition's leader, and one for deposed leaders if there were any.
    pub fn lanes(&self, partition: Partition, events: &[Event]) -> Vec<Lane> {
        let (mut leader, mut deposed) = (LaneBuilder::default(), LaneBuilder::default());
        for period in leaderships(self.spans.get(&partition).map_or(&[], Vec::as_slice)) {
            let at = events[period.from].at;
            leader.transition(at, Some(self.leader_bar(partition, period.leader)));
            deposed.transition(at, deposed_bar(partition, &period.deposed));
        }
        let end = events.last().map_or(0, |event| event.at);
        let mut deposed = deposed.finish(end);
        deposed.retain(|segment| segment.to - segment.from >= MIN_DEPOSED_NS);
        let mut lanes = vec![Lane::of_bars(format!("{partition} leader"), leader.finish(end))];
        lanes.extend((!deposed.is_empty()).then(|| Lane::of_bars(format!("{partition} old leader"), deposed)));
        lanes
    }

    fn leader_bar(&self, partition: Partition, leader: Option<LeaderSpan>) -> Bar {
        let Some(LeaderSpan { broker, epoch, .. }) = leader else {
            return Bar::vacant("leader", format!("{partition} has no leader"));
        };
        let note = if self.unclean.contains(&(partition, epoch)) { ", elected while not in sync" } else { "" };
        let node = broker_name(broker);
        Bar::of_broker(node, &format!(" (epoch {epoch})"), format!("{node} leads {partition} (epoch {epoch}){note}"))
    }
}

fn deposed_bar(partition: Partition, deposed: &[LeaderSpan]) -> Option<Bar> {
    let nodes: Vec<&str> = deposed.iter().map(|span| broker_name(span.broker).as_str()).collect();
    let text = format!("{} still {} as leader", nodes.join(", "), if nodes.len() == 1 { "acts" } else { "act" });
    (!nodes.is_empty()).then(|| Bar::down(&text, format!("{text} of {partition}")))
}
