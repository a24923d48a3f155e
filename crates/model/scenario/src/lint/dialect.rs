//! Declares the warnings and estimates that depend on the kind of broker.

use std::collections::BTreeSet;

use plan::{Comparison, Plan, Problem};

use super::memory::Estimate;
use super::warnings::Warnings;

/// Predicts what a run does.
pub(crate) trait Warning {
    /// Adds the warnings about the cluster, its topics or queues, and its services.
    fn check_settings(&self, plan: &Plan, warnings: &mut Warnings<'_>);

    /// Adds the warnings about faults.
    fn check_faults(&self, plan: &Plan, warnings: &mut Warnings<'_>);

    /// The warning about a comparison that leaves out the work of a program.
    fn uncounted_program(&self, _plan: &Plan, _comparison: &Comparison) -> Option<Problem> {
        None
    }

    /// The topics or queues that the scenario writes to. Those without a consumer may be missing.
    fn written<'p>(&self, plan: &'p Plan) -> BTreeSet<&'p str>;

    /// The relative clause that describes the other topics or queues, and the help for them.
    fn describe_unwritten(&self) -> (&'static str, &'static str);

    /// Estimates the size of a run.
    fn estimate(&self, plan: &Plan) -> Estimate;
}
