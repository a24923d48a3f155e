//! Keeps the state of a program's node that outlives its processes, and stops and restarts them as an init system would.

use std::cell::{Cell, OnceCell, RefCell};
use std::rc::Rc;

use harness::context::{RunContext, RunState};
use host::{Host, Notify};
use images::Container;
use plan::{Core, Plan, Program};
use processes::lines::FactPatterns;
use processes::{Exits, Failure, Folder, Repeats};
use trace::{EventId, EventKind, Name};
use tracer::{Exit, Input, ListeningPort, Stream};

use super::Programs;
use super::original::OriginalNode;
use crate::HasPrograms;

/// The part of the harness for which a node runs its program: a server, one of its clients, or an original broker. Such a program has no
/// placeholders left, and runs as an ordinary user unless it has a container.
pub trait Owner {
    /// Reads a piece of output. Returns true to keep it out of the log.
    fn take(&self, _stream: Stream, _bytes: &[u8]) -> bool {
        false
    }

    /// Reads a line of the log.
    fn on_line(&self, _host: &Host, _cause: EventId, _line: &str) {}

    /// Notes that the program's ports have changed.
    fn on_listening(&self, _host: &Host, _cause: EventId, _ports: &[ListeningPort]) {}

    /// The signal that stands for SIGTERM.
    fn stop_signal(&self) -> Input {
        Input::Terminate
    }

    /// Whether the program checks its own node, which `localhost` then always names.
    fn is_health_check(&self) -> bool {
        false
    }

    /// The owner as a node of an original broker, if it is one.
    fn as_original(&self) -> Option<&OriginalNode> {
        None
    }
}

pub struct Node {
    pub name: Name,
    pub program: Program,
    /// `None` for a program of this machine.
    pub container: Option<Container>,
    pub is_producer: bool,
    /// `None` for a service.
    pub owner: Option<Rc<dyn Owner>>,
    pub facts: FactPatterns,
    /// Counts the connections to `localhost`. Instances begin at different brokers.
    pub balancer_turn: Cell<usize>,
    /// Whether a process has tried to connect to another node, or has listened.
    pub has_used_network: Cell<bool>,
    /// Whether a process has sent a frame to a broker.
    pub has_reached_broker: Cell<bool>,
    /// Whether a process has listened on the program's `port`, at an address that other nodes reach.
    pub has_listened: Cell<bool>,
    /// Whether those that depend on the program may start.
    pub has_been_ready: Cell<bool>,
    /// The result of the latest health check that has failed.
    pub health_error: RefCell<String>,
    /// Whether all changes to the files become durable before the program's next step.
    pub needs_sync: Cell<bool>,
    /// The number of processes that have ended without a signal since one last got a delivery or a request.
    pub exits_without_input: Cell<u32>,
    /// The number of those exits that had another status than 0 while a fault was active.
    pub crashes_in_fault: Cell<u32>,
    /// The time at which the program was last started, in nanoseconds.
    pub launched_at: Cell<u64>,
    /// The connections and threads of the node's processes.
    pub growth: Cell<processes::Growth>,
    /// Notified when SIGTERM is sent.
    pub signalled: Notify,
    /// The paths that the program has opened for writing. Kept only while learning.
    pub written_files: RefCell<std::collections::BTreeSet<String>>,
    /// The latest process.
    host: RefCell<Option<Host>>,
    sigterm: Cell<Option<Sigterm>>,
    folder: OnceCell<Folder>,
    exits: RefCell<Exits>,
    repeats: RefCell<Repeats>,
    last_crash: Cell<Option<Crash>>,
    /// Whether a producer or a job has exited with status 0.
    has_finished: Cell<bool>,
}

#[derive(Clone, Copy)]
struct Sigterm {
    cause: EventId,
    /// The run's last event at the time. A process that started later is not meant.
    after: EventId,
}

#[derive(Clone, Copy)]
struct Crash {
    exit: Exit,
    event: EventId,
    launched_at: u64,
}

impl Node {
    pub fn new(name: Name, instance: usize, program: &Program, is_producer: bool) -> Node {
        Node {
            name,
            program: program.clone(),
            container: None,
            is_producer,
            owner: None,
            facts: FactPatterns::new(program),
            balancer_turn: Cell::new(instance),
            has_used_network: Cell::default(),
            has_reached_broker: Cell::default(),
            has_listened: Cell::default(),
            has_been_ready: Cell::default(),
            health_error: "no check has ended".to_owned().into(),
            needs_sync: Cell::default(),
            exits_without_input: Cell::default(),
            crashes_in_fault: Cell::default(),
            launched_at: Cell::default(),
            growth: Cell::default(),
            signalled: Notify::new(),
            written_files: RefCell::default(),
            host: RefCell::default(),
            sigterm: Cell::default(),
            folder: OnceCell::new(),
            exits: RefCell::default(),
            repeats: RefCell::default(),
            last_crash: Cell::default(),
            has_finished: Cell::default(),
        }
    }

    pub fn owned(name: Name, program: &Program, owner: Rc<dyn Owner>) -> Node {
        Node { owner: Some(owner), ..Node::new(name, 0, program, false) }
    }

