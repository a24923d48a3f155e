//! Runs one process of a program's node: lets the tracer run the program, and carries out its outputs.

mod at_steps;
mod boot;
mod encryption;
mod waiting;

use std::path::Path;
use std::rc::Rc;

use harness::context::{RunContext, SETUP_POLL_INTERVAL};
use host::{Framing, Host, Time};
use processes::lines::{self, LineBuffer};
use processes::{CloseKind, Connections, Failure, Folder, FoundLoop, OutputLine, ShortReads, Usage, describe_stack};
use sorted::Map;
use trace::{EventId, EventKind};
use tracer::{Clock, ConnectError, ConnectionId, Exit, Input, ListeningPort, Next, Output, Stream};

use self::at_steps::Interruption;
use self::boot::Boot;
use super::listeners::{Listeners, tcp_framing};
use super::node::Node;
use super::original::{self, LocalSockets, OriginalNode};
use super::routes::Route;
use super::steps::ProcessSteps;
use super::{Programs, launch, readiness, tls};
use crate::HasPrograms;

/// The simulated time for which a program counts as starting, in nanoseconds.
const START_NS: u64 = 2_000_000_000;

/// The main function of a program's node.
pub async fn run_process(host: Host, run: RunContext, node: Rc<Node>) {
    node.on_started(&run, &host);
    let backoff_ends = run.world.now_ns() + node.backoff(&run.plan);
    let is_due = || {
        let backs_off = run.state.has_active_fault.get()
            && (run.world.now_ns() < backoff_ends || node.has_reached_restart_limit(&run.plan));
        run.state.topics_ready.get().is_some()
            && run.world.now_ns() >= run.plan.start_of_programs().nanos()
            && !backs_off
    };
    while !(node.is_stopping() || (is_due() && readiness::may_start(&run, &node))) {
        host.sleep(SETUP_POLL_INTERVAL).await;
    }
    let grid = if run.state.has_had_faults.get() { run.plan.phases.restart_grid } else { None };
    let boot = grid.map(|grid| Boot::new(host.now().as_nanos(), grid.nanos()));
    if let Some(boot) = &boot {
        host.sleep_until(Time::from_nanos(boot.now())).await;
    }
    // The end of a fault may start a node that is not needed any more.
    if node.is_stopping() || node.is_done(&run.state) {
        return;
    }
    if node.program.health.is_empty() {
        node.has_been_ready.set(!node.program.is_job);
    } else if !node.has_been_ready.get() {
        let checked = node.clone();
        readiness::spawn_health_checks(&host, &run, &node, move |_| checked.has_been_ready.set(true));
    }
    let result = match node.folder(run.programs()) {
        Ok(folder) => execute(&host, &run, &node, folder, boot).await,
        Err(failure) => Err((host.started(), failure)),
    };
    match result {
        Ok((exit, exited)) => {
            node.on_exited(&run, &host, exit, exited);
            host.exit(exited);
        }
        Err((cause, failure)) => node.fail(&run, cause, failure),
    }
}

/// Runs the node's program until it exits, and returns the exit with its event, or a failure with its cause.
pub async fn execute(
    host: &Host,
    run: &RunContext,
    node: &Node,
    folder: &Folder,
    boot: Option<Boot>,
) -> Result<(Exit, EventId), (EventId, Failure)> {
    folder.overlay.set_recording(boot.is_some() || is_shared_by_runs(run));
    let program = launch::start(host, run, node, folder).map_err(|failure| (host.started(), failure))?;
    folder.overlay.set_device(run.programs().disks.device(run, node.name));
    let local = node.original().map(OriginalNode::local_sockets);
    let connections = match node.original() {
        Some(node) => {
            Connections::of_original(run.listeners.len(), node.original.clone().on_started(run, host), host.started())
        }
        None => {
            let observers = run.listeners.iter().map(|listener| listener.observer.as_ref().map(|new| new(run, host)));
            Connections::new(observers.collect(), host.started())
        }
    };
    let mut process = Process {
        host,
        run,
        node,
        folder,
        connections,
        short_reads: short_reads(host, run, node),
        sessions: Map::new(),
        has_used_tls: false,
        local,
        listeners: Listeners::default(),
        ports: Vec::new(),
        lines: Default::default(),
        steps: ProcessSteps::new(host, run, node),
        interruptions: Vec::new(),
        has_sigterm: false,
        boot,
    };
    node.launched_at.set(run.world.now_ns());
    let result = process.drive(program).await;
    process.finish_lines();
    if !process.has_sigterm {
        let open: Vec<ConnectionId> = process.sessions.keys().copied().collect();
        open.into_iter().for_each(|id| process.end_tls(id));
    }
    let cause = process.connections.cause();
    if let Err(error) = &result
        && !run.state.abort.initialized()
    {
        run.programs().found_loop.replace(FoundLoop::of(&node.program.service, error));
    }
    let exit =
        result.map_err(|error| (cause, Failure::of_step(node.name.as_str(), &error, &run.programs().log.borrow())))?;
    let (status, was_requested) = (trace::Name::new(&exit.to_string()), process.has_sigterm);
    // A client of a server has a name of its own on the server's node, which goes on without it.
    let is_main = node.name == host.name();
    let exited = if is_main { host.emit(cause, EventKind::ProgramExited { status, was_requested }) } else { cause };
    process.linger().await;
    Ok((exit, exited))
}

