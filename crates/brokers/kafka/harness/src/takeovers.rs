//! Keeps conditions from reading the state of a new leader, which starts stale, as an empty backlog.

use sorted::Map;
use state::{ClusterState, PartitionState};
use trace::{Event, EventKind, Partition};

#[derive(Default)]
pub struct Takeovers {
    /// The highest high watermark of each partition before its last election or the last restart of a replica.
    high_watermarks: Map<Partition, i64>,
}

impl Takeovers {
    /// Applies an event. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        match event.kind {
            EventKind::LogLoaded { partition, .. } => self.keep_high_watermark(partition, i64::MAX, before),
            // Records beyond the new leader's log are lost.
            EventKind::BecameLeader { partition, log_end, .. } => self.keep_high_watermark(partition, log_end, before),
            _ => {}
        }
    }

    fn keep_high_watermark(&mut self, partition: Partition, limit: i64, state: &ClusterState) {
        let replicas = state.partitions.get(&partition).into_iter().flat_map(|it| it.replicas.values());
        let kept = self.high_watermarks.entry(partition).or_default();
        *kept = replicas.map(|replica| replica.high_watermark).fold(*kept, i64::max).min(limit);
    }

    /// The offset after the committed records; `None` without a leader. A new or restarted leader's own high watermark
    /// is lower until its followers have fetched (KIP-207).
    pub fn committed_end(&self, partition: &Partition, state: &PartitionState) -> Option<i64> {
        let (leader, earlier) = (state.leading_replica()?, self.high_watermarks.get(partition).copied().unwrap_or(0));
        Some(leader.high_watermark.max(earlier.min(leader.log_end)))
    }
}
