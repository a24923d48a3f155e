//! The entry points. Each creates a world, simulated or real, and runs a plan in it.

use std::cell::RefCell;
use std::path::Path;
use std::rc::Rc;

use harness::component::{Cluster, ExternalNodeFn};
use harness::coverage::Coverage;
use harness::judge::JudgeMode;
use harness::latency;
use harness::measures::{Measures, Meter};
use harness::options::{Extras, RunOptions};
use harness::outcome::Outcome;
use harness::phases::{RunData, run_phases};
use harness::program::{self, Cache, ProgramLog};
use harness::run_state::RunContext;
use harness::user_services::UserServices;
use harness::warnings::Warning;
use host::real::RealWorld;
use host::sim::WorldOptions;
use original::NewOriginal;
use scenario::Plan;
use trace::{EventSink, Mode, Name};

use crate::assemble::components;
use crate::real::Skipped;
use crate::warning::RunWarning;

/// A failure of the runner itself, which leaves no verdict about the cluster.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The runner itself panicked.
    #[error("the run broke: {0}")]
    Broke(String),
    /// The plan has a fault that needs a simulated world.
    #[error("not on real sockets: {0}")]
    NotReal(Skipped),
    /// User services were given for a plan whose broker they cannot use.
    #[error(
        "service `{0}` cannot run on this cluster: services of your own need Kafka. To test an AMQP client, use `odradek serve --system rabbitmq`"
    )]
    NeedsKafka(String),
    /// A program or the original broker of the plan cannot be run, which is bad input. The text has the reason, and a line with `help:`.
    #[error("{0}")]
    Program(String),
}

/// An [`Outcome`] with the results that only some runs have.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DetailedOutcome {
    /// The verdict, the digest and the events.
    pub outcome: Outcome,
    /// The figures for a comparison with other systems, if the run was measured.
    pub measures: Option<Measures>,
    /// The output, warnings and files of the plan's programs.
    pub programs: ProgramLog,
    /// The abstract states and transitions, if they were collected.
    pub coverage: Option<Coverage>,
    /// The flaws whose switch the run has read. Switching on any other flaw gives the same run.
    pub consulted_flaws: Vec<&'static str>,
    /// The facts that limit the meaning of the verdict.
    pub warnings: Vec<RunWarning>,
    /// `None` unless the plan has `learning`.
    #[doc(hidden)]
    pub inventory: Option<crate::Inventory>,
}

/// Runs a plan in a simulated world.
///
/// # Errors
/// [`RunError`] if the runner itself fails. Misbehaviour of the cluster is reported in the verdict.
pub fn run_plan(plan: &Plan, options: &RunOptions) -> Result<Outcome, RunError> {
    run_plan_with(plan, options, &UserServices::default())
}

/// Runs a plan with user services in place of some of its producers and consumers.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_with(plan: &Plan, options: &RunOptions, user_services: &UserServices) -> Result<Outcome, RunError> {
    Ok(run_plan_with_warnings(plan, options, user_services)?.0)
}

/// Like [`run_plan_with`], and also returns the run's warnings.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_with_warnings(
    plan: &Plan,
    options: &RunOptions,
    user_services: &UserServices,
) -> Result<(Outcome, Vec<RunWarning>), RunError> {
    let runs_user_services = || components(plan).cluster().is_some_and(Cluster::runs_user_services);
    if let Some(service) = user_services.services.keys().next().filter(|_| !runs_user_services()) {
        return Err(RunError::NeedsKafka(service.clone()));
    }
    let DetailedOutcome { outcome, warnings, .. } =
        run_detailed(plan, options, user_services, Extras::default(), None, None)?;
    Ok((outcome, warnings))
}

/// Like [`run_plan`], and measures the run for a comparison with other systems. Measuring does not change the run.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_measured(plan: &Plan, options: &RunOptions) -> Result<(Outcome, Measures), RunError> {
    let DetailedOutcome { outcome, measures, .. } = run_plan_detailed(plan, options, true)?;
    Ok((outcome, measures.expect("the run has a meter")))
}

