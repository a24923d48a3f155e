//! Runs a world on real sockets, files and time, as the counterpart of [`sim::World`](crate::sim::World).
//!
//! One thread runs all nodes, so that they can share state with the world, such as the plan, as they do in simulation.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

use tokio::sync::Notify;
use tokio::task::LocalSet;
use trace::{Event, EventId, EventKind, EventSink, KeptEvents, Mode, Name, StopReason};

use super::gate::ConnectionGate;
use super::links::{LinkEffect, LinkFault, LinkSelector};
use super::{Addresses, Limits, NodeExit, NodeOptions, Process, RealHost, SharedRecorder};
use crate::panic::{catch, catch_poll, install_hook, message};
use crate::sim::{Finished, Keep, Latency, Panic};
use crate::{Address, Entropy, Entry, Host, LocalBoxFuture};

type Boot = dyn Fn(Host) -> LocalBoxFuture<()>;

/// The configuration of a real world.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WorldOptions {
    /// The seed of every named random stream. It has no influence on the operating system's timing.
    pub seed: u64,
    /// The trace mode, which decides how many events are kept.
    pub trace: Mode,
    /// The directory in which each node gets a data directory with its name.
    pub data: PathBuf,
}

/// Applies faults to nodes that run as external processes, which the world cannot pause or disconnect by itself.
pub trait ExternalFaults {
    /// Pauses or resumes a node's processes.
    fn set_paused(&self, node: Name, paused: bool);

    /// Blocks all traffic from the first node of each pair to the second, until the fault is healed.
    fn cut(&self, fault: EventId, links: &[(Name, Name)]);

    /// Undoes the cuts of `fault`.
    fn heal(&self, fault: EventId);

    /// Returns how many packets `fault` has blocked so far.
    fn hits(&self, fault: EventId) -> u64;

    /// Kills a node's processes without notifying their peers, and drops the unsynced data that `keep` does not keep.
    fn power_loss(&self, node: Name, _keep: Keep) {
        panic!("a power loss of {node} cannot be imitated");
    }

    /// Empties the disk of a node that is down.
    fn replace_disk(&self, node: Name) {
        panic!("the disk of {node} cannot be replaced");
    }
}

/// A machine, which outlives its processes.
struct Node {
    boot: Rc<Boot>,
    process: RefCell<Option<Rc<Process>>>,
    start_count: Cell<u32>,
}

impl Node {
    fn running(&self) -> Option<Rc<Process>> {
        self.process.borrow().clone().filter(|process| !process.is_dead())
    }
}

struct Inner {
    options: WorldOptions,
    start: Instant,
    recorder: SharedRecorder,
    gate: Rc<ConnectionGate>,
    nodes: RefCell<BTreeMap<Name, Rc<Node>>>,
    addresses: Arc<Addresses>,
    external: RefCell<Option<Rc<dyn ExternalFaults>>>,
    kept: RefCell<KeptEvents>,
    count: Cell<u64>,
    /// The message of the first panic in a world task.
    failure: RefCell<Option<String>>,
    failed: Notify,
    name: Name,
}

/// Controls a run on real sockets: starts and stops nodes, injects faults, and sees every event. Cheap to clone.
#[derive(Clone)]
pub struct RealWorld(Rc<Inner>);

/// Runs `main` in a new real world, and returns its output. All other tasks are dropped when `main` completes.
///
/// # Errors
/// If `main` or another world task panics, or the thread or the runtime cannot be created. A node's panic is recorded
/// as an event instead.
pub fn run<T: Send + 'static>(
    options: WorldOptions,
    main: impl FnOnce(RealWorld) -> LocalBoxFuture<T> + Send + 'static,
) -> Result<T, Panic> {
    install_hook();
    // Use a fresh OS thread, so that no thread-locals and no runtime are shared with the caller.
    let thread = std::thread::Builder::new().name("real-world".into()).spawn(move || run_in_thread(options, main));
    let thread = thread.map_err(|error| Panic { message: format!("cannot start a thread: {error}") })?;
    match thread.join() {
        Ok(result) => result.map_err(|message| Panic { message }),
        Err(payload) => Err(Panic { message: message(payload.as_ref()) }),
    }
}

