//! What a broker copies of a throttled log, on either side (KIP-73).

use super::replica::Replica;
use super::table::Partitions;
use super::throttle::{Side, names};

impl Partitions {
    /// Whether an operator limits the copying of this log, and too much was copied lately.
    pub fn must_wait(&self, replica: &Replica, side: Side) -> bool {
        let setting = match side {
            Side::Leader => "leader.replication.throttled.rate",
            Side::Follower => "follower.replication.throttled.rate",
        };
        let is_exceeded = |rate| self.copied.of(side).is_exceeded(rate, self.local.host.now());
        self.is_limited(replica, side) && self.view.rate(setting).is_some_and(is_exceeded)
    }

    /// So much of this log was copied.
    pub fn count_copied(&self, replica: &Replica, side: Side, bytes: usize) {
        if bytes > 0 && self.is_limited(replica, side) {
            self.copied.of(side).count(bytes, self.local.host.now());
        }
    }

    fn is_limited(&self, replica: &Replica, side: Side) -> bool {
        let settings = replica.settings.borrow();
        let list = match side {
            Side::Leader => &settings.leader_replication_throttled_replicas,
            Side::Follower => &settings.follower_replication_throttled_replicas,
        };
        names(list, replica.partition, self.local.id)
    }
}
