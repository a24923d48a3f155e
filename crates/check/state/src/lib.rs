//! Computes the cluster's state from its events, along with the digest of a run and the causes of an event.
//!
//! Fault triggers, oracles, `odradek show` and the visualizer share one fold, so they cannot disagree.

mod activemq;
mod blocked;
mod causality;
mod cluster;
mod columns;
mod describe;
mod dialect;
mod difference;
mod digest;
mod divergence;
mod explain;
mod kafka;
mod key_frames;
mod obstacle;
mod program;
mod queue;
mod rabbitmq;
pub mod resources;
mod silence;
mod stalls;
pub mod story;
mod table;
mod text;

pub use activemq::{SharedStore, limit_name};
pub use blocked::{Blocked, OUTAGE_THRESHOLD_NS};
pub use causality::{Causes, chain};
pub use cluster::{ClusterState, FaultState, NodeState};
pub use columns::{Columns, SCREEN_WIDTH};
pub use describe::{describe, describe_on};
pub use dialect::system_of;
pub use difference::{Change, difference};
pub use digest::{Chapter, Digest, DigestBuilder, Line};
pub use divergence::{Divergence, Side, StoryDivergence, divergence, story_divergence};
pub use explain::{explain_event, explain_event_on, format_event, format_event_on};
pub use kafka::{
    BatchState, Batches, ClientPartition, ClientState, CommittedOffset, ConsumerGroup, GroupMember,
    LISTED_WHEN_TRUNCATED, MAX_LISTED, MemberState, Membership, PartitionState, QuorumMember, ReplicaRole,
    ReplicaState, Roles, SessionState, Transaction, is_internal, partition_for,
};
pub use kafka::{ShareGroup, SharePartition, explain_error, gives_up};
pub use key_frames::KeyFrames;
pub use obstacle::Obstacle;
pub use program::{describe_program_warning, program_warning_help};
pub use queue::{
    BrokerView, PublisherState, QueueCluster, QueueConsumer, QueueCopy, QueueState, RaftGroup, RaftMember, Router,
    queue_change,
};
pub use silence::may_silence;
pub use table::{Hints, MixHasher, Table};
pub use text::{is_error_line, is_unprintable, one_line, printable};
