//! Runs a plan in a real world: on the operating system's sockets, files and time.

use std::path::Path;

use harness::component::ExternalNodeFn;
use harness::conclude::{Concluded, Recording};
use harness::context::RunContext;
use harness::judge::JudgeMode;
use harness::options::{Extras, RunOptions};
use harness::phases::{Setup, run_phases};
use host::real::RealWorld;
use outcome::Outcome;
use plan::Plan;
use program_harness::Prepared;
use state::story::Story;
use trace::EventSink;

use crate::RunError;
use crate::assemble::components;
use crate::run::conclude;

/// Runs a plan on real sockets, on files below `data` and in real time, with the same nodes, faults, oracles and tables
/// as [`run_plan`](crate::run_plan). The operating system's network is faster than the plan's. Such a run is not reproducible, so it has
/// no fingerprint.
///
/// # Errors
/// [`RunError`] if the runner itself fails, or a fault needs a simulated world; see [`for_real`](crate::for_real).
pub fn run_plan_on_sockets(plan: &Plan, options: &RunOptions, data: &Path) -> Result<Outcome, RunError> {
    run_plan_on_sockets_streamed(plan, options, data, None)
}

/// Like [`run_plan_on_sockets`], with a `sink` as in [`RunRequest`](crate::RunRequest).
///
/// # Errors
/// As [`run_plan_on_sockets`].
pub fn run_plan_on_sockets_streamed(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    sink: Option<EventSink>,
) -> Result<Outcome, RunError> {
    run_plan_on_sockets_with_story(plan, options, data, sink).map(|(outcome, _)| outcome)
}

/// Like [`run_plan_on_sockets_streamed`], and also returns the typed lines of the digest.
///
/// # Errors
/// As [`run_plan_on_sockets`].
pub fn run_plan_on_sockets_with_story(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    sink: Option<EventSink>,
) -> Result<(Outcome, Story), RunError> {
    if let Some(skipped) = crate::for_real(plan).1.into_iter().next() {
        return Err(RunError::NotReal(skipped));
    }
    let Concluded { outcome, story } = run_in_real_world(plan, options, data, |world| {
        if let Some(sink) = sink {
            world.stream_events(sink);
        }
        None
    })?;
    Ok((outcome, story))
}

/// Like [`run_plan_on_sockets`], but the external programs from `make_external` replace the brokers and the metadata nodes.
///
/// # Errors
/// [`RunError`] if the runner itself fails, or a fault cannot be injected into external programs; see
/// [`for_external_nodes`](crate::for_external_nodes).
pub fn run_plan_on(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    make_external: impl FnOnce(&RealWorld) -> ExternalNodeFn + Send + 'static,
) -> Result<Outcome, RunError> {
    if let Some(skipped) = crate::for_external_nodes(plan).1.into_iter().next() {
        return Err(RunError::NotReal(skipped));
    }
    run_in_real_world(plan, options, data, |world| Some(make_external(world))).map(|concluded| concluded.outcome)
}

fn run_in_real_world(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    make_external: impl FnOnce(&RealWorld) -> Option<ExternalNodeFn> + Send + 'static,
) -> Result<Concluded, RunError> {
    program_harness::check_real_plan(plan).map_err(RunError::Program)?;
    let world_options = host::real::WorldOptions { seed: plan.seed, trace: options.trace, data: data.to_owned() };
    let (owned_plan, progress) = (plan.clone(), options.progress.clone());
    let run = move |world: RealWorld| {
        let (external, components) = (make_external(&world).map(|it| Box::new(it) as _), components(&owned_plan));
        let run = RunContext { progress, ..RunContext::new(world.into(), owned_plan) };
        Prepared::default().install(&run, None, None);
        let setup = Setup {
            components,
            external,
            extras: Extras::default(),
            mode: JudgeMode::Immediate,
            extensions: Vec::new(),
        };
        Box::pin(run_phases(run, setup)) as _
    };
    let recording: Option<Recording> =
        host::real::run(world_options, run).map_err(|panic| RunError::Broke(panic.to_string()))?;
    let mut recording = recording.expect("an immediate judge never needs a rerun");
    recording.fingerprint = None;
    Ok(conclude(plan, options, recording))
}
