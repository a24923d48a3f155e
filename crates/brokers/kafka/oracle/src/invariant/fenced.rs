//! Part of `quorum` (O22): checks that the KRaft controller keeps no fenced broker as a leader or in an ISR.
//!
//! Sources: KIP-841; the invariant of Kafka's `PartitionChangeBuilder` that a leader is acceptable.
//! Legal: brokers that act on old metadata; a dead broker that is not fenced yet. Without eligible leader replicas, the
//! last ISR member stays in the ISR while the partition has no leader.
//! Not checked: records that are committed around a change of the controller may have no event. A new controller's
//! decisions are therefore compared only with its own, and with the brokers that have been down since their fencing.

use judge::{Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{BrokerList, EventId, EventKind, Name, Partition, QuorumRole, broker_id};

use crate::judge::EventContext;

/// The last decision about a partition.
struct LastDecision {
    leader: i32,
    isr: BrokerList,
    partition_epoch: i32,
    event: EventId,
    /// Whether the controller has changed since, so that a later decision may have no event.
    may_be_stale: bool,
}

impl LastDecision {
    /// Whether the decision requires this broker to be unfenced.
    fn relies_on(&self, broker: i32) -> bool {
        let is_last_member = self.leader < 0 && self.isr.len() == 1;
        !self.may_be_stale && (self.leader == broker || (self.isr.contains(broker) && !is_last_member))
    }
}

/// The fenced brokers, and each partition's leader and ISR.
#[derive(Default)]
pub(super) struct FencedBrokers {
    fenced: Map<i32, EventId>,
    /// The brokers that were down when they were fenced, and have not started since.
    down: Set<i32>,
    decided: Map<Partition, LastDecision>,
    /// The highest epoch of the metadata log that has had a leader, and that leader.
    leader: Option<(i32, Name)>,
}

impl FencedBrokers {
    pub(super) fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::QuorumRoleChanged { role: QuorumRole::Leader, epoch }
            | EventKind::ControllerElected { epoch } => {
                self.leader = self.leader.max(Some((*epoch, event.node)));
                self.fenced.retain(|broker, _| self.down.contains(broker));
                self.decided.values_mut().for_each(|decided| decided.may_be_stale = true);
            }
            EventKind::NodeStarted { .. } => self.down.retain(|broker| broker_id(event.node) != Some(*broker)),
            // A deposed leader may report its records late.
            EventKind::BrokerFenced { .. } if self.leader.is_some_and(|(_, leader)| leader != event.node) => {}
            EventKind::BrokerFenced { broker, .. } => {
                self.fenced.insert(*broker, event.id);
                if ctx.world.broker(*broker).is_some_and(|node| !node.alive) {
                    self.down.insert(*broker);
                }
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
                let (partition_epoch, may_be_stale) = (*partition_epoch, false);
                let decided =
                    LastDecision { leader: *leader, isr: *isr, partition_epoch, event: event.id, may_be_stale };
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
    use crate::testing::TestRun;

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
    fn after_a_failover_only_a_broker_that_stayed_down_is_known_to_be_fenced() {
        new_run().decide(1, &[1, 3]).fence(2).become_quorum_leader(2, 2).decide(1, &[1, 2, 3]).assert_passes();
        let mut run = new_run();
        run.decide(1, &[1, 3]).crash(2).fence(2).become_quorum_leader(2, 2).decide(1, &[1, 2, 3]);
        run.assert_violations(&["fenced-replica"]);
        new_run().decide(1, &[1, 2]).become_quorum_leader(1, 2).fence(2).assert_passes();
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
