//! Injects a plan's faults into the world and heals them.

mod apply;
mod at_events;
mod core;
mod limit;
mod members;
mod precedence;
mod rolling;
mod steps;
mod target;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use ::steps::Reached;
use plan::{Condition, Fault, FaultKind, Selector, Trigger, Until};
use sorted::{Map, Set};
use state::Roles;
use trace::{EventId, EventKind, Name};

use crate::component::{Cluster, Components, NodeControl};
use crate::conclude::Effect;
use crate::context::request_faults::RequestFault;
use crate::context::{AdminTask, RunContext};
use crate::judge::Judge;

/// The action that heals an active fault.
#[derive(Clone)]
enum HealAction {
    /// Resume these paused nodes.
    Resume(Vec<Name>),
    /// Start these nodes, unless another fault keeps them down.
    Start(Vec<Name>),
    /// Remove the fault from these links.
    Links(Vec<(Name, Name)>),
    /// Remove the fault from these nodes' disks, and start the nodes whose process exited.
    Disks(Vec<Name>),
    /// Remove the fault from these brokers' disks and restart the brokers, since a failed log directory stays offline
    /// until a restart.
    Directories(Vec<Name>),
    /// Restore these consumers' processing time.
    Consumers(Vec<Name>),
    /// End the rolling restart, and start the node that it has stopped.
    Rolling(Rc<rolling::RollingRestartState>),
    /// Undo the clock jump and remove the drift on these nodes.
    Clocks(Vec<Name>),
    /// Release the held frames.
    Release,
    /// Stop the operator's retries.
    Operator(Rc<AdminTask>),
    /// Restore the links that a flap or a swizzle has currently cut.
    Steps(Rc<steps::Cuts>),
    /// Stop refusing or repeating requests.
    Requests(Rc<RequestFault>),
    /// Nothing: the program's process ends the stall of its connection.
    Stall,
}

struct ActiveFault {
    begun: EventId,
    heal_action: HealAction,
}

/// The fault injector of one run. Clones share it.
#[derive(Clone)]
pub struct Injector(Rc<Inner>);

struct Inner {
    run: RunContext,
    components: Components,
    judge: Judge,
    active: RefCell<Map<usize, ActiveFault>>,
    effects: RefCell<Vec<Effect>>,
    /// The indexes of the faults that settle left unhealed.
    permanent: RefCell<Set<usize>>,
    /// The node whose event triggered a fault, by the fault's id.
    emitters: RefCell<Map<String, String>>,
    /// The node at the other end of the connection of a fault's step, by the fault's id.
    peers: RefCell<Map<String, String>>,
    /// The step at which the fault that is beginning has stopped a program.
    step: RefCell<Option<Rc<Reached>>>,
    stopped: Cell<bool>,
    chaos_began_ns: Cell<u64>,
}

impl Injector {
    /// Creates the injector. No fault fires before [`Injector::start`].
    pub fn new(run: &RunContext, components: Components, judge: Judge) -> Injector {
        let effects = RefCell::new(vec![Effect::NeverFired; run.plan.faults.len()]);
        let (active, permanent, emitters, peers, step, stopped, chaos_began_ns) = Default::default();
        Injector(Rc::new(Inner {
            run: run.clone(),
            components,
            judge,
            active,
            effects,
            permanent,
            emitters,
            peers,
            step,
            stopped,
            chaos_began_ns,
        }))
    }

    /// The cluster, for a fault that acts on one.
    fn cluster(&self) -> &dyn Cluster {
        self.0.components.cluster().expect("only a scenario with a cluster can have this fault")
    }

    fn nodes(&self) -> &dyn NodeControl {
        self.0.components.node_control()
    }

    /// Sends SIGTERM to a node's process. Returns false if the process does not handle it, and must be killed instead.
    fn request_shutdown(&self, node: Name, cause: EventId) -> bool {
        self.nodes().request_shutdown(&self.0.run, node, cause)
    }

    /// Prevents new faults. Active faults still heal on schedule.
    pub fn stop_injecting(&self) {
        self.0.stopped.set(true);
    }

