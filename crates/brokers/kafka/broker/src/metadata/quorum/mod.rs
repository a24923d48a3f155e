//! Stores metadata in a replicated log under a quorum of controllers (KRaft), as in Kafka 4.
//!
//! [`metadata_log`] is a node's replica of the log. [`elections`], [`follower`] and [`voter`] run the Raft protocol of
//! the crate `quorum`. [`log_server`] serves the log to other nodes, and [`snapshot`] replaces its prefix. [`image`] is
//! the cluster that the log describes, and [`partition_change`] elects a partition's leader. [`controller`] writes the
//! log while its node leads.
//!
//! Brokers follow the log too. [`kraft_broker`] is their shared state, [`registration`] registers and sends heartbeats,
//! and [`apply`] applies committed records. [`isr`] requests ISR changes and [`directories`] reports offline replicas,
//! each over a [`controller_channel`]. [`strays`] deletes logs that are no longer assigned to the broker.

pub mod apply;
pub mod clean_shutdown;
pub mod controller;
mod controller_channel;
pub mod directories;
pub mod directory_assignments;
pub mod elections;
pub mod follower;
pub mod image;
pub mod isr;
pub mod kraft_broker;
pub mod log_server;
pub mod metadata_log;
mod partition_change;
mod publish;
mod quorum_state;
mod records;
pub mod registration;
pub mod snapshot;
pub mod strays;
pub mod voter;
