//! `odradek serve`: runs the simulator's nodes on real sockets and files until it is interrupted.

use std::io::Write;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use host::real::SharedRecorder;
use serve::control::Control;
use serve::{
    Cluster, ClusterSettings, DataDirectory, EventFormatter, Layout, LayoutOptions, Node, Options, Probe, Readiness,
    ServeError, TraceFile,
};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use trace::{Event, Mode, Name};

use super::control::{TOKEN_ENV, print_verdict};
use super::serve_scenario::serve_scenario;
use crate::Status;
use crate::arguments::Serve;
use crate::error::CliError;
use crate::worker::COMMIT;

/// How often events are logged and written to the trace.
const TICK: Duration = Duration::from_millis(100);
/// How long a node may take to shut down gracefully.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);
/// The shorter timeout before the cluster is ready, when a node may be waiting for peers that never start.
const EARLY_SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(3);
/// The delay before `serve` first reports why it is not ready. Each further report comes after twice the time.
const FIRST_REPORT_DELAY: Duration = Duration::from_secs(5);
/// The maximum number of lines in one report.
const MAX_REPORT_LINES: usize = 8;
/// The memory limit for interned names that clients choose, which are never freed.
const MAX_INTERNED_BYTES: usize = 256 << 20;
/// The exit status after SIGINT or SIGTERM.
pub(super) const INTERRUPTED: i32 = 130;

/// Starts the nodes and supervises them until Ctrl-C, SIGTERM or the exit of a node.
pub fn serve(arguments: &Serve) -> Result<Status, CliError> {
    arguments.trace.as_deref().map(TraceFile::check).transpose()?;
    if let Some(scenario) = &arguments.scenario {
        return serve_scenario(scenario, arguments);
    }
    let started = Instant::now();
    Name::set_memory_limit(MAX_INTERNED_BYTES);
    let layout_options = LayoutOptions {
        brokers: arguments.brokers,
        zookeepers: arguments.zookeepers,
        port: arguments.port,
        zookeeper_port: arguments.zookeeper_port,
        bind: arguments.bind,
        advertise: arguments.advertise.clone(),
    };
    let mut settings = Vec::new();
    for file in &arguments.properties {
        settings.extend(file.broker_settings(arguments)?);
    }
    settings.extend(arguments.set.iter().cloned());
    let settings = ClusterSettings::parse(arguments.brokers, &settings)?;
    let (layout, settings) = match arguments.controllers {
        0 => (Layout::new(&layout_options)?, settings),
        controller_count => (
            Layout::with_controllers(&layout_options, controller_count, arguments.controller_port)?,
            settings.with_controllers(),
        ),
    };
    let nodes = match &arguments.node {
        Some(name) => vec![layout.standalone_node(name)?],
        None => layout.nodes(),
    };
    layout.check(&nodes)?;
    let mode = if arguments.trace.is_some() { Mode::Full } else { Mode::None };
    let recorder = SharedRecorder::new(mode);
    let control = arguments
        .control
        .map(|address| Control::listen(address, std::env::var(TOKEN_ENV).ok(), nodes.clone(), recorder.clone()));
    let mut control = control.transpose()?;
    let data = DataDirectory::open(arguments.data.as_deref())?;
    for broker in data.claim(&layout, &nodes, &settings)? {
        errln!("note: {broker} is new; from now on this --data needs at least --brokers {}", arguments.brokers);
    }
    let trace = arguments.trace.as_deref().map(|path| TraceFile::create(path, COMMIT)).transpose()?;
    let mut logger =
        EventLogger { recorder: recorder.clone(), formatter: EventFormatter::default(), trace, events: Vec::new() };
    let options = Options { layout: layout.clone(), settings, data: data.path().to_owned(), recorder };
    let mut cluster = Cluster::new(options);
    let interrupts = interrupts()?;
    nodes.iter().try_for_each(|node| cluster.start(*node))?;
    let probe = Probe::start(&layout, &nodes);
    let (mut ready, mut healthy, mut next_report) = (false, true, FIRST_REPORT_DELAY);
    while healthy && matches!(interrupts.recv_timeout(TICK), Err(RecvTimeoutError::Timeout)) {
        logger.drain();
        if let Some(control) = &mut control {
            control.observe(&logger.events);
        }
        for ended in cluster.take_exited() {
            let error_text = ended.error_message();
            if error_text.is_none() && control.as_ref().is_some_and(|control| control.is_stopped_by_fault(ended.node)) {
                continue;
            }
            healthy = false;
            errln!("error: {}", error_text.unwrap_or_else(|| format!("{} ended", ended.node)));
        }
        if let Some(control) = &mut control
            && let Err(error) = control.poll(&mut cluster)
        {
            healthy = false;
            errln!("error: {error}");
        }
        if !healthy || ready {
            continue;
        }
        match probe.readiness() {
            Readiness::Ready { warnings } => {
                ready = true;
                print_limited("warning: ", &warnings);
                let at = control.as_ref().map(Control::address);
                if let Err(error) = print_ready(arguments, (&layout, at), &data, &nodes, started.elapsed()) {
                    errln!("warning: {error}");
                }
            }
            Readiness::Waiting(reasons) if started.elapsed() >= next_report => {
                next_report = started.elapsed() * 2;
                errln!("not ready after {} s; still waiting at {}", started.elapsed().as_secs(), layout.bootstrap());
                print_limited("  ", &reasons);
            }
            Readiness::Waiting(_) => {}
        }
    }
    drop(probe);
    errln!("stopping; press Ctrl-C again to end at once");
    let timeout = if ready { SHUTDOWN_TIMEOUT } else { EARLY_SHUTDOWN_TIMEOUT };
    for ended in cluster.shut_down(timeout, &mut || logger.drain()) {
        if let Some(error_text) = ended.error_message() {
            healthy = false;
            errln!("error: {error_text}");
        }
    }
    logger.finish();
    let verdict = control.map(|control| control.verdict());
    let status = verdict.map_or(Ok(Status::Good), |verdict| print_verdict(&verdict, arguments.json))?;
    Ok(if healthy { status } else { Status::Broken })
}

