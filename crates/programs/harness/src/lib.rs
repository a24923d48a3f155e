//! Runs the user's own programs as nodes, with their servers, the stubs that they call, and the callers that call them.
//!
//! A node's task drives a [`tracer::Program`] on the simulation's thread, so simulated time stands still while the program computes.
//! Each program is a component. All programs stop together, in the order of their nodes' names.

mod all_programs;
mod caller;
mod component;
mod declarations;
mod disk;
mod exec;
mod files;
mod inspection;
mod launch;
mod listeners;
mod node;
pub mod original;
mod prepared;
mod process;
mod protocol_errors;
mod readiness;
mod refusals;
mod routes;
mod server;
mod steps;
mod stub;
mod tls;
mod unserved;
mod warnings;

use std::cell::{Cell, OnceCell, RefCell};
use std::io;
use std::rc::Rc;

use flows::inventory::Inventory;
use harness::conclude::{Abort, Recording};
use harness::context::{Processes, Refusal, RunContext};
use harness::services::user::UserServices;
use harness::topology::service_of;
use host::Host;
use plan::Plan;
use processes::{Failure, ProgramLog, ProgramWarning, Root, Severity, frames, lines};
use sorted::Map;
use trace::{EventId, EventKind, Name};
use tracer::Cache;

pub use processes::FoundLoop;

pub use self::component::components;
pub use self::declarations::{on_conflict, was_declared};
pub use self::launch::inherited as inherited_variables;
use self::node::Node;
pub use self::prepared::Prepared;
use self::routes::{Directory, Route};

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
    directory: OnceCell<Directory>,
    tls: OnceCell<::tls::SimulatedServer>,
    pub disks: disk::Disks,
    masker: OnceCell<plan::secrets::Masker>,
    pub log: RefCell<ProgramLog>,
    inspector: inspection::Inspector,
    /// The provisional queue whose declaration by a program has ended the run.
    pub conflicting_queue: RefCell<Option<String>>,
    /// The loop in which a program has spun, which has ended the run.
    found_loop: RefCell<Option<FoundLoop>>,
    /// The node whose failure has ended the run.
    failed_node: Cell<Option<Name>>,
    /// The first protocol error of each service that has made one.
    protocol_errors: RefCell<Vec<(judge::Finding, outcome::causes::Cause)>>,
    /// The number of refused requests, by stub, fact and status.
    refused_requests: RefCell<Map<(Name, Name, u16), u64>>,
}

/// Gives a run the state of its programs.
trait HasPrograms {
    fn programs(&self) -> &Programs;

    fn directory(&self) -> &Directory;
}

impl HasPrograms for RunContext {
    fn programs(&self) -> &Programs {
        self.state.shared()
    }

    fn directory(&self) -> &Directory {
        self.programs().directory.get_or_init(|| Directory::new(&self.plan))
    }
}

/// Gives the components of clusters access to the processes of this crate.
pub struct TracedProcesses;

impl Processes for TracedProcesses {
    fn warn_of_refusal(
        &self,
        run: &RunContext,
        host: &Host,
        refusal: Refusal,
        request: &str,
        cause: EventId,
    ) -> EventId {
        refusals::warn(run, host, refusal, request, cause)
    }

    fn files_in(&self, run: &RunContext, node: Name, directory: &str) -> Option<Vec<(String, u64)>> {
        self::original::files_in(run, node, directory)
    }
}

impl Programs {
    fn node(&self, name: Name) -> Option<Rc<Node>> {
        self.nodes.borrow().get(&name).cloned()
    }

    /// Whether the run must start again with another plan.
    fn needs_another_attempt(&self) -> bool {
        self.conflicting_queue.borrow().is_some() || self.found_loop.borrow().is_some()
    }

