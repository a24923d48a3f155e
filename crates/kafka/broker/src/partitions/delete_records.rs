//! Records that a request deletes: the leader's log starts further on, and so do its followers' (KIP-107).

use trace::{EventId, EventKind};
use wire::kafka::ErrorCode;

use super::replica::{Replica, Role};
use super::table::Partitions;

/// Stands for the high watermark in a request.
const ALL: i64 = -1;

impl Partitions {
    /// Deletes the records of a led partition below `offset`; returns where its log shall start on every replica.
    ///
    /// # Errors
    /// `NOT_LEADER_OR_FOLLOWER`; `POLICY_VIOLATION` if the topic deletes nothing; `OFFSET_OUT_OF_RANGE` beyond the high watermark.
    pub fn delete_records(&self, replica: &Replica, offset: i64, cause: EventId) -> Result<i64, ErrorCode> {
        if !replica.leads() {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        if !replica.settings.borrow().cleanup_policy.contains("delete") {
            return Err(ErrorCode::PolicyViolation);
        }
        let committed = replica.high_watermark();
        let offset = if offset == ALL { committed } else { offset };
        if !(0..=committed).contains(&offset) {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        self.start_at(replica, offset, cause);
        Ok(offset)
    }

    /// A follower's log starts where its leader's does, once it knows that all before is committed.
    pub(super) fn start_with_leader(&self, replica: &Replica, leaders: i64, cause: EventId) {
        if leaders <= replica.high_watermark() {
            self.start_at(replica, leaders, cause);
        }
    }

    fn start_at(&self, replica: &Replica, offset: i64, cause: EventId) {
        if offset <= replica.log_start() {
            return;
        }
        let deleted = replica.change().log.delete_records_before(offset);
        match deleted {
            Ok(to) => {
                self.local.host.emit(cause, EventKind::LogStartMoved { partition: replica.partition, to });
            }
            Err(_) => self.disk_failed(replica, cause),
        }
    }

    /// The lowest log start of a led partition's live replicas.
    ///
    /// # Errors
    /// `NOT_LEADER_OR_FOLLOWER`.
    pub fn low_watermark(&self, replica: &Replica) -> Result<i64, ErrorCode> {
        let state = replica.state();
        let Role::Leader(leader) = &state.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        Ok(leader.low_watermark(state.log.start_offset(), |id| self.view.cache().is_alive(id)))
    }
}
