//! The table `[[service]]`, and the keys that producers, consumers and processors share with it.

use crate::Program;
use crate::keys::declare_keys;

/// The nodes of a [`Program`] that declares no topics or queues, and need not use a broker.
#[derive(Clone, Debug, PartialEq)]
pub struct Service {
    /// The name, which is also the host name that its nodes share.
    pub name: String,
    /// The number of nodes.
    pub count: u32,
    /// The program that each node runs.
    pub program: Program,
}

declare_keys! {
    /// The keys of every service, built-in or not.
    pub mod keys {
        /// The service's name. Its nodes are NAME-0, NAME-1 and so on.
        NAME("name", example = r#""order-service""#): String, for_programs;
        /// The number of nodes; default: 1.
        COUNT("count", example = "2"): u32 = 1, always, for_programs;
    }
}