    /// Schedules each fault for its time or condition. `chaos` is the event that began the chaos phase.
    pub fn start(&self, chaos: EventId) {
        let began = self.0.run.world.now_ns();
        self.0.chaos_began_ns.set(began);
        let mut timed = Vec::new();
        for (fault_index, fault) in self.0.run.plan.faults.iter().enumerate() {
            match &fault.trigger {
                Trigger::At(after) if let Some(step) = self.0.run.plan.fault_steps.get(&fault.id) => {
                    self.0.run.state.steps.triggers.arm(fault_index, step, began + after.nanos());
                }
                Trigger::At(after) => timed.push((began + after.nanos(), fault_index)),
                Trigger::When { condition, after } if condition.counts_events() => {
                    self.arm_at_event(fault_index, condition, *after);
                }
                Trigger::When { .. } => {
                    let injector = self.clone();
                    self.0.run.world.spawn(async move { injector.inject_when_triggered(fault_index).await });
                }
            }
        }
        self.watch_tasks();
        // A single task makes simultaneous faults fire in plan order under every schedule.
        sorted::sort(&mut timed);
        let injector = self.clone();
        self.0.run.world.spawn(async move {
            for (at, fault_index) in timed {
                injector.0.run.world.sleep_until(at).await;
                injector.inject(fault_index, chaos);
            }
        });
    }

    /// Injects a fault once its condition becomes true.
    async fn inject_when_triggered(&self, fault_index: usize) {
        let Trigger::When { condition, after } = &self.0.run.plan.faults[fault_index].trigger else {
            unreachable!("only conditions are waited for");
        };
        let holds = self.0.judge.view(|view| condition.holds(view)) == Some(true);
        let Ok(firing) = self.0.judge.triggers().arm(condition.clone(), holds).await else { return };
        self.remember_emitter(fault_index, firing);
        self.0.run.world.sleep(after.nanos()).await;
        if !self.chaos_is_over() {
            self.inject(fault_index, firing.cause);
        }
    }

    fn chaos_is_over(&self) -> bool {
        self.0.run.world.now_ns() >= self.0.run.plan.phases.settle_starts().nanos()
    }

    /// Injects the fault and schedules its healing. Postpones it while `max_down` would be exceeded.
    fn inject(&self, fault_index: usize, cause: EventId) {
        if self.0.stopped.get() {
            return;
        }
        self.0.judge.catch_up();
        let fault = &self.0.run.plan.faults[fault_index];
        if self.exceeds_limit(fault).is_some() {
            let injector = self.clone();
            self.0.run.world.spawn(async move { injector.postpone(fault_index, cause).await });
            return;
        }
        if self.yield_to_written(fault_index, cause) {
            return;
        }
        self.begin(fault_index, fault, cause);
        if !self.0.active.borrow().contains_key(&fault_index) {
            return;
        }
        let injector = self.clone();
        self.0.run.world.spawn(async move {
            injector.wait_until_due(fault_index).await;
            if injector.0.permanent.borrow().contains(&fault_index) {
                return;
            }
            injector.unswizzle(fault_index).await;
            injector.heal(fault_index);
        });
    }

    /// Waits until the fault is due to heal. Never returns for a fault that lasts until settle.
    async fn wait_until_due(&self, fault_index: usize) {
        let fault = &self.0.run.plan.faults[fault_index];
        if let FaultKind::Hold { until: Until::Condition(condition), .. } = &fault.kind {
            return self.wait_until(condition).await;
        }
        let task = self.0.run.state.admin_tasks.borrow().get(&fault_index).cloned();
        if let Some(task) = task {
            return task.wait_until_done().await;
        }
        match fault.kind.lasts() {
            Some(lasts) => self.0.run.world.sleep(lasts.nanos()).await,
            None => std::future::pending().await,
        }
    }

    /// Waits until a condition is true.
    async fn wait_until(&self, condition: &Condition) {
        let holds = self.0.judge.view(|view| condition.holds(view)) == Some(true);
        if !holds {
            // The sender lives as long as the judge: an error means the run is over.
            let _ = self.0.judge.triggers().arm(condition.clone(), false).await;
        }
    }

    /// The effect of each fault, in plan order.
    pub fn effects(&self) -> Vec<Effect> {
        self.0.effects.borrow().clone()
    }

    fn resolve(&self, fault: &Fault, selector: &Selector, from: &[String]) -> Vec<String> {
        let mut entropy = self.0.run.world.entropy(&format!("fault/{}", fault.id));
        let mut draw = |bound: usize| entropy.below(bound as u64) as usize;
        let emitter = self.0.emitters.borrow().get(&fault.id).cloned();
        let nodes_of = &|group: &str| match self.0.run.plan.group(group) {
            None if Selector::is_emitter(group) => emitter.iter().cloned().collect(),
            None if Selector::is_peer(group) => self.0.peers.borrow().get(&fault.id).into_iter().cloned().collect(),
            nodes => nodes.unwrap_or_default(),
        };
        self.0.judge.view(|view| {
            selector.resolve(&Roles { state: view.state, nodes_of, includes_deleted: true }, &mut draw, from)
        })
    }

