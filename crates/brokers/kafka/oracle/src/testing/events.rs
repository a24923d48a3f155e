//! Test steps for faults, time, ZooKeeper, clients, and the final read and disk scan.

use judge::{FreshRead, ScannedBatch, ScannedReplica};
use trace::{EventKind, Name, Phase, StopReason, Text, ZabRole, ZnodeChange};

use super::{CONSUMER, PRODUCER, SECOND, TestRun, broker, email};
use crate::fold::Batch;

/// Faults and time.
impl TestRun {
    /// Makes the brokers Apache Kafka's own processes.
    pub fn use_original(&mut self) -> &mut TestRun {
        self.emit_on_broker(1, EventKind::ReleaseStarted { release: Name::new("Kafka 4.3.2") })
    }

    pub fn crash(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::NodeStopped { reason: StopReason::Crash })
    }

    pub fn power_loss(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::NodeStopped { reason: StopReason::PowerLoss });
        self.emit_on_broker(id, EventKind::UnsyncedLost { pages_kept: 1, pages_lost: 1, entries_lost: 0 })
    }

    /// A broker closes its logs during shutdown.
    pub fn close_logs(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::LogsClosed)
    }

    pub(super) fn load_log(&mut self, id: i32, log_end: i64, clean: bool) {
        let partition = email();
        self.emit_on_broker(id, EventKind::LogLoaded { partition, log_start: 0, log_end, high_watermark: 0, clean });
    }

    /// A broker reports its leader epoch cache after a start.
    pub fn epoch_cache(&mut self, id: i32, epochs: &[(i32, i64)]) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::EpochsLoaded { partition: email(), epochs: epochs.into() })
    }

    /// The process exits by itself.
    pub fn exit(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::NodeStopped { reason: StopReason::Exit })
    }

    /// The process restarts and loads its log, but does not register yet.
    pub fn boot(&mut self, id: i32, log_end: i64) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::NodeStarted { incarnation: 1 }).load_log(id, log_end, false);
        self
    }

    /// The process restarts and registers, but loads no log.
    pub fn restart_without_log(&mut self, id: i32) -> &mut TestRun {
        self.emit_on_broker(id, EventKind::NodeStarted { incarnation: 1 }).register(id)
    }

    /// The broker's second incarnation registers.
    pub fn register(&mut self, id: i32) -> &mut TestRun {
        let (broker_epoch, session) = (200 + i64::from(id), 200 + id as u64);
        self.emit_on_broker(id, EventKind::BrokerRegistered { broker_epoch, session })
    }

    /// The process restarts, registers, and loads a log that ends at `log_end`.
    pub fn restart(&mut self, id: i32, log_end: i64) -> &mut TestRun {
        self.restart_without_log(id).load_log(id, log_end, false);
        self
    }

    pub fn restart_clean(&mut self, id: i32, log_end: i64) -> &mut TestRun {
        self.restart_without_log(id).load_log(id, log_end, true);
        self
    }

    pub fn session_expired(&mut self, id: i32) -> &mut TestRun {
        self.session_ended(id as u64, 7)
    }

    pub fn fault(&mut self, kind: &str, target: &str) -> &mut TestRun {
        let (fault, kind, target) = (Name::new("f"), Name::new(kind), Name::new(target));
        let target = trace::FaultTarget::parse(kind, target);
        self.emit("world", EventKind::FaultBegan { fault, kind, target })
    }

    /// A broker exits because the last fault requested it.
    pub fn exit_on_request(&mut self, id: i32) -> &mut TestRun {
        let request = self.events.iter().rfind(|event| matches!(event.kind, EventKind::FaultBegan { .. }));
        let request = request.expect("a fault").id;
        self.emit_caused_by(&broker(id), request, EventKind::NodeStopped { reason: StopReason::Exit })
    }

    /// The last fault ends.
    pub fn heal(&mut self) -> &mut TestRun {
        self.emit("world", EventKind::FaultEnded { fault: Name::new("f") })
    }

    pub fn wait(&mut self, seconds: u64) -> &mut TestRun {
        self.now += seconds * SECOND;
        self
    }

    pub fn chaos(&mut self) -> &mut TestRun {
        self.emit("world", EventKind::PhaseBegan { phase: Phase::Chaos })
    }

    pub fn settle(&mut self) -> &mut TestRun {
        self.emit("world", EventKind::PhaseBegan { phase: Phase::Settle })
    }

    pub fn verify(&mut self) -> &mut TestRun {
        self.emit("world", EventKind::PhaseBegan { phase: Phase::Verify })
    }
}

/// The ZooKeeper ensemble.
impl TestRun {
    pub fn become_zab_leader(&mut self, member: i32, epoch: u32) -> &mut TestRun {
        self.emit(&format!("zk-{member}"), EventKind::ZabRoleChanged { role: ZabRole::Leading, epoch })
    }

    pub fn set_zab_role(&mut self, member: i32, role: ZabRole) -> &mut TestRun {
        self.emit(&format!("zk-{member}"), EventKind::ZabRoleChanged { role, epoch: 1 })
    }

    pub fn deliver(&mut self, member: i32, zxids: &[u64]) -> &mut TestRun {
        for zxid in zxids {
            self.emit(&format!("zk-{member}"), Self::delivery(*zxid, zxid * 7, 100 + zxid));
        }
        self
    }

    fn delivery(zxid: u64, digest: u64, tree: u64) -> EventKind {
        EventKind::ZabDelivered { zxid, digest, tree }
    }

