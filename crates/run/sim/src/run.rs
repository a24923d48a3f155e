//! Runs a plan in a simulated world.

use harness::component::Cluster;
use harness::conclude::{self, Abort, Concluded, Recording};
use harness::context::{RunContext, latency};
use harness::coverage::Coverage;
use harness::judge::JudgeMode;
use harness::options::{Extras, RunOptions};
use harness::phases::{Setup, run_phases};
use harness::services::user::UserServices;
use host::sim::WorldOptions;
use original::NewOriginal;
use outcome::{CheckKind, CheckRecord, Checks, Measures, Outcome, Warning};
use plan::{Plan, Problem};
use program_harness::original::OriginalNodes;
use program_harness::{Cache, Prepared, ProgramLog, ProgramResults};
use state::story::Story;
use trace::{EventSink, Mode, Name};

use crate::assemble::components;
use crate::real::Skipped;
use crate::reference::{Reference, References};
use crate::retry::{Attempt, Retry, repeat};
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
pub struct DetailedOutcome {
    /// The verdict, the digest and the events.
    pub outcome: Outcome,
    /// The typed lines of the outcome's digest.
    pub story: Story,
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
    /// The guarantees that the requests of the plan's programs show.
    pub guarantees: outcome::guarantees::Guarantees,
    /// The reason for each simulation after the first.
    pub retries: Vec<Retry>,
    /// `None` unless the plan has `learning`.
    pub inventory: Option<flows::inventory::Inventory>,
    /// `None` unless the run has reached the moment of its request's inspection.
    pub inspected: Option<stacks::Inspected>,
}

/// A plan with all that its run needs. Each `run_plan` function sets some of these fields, and calls [`RunRequest::run`].
#[derive(Clone)]
pub struct RunRequest<'a> {
    /// The plan.
    pub plan: &'a Plan,
    /// The trace mode, and the texts for the run's record.
    pub options: &'a RunOptions,
    /// The functions that replace some of the plan's producers and consumers, and the checks on their facts.
    pub user_services: UserServices,
    /// The results to collect besides the outcome.
    pub extras: Extras,
    /// Receives the kept events while the run goes on. [`Outcome::events`] is then empty.
    pub sink: Option<EventSink>,
    /// With a cache, the result is valid only unless its usage reports a mismatch.
    pub cache: Option<Cache>,
    /// Ends the run early, without a verdict.
    pub inspection: Option<stacks::Inspection>,
    /// The undisturbed runs that earlier requests have made.
    pub references: References,
}

/// The data of one simulation, before its conclusion.
pub(crate) struct Simulated {
    pub recording: Recording,
    programs: ProgramResults,
    consulted_flaws: Vec<&'static str>,
    warnings: Vec<Warning>,
}

