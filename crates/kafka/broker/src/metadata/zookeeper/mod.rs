//! Metadata in ZooKeeper, with a controller among the brokers, as in Kafka before version 4.
//!
//! [`shared`] is what the parts here have in common. [`znodes`] are paths and contents. [`session`] registers the broker;
//! [`controller`] elects leaders while this broker is the controller, and sends [`control`] requests, which each broker handles
//! here too. [`isr`] stores what leaders propose, [`topics`], [`settings`] and [`producer_ids`] what clients ask for.
//! [`startup`] reads the stored settings, [`shutdown`] hands leaderships over, [`directories`] reports a failed log directory.

mod alter_partition;
pub mod control;
pub mod controller;
pub mod directories;
pub mod isr;
pub mod producer_ids;
mod quotas;
pub mod session;
pub mod settings;
pub mod shared;
pub mod shutdown;
mod startup;
mod store;
pub mod topics;
pub mod znodes;