    pub fn with_container(self, container: Option<Container>) -> Node {
        Node { container, ..self }
    }

    /// Replaces the placeholders in a text of the program.
    pub fn expand(&self, plan: &Plan, text: &str) -> String {
        if self.owner.is_some() { text.to_owned() } else { plan.expand(text, self.name.as_str()) }
    }

    pub fn original(&self) -> Option<&OriginalNode> {
        self.owner.as_ref()?.as_original()
    }

    /// Notes a new process, which listens on no port yet.
    pub fn on_started(&self, run: &RunContext, host: &Host) {
        self.host.replace(Some(host.clone()));
        run.directory().set_ports(self.name, Vec::new());
    }

    /// Records a warning of the node, whose process must be alive.
    pub fn warn(&self, run: &RunContext, cause: EventId, problem: &str, subject: &str) {
        if let Some(host) = self.host.borrow().as_ref() {
            run.programs().warn(host, cause, problem, subject);
        }
    }

    pub fn on_listening(&self, run: &RunContext, ports: &[ListeningPort]) {
        for port in ports.iter().filter(|it| it.is_reachable).map(|it| it.port) {
            self.has_used_network.set(true);
            self.has_listened.set(self.has_listened.get() || self.program.port == Some(port));
            run.state.inventory.borrow_mut().ports.insert((self.program.service.clone(), port));
            if self.program.port.is_none_or(|declared| declared == port) {
                self.note_start(run);
            }
        }
    }

    /// The working folder, which the first call creates.
    pub fn folder(&self, programs: &Programs) -> Result<&Folder, Failure> {
        if let Some(folder) = self.folder.get() {
            return Ok(folder);
        }
        let folder = programs.root().and_then(|root| match &self.container {
            Some(container) => container.add_folder(root, self.name.as_str(), &self.program),
            None => root.add_folder(self.name.as_str(), &self.program),
        });
        let mut folder = folder.map_err(|error| Failure::of_folder(&self.program, &error))?;
        if self.container.is_none() && self.original().is_none() {
            folder.fix_locations(&self.program).map_err(|error| Failure::of_folder(&self.program, &error))?;
        }
        folder.translate_files(&self.program);
        if let Some(cache) = programs.cache.get() {
            folder.overlay = folder.overlay.with_cache(cache.clone());
        }
        Ok(self.folder.get_or_init(|| folder))
    }

    /// The working folder, if the program has been started.
    pub fn created_folder(&self) -> Option<&Folder> {
        self.folder.get()
    }

    /// The node's monotonic clock in nanoseconds, or 0 before its first start.
    pub fn monotonic_ns(&self) -> u64 {
        self.host.borrow().as_ref().map_or(0, |host| host.now().as_nanos())
    }

    /// Whether the program has been started at any time.
    pub fn has_run(&self) -> bool {
        self.folder.get().is_some()
    }

    /// Whether the program must not be started again.
    pub fn is_done(&self, state: &RunState) -> bool {
        self.has_finished.get() || state.services_stopped.get() || self.is_producer && state.stop_producing.get()
    }

    fn is_meant_by(&self, sigterm: Sigterm) -> bool {
        self.host.borrow().as_ref().is_none_or(|host| host.started() <= sigterm.after)
    }

    /// The cause of the SIGTERM for the latest process, if it was sent one.
    pub fn sigterm(&self) -> Option<EventId> {
        self.sigterm.get().filter(|sigterm| self.is_meant_by(*sigterm)).map(|sigterm| sigterm.cause)
    }

    pub fn is_stopping(&self) -> bool {
        self.sigterm().is_some()
    }

    /// Sends SIGTERM to the running process, and SIGKILL after `grace`.
    pub fn terminate(self: &Rc<Self>, run: &RunContext, cause: EventId) {
        if !run.world.is_up(self.name) {
            return;
        }
        let sigterm = Sigterm { cause, after: run.world.last_event() };
        self.sigterm.set(Some(sigterm));
        self.signalled.notify_waiters();
        let (node, task_run) = (self.clone(), run.clone());
        // The timer belongs to the world, because the process may be paused.
        run.world.spawn(async move {
            let world = &task_run.world;
            world.sleep(node.program.grace.nanos()).await;
            if world.is_up(node.name) && node.is_meant_by(sigterm) {
                let warn = |host: Host| {
                    task_run.programs().warn(&host, cause, "killed-after-grace", &node.program.grace.to_string())
                };
                let host = node.host.borrow().clone().filter(|_| !world.is_paused(node.name));
                world.kill(node.name, host.map_or(cause, warn));
            }
        });
    }

