//! Takes a run through its phases: warm-up, chaos, settle and verify.

use host::World;
use oracle::{Context, EndOfRun, FreshRead};
use processes::{Failure, ProgramLog};
use trace::{Event, EventId, EventKind, Name, Phase};

use crate::component::{Cluster, StartOrder};
use crate::faults::{Effect, Injector};
use crate::judge::{Judge, JudgeMode, JudgeResults};
use crate::measures::Measures;
use crate::program::{self};
use crate::progress::Progress;
use crate::recovery::{Extension, settle};
use crate::run_state::RunContext;
use crate::service_rows::service_of;
use crate::supervisor;
use crate::warnings::{self, Warning};

/// The data collected from a run, before its verdict is decided.
pub struct RunData {
    /// The results of the oracles, the conditions and the flows.
    pub results: JudgeResults,
    /// `None` unless the run is measured.
    pub measures: Option<Measures>,
    /// The flaws whose switch the run has read.
    pub consulted_flaws: Vec<&'static str>,
    pub(crate) effects: Vec<Effect>,
    pub(crate) setup_error: Option<String>,
    /// `None` unless the brokers are the original ones. The caller of [`run_phases`] fills it in.
    pub original: Option<crate::outcome::OriginalRecord>,
    /// The checks of the scenario that this run's plan lacks. The caller of [`run_phases`] fills them in.
    pub left_out: crate::checks::Checks,
    /// The services that are user code.
    pub user_services: Vec<String>,
    /// The output, warnings and files of the programs.
    pub program_log: ProgramLog,
    /// `None` unless the plan has `learning`.
    pub inventory: Option<flows::inventory::Inventory>,
    /// The reason why a program ended the run early.
    pub(crate) program_failure: Option<Failure>,
    /// The results of the callers, by name.
    pub(crate) callers: std::collections::BTreeMap<String, callers::CallerResult>,
    /// The provisional queue that a program declared differently. The run must be repeated without it.
    pub conflicting_queue: Option<String>,
    /// The extension with which the run must be repeated, because its flows may only have lacked time.
    pub needed_extension: Option<Extension>,
    pub(crate) events: Vec<Event>,
    pub(crate) event_count: u64,
    /// `None` on real sockets.
    pub fingerprint: Option<u64>,
    pub(crate) simulated_ns: u64,
    /// The facts that limit the meaning of the verdict.
    pub warnings: Vec<Warning>,
}

impl RunData {
    /// Removes the events that the run has kept.
    pub fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    /// The reason why a program could not be started, with a line of `help:`.
    pub fn start_failure(&self) -> Option<&str> {
        match &self.program_failure {
            Some(Failure::Start(message)) => Some(message),
            _ => None,
        }
    }
}

/// Runs all phases. Returns `None` if the judge needs a rerun.
pub async fn run_phases(run: RunContext, progress: Progress, mode: JudgeMode) -> Option<RunData> {
    let mut context = Context::default();
    run.components.iter().for_each(|component| component.extend_context(&run, &mut context));
    run.state.programs.progress.replace(progress.clone());
    let judge = Judge::new(&run, context, progress, mode);
    judge.start();
    let run_data = tokio::select! {
        biased;
        () = judge.wait_for_rerun() => return None,
        run_data = drive(run, judge.clone()) => run_data,
    };
    (!judge.needs_rerun()).then_some(run_data)
}

async fn drive(run: RunContext, judge: Judge) -> RunData {
    for component in run.components.iter() {
        match component.as_cluster().filter(|_| run.has_external_brokers()) {
            Some(cluster) => add_external_nodes(cluster, &run),
            None => component.add_nodes(&run),
        }
    }
    supervisor::start(&run);
    let injector = Injector::new(&run, judge.clone());
    let reads = tokio::select! {
        biased;
        () = run.state.programs.wait_for_failure() => Vec::new(),
        reads = run_until_read(&run, &judge, &injector) => reads,
    };
    finish(run, judge, injector, reads)
}

/// Runs the phases up to the end of the final read.
async fn run_until_read(run: &RunContext, judge: &Judge, injector: &Injector) -> Vec<FreshRead> {
    let RunContext { world, plan, components, .. } = run;
    start_components(run, judge, begin(world, Phase::Warmup)).await;

    world.sleep_until(plan.phases.chaos_starts().nanos()).await;
    if !plan.programs.is_empty() {
        run.state.programs.progress.borrow().end_warmup();
    }
    if plan.warmups.is_some() {
        world.reseed(plan.seed.rotate_left(32) ^ plan.schedule_seed);
    }
    injector.start(begin(world, Phase::Chaos));
    if plan.inputs_stop.is_some() {
        let run = run.clone();
        world.spawn(async move {
            run.world.sleep_until(run.plan.end_of_inputs().nanos()).await;
            stop_producers(&run);
        });
    }
    for reseed in &plan.reseeds {
        // Spawning a task for this would change the scheduling order before the reseed.
        world.sleep_until(plan.phases.chaos_starts().plus(reseed.at).nanos()).await;
        world.reseed(reseed.seed);
        if !reseed.faults {
            injector.stop_injecting();
        }
    }

    crate::sabotage::start_when_due(run).await;
    world.sleep_until(plan.phases.settle_starts().nanos()).await;
    world.disable_buggify();
    injector.settle();
    begin(world, Phase::Settle);

    if plan.inputs_stop.is_some() {
        judge.set_input_time(0);
    } else {
        settle::wait_for_end_of_inputs(run, judge).await;
        stop_producers(run);
    }

    settle::wait_for_end_of_settle(run, judge).await;
    run.state.callers.stop(run);
    let verify = begin(world, Phase::Verify);
    program::stop_all(run, verify).await;
    program::check_undeclared(run, judge, verify);
    let mut reads = Vec::new();
    if !run.state.programs.has_failed() {
        for component in components.iter() {
            reads.append(&mut component.final_read(run, judge, verify).await);
        }
    }
    reads
}

