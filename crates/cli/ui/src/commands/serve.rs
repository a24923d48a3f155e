//! `odradek serve`: runs the simulator's nodes on real sockets and files until it is interrupted.

use std::io::Write;
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use host::real::SharedRecorder;
use runner::error::CliError;
use runner::{Status, build};
use serve::control::{Allow, Control, VerdictOptions};
use serve::{Certificates, Cluster, DataDirectory, EventFormatter, Node, PendingElections, Readiness, TraceFile};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use trace::{Event, Mode, Name};

use super::control::{TOKEN_ENV, print_verdict};
use super::serve_scenario::serve_scenario;
use crate::arguments::Serve;
use crate::brokers::Profile;
use crate::brokers::served::{ServedCluster, to_cli_error};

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
    arguments.trace.as_deref().map(TraceFile::check).transpose().map_err(to_cli_error)?;
    if let Some(scenario) = &arguments.scenario {
        return serve_scenario(scenario, arguments);
    }
    let started = Instant::now();
    Name::set_memory_limit(MAX_INTERNED_BYTES);
    let served = (Profile::of(arguments.system).configure_served)(arguments)?;
    let setup = &served.setup;
    let nodes = match &arguments.node {
        Some(name) => vec![setup.standalone_node(name).map_err(to_cli_error)?],
        None => setup.nodes(),
    };
    setup.check_ports(&nodes).map_err(to_cli_error)?;
    let mode = if arguments.trace.is_some() { Mode::Full } else { Mode::None };
    let recorder = SharedRecorder::new(mode);
    let token = std::env::var(TOKEN_ENV).ok();
    let allow = Allow::default().with(setup.system(), &arguments.allow);
    let allow = allow.map_err(|problem| CliError::input(format!("error: --allow: {problem}")))?;
    let options = VerdictOptions { allow, has_other_nodes: nodes.len() < setup.nodes().len() };
    let listen = |address| Control::listen(setup.system(), address, token, nodes.clone(), recorder.clone(), options);
    let control = arguments.control.map(listen);
    let mut control = control.transpose().map_err(to_cli_error)?;
    let data = DataDirectory::open(arguments.data.as_deref()).map_err(to_cli_error)?;
    for broker in setup.claim(&data, &nodes).map_err(to_cli_error)? {
        errln!("note: {broker} is new; from now on this --data needs at least --brokers {}", arguments.brokers());
    }
    let trace = arguments
        .trace
        .as_deref()
        .map(|path| TraceFile::create(path, build::commit()))
        .transpose()
        .map_err(to_cli_error)?;
    let formatter = EventFormatter::for_system(setup.system());
    let mut logger = EventLogger { recorder: recorder.clone(), formatter, trace, events: Vec::new() };
    let mut cluster = Cluster::with_setup(setup.clone(), data.path().to_owned(), recorder);
    let certificates = arguments.tls.then(|| cluster.require_tls()).transpose().map_err(to_cli_error)?;
    if certificates.as_ref().is_some_and(|it| it.is_replaced) {
        errln!("note: the host name has changed, so clients need the new certificate authority");
    }
    let interrupts = interrupts(arguments.stop_on_eof)?;
    nodes.iter().try_for_each(|node| cluster.start(*node)).map_err(to_cli_error)?;
    let probe = setup.probe(&nodes);
    let mut elections = PendingElections::default();
    let (mut ready, mut healthy, mut next_report) = (false, true, FIRST_REPORT_DELAY);
    while healthy && matches!(interrupts.recv_timeout(TICK), Err(RecvTimeoutError::Timeout)) {
        // Read first, so that all events that precede the probe's result are observed below.
        let probed = probe.readiness();
        logger.drain();
        if !ready && arguments.node.is_none() {
            elections.observe(&logger.events);
        }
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
        match elections.restrict(probed) {
            Readiness::Ready { warnings } => {
                ready = true;
                let brokers: Vec<Node> = nodes.iter().copied().filter(|it| matches!(it, Node::Broker(_))).collect();
                if let Err(problem) = arguments.topic.iter().try_for_each(|it| setup.create_topic(it, &brokers)) {
                    return Err(CliError::input(format!("error: --topic: {problem}")));
                }
                print_limited("warning: ", &warnings);
                let at = control.as_ref().map(Control::address);
                if let Err(error) =
                    print_ready(arguments, (&served, at), (&data, certificates.as_ref()), &nodes, started.elapsed())
                {
                    errln!("warning: {error}");
                }
            }
            Readiness::Waiting(reasons) if started.elapsed() >= next_report => {
                next_report = started.elapsed() * 2;
                errln!("not ready after {} s; still waiting at {}", started.elapsed().as_secs(), setup.bootstrap());
                print_limited("  ", &reasons);
            }
            Readiness::Waiting(_) => {}
        }
    }
    drop(probe);
    // The verdict also covers the events since the last tick.
    logger.drain();
    control.iter_mut().for_each(|control| control.observe(&logger.events));
    if arguments.stop_on_eof {
        for node in &nodes {
            cluster.kill(*node);
        }
    } else {
        errln!("stopping; press Ctrl-C again to end at once");
    }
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