/// Like [`run_plan`] or, with `is_measured`, [`run_plan_measured`], and also returns the output of the plan's programs.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_detailed(plan: &Plan, options: &RunOptions, is_measured: bool) -> Result<DetailedOutcome, RunError> {
    run_plan_with_extras(plan, options, Extras { measures: is_measured, ..Extras::default() })
}

/// Like [`run_plan_detailed`], with the results that `extras` selects.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_with_extras(plan: &Plan, options: &RunOptions, extras: Extras) -> Result<DetailedOutcome, RunError> {
    run_plan_streamed(plan, options, extras, None)
}

/// Like [`run_plan_with_extras`]. With a `sink`, the kept events are sent there while the run goes on, and
/// [`Outcome::events`] is empty.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_streamed(
    plan: &Plan,
    options: &RunOptions,
    extras: Extras,
    sink: Option<EventSink>,
) -> Result<DetailedOutcome, RunError> {
    run_plan_cached(plan, options, extras, sink, None)
}

/// Like [`run_plan_streamed`]. With a `cache`, the result is valid only unless its usage reports a mismatch.
///
/// # Errors
/// As [`run_plan`].
pub fn run_plan_cached(
    plan: &Plan,
    options: &RunOptions,
    extras: Extras,
    sink: Option<EventSink>,
    cache: Option<&Cache>,
) -> Result<DetailedOutcome, RunError> {
    run_detailed(plan, options, &UserServices::default(), extras, sink, cache)
}

fn run_detailed(
    plan: &Plan,
    options: &RunOptions,
    user_services: &UserServices,
    extras: Extras,
    sink: Option<EventSink>,
    cache: Option<&Cache>,
) -> Result<DetailedOutcome, RunError> {
    program::check_plan(plan, user_services).map_err(RunError::Program)?;
    let original = crate::on_original::prepare(plan)?;
    let (written, plan) = (plan, original.as_ref().map_or(plan, |original| &original.plan));
    let mut run_data =
        simulate(plan, original.as_ref().map(|it| &it.new), options, user_services, extras, sink, cache)?;
    if let Some(original) = &original {
        run_data.original = Some(original.record.clone());
        run_data.left_out = crate::Checks::left_out(written, plan, &|check| original.reason_to_leave_out(check));
        run_data.warnings.extend(original.warnings());
    }
    let (coverage, consulted_flaws) = (run_data.results.coverage.take(), std::mem::take(&mut run_data.consulted_flaws));
    let (measures, programs) = (run_data.measures, run_data.program_log.clone());
    let (mut warnings, inventory) = (std::mem::take(&mut run_data.warnings), run_data.inventory.take());
    let outcome = conclude(plan, options, run_data);
    if original.is_some() {
        warnings.extend(original::allowances::of_unknown_causes(plan, &outcome.record.violations));
    }
    let warnings = warnings.into_iter().map(RunWarning::of).collect();
    Ok(DetailedOutcome { outcome, measures, programs, coverage, consulted_flaws, warnings, inventory })
}

/// Runs the plan, and again without each provisional queue that a program declares differently.
pub(crate) fn simulate(
    plan: &Plan,
    original: Option<&NewOriginal>,
    options: &RunOptions,
    user_services: &UserServices,
    extras: Extras,
    sink: Option<EventSink>,
    cache: Option<&Cache>,
) -> Result<RunData, RunError> {
    let mut run_data = simulate_once(plan, original, options, user_services, extras, sink.clone(), cache)?;
    let Some(queue) = run_data.conflicting_queue.take() else {
        // A run keeps its events for as long as it may be repeated.
        if let Some((sink, events)) = sink.map(|sink| (sink, run_data.take_events())).filter(|it| !it.1.is_empty()) {
            _ = sink.send(events);
        }
        return Ok(run_data);
    };
    let mut plan = plan.clone();
    plan.leave_queue_to_programs(&queue);
    let mut run_data = simulate(&plan, original, options, user_services, extras, sink, cache)?;
    let message = format!(
        "a program declares the queue {queue} differently from the scenario, so the run started again with the program's \
         declaration. Remove that [[queue]] to save the second start."
    );
    run_data.warnings.push(Warning::new("provisional-queue", &queue, message));
    Ok(run_data)
}

