//! Coordinators: each keeps its state in an [internal topic](internal_topic), and is the leader of a partition there.

pub mod groups;
pub(crate) mod internal_topic;
pub mod transactions;
