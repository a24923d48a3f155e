//! Runs the user's own programs as nodes, and the HTTP stubs that they call.
//!
//! A node's task drives a [`tracer::Program`] on the simulation's thread, so simulated time stands still while the program computes.
//! Each program is a component. All programs stop together, in the order of their nodes' names.

mod component;
mod declarations;
pub(crate) mod disk;
pub(crate) mod evidence;
mod exec;
mod launch;
mod listeners;
mod node;
pub mod original;
mod prepared;
mod process;
mod readiness;
mod refusals;
mod routes;
pub mod server;
pub mod steps;
pub(crate) mod stub;
mod tls;
mod unserved;

use std::cell::{Cell, OnceCell, RefCell};
use std::io;
use std::rc::Rc;

use host::Host;
use oracle::Finding;
use plan::Plan;
pub(crate) use processes::Failure;
pub use processes::{NodeOutput, OutputLine, ProgramLog, ProgramWarning, Root, path_state, remove_folders_and_exit};
use processes::{ORACLE, Severity, frames, lines};
use sorted::Map;
use tokio::sync::SetOnce;
use trace::{EventId, EventKind, Name};
pub use tracer::{Cache, CacheUsage};

pub use self::component::components;
pub(crate) use self::declarations::check_undeclared;
pub use self::declarations::{on_conflict, was_declared};
pub use self::launch::inherited as inherited_variables;
use self::node::Node;
pub use self::prepared::Prepared;
pub use self::refusals::Refusal;
pub use self::routes::connect;
pub(crate) use self::routes::is_listening;
use self::routes::{Directory, Route};
use crate::progress::Progress;
use crate::run_state::{RunContext, RunState};
use crate::user_services::UserServices;

/// The number of warnings that a node gets for one kind of problem.
const MAX_WARNINGS: usize = 20;
/// The length at which the subject of a warning is cut, in bytes.
const MAX_SUBJECT_BYTES: usize = 200;

/// The end of an address with the usual port of OpenWire.
const OPENWIRE_PORT: &str = ":61616";

/// The state of a run's programs.
#[derive(Default)]
pub(crate) struct Programs {
    nodes: RefCell<Map<Name, Rc<Node>>>,
    /// The containers of the services, by name.
    containers: RefCell<Map<String, images::Container>>,
    servers: server::Servers,
    pub originals: original::Originals,
    root: OnceCell<Root>,
    /// The tapes and checkpoints of earlier runs.
    cache: OnceCell<Cache>,
    pub progress: RefCell<Progress>,
    directory: OnceCell<Directory>,
    tls: tls::Server,
    pub disks: disk::Disks,
    pub steps: steps::Steps,
    pub secrets: plan::secrets::Secrets,
    /// The first failure, with its node and its event.
    failure: SetOnce<(Name, EventId, Failure)>,
    pub log: RefCell<ProgramLog>,
    /// Complete only if the plan has `learning`.
    pub inventory: RefCell<flows::inventory::Inventory>,
    /// The provisional queue whose declaration by a program has ended the run.
    pub conflicting_queue: RefCell<Option<String>>,
    /// Whether a fault has begun, which may explain why a program exits.
    pub has_had_faults: Cell<bool>,
    /// Whether a fault has begun and is not healed yet.
    pub has_active_fault: Cell<bool>,
}

impl Programs {
    fn node(&self, name: Name) -> Option<Rc<Node>> {
        self.nodes.borrow().get(&name).cloned()
    }

    /// Whether the node runs the program of a service or a server.
    pub fn has_node(&self, name: Name) -> bool {
        self.node(name).is_some() && !self.originals.contains(name)
    }

    /// Ends the run without a verdict, because of a mistake in the scenario. An earlier failure stays.
    pub fn reject_input(&self, node: Name, message: String) {
        _ = self.failure.set((node, EventId::ROOT, Failure::Start(message)));
    }

    fn all_nodes(&self) -> Vec<Rc<Node>> {
        self.nodes.borrow().values().cloned().collect()
    }

    fn root(&self) -> io::Result<&Root> {
        match self.root.get() {
            Some(root) => Ok(root),
            None => Root::create(&std::env::temp_dir()).map(|root| self.root.get_or_init(|| root)),
        }
    }