fn short_reads(host: &Host, run: &RunContext, node: &Node) -> Option<ShortReads> {
    if !run.plan.network.short_reads || node.owner.is_some() {
        return None;
    }
    let mut entropy = host.entropy("short-reads");
    Some(ShortReads::new(Box::new(move |bound| entropy.below(bound as u64) as usize)))
}

/// Records the host's paths that the latest step has used. An original is identified by its release instead.
pub fn record_inputs(programs: &Programs, node: &Node, folder: &Folder) {
    let (mut project, mut of_init) = (folder.project.borrow_mut(), programs.servers.inputs.borrow_mut());
    for (path, access) in folder.overlay.take_accesses().into_iter().filter(|_| node.original().is_none()) {
        if access == tracer::Access::Status && folder.is_hidden(&path) {
            programs.warn_of_hidden(node.name.as_str(), &folder.relative(&path).display().to_string());
        }
        let Some(input) = project.input(&path, access, of_init.is_some()) else {
            if project.is_to_installed(&path, access) {
                programs.log.borrow_mut().installed.add(path, access);
            }
            continue;
        };
        match &mut *of_init {
            Some(inputs) => inputs.push(input),
            None => programs.log.borrow_mut().add_input(&node.program.service, input.name, input.state),
        }
    }
}

/// Whether later runs are likely to repeat the current steps.
fn is_shared_by_runs(RunContext { world, plan, state, .. }: &RunContext) -> bool {
    let has_own_seed = plan.phases.warmups.is_some() && world.now_ns() >= plan.phases.chaos_starts().nanos();
    !has_own_seed && !state.has_had_faults.get()
}

struct Process<'a> {
    host: &'a Host,
    run: &'a RunContext,
    node: &'a Node,
    folder: &'a Folder,
    connections: Connections,
    /// `None` unless the process may get a frame in pieces.
    short_reads: Option<ShortReads>,
    /// The connections that have TLS.
    sessions: Map<ConnectionId, encryption::Session>,
    /// Whether the program has sent application data over TLS.
    has_used_tls: bool,
    /// `None` unless the process is an original broker's.
    local: Option<Rc<LocalSockets>>,
    listeners: Listeners,
    /// The program's ports when one was last opened or closed.
    ports: Vec<ListeningPort>,
    /// Standard output and standard error.
    lines: [LineBuffer; 2],
    steps: ProcessSteps<'a>,
    /// The faults at steps that fire when the tracer returns.
    interruptions: Vec<Interruption>,
    has_sigterm: bool,
    /// `None` unless the process is booting on the restart grid.
    boot: Option<Boot>,
}

