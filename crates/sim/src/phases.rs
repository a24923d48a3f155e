//! Takes a run through its phases: warm-up, chaos, settle and verify.

use std::rc::Rc;

use host::World;
use oracle::{EndOfRun, FreshRead};
use trace::{Event, EventId, EventKind, Name, Phase};

use crate::faults::{Effect, Injector};
use crate::judge::{Judge, Judged, Pace};
use crate::progress::Progress;
use crate::run_state::Run;
use crate::supervisor;
use crate::system::{Machine, System};

/// What a run leaves before it is judged as a whole.
pub(crate) struct Raw {
    pub judged: Judged,
    pub effects: Vec<Effect>,
    pub setup_failed: Option<String>,
    /// The services that are user code.
    pub user_services: Vec<String>,
    pub events: Vec<Event>,
    pub event_count: u64,
    /// None on real sockets.
    pub fingerprint: Option<u64>,
    pub simulated_ns: u64,
}

/// Runs all phases. With `machine`, external programs replace the cluster's nodes. Returns `None` if the judge needs a rerun.
pub(crate) async fn run_phases(
    system: Rc<dyn System>,
    run: Run,
    machine: Option<Machine>,
    progress: Progress,
    pace: Pace,
) -> Option<Raw> {
    let judge = Judge::new(&run, system.oracle_context(&run.plan), system.title(&run.plan), progress, pace);
    judge.start();
    let raw = tokio::select! {
        biased;
        () = judge.overtaken() => return None,
        raw = drive(system, run, machine, judge.clone()) => raw,
    };
    (!judge.is_overtaken()).then_some(raw)
}

async fn drive(system: Rc<dyn System>, run: Run, machine: Option<Machine>, judge: Judge) -> Raw {
    let Run { world, plan, .. } = &run;
    match machine {
        Some(machine) => add_machines(&*system, &run, &machine),
        None => system.add_nodes(&run),
    }
    system.add_services(&run);
    supervisor::start(world, plan, &run.ledger);
    let injector = Injector::new(&run, system.clone(), judge.clone());

    let warmup = begin(world, Phase::Warmup);
    system.boot(&run, &judge, warmup).await;

    world.sleep_until(plan.phases.chaos_starts().nanos()).await;
    injector.start(begin(world, Phase::Chaos));
    for reseed in &plan.reseeds {
        // A task of its own would change the order of scheduling before the reseed.
        world.sleep_until(plan.phases.chaos_starts().plus(reseed.at).nanos()).await;
        world.reseed(reseed.seed);
        if !reseed.faults {
            injector.rest();
        }
    }

    world.sleep_until(plan.phases.settle_starts().nanos()).await;
    world.calm();
    injector.settle();
    begin(world, Phase::Settle);

    world.sleep_until(plan.phases.producers_stop().nanos()).await;
    stop_producers(&run);

    world.sleep_until(plan.phases.end().nanos()).await;
    let reads = system.final_read(&run, &judge, begin(world, Phase::Verify)).await;
    finish(&*system, run, judge, injector, reads)
}

fn begin(world: &World, phase: Phase) -> EventId {
    world.emit(EventId::ROOT, EventKind::PhaseBegan { phase })
}

/// Registers the cluster's nodes as external programs, without starting them.
fn add_machines(system: &dyn System, run: &Run, machine: &Machine) {
    for group in system.node_groups(&run.plan) {
        for name in run.plan.group(group).unwrap_or_default().iter().map(|name| Name::new(name)) {
            // A node with two roles is in two groups.
            if !run.world.nodes().contains(&name) {
                let (machine, stops) = (machine.clone(), run.stops.clone());
                run.world.add_node(name, move |host| machine(host, Box::pin(stops.clone().asked(name))));
            }
        }
    }
}

fn stop_producers(run: &Run) {
    run.ledger.stop_producing.set(true);
    // A user's service does not read that flag, and sends until it is killed.
    for producer in run.plan.producers.iter().filter(|producer| run.guests.services.contains_key(&producer.name)) {
        for node in run.plan.group(&producer.name).unwrap_or_default() {
            run.world.kill(&node, EventId::ROOT);
        }
    }
}

/// Runs the final checks and stops the world.
fn finish(system: &dyn System, run: Run, judge: Judge, injector: Injector, reads: Vec<FreshRead>) -> Raw {
    let last_event = run.world.emit(EventId::ROOT, EventKind::RunEnded);
    judge.catch_up();
    let disks = system.scan_disks(&run);
    let simulated_ns = run.world.now_ns();
    judge.finish(&EndOfRun { now: simulated_ns, disks, reads, last_event });
    let effects = injector.effects();
    let judged = judge.into_judged();
    let finished = run.world.finish();
    Raw {
        effects,
        setup_failed: run.ledger.setup_failed.take(),
        user_services: run.guests.services.keys().cloned().collect(),
        judged,
        events: finished.events,
        event_count: finished.event_count,
        fingerprint: Some(finished.fingerprint),
        simulated_ns,
    }
}
