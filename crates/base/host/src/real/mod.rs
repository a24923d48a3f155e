//! Runs nodes on real sockets, files and clocks, each on its own thread with a current-thread tokio runtime. As in
//! simulation, a node's tasks interleave only at await points.

mod disk;
mod external;
mod gate;
mod limits;
mod links;
mod local;
mod net;
mod own_stream;
mod port;
mod recorder;
mod world;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, Waker};
use std::thread::JoinHandle;
use std::time::{Instant, SystemTime};

use tokio::sync::Notify;
use tokio::task::{AbortHandle, LocalSet};
use trace::{ConnectFailure, EventId, EventKind, Name, StopReason};

use crate::network::ListenerKind;
use crate::panic::{catch, catch_poll, install_hook};
use crate::{Address, Connection, Entropy, Framing, Host, LocalBoxFuture, NewTlsSession, Time};
use gate::ConnectionGate;
use links::Links;

pub use crate::sim::Latency;
pub(crate) use disk::{Disk, File};
pub use limits::Limits;
pub use links::{Link, LinkEffect, LinkFault, LinkSelector};
pub(crate) use net::{Listener, Receiver, Sender};
pub use own_stream::OwnStream;
pub use port::ReservedPort;
pub use recorder::SharedRecorder;
pub use world::{DiskView, ExternalFaults, RealWorld, WorldOptions, run};

/// Maps each node's port to the socket address on which it listens and to which others connect.
pub type Addresses = BTreeMap<Address, SocketAddr>;

/// The configuration of a node on real sockets and files.
#[derive(Clone)]
pub struct NodeOptions {
    /// The node's name, such as `broker-1`.
    pub name: Name,
    /// The number of earlier starts of this node.
    pub incarnation: u32,
    /// The data directory, which is the root of the node's disk. Created if missing.
    pub data: PathBuf,
    /// The socket addresses of all nodes. An unlisted host is resolved as an IP address or host name, and an unlisted
    /// port of this node is bound on loopback.
    pub addresses: Arc<Addresses>,
    /// Other addresses of the same sockets, such as those advertised to clients. These resolve without DNS.
    pub aliases: Arc<Addresses>,
    /// The recorder for the node's events. With `None`, nothing is recorded.
    pub recorder: Option<SharedRecorder>,
    /// The seed of the random streams. `None` takes a random seed from the operating system.
    pub seed: Option<u64>,
    /// The limits on incoming connections.
    pub limits: Limits,
}

/// The way in which a node's process ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NodeExit {
    /// The main function returned, or the process called [`Host::exit`].
    Exited,
    /// The node was stopped with [`Stopper::stop`].
    Stopped,
    /// A task panicked, with this message and source location.
    Panicked(String),
    /// The node failed to start, for this reason.
    Failed(String),
}

/// Controls a node from any thread: stops it as a crash would, pauses it, or sets its link faults.
#[derive(Clone, Debug, Default)]
pub struct Stopper(Arc<Signals>);

#[derive(Debug, Default)]
struct Signals {
    stop: Notify,
    paused: AtomicBool,
    /// The current faults of the node's links.
    links: Mutex<Vec<LinkFault>>,
    /// Notified when `paused` or `links` has changed.
    changed: Notify,
}

impl Stopper {
    /// Signals the node to stop, without waiting for it.
    pub fn stop(&self) {
        self.0.stop.notify_one();
    }

    /// Pauses or resumes the node's tasks.
    pub fn pause(&self, paused: bool) {
        self.0.paused.store(paused, Ordering::Relaxed);
        self.0.changed.notify_one();
    }

    /// Replaces all faults of the node's links with `faults`.
    pub fn set_link_faults(&self, faults: Vec<LinkFault>) {
        *self.0.links.lock().unwrap_or_else(PoisonError::into_inner) = faults;
        self.0.changed.notify_one();
    }
}

