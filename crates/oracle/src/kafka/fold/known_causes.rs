//! Recognises the states in which real Kafka breaks a guarantee. A violation in such a state gets the cause's name at the
//! end of its signature, and `allow` takes that name.

use super::{PartitionFold, Replica, World};
use trace::{Event, EventKind, GroupState, Partition, Phase, broker_id};

/// The cause of a violation.
pub(crate) struct KnownCause {
    pub name: &'static str,
    /// A clause for the violation's summary.
    pub explanation: String,
}

/// The time after healing in which a client may still try a former address, in nanoseconds.
const ADDRESS_REFRESH: u64 = 15_000_000_000;

impl World {
    /// Applies an event of the network, which the oracles do not get.
    #[inline]
    pub fn apply_transport(&mut self, event: &Event) {
        match &event.kind {
            EventKind::FrameDelivered(info)
                if self.has_faults && !self.is_kraft && !info.response && info.api.as_str() == "UpdateMetadata" =>
            {
                let node = self.node_mut(event.node);
                node.has_late_metadata |= info.connection < node.metadata_connection;
                node.metadata_connection = node.metadata_connection.max(info.connection);
            }
            EventKind::ConnectFailed { peer, .. } if broker_id(event.node).is_none() => {
                let is_late = self.settle_at.is_some_and(|at| at + ADDRESS_REFRESH < event.at)
                    && self.phase == Some(Phase::Settle);
                self.is_old_address_in_use |=
                    is_late && self.node(*peer).is_some_and(|it| it.alive && it.moved.is_some());
            }
            _ => {}
        }
    }

    /// The cause of a violation of `oracle`, if it is a known one. `kind` is the rest of the signature.
    pub fn known_cause(&self, oracle: &str, kind: &str, partition: Option<Partition>) -> Option<KnownCause> {
        let is_about_progress = matches!(oracle, "liveness" | "unseen");
        let of_partition = partition.and_then(|partition| self.cause_in_partition(oracle, kind, partition));
        of_partition.or_else(|| self.cause_in_cluster().filter(|_| is_about_progress))
    }

    fn cause_in_cluster(&self) -> Option<KnownCause> {
        let brokers = || self.brokers.keys().filter_map(|id| Some((id, self.broker(*id)?)));
        if let Some((id, _)) = brokers().find(|(_, node)| node.alive && node.is_superseded) {
            let explanation =
                format!("a late request of an earlier process has replaced the registration of broker {id}");
            return Some(KnownCause { name: "superseded-registration", explanation });
        }
        if let Some((id, _)) = brokers().find(|(_, node)| node.alive && node.has_late_metadata) {
            let explanation = format!("broker {id} has applied an UpdateMetadata request after a newer one");
            return Some(KnownCause { name: "late-update-metadata", explanation });
        }
        let explanation = || "a client knows only the former address of a broker".to_owned();
        self.is_old_address_in_use.then(|| KnownCause { name: "old-address", explanation: explanation() })
    }

    fn cause_in_partition(&self, oracle: &str, kind: &str, partition: Partition) -> Option<KnownCause> {
        let fold = self.partition(partition)?;
        let cause = |name, explanation| Some(KnownCause { name, explanation });
        if let Some(broker) = self.stray_log(partition) {
            let what = if fold.late_replicas.contains(&broker) {
                "has created a replica again that was deleted"
            } else {
                "still has the log of a deleted topic of this name"
            };
            return cause("stray-log", format!("broker {broker} {what}"));
        }
        let stored_leader = fold.decided.map(|decided| decided.leader);
        if let Some(broker) =
            fold.elected_with_new_disk.or(stored_leader.filter(|it| fold.new_disks_in_isr.contains(it)))
        {
            return cause("new-disk-in-isr", format!("broker {broker} stayed in the ISR while its disk was replaced"));
        }
        if let Some(broker) = self.moved_leader(fold).filter(|_| oracle == "liveness") {
            let explanation =
                format!("broker {broker} has a new address, which followers learn with the next leader epoch");
            return cause("old-address", explanation);
        }
        let is_former_leader = |it: &&Replica| it.role.is_leader() && fold.was_moved_off(Some(it.broker));
        if let Some(replica) = fold
            .replicas
            .iter()
            .find(is_former_leader)
            .filter(|_| matches!(oracle, "liveness" | "unseen") && !self.is_kraft)
        {
            let explanation = format!(
                "broker {} was unreachable when its replica was moved away, and still leads it",
                replica.broker
            );
            return cause("stray-log", explanation);
        }
        let is_about_isr = matches!(kind, "leader/isr-behind" | "member-lacks-committed");
        if let Some(broker) = fold.member_with_deleted_position().filter(|_| is_about_isr) {
            let explanation =
                format!("a Fetch of broker {broker} may have had an offset of the deleted topic of this name");
            return cause("fetch-of-deleted-topic", explanation);
        }
        let is_unread = oracle == "unseen" || (oracle, kind) == ("liveness", "lag");
        let mut groups = self.groups.iter().filter(|_| is_unread && self.has_moved_clock);
        let (group, _) = groups.find(|(_, group)| group.latest_state == Some(GroupState::Assigning))?;
        cause("clock-went-back", format!("group {group} waits for the wall-clock time of its next assignment"))
    }

