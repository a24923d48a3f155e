//! `odradek confirm --simulated`: runs the original broker in simulated time, so that the answer repeats.

use std::path::Path;

use confirm::{Comparison, ConfirmError, RealPlan};
use plan::Plan;
use runner::Status;
use runner::directory::Draft;
use runner::error::CliError;
use runner::progress::RunProgress;
use runner::trace_spool::SpoolWriter;
use sim::{Outcome, RunRequest};
use trace::Mode;

use super::report;
use crate::arguments::Confirm;
use crate::brokers::{Profile, given_folder};
use crate::commands::serve_scenario::run_with_progress;

/// The run directories below `--data`.
const FOLDERS: [&str; 2] = ["built-in", "original"];

/// Runs the plan on the built-in brokers and on the original, and reports whether the results agree.
pub fn confirm(arguments: &Confirm, mut plan: Plan) -> Result<Status, CliError> {
    plan.original.release = Some(release(arguments, &plan)?);
    let drafts = arguments.data.iter().flat_map(|data| FOLDERS.map(|folder| Draft::begin(&data.join(folder))));
    let drafts = drafts.collect::<Result<Vec<_>, _>>()?;
    let version = crate::input::originals::prepare(&RealPlan::for_original(&plan, &[]).plan)?;
    let version = version.expect("the plan names a release");
    let built_in = Plan { original: Default::default(), ..plan.clone() };
    let ours = confirm::simulate(&mut plan).map_err(|error| match error {
        ConfirmError::Run(error) => CliError::from(error),
        other => CliError::broken(format!("error: {other}")),
    })?;
    let real = RealPlan::for_original(&plan, &ours.events);
    for obstacle in &real.left_out {
        errln!("not in both runs: {obstacle}");
    }
    let request = RunRequest { trace: Mode::Full, ..RunRequest::default() };
    let progress = RunProgress::new(format!("{} seed {}", plan.name, plan.seed), &plan);
    let theirs = run_with_progress(progress, request, |request| sim::run(&real.plan, request))??;
    let mut comparison = Comparison::new(&real, &ours, &theirs);
    let limits = theirs.warnings.iter().filter(|warning| warning.signature.starts_with("unchecked/"));
    comparison.notes.extend(limits.map(|warning| warning.message.clone()));
    for (draft, (plan, outcome)) in drafts.into_iter().zip([(&built_in, &ours), (&real.plan, &theirs)]) {
        save(draft, plan, outcome)?;
    }
    report::print(arguments, &plan, &version, &comparison, [&ours, &theirs])
}

/// The folder of the broker's own option, or else the plan's release, or else the version that the built-in brokers follow.
fn release(arguments: &Confirm, plan: &Plan) -> Result<String, CliError> {
    let profile = Profile::of(plan.system());
    let given = given_folder(arguments, plan, None).map_err(|error| CliError::input(format!("error: {error}")))?;
    let absolute = |folder: &Path| std::path::absolute(folder).map_err(|error| CliError::file(folder, "read", &error));
    Ok(match given {
        Some(_) if arguments.changes.original.is_some() => {
            return Err(CliError::input(format!(
                "error: --original and --{} both name a release: leave one out",
                plan.system()
            )));
        }
        Some(folder) => absolute(&folder)?.display().to_string(),
        None => plan.original.release.clone().unwrap_or_else(|| (profile.modelled_release)(plan).to_owned()),
    })
}

/// Writes a run directory.
fn save(draft: Draft, plan: &Plan, outcome: &Outcome) -> Result<(), CliError> {
    let trace = draft.trace();
    let write_trace = || {
        let writer = SpoolWriter::start(crate::output::folder_of(&trace), plan)?;
        // A writer that has failed reports its error below.
        let _ = writer.sink().send(outcome.events.clone());
        writer.finish()?.copy_to(&trace, plan, outcome)
    };
    write_trace().map_err(|error| CliError::file(&trace, "write", &error))?;
    draft.save_outcome(plan, outcome)
}