/// Runs a node on this thread until its process ends. `boot` is its main function.
pub fn run_node(options: NodeOptions, stopper: &Stopper, boot: impl FnOnce(Host) -> LocalBoxFuture<()>) -> NodeExit {
    install_hook();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let prepared = std::fs::create_dir_all(&options.data).and(runtime);
    let runtime = match prepared {
        Ok(runtime) => runtime,
        Err(error) => return NodeExit::Failed(format!("{}: {error}", options.data.display())),
    };
    let process = Process::start(options, None, EventId::ROOT);
    let tasks = LocalSet::new();
    let main = process.clone();
    tasks.block_on(&runtime, async {
        let host = Host::real(RealHost(process.clone()));
        let future = match catch(|| boot(host)) {
            Ok(future) => future,
            Err(message) => return process.on_panic(message),
        };
        process.spawn(Box::pin(async move {
            future.await;
            main.end(EventId::ROOT, StopReason::Exit, NodeExit::Exited);
        }));
        loop {
            tokio::select! {
                biased;
                () = process.ended.notified() => return,
                () = stopper.0.stop.notified() => {
                    process.end(EventId::ROOT, StopReason::Crash, NodeExit::Stopped);
                    return;
                }
                () = stopper.0.changed.notified() => {
                    let faults = stopper.0.links.lock().unwrap_or_else(PoisonError::into_inner).clone();
                    process.links.set(faults);
                    let paused = stopper.0.paused.load(Ordering::Relaxed);
                    if paused != process.paused.get() {
                        process.emit(EventId::ROOT, if paused { EventKind::NodePaused } else { EventKind::NodeResumed });
                        process.set_paused(paused);
                    }
                }
            }
        }
    });
    drop(tasks);
    process.result.take().unwrap_or(NodeExit::Exited)
}

/// A node that runs on its own thread.
pub struct NodeThread {
    /// Stops or pauses the node.
    pub stopper: Stopper,
    thread: JoinHandle<NodeExit>,
}

impl NodeThread {
    /// Spawns a thread that runs a node.
    ///
    /// # Errors
    /// If the operating system cannot create the thread.
    pub fn start(
        options: NodeOptions,
        boot: impl FnOnce(Host) -> LocalBoxFuture<()> + Send + 'static,
    ) -> io::Result<NodeThread> {
        let stopper = Stopper::default();
        let node_stopper = stopper.clone();
        let builder = std::thread::Builder::new().name(options.name.as_str().into());
        let thread = builder.spawn(move || run_node(options, &node_stopper, boot))?;
        Ok(NodeThread { stopper, thread })
    }

    /// Waits until the node has ended.
    pub fn join(self) -> NodeExit {
        self.thread.join().unwrap_or_else(|payload| NodeExit::Panicked(crate::panic::message(payload.as_ref())))
    }

    /// Returns whether the node has ended, without blocking.
    pub fn is_finished(&self) -> bool {
        self.thread.is_finished()
    }
}

/// One incarnation of a real node.
pub(crate) struct Process {
    options: NodeOptions,
    /// The node that listens on each socket address.
    names: BTreeMap<SocketAddr, Name>,
    seed: u64,
    /// The process's start. The monotonic clock reads one second at this instant, so that it never returns
    /// [`Time::ZERO`].
    start: Instant,
    started: Cell<EventId>,
    dead: Cell<bool>,
    ended: Notify,
    result: RefCell<Option<NodeExit>>,
    /// Set only for a node of a [`RealWorld`], which also needs `tasks` to stop the process from outside.
    gate: Option<Rc<ConnectionGate>>,
    /// The link faults of this node, or of its whole world.
    links: Rc<Links>,
    tasks: RefCell<Vec<AbortHandle>>,
    paused: Cell<bool>,
    /// The wakers of tasks that were woken while the process was paused.
    deferred_wakers: RefCell<Vec<Waker>>,
    /// Set if external clients must use TLS.
    tls: RefCell<Option<NewTlsSession>>,
    /// The reason why external clients are refused, if they are.
    external_refusal: Cell<Option<&'static str>>,
}

