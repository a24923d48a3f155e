//! RabbitMQ's metadata without I/O: virtual hosts, exchanges, queues, bindings and policies, and the routing of messages.
//!
//! [`Metadata`] is the state machine that all nodes replicate, as Khepri does. A node reads and routes from its own copy,
//! and changes it only by applying the committed [`Command`]s in order.

mod accounts;
mod command;
mod definitions;
mod encoding;
mod exchange;
mod matching;
mod model;
mod policy;
mod routing;
mod store;
mod user;
mod value;
mod vhost;

pub use accounts::Accounts;
pub use command::{Applied, Change, Command, DeleteReason, Outcome};
pub use exchange::{Exchange, ExchangeType};
pub use model::{Binding, Destination, NodeId, Queue, QueueId, QueueKind};
pub use rabbitmq_definitions::{ApplyTo, Pattern, Policy, PolicyKind, Selection, UnsupportedPattern};
pub use routing::routing_keys;
pub use store::Metadata;
pub use user::{Access, HashingAlgorithm, Permission, User};
pub use vhost::VirtualHost;

/// The virtual host that a new cluster has.
pub const DEFAULT_VHOST: &str = "/";