fn simulate_once(
    plan: &Plan,
    original: Option<&NewOriginal>,
    options: &RunOptions,
    user_services: &UserServices,
    extras: Extras,
    sink: Option<EventSink>,
    cache: Option<&Cache>,
) -> Result<RunData, RunError> {
    let prepared = program::Prepared::of(plan).map_err(RunError::Program)?;
    // Under madsim's executor a thread cannot be started, and the tracer needs one.
    let has_functions = !(user_services.services.is_empty() && user_services.checks.is_empty());
    let has_user_code = has_functions && !plan.has_processes();
    // A run that may be repeated keeps its events until its end, so that the sink receives those of one run.
    let sink = sink.filter(|_| plan.flows.is_empty() || plan.max_extension().nanos() == 0);
    let attempt = |mode, extension| -> Result<Option<RunData>, RunError> {
        let world_options = world_options(plan, options);
        // A user's service stamps its records with `SystemTime`, and retention compares that with the broker's clock.
        let world_options =
            if user_services.services.is_empty() { world_options } else { world_options.with_madsim_start_time() };
        let (owned_plan, progress, user_services) = (plan.clone(), options.progress.clone(), user_services.clone());
        // Only a run without a trace is judged twice, so the sink receives no event twice.
        let (sink, prepared, original, cache) = (sink.clone(), prepared.clone(), original.cloned(), cache.cloned());
        let run = move |world: host::sim::World| {
            if owned_plan.provisional_queues.is_empty() {
                sink.into_iter().for_each(|sink| world.stream_events(sink));
            } else {
                // The task exists without a sink too, so that tracing does not change the schedule.
                let (task_world, warmup_ends) = (world.clone(), owned_plan.phases.chaos_starts().nanos());
                host::World::from(world.clone()).spawn(async move {
                    host::World::from(task_world.clone()).sleep_until(warmup_ends).await;
                    sink.into_iter().for_each(|sink| task_world.stream_events(sink));
                });
            }
            let meter = extras.measures.then(|| Rc::new(RefCell::new(Meter::new(&owned_plan))));
            let components = components(&owned_plan);
            let run = RunContext::new(world.into(), owned_plan, components, user_services);
            let original = original.map(|new| new(&run.plan));
            let run = RunContext { meter, original, has_coverage: extras.coverage, ..run };
            run.state.settle.granted.set(extension);
            prepared.install(&run);
            cache.into_iter().for_each(|cache| program::use_cache(&run, cache));
            Box::pin(run_phases(run, progress, mode)) as _
        };
        let run_world = if has_user_code { host::sim::run } else { host::sim::run_on_scheduler };
        run_world(world_options, run).map_err(|panic| RunError::Broke(panic.to_string()))
    };
    let run_data =
        if !has_user_code && may_batch(plan, options, extras) { attempt(JudgeMode::Batched, None)? } else { None };
    let immediately = |extension| {
        attempt(JudgeMode::Immediate, extension).map(|it| it.expect("an immediate judge never needs a rerun"))
    };
    let mut run_data = run_data.map_or_else(|| immediately(None), Ok)?;
    let mut granted = None;
    while run_data.needed_extension > granted {
        granted = run_data.needed_extension;
        drop(run_data);
        run_data = immediately(granted)?;
    }
    match run_data.start_failure() {
        Some(message) => Err(RunError::Program(message.to_owned())),
        None => Ok(run_data),
    }
}

pub(crate) fn conclude(plan: &Plan, options: &RunOptions, run_data: RunData) -> Outcome {
    let mut outcome = harness::conclude::conclude(plan, &components(plan), options, run_data);
    hide_secrets(plan)(&mut outcome.events);
    outcome
}

/// Returns a function that hides the plan's secrets in events. Those of an [`Outcome`] have none, but a sink gets them unchanged.
#[doc(hidden)]
pub fn hide_secrets(plan: &Plan) -> impl Fn(&mut [trace::Event]) + Send + use<> {
    let secrets = plan.secrets();
    move |events| harness::secrets::hide_in_events(&secrets, events)
}