    /// Schedules a restart, unless the program was sent SIGTERM, has finished, or is in a crash loop.
    pub fn on_exited(&self, run: &RunContext, host: &Host, exit: Exit, event: EventId) {
        let is_clean = exit == Exit::Status(0);
        if self.is_stopping() {
            return;
        }
        self.exits_without_input.update(|count| count + 1);
        let is_crash_in_fault = !is_clean && run.state.has_active_fault.get();
        self.crashes_in_fault.update(|count| if is_crash_in_fault { count + 1 } else { 0 });
        if is_clean && (self.is_producer || self.program.is_job) {
            self.has_been_ready.set(true);
            self.note_start(run);
            return self.has_finished.set(true);
        }
        let has_used_network = self.has_used_network.get();
        // A consumer may work in batches, and exit after each.
        if !is_clean || !has_used_network {
            self.last_crash.set(Some(Crash { exit, event, launched_at: self.launched_at.get() }));
            self.exits.borrow_mut().add(self.launched_at.get(), run.world.now_ns());
        }
        if self.exits.borrow().is_loop(has_used_network, run.state.has_had_faults.get()) {
            let circumstance = match run.plan.has_cluster() {
                _ if has_used_network => "before any fault",
                _ if self.program.port.is_some() => "without listening",
                _ if run.plan.service(&self.program.service).is_some() => "without connecting to another node",
                true => "without connecting to a broker",
                false => "without connecting to another node",
            };
            return self.report_crash_loop(run, circumstance);
        }
        run.state.report_failure(host);
    }

    /// Whether `restart_limit` keeps the program down while a fault is active.
    pub fn has_reached_restart_limit(&self, plan: &Plan) -> bool {
        plan.phases.restart_limit.is_some_and(|limit| self.crashes_in_fault.get() >= limit)
    }

    /// The time by which `restart_backoff` postpones the next start, in nanoseconds.
    pub fn backoff(&self, plan: &Plan) -> u64 {
        let (exits, usual) = (self.exits_without_input.get(), self.program.restart.nanos());
        plan.phases.restart_backoff.map_or(0, |limit| processes::restart_delay(exits, usual, limit.nanos()) - usual)
    }

    /// Ends the run if the program keeps printing this line's error. Only warns after a fault, whose healing may end the loop.
    pub fn on_line(&self, run: &RunContext, host: &Host, line: &str, cause: EventId) {
        let Some(error) = self.repeats.borrow_mut().add(line, run.world.now_ns()) else { return };
        match run.state.has_had_faults.get() || self.is_stopping() {
            true => _ = run.programs().warn(host, cause, "repeated-error", error),
            false => self.fail(run, cause, Failure::error_loop(self.name.as_str(), error)),
        }
    }

    /// Fails the run if the program still exits again and again, although all faults are healed.
    pub fn check_recovery(&self, run: &RunContext) {
        let RunContext { world, plan, .. } = run;
        let uptime = if world.is_up(self.name) { world.now_ns() - self.launched_at.get() } else { 0 };
        // Outside a live core, faults stay.
        let is_healed = plan.phases.core == Core::All;
        if is_healed
            && !self.is_stopping()
            && !self.has_finished.get()
            && self
                .exits
                .borrow()
                .has_not_recovered(plan.phases.settle_starts().nanos() + run.state.settle_delay_ns.get(), uptime)
        {
            self.report_crash_loop(run, "even after all faults were healed");
        }
    }

    fn report_crash_loop(&self, run: &RunContext, circumstance: &str) {
        let Crash { exit, event, launched_at } = self.last_crash.get().expect("a crash loop has a crash");
        let exits = format!("{} times {circumstance}, last with {exit}", self.exits.borrow().count());
        let failure = Failure::crash_loop(self.name.as_str(), &exits, launched_at, &run.programs().log.borrow());
        self.fail(run, event, failure);
    }

    /// Stops the program for good and lets the run go on, so that one run finds the problems of all services.
    fn give_up(&self, run: &RunContext, cause: EventId, message: String) {
        run.state.inventory.borrow_mut().problems.entry(self.program.service.clone()).or_insert(message);
        self.has_finished.set(true);
        let (world, name) = (run.world.clone(), self.name);
        run.world.spawn(async move { _ = world.kill(name, cause) });
    }

    /// Notes that the program has finished its start.
    fn note_start(&self, run: &RunContext) {
        run.state.inventory.borrow_mut().started.entry(self.program.service.clone()).or_insert(run.world.now_ns());
    }

    /// Ends the run, unless another failure has.
    pub fn fail(&self, run: &RunContext, cause: EventId, mut failure: Failure) {
        if run.state.abort.initialized() {
            return;
        }
        // A failure may end the command without a report.
        for text in failure.texts_mut() {
            *text = run.programs().masker().hide(std::mem::take(text));
        }
        if run.plan.learning.is_some() && self.owner.is_none() && !run.programs().needs_another_attempt() {
            return self.give_up(run, cause, failure.message());
        }
        let event = match &failure {
            Failure::Start(_) => cause,
            Failure::Run { problem, message, .. } => {
                let kind = EventKind::ProgramFailed { problem: Name::new(problem), message: message.as_str().into() };
                match self.host.borrow().as_ref().filter(|_| run.world.is_up(self.name)) {
                    Some(host) => host.emit(cause, kind),
                    None => run.world.emit(cause, kind),
                }
            }
        };
        crate::abort(run, self.name, event, failure);
    }
}