fn run_in_thread<T: 'static>(
    options: WorldOptions,
    main: impl FnOnce(RealWorld) -> LocalBoxFuture<T> + 'static,
) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| format!("cannot start a runtime: {error}"))?;
    let world = RealWorld::new(options);
    let tasks = LocalSet::new();
    let result = tasks.block_on(&runtime, async {
        let main = catch(|| main(world.clone()))?;
        tokio::select! {
            biased;
            () = world.0.failed.notified() => Err(world.0.failure.take().unwrap_or_default()),
            result = catch_future(main) => result,
        }
    });
    world.end();
    drop(tasks);
    result
}

/// Awaits a future, and returns its panic as an error.
async fn catch_future<T>(mut future: LocalBoxFuture<T>) -> Result<T, String> {
    poll_fn(|cx| match catch_poll(future.as_mut(), cx) {
        Ok(poll) => poll.map(Ok),
        Err(message) => Poll::Ready(Err(message)),
    })
    .await
}

impl RealWorld {
    fn new(options: WorldOptions) -> RealWorld {
        // The recorder's mode only enables record texts. The world keeps the events itself.
        let start = Instant::now();
        RealWorld(Rc::new(Inner {
            recorder: SharedRecorder::new(if options.trace == Mode::Full { Mode::Full } else { Mode::None }),
            gate: ConnectionGate::new(Entropy::new(options.seed, &["world", "latency"])),
            start,
            nodes: RefCell::default(),
            addresses: Arc::default(),
            external: RefCell::default(),
            kept: RefCell::new(KeptEvents::new(options.trace)),
            count: Cell::new(0),
            failure: RefCell::default(),
            failed: Notify::new(),
            name: Name::new("world"),
            options,
        }))
    }

    /// Ends every process, so that dropping its tasks has no effect.
    fn end(&self) {
        for node in std::mem::take(&mut *self.0.nodes.borrow_mut()).into_values() {
            if let Some(process) = node.running() {
                process.end(EventId::ROOT, StopReason::Crash, NodeExit::Stopped);
            }
        }
    }

    fn node(&self, name: Name) -> Rc<Node> {
        self.0.nodes.borrow().get(&name).cloned().unwrap_or_else(|| panic!("no node {name}"))
    }

    /// Returns the real time since the start of the run, in nanoseconds.
    pub fn now_ns(&self) -> u64 {
        crate::clock::nanos(self.0.start.elapsed())
    }

    /// Waits for `ns` nanoseconds.
    pub async fn sleep(&self, ns: u64) {
        self.sleep_until(self.now_ns().saturating_add(ns)).await;
    }

    /// Waits until `ns` nanoseconds after the start of the run.
    pub async fn sleep_until(&self, ns: u64) {
        tokio::task::yield_now().await;
        tokio::time::sleep(Duration::from_nanos(ns.saturating_sub(self.now_ns()))).await;
    }

    /// Spawns a task that belongs to the world, so it survives the death of any node. A panic in it ends the run.
    pub fn spawn(&self, future: impl Future<Output = ()> + 'static) {
        let world = self.0.clone();
        drop(tokio::task::spawn_local(async move {
            if let Err(message) = catch_future(Box::pin(future)).await {
                world.failure.borrow_mut().get_or_insert(message);
                world.failed.notify_one();
            }
        }));
    }

    /// Adds a node without starting it. `boot` is the main function of its process, which exits when `boot` returns.
    ///
    /// # Panics
    /// If a node with that name already exists.
    pub fn add_node(&self, name: impl Into<Name>, boot: impl Fn(Host) -> LocalBoxFuture<()> + 'static) {
        let name = name.into();
        let node = Node { boot: Rc::new(boot), process: RefCell::new(None), start_count: Cell::new(0) };
        let previous = self.0.nodes.borrow_mut().insert(name, Rc::new(node));
        assert!(previous.is_none(), "duplicate node name {name}");
    }

    /// Sets the handler through which faults reach nodes that run as external processes.
    pub fn attach(&self, external: Rc<dyn ExternalFaults>) {
        self.0.external.replace(Some(external));
    }

    fn external(&self) -> Option<Rc<dyn ExternalFaults>> {
        self.0.external.borrow().clone()
    }

