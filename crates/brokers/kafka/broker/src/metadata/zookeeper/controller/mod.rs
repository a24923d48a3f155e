//! The ZooKeeper controller: elects leaders and sends partition states to brokers. The broker that holds `/controller`
//! is the controller.
//!
//! [`event_loop`] runs the controller election and takes events from a queue. [`active`] handles them, with [`admin`],
//! [`deletion`] and [`directories`]. The decisions are in [`controller_context`](crate::metadata::controller_context).
//! [`store`] reads and writes ZooKeeper, [`requests`] batches control requests, and [`channels`] sends them.

mod active;
mod admin;
mod channels;
mod deletion;
mod directories;
pub mod event;
mod event_loop;
mod events;
mod requests;
mod store;

pub use event_loop::run_controller;
