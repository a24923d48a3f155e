//! Defines the catalogue entry for the arguments of a queue.

use plan::{Kind, QueueType};

/// An argument of a queue's declaration.
#[derive(Debug)]
pub struct QueueArgument {
    /// The name, such as `x-message-ttl`.
    pub name: &'static str,
    /// The type and unit.
    pub kind: Kind,
    /// The types of queue that accept the argument.
    pub queue_types: &'static [QueueType],
    /// A valid value, as TOML.
    pub example: &'static str,
    /// The description in `odradek explain`.
    pub meaning: &'static str,
    /// The smallest and the largest value of a number.
    pub(crate) range: (i64, i64),
}