impl Process<'_> {
    /// Runs the program until it exits.
    ///
    /// The outputs of a step take effect at its start, which is at most 1 ms early. The program's files have changed by then, so a
    /// kill before the end of the step would leave them ahead of its frames and facts.
    async fn drive(&mut self, mut program: tracer::Program) -> Result<Exit, tracer::Error> {
        let (mut offset_ms, mut has_inputs) = (None, true);
        while !self.is_inspected() {
            self.folder.overlay.set_recording(self.boot.is_some() || is_shared_by_runs(self.run));
            if has_inputs {
                self.pass_connections(&mut program);
                self.pass_inputs(&mut program).await;
            }
            let now = self.host.now();
            self.boot.take_if(|boot| boot.is_overtaken(now.as_nanos()));
            let wall_offset_ns = follow_offset(&mut offset_ms, self.host.wall() - now.as_millis() as i64);
            let clock = Clock { now_ns: self.boot.as_ref().map_or(now.as_nanos(), Boot::now), wall_offset_ns };
            let is_starting = self.run.world.now_ns() < self.node.launched_at.get() + START_NS;
            self.run.progress.set_starting(is_starting.then_some(self.node.name.as_str()));
            let step = match self.node.owner {
                Some(_) => program.run(clock),
                None => program.run_watched(clock, &mut |action| self.on_action(action)),
            };
            record_inputs(self.run.programs(), self.node, self.folder);
            let step = step.inspect_err(|_| self.apply_all(program.take_outputs()))?;
            self.interrupt().await;
            if self.is_inspected() {
                break;
            }
            self.apply_all(step.outputs);
            if let Some(node) = self.node.original() {
                let modified = self.folder.overlay.take_modified();
                node.original.on_step(self.run, self.host, &modified, self.connections.cause());
            }
            for file in program.take_unseeded_files() {
                self.warn("unseeded-random", file.display().to_string());
            }
            if let Some(child) = program.take_unsignalled_child() {
                self.warn("sigterm-not-forwarded", child);
            }
            let mut report = program.report_sockets();
            self.connections.update(&mut report);
            let usage = Usage { connections: self.connections.count(), threads: report.threads };
            let is_warmup = self.run.world.now_ns() < self.run.plan.phases.chaos_starts().nanos();
            self.node.growth.update(|growth| growth.with(usage, is_warmup));
            self.listen(report.listening);
            if self.node.needs_sync.take() {
                program.sync_files();
            }
            let deadline = match step.next {
                Next::Exited(exit) => return Ok(exit),
                Next::At(deadline) => Some(Time::from_nanos(deadline)),
                Next::Input => None,
            };
            let earliest = Time::from_nanos(step.until_ns);
            let next_piece = self.short_reads.as_ref().and_then(ShortReads::next_due_ns).map(Time::from_nanos);
            let deadline = deadline.into_iter().chain(next_piece.map(|due| due.max(earliest))).min();
            has_inputs = self.wait_for_step(earliest, deadline).await;
        }
        crate::inspection::take_stacks(self.run, self.node, program);
        std::future::pending().await
    }

    fn is_inspected(&self) -> bool {
        self.run.programs().inspector.is_due(self.node)
    }

    fn pass_connections(&mut self, program: &mut tracer::Program) {
        for (port, connection) in std::mem::take(&mut self.listeners.arrived) {
            if let Some(id) = program.connect_from(connection.peer.as_str(), port) {
                self.connections.add_accepted(id, connection, self.framing_of(port));
            }
        }
        self.local.iter().for_each(|local| local.pass_inputs(program, self.node.name.as_str()));
    }

    /// The framing of the connections that the program accepts on a port.
    fn framing_of(&self, port: u16) -> Framing {
        if self.local.is_some() { original::framing(self.run, self.node.name, port) } else { tcp_framing() }
    }

    /// Lets other nodes reach exactly these ports.
    fn listen(&mut self, ports: Vec<ListeningPort>) {
        let mut listeners = std::mem::take(&mut self.listeners);
        let opened = listeners.update(self.host, &ports, |port| self.framing_of(port));
        self.listeners = listeners;
        // The story of an original has its roles, and not its ports.
        for port in opened.into_iter().filter(|_| self.local.is_none()) {
            self.host.emit(self.connections.cause(), EventKind::ProgramListening { port });
        }
        let address = |it: &ListeningPort| (it.port, it.is_reachable);
        if !ports.iter().map(address).eq(self.ports.iter().map(address)) {
            self.node.on_listening(self.run, &ports);
            self.run.directory().set_ports(self.node.name, ports.clone());
            self.node.owner.iter().for_each(|owner| owner.on_listening(self.host, self.connections.cause(), &ports));
            self.ports = ports;
        }
    }

    fn apply_all(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            let output = self.decrypt(output);
            self.apply(output);
        }
    }

    /// Carries out an output that has been decrypted.
    fn apply(&mut self, output: Output) {
        let output = match &self.local {
            Some(local) => local.apply(output),
            None => Some(output),
        };
        let Some(output) = output else { return };
        if let (Some(boot), Output::Connect { .. } | Output::Wrote(..)) = (&mut self.boot, &output) {
            boot.on_request();
        }
        match output {
            Output::Printed(stream, bytes) if self.node.owner.as_ref().is_some_and(|it| it.take(stream, &bytes)) => {}
            Output::Printed(stream, bytes) => {
                for line in self.lines[stream as usize].push(&bytes) {
                    self.record_line(stream, line);
                }
            }
            Output::Connect { id, host, port } => self.connect(id, &host, port),
            Output::Wrote(id, bytes) => self.send(id, &bytes),
            Output::HalfClosed(id) => self.connections.end(id, CloseKind::HalfClose),
            Output::Closed(id) => {
                self.steps.on_closed(id);
                self.end_tls(id);
                self.connections.end(id, CloseKind::Close);
            }
            Output::Unreachable(address) => _ = self.warn("unreachable", address),
            Output::UnknownCall(name) => _ = self.warn("unknown-call", name),
            Output::NotRepeatable(stack) => _ = self.warn("not-repeatable", describe_stack(&stack)),
            Output::Opened { path, for_writing: true } => self.on_changed(&path),
            Output::Opened { .. } => {}
        }
    }

    fn connect(&mut self, id: ConnectionId, host: &str, port: u16) {
        let address = format!("{host}:{port}");
        let is_own = host == "localhost" && self.node.owner.as_ref().is_some_and(|owner| owner.is_health_check());
        let host = if is_own { self.host.name().as_str() } else { host };
        match Route::find(self.run, self.node.name, (host, port), &self.node.balancer_turn) {
            Some(route) => {
                if let Some(problem) = route.problem {
                    self.warn(problem, address.clone());
                }
                self.node.has_used_network.set(true);
                self.run.programs().note_route(self.run, self.node, &route);
                let listener = route.listener.filter(|_| self.local.is_none()).map(|index| &self.run.listeners[index]);
                if listener.is_some_and(|listener| tls::is_required(&self.run.plan, listener)) {
                    self.start_tls(id, address.clone());
                }
                let Route { framing, listener, .. } = route;
                let connecting = Box::pin(route.connect(self.host.clone(), self.connections.cause()));
                self.connections.connect(id, address, framing, listener, connecting);
            }
            None => {
                let (problem, subject) = super::unserved::refusal(&self.run.plan, host, port);
                let cause = self.warn(problem, subject);
                self.connections.add_input(Input::ConnectFailed(id, ConnectError::Refused), cause);
            }
        }
    }

    fn on_changed(&self, path: &Path) {
        if self.run.plan.learning.is_some() && self.node.written_files.borrow().len() < crate::files::MAX_WRITTEN_FILES
        {
            self.node.written_files.borrow_mut().insert(self.folder.relative(path).display().to_string());
        }
        if self.node.container.is_none() {
            self.run.programs().log.borrow_mut().installed.add_change(path);
        }
        if !self.folder.overlay.is_private(path) {
            if let Some((name, _)) = self.folder.project.borrow().find(path) {
                self.run.programs().log.borrow_mut().add_output(name.display().to_string());
            }
        } else if self.folder.is_old_temporary_file(path) {
            self.warn("old-temporary-file", path.display().to_string());
        }
    }

    fn warn(&self, problem: &str, subject: String) -> EventId {
        self.run.programs().warn(self.host, self.connections.cause(), problem, &self.folder.hide_path(subject))
    }

    fn finish_lines(&mut self) {
        for stream in [Stream::Stdout, Stream::Stderr] {
            if let Some(line) = self.lines[stream as usize].finish() {
                self.record_line(stream, line);
            }
        }
    }

    fn record_line(&self, stream: Stream, line: String) {
        let (line, is_stderr) = (self.folder.hide_path(line), stream == Stream::Stderr);
        if self.node.original().is_some_and(|node| node.original.read_status(self.host, &line)) {
            return;
        }
        // Facts come from the line itself, since an id that is changed would not match its message.
        let shown = self.run.programs().masker().hide(line.clone());
        let text = lines::recorded(&shown);
        let (at_ns, node) = (self.run.world.now_ns(), self.host.name().to_string());
        let is_kept =
            self.run.programs().log.borrow_mut().add_line(OutputLine::new(at_ns, node, is_stderr, text.clone()));
        let printed = match is_kept {
            true => {
                self.host.emit(self.connections.cause(), EventKind::ProgramPrinted { is_stderr, line: text.into() })
            }
            false => self.warn("output-omitted", "lines beyond the first 50,000 or 8 MiB".into()),
        };
        match &self.node.owner {
            // A server's password may be a word of the line with which it becomes ready.
            Some(owner) if owner.as_original().is_none() => owner.on_line(self.host, printed, &line),
            Some(owner) => owner.on_line(self.host, printed, &shown),
            None => self.node.on_line(self.run, self.host, &shown, printed),
        }
        for (what, id) in self.node.facts.find(&line) {
            self.host.emit(printed, EventKind::Did { what, id: id.into() });
        }
    }
}

/// Returns the wall clock's offset in nanoseconds. A reading is rounded to milliseconds, so only a larger change is a jump.
fn follow_offset(offset_ms: &mut Option<i64>, reading_ms: i64) -> i64 {
    let offset = offset_ms.filter(|offset| offset.abs_diff(reading_ms) <= 1).unwrap_or(reading_ms);
    offset_ms.insert(offset).saturating_mul(1_000_000)
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_wall_offset_follows_jumps_but_not_rounding() {
        let mut offset = None;
        let offsets =
            [500, 501, 500, 499, 5500, 5501, 500].map(|reading| super::follow_offset(&mut offset, reading) / 1_000_000);
        assert_eq!(offsets, [500, 500, 500, 500, 5500, 5500, 500]);
    }
}
