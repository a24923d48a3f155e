//! What a cluster looks like at an instant, folded from its events; the digest that people review; and causality.
//!
//! One fold serves oracles' triggers, `odradek show` and the visualizer, so that they can never disagree.

mod blocked;
mod causality;
mod cluster;
mod columns;
mod describe;
mod difference;
mod digest;
mod divergence;
mod event_kinds;
mod explained;
mod kafka;
mod key_frames;
mod obstacle;
mod silence;
mod table;
mod text;

pub use blocked::{Blocked, NOTICED};
pub use causality::{Causes, chain};
pub use cluster::{ClusterState, FaultState, NodeState};
pub use columns::{Columns, SCREEN_WIDTH};
pub use describe::describe;
pub use difference::{Change, difference};
pub use digest::{Chapter, Digest, DigestBuilder, Line};
pub use divergence::{Divergence, Side, StoryDivergence, divergence, story_divergence};
pub use explained::{explained, line};
pub use kafka::{
    BatchState, Batches, ClientPartition, ClientState, CommittedOffset, ConsumerGroup, GroupMember, LISTED,
    MemberState, Membership, NAMED, PartitionState, QuorumMember, ReplicaRole, ReplicaState, SessionState, Transaction,
    is_internal, partition_for,
};
pub use key_frames::KeyFrames;
pub use obstacle::Obstacle;
pub use silence::may_silence;
pub use table::{Hints, Mix, Table};
pub use text::{is_unprintable, one_line, printable};
