//! The values in the events of consumer groups, share groups and records that fail.

use serde::{Deserialize, Serialize};

/// The protocol of a group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GroupType {
    /// JoinGroup and SyncGroup, with an assignor in the group's leader.
    #[default]
    Classic,
    /// ConsumerGroupHeartbeat, with an assignor in the coordinator (KIP-848). A `generation` in the group's events is an epoch.
    Consumer,
    /// A share group (KIP-932).
    Share,
}

/// The reason why a share group's records are no longer acquired.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ShareOutcome {
    /// The consumer accepted them.
    Accepted,
    /// The consumer released them for another delivery.
    Released,
    /// The consumer rejected them.
    Rejected,
    /// The acquisition lock expired.
    LockExpired,
    /// The consumer closed its share session, or its connection ended.
    SessionClosed,
    /// The offsets have nothing to deliver: markers, aborted records, or records that the log no longer has.
    Gap,
}

/// A consumer's action on a record that it cannot process.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Abandonment {
    /// The consumer dropped the record.
    Skipped,
    /// The consumer copied the record to a topic or queue from which it is tried again later.
    Deferred,
    /// The consumer copied the record to a dead-letter topic or queue.
    DeadLettered,
}