/// Prints the first lines to standard error, and the number of the others.
fn print_limited(prefix: &str, lines: &[String]) {
    for line in lines.iter().take(MAX_REPORT_LINES) {
        errln!("{prefix}{line}");
    }
    if lines.len() > MAX_REPORT_LINES {
        errln!("{prefix}and {} more", lines.len() - MAX_REPORT_LINES);
    }
}

/// Returns a channel that receives the first SIGINT or SIGTERM. A second signal exits the process at once.
fn interrupts() -> Result<Receiver<()>, CliError> {
    let signals = Signals::new([SIGINT, SIGTERM]);
    let mut signals = signals.map_err(|error| CliError::broken(format!("error: cannot wait for signals: {error}")))?;
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        for (count, _) in signals.forever().enumerate() {
            if count > 0 || sender.send(()).is_err() {
                std::process::exit(INTERRUPTED);
            }
        }
    });
    Ok(receiver)
}

/// Logs the nodes' events to standard error and writes them to the trace.
struct EventLogger {
    recorder: SharedRecorder,
    formatter: EventFormatter,
    trace: Option<TraceFile>,
    events: Vec<Event>,
}

impl EventLogger {
    fn drain(&mut self) {
        self.recorder.take_events(&mut self.events);
        for line in self.formatter.lines(&self.events) {
            errln!("{line}");
        }
        if let Some(trace) = &mut self.trace
            && let Err(error) = trace.write(&self.events)
        {
            errln!("error: the trace is truncated here: {error}");
            self.trace = None;
        }
    }

    fn finish(mut self) {
        self.drain();
        if let Some(Err(error)) = self.trace.map(TraceFile::finish) {
            errln!("error: {error}");
        }
    }
}

fn print_ready(
    arguments: &Serve,
    (layout, control): (&Layout, Option<SocketAddr>),
    data: &DataDirectory,
    nodes: &[Node],
    after: Duration,
) -> Result<(), CliError> {
    let (bootstrap, zookeeper) = (layout.bootstrap(), layout.zookeeper());
    let mut out = std::io::stdout().lock();
    if arguments.json {
        let nodes: Vec<String> = nodes.iter().map(Node::to_string).collect();
        let line = serde_json::json!({
            "type": "ready",
            "bootstrap": bootstrap,
            "zookeeper": zookeeper,
            "controllers": layout.bootstrap_controllers(),
            "control": control,
            "data": data.path(),
            "nodes": nodes,
        });
        writeln!(out, "{line}")?;
        return Ok(out.flush()?);
    }
    let data_note = if data.is_temporary() { " (removed at the end; --data DIR keeps it)" } else { "" };
    let first = bootstrap.split(',').next().unwrap_or_default();
    writeln!(out, "ready after {:.1} s: {}", after.as_secs_f64(), describe_nodes(nodes))?;
    writeln!(out, "bootstrap.servers  {bootstrap}")?;
    match arguments.controllers {
        0 => writeln!(out, "zookeeper.connect  {zookeeper}")?,
        _ => writeln!(out, "controllers        {}", layout.bootstrap_controllers())?,
    }
    writeln!(out, "data               {}{data_note}", data.path().display())?;
    if let Some(control) = control {
        writeln!(out, "control            {control}: odradek fault crash broker-1 --for 10s --control {control}")?;
    }
    writeln!(out, "look               kcat -b {first} -L")?;
    writeln!(out, "stop               Ctrl-C")?;
    Ok(out.flush()?)
}

fn describe_nodes(nodes: &[Node]) -> String {
    match nodes {
        [node] => format!("{node} serves"),
        _ => {
            let brokers = nodes.iter().filter(|node| matches!(node, Node::Broker(_))).count();
            let metadata_nodes = nodes.len() - brokers;
            match nodes.iter().any(|node| matches!(node, Node::Controller(_))) {
                true => format!("{brokers} brokers, {metadata_nodes} controllers"),
                false => format!("{brokers} brokers, {metadata_nodes} members of the ensemble"),
            }
        }
    }
}

impl From<ServeError> for CliError {
    fn from(error: ServeError) -> CliError {
        let message = format!("error: {error}");
        if matches!(error, ServeError::Thread { .. }) { CliError::broken(message) } else { CliError::input(message) }
    }
}
