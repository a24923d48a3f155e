//! Declares the checks of references that depend on the kind of broker.

use plan::{Function, Problem, Selector, System, Target};

use super::{Names, UnknownNode};

/// Knows the machines of a kind of cluster, and what a run can observe of it.
pub(crate) trait Naming {
    /// A selector that error messages give as an example.
    fn selector_example(&self) -> &'static str;

    /// A condition that error messages give as an example.
    fn condition_example(&self, system: System) -> &'static str {
        system.catalogue().functions[0].example
    }

    /// The selectors that no client or stub may be named after, besides those that are reserved in every scenario.
    fn reserved_names(&self) -> &'static [&'static str] {
        &[]
    }

    /// The selectors for the groups of the cluster's machines.
    fn machine_groups(&self, names: &Names) -> Vec<&'static str>;

    /// The number of the machines other than brokers that are named `STEM-1`, `STEM-2` and so on. `None` if the cluster
    /// has no such machines. `name` is the whole name, for the error.
    fn machine_count(&self, _names: &Names, _name: &str, _stem: &str) -> Result<Option<u32>, Problem> {
        Ok(None)
    }

    /// The problem with an unknown node that another kind of cluster would have.
    fn explain_unknown_node(&self, names: &Names, node: &UnknownNode<'_>) -> Option<Problem>;

    /// Checks that a run can have the nodes of a selector. The selectors inside it are checked separately.
    fn check_selector(&self, _part: &Selector) -> Result<(), Problem> {
        Ok(())
    }

    /// Checks that the broker accepts this name for a topic, a queue or an exchange.
    fn check_destination_name(&self, name: &str) -> Result<(), Problem>;

    /// The help for `QUEUE/NUMBER` in place of a queue.
    fn partition_help(&self, queue: &str) -> String {
        format!("a queue has no partitions: write `{queue}`")
    }

    /// Checks that a fault can add, remove or slow the nodes of this consumer.
    fn check_consumer(&self, names: &Names, name: &str) -> Result<(), Problem> {
        names.check_consumer(name)
    }

    /// Checks that a run can measure this function of a condition.
    fn check_observable(&self, _names: &Names, _function: &Function, _target: &Target) -> Result<(), Problem> {
        Ok(())
    }

    /// Checks an end of a flow that is not a fact.
    fn check_flow_end(&self, names: &Names, name: &str) -> Result<(), Problem>;
}