impl Process {
    fn start(options: NodeOptions, gate: Option<Rc<ConnectionGate>>, cause: EventId) -> Rc<Process> {
        let seed = options.seed.unwrap_or_else(|| RandomState::new().hash_one(0));
        let own_links = || Links::new(Entropy::new(seed, &["node", options.name.as_str(), "latency"]));
        let links = gate.as_ref().map_or_else(own_links, |gate| gate.links().clone());
        let names = options.addresses.iter().map(|(address, socket)| (*socket, address.host)).collect();
        let process = Rc::new(Process {
            names,
            seed,
            start: Instant::now(),
            started: Cell::new(EventId::ROOT),
            dead: Cell::new(false),
            ended: Notify::new(),
            result: RefCell::new(None),
            gate,
            links,
            tasks: RefCell::default(),
            paused: Cell::new(false),
            deferred_wakers: RefCell::default(),
            tls: RefCell::default(),
            external_refusal: Cell::new(None),
            options,
        });
        let incarnation = process.options.incarnation;
        process.started.set(process.emit(cause, EventKind::NodeStarted { incarnation }));
        process
    }

    fn name(&self) -> Name {
        self.options.name
    }

    fn is_dead(&self) -> bool {
        self.dead.get()
    }

    fn emit(&self, cause: EventId, kind: EventKind) -> EventId {
        if let Some(gate) = &self.gate {
            gate.event_recorded().notify_one();
        }
        match &self.options.recorder {
            Some(recorder) if !self.is_dead() => recorder.record(self.options.name, cause, kind),
            _ => cause,
        }
    }

    fn spawn(self: &Rc<Self>, future: LocalBoxFuture<()>) -> RealTask {
        if self.is_dead() {
            return RealTask(None);
        }
        let guarded = GuardedFuture { process: self.clone(), is_kernel_task: false, future: Some(future) };
        let task = tokio::task::spawn_local(guarded).abort_handle();
        if self.gate.is_some() {
            let mut tasks = self.tasks.borrow_mut();
            if tasks.len() == tasks.capacity() {
                tasks.retain(|task| !task.is_finished());
            }
            tasks.push(task.clone());
        }
        RealTask(Some(task))
    }

    /// Spawns a task that does the kernel's work. In a world, it keeps running while the process is paused or dead.
    fn spawn_kernel(self: &Rc<Self>, future: LocalBoxFuture<()>) {
        let is_kernel_task = self.gate.is_some();
        drop(tokio::task::spawn_local(GuardedFuture { process: self.clone(), is_kernel_task, future: Some(future) }));
    }

    /// Pauses or resumes the process's tasks.
    fn set_paused(&self, paused: bool) {
        self.paused.set(paused);
        if !paused {
            self.deferred_wakers.take().into_iter().for_each(Waker::wake);
        }
    }

    /// Ends the process. Returns its `NodeStopped` event, or `cause` if it had already ended.
    fn end(&self, cause: EventId, reason: StopReason, exit: NodeExit) -> EventId {
        let mut stopped = cause;
        if !self.is_dead() {
            stopped = self.emit(cause, EventKind::NodeStopped { reason });
            self.dead.set(true);
            self.result.replace(Some(exit));
            self.ended.notify_one();
            if let Some(gate) = &self.gate {
                gate.on_process_died(self);
                drop(self.deferred_wakers.take());
                self.tasks.take().iter().for_each(AbortHandle::abort);
            }
        }
        stopped
    }

    fn on_panic(&self, message: String) {
        let panic_event = self.emit(self.started.get(), EventKind::NodePanicked { message: Name::new(&message) });
        self.end(panic_event, StopReason::Panic, NodeExit::Panicked(message));
    }
}

/// Wraps a task's future, to record its panic and to stop polling it while the process is paused or dead.
struct GuardedFuture {
    process: Rc<Process>,
    /// Whether the task does the kernel's work, and so keeps running while the process is paused or dead.
    is_kernel_task: bool,
    future: Option<LocalBoxFuture<()>>,
}

