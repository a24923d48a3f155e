//! Cluster metadata: brokers, topics, leaders and ISRs, and the two stores that keep them.
//!
//! [`election`], [`placement`] and [`reassignment`] decide about a partition or a topic, and [`quotas`] about a client,
//! all without I/O. [`controller_context`] is the ZooKeeper controller's state. [`view`] and [`cache`] are one broker's
//! copy of the metadata. [`store`] defines the interface that [`zookeeper`] and [`quorum`] implement.

pub mod cache;
pub mod controller_context;
pub mod election;
pub mod placement;
pub mod quorum;
pub mod quotas;
pub mod reassignment;
pub mod store;
pub mod view;
pub mod zookeeper;

/// The leader id of a partition whose topic is being deleted.
pub const LEADER_DURING_DELETE: i32 = -2;
