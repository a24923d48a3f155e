//! RabbitMQ's queues without I/O: arguments, the state machines of classic and quorum queues, and dead letters.
//!
//! A [`Declaration`] and a policy give a [`Config`]. A [`Queue`] of either type applies each [`Command`] and returns a list
//! of [`Effect`]s. All times are wall-clock milliseconds since the Unix epoch.

#[macro_use]
mod codec;

mod arguments;
mod command;
mod config;
mod dead_letter;
mod effect;
mod message;
mod queue;
mod store;

pub use self::arguments::{Declaration, QueueName, consumer_priority, policy_applies};
pub use self::codec::DecodeError;
pub use self::command::{ChannelId, Command, ConsumerId, LinkCredit, Modification, NodeId, Publisher, Subscription};
pub use self::config::{Config, DeadLetterConfig, Kind, Overflow, Version};
pub use self::effect::{Counts, DeleteReason, Delivery, Effect, Refusal, Reply};
pub use self::message::Message;
pub use self::queue::Queue;
pub use self::store::{Record, StoreError, StoredQueue};
