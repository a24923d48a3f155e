//! Runs a plan in a simulated world.

use harness::component::Cluster;
use harness::conclude::{self, Abort, Recording};
use harness::context::{RunContext, latency};
use harness::judge::JudgeMode;
use harness::phases::{Setup, run_phases};
use host::sim::WorldOptions;
use original::NewOriginal;
use outcome::{Checks, Conclusion, Warning};
use plan::Plan;
use program_harness::original::OriginalNodes;
use program_harness::{Prepared, ProgramResults};
use trace::{EventSink, Name};

use crate::assemble::components;
use crate::reference::Reference;
use crate::retry::{Attempt, Retry};
use crate::{Outcome, RunError, RunRequest};

/// The data of one simulation, before its conclusion.
pub(crate) struct Simulated {
    pub recording: Recording,
    programs: ProgramResults,
    consulted_flaws: Vec<&'static str>,
    warnings: Vec<Warning>,
}

/// Makes the attempt at a simulated run that follows these reasons.
///
/// # Errors
/// As [`run`](crate::run).
pub fn attempt(written: &Plan, request: &RunRequest, retries: &[Retry]) -> Result<Attempt<Outcome>, RunError> {
    let runs_user_services = || components(written).cluster().is_some_and(Cluster::runs_user_services);
    if let Some(service) = request.user_services.services.keys().next().filter(|_| !runs_user_services()) {
        return Err(RunError::NeedsKafka(service.clone()));
    }
    program_harness::check_plan(written, &request.user_services).map_err(RunError::Program)?;
    let original = crate::on_original::prepare(written)?;
    let plan = original.as_ref().map_or(written, |original| &original.plan);
    let simulated = simulate(plan, request, original.as_ref().map(|it| &it.new), retries)?;
    let is_shortened = matches!(&simulated, Attempt::Break(simulated) if simulated.recording.is_shortened());
    let attempt = simulated.map_break(|Simulated { mut recording, programs, consulted_flaws, mut warnings }| {
        if let Some(original) = &original {
            recording.original = Some(original.record.clone());
            recording.left_out = Checks::left_out(written, plan, &|check| original.reason_to_leave_out(check));
            warnings.extend(original.warnings());
        }
        let outcome = Outcome::conclude(plan, request, recording);
        if original.is_some() {
            warnings.extend(original::allowances::of_unknown_causes(plan, &outcome.record.violations));
        }
        let ProgramResults { log: programs, inventory, unreached, inspected, .. } = programs;
        let consulted_flaws = consulted_flaws.into_iter().map(str::to_owned).collect();
        Outcome {
            programs,
            consulted_flaws,
            warnings,
            retries: retries.to_vec(),
            inventory,
            unreached,
            inspected,
            ..outcome
        }
    });
    Ok(match attempt {
        Attempt::Break(outcome) if is_shortened && outcome.record.conclusion() != Conclusion::Pass => {
            Attempt::Continue(Retry::FullLength)
        }
        other => other,
    })
}

/// Simulates the plan once, with the changes that the reasons ask for.
pub(crate) fn simulate(
    plan: &Plan,
    request: &RunRequest,
    original: Option<&NewOriginal>,
    retries: &[Retry],
) -> Result<Attempt<Simulated>, RunError> {
    let (mut plan, mut extensions, mut warnings) = (plan.clone(), Vec::new(), Vec::new());
    // Under madsim's executor a thread cannot be started, and the tracer needs one.
    let has_functions = !(request.user_services.services.is_empty() && request.user_services.checks.is_empty());
    let has_user_code = has_functions && !plan.has_processes();
    let mut is_batched = !has_user_code && may_batch(&plan, request);
    for retry in retries {
        match retry {
            Retry::FindingInBatch => is_batched = false,
            Retry::FullLength => (plan.phases.ends_early, plan.phases.skips_idle) = (false, false),
            Retry::LongerSettle(needed) => extensions.push(*needed),
            Retry::ProvisionalQueue(queue) => {
                plan.leave_queue_to_programs(queue);
                extensions.clear();
                warnings.insert(0, provisional_queue_warning(queue));
            }
            Retry::Spin(found) => {
                found.add_to(&mut plan);
                extensions.clear();
                let warning = Warning::new("spin", &found.service, found.describe());
                warnings.retain(|earlier: &Warning| earlier.signature != warning.signature);
                warnings.insert(0, warning);
            }
            other => unreachable!("the caller handles {other:?}"),
        }
    }
    let reference = reference(&plan, request)?;
    let prepared = Prepared::of(&plan).map_err(RunError::Program)?;
    let world_options = world_options(&plan, request);
    // A user's service stamps its records with `SystemTime`, and retention compares that with the broker's clock.
    let world_options =
        if request.user_services.services.is_empty() { world_options } else { world_options.with_madsim_start_time() };
    // A run that may be repeated keeps its events until its end, so that the sink receives those of one run.
    let sink = request.sink.clone().filter(|_| plan.expect.flows.is_empty() || plan.max_extension().nanos() == 0);
    let user_services = request.user_services.clone();
    let (cache, inspection) = (request.cache.clone(), request.inspection.clone());
    let (progress, extras) = (request.progress.clone(), request.extras.clone());
    let (original, mode) = (original.cloned(), if is_batched { JudgeMode::Batched } else { JudgeMode::Immediate });
    let run = move |world: host::sim::World| {
        stream_events(&world, &plan, sink);
        let components = components(&plan);
        let run = RunContext {
            user_services: user_services.into(),
            progress,
            processes: Some(&program_harness::TracedProcesses),
            reference,
            ..RunContext::new(world.into(), plan)
        };
        let external = original.map(|new| Box::new(OriginalNodes(new(&run.plan))) as _);
        prepared.install(&run, cache, inspection);
        Box::pin(async move {
            let setup = Setup { components: components.clone(), external, extras, mode, extensions };
            let recording = run_phases(run.clone(), setup).await?;
            warnings.splice(..0, conclude::warnings::find(&run.plan, components.subject(), &recording));
            let (programs, consulted_flaws) = (ProgramResults::take(&run, &recording), plan::consulted_flaws());
            Some(Simulated { recording, programs, consulted_flaws, warnings })
        }) as _
    };
    let run_world = if has_user_code { host::sim::run } else { host::sim::run_on_scheduler };
    let simulated: Option<Simulated> =
        run_world(world_options, run).map_err(|panic| RunError::Broke(panic.to_string()))?;
    let Some(mut simulated) = simulated else { return Ok(Attempt::Continue(Retry::FindingInBatch)) };
    if let Some(Abort::BadInput(error)) = simulated.recording.abort {
        return Err(RunError::Program(error.describe("service")));
    }
    if let Some(found) = simulated.programs.found_loop.take() {
        return Ok(Attempt::Continue(Retry::Spin(found)));
    }
    let longer = simulated.recording.needed_extension().map(Retry::LongerSettle);
    if let Some(retry) = longer.or(simulated.programs.conflicting_queue.take().map(Retry::ProvisionalQueue)) {
        return Ok(Attempt::Continue(retry));
    }
    if let Some(sink) = request.sink.as_ref().filter(|_| !simulated.recording.events.is_empty()) {
        _ = sink.send(std::mem::take(&mut simulated.recording.events));
    }
    Ok(Attempt::Break(simulated))
}

