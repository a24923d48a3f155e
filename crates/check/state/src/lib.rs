//! Computes the cluster's state from its events, along with the digest of a run and the causes of an event.
//!
//! Fault triggers, oracles, `odradek show` and the visualizer share one fold, so they cannot disagree.

mod causes;
mod columns;
mod describe;
mod dialect;
mod difference;
mod digest;
mod divergence;
mod explain;
mod fold;
mod lists;
mod obstacles;
pub mod printed;
mod stalls;
pub mod story;
mod table;
#[cfg(test)]
mod tests;
mod text;

pub use causes::{Causes, chain, index_of, may_silence};
pub use columns::{Columns, SCREEN_WIDTH};
pub use describe::activemq::limit_name;
pub use describe::kafka::explain_error;
pub use describe::program::{describe_program_warning, program_warning_help};
pub use describe::resources;
pub use dialect::{describe, describe_with_names, system_of};
pub use difference::{Change, difference};
pub use digest::DigestBuilder;
pub use divergence::{Divergence, Side, StoryDivergence, divergence, story_divergence};
pub use explain::{explain_event, format_event};
pub use fold::kafka::{
    BatchState, Batches, ClientPartition, ClientState, CommittedOffset, ConsumerGroup, GroupMember, MemberState,
    Membership, PartitionState, QuorumMember, ReplicaRole, ReplicaState, Roles, SessionState, ShareGroup,
    SharePartition, Transaction, gives_up, is_internal, partition_for,
};
pub use fold::queue::{
    BrokerView, PublisherState, QueueCluster, QueueConsumer, QueueCopy, QueueState, RaftGroup, RaftMember, Router,
    queue_change,
};
pub use fold::{
    Blocked, ClusterState, FaultState, KeyFrames, NodeState, OUTAGE_THRESHOLD_NS, Progress, ResourceState, SharedStore,
};
pub use lists::{LISTED_WHEN_TRUNCATED, MAX_ALIKE, MAX_LISTED, and_more, fold_alike, fold_texts};
pub use obstacles::Obstacle;
pub use stalls::ReadWait;
pub use story::{Chapter, Digest, Line};
pub use table::{Hints, MixHasher, Table};
pub use text::{is_unprintable, one_line, printable};
