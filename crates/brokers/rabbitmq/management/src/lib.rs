//! RabbitMQ's management HTTP API without I/O. [`handle`] turns a request into an [`Action`] for the node.

mod action;
mod body;
mod call;
mod listing;
mod resources;
mod router;
mod session;
mod view;

pub use self::action::{Action, Response};
pub use self::router::handle;
pub use self::session::Session;
pub use self::view::{NodeStatus, Ports, QueueCounts, Statistics, View};
