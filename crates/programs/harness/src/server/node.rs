//! Runs the processes of one server, and knows whether the latest is ready.

use std::cell::{Cell, OnceCell, RefCell};
use std::rc::{Rc, Weak};
use std::time::Duration;

use harness::context::RunContext;
use host::{BoxFuture, Host, Time};
use plan::{InputError, Plan, Server, ServerReady};
use processes::{Failure, Folder, Severity, describe_obstacles};
use regex_lite::Regex;
use servers::presets::{self, Preset};
use servers::{InitialData, Transcript};
use trace::{EventId, EventKind, Name};
use tracer::{Input, ListeningPort};

use super::Prepared;
use super::client::Client;
use crate::node::{Node, Owner};
use crate::{HasPrograms, process, readiness};

/// The folder in which a server without a preset keeps the data of its `init`.
const PLAIN_DATA: &str = "data";
/// The interval at which the harness looks whether a server is ready or a client has finished, in nanoseconds.
const POLL_NS: u64 = 10_000_000;

pub struct ServerNode {
    pub server: Server,
    pub preset: Option<Box<dyn Preset>>,
    pub node: Rc<Node>,
    initial: Option<InitialData>,
    status: Rc<Status>,
    /// Whether an exit before the server is ready ends the run: at the start, and after all faults.
    must_become_ready: Cell<bool>,
}

enum Sign {
    Port(u16),
    Line(Regex),
    /// The line, while the server listens on the port. An entry script first runs the server for local clients only.
    LineAndPort(Regex, u16),
    Health,
}

struct Status {
    sign: Sign,
    stop_signal: Input,
    process: RefCell<Process>,
    node: OnceCell<Weak<Node>>,
}

/// The server's latest process.
#[derive(Default)]
struct Process {
    host: Option<Host>,
    is_ready: bool,
    is_listening: bool,
    /// The time of the latest line of [`Sign::LineAndPort`]. The ports of a step are known only after its lines.
    line_time: Option<Time>,
    transcript: Transcript,
}

impl Status {
    fn is_ready(&self) -> bool {
        self.process.borrow().is_ready
    }

    fn become_ready(&self, host: &Host, cause: EventId) {
        self.process.borrow_mut().is_ready = true;
        let node = self.node.get().and_then(Weak::upgrade).expect("the node is running");
        // Entry scripts do not sync the files of a first start, which a real server has had for long when it loses power.
        node.needs_sync.set(!node.has_been_ready.replace(true) && node.container.is_some());
        host.emit(cause, EventKind::ServerReady);
    }
}

impl Owner for Status {
    fn on_line(&self, host: &Host, cause: EventId, line: &str) {
        self.process.borrow_mut().transcript.add(line);
        if !self.is_ready()
            && matches!(&self.sign, Sign::Line(pattern) | Sign::LineAndPort(pattern, _) if pattern.is_match(line))
        {
            self.process.borrow_mut().line_time = Some(host.now());
            if matches!(self.sign, Sign::Line(_)) || self.process.borrow().is_listening {
                self.become_ready(host, cause);
            }
        }
    }

    fn on_listening(&self, host: &Host, cause: EventId, ports: &[ListeningPort]) {
        let (Sign::Port(port) | Sign::LineAndPort(_, port)) = self.sign else { return };
        let is_listening = ports.iter().any(|it| it.is_reachable && it.port == port);
        self.process.borrow_mut().is_listening = is_listening;
        let has_line = matches!(self.sign, Sign::Port(_)) || self.process.borrow().line_time == Some(host.now());
        if !self.is_ready() && is_listening && has_line {
            self.become_ready(host, cause);
        }
    }

    fn stop_signal(&self) -> Input {
        self.stop_signal.clone()
    }
}

