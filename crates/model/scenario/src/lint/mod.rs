//! Finds legal but probably unintended input, such as settings that cannot work and faults that have no effect.
//!
//! A warning predicts what the run does, so it must match the behaviour of the simulated brokers and clients. If the run
//! will not do what the input says, so that a pass would mislead, use `Warnings::add_unapplied`.

pub(crate) mod dialect;
mod expectations;
pub(crate) mod faults;
pub(crate) mod memory;
mod original;
mod programs;
mod security;
mod servers;
pub(crate) mod warnings;

use plan::Plan;

use crate::lint::dialect::Warning;
use crate::lint::warnings::Warnings;

/// Every warning, in the order of the file's sections.
pub(crate) fn find<'p>(dialect: &'p dyn Warning, plan: &'p Plan) -> Warnings<'p> {
    let mut found = Warnings::new(dialect, plan);
    dialect.check_settings(plan, &mut found);
    original::check(plan, &mut found);
    memory::warn(plan, &mut found);
    programs::check(plan, &mut found);
    security::warn(plan, &mut found);
    servers::warn(plan, &mut found);
    expectations::check(plan, &mut found);
    dialect.check_faults(plan, &mut found);
    faults::check_drifts(plan, &mut found);
    found
}
