//! Part of O22: KRaft's controller has only brokers lead and be in an ISR that it has not fenced.
//!
//! From: KIP-841; the invariant of Kafka's `PartitionChangeBuilder` that a leader is acceptable.
//! Legal: brokers that act on old metadata, and a broker that is dead and not fenced yet. Without eligible leader replicas the last member
//! of an ISR stays in it while the partition has no leader.

use sorted::Map;
use trace::{BrokerList, EventId, EventKind, Partition};

use crate::finding::{Charge, Findings};
use crate::judge::Moment;

/// The last decision about a partition.
struct Decided {
    leader: i32,
    isr: BrokerList,
    partition_epoch: i32,
    event: EventId,
}

impl Decided {
    /// Whether the decision is one that this broker must not be fenced for.
    fn relies_on(&self, broker: i32) -> bool {
        let is_last_member = self.leader < 0 && self.isr.len() == 1;
        self.leader == broker || (self.isr.contains(broker) && !is_last_member)
    }
}

/// Who is fenced, and who was given what.
#[derive(Default)]
pub(super) struct Fenced {
    fenced: Map<i32, EventId>,
    decided: Map<Partition, Decided>,
}

impl Fenced {
    pub(super) fn observe(&mut self, moment: &Moment, findings: &mut Findings) {
        let event = moment.event;
        match &event.kind {
            EventKind::BrokerFenced { broker, .. } => {
                self.fenced.insert(*broker, event.id);
                if let Some((partition, decided)) = self.decided.iter().find(|(_, decided)| decided.relies_on(*broker))
                {
                    let summary = format!("broker-{broker} is fenced, and still in the ISR of {partition}");
                    let charge = Charge::at(event, Some(*partition), "fenced-replica", summary);
                    findings.raise(charge.proven_by([decided.event]));
                }
            }
            EventKind::BrokerUnfenced { broker, .. } => {
                self.fenced.remove(broker);
            }
            // A new controller repeats what the last one decided and may not have had committed.
            EventKind::LeadershipDecided { partition, partition_epoch, .. }
                if self.decided.get(partition).is_some_and(|known| known.partition_epoch >= *partition_epoch) => {}
            EventKind::LeadershipDecided { partition, leader, isr, partition_epoch, .. } => {
                findings.fact();
                let decided =
                    Decided { leader: *leader, isr: *isr, partition_epoch: *partition_epoch, event: event.id };
                let away = self.fenced.iter().find(|(broker, _)| decided.relies_on(**broker));
                if let Some((broker, since)) = away {
                    let place = if leader == broker { "to lead" } else { "into the ISR of" };
                    let summary =
                        format!("the controller puts broker-{broker}, which it has fenced, {place} {partition}");
                    let charge = Charge::at(event, Some(*partition), "fenced-replica", summary);
                    findings.raise(charge.proven_by([*since]));
                }
                self.decided.insert(*partition, decided);
            }
            EventKind::TopicDeleted { topic } => self.decided.retain(|partition, _| partition.topic != *topic),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    fn story() -> Story {
        let mut story = Story::of("quorum");
        story.kraft().quorum_leads(1, 1);
        story
    }

    #[test]
    fn a_fenced_broker_leads_nothing_and_is_in_no_isr() {
        story().decide(1, &[1, 3]).fences(2).quiet();
        story().decide(1, &[1, 3]).fences(2).decide(1, &[1, 2, 3]).fires(&["fenced-replica"]);
        story().decide(1, &[1, 3]).fences(2).decide(2, &[3]).fires(&["fenced-replica"]);
        story().decide(2, &[1, 2]).fences(2).fires(&["fenced-replica"]);
    }

    #[test]
    fn a_decision_that_the_next_controller_repeats_is_none_of_its_own() {
        let mut story = story();
        story
            .decide_as(3, 0, &[1, 3], 5, 1)
            .decide_as(1, 1, &[1], 6, 1)
            .fences(3)
            .decide_as(3, 0, &[1, 3], 5, 2)
            .quiet();
    }

    #[test]
    fn only_the_last_member_of_an_isr_without_a_leader_may_be_fenced() {
        story().decide(-1, &[2]).fences(2).quiet();
        story().decide(-1, &[1, 2]).fences(2).fires(&["fenced-replica"]);
    }

    #[test]
    fn a_broker_that_is_back_may_join_again() {
        story().decide(1, &[1, 3]).fences(2).unfences(2).decide(2, &[1, 2, 3]).quiet();
    }
}
