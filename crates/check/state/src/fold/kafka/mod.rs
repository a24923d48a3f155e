//! The parts of the state that only Kafka needs: ZooKeeper and KRaft, the controller, partitions, replicas, clients, consumer
//! groups and transactions.

mod apply;
mod batches;
mod clients;
mod groups;
mod metadata;
mod partition;
mod replica;
mod selectors;
mod shares;
mod transactions;

pub use batches::Batches;
pub use clients::{ClientPartition, ClientState};
pub use groups::{CommittedOffset, ConsumerGroup, GroupMember, Membership};
pub use metadata::{MemberState, QuorumMember, SessionState};
pub use partition::{PartitionState, is_internal};
pub use replica::{BatchState, ReplicaRole, ReplicaState};
pub use selectors::Roles;
pub use shares::{ShareGroup, SharePartition, gives_up};
pub use transactions::{Transaction, partition_for};

pub(crate) use groups::{CoordinatorLoad, group_of};
pub(crate) use metadata::{ZxidFilter, zxid_of};
