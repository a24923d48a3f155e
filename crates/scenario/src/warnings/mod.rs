//! What is legal but probably not meant: settings that cannot work in this cluster, and timers that make a fault inert.
//!
//! A warning says what the run then does, so it follows the brokers and clients of this repository.

mod expectations;

use crate::place::{Place, locate};
use crate::{Diagnostic, Plan, Problem, kafka};

/// Every warning, in the order of the file's sections.
pub(crate) fn find(plan: &Plan) -> Vec<Diagnostic> {
    let mut found = Found { plan, warnings: Vec::new() };
    kafka::warnings::check_settings(plan, &mut found);
    expectations::check(plan, &mut found);
    kafka::warnings::check_faults(plan, &mut found);
    found.warnings
}

/// The warnings so far.
pub(crate) struct Found<'p> {
    plan: &'p Plan,
    warnings: Vec<Diagnostic>,
}

impl Found<'_> {
    /// Adds a warning at the first of these parts that the file has: what must be changed, or else where it would stand.
    pub(crate) fn add(&mut self, paths: &[String], problem: Problem) {
        let origin = &self.plan.origin;
        self.warnings.push(match paths.iter().find_map(|path| origin.places.get(path)) {
            Some(place) => locate(&origin.file, Place::clone(place), problem),
            None => {
                let message = format!("{}: {}", paths[0], problem.message);
                Diagnostic::of_file(&origin.file, message, problem.help.as_deref())
            }
        });
    }
}
