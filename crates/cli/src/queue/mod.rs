//! Prints the parts of plans, states and results that only queue brokers have.

mod activemq_state;
mod plan;
mod state;

pub use self::activemq_state::{print_destinations, print_primary};
pub use self::plan::print_topology;
pub use self::state::{print_queues, retain_node};
