//! The table `[[service]]`, and the keys that producers, consumers and processors share with it.

use crate::Program;
use crate::keys::declare_keys;

declare_keys! {
    /// The nodes of a [`Program`] that declares no topics or queues, and need not use a broker.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Service {
        /// The program that each node runs.
        pub program: Program = Program::blank(),
    }

    /// The keys of every service, built-in or not.
    pub mod keys {
        /// The service's name. Its nodes are NAME-0, NAME-1 and so on.
        NAME("name", example = r#""order-service""#): String, required, for_programs => name;
        /// The number of nodes; default: 1.
        COUNT("count", example = "2"): u32 = 1, always, for_programs => count;
    }
}