    /// Routes connections for `address` to `socket`, on which an external process listens, until that node's process
    /// ends.
    pub fn listen_external(&self, address: Address, socket: SocketAddr) {
        self.0.gate.listen_external(address, socket);
    }

    /// Returns a node's data directory.
    pub fn folder(&self, name: Name) -> PathBuf {
        self.0.options.data.join(name.as_str())
    }

    /// Starts a node, and returns its `NodeStarted` event.
    ///
    /// # Panics
    /// If the node is already up, or its data directory cannot be created. Like every method that takes a node's name,
    /// also if the node is unknown.
    pub fn start(&self, name: impl Into<Name>, cause: EventId) -> EventId {
        let name = name.into();
        let node = self.node(name);
        assert!(node.running().is_none(), "{name} is up already");
        let data = self.folder(name);
        std::fs::create_dir_all(&data).unwrap_or_else(|error| panic!("cannot create {}: {error}", data.display()));
        let options = NodeOptions {
            name,
            incarnation: node.start_count.replace(node.start_count.get() + 1),
            data,
            addresses: self.0.addresses.clone(),
            aliases: Arc::default(),
            recorder: Some(self.0.recorder.clone()),
            limits: Limits::default(),
            seed: Some(self.0.options.seed),
        };
        let process = Process::start(options, Some(self.0.gate.clone()), cause);
        node.process.replace(Some(process.clone()));
        let (main, boot, started) = (process.clone(), node.boot.clone(), process.started.get());
        process.spawn(Box::pin(async move {
            boot(Host::real(RealHost(main.clone()))).await;
            main.end(started, StopReason::Exit, NodeExit::Exited);
        }));
        started
    }

    /// Kills a node's process. Its files survive, and its connections are closed. Returns the `NodeStopped` event, or
    /// `cause` if the node was down.
    pub fn kill(&self, name: impl Into<Name>, cause: EventId) -> EventId {
        let process = self.node(name.into()).running();
        process.map_or(cause, |process| process.end(cause, StopReason::Crash, NodeExit::Stopped))
    }

    /// Imitates a power loss of a node that runs as an external process. Returns the `NodeStopped` event, or `cause` if
    /// the node was down.
    ///
    /// # Panics
    /// Unless an attached [`ExternalFaults`] supports this.
    pub fn power_loss(&self, name: impl Into<Name>, cause: EventId, keep: Keep) -> EventId {
        let name = name.into();
        self.external().expect("a real world cannot simulate a power loss").power_loss(name, keep);
        self.node(name).running().map_or(cause, |process| process.end(cause, StopReason::PowerLoss, NodeExit::Stopped))
    }

    /// Empties the disk of a node that is down and runs as an external process.
    ///
    /// # Panics
    /// Unless an attached [`ExternalFaults`] supports this.
    pub fn replace_disk(&self, name: impl Into<Name>) {
        self.external().expect("a real world cannot replace a disk").replace_disk(name.into());
    }

    /// Pauses a node's process while its kernel keeps receiving and acknowledging data. Does nothing if the node is
    /// down.
    pub fn pause(&self, name: impl Into<Name>, cause: EventId) -> EventId {
        self.set_paused(name.into(), cause, true)
    }

    /// Resumes a paused process. Does nothing if it is not paused.
    pub fn resume(&self, name: impl Into<Name>, cause: EventId) -> EventId {
        self.set_paused(name.into(), cause, false)
    }

    fn set_paused(&self, name: Name, cause: EventId, pause: bool) -> EventId {
        let Some(process) = self.node(name).running().filter(|process| process.paused.get() != pause) else {
            return cause;
        };
        let event = process.emit(cause, if pause { EventKind::NodePaused } else { EventKind::NodeResumed });
        process.set_paused(pause);
        if let Some(external) = self.external() {
            external.set_paused(name, pause);
        }
        event
    }

    /// Returns whether a node's process is running or paused.
    pub fn is_up(&self, name: impl Into<Name>) -> bool {
        self.node(name.into()).running().is_some()
    }

    /// Returns whether a node's process is paused.
    pub fn is_paused(&self, name: impl Into<Name>) -> bool {
        self.node(name.into()).running().is_some_and(|process| process.paused.get())
    }

    /// Returns the names of all nodes, sorted.
    pub fn nodes(&self) -> Vec<Name> {
        self.0.nodes.borrow().keys().copied().collect()
    }

