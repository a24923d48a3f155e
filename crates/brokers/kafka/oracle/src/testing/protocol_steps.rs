//! Test steps for the rules of Raft, of eligible leader replicas and of transaction coordinators.

use trace::{EventKind, Name, Partition, QuorumRole, StopReason, TransactionState};

use super::{PRODUCER, SECOND, TestRun, email, list};
use crate::fold::Batch;

/// The voters of the metadata quorum.
impl TestRun {
    fn emit_on_controller(&mut self, id: i32, kind: EventKind) -> &mut TestRun {
        self.emit(&format!("controller-{id}"), kind)
    }

    /// Starts a run with three voters. The first is the active controller in epoch 1, with the vote of the second.
    pub fn with_voters() -> TestRun {
        let mut run = TestRun::new("quorum");
        run.kraft().forbid_unclean().chaos();
        (1..=3).for_each(|id| _ = run.load_voter(id, 0, 0));
        run.stand(1, 1).vote(2, 1, 1).become_quorum_leader(1, 1).become_quorum_follower(2, 1);
        run.emit_on_controller(1, EventKind::ControllerElected { epoch: 1 });
        run
    }

    /// A voter starts in `epoch`. All records of its log are of epoch 1.
    pub fn load_voter(&mut self, id: i32, epoch: i32, log_end: i64) -> &mut TestRun {
        let (voters, last_epoch, snapshot_end, fetch_timeout_ms) = (3, i32::from(log_end > 0), 0, 2_000);
        let loaded = EventKind::VoterLoaded { id, voters, epoch, last_epoch, log_end, snapshot_end, fetch_timeout_ms };
        self.emit_on_controller(id, EventKind::NodeStarted { incarnation: 0 }).emit_on_controller(id, loaded)
    }

    pub fn crash_voter(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_controller(id, EventKind::NodeStopped { reason: StopReason::Crash })
    }

    /// A voter becomes a candidate.
    pub fn stand(&mut self, id: i32, epoch: i32) -> &mut TestRun {
        self.emit_on_controller(id, EventKind::QuorumRoleChanged { role: QuorumRole::Candidate, epoch })
    }

    /// A voter enters the epoch and votes.
    pub fn vote(&mut self, id: i32, candidate: i32, epoch: i32) -> &mut TestRun {
        self.emit_on_controller(id, EventKind::QuorumRoleChanged { role: QuorumRole::Unattached, epoch })
            .emit_on_controller(id, EventKind::VoteGranted { candidate, epoch })
    }

    /// The voters append and flush the same record.
    pub fn flush_metadata(&mut self, ids: &[i32], offset: i64, epoch: i32) -> &mut TestRun {
        for id in ids {
            self.append_metadata(*id, offset, epoch, 7);
            self.emit_on_controller(*id, EventKind::MetadataFlushed { to: offset + 1 });
        }
        self
    }

    pub fn commit_metadata_in(&mut self, id: i32, to: i64, epoch: i32) -> &mut TestRun {
        self.emit_on_controller(id, EventKind::MetadataCommitted { to, epoch })
    }

    pub fn take_snapshot(&mut self, id: i32, (to, epoch): (i64, i32), applied: u64, decoded: u64) -> &mut TestRun {
        self.emit_on_controller(id, EventKind::MetadataSnapshotTaken { to, epoch, applied, decoded })
    }
}

/// The records of the KRaft controller.
impl TestRun {
    /// The next decision has these eligible leader replicas and this last known leader.
    pub fn store_eligible(&mut self, eligible: &[i32], last_known: &[i32]) -> &mut TestRun {
        let (partition, eligible, last_known) = (email(), list(eligible), list(last_known));
        self.emit_on_controller(1, EventKind::EligibleReplicasStored { partition, eligible, last_known })
    }

    /// The next decision has these replicas.
    pub fn place(&mut self, replicas: &[i32], adding: &[i32], removing: &[i32]) -> &mut TestRun {
        let (partition, replicas, adding, removing) = (email(), list(replicas), list(adding), list(removing));
        self.emit_on_controller(1, EventKind::ReplicasPlaced { partition, replicas, adding, removing })
    }

