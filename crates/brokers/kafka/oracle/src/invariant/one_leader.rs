//! `one-leader-per-epoch` (O4): checks that at most one broker leads, and appends as leader, in each leader epoch of a
//! partition.
//!
//! Sources: Raft's Election Safety; `NeverTwoLeadersInSameEpoch` in the KRaft TLA+ specifications; KAFKA-1188,
//! KAFKA-8836.
//! Legal: a deposed leader that continues in its own, lower epoch; a repeated request to the same broker; a restarted
//! controller that sends the stored leader and epoch to a restarted broker (ZooKeeper mode has no fence against it).
//! Not checked: whether the leader was in the ISR (see `isr-safety`).

use judge::{Findings, Traffic, ViolationDraft};
use trace::{Event, EventId, EventKind, Partition};

use crate::fold::Role;
use crate::judge::{EventContext, Oracle};
use crate::sparse::Slots;

/// The brokers that were elected, became leader and appended in one epoch, each with its first such event. Broker id 0
/// means none.
#[derive(Clone, Copy, Default)]
struct EpochLeader {
    epoch: i32,
    decided: (i32, EventId),
    began: (i32, EventId),
    appended: (i32, EventId),
}

#[derive(Default)]
pub(crate) struct OneLeader {
    epochs: Slots<Vec<EpochLeader>>,
}

impl Oracle for OneLeader {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Appended
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        let event = ctx.event;
        let broker = ctx.world.node(event.node).and_then(|node| node.broker).unwrap_or(0);
        let partition = ctx.world.partitions[index].partition;
        let epochs = self.epochs.at(index);
        match &event.kind {
            EventKind::LeadershipDecided { leader, leader_epoch, .. } if *leader > 0 => {
                findings.count_check();
                let entry = entry_for_epoch(epochs, *leader_epoch);
                check_unique(&mut entry.decided, *leader, event, partition, ("decided", *leader_epoch), findings);
            }
            EventKind::BecameLeader { leader_epoch, .. } => {
                findings.count_check();
                let entry = entry_for_epoch(epochs, *leader_epoch);
                check_unique(&mut entry.began, broker, event, partition, ("led", *leader_epoch), findings);
                if entry.decided.0 != 0 && entry.decided.0 != broker {
                    let summary = format!(
                        "{partition}: {} leads epoch {leader_epoch}, which was given to broker {}",
                        event.node, entry.decided.0
                    );
                    let draft = ViolationDraft::at(event, Some(partition), "led-by-another", summary);
                    findings.raise(draft.with_evidence([entry.decided.1]));
                }
            }
            EventKind::Appended { leading: true, leader_epoch, base_offset, .. } => {
                findings.count_check();
                let entry = entry_for_epoch(epochs, *leader_epoch);
                check_unique(&mut entry.appended, broker, event, partition, ("appended", *leader_epoch), findings);
                let role = ctx.world.replica(index, event.node).map_or(Role::None, |replica| replica.role);
                if !role.is_leader() || role.epoch() != *leader_epoch {
                    let summary = format!(
                        "{partition}: {} appended offset {base_offset} as the leader of epoch {leader_epoch}, which it does not lead",
                        event.node
                    );
                    findings.raise(ViolationDraft::at(event, Some(partition), "append-without-leadership", summary));
                }
            }
            _ => {}
        }
    }
}

/// The entry for `epoch`, created on first use. It is nearly always the last one.
fn entry_for_epoch(epochs: &mut Vec<EpochLeader>, epoch: i32) -> &mut EpochLeader {
    let index = match epochs.last() {
        Some(last) if last.epoch == epoch => epochs.len() - 1,
        _ => match epochs.binary_search_by_key(&epoch, |entry| entry.epoch) {
            Ok(index) => index,
            Err(index) => {
                epochs.insert(index, EpochLeader { epoch, ..EpochLeader::default() });
                index
            }
        },
    };
    &mut epochs[index]
}

fn check_unique(
    first_claim: &mut (i32, EventId),
    broker: i32,
    event: &Event,
    partition: Partition,
    (action, epoch): (&str, i32),
    findings: &mut Findings,
) {
    if first_claim.0 == 0 {
        *first_claim = (broker, event.id);
    } else if first_claim.0 != broker {
        let summary = match action {
            "decided" => {
                format!("{partition}: epoch {epoch} was given to broker {}, and now to broker {broker}", first_claim.0)
            }
            _ => format!(
                "{partition}: broker {broker} {action} in epoch {epoch}, as broker {} did before",
                first_claim.0
            ),
        };
        findings.raise(
            ViolationDraft::at(event, Some(partition), format!("two-{action}"), summary).with_evidence([first_claim.1]),
        );
    }
}

#[cfg(test)]
mod tests {
    use trace::EventKind;

    use crate::testing::{TestRun, email};

    fn new_run() -> TestRun {
        TestRun::new("one-leader-per-epoch")
    }

    #[test]
    fn deposed_leader_may_continue_in_its_own_epoch() {
        new_run().commit(1).decide(2, &[2, 3]).become_leader(2).produce(1, 1).produce(2, 1).assert_passes();
    }

    #[test]
    fn two_leaders_in_one_epoch_are_reported() {
        new_run().become_leader_in(2, 0).assert_violations(&["two-led", "led-by-another"]);
    }

    #[test]
    fn recreated_topic_has_its_own_epochs_even_if_its_creation_is_unreported() {
        new_run().recreate_unreported(2).assert_passes();
        new_run().recreate_decided(2).assert_passes();
    }

    #[test]
    fn broker_that_creates_a_replica_from_stale_metadata_leads_the_deleted_topic() {
        let leads_topic_id = |topic_id: u64| {
            let (mut run, topic) = (new_run(), email().topic);
            run.delete_replica(1).emit_on_broker(2, EventKind::TopicIdDeleted { topic, topic_id: 7 }).recreate_kraft();
            run.emit_on_broker(1, EventKind::TopicIdApplied { topic, topic_id }).become_leader_in(1, 0);
            run
        };
        leads_topic_id(7).assert_passes();
        leads_topic_id(8).assert_violations(&["two-led", "led-by-another"]);
    }

    #[test]
    fn broker_unaware_of_the_deletion_may_keep_leading_the_deleted_topic() {
        let mut run = new_run();
        run.produce(1, 1)
            .recreate_kraft()
            .append_as_leader(1, 1, 1, 0, 7)
            .append_as_leader(2, 0, 1, 0, 8)
            .assert_passes();
    }

    #[test]
    fn deleted_replica_that_becomes_leader_again_does_not_start_a_new_topic() {
        let mut run = new_run();
        run.delete_topic()
            .delete_replica(1)
            .become_leader(1)
            .become_leader_in(2, 0)
            .assert_violations(&["two-led/stray-log", "led-by-another/stray-log"]);
    }

    #[test]
    fn two_brokers_appending_in_one_epoch_are_reported() {
        let mut run = new_run();
        run.produce(1, 1)
            .append_as_leader(2, 0, 1, 0, 7)
            .assert_violations(&["two-appended", "append-without-leadership"]);
    }

    #[test]
    fn epoch_given_to_two_brokers_is_reported() {
        new_run().decide_as(2, 0, &[2, 3], 9, 1).assert_violations(&["two-decided"]);
    }
}
