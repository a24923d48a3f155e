//! The dialect of a scenario without `[cluster]`, which has only programs and stubs.
//!
//! Such a plan has no brokers, the default system, and services without topics. The reader parses names as for the default
//! system, and this module then refuses all that is not known to work without a cluster.

mod chaos;
mod keys;
mod read;

use std::collections::BTreeSet;
use std::fmt::Display;

use plan::{Plan, Problem};

use crate::lint::dialect::Warning;
use crate::lint::memory::Estimate;
use crate::lint::warnings::Warnings;
use crate::syntax::document::Item;
use crate::syntax::programs::SERVICE_TABLES;

pub(crate) struct NoCluster;

/// Whether the document has programs and no `[cluster]`.
pub(crate) fn describes(document: &Item) -> bool {
    let mut services = SERVICE_TABLES.iter().flat_map(|table| document.elements(table));
    let has_program = services.any(crate::syntax::programs::is_program);
    document.get("cluster").is_none() && (has_program || !document.elements("server").is_empty())
}

/// The problem with a part of the scenario that is about brokers. `alternative` is possible without them.
fn needs_cluster(subject: impl Display, alternative: &str) -> Problem {
    Problem::with_help(format!("{subject} needs a [cluster]"), format!("add a [cluster], or {alternative}"))
}

impl Warning for NoCluster {
    fn check_settings(&self, _: &Plan, _: &mut Warnings<'_>) {}

    fn check_faults(&self, _: &Plan, _: &mut Warnings<'_>) {}

    fn written<'p>(&self, _: &'p Plan) -> BTreeSet<&'p str> {
        BTreeSet::new()
    }

    fn describe_unwritten(&self) -> (&'static str, &'static str) {
        ("which the scenario does not have", "add a [cluster]")
    }

    /// The load of programs is unknown, as it is with a cluster.
    fn estimate(&self, _: &Plan) -> Estimate {
        Estimate::default()
    }
}
