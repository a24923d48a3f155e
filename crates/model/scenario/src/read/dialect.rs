//! Declares the part of the reader that depends on the kind of broker.

use plan::{Cluster, Consumer, Payload, Problem, Producer, Selector};

use super::reader::Reader;
use crate::draw::dialect::Drawing;
use crate::help::dialect::Help;
use crate::names::dialect::Naming;
use crate::syntax::document::Item;
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::report::Report;

/// Reads a cluster and its services.
pub(crate) trait Reading: Naming + Drawing {
    /// Checks the document before its sections are read. Returns `None` if they cannot be read.
    fn check_document(&self, _document: &Item, _report: &mut Report) -> Option<()> {
        Some(())
    }

    /// Reads the cluster and the services, in the order in which they refer to each other.
    fn deployment(&self, reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Deployment;

    /// The queues that the document declares outside its `[[queue]]` tables. Errors are left to [`Reading::deployment`].
    fn further_queues(&self, _document: &Item, _report: &mut Report) -> Vec<String> {
        Vec::new()
    }

    /// Checks the table of a producer with `keys = 0`.
    fn check_keyless(&self, _table: &Table<'_>, _payload: &Payload) -> Result<(), Problem> {
        Err(Problem::new("`keys` must be at least 1"))
    }

    /// Checks that the cluster can recover if settle heals only these machines.
    fn check_core(&self, reader: &mut Reader, span: Span, machines: &[String]) {
        super::quorum::check_quorum(reader, span, machines);
    }

    /// Checks that a `hold` fault names frames that exist.
    fn check_hold(&self, _api: &str, _from: &Selector, _response: bool) -> Result<(), Problem> {
        Ok(())
    }

    /// Checks that a setting of the brokers can be passed to the original.
    fn check_original_setting(&self, _name: &str) -> Result<(), Problem> {
        Ok(())
    }

    /// Whether an entry of `original.plugins` names a plugin of the release, and so is no path.
    fn is_plugin_name(&self, _plugin: &str) -> bool {
        false
    }
}

/// The cluster and the services that use it. Each system reads these sections itself.
pub(crate) struct Deployment {
    pub(crate) cluster: Option<Cluster>,
    pub(crate) producers: Vec<Producer>,
    pub(crate) consumers: Vec<Consumer>,
}

/// The dialects in which one document is read.
#[derive(Clone, Copy)]
pub(crate) struct Dialects {
    pub(crate) help: &'static dyn Help,
    pub(crate) reading: &'static dyn Reading,
}
