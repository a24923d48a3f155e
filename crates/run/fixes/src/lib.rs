//! Completes the explanation of a failure with further runs: it tries the settings that may fix it, and finds the lines of code.
//!
//! No verdict depends on these runs.

// This crate is outside the simulation: it starts workers.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, missing_docs)]

mod candidate;
mod code;
mod inputs;
mod kafka;
mod queue;
mod source_line;
mod trial;

use std::time::Duration;

use outcome::Conclusion;
use plan::Plan;
use results::explanation::{longest_wait, subject_of, worst_violation};
use runner::{Job, Report, Worker};

pub use self::code::{add_code, add_setting, find_code};
pub use self::inputs::find_inputs;
pub use self::trial::try_settings;

/// The number of further runs for one cause.
pub const MAX_RUNS: usize = 3;

/// The name and the text of a scenario's file, if that has the settings of the run.
pub type Source<'a> = (&'a str, &'a str);

/// Completes the explanation of a run that has failed.
pub fn complete(worker: &mut Worker, plan: &Plan, report: &mut Report, source: Option<Source<'_>>, timeout: Duration) {
    add_cause(worker, plan, report, source, timeout);
    find_inputs(worker, &Job::new(plan, timeout), report);
}

fn add_cause(worker: &mut Worker, plan: &Plan, report: &mut Report, source: Option<Source<'_>>, timeout: Duration) {
    let Report { outcome: sim::Outcome { record, story, .. }, explanation: Some(explanation), .. } = report else {
        return;
    };
    // A run on an original takes minutes.
    if record.conclusion() != Conclusion::Fail || plan.original.is_selected() {
        return;
    }
    if let Some(cause) = record
        .first_cause_mut(&explanation.signature)
        .filter(|cause| cause.is_identified() || cause.diagnosis.is_some())
    {
        add_code(worker, plan, cause, timeout);
        *explanation = std::mem::take(explanation).with_cause(cause);
        return;
    }
    let wait = longest_wait(story, worst_violation(record).map_or("", subject_of));
    if let Some((cause, fix)) = try_settings(worker, plan, record, wait, source, timeout) {
        explanation.cause = cause.unwrap_or(std::mem::take(&mut explanation.cause));
        explanation.fix = Some(fix);
    }
}