impl ServerNode {
    pub fn new(
        plan: &Plan,
        server: &Server,
        Prepared { installation, initial, container, .. }: Prepared,
    ) -> ServerNode {
        let preset = server.preset.zip(installation).map(|(preset, it)| presets::new(preset, server.clone(), it));
        let regex = |pattern: &str| Regex::new(pattern).expect("a validated scenario has valid patterns");
        let sign = match (&server.ready, &preset) {
            _ if !server.program.health.is_empty() => Sign::Health,
            (Some(ServerReady::Port(port)), _) => Sign::Port(*port),
            (Some(ServerReady::Output(pattern)), _) => Sign::Line(regex(pattern)),
            (None, Some(preset)) if container.is_some() => Sign::LineAndPort(regex(preset.ready()), server.port),
            (None, Some(preset)) => Sign::Line(regex(preset.ready())),
            (None, None) => Sign::Port(server.port),
        };
        let stop_signal =
            preset.as_ref().filter(|_| container.is_none()).map_or(Input::Terminate, |preset| preset.stop_signal());
        let status = Rc::new(Status { sign, stop_signal, process: RefCell::default(), node: OnceCell::new() });
        let (mut program, expand) =
            (server.program.clone(), |text: &mut String| *text = plan.expand(text, &server.name));
        program.commands_mut().flatten().for_each(expand);
        program.env.values_mut().for_each(expand);
        if container.is_some() {
            program.command.extend(preset.iter().flat_map(|preset| preset.container_arguments()));
            program.env.extend(presets::container_variables(server));
        } else {
            program.command.extend(preset.iter().flat_map(|preset| preset.command()));
        }
        let node = Rc::new(Node::owned(Name::new(&server.name), &program, status.clone()).with_container(container));
        status.node.get_or_init(|| Rc::downgrade(&node));
        ServerNode { server: server.clone(), preset, node, initial, status, must_become_ready: Cell::default() }
    }