impl Future for GuardedFuture {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let process = self.process.clone();
        let should_poll = self.is_kernel_task || !process.is_dead();
        if !self.is_kernel_task && process.paused.get() {
            process.deferred_wakers.borrow_mut().push(cx.waker().clone());
            return Poll::Pending;
        }
        let Some(future) = self.future.as_mut().filter(|_| should_poll) else {
            return Poll::Pending;
        };
        catch_poll(future.as_mut(), cx).unwrap_or_else(|message| {
            process.on_panic(message);
            Poll::Pending
        })
    }
}

impl Drop for GuardedFuture {
    fn drop(&mut self) {
        let future = self.future.take();
        if let Err(message) = catch(|| drop(future)) {
            self.process.on_panic(message);
        }
    }
}

/// The real implementation of [`crate::Task`].
pub(crate) struct RealTask(Option<AbortHandle>);

impl RealTask {
    pub fn cancel(&self) {
        if let Some(task) = &self.0 {
            task.abort();
        }
    }
}

/// The real implementation of [`Host`].
#[derive(Clone)]
pub(crate) struct RealHost(Rc<Process>);

impl RealHost {
    pub fn require_tls(&self, new_session: NewTlsSession) {
        self.0.tls.replace(Some(new_session));
    }

    pub fn refuse_external_clients(&self, reason: &'static str) {
        self.0.external_refusal.set(Some(reason));
    }

    pub fn name(&self) -> Name {
        self.0.options.name
    }

    pub fn incarnation(&self) -> u32 {
        self.0.options.incarnation
    }

    pub fn started(&self) -> EventId {
        self.0.started.get()
    }

    pub fn now(&self) -> Time {
        Time::from_millis(1000) + self.0.start.elapsed()
    }

    pub fn wall(&self) -> i64 {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
        since.map_or(0, |since| i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
    }

    pub fn spawn(&self, _: &'static str, future: LocalBoxFuture<()>) -> RealTask {
        self.0.spawn(future)
    }

    pub async fn sleep_until(&self, at: Time) {
        tokio::task::yield_now().await;
        tokio::time::sleep(at - self.now()).await;
        if self.0.is_dead() {
            std::future::pending().await
        }
    }

    pub fn exit(&self, cause: EventId) {
        self.0.end(cause, StopReason::Exit, NodeExit::Exited);
    }

    pub async fn listen(&self, port: u16, framing: Framing) -> io::Result<crate::Listener> {
        if self.0.is_dead() {
            return std::future::pending().await;
        }
        Ok(crate::Listener(ListenerKind::Real(Listener::bind(&self.0, port, framing).await?)))
    }

    pub async fn connect(&self, to: Address, framing: Framing, cause: EventId) -> Result<Connection, ConnectFailure> {
        if self.0.is_dead() {
            return std::future::pending().await;
        }
        net::connect(&self.0, to, framing, cause).await
    }

    pub fn disk(&self) -> crate::Disk {
        crate::Disk(crate::disk::DiskKind::Real(Disk::new(self.0.clone())))
    }

    pub fn entropy(&self, stream: &str) -> Entropy {
        let incarnation = self.0.options.incarnation.to_string();
        Entropy::new(self.0.seed, &["node", self.0.options.name.as_str(), &incarnation, stream])
    }

    pub fn is_mark_enabled(&self, _: &'static str) -> bool {
        false
    }

    pub fn traces_acceptance(&self) -> bool {
        true
    }

    pub fn traces_preconditions(&self) -> bool {
        false
    }

    pub fn buggify(&self, _: &'static str, _: EventId) -> bool {
        false
    }

    pub fn emit(&self, cause: EventId, kind: EventKind) -> EventId {
        self.0.emit(cause, kind)
    }

    pub fn wants_text(&self) -> bool {
        self.0.options.recorder.as_ref().is_some_and(SharedRecorder::wants_text)
    }
}
