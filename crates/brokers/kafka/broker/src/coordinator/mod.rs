//! The group, share and transaction coordinators. Each keeps its state in an [internal topic](internal_topic), and
//! serves the partitions of it that this broker leads.

pub mod groups;
mod history;
pub(crate) mod internal_topic;
mod replicated;
pub mod share_groups;
pub mod share_state;
pub mod transactions;