    fn masker(&self) -> &plan::secrets::Masker {
        self.masker.get().expect("`Prepared::install` has set the masker")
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

    /// Notes that a node's program connects along this route.
    fn note_route(&self, run: &RunContext, node: &Node, route: &Route) {
        if route.listener.is_none() && node.owner.is_none() && self.originals.contains(route.first_node()) {
            self.originals.unobserved_ports.borrow_mut().insert(node.program.service.clone(), route.port());
        }
        let target = service_of(route.first_node());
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
            (host.name().to_string(), lines::truncate(&self.masker().hide(subject.into()), MAX_SUBJECT_BYTES));
        let warnings = &mut self.log.borrow_mut().warnings;
        let mut similar = warnings.iter().filter(|it| it.node == node && it.problem == problem);
        if similar.clone().count() >= MAX_WARNINGS || similar.any(|it| it.subject == subject) {
            return cause;
        }
        let kind = EventKind::ProgramWarned { problem: Name::new(problem), subject: Name::new(&subject) };
        warnings.push(ProgramWarning::new(node, problem, subject));
        host.emit(cause, kind)
    }

    /// Warns that a node has looked up a path that it does not see. An event would make the fingerprint depend on whether the path exists.
    fn warn_of_hidden(&self, node: &str, path: &str) {
        let warning = ProgramWarning::new(node.to_owned(), "hidden-path", lines::truncate(path, MAX_SUBJECT_BYTES));
        let warnings = &mut self.log.borrow_mut().warnings;
        let similar = warnings.iter().filter(|it| it.node == node && it.problem == warning.problem);
        if similar.count() < MAX_WARNINGS && !warnings.contains(&warning) {
            warnings.push(warning);
        }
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
        failure @ Failure::Start(_) if !tracer::IS_SUPPORTED => Err(failure.message()),
        _ => Ok(()),
    }
}

/// Refuses a plan with programs or stubs for a run on real sockets.
///
/// # Errors
/// As [`check_plan`].
pub fn check_real_plan(plan: &Plan) -> Result<(), String> {
    let programs = plan.programs().map(|program| format!("service `{}` has a `command`, which", program.service));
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

/// Warns of a frame that an observer cannot read. `frame` describes it.
pub fn on_unreadable(run: &RunContext, host: &Host, frame: &str, cause: EventId) {
    run.programs().warn(host, cause, "bad-protocol", &format!("{frame}, so oracles may miss its messages"));
}

/// Ends the run because of a node's failure, which `event` shows. An earlier reason stays.
fn abort(run: &RunContext, node: Name, event: EventId, failure: Failure) {
    let abort = match failure {
        Failure::Start(error) => Abort::BadInput(error),
        Failure::Run { severity: Severity::Error, message, .. } => Abort::Error(message),
        Failure::Run { severity: Severity::Violation { headline }, problem, message } => {
            Abort::Violation { node, event, problem, headline, message }
        }
    };
    if run.state.abort.set(abort).is_ok() {
        run.programs().failed_node.set(Some(node));
    }
}

/// The results of a run that only its programs have.
pub struct ProgramResults {
    /// The output, warnings and files of the programs.
    pub log: ProgramLog,
    /// `None` unless the plan has `learning`. The failure that has ended the run is among its problems.
    pub inventory: Option<Inventory>,
    /// The subscriptions without a message, and the declared outputs without a write.
    pub unreached: Vec<flows::Unreached>,
    /// The provisional queue that a program declared differently. The run must be repeated without it.
    pub conflicting_queue: Option<String>,
    /// The loop in which a program has spun. The run must be repeated with it.
    pub found_loop: Option<FoundLoop>,
    /// `None` unless the run has reached the moment of an inspection.
    pub inspected: Option<stacks::Inspected>,
}

impl ProgramResults {
    /// Removes the results from a finished run.
    pub fn take(run @ RunContext { plan, state, .. }: &RunContext, recording: &Recording) -> ProgramResults {
        let (mut log, mut inventory) = (run.programs().log.take(), state.inventory.take());
        log.lacks_confirms = recording.unconfirmed_publishers().any(|service| plan.program(service).is_some());
        log.failed_node = run.programs().failed_node.get().map(|node| node.to_string());
        log.steps.clone_from(&recording.steps);
        log.peers =
            state.steps.peers.take().iter().map(|(service, peer)| (service.to_string(), peer.to_string())).collect();
        inventory.problems.extend(recording.abort.iter().map(|abort| (String::new(), abort.message())));
        let conflicting_queue = run.programs().conflicting_queue.take();
        let found_loop = run.programs().found_loop.take();
        let inspected = run.programs().inspector.result.take();
        let unreached = std::mem::take(&mut inventory.unreached);
        ProgramResults {
            log,
            inventory: plan.learning.map(|_| inventory),
            unreached,
            conflicting_queue,
            found_loop,
            inspected,
        }
    }
}