    /// A broker to which the partition is assigned and that may still have the log of a deleted topic of the same name, or
    /// one that has a replica only because of a late request.
    pub fn stray_log(&self, partition: Partition) -> Option<i32> {
        let fold = self.partition(partition)?;
        let has_replica = |broker: &i32| fold.assigned.contains(*broker) || fold.replica(*broker).is_some();
        fold.stray_logs.iter().chain(&fold.late_replicas).copied().find(has_replica)
    }

    /// The leader, if it has changed its address within its leader epoch. With KRaft, that starts a new epoch.
    fn moved_leader(&self, fold: &PartitionFold) -> Option<i32> {
        let decided = fold.decided.filter(|_| !self.is_kraft)?;
        let term = fold.terms.iter().find(|term| term.epoch == decided.epoch)?;
        (self.broker(decided.leader)?.moved > Some(term.event)).then_some(decided.leader)
    }
}

impl PartitionFold {
    /// A follower whose log is still empty, and whose log of the deleted topic was not. Before Kafka 3.1 a Fetch has no
    /// topic id, so one that is delayed across the recreation counts as replication (KIP-516).
    fn member_with_deleted_position(&self) -> Option<i32> {
        let is_empty = |broker: &i32| self.replica(*broker).is_none_or(|replica| replica.log.end == 0);
        let is_in_first_epoch = self.decided.is_some_and(|decided| decided.epoch == 0);
        self.former_followers.iter().copied().filter(|_| is_in_first_epoch).find(is_empty)
    }
}

#[cfg(test)]
mod tests {
    use trace::{EventKind, FrameInfo, Name, Protocol};

    use crate::kafka::testing::TestRun;

    /// A producer that gets no acknowledgement after healing, in a cluster on which `prepare` has acted.
    fn stands_still(prepare: impl FnOnce(&mut TestRun)) -> TestRun {
        let mut run = TestRun::new("liveness");
        prepare(run.publish_every(1).sent(0).produce(1, 1).acked(0, 0).chaos());
        run.settle().wait(20).fail_to_connect(2).wait(11).verify();
        run
    }

    fn update_metadata(run: &mut TestRun, connection: u32) -> &mut TestRun {
        let (peer, api) = (Name::new("broker-1"), Name::new("UpdateMetadata"));
        let info =
            FrameInfo { connection, peer, api, correlation: 0, bytes: 0, protocol: Protocol::Kafka, response: false };
        run.emit_on_broker(2, EventKind::FrameDelivered(info))
    }

    #[test]
    fn update_metadata_on_an_older_connection_is_named_and_may_be_allowed() {
        let delivered = |first, second| {
            stands_still(|run| {
                _ = update_metadata(update_metadata(run.fault("hold", "broker-1 -> broker-2"), first), second).heal()
            })
        };
        delivered(7, 8).allow("late-update-metadata").assert_violations(&["stands-still"]);
        delivered(8, 7).assert_violations(&["stands-still/late-update-metadata"]);
        delivered(8, 7).allow("late-update-metadata").assert_passes();
    }

    #[test]
    fn refused_connection_is_named_only_if_that_broker_has_moved() {
        stands_still(|run| _ = run.fault("new-address", "broker-2").heal())
            .assert_violations(&["stands-still/old-address"]);
        stands_still(|run| _ = run.fault("new-address", "broker-3").heal()).assert_violations(&["stands-still"]);
    }

    #[test]
    fn registration_after_that_of_the_running_process_is_named() {
        let stored = |broker_epoch| {
            stands_still(|run| {
                run.emit_on_broker(2, EventKind::BrokerRegistered { broker_epoch: 5, session: 0 });
                run.emit_on_broker(
                    1,
                    EventKind::RegistrationStored { broker: 2, broker_epoch, eligible_for: [].into() },
                );
            })
        };
        stored(5).assert_violations(&["stands-still"]);
        stored(9).assert_violations(&["stands-still/superseded-registration"]);
    }

    #[test]
    fn leader_with_a_new_disk_is_named_only_if_it_never_left_the_isr() {
        let elected = |isr: &[i32]| {
            let mut run = TestRun::new("committed-durability");
            run.commit(2).crash(2).fault("replace-disk", "broker-2").heal().isr(1, isr).restart(2, 0);
            run.isr(1, &[1, 2, 3]).crash(1).elect(2, &[2]);
            run
        };
        elected(&[1, 2]).allow("new-disk-in-isr").assert_passes();
        elected(&[1, 3]).allow("new-disk-in-isr").assert_violations(&["below-high-watermark/after-disk-replacement"]);
    }
}
