//! Folds events into a [`ClusterState`], and answers questions about it. Later modules put the state into words.

mod activemq;
mod blocked;
mod cluster;
pub(crate) mod kafka;
mod key_frames;
mod progress;
pub(crate) mod queue;
mod rabbitmq;
mod resources;

pub use activemq::SharedStore;
pub use blocked::{Blocked, OUTAGE_THRESHOLD_NS};
pub use cluster::{ClusterState, FaultState, NodeState};
pub use key_frames::KeyFrames;
pub use progress::Progress;
pub use resources::ResourceState;