    fn begin(&self, fault_index: usize, fault: &Fault, cause: EventId) {
        let (first, second) = self.targets(fault);
        if first.is_empty() || second.as_ref().is_some_and(Vec::is_empty) {
            self.record_no_effect(fault_index, fault, cause, Self::no_target_reason(&fault.kind).into());
            return;
        }
        let names = |nodes: &[String]| nodes.iter().map(|name| Name::new(name)).collect::<Vec<_>>();
        let (first, second) = (names(&first), names(&second.unwrap_or_default()));
        let kind = EventKind::FaultBegan {
            fault: Name::new(&fault.id),
            kind: Name::new(fault.kind.name()),
            target: target::event_target(&fault.kind, &first, &second).to_name(),
        };
        let begun = self.0.run.world.emit(cause, kind);
        self.0.run.state.has_had_faults.set(true);
        self.apply(fault_index, fault, begun, &first, &second);
        self.0.run.state.has_active_fault.set(!self.0.active.borrow().is_empty());
    }

    /// Heals a fault if it is still active.
    fn heal(&self, fault_index: usize) {
        let Some(active) = self.0.active.borrow_mut().remove(&fault_index) else { return };
        let fault = &self.0.run.plan.faults[fault_index];
        let world = &self.0.run.world;
        self.0.run.state.has_active_fault.set(!self.0.active.borrow().is_empty());
        let effect = self.effect(&fault.kind, &active);
        let ended = self.record_end(fault_index, fault, active.begun, effect);
        match active.heal_action {
            HealAction::Start(nodes) => {
                for node in nodes {
                    match fault.kind {
                        FaultKind::Shutdown { .. } => self.start_after_shutdown(node, ended),
                        _ => self.start_node(node, ended),
                    }
                }
            }
            HealAction::Resume(nodes) => {
                for node in nodes {
                    world.resume(node, ended);
                }
            }
            HealAction::Links(_) => world.heal(active.begun),
            HealAction::Disks(nodes) => {
                self.nodes().heal_disks(&self.0.run, active.begun);
                nodes.into_iter().for_each(|node| self.resume_after_disk_fault(&fault.kind, node, ended));
            }
            HealAction::Directories(nodes) => {
                self.nodes().heal_disks(&self.0.run, active.begun);
                for node in nodes {
                    let injector = self.clone();
                    world.spawn(async move { injector.restart(node, ended).await });
                }
            }
            HealAction::Clocks(nodes) => self.restore_clocks(fault, &nodes),
            HealAction::Consumers(nodes) => self.update_processing_time(&nodes),
            HealAction::Rolling(restart) => {
                restart.down.take().into_iter().for_each(|node| self.start_after_shutdown(node, ended));
            }
            HealAction::Requests(fault) => self.0.run.state.request_faults.end(&fault),
            HealAction::Stall => {}
            HealAction::Release => world.release(active.begun),
            HealAction::Steps(cuts) => cuts.heal_all(world),
            // Topic creation continues regardless, including that of a deleted topic.
            HealAction::Operator(task) => task.expired.set(true),
        }
    }

    fn effect(&self, kind: &FaultKind, active: &ActiveFault) -> Effect {
        let world = &self.0.run.world;
        let hit = |events: &[EventId]| events.iter().any(|event| world.links_hit(*event) > 0);
        let links = |hit: bool| match hit {
            true => Effect::Hit,
            false => Effect::Nothing("nothing was sent over these links while it lasted".into()),
        };
        match &active.heal_action {
            HealAction::Start(nodes) | HealAction::Resume(nodes) if nodes.is_empty() => {
                Effect::Nothing("the node was down already".into())
            }
            HealAction::Start(_) | HealAction::Resume(_) | HealAction::Clocks(_) | HealAction::Consumers(_) => {
                Effect::Hit
            }
            HealAction::Rolling(restart) => {
                restart.blocked_reason.borrow().clone().map_or(Effect::Hit, Effect::Nothing)
            }
            HealAction::Links(_) => links(hit(&[active.begun])),
            HealAction::Steps(cuts) => links(hit(&cuts.all())),
            HealAction::Disks(nodes) | HealAction::Directories(nodes)
                if !self.nodes().was_disk_hit(&self.0.run, active.begun, nodes) =>
            {
                Effect::Nothing("nothing used the disk while it lasted".into())
            }
            HealAction::Disks(_) | HealAction::Directories(_) => Effect::Hit,
            HealAction::Operator(task) if !task.succeeded.get() => {
                let verb = match kind {
                    FaultKind::CreateTopic { .. } => "created",
                    FaultKind::AddPartitions { .. } => "enlarged",
                    FaultKind::SetConfig { .. } => "changed",
                    FaultKind::ElectPreferred { .. } => "elected",
                    FaultKind::Reassign { .. } => "moved",
                    _ => "deleted",
                };
                let failure = task.last_error.borrow();
                Effect::Nothing(format!("not {verb}: {}", failure.as_deref().unwrap_or("no answer in time")))
            }
            HealAction::Operator(..) => Effect::Hit,
            HealAction::Release if !world.hold_hit(active.begun) => Effect::Nothing("no such frame was sent".into()),
            HealAction::Requests(fault) if fault.hits.get() == 0 => {
                Effect::Nothing("no request on which it can act was sent while it lasted".into())
            }
            HealAction::Release | HealAction::Requests(_) | HealAction::Stall => Effect::Hit,
        }
    }

