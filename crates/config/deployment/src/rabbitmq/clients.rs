//! Describes the applications that publish and consume.

use crate::{Origin, Sourced};

/// An application that publishes to every queue. The site of each value makes the safe choice, and takes no value.
#[derive(Clone, PartialEq, Debug)]
pub struct Publisher {
    /// The name of the application.
    pub name: String,
    /// The line that declares the publisher.
    pub origin: Origin,
    /// Whether the application uses publisher confirms. The site switches them on.
    pub confirms: Sourced<bool>,
    /// Whether messages have the delivery mode 2. The site switches that on.
    pub persistent: Sourced<bool>,
}

/// An application that consumes.
#[derive(Clone, PartialEq, Debug)]
pub struct Consumer {
    /// The name of the application.
    pub name: String,
    /// The line that declares the consumer.
    pub origin: Origin,
    /// The names of the queues that the application reads; empty for all.
    pub queues: Vec<String>,
    /// Whether a message counts as acknowledged once it is sent. The site switches that off, and takes no value.
    pub auto_ack: Sourced<bool>,
    /// The limit of unacknowledged messages; 0 for none.
    pub prefetch: Sourced<u32>,
    /// Whether a message whose processing fails is requeued. The site switches that on, and takes no value.
    pub requeues: Sourced<bool>,
}