    /// The name of the folder that the initial data holds.
    pub fn data_folder(&self) -> &'static str {
        if self.preset.is_some() { presets::DATA } else { PLAIN_DATA }
    }

    pub fn add_to(self: &Rc<Self>, run: &RunContext) {
        let programs = run.programs();
        programs.nodes.borrow_mut().insert(self.node.name, self.node.clone());
        for (name, state) in self.initial.iter().flat_map(|initial| &initial.inputs) {
            programs.log.borrow_mut().add_input(&self.server.name, name.clone(), state.clone());
        }
        let (this, task_run) = (self.clone(), run.clone());
        run.world.add_node(self.node.name, move |host| {
            this.status.process.replace(Process { host: Some(host.clone()), ..Process::default() });
            let (this, run) = (this.clone(), task_run.clone());
            Box::pin(async move {
                if let Err(failure) = this.run_process(&host, &run).await {
                    this.node.fail(&run, run.world.last_event(), failure);
                }
            })
        });
    }

    async fn run_process(self: &Rc<Self>, host: &Host, run: &RunContext) -> Result<(), Failure> {
        self.node.on_started(run, host);
        while !readiness::may_start(run, &self.node) {
            host.sleep(Duration::from_nanos(POLL_NS)).await;
        }
        let is_first = !self.node.has_run();
        let folder = self.node.folder(run.programs())?;
        if is_first && self.node.container.is_none() {
            let created = self.create_data(host, run, folder).await;
            created.map_err(|error| {
                self.setup_failure(
                    "not-ready",
                    error.map_message(|message| format!("got no data folder: {message}")).into(),
                )
            })?;
        }
        if matches!(self.status.sign, Sign::Health) {
            let status = self.status.clone();
            readiness::spawn_health_checks(host, run, &self.node, move |host| {
                status.become_ready(host, host.started())
            });
        }
        let (exit, exited) =
            process::execute(host, run, &self.node, folder, None).await.map_err(|(_, failure)| failure)?;
        if self.must_become_ready.get() && !self.status.is_ready() {
            return Err(self.not_ready(run, &format!("it exited with {exit}")));
        }
        self.node.on_exited(run, host, exit, exited);
        host.exit(exited);
        Ok(())
    }

    async fn create_data(self: &Rc<Self>, host: &Host, run: &RunContext, folder: &Folder) -> Result<(), plan::Problem> {
        match (&self.initial, &self.preset) {
            (Some(InitialData { data, .. }), _) => (folder.overlay.import_image(data, self.data_folder()))
                .map_err(|error| format!("cannot copy {}: {error}", data.display()).into()),
            (None, Some(preset)) => preset.create(&Client::new(host.clone(), run.clone(), self.clone())).await,
            (None, None) => Ok(()),
        }
    }

    /// Starts the server if it is down. From now until it is ready, its exit ends the run.
    pub fn require_readiness(&self, run: &RunContext, cause: EventId) {
        self.must_become_ready.set(true);
        if !run.world.is_up(self.node.name) {
            self.status.process.borrow_mut().is_ready = false;
            run.world.start(self.node.name, cause);
        }
    }

    /// Waits until the server is ready. Otherwise the run ends, and this future with it.
    pub async fn wait_until_ready(&self, run: &RunContext, timeout: Duration) {
        for other in super::nodes(run).iter().filter(|it| self.node.program.depends_on.contains(&it.server.name)) {
            Box::pin(other.wait_until_ready(run, timeout)).await;
        }
        let deadline = run.world.now_ns() + timeout.as_nanos() as u64;
        while !self.status.is_ready() {
            if run.world.now_ns() >= deadline {
                let sign = match &self.status.sign {
                    Sign::Port(port) => format!("listen on port {port} of 0.0.0.0"),
                    Sign::Line(pattern) => format!("print a line that matches '{pattern}'"),
                    Sign::LineAndPort(pattern, port) => {
                        format!("listen on port {port} of 0.0.0.0 and print a line that matches '{pattern}'")
                    }
                    Sign::Health => format!("pass `health` ({})", self.node.health_error.borrow()),
                };
                let reason = format!("it did not {sign} within {} s", timeout.as_secs());
                return self.end_run(run, self.not_ready(run, &reason)).await;
            }
            run.world.sleep(POLL_NS).await;
        }
        self.must_become_ready.set(false);
    }

    fn not_ready(&self, run: &RunContext, reason: &str) -> Failure {
        let obstacles = describe_obstacles(&run.programs().log.borrow(), &self.server.name);
        let output = self.quote_output();
        match self.node.has_been_ready.get() {
            true => {
                let headline = format!("server `{}` did not recover: {reason}{obstacles}", self.server.name);
                Failure::violation("not-recovered", headline, &output)
            }
            false => self.failure("not-ready", Severity::Error, format!("did not start: {reason}{obstacles}{output}")),
        }
    }

    /// Quotes the errors and the last lines of the latest process, as a suffix for a sentence.
    pub fn quote_output(&self) -> String {
        self.status.process.borrow().transcript.quote()
    }

    /// `predicate` follows the server's name.
    pub fn failure(&self, problem: &'static str, severity: Severity, predicate: String) -> Failure {
        Failure::Run { problem, severity, message: format!("server `{}` {predicate}", self.server.name) }
    }

    /// A failure to create the server's data. The message of `error` follows the server's name.
    pub fn setup_failure(&self, problem: &'static str, error: InputError) -> Failure {
        match error.problem.help {
            Some(_) => Failure::Start(error.map_message(|message| format!("server `{}` {message}", self.server.name))),
            None => self.failure(problem, Severity::Error, error.problem.message),
        }
    }

    /// Fails the run, and never completes, so that nothing follows the failure.
    pub async fn end_run(&self, run: &RunContext, failure: Failure) {
        self.node.fail(run, run.world.last_event(), failure);
        std::future::pending().await
    }

    /// The access to the server's latest process.
    pub fn client(self: &Rc<Self>, run: &RunContext) -> Client {
        let host = self.status.process.borrow().host.clone().expect("the server has been started");
        Client::new(host, run.clone(), self.clone())
    }

    /// Runs `work` beside the server's process, on its node and in its folder.
    ///
    /// # Errors
    /// Those of `work`, and if the time is over or the server exits.
    pub async fn with_client<T: 'static>(
        self: &Rc<Self>,
        run: &RunContext,
        timeout: Duration,
        work: impl FnOnce(&Client) -> BoxFuture<'_, Result<T, InputError>> + 'static,
    ) -> Result<T, InputError> {
        let client = self.client(run);
        let host = client.host.clone();
        let result = Rc::new(Cell::new(None));
        let (task_host, task_result) = (host.clone(), result.clone());
        host.spawn("client", async move {
            let timed_out =
                |_| Err(format!("it did not end within {} s{}", timeout.as_secs(), client.exec.quote_output()).into());
            task_result.set(Some(task_host.timeout(timeout, work(&client)).await.unwrap_or_else(timed_out)));
        });
        loop {
            match result.take() {
                Some(result) => return result,
                None if run.world.is_up(self.node.name) => run.world.sleep(POLL_NS).await,
                None => return Err(format!("the server exited{}", self.quote_output()).into()),
            }
        }
    }

    /// Shuts the server down. Returns whether it has ended within its `grace`.
    pub async fn stop(&self, run: &RunContext, cause: EventId) -> bool {
        self.node.terminate(run, cause);
        run.wait_until_down(&[self.node.name], self.server.program.grace.nanos()).await;
        !run.world.is_up(self.node.name)
    }
}