    /// A member delivers the same transaction as the others, but to a different tree.
    pub fn deliver_to_tree(&mut self, member: i32, zxid: u64, tree: u64) -> &mut TestRun {
        self.emit(&format!("zk-{member}"), Self::delivery(zxid, zxid * 7, tree))
    }

    pub fn deliver_conflicting(&mut self, member: i32, zxid: u64) -> &mut TestRun {
        self.emit(&format!("zk-{member}"), Self::delivery(zxid, 0, 100 + zxid))
    }

    pub fn synchronized(&mut self, member: i32, zxid: u64) -> &mut TestRun {
        self.emit(&format!("zk-{member}"), EventKind::ZabSynchronized { zxid })
    }

    pub fn session_view(&mut self, session: u64, zxid: u64) -> &mut TestRun {
        self.emit_on_broker(1, EventKind::SessionView { session, zxid })
    }

    pub fn session_ended(&mut self, session: u64, zxid: u64) -> &mut TestRun {
        self.emit("zk-1", EventKind::SessionEnded { session, expired: true, zxid })
    }

    pub fn znode(&mut self, path: &str, change: ZnodeChange, version: i32, owner: u64, zxid: u64) -> &mut TestRun {
        let path = Name::new(path);
        self.emit("zk-1", EventKind::ZnodeChanged { path, change, version, owner, zxid })
    }
}

/// Clients, the final read and the disk scan.
impl TestRun {
    pub fn sent(&mut self, sequence: u64) -> &mut TestRun {
        self.sent_with_key(sequence, sequence as u32)
    }

    pub fn sent_with_key(&mut self, sequence: u64, key: u32) -> &mut TestRun {
        let text = Text::default();
        self.emit(PRODUCER, EventKind::RecordSent { partition: email(), sequence, key, text })
    }

    pub fn acked(&mut self, sequence: u64, offset: i64) -> &mut TestRun {
        self.emit(PRODUCER, EventKind::RecordAcked { partition: email(), offset, sequence })
    }

    pub fn failed(&mut self, sequence: u64) -> &mut TestRun {
        let error = Name::new("MESSAGE_TOO_LARGE");
        self.emit(PRODUCER, EventKind::RecordFailed { partition: email(), sequence, error })
    }

    pub fn outcome_unknown(&mut self, sequence: u64) -> &mut TestRun {
        let error = Name::new("delivery.timeout.ms");
        self.emit(PRODUCER, EventKind::RecordUnknown { partition: email(), sequence, error })
    }

    pub fn polled(&mut self, offset: i64, sequence: u64) -> &mut TestRun {
        self.polled_by(CONSUMER, offset, sequence)
    }

    pub fn polled_by(&mut self, consumer: &str, offset: i64, sequence: u64) -> &mut TestRun {
        let (partition, producer) = (email(), Name::new(PRODUCER));
        let kind =
            EventKind::RecordPolled { partition, offset, sequence, producer, leader_epoch: 0, key: sequence as u32 };
        self.emit(consumer, kind)
    }

    pub fn reset(&mut self, from: i64, to: i64) -> &mut TestRun {
        let reason = Name::new("seek");
        self.emit(CONSUMER, EventKind::PositionReset { partition: email(), from, to, reason })
    }

    pub fn kill_client(&mut self, name: &str) -> &mut TestRun {
        self.emit(name, EventKind::NodeStopped { reason: StopReason::Crash })
    }

    /// A client's process exits by itself.
    pub fn exit_client(&mut self, name: &str) -> &mut TestRun {
        self.emit(name, EventKind::NodeStopped { reason: StopReason::Exit })
    }

    pub fn restart_client(&mut self, name: &str) -> &mut TestRun {
        self.kill_client(name).emit(name, EventKind::NodeStarted { incarnation: 1 })
    }

    /// Sets the result of the final read, as pairs of offset and sequence number.
    pub fn read(&mut self, records: &[(i64, u64)]) -> &mut TestRun {
        let producer = Name::new(PRODUCER);
        let records = records.iter().map(|(offset, sequence)| (*offset, producer, *sequence)).collect();
        self.end.reads = vec![FreshRead { partition: email(), records, error: None }];
        self
    }

    pub fn fail_final_read(&mut self, error: &str) -> &mut TestRun {
        self.end.reads = vec![FreshRead { partition: email(), records: Vec::new(), error: Some(error.to_owned()) }];
        self
    }

    /// The final read returns these records and then fails.
    pub fn read_until(&mut self, records: &[(i64, u64)], error: &str) -> &mut TestRun {
        self.read(records);
        self.end.reads[0].error = Some(error.to_owned());
        self
    }

    /// The disk of a broker holds its first `batches` batches.
    pub fn scan(&mut self, id: i32, batches: usize) -> &mut TestRun {
        let scanned = |batch: &Batch| ScannedBatch {
            base_offset: batch.base,
            records: batch.records,
            leader_epoch: batch.epoch,
            crc: batch.crc,
            crc_ok: true,
        };
        let batches = self.batches(id).iter().take(batches).map(scanned).collect();
        let node = Name::new(&broker(id));
        self.end.disks.push(ScannedReplica { node, partition: email(), batches, problems: Vec::new() });
        self
    }

    pub fn scan_all(&mut self) -> &mut TestRun {
        self.scan(1, usize::MAX).scan(2, usize::MAX).scan(3, usize::MAX)
    }

    /// The disk of a broker holds its batches, the last with another CRC.
    pub fn scan_with_crc(&mut self, id: i32, crc: u32) -> &mut TestRun {
        self.scan(id, usize::MAX);
        let last = self.end.disks.last_mut().and_then(|disk| disk.batches.last_mut()).expect("a batch");
        last.crc = crc;
        self
    }
}
