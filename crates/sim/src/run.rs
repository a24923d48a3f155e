//! The entry points: each makes a world, simulated or real, and runs a plan in it.

use std::path::Path;

use host::real::RealWorld;
use host::sim::WorldOptions;
use scenario::Plan;
use trace::{Mode, Name};

use crate::assemble::system_of;
use crate::conclude::conclude;
use crate::faults::latency;
use crate::guests::Guests;
use crate::judge::Pace;
use crate::options::RunOptions;
use crate::outcome::Outcome;
use crate::phases::{Raw, run_phases};
use crate::real::Skipped;
use crate::run_state::Run;
use crate::system::Machine;

/// A run that broke: no verdict about the cluster can be given.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The runner itself panicked.
    #[error("the run broke: {0}")]
    Broke(String),
    /// The plan asks for what only a simulated world can do.
    #[error("not on real sockets: {0}")]
    NotReal(Skipped),
}

/// Runs a plan.
///
/// # Errors
/// [`RunError`] if the runner itself broke; what the cluster does wrong is a verdict.
pub fn run_plan(plan: &Plan, options: &RunOptions) -> Result<Outcome, RunError> {
    run_plan_with(plan, options, &Guests::default())
}

/// Runs a plan in which these guests take the place of services.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_with(plan: &Plan, options: &RunOptions, guests: &Guests) -> Result<Outcome, RunError> {
    let has_guests = !guests.services.is_empty() || !guests.checks.is_empty();
    let attempt = |pace| {
        let (owned, progress, guests) = (plan.clone(), options.progress.clone(), guests.clone());
        let run = move |world: host::sim::World| {
            let run = Run::new(world.into(), owned, guests);
            Box::pin(run_phases(system_of(&run.plan), run, None, progress, pace)) as _
        };
        let run_world = if has_guests { host::sim::run } else { host::sim::run_without_guests };
        run_world(world_options(plan, options), run).map_err(|panic| RunError::Broke(panic.to_string()))
    };
    let raw = if !has_guests && may_gather(plan, options) { attempt(Pace::Gathered)? } else { None };
    let raw = match raw {
        Some(raw) => raw,
        None => attempt(Pace::AtOnce)?.expect("a judge at once is never overtaken"),
    };
    Ok(conclude(plan, options, raw))
}

/// Whether the judge will hardly have to record something in a run whose trace no one reads. If it has to all the same, the run begins again.
fn may_gather(plan: &Plan, options: &RunOptions) -> bool {
    let is_sound = plan.cluster.flaws.is_empty() && plan.expect.violation.is_empty();
    options.trace == Mode::None && is_sound && plan.notes.is_empty()
}

fn world_options(plan: &Plan, options: &RunOptions) -> WorldOptions {
    WorldOptions {
        seed: plan.seed,
        schedule_seed: plan.schedule_seed,
        trace: options.trace,
        latency: latency(&plan.network.latency),
        bandwidth: plan.network.bandwidth.map(|bandwidth| bandwidth.0 / 8),
        loss_ppm: plan.network.loss.0,
        disk_sync: latency(&plan.disk.sync),
        buggify: plan.buggify.iter().map(|mark| Name::new(mark)).collect(),
        ..WorldOptions::default()
    }
}

/// Runs a plan on real sockets, on real files below `data`, in real time: with the same nodes, faults, oracles and tables as
/// [`run_plan`]. The network is the operating system's, which is faster than the plan's; and since nobody can repeat such a run
/// bit for bit, it has no fingerprint.
///
/// # Errors
/// [`RunError`] if the runner itself broke, or the plan holds faults that only a simulated world has; see
/// [`for_real`](crate::for_real).
pub fn run_plan_really(plan: &Plan, options: &RunOptions, data: &Path) -> Result<Outcome, RunError> {
    if let Some(skipped) = crate::for_real(plan).1.into_iter().next() {
        return Err(RunError::NotReal(skipped));
    }
    run_really(plan, options, data, |_| None)
}

/// Runs a plan as [`run_plan_really`] does, except the brokers and those who keep their metadata: `machines` says what runs in their place.
///
/// # Errors
/// [`RunError`] if the runner itself broke, or the plan holds faults that such machines cannot have; see [`for_kafka`](crate::for_kafka).
pub fn run_plan_on(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    machines: impl FnOnce(&RealWorld) -> Machine + Send + 'static,
) -> Result<Outcome, RunError> {
    if let Some(skipped) = crate::for_kafka(plan).1.into_iter().next() {
        return Err(RunError::NotReal(skipped));
    }
    run_really(plan, options, data, |world| Some(machines(world)))
}

fn run_really(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    machines: impl FnOnce(&RealWorld) -> Option<Machine> + Send + 'static,
) -> Result<Outcome, RunError> {
    let world_options = host::real::WorldOptions { seed: plan.seed, trace: options.trace, data: data.to_owned() };
    let (owned, progress) = (plan.clone(), options.progress.clone());
    let run = move |world: RealWorld| {
        let machine = machines(&world);
        let run = Run::new(world.into(), owned, Guests::default());
        Box::pin(run_phases(system_of(&run.plan), run, machine, progress, Pace::AtOnce)) as _
    };
    let raw: Option<Raw> = host::real::run(world_options, run).map_err(|panic| RunError::Broke(panic.to_string()))?;
    let raw = raw.expect("a judge at once is never overtaken");
    Ok(conclude(plan, options, Raw { fingerprint: None, ..raw }))
}
