//! Runs a plan in a real world: on the operating system's sockets, files and time.

use std::path::PathBuf;

use harness::conclude::Recording;
use harness::context::RunContext;
use harness::judge::JudgeMode;
use harness::phases::{Setup, run_phases};
use host::real::RealWorld;
use plan::Plan;
use program_harness::Prepared;

use crate::assemble::components;
use crate::{NewExternalNodes, Outcome, RunError, RunRequest, for_external_nodes, for_real};

pub(crate) fn run(
    plan: &Plan,
    request: &RunRequest,
    data: PathBuf,
    external: Option<NewExternalNodes>,
) -> Result<Outcome, RunError> {
    let (_, skipped) = if external.is_some() { for_external_nodes(plan) } else { for_real(plan) };
    if let Some(skipped) = skipped.into_iter().next() {
        return Err(RunError::NotReal(skipped));
    }
    if !(request.user_services.services.is_empty() && request.user_services.checks.is_empty()) {
        return Err(RunError::NeedsSimulation);
    }
    program_harness::check_real_plan(plan).map_err(RunError::Program)?;
    let world_options = host::real::WorldOptions { seed: plan.seed, trace: request.trace, data };
    let owned_plan = plan.clone();
    let (sink, progress, extras) = (request.sink.clone(), request.progress.clone(), request.extras.clone());
    let run = move |world: RealWorld| {
        if let Some(sink) = sink {
            world.stream_events(sink);
        }
        let external = external.map(|new| Box::new(new(&world)) as _);
        let components = components(&owned_plan);
        let run = RunContext { progress, ..RunContext::new(world.into(), owned_plan) };
        Prepared::default().install(&run, None, None);
        let setup = Setup { components, external, extras, mode: JudgeMode::Immediate, extensions: Vec::new() };
        Box::pin(run_phases(run, setup)) as _
    };
    let recording: Option<Recording> =
        host::real::run(world_options, run).map_err(|panic| RunError::Broke(panic.to_string()))?;
    let mut recording = recording.expect("an immediate judge never needs a rerun");
    recording.fingerprint = None;
    Ok(Outcome::conclude(plan, request, recording))
}