    /// Records an event of the world itself (node `world`).
    pub fn emit(&self, cause: EventId, kind: EventKind) -> EventId {
        self.emit_for(self.0.name, cause, kind)
    }

    /// Records an event that was observed on a node that runs as an external process.
    pub fn emit_for(&self, node: Name, cause: EventId, kind: EventKind) -> EventId {
        let event = self.0.recorder.record(node, cause, kind);
        self.0.gate.event_recorded().notify_one();
        event
    }

    /// Waits until there may be events that [`RealWorld::take_events`] has not returned yet.
    pub async fn changed(&self) {
        self.0.gate.event_recorded().notified().await;
    }

    /// Returns the id of the most recent event on any node.
    pub fn last_event(&self) -> EventId {
        self.0.recorder.last()
    }

    /// Sends the kept events to `sink` while the run goes on, so that [`RealWorld::finish`] returns none.
    pub fn stream_events(&self, sink: EventSink) {
        self.0.kept.borrow_mut().stream_to(sink);
    }

    /// Moves the events recorded since the last call into `into`, which is cleared first.
    pub fn take_events(&self, into: &mut Vec<Event>) {
        self.0.recorder.take_events(into);
        self.0.count.set(self.0.count.get() + into.len() as u64);
        let mut kept = self.0.kept.borrow_mut();
        into.iter().for_each(|event| kept.push(event));
    }

    /// Returns the random stream determined by the seed and the name `stream`. It equals the stream in simulation.
    pub fn entropy(&self, stream: &str) -> Entropy {
        Entropy::new(self.0.options.seed, &["world", stream])
    }

    /// Cuts directed links: frames from the first node of a pair to the second wait until the fault is healed, and then
    /// arrive in order. A connection breaks if its data stays unacknowledged for 15 s.
    pub fn cut(&self, fault: EventId, links: &[(Name, Name)]) {
        let hit = LinkSelector::Links(links.iter().copied().collect());
        self.0.gate.links().add(LinkFault { fault, hit, harm: LinkEffect::Cut });
        if let Some(external) = self.external() {
            external.cut(fault, links);
        }
    }

    /// Adds a latency to directed links, on top of the operating system's. If several faults overlap, the latest
    /// applies.
    pub fn slow(&self, fault: EventId, links: &[(Name, Name)], latency: Latency) {
        let hit = LinkSelector::Links(links.iter().copied().collect());
        self.0.gate.links().add(LinkFault { fault, hit, harm: LinkEffect::Slow(latency) });
    }

    /// Removes every network fault that was injected with the id `fault`.
    pub fn heal(&self, fault: EventId) {
        self.0.gate.links().heal(fault);
        if let Some(external) = self.external() {
            external.heal(fault);
        }
    }

    /// Resets all connections between a node in `from` and a node in `to`, whichever side opened them. Returns their
    /// number.
    pub fn reset_connections(&self, fault: EventId, from: &[Name], to: &[Name]) -> usize {
        self.0.gate.reset(fault, from, to)
    }

    /// Returns how many frames, connection attempts and acknowledgements a network fault has hit, even after it was
    /// healed.
    pub fn links_hit(&self, fault: EventId) -> u64 {
        self.0.gate.links().hits(fault) + self.external().map_or(0, |external| external.hits(fault))
    }

    /// Returns a read-only view of a node's data directory.
    pub fn disk(&self, name: impl Into<Name>) -> DiskView {
        DiskView(self.folder(name.into()))
    }

    /// Returns the kept events. A real run has no fingerprint, so that field is 0.
    pub fn finish(self) -> Finished {
        self.take_events(&mut Vec::new());
        Finished { events: self.0.kept.take().finish(), event_count: self.0.count.get(), fingerprint: 0 }
    }
}

/// A read-only view of a node's files that bypasses the node's process, for the end-of-run checks.
pub struct DiskView(PathBuf);

impl DiskView {
    /// Lists the entries of a directory, sorted by name.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn list(&self, dir: &str) -> io::Result<Vec<Entry>> {
        super::disk::entries(&self.0.join(dir))
    }

    /// Reads a whole file.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        std::fs::read(self.0.join(path))
    }
}
