//! The KRaft controller. The leader of the metadata log is the active controller, and its decisions take effect once
//! committed.
//!
//! [`state`] makes all decisions, without I/O. [`active`] appends them to the log in order, and [`events`] traces them.
//! [`requests`] handles requests from brokers, and [`store`] those from administrators.

pub mod active;
pub mod events;
pub mod requests;
pub mod state;
pub mod store;
