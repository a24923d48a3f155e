//! Declares the part of the reader that depends on the kind of broker.

use crate::document::Item;
use crate::names::{Names, UnknownNode};
use crate::read::{Deployment, Reader};
use crate::report::{Report, Span};
use crate::table::Table;
use crate::{Cluster, Function, Payload, Problem, Scope, Selector, System, Target};

/// Reads a cluster and its services, and checks the references to them.
pub(crate) trait Reading {
    /// Checks the document before its sections are read. Returns `None` if they cannot be read.
    fn check_document(&self, _document: &Item, _report: &mut Report) -> Option<()> {
        Some(())
    }

    /// Reads the cluster and the services, in the order in which they refer to each other.
    fn deployment(&self, reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Deployment;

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

    /// The help for `QUEUE/NUMBER` in place of a queue.
    fn partition_help(&self, queue: &str) -> String {
        format!("a queue has no partitions: write `{queue}`")
    }

    /// Checks the table of a producer with `keys = 0`.
    fn check_keyless(&self, _table: &Table<'_>, _payload: Option<&Payload>) -> Result<(), Problem> {
        Err(Problem::new("`keys` must be at least 1"))
    }

    /// Checks that the cluster can recover if settle heals only these machines.
    fn check_core(&self, reader: &mut Reader, span: Span, cluster: &Cluster, machines: &[String]) {
        crate::read::cluster::check_quorum(reader, span, cluster, machines);
    }

    /// Checks that a `hold` fault names frames that exist.
    fn check_hold(&self, _api: &str, _from: &Selector, _response: bool) -> Result<(), Problem> {
        Ok(())
    }

    /// Checks that a fault can add, remove or slow the nodes of this consumer.
    fn check_consumer(&self, names: &Names, name: &str) -> Result<(), Problem> {
        names.check_consumer(name)
    }

    /// Checks that a run can measure this function of a condition.
    fn check_observable(&self, _names: &Names, _function: &Function, _target: &Target) -> Result<(), Problem> {
        Ok(())
    }

    /// Checks that a setting of the brokers can be passed to the original.
    fn check_original_setting(&self, _name: &str) -> Result<(), Problem> {
        Ok(())
    }

    /// Whether the original is known to have a setting that the catalogue lacks.
    fn has_unlisted_setting(&self, _scope: Scope, _name: &str) -> bool {
        false
    }

    /// Whether an entry of `original.plugins` names a plugin of the release, and so is no path.
    fn is_plugin_name(&self, _plugin: &str) -> bool {
        false
    }

    /// Checks an end of a flow that is not a fact.
    fn check_flow_end(&self, names: &Names, name: &str) -> Result<(), Problem>;
}