/// Whether to try [`JudgeMode::Batched`]: no trace is kept, and the judge is unlikely to emit an event. If it finds a
/// violation anyway, the run is repeated. Flows need the routine events that a batch skips, and programs are too
/// slow to run twice.
fn may_batch(plan: &Plan, options: &RunOptions, extras: Extras) -> bool {
    // A run with coverage is one of a search, in which most runs pass even with a flaw.
    let expects_no_violation = (plan.cluster.flaws.is_empty() || extras.coverage) && plan.expect.violation.is_empty();
    let is_plain = plan.notes.is_empty() && plan.flows.is_empty() && !plan.has_processes();
    options.trace == Mode::None && expects_no_violation && is_plain
}

fn world_options(plan: &Plan, options: &RunOptions) -> WorldOptions {
    WorldOptions {
        seed: plan.warmup_seed(),
        schedule_seed: if plan.warmups.is_some() { plan.warmup_seed() } else { plan.schedule_seed },
        trace: options.trace,
        latency: latency(&plan.network.latency),
        bandwidth: plan.network.bandwidth.map(|bandwidth| bandwidth.0 / 8),
        loss_ppm: plan.network.loss.0,
        disk_sync: latency(&plan.disk.sync),
        buggify: plan.buggify.iter().map(|mark| Name::new(mark)).collect(),
        traces_preconditions: plan.expect.named_oracles().any(|it| it == scenario::OracleId::Preconditions.slug()),
        ..components(plan).cluster().map(Cluster::world_defaults).unwrap_or_default()
    }
}

/// Runs a plan on real sockets, on files below `data` and in real time, with the same nodes, faults, oracles and tables
/// as [`run_plan`]. The operating system's network is faster than the plan's. Such a run is not reproducible, so it has
/// no fingerprint.
///
/// # Errors
/// [`RunError`] if the runner itself fails, or a fault needs a simulated world; see [`for_real`](crate::for_real).
pub fn run_plan_on_sockets(plan: &Plan, options: &RunOptions, data: &Path) -> Result<Outcome, RunError> {
    run_plan_on_sockets_streamed(plan, options, data, None)
}

/// Like [`run_plan_on_sockets`], with a `sink` as in [`run_plan_streamed`].
///
/// # Errors
/// As [`run_plan_on_sockets`].
pub fn run_plan_on_sockets_streamed(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    sink: Option<EventSink>,
) -> Result<Outcome, RunError> {
    if let Some(skipped) = crate::for_real(plan).1.into_iter().next() {
        return Err(RunError::NotReal(skipped));
    }
    run_in_real_world(plan, options, data, |world| {
        if let Some(sink) = sink {
            world.stream_events(sink);
        }
        None
    })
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
    run_in_real_world(plan, options, data, |world| Some(make_external(world)))
}

fn run_in_real_world(
    plan: &Plan,
    options: &RunOptions,
    data: &Path,
    make_external: impl FnOnce(&RealWorld) -> Option<ExternalNodeFn> + Send + 'static,
) -> Result<Outcome, RunError> {
    program::check_real_plan(plan).map_err(RunError::Program)?;
    let world_options = host::real::WorldOptions { seed: plan.seed, trace: options.trace, data: data.to_owned() };
    let (owned_plan, progress) = (plan.clone(), options.progress.clone());
    let run = move |world: RealWorld| {
        let external = make_external(&world);
        let components = components(&owned_plan);
        let run = RunContext::new(world.into(), owned_plan, components, UserServices::default());
        Box::pin(run_phases(RunContext { external, ..run }, progress, JudgeMode::Immediate)) as _
    };
    let run_data: Option<RunData> =
        host::real::run(world_options, run).map_err(|panic| RunError::Broke(panic.to_string()))?;
    let mut run_data = run_data.expect("an immediate judge never needs a rerun");
    run_data.fingerprint = None;
    Ok(conclude(plan, options, run_data))
}