async fn start_components(run: &RunContext, judge: &Judge, warmup: EventId) {
    let components = run.components.in_start_order();
    if components.iter().all(|component| component.start_order() != StartOrder::Setup) {
        // Services have no topics or queues to wait for.
        run.state.topics_ready.set(Some(warmup));
    }
    for component in &components {
        component.start(run, judge, warmup).await;
    }
    for component in &components {
        component.after_start(run, judge, warmup).await;
    }
}

fn begin(world: &World, phase: Phase) -> EventId {
    world.emit(EventId::ROOT, EventKind::PhaseBegan { phase })
}

/// Registers the cluster's nodes as external programs, without starting them.
fn add_external_nodes(cluster: &dyn Cluster, run: &RunContext) {
    let groups = cluster.node_groups(&run.plan).into_iter().filter_map(|group| run.plan.group(group));
    // A node with two roles is in two groups.
    for name in groups.flatten().map(|name| Name::new(&name)).filter(|name| !run.world.nodes().contains(name)) {
        if let Some(original) = &run.original {
            program::original::add_node(run, original, name);
        } else if let Some(external) = run.external.clone() {
            let shutdowns = run.shutdowns.clone();
            run.world.add_node(name, move |host| external(host, Box::pin(shutdowns.clone().wait_for_request(name))));
        }
    }
}

fn stop_producers(run: &RunContext) {
    run.state.stop_producing.set(true);
    run.state.producers_stopped_at.set(Some(run.world.now_ns()));
    program::stop_producers(run);
    // A user's service does not read that flag, and sends until it is killed.
    for producer in run.plan.producers.iter().filter(|producer| run.user_services.services.contains_key(&producer.name))
    {
        for node in run.plan.group(&producer.name).unwrap_or_default() {
            run.world.kill(&node, EventId::ROOT);
        }
    }
}

/// The inventory, with the failure that has ended the run among its problems.
fn take_inventory(run: &RunContext, failure: Option<&Failure>) -> flows::inventory::Inventory {
    let mut inventory = run.state.programs.inventory.take();
    if let Some(Failure::Start(message) | Failure::Run { message, .. }) = failure {
        inventory.problems.insert(String::new(), message.clone());
    }
    inventory
}

/// Runs the final checks and stops the world.
fn finish(run: RunContext, judge: Judge, injector: Injector, reads: Vec<FreshRead>) -> RunData {
    run.original.iter().for_each(|original| original.on_end(&run));
    let last_event = run.world.emit(EventId::ROOT, EventKind::RunEnded);
    judge.catch_up();
    run.meter.iter().for_each(|meter| meter.borrow_mut().observe_reads(&reads));
    let cluster = run.components.cluster();
    let disks = match &run.original {
        Some(original) => original.scan_disks(&run),
        None => cluster.map(|cluster| cluster.scan_disks(&run)).unwrap_or_default(),
    };
    let simulated_ns = run.world.now_ns();
    let (program_failure, violation) = program::failure(&run);
    let is_judged =
        run.state.setup_error.borrow().is_none() || cluster.is_some_and(Cluster::is_judged_after_failed_setup);
    if let Some(violation) = violation {
        judge.finish_early(violation);
    } else if program_failure.is_none() && is_judged {
        judge.finish(&EndOfRun { now: simulated_ns, disks, reads, last_event }, &run.state);
    }
    let effects = injector.effects();
    let results = judge.into_results();
    run.state.programs.log.borrow_mut().lacks_confirms =
        results.load.unconfirmed_publishers.iter().any(|node| run.plan.program(service_of(*node)).is_some());
    run.state.programs.log.borrow_mut().steps = run.state.programs.steps.counts.borrow_mut().take();
    let finished = run.world.clone().finish();
    let run_data = RunData {
        measures: run.meter.as_ref().map(|meter| meter.borrow_mut().finish(&run.plan, cluster, &results.fates)),
        consulted_flaws: plan::consulted_flaws(),
        effects,
        setup_error: run.state.setup_error.take().map(|error| error + &run.state.programs.originals.quote_errors()),
        original: None,
        left_out: Default::default(),
        user_services: run.user_services.services.keys().cloned().collect(),
        results,
        program_log: run.state.programs.log.take(),
        inventory: run.plan.learning.map(|_| take_inventory(&run, program_failure.as_ref())),
        program_failure,
        callers: run.state.callers.results(),
        conflicting_queue: run.state.programs.conflicting_queue.take(),
        needed_extension: run.state.settle.next_extension(),
        events: finished.events,
        event_count: finished.event_count,
        fingerprint: Some(finished.fingerprint),
        simulated_ns,
        warnings: Vec::new(),
    };
    RunData { warnings: warnings::find(&run, &run_data), ..run_data }
}
