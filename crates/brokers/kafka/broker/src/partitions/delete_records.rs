//! Advances the log start offset for DeleteRecords, on the leader and then on its followers (KIP-107).

use trace::{EventId, EventKind};
use wire::kafka::ErrorCode;

use super::replica::{Replica, Role};
use super::table::Partitions;

/// The offset in a request that means the high watermark.
const HIGH_WATERMARK: i64 = -1;

impl Partitions {
    /// Deletes the records below `offset` on the leader. Returns the log start offset that every replica must reach.
    ///
    /// # Errors
    /// `NOT_LEADER_OR_FOLLOWER`; `POLICY_VIOLATION` if `cleanup.policy` lacks `delete`; `OFFSET_OUT_OF_RANGE` beyond
    /// the high watermark.
    pub fn delete_records(&self, replica: &Replica, offset: i64, cause: EventId) -> Result<i64, ErrorCode> {
        if !replica.is_leader() {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        if !replica.settings.borrow().cleanup_policy.contains("delete") {
            return Err(ErrorCode::PolicyViolation);
        }
        let committed = replica.high_watermark();
        let offset = if offset == HIGH_WATERMARK { committed } else { offset };
        if !(0..=committed).contains(&offset) {
            return Err(ErrorCode::OffsetOutOfRange);
        }
        self.advance_log_start(replica, offset, cause);
        Ok(offset)
    }

    /// Advances a follower's log start to the leader's, once the follower's high watermark has reached it.
    pub(super) fn follow_leader_log_start(&self, replica: &Replica, leader_log_start: i64, cause: EventId) {
        if leader_log_start <= replica.high_watermark() {
            self.advance_log_start(replica, leader_log_start, cause);
        }
    }

    fn advance_log_start(&self, replica: &Replica, offset: i64, cause: EventId) {
        if offset <= replica.log_start() {
            return;
        }
        let deleted = replica.state_mut().log.delete_records_before(offset);
        match deleted {
            Ok(to) => {
                self.local.host.emit(cause, EventKind::LogStartMoved { partition: replica.partition, to });
            }
            Err(_) => self.disk_failed(replica, cause),
        }
    }

    /// The lowest log start offset among the leader and its live followers.
    ///
    /// # Errors
    /// `NOT_LEADER_OR_FOLLOWER`.
    pub fn low_watermark(&self, replica: &Replica) -> Result<i64, ErrorCode> {
        let state = replica.state();
        let Role::Leader(leader) = &state.role else { return Err(ErrorCode::NotLeaderOrFollower) };
        Ok(leader.low_watermark(state.log.start_offset(), |id| self.view.cache().is_alive(id)))
    }
}