    fn directory(&self, run: &RunContext) -> &Directory {
        self.directory.get_or_init(|| Directory::new(&run.plan))
    }

    /// Notes that a node's program connects along this route.
    fn note_route(&self, run: &RunContext, node: &Node, route: &Route) {
        if route.listener.is_none() && node.owner.is_none() && self.originals.contains(route.first_node()) {
            self.originals.unobserved_ports.borrow_mut().insert(node.program.service.clone(), route.port());
        }
        let target = crate::service_rows::service_of(route.first_node());
        if target != node.program.service && run.plan.program(target).is_some() && run.plan.keeps_contents() {
            self.log.borrow_mut().indirect.insert(node.program.service.clone());
        }
    }

    /// Records a warning, unless the node has had it or too many like it. Returns its event or `cause`.
    fn warn(&self, host: &Host, cause: EventId, problem: &str, subject: &str) -> EventId {
        if self.originals.get(host.name()).is_some_and(|node| node.original.is_harmless(problem, subject)) {
            return cause;
        }
        let is_openwire = problem == "bad-protocol" && subject.starts_with(frames::OPENWIRE)
            || problem == "address-refused" && subject.ends_with(OPENWIRE_PORT);
        let problem = if is_openwire { "openwire" } else { problem };
        let (node, subject) =
            (host.name().to_string(), lines::truncate(&self.secrets.hide(subject.into()), MAX_SUBJECT_BYTES));
        let warnings = &mut self.log.borrow_mut().warnings;
        let mut similar = warnings.iter().filter(|it| it.node == node && it.problem == problem);
        if similar.clone().count() >= MAX_WARNINGS || similar.any(|it| it.subject == subject) {
            return cause;
        }
        let kind = EventKind::ProgramWarned { problem: Name::new(problem), subject: Name::new(&subject) };
        warnings.push(ProgramWarning::new(node, problem, subject));
        host.emit(cause, kind)
    }

    /// Waits until a program ends the run.
    pub async fn wait_for_failure(&self) {
        self.failure.wait().await;
    }

    pub fn has_failed(&self) -> bool {
        self.failure.initialized()
    }

    /// Whether the node's latest process is a program that was sent SIGTERM.
    pub fn is_stopping(&self, node: Name) -> bool {
        self.node(node).is_some_and(|node| node.is_stopping())
    }

    /// Whether the node has a program that must not be started again.
    pub fn is_done(&self, node: Name, state: &RunState) -> bool {
        self.node(node).is_some_and(|node| node.is_done(state))
    }
}

/// Refuses a plan whose programs cannot run on this machine or beside these user services.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn check_plan(plan: &Plan, user_services: &UserServices) -> Result<(), String> {
    if let Some(service) = user_services.services.keys().next().filter(|_| plan.original.is_selected()) {
        return Err(format!(
            "`{service}` is a Rust function, which cannot use an original broker\n\
             help: build `{service}` as a program and give it a `command`, or remove `original.release`"
        ));
    }
    let Some(program) = plan.all_programs().next() else { return Ok(()) };
    if let Some(service) = user_services.services.keys().next() {
        return Err(format!(
            "service `{}` has a `command`, and `{service}` is a Rust function; one run cannot have both\n\
             help: build `{service}` as a program and give it a `command` too, or remove the other's",
            program.service
        ));
    }
    match Failure::of_start(program, &tracer::Error::Unsupported) {
        Failure::Start(message) if !tracer::IS_SUPPORTED => Err(message),
        _ => Ok(()),
    }
}

/// Refuses a plan with programs or stubs for a run on real sockets.
///
/// # Errors
/// As [`check_plan`].
pub fn check_real_plan(plan: &Plan) -> Result<(), String> {
    let programs = plan.programs.iter().map(|program| format!("service `{}` has a `command`, which", program.service));
    let programs = programs.chain(plan.servers.iter().map(|server| format!("the server `{}`", server.name)));
    let programs = programs.chain(plan.original.release.iter().map(|release| format!("the original {release}")));
    let mut subjects = programs.chain(plan.stubs.iter().map(|stub| format!("the stub `{}`", stub.name)));
    subjects.next().map_or(Ok(()), |subject| {
        Err(format!(
            "{subject} runs only in simulated time, not on real sockets\n\
             help: use `odradek run`; or start a cluster with `odradek serve`, and the program yourself"
        ))
    })
}

