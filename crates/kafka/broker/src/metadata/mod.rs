//! The cluster's metadata: who leads, who follows, which topics there are.
//!
//! The modules here decide and know nothing of where metadata is kept: [`image`] is the cluster as a controller sees it, and says
//! what follows from each change; [`election`], [`placement`] and [`reassignment`] decide about one partition or one topic, [`quotas`]
//! about one client. [`view`] is what one broker knows. [`store`] is what a broker asks of the place where metadata is kept; [`zookeeper`] and [`quorum`] are such places.

pub mod cache;
pub mod election;
pub mod image;
pub mod placement;
pub mod quorum;
pub mod quotas;
pub mod reassignment;
pub mod store;
pub mod view;
pub mod zookeeper;

/// Stands for the leader of a partition whose topic is being deleted.
pub const LEADER_DURING_DELETE: i32 = -2;
