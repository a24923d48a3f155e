//! Takes a run through its phases: warm-up, chaos, settle and verify.

use std::rc::Rc;

use host::World;
use oracle::{EndOfRun, FreshRead, Visibility};
use trace::{Event, EventId, EventKind, Name, Phase};

use crate::faults::{Effect, Injector};
use crate::judge::{Judge, JudgeMode, JudgeResults};
use crate::measures::Measures;
use crate::program::{self, Failure, ProgramLog};
use crate::progress::Progress;
use crate::run_state::RunContext;
use crate::supervisor;
use crate::system::{ExternalNodeFn, System};
use crate::warnings::{self, RunWarning};

/// The data collected from a run, before its verdict is decided.
pub(crate) struct RunData {
    pub results: JudgeResults,
    /// `None` unless the run is measured.
    pub measures: Option<Measures>,
    /// The flaws whose switch the run has read.
    pub consulted_flaws: Vec<&'static str>,
    pub effects: Vec<Effect>,
    pub setup_error: Option<String>,
    /// The services that are user code.
    pub user_services: Vec<String>,
    pub program_log: ProgramLog,
    /// The reason why a program ended the run early.
    pub program_failure: Option<Failure>,
    pub events: Vec<Event>,
    pub event_count: u64,
    /// `None` on real sockets.
    pub fingerprint: Option<u64>,
    pub simulated_ns: u64,
    pub warnings: Vec<RunWarning>,
}

/// Runs all phases. With `external`, external programs replace the cluster's nodes. Returns `None` if the judge needs a rerun.
pub(crate) async fn run_phases(
    system: Rc<dyn System>,
    run: RunContext,
    external: Option<ExternalNodeFn>,
    progress: Progress,
    mode: JudgeMode,
) -> Option<RunData> {
    let mut context = system.oracle_context(&run.plan);
    if let Some(queues) = context.queues.as_mut().filter(|_| external.is_some()) {
        queues.visibility = Visibility::Clients;
    }
    // External brokers report no events, and their machine's speed is unknown.
    context.recovery.take_if(|_| external.is_some());
    if let Some(recovery) = context.recovery.as_mut().filter(|_| !run.user_services.services.is_empty()) {
        recovery.ignore_client_settings();
    }
    let judge = Judge::new(&run, context, system.title(&run.plan), progress, mode);
    judge.start();
    let run_data = tokio::select! {
        biased;
        () = judge.wait_for_rerun() => return None,
        run_data = drive(system, run, external, judge.clone()) => run_data,
    };
    (!judge.needs_rerun()).then_some(run_data)
}

async fn drive(system: Rc<dyn System>, run: RunContext, external: Option<ExternalNodeFn>, judge: Judge) -> RunData {
    match external {
        Some(external) => add_external_nodes(&*system, &run, &external),
        None => system.add_nodes(&run),
    }
    system.add_services(&run);
    program::add_nodes(&run, system.client_endpoint());
    supervisor::start(&run);
    let injector = Injector::new(&run, system.clone(), judge.clone());
    let reads = tokio::select! {
        biased;
        () = run.state.programs.wait_for_failure() => Vec::new(),
        reads = run_until_read(&*system, &run, &judge, &injector) => reads,
    };
    finish(&*system, run, judge, injector, reads)
}

/// Runs the phases up to the end of the final read.
async fn run_until_read(system: &dyn System, run: &RunContext, judge: &Judge, injector: &Injector) -> Vec<FreshRead> {
    let RunContext { world, plan, .. } = run;
    let warmup = begin(world, Phase::Warmup);
    program::start_stubs(run, warmup);
    system.boot(run, judge, warmup).await;

    world.sleep_until(plan.phases.chaos_starts().nanos()).await;
    injector.start(begin(world, Phase::Chaos));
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

    world.sleep_until(plan.phases.producers_stop().nanos()).await;
    stop_producers(run);

    world.sleep_until(plan.phases.end().nanos()).await;
    let verify = begin(world, Phase::Verify);
    program::stop_all(run, verify).await;
    if run.state.programs.has_failed() { Vec::new() } else { system.final_read(run, judge, verify).await }
}

fn begin(world: &World, phase: Phase) -> EventId {
    world.emit(EventId::ROOT, EventKind::PhaseBegan { phase })
}

/// Registers the cluster's nodes as external programs, without starting them.
fn add_external_nodes(system: &dyn System, run: &RunContext, external: &ExternalNodeFn) {
    for group in system.node_groups(&run.plan) {
        for name in run.plan.group(group).unwrap_or_default().iter().map(|name| Name::new(name)) {
            // A node with two roles is in two groups.
            if !run.world.nodes().contains(&name) {
                let (external, shutdowns) = (external.clone(), run.shutdowns.clone());
                run.world
                    .add_node(name, move |host| external(host, Box::pin(shutdowns.clone().wait_for_request(name))));
            }
        }
    }
}

fn stop_producers(run: &RunContext) {
    run.state.stop_producing.set(true);
    program::stop_producers(run);
    // A user's service does not read that flag, and sends until it is killed.
    for producer in run.plan.producers.iter().filter(|producer| run.user_services.services.contains_key(&producer.name))
    {
        for node in run.plan.group(&producer.name).unwrap_or_default() {
            run.world.kill(&node, EventId::ROOT);
        }
    }
}

/// Runs the final checks and stops the world.
fn finish(system: &dyn System, run: RunContext, judge: Judge, injector: Injector, reads: Vec<FreshRead>) -> RunData {
    let last_event = run.world.emit(EventId::ROOT, EventKind::RunEnded);
    judge.catch_up();
    run.meter.iter().for_each(|meter| meter.borrow_mut().observe_reads(&reads));
    let disks = system.scan_disks(&run);
    let simulated_ns = run.world.now_ns();
    let (program_failure, violation) = program::failure(&run);
    // Without the queues no service has started, and every final check would only repeat the setup error.
    let lacks_queues = run.plan.has_queues() && run.state.setup_error.borrow().is_some();
    if let Some(violation) = violation {
        judge.finish_early(violation);
    } else if program_failure.is_none() && !lacks_queues {
        judge.finish(&EndOfRun { now: simulated_ns, disks, reads, last_event }, &run.state);
    }
    let effects = injector.effects();
    let results = judge.into_results();
    let finished = run.world.finish();
    let run_data = RunData {
        measures: run.meter.as_ref().map(|meter| meter.borrow_mut().finish(&run.plan, &results.fates)),
        consulted_flaws: scenario::consulted_flaws(),
        effects,
        setup_error: run.state.setup_error.take(),
        user_services: run.user_services.services.keys().cloned().collect(),
        results,
        program_log: run.state.programs.log.take(),
        program_failure,
        events: finished.events,
        event_count: finished.event_count,
        fingerprint: Some(finished.fingerprint),
        simulated_ns,
        warnings: Vec::new(),
    };
    RunData { warnings: warnings::find(&run.plan, &run_data, &run.state), ..run_data }
}