/// Lets the programs of a run that has not begun use a cache.
pub fn use_cache(run: &RunContext, cache: Cache) {
    assert!(run.state.programs.cache.set(cache).is_ok(), "a run has one cache");
}

/// Warns of a frame that an observer cannot read. `frame` describes it.
pub fn on_unreadable(run: &RunContext, host: &Host, frame: &str, cause: EventId) {
    run.state.programs.warn(host, cause, "bad-protocol", &format!("{frame}, so oracles may miss its messages"));
}

/// Sends SIGTERM to a node's program, and SIGKILL after its `grace`. Returns false if the node has no program.
pub(crate) fn terminate(run: &RunContext, node: Name, cause: EventId) -> bool {
    run.state.programs.node(node).inspect(|node| node.terminate(run, cause)).is_some()
}

/// Sends SIGTERM to the programs that are producers.
pub(crate) fn stop_producers(run: &RunContext) {
    for node in run.state.programs.all_nodes().iter().filter(|node| node.is_producer) {
        node.check_recovery(run);
        node.terminate(run, EventId::ROOT);
    }
}

/// Stops all programs before the final read, unless one of them fails the run now.
pub(crate) async fn stop_all(run: &RunContext, cause: EventId) {
    // A server that is down explains why a service fails, so it is judged first. It stops after the final read.
    server::wait_until_ready(run, cause).await;
    let mut nodes = run.state.programs.all_nodes();
    nodes.retain(|node| node.owner.is_none());
    let Some(grace) = nodes.iter().map(|node| node.program.grace.nanos()).max() else { return };
    nodes.iter().filter(|node| !node.is_producer).for_each(|node| node.check_recovery(run));
    run.plan.programs.iter().for_each(|program| listeners::check_start(run, &program.service, cause));
    check_connections(run, &nodes, cause);
    if !run.state.programs.has_failed() {
        run.state.services_stopped.set(true);
        nodes.iter().for_each(|node| node.terminate(run, cause));
        let names: Vec<Name> = nodes.iter().map(|node| node.name).collect();
        run.wait_until_down(&names, grace.saturating_add(1)).await;
    }
}

/// Fails the run if a producer or consumer has never reached a broker, directly or through another program. Its
/// instances replace each other, so one that has is enough.
fn check_connections(run: &RunContext, nodes: &[Rc<Node>], cause: EventId) {
    let required = run.listeners.iter().find_map(|listener| Some((listener.required_address?, listener.port)));
    // Without inputs, a program may have no reason to connect.
    let Some(address) = required.filter(|_| run.plan.learning.is_none()) else { return };
    let works =
        |service: &str| nodes.iter().any(|node| node.program.service == service && node.has_reached_broker.get());
    let is_exempt = |service: &str| {
        run.plan.program(service).is_none()
            || run.plan.service(service).is_some()
            || run.plan.producers.iter().any(|it| it.name == service && it.topic.is_empty())
                && run.plan.keeps_contents()
            || run.state.programs.log.borrow().indirect.contains(service)
    };
    let is_idle = |service: &str| !works(service) && !is_exempt(service);
    if let Some(node) = nodes.iter().find(|node| node.has_run() && is_idle(&node.program.service)) {
        let (programs, service) = (&run.state.programs, &node.program.service);
        let failure = match programs.originals.unobserved_ports.borrow().get(service) {
            Some(port) => Failure::never_observed(service, *port, address.0),
            None => Failure::never_connected(service, node.name.as_str(), address, &programs.log.borrow()),
        };
        node.fail(run, cause, failure);
    }
}

/// The failure that has ended the run, and the violation that it is if it fails the run.
pub(crate) fn failure(run: &RunContext) -> (Option<Failure>, Option<Finding>) {
    let Some((node, event, failure)) = run.state.programs.failure.get().cloned() else { return (None, None) };
    let Failure::Run { problem, severity: Severity::Violation, message } = &failure else {
        return (Some(failure), None);
    };
    let finding = Finding {
        oracle: ORACLE,
        signature: format!("{ORACLE}/{problem}/{}", crate::service_rows::service_of(node)),
        summary: message.clone(),
        event,
        at: run.world.now_ns(),
        evidence: Vec::new(),
        partition: None,
    };
    (Some(failure), Some(finding))
}