/// Makes the undisturbed run of a plan with `expect.reference`, unless an earlier request has. It uses the built-in broker.
fn reference(plan: &Plan, request: &RunRequest) -> Result<Option<Reference>, RunError> {
    let Some(undisturbed) = plan.reference_plan() else { return Ok(None) };
    let run = |undisturbed: &Plan| {
        let request = RunRequest { user_services: request.user_services.clone(), ..RunRequest::default() };
        let inventory = crate::run(undisturbed, request)?.inventory.unwrap_or_default();
        Ok(inventory.problems.into_values().next().map_or(Ok(inventory.effects), Err))
    };
    request.references.get(undisturbed, run).map(Some)
}

/// Sends the events to the sink, from the time on at which no provisional queue can repeat the run.
fn stream_events(world: &host::sim::World, plan: &Plan, sink: Option<EventSink>) {
    if plan.queueing().queues.iter().all(|queue| !queue.is_provisional) {
        return sink.into_iter().for_each(|sink| world.stream_events(sink));
    }
    // The task exists without a sink too, so that tracing does not change the schedule.
    let (task_world, warmup_ends) = (world.clone(), plan.phases.chaos_starts().nanos());
    host::World::from(world.clone()).spawn(async move {
        host::World::from(task_world.clone()).sleep_until(warmup_ends).await;
        sink.into_iter().for_each(|sink| task_world.stream_events(sink));
    });
}

fn provisional_queue_warning(queue: &str) -> Warning {
    let message = format!(
        "a program declares the queue {queue} differently from the scenario, so the run started again with the program's \
         declaration. Remove that [[queue]] to save the second start."
    );
    Warning::new("provisional-queue", queue, message)
}

/// Whether to try [`JudgeMode::Batched`]: the judge is unlikely to emit an event. If it finds a
/// violation anyway, the run is repeated. Flows need the routine events that a batch skips, and programs are too
/// slow to run twice.
fn may_batch(plan: &Plan, request: &RunRequest) -> bool {
    // A run with coverage is one of a search, in which most runs pass even with a flaw.
    let expects_no_violation =
        (plan.machines().flaws.is_empty() || request.extras.coverage) && plan.expect.violation.is_empty();
    let is_plain = plan.notes.is_empty() && plan.expect.flows.is_empty() && !plan.has_processes();
    expects_no_violation && is_plain
}

fn world_options(plan: &Plan, request: &RunRequest) -> WorldOptions {
    let defaults = components(plan).cluster().map(Cluster::world_defaults).unwrap_or_default();
    let bytes_per_second = |bandwidth: plan::Bandwidth| (bandwidth.0 / 8).max(1);
    WorldOptions {
        seed: plan.warmup_seed(),
        schedule_seed: if plan.phases.warmups.is_some() { plan.warmup_seed() } else { plan.schedule_seed },
        trace: request.trace,
        latency: latency(&plan.network.latency),
        zones: plan.zones().iter().map(|(node, zone)| (Name::new(node), Name::new(zone))).collect(),
        zone_latency: plan.network.zone_latency.as_ref().map(latency),
        dns_ttls: plan.dns_ttls().iter().map(|(node, ttl)| (Name::new(node), ttl.nanos())).collect(),
        bandwidth: plan.network.bandwidth.map(|bandwidth| bandwidth.0 / 8),
        loss_ppm: plan.network.loss.0,
        disk_sync: latency(&plan.disk.sync),
        buggify: plan.buggify.iter().map(|mark| Name::new(mark)).collect(),
        traces_preconditions: plan.expect.named_oracles().any(|it| it == plan::OracleId::Preconditions.slug()),
        card_bandwidth: plan.network.card.map(bytes_per_second),
        disk_bandwidth: plan.disk.bandwidth.map(bytes_per_second),
        disk_capacity: plan.disk.size.map_or(defaults.disk_capacity, |size| size.0),
        ..defaults
    }
}
