//! Formats Kafka's events as log lines: registrations, elections and leader changes.

use std::collections::BTreeMap;

use plan::System;
use state::describe;
use trace::{Event, EventKind, Name, Partition, ZabRole};

use crate::event_formatter::{EventLog, line, lines};

pub(super) fn new_log() -> EventLog {
    let mut leaders = LeaderLog::default();
    Box::new(move |events| [lines(System::Kafka, events, log_message), leaders.lines(events)].concat())
}

/// Follows the leaders of partitions.
#[derive(Default)]
pub(crate) struct LeaderLog {
    leaders: BTreeMap<Partition, i32>,
}

/// Groups the partitions of a topic that had the same change of leader into one line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LeaderChange {
    topic: Name,
    /// The previous leader, if known. A new topic has none.
    from: Option<i32>,
    to: i32,
    unclean: bool,
}

impl LeaderLog {
    /// The lines for the topics that these events create, and for the leaders that they change.
    pub(crate) fn lines(&mut self, events: &[Event]) -> Vec<String> {
        let mut lines = Vec::new();
        let mut created: BTreeMap<Name, usize> = BTreeMap::new();
        let mut changes: BTreeMap<LeaderChange, Vec<i32>> = BTreeMap::new();
        let mut last = None;
        for event in events {
            if let EventKind::LeadershipDecided { partition, leader, unclean, leader_epoch, .. } = &event.kind {
                let from = self.leaders.insert(*partition, *leader);
                last = Some(event);
                if from.is_none() && *leader_epoch == 0 {
                    *created.entry(partition.topic).or_default() += 1;
                } else if from != Some(*leader) {
                    let change = LeaderChange { topic: partition.topic, from, to: *leader, unclean: *unclean };
                    changes.entry(change).or_default().push(partition.index);
                }
            }
        }
        if let Some(event) = last {
            for (topic, partitions) in created {
                lines.push(line(event, &format!("creates {topic}: partitions {partitions}")));
            }
            for (change, partitions) in changes {
                lines.push(line(event, &change.describe(partitions)));
            }
        }
        lines
    }
}

impl LeaderChange {
    fn describe(&self, mut partitions: Vec<i32>) -> String {
        const MAX_LISTED: usize = 8;
        partitions.sort_unstable();
        partitions.dedup();
        let listed: Vec<String> = partitions.iter().take(MAX_LISTED).map(i32::to_string).collect();
        let more = if partitions.len() > MAX_LISTED {
            format!(" and {} more", partitions.len() - MAX_LISTED)
        } else {
            String::new()
        };
        let leader = |id: i32| if id < 0 { "none".to_owned() } else { format!("broker-{id}") };
        let from = self.from.map(|from| format!("{} -> ", leader(from))).unwrap_or_default();
        let unclean = if self.unclean { ", UNCLEAN" } else { "" };
        format!("{}/{}{more}: leader {from}{}{unclean}", self.topic, listed.join(","), leader(self.to))
    }
}

/// The log message for an event, or `None` if the event is not logged.
pub(crate) fn log_message(kind: &EventKind) -> Option<String> {
    match kind {
        EventKind::BrokerRegistered { .. } => Some("is registered".into()),
        EventKind::ZabRoleChanged { role: ZabRole::Leading, epoch } => {
            Some(format!("leads the ensemble, epoch {epoch}"))
        }
        EventKind::BrokerFenced { .. }
        | EventKind::BrokerUnfenced { .. }
        | EventKind::SessionLost { .. }
        | EventKind::LogsClosed
        | EventKind::ControllerElected { .. }
        | EventKind::ControllerResigned { .. } => Some(describe(System::Kafka, kind)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::EventFormatter;
    use trace::{BrokerList, EventId};

    fn event(kind: EventKind) -> Event {
        Event { id: EventId(2), at: 1_500_000_000, node: Name::new("broker-1"), cause: EventId(1), kind }
    }

    fn leadership_event(index: i32, leader: i32, leader_epoch: i32) -> Event {
        event(EventKind::LeadershipDecided {
            partition: Partition::new("orders", index),
            leader,
            leader_epoch,
            isr: BrokerList::new([1, 2]),
            partition_epoch: 0,
            controller_epoch: 1,
            unclean: false,
        })
    }

    #[test]
    fn topic_creation_and_leader_changes_are_grouped_into_one_line_each() {
        let mut formatter = EventFormatter::for_system(System::Kafka);
        let created: Vec<Event> = (0..20).map(|index| leadership_event(index, 1, 0)).collect();
        assert_eq!(formatter.lines(&created), ["    1.500s broker-1   creates orders: partitions 20"]);
        let shrunk = [leadership_event(3, 1, 0)];
        assert!(formatter.lines(&shrunk).is_empty(), "the leader is the same");
        let moved: Vec<Event> = (0..10).map(|index| leadership_event(index, 2, 1)).collect();
        let expected = "orders/0,1,2,3,4,5,6,7 and 2 more: leader broker-1 -> broker-2";
        assert_eq!(formatter.lines(&moved), [format!("    1.500s broker-1   {expected}")]);
        assert_eq!(
            formatter.lines(&[leadership_event(3, -1, 2)]),
            ["    1.500s broker-1   orders/3: leader broker-2 -> none"]
        );
    }

    #[test]
    fn leaders_are_logged_after_a_restart() {
        let line = EventFormatter::for_system(System::Kafka).lines(&[leadership_event(3, 2, 7)]);
        assert_eq!(line, ["    1.500s broker-1   orders/3: leader broker-2"]);
    }

    #[test]
    fn panics_are_logged_and_zab_proposals_are_not() {
        let mut formatter = EventFormatter::for_system(System::Kafka);
        assert!(formatter.lines(&[event(EventKind::ZabProposed { zxid: 1 })]).is_empty());
        let panicked = event(EventKind::NodePanicked { message: Name::new("broken") });
        assert_eq!(formatter.lines(&[panicked]), ["    1.500s broker-1   PANIC: broken"]);
    }
}