impl<'a> RunRequest<'a> {
    /// A request for the outcome alone.
    pub fn new(plan: &'a Plan, options: &'a RunOptions) -> RunRequest<'a> {
        let (user_services, extras, sink, cache, inspection) = Default::default();
        RunRequest { plan, options, user_services, extras, sink, cache, inspection, references: References::default() }
    }

    /// Runs the plan in a simulated world.
    ///
    /// # Errors
    /// [`RunError`] if the runner itself fails. Misbehaviour of the cluster is reported in the verdict.
    pub fn run(&self) -> Result<DetailedOutcome, RunError> {
        repeat(|retries| self.attempt(retries)).map(|(outcome, _)| outcome)
    }

    /// Makes the attempt of [`RunRequest::run`] that follows these reasons.
    ///
    /// # Errors
    /// As [`RunRequest::run`].
    pub fn attempt(&self, retries: &[Retry]) -> Result<Attempt<DetailedOutcome>, RunError> {
        let runs_user_services = || components(self.plan).cluster().is_some_and(Cluster::runs_user_services);
        if let Some(service) = self.user_services.services.keys().next().filter(|_| !runs_user_services()) {
            return Err(RunError::NeedsKafka(service.clone()));
        }
        program_harness::check_plan(self.plan, &self.user_services).map_err(RunError::Program)?;
        let original = crate::on_original::prepare(self.plan)?;
        let plan = original.as_ref().map_or(self.plan, |original| &original.plan);
        let simulated = RunRequest { plan, ..self.clone() }.simulate(original.as_ref().map(|it| &it.new), retries)?;
        Ok(simulated.map_break(|Simulated { mut recording, programs, consulted_flaws, mut warnings }| {
            if let Some(original) = &original {
                recording.original = Some(original.record.clone());
                recording.left_out = Checks::left_out(self.plan, plan, &|check| original.reason_to_leave_out(check));
                warnings.extend(original.warnings());
            }
            let (measures, coverage) = (recording.measures, recording.results.coverage.take());
            let guarantees = std::mem::take(&mut recording.results.guarantees);
            let Concluded { outcome, story } = conclude(plan, self.options, recording);
            if original.is_some() {
                warnings.extend(original::allowances::of_unknown_causes(plan, &outcome.record.violations));
            }
            let (warnings, retries) = (warnings.into_iter().map(RunWarning::of).collect(), retries.to_vec());
            let ProgramResults { log: programs, inventory, inspected, .. } = programs;
            DetailedOutcome {
                outcome,
                story,
                measures,
                programs,
                coverage,
                consulted_flaws,
                warnings,
                guarantees,
                retries,
                inventory,
                inspected,
            }
        }))
    }

    /// Simulates the plan once, with the changes that the reasons ask for.
    pub(crate) fn simulate(
        &self,
        original: Option<&NewOriginal>,
        retries: &[Retry],
    ) -> Result<Attempt<Simulated>, RunError> {
        let (mut plan, mut extensions, mut warnings) = (self.plan.clone(), Vec::new(), Vec::new());
        // Under madsim's executor a thread cannot be started, and the tracer needs one.
        let has_functions = !(self.user_services.services.is_empty() && self.user_services.checks.is_empty());
        let has_user_code = has_functions && !plan.has_processes();
        let mut is_batched = !has_user_code && may_batch(&plan, self.options, self.extras);
        for retry in retries {
            match retry {
                Retry::FindingInBatch => is_batched = false,
                Retry::LongerSettle(needed) => extensions.push(*needed),
                Retry::ProvisionalQueue(queue) => {
                    plan.leave_queue_to_programs(queue);
                    extensions.clear();
                    warnings.insert(0, provisional_queue_warning(queue));
                }
                other => unreachable!("the caller handles {other:?}"),
            }
        }
        let reference = self.reference(&plan)?;
        let prepared = Prepared::of(&plan).map_err(RunError::Program)?;
        let world_options = world_options(&plan, self.options);
        // A user's service stamps its records with `SystemTime`, and retention compares that with the broker's clock.
        let world_options =
            if self.user_services.services.is_empty() { world_options } else { world_options.with_madsim_start_time() };
        // A run that may be repeated keeps its events until its end, so that the sink receives those of one run.
        let sink = self.sink.clone().filter(|_| plan.expect.flows.is_empty() || plan.max_extension().nanos() == 0);
        let (RunRequest { user_services, extras, cache, inspection, .. }, progress) =
            (self.clone(), self.options.progress.clone());
        let (original, mode) = (original.cloned(), if is_batched { JudgeMode::Batched } else { JudgeMode::Immediate });
        let run = move |world: host::sim::World| {
            stream_events(&world, &plan, sink);
            let components = components(&plan);
            let run = RunContext {
                user_services: user_services.into(),
                progress,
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
        let longer = simulated.recording.needed_extension().map(Retry::LongerSettle);
        if let Some(retry) = longer.or(simulated.programs.conflicting_queue.take().map(Retry::ProvisionalQueue)) {
            return Ok(Attempt::Continue(retry));
        }
        if let Some(sink) = self.sink.as_ref().filter(|_| !simulated.recording.events.is_empty()) {
            _ = sink.send(std::mem::take(&mut simulated.recording.events));
        }
        Ok(Attempt::Break(simulated))
    }

    /// Makes the undisturbed run of a plan with `expect.reference`, unless an earlier request has. It uses the built-in broker.
    fn reference(&self, plan: &Plan) -> Result<Option<Reference>, RunError> {
        let Some(undisturbed) = plan.reference_plan() else { return Ok(None) };
        let run = |undisturbed: &Plan| {
            let options = RunOptions { trace: Mode::None, ..RunOptions::default() };
            let request =
                RunRequest { user_services: self.user_services.clone(), ..RunRequest::new(undisturbed, &options) };
            let inventory = request.run()?.inventory.unwrap_or_default();
            Ok(inventory.problems.into_values().next().map_or(Ok(inventory.effects), Err))
        };
        self.references.get(undisturbed, run).map(Some)
    }
}

/// Sends the events to the sink, from the time on at which no provisional queue can repeat the run.
fn stream_events(world: &host::sim::World, plan: &Plan, sink: Option<EventSink>) {
    if plan.queueing.queues.iter().all(|queue| !queue.is_provisional) {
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

pub(crate) fn conclude(plan: &Plan, options: &RunOptions, mut recording: Recording) -> Concluded {
    for (path, Problem { message, help }) in scenario::unapplied(plan) {
        let reason = help.map_or(message.clone(), |help| format!("{message}; {help}"));
        recording.left_out.add(CheckRecord::held(CheckKind::Applied, path).not_checked(reason));
    }
    let mut concluded = conclude::conclude(plan, components(plan).subject(), options, recording);
    hide_secrets(plan)(&mut concluded.outcome.events);
    concluded
}

/// Returns a function that hides the plan's secrets in events. Those of an [`Outcome`] have none, but a sink gets them unchanged.
/// During the run they keep their secrets, since an id that is changed would not match.
pub fn hide_secrets(plan: &Plan) -> impl Fn(&mut [trace::Event]) + Send + use<> {
    let masker = plan.masker();
    // A program may have a URL with a password that the plan does not.
    let may_have_secrets = !masker.is_empty() || plan.has_processes();
    move |events| {
        if may_have_secrets {
            events.iter_mut().for_each(|event| masker.hide_in(event));
        }
    }
}

/// Whether to try [`JudgeMode::Batched`]: no trace is kept, and the judge is unlikely to emit an event. If it finds a
/// violation anyway, the run is repeated. Flows need the routine events that a batch skips, and programs are too
/// slow to run twice.
fn may_batch(plan: &Plan, options: &RunOptions, extras: Extras) -> bool {
    // A run with coverage is one of a search, in which most runs pass even with a flaw.
    let expects_no_violation = (plan.cluster.flaws.is_empty() || extras.coverage) && plan.expect.violation.is_empty();
    let is_plain = plan.notes.is_empty() && plan.expect.flows.is_empty() && !plan.has_processes();
    options.trace == Mode::None && expects_no_violation && is_plain
}

fn world_options(plan: &Plan, options: &RunOptions) -> WorldOptions {
    let defaults = components(plan).cluster().map(Cluster::world_defaults).unwrap_or_default();
    let bytes_per_second = |bandwidth: plan::Bandwidth| (bandwidth.0 / 8).max(1);
    WorldOptions {
        seed: plan.warmup_seed(),
        schedule_seed: if plan.phases.warmups.is_some() { plan.warmup_seed() } else { plan.schedule_seed },
        trace: options.trace,
        latency: latency(&plan.network.latency),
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