    /// Starts a node that has exited. Restarts a broker that may have taken one of several log directories offline, since
    /// only a restart brings that directory back.
    fn resume_after_disk_fault(&self, kind: &FaultKind, node: Name, cause: EventId) {
        let run = &self.0.run;
        let may_lack_directory = matches!(kind, FaultKind::DiskError { .. } | FaultKind::FullDisk { .. })
            && !self.nodes().is_application(run, node)
            && self.0.components.cluster().is_some_and(|cluster| cluster.survives_disk_failure(&run.plan, node))
            && run.world.is_up(node)
            && self.0.judge.view(|view| self.cluster().is_recovering(view.state, node));
        if !may_lack_directory {
            return self.start_node(node, cause);
        }
        let injector = self.clone();
        run.world.spawn(async move { injector.restart(node, cause).await });
    }

    /// Requests a node's shutdown as an operator would, kills it after a timeout, and starts it again.
    async fn restart(&self, node: Name, cause: EventId) {
        const SHUTDOWN_TIMEOUT_MS: u64 = 10_000;
        const POLL_INTERVAL_MS: u64 = 100;
        let world = &self.0.run.world;
        if world.is_up(node) && self.request_shutdown(node, cause) {
            for _ in 0..SHUTDOWN_TIMEOUT_MS / POLL_INTERVAL_MS {
                if !world.is_up(node) {
                    break;
                }
                world.sleep(POLL_INTERVAL_MS * 1_000_000).await;
            }
        }
        world.kill(node, cause);
        self.start_node(node, cause);
    }

    /// Starts a node whose controlled shutdown may not have finished. A program has its `grace`, and any other process is killed.
    fn start_after_shutdown(&self, node: Name, cause: EventId) {
        if !self.is_in_grace(node) {
            self.0.run.world.kill(node, cause);
            return self.start_node(node, cause);
        }
        let injector = self.clone();
        self.0.run.world.spawn(async move {
            injector.wait_for_program(node).await;
            injector.start_node(node, cause);
        });
    }

    /// Whether the node's program still runs after SIGTERM.
    fn is_in_grace(&self, node: Name) -> bool {
        self.nodes().is_stopping(&self.0.run, node) && self.0.run.world.is_up(node)
    }

    /// Waits until a program that was sent SIGTERM has exited or been killed.
    async fn wait_for_program(&self, node: Name) {
        const POLL_INTERVAL_NS: u64 = 10_000_000;
        while self.is_in_grace(node) {
            self.0.run.world.sleep(POLL_INTERVAL_NS).await;
        }
    }

    /// Starts a node that is down, unless an active fault keeps it down or its program has done its work.
    fn start_node(&self, node: Name, cause: EventId) {
        let world = &self.0.run.world;
        if !self.is_held_down(node) && !world.is_up(node) && !self.nodes().is_done(&self.0.run, node) {
            world.start(node, cause);
        }
    }

    /// Whether an active fault keeps the node down.
    fn is_held_down(&self, node: Name) -> bool {
        self.0.active.borrow().values().any(|active| match &active.heal_action {
            HealAction::Start(nodes) => nodes.contains(&node),
            HealAction::Rolling(restart) => restart.down.borrow().contains(&node),
            _ => false,
        })
    }

    fn record_end(&self, fault_index: usize, fault: &Fault, begun: EventId, effect: Effect) -> EventId {
        let ended = self.0.run.world.emit(begun, EventKind::FaultEnded { fault: Name::new(&fault.id) });
        if let Effect::Nothing(reason) = &effect {
            self.record_no_effect(fault_index, fault, begun, reason.clone());
        }
        self.0.effects.borrow_mut()[fault_index] = effect;
        ended
    }

    fn record_no_effect(&self, fault_index: usize, fault: &Fault, cause: EventId, reason: String) {
        let kind = EventKind::FaultWithoutEffect { fault: Name::new(&fault.id), reason: Name::new(&reason) };
        self.0.run.world.emit(cause, kind);
        self.0.effects.borrow_mut()[fault_index] = Effect::Nothing(reason);
    }
}
