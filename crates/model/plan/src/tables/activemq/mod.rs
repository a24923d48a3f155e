//! The keys and options that only a scenario for ActiveMQ has.

pub mod clients;
pub(crate) mod message_selector;
pub mod subscriptions;

/// The queue for ActiveMQ's dead letters. Every plan for ActiveMQ has it.
pub const DEAD_LETTER_QUEUE: &str = "ActiveMQ.DLQ";

/// The version that the brokers behave like.
pub const VERSION: &str = "6.3";