    /// The broker's second incarnation starts and registers, and is eligible to lead email/0 or not.
    pub fn register_again(&mut self, broker: i32, is_eligible: bool) -> &mut TestRun {
        let (broker_epoch, eligible_for) = (200 + i64::from(broker), is_eligible.then(email).into_iter().collect());
        self.emit_on_controller(1, EventKind::RegistrationStored { broker, broker_epoch, eligible_for })
            .restart_without_log(broker)
    }

    pub fn begin_controlled_shutdown(&mut self, broker: i32) -> &mut TestRun {
        self.emit_on_controller(1, EventKind::ControlledShutdownBegan { broker, broker_epoch: 100 + i64::from(broker) })
    }
}

/// The transactions of producer id 9.
impl TestRun {
    /// The coordinator stores a state with this producer epoch and these partitions of `email`.
    pub fn store_state(&mut self, state: TransactionState, producer_epoch: i16, indexes: &[i32]) -> &mut TestRun {
        let (id, partitions) = (Name::new(PRODUCER), indexes.iter().map(|it| Partition::new("email", *it)).collect());
        self.emit_on_broker(1, EventKind::TransactionStored { id, producer_id: 9, producer_epoch, state, partitions })
    }

    pub fn time_out_transaction(&mut self) -> &mut TestRun {
        self.emit_on_broker(1, EventKind::TransactionTimedOut { id: Name::new(PRODUCER), timeout_ms: 1_000 })
    }

    /// Broker 1 begins to lead a partition of `__transaction_state`.
    pub fn reload_transactions(&mut self) -> &mut TestRun {
        let (partition, isr) = (Partition::new("__transaction_state", 0), list(&[1]));
        let (leader_epoch, log_end, partition_epoch) = (1, 0, 1);
        self.emit_on_broker(1, EventKind::BecameLeader { partition, leader_epoch, log_end, isr, partition_epoch })
    }

    pub fn receive_epoch(&mut self, node: &str, producer_epoch: i16) -> &mut TestRun {
        self.emit(node, EventKind::ProducerInitialized { producer_id: 9, producer_epoch })
    }

    /// The leader appends a marker. Producers expire after a minute.
    pub fn write_marker_from(&mut self, coordinator_epoch: i32) -> &mut TestRun {
        self.context.producer_id_expiration_ns = 60 * SECOND;
        let (partition, offset) = (email(), self.log_end(1));
        self.write_marker(true)
            .emit_on_broker(1, EventKind::MarkerEpochStored { partition, offset, producer_id: 9, coordinator_epoch })
    }

    /// The coordinator of the group `mail` appends a transactional commit at offset 0, and with `is_marked` its marker.
    pub fn stage_offset(&mut self, is_marked: bool) -> &mut TestRun {
        for (base, sequence) in [(0, 0), (1, -1)].into_iter().take(1 + usize::from(is_marked)) {
            let batch = Batch { base, producer_id: 9, records: 1, epoch: 0, crc: 7, sequence, producer_epoch: 0 };
            self.append_to(Partition::new("__consumer_offsets", 0), batch);
        }
        let (group, partitions) = (Name::new("mail"), Box::new([email()]));
        self.emit_on_broker(1, EventKind::OffsetsStaged { group, producer_id: 9, at: 0, partitions })
    }

    fn append_to(&mut self, partition: Partition, batch: Batch) {
        let Batch { base: base_offset, producer_id, records, epoch: leader_epoch, crc, sequence, producer_epoch } =
            batch;
        let leading = true;
        let appended = EventKind::Appended {
            partition,
            base_offset,
            producer_id,
            records,
            leader_epoch,
            crc,
            sequence,
            producer_epoch,
            leading,
        };
        self.emit_on_broker(1, appended);
    }

    pub fn serve_stable_offset(&mut self) -> &mut TestRun {
        self.emit_on_broker(1, EventKind::StableOffsetServed { group: Name::new("mail"), partition: email() })
    }
}