/// Begins to catch SIGINT and SIGTERM.
pub(super) fn interrupt_signals() -> Result<Signals, CliError> {
    Signals::new([SIGINT, SIGTERM])
        .map_err(|error| CliError::broken(format!("error: cannot wait for signals: {error}")))
}

/// Returns a channel that receives the first SIGINT or SIGTERM, and with `on_eof` the end of standard input. A second
/// signal exits the process at once.
fn interrupts(on_eof: bool) -> Result<Receiver<()>, CliError> {
    let mut signals = interrupt_signals()?;
    let (sender, receiver) = channel();
    if on_eof {
        let sender = sender.clone();
        std::thread::spawn(move || {
            // A read error also means that the parent process is gone.
            let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
            let _ = sender.send(());
        });
    }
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
    (served, control): (&ServedCluster, Option<SocketAddr>),
    (data, certificates): (&DataDirectory, Option<&Certificates>),
    nodes: &[Node],
    after: Duration,
) -> Result<(), CliError> {
    let mut ready = (served.ready)();
    if let Some(Certificates { authority, truststore, truststore_password, .. }) = certificates {
        let (authority, truststore) = (authority.display().to_string(), truststore.display().to_string());
        ready.look = ready.look.map(|command| command.replace("{ca}", &runner::shell_quote(&authority)));
        ready.addresses.push(("ca", authority.clone()));
        ready.addresses.push(("truststore", format!("{truststore} (for Java; password {truststore_password})")));
        ready.fields.extend([("ca", authority.into()), ("truststore", truststore.into())]);
    }
    let mut out = std::io::stdout().lock();
    if arguments.json {
        let nodes: Vec<String> = nodes.iter().map(Node::to_string).collect();
        let mut line = serde_json::json!({
            "type": "ready",
            "bootstrap": served.setup.bootstrap(),
            "control": control,
            "data": data.path(),
            "nodes": nodes,
        });
        ready.fields.iter().for_each(|(name, value)| line[name] = value.clone());
        writeln!(out, "{line}")?;
        return Ok(out.flush()?);
    }
    let summary = if let [node] = nodes { format!("{node} serves") } else { ready.summary.clone() };
    writeln!(out, "ready after {:.1} s: {summary}", after.as_secs_f64())?;
    let data_note = if data.is_temporary() { " (removed at the end; --data DIR keeps it)" } else { "" };
    let example = |control| format!("{control}: odradek fault crash broker-1 --for 10s --control {control}");
    let mut lines = ready.addresses.clone();
    lines.push(("data", format!("{}{data_note}", data.path().display())));
    lines.extend(control.map(|control| ("control", example(control))));
    lines.extend(ready.look.clone().map(|command| ("look", command)));
    lines.push(("stop", "Ctrl-C".into()));
    for (label, value) in lines {
        writeln!(out, "{label:<18} {value}")?;
    }
    Ok(out.flush()?)
}
