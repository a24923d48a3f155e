//! Decides whether a whole table of crash points is cheap enough for every `odradek test`.
//!
//! The rule uses no measured time, so that every machine learns the same scenario.

use std::collections::BTreeSet;
use std::path::Path;

use flows::inventory::ProgramStep;
use plan::{Plan, Program};

/// The most kinds of step in a cheap table. Each is a row of about fifteen cells.
const MAX_STEPS: usize = 8;

/// A server, an image, a JVM and an original broker each make a run several times as costly.
pub fn is_cheap(plan: &Plan, steps: &[ProgramStep]) -> bool {
    let is_jvm = |word: &String| Path::new(word).ends_with("java") || word.ends_with(".jar");
    let is_heavy = |program: &Program| program.container.is_some() || program.command.iter().any(is_jvm);
    let kinds: BTreeSet<_> = steps.iter().map(|step| (&step.service, &step.name)).collect();
    plan.servers.is_empty()
        && !plan.original.is_selected()
        && !plan.programs().any(is_heavy)
        && kinds.len() <= MAX_STEPS
}
