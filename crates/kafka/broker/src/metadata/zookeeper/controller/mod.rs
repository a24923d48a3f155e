//! The controller: elects leaders, and sends their partitions to brokers. One broker is it at a time, by holding `/controller`.
//!
//! [`candidate`] becomes the controller and takes one event after the other from a queue; [`active`] handles them,
//! [`orders`] those of administrators. What is decided
//! is the [image](crate::metadata::image)'s. [`store`] reads and writes ZooKeeper; [`requests`] gathers what each broker is sent, and
//! [`channels`] deliver it.

mod active;
mod candidate;
mod channels;
mod deletion;
mod directories;
pub mod event;
mod orders;
mod requests;
mod store;

pub use candidate::run_controller;
