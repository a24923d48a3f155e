//! The group and transaction coordinators. Each keeps its state in an [internal topic](internal_topic), and serves the
//! partitions of it that this broker leads.

pub mod groups;
pub(crate) mod internal_topic;
pub mod transactions;
