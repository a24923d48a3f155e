//! Part of `quorum` (O22): checks that the KRaft controller keeps no fenced broker as a leader or in an ISR.
//!
//! Sources: KIP-841; the invariant of Kafka's `PartitionChangeBuilder` that a leader is acceptable.
//! Legal: brokers that act on old metadata; a dead broker that is not fenced yet. Without eligible leader replicas, the
//! last ISR member stays in the ISR while the partition has no leader.

use sorted::Map;
use trace::{BrokerList, EventId, EventKind, Partition};

use crate::finding::{Findings, ViolationDraft};
use crate::judge::EventContext;

/// The last decision about a partition.
struct LastDecision {
    leader: i32,
    isr: BrokerList,
    partition_epoch: i32,
    event: EventId,
}

impl LastDecision {
    /// Whether the decision requires this broker to be unfenced.
    fn relies_on(&self, broker: i32) -> bool {
        let is_last_member = self.leader < 0 && self.isr.len() == 1;
        self.leader == broker || (self.isr.contains(broker) && !is_last_member)
    }
}

/// The fenced brokers, and each partition's leader and ISR.
#[derive(Default)]
pub(super) struct FencedBrokers {
    fenced: Map<i32, EventId>,
    decided: Map<Partition, LastDecision>,
}

impl FencedBrokers {
    pub(super) fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::BrokerFenced { broker, .. } => {
                self.fenced.insert(*broker, event.id);
                if let Some((partition, decided)) = self.decided.iter().find(|(_, decided)| decided.relies_on(*broker))
                {
                    let summary = format!("broker-{broker} is fenced, and still in the ISR of {partition}");
                    let draft = ViolationDraft::at(event, Some(*partition), "fenced-replica", summary);
                    findings.raise(draft.with_evidence([decided.event]));
                }
            }
            EventKind::BrokerUnfenced { broker, .. } => {
                self.fenced.remove(broker);
            }
            // A new controller repeats decisions of the previous one that may not have been committed.
            EventKind::LeadershipDecided { partition, partition_epoch, .. }
                if self.decided.get(partition).is_some_and(|known| known.partition_epoch >= *partition_epoch) => {}
            EventKind::LeadershipDecided { partition, leader, isr, partition_epoch, .. } => {
                findings.count_check();
                let decided =
                    LastDecision { leader: *leader, isr: *isr, partition_epoch: *partition_epoch, event: event.id };
                let fenced_member = self.fenced.iter().find(|(broker, _)| decided.relies_on(**broker));
                if let Some((broker, since)) = fenced_member {
                    let action = if leader == broker { "to lead" } else { "into the ISR of" };
                    let summary =
                        format!("the controller puts broker-{broker}, which it has fenced, {action} {partition}");
                    let draft = ViolationDraft::at(event, Some(*partition), "fenced-replica", summary);
                    findings.raise(draft.with_evidence([*since]));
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
    use crate::kafka::testing::TestRun;

    fn new_run() -> TestRun {
        let mut run = TestRun::new("quorum");
        run.kraft().become_quorum_leader(1, 1);
        run
    }

    #[test]
    fn fenced_broker_as_leader_or_isr_member_is_reported() {
        new_run().decide(1, &[1, 3]).fence(2).assert_passes();
        new_run().decide(1, &[1, 3]).fence(2).decide(1, &[1, 2, 3]).assert_violations(&["fenced-replica"]);
        new_run().decide(1, &[1, 3]).fence(2).decide(2, &[3]).assert_violations(&["fenced-replica"]);
        new_run().decide(2, &[1, 2]).fence(2).assert_violations(&["fenced-replica"]);
    }

    #[test]
    fn decision_repeated_by_the_next_controller_is_ignored() {
        let mut run = new_run();
        run.decide_as(3, 0, &[1, 3], 5, 1)
            .decide_as(1, 1, &[1], 6, 1)
            .fence(3)
            .decide_as(3, 0, &[1, 3], 5, 2)
            .assert_passes();
    }

    #[test]
    fn only_the_last_member_of_an_isr_without_a_leader_may_be_fenced() {
        new_run().decide(-1, &[2]).fence(2).assert_passes();
        new_run().decide(-1, &[1, 2]).fence(2).assert_violations(&["fenced-replica"]);
    }

    #[test]
    fn unfenced_broker_may_lead_and_rejoin_the_isr() {
        new_run().decide(1, &[1, 3]).fence(2).unfence(2).decide(2, &[1, 2, 3]).assert_passes();
    }
}
