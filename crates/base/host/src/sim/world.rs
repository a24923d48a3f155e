//! Controls a simulated world: its nodes, network, disks, clocks and event stream.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, EventRanges, EventSink, Name, Recorder, StopReason};

use super::clock::NodeClock;
use super::executor::{Executor, TaskHandle};
use super::heap::{Deadline, TimerHeap};
use super::node::{self, Node};
use super::task::TaskFuture;
use super::{ClockSetting, DiskFault, DiskView, Finished, HoldRule, Keep, Latency, WorldOptions};
use super::{disk, net};
use crate::panic::catch;
use crate::{Entropy, Host, LocalBoxFuture, Time};

/// The number of different task schedules that a reseed can select.
const RESEED_SKIPS: u64 = 1 << 14;

thread_local! {
    static CURRENT: RefCell<Option<Rc<Inner>>> = const { RefCell::new(None) };
}

/// Calls `f` with this thread's world, if there is one.
#[cfg(madsim)]
pub(super) fn current<T>(f: impl FnOnce(&Inner) -> T) -> Option<T> {
    CURRENT.with_borrow(|world| world.as_ref().map(|world| f(world)))
}

pub(super) fn enter(world: &Rc<Inner>) {
    CURRENT.set(Some(world.clone()));
}

pub(super) fn leave() {
    drop(CURRENT.take());
}

/// Passes a panic of a world task to the main task, which then ends the run.
#[derive(Default)]
pub(super) struct Failure {
    message: RefCell<Option<String>>,
    waker: RefCell<Option<Waker>>,
}

impl Failure {
    fn report(&self, message: String) {
        self.message.borrow_mut().get_or_insert(message);
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    pub fn set_waker(&self, waker: &Waker) {
        self.waker.replace(Some(waker.clone()));
    }

    pub fn take(&self) -> Option<String> {
        self.message.take()
    }
}

pub(super) struct Inner {
    pub options: WorldOptions,
    pub executor: Executor,
    pub heap: TimerHeap,
    pub recorder: RefCell<Recorder>,
    /// See [`crate::Host::is_first_to_trace`].
    pub traced_keys: RefCell<Set<String>>,
    /// See [`crate::Disk::shared_history`].
    pub shared_histories: disk::Histories,
    pub net: net::Net,
    pub shared_buffers: disk::SharedBuffers,
    pub failure: Failure,
    pub nodes: RefCell<Map<Name, Rc<Node>>>,
    /// The tasks that wait for the next event. `has_event_waiters` caches whether there are any.
    event_waiters: RefCell<Vec<Waker>>,
    has_event_waiters: Cell<bool>,
    /// The last event that those tasks have been notified of.
    last_notified_event: Cell<EventId>,
    /// See [`World::after_each_task`].
    task_watchers: RefCell<Vec<Box<dyn Fn() -> bool>>>,
    /// The number of events at the watchers' last call.
    watched_events: Cell<u64>,
    pending_spawns: RefCell<VecDeque<LocalBoxFuture<()>>>,
    tasks: RefCell<Vec<TaskHandle>>,
    finished: Cell<bool>,
    /// Set when no buggify mark may fire.
    buggify_disabled: Cell<bool>,
    name: Name,
}

impl Inner {
    pub fn new(options: WorldOptions, executor: Executor) -> Inner {
        Inner {
            heap: TimerHeap::new(&executor),
            executor,
            recorder: RefCell::new(Recorder::new(options.trace)),
            traced_keys: RefCell::default(),
            shared_histories: disk::Histories::default(),
            net: net::Net::new(&options),
            shared_buffers: disk::SharedBuffers::default(),
            failure: Failure::default(),
            nodes: RefCell::default(),
            event_waiters: RefCell::default(),
            has_event_waiters: Cell::new(false),
            last_notified_event: Cell::default(),
            task_watchers: RefCell::default(),
            watched_events: Cell::new(0),
            pending_spawns: RefCell::default(),
            tasks: RefCell::default(),
            finished: Cell::new(false),
            buggify_disabled: Cell::new(options.buggify.is_empty()),
            name: Name::new("world"),
            options,
        }
    }

    #[inline(never)]
    pub fn record(&self, node: Name, cause: EventId, kind: EventKind) -> EventId {
        self.record_with(node, cause, || kind)
    }

    #[inline(always)]
    pub fn record_with(&self, node: Name, cause: EventId, kind: impl FnOnce() -> EventKind) -> EventId {
        if self.finished.get() {
            return cause;
        }
        let id = self.recorder.borrow_mut().record_with(self.heap.run_time(), node, cause, kind);
        if self.has_event_waiters.get() {
            self.wake_event_waiters();
        }
        id
    }

    fn wake_event_waiters(&self) {
        self.has_event_waiters.set(false);
        while let Some(waker) = self.event_waiters.borrow_mut().pop() {
            waker.wake();
        }
    }

    /// Returns `Ready` if events were recorded since the last call. Otherwise the next event wakes the task.
    #[inline]
    fn poll_changed(&self, cx: &Context<'_>) -> Poll<()> {
        let last = EventId(self.recorder.borrow().count());
        if self.last_notified_event.replace(last) < last {
            return Poll::Ready(());
        }
        self.event_waiters.borrow_mut().push(cx.waker().clone());
        self.has_event_waiters.set(true);
        Poll::Pending
    }

    /// Calls the task watchers, if events have been recorded since their last call.
    #[inline]
    pub fn on_task_yielded(&self) {
        if self.task_watchers.borrow().is_empty() {
            return;
        }
        let count = self.recorder.borrow().count();
        if self.watched_events.replace(count) < count {
            let mut watchers = self.task_watchers.take();
            watchers.retain(|watcher| catch(watcher).map_err(|message| self.failure.report(message)) == Ok(true));
            self.task_watchers.borrow_mut().splice(..0, watchers);
        }
    }

    #[inline]
    pub fn is_mark_enabled(&self, mark: &str) -> bool {
        self.options.buggify.iter().any(|enabled_mark| enabled_mark.as_str() == mark)
            && self.buggify_disabled.get() == (mark == crate::DROP_RECORDS)
    }

    pub fn find(&self, name: Name) -> Option<Rc<Node>> {
        self.nodes.borrow().get(&name).cloned()
    }

    /// The process whose task madsim is polling.
    #[cfg(madsim)]
    pub fn running_process(&self) -> Option<Rc<node::Process>> {
        let id = matches!(self.executor, Executor::Madsim(_)).then(madsim::plugin::node)?;
        let nodes = self.nodes.borrow();
        let node = nodes.values().find(|node| node.id.get() == Some(id))?;
        node.process.borrow().clone()
    }

    pub fn node(&self, name: Name) -> Rc<Node> {
        self.find(name).unwrap_or_else(|| panic!("no node {name}"))
    }

    /// Starts the pending world tasks. This runs in the driver task, so madsim's current node is the main node,
    /// whichever task called `spawn`.
    #[inline]
    pub fn start_spawned(&self) {
        while let Some(future) = { self.pending_spawns.borrow_mut().pop_front() } {
            let mut tasks = self.tasks.borrow_mut();
            tasks.retain(|task| !task.is_finished());
            tasks.push(self.executor.spawn(TaskFuture::World(future)));
        }
    }

    /// Tears down the world, breaking the reference cycle from wakers to tasks to the world. The executor drops the
    /// futures of the killed and aborted tasks before it returns.
    pub fn end(&self) {
        self.finished.set(true);
        for node in self.nodes.take().values() {
            let process = node.process.borrow().clone();
            if let Some(process) = process {
                process.mark_dead();
                self.executor.kill(&process);
            }
            node.clear();
            node.disk.borrow().clear();
        }
        for task in self.tasks.take() {
            task.abort();
        }
        self.heap.clear();
        self.net.clear();
        drop(self.task_watchers.take());
        drop((self.pending_spawns.take(), self.event_waiters.take(), self.failure.waker.take()));
    }
}

/// Controls a run from outside its nodes: starts and stops them, injects faults, and sees every event. Cheap to clone.
#[derive(Clone)]
pub struct World(pub(super) Rc<Inner>);

impl World {
    /// Returns the simulated time since the start of the run, in nanoseconds. This is independent of the nodes' clocks.
    pub fn now_ns(&self) -> u64 {
        self.0.heap.run_time()
    }

    /// Waits for `ns` nanoseconds of simulated time.
    pub async fn sleep(&self, ns: u64) {
        self.sleep_until(self.now_ns().saturating_add(ns)).await;
    }

    /// Waits until `ns` nanoseconds after the start of the run.
    pub async fn sleep_until(&self, ns: u64) {
        Deadline::at_run_time(&self.0.heap, ns).await;
    }

    /// Spawns a task that belongs to the world, so it survives the death of any node. A panic in it ends the run.
    pub fn spawn(&self, future: impl Future<Output = ()> + 'static) {
        let world = self.0.clone();
        let mut future = Box::pin(future);
        let guarded = poll_fn(move |cx| match catch(|| future.as_mut().poll(cx)) {
            Ok(poll) => poll,
            Err(message) => {
                world.failure.report(message);
                Poll::Ready(())
            }
        });
        self.0.pending_spawns.borrow_mut().push_back(Box::pin(guarded));
        self.0.heap.wake_driver();
    }

    /// Adds a node without starting it. `boot` is the main function of its process, which exits when `boot` returns.
    ///
    /// # Panics
    /// If a node with that name already exists.
    pub fn add_node(&self, name: impl Into<Name>, boot: impl Fn(Host) -> LocalBoxFuture<()> + 'static) {
        let name = name.into();
        let options = &self.0.options;
        // Clocks start at different values, to expose code that compares them across nodes.
        let start = 1 + Entropy::new(options.seed, &["clock", name.as_str()]).below(1000);
        let clock = NodeClock::new(Time::from_millis(start * 1000), options.start_wall_ms);
        let disk = disk::SimDisk::new(&self.0, name, 0);
        let node = Rc::new(Node::new(name, Rc::new(boot), clock, disk));
        let previous = self.0.nodes.borrow_mut().insert(name, node);
        assert!(previous.is_none(), "duplicate node name {name}");
    }

    /// Starts a node, and returns its `NodeStarted` event.
    ///
    /// # Panics
    /// If the node is already up. Like every method that takes a node's name, also if the node is unknown.
    pub fn start(&self, name: impl Into<Name>, cause: EventId) -> EventId {
        node::start(&self.0, &self.0.node(name.into()), cause)
    }

    /// Kills a node's process. The page cache survives, and the kernel closes the connections. Returns the
    /// `NodeStopped` event, or `cause` if the node was down.
    pub fn kill(&self, name: impl Into<Name>, cause: EventId) -> EventId {
        let process = self.0.node(name.into()).process.borrow().clone();
        process.map_or(cause, |process| process.stop(cause, StopReason::Crash))
    }

    /// Cuts the power of a node's machine, whether or not its process is running. `keep` selects the unsynced data that
    /// survives. Connections vanish without FIN or RST, and the machine is unreachable until the node is started again.
    ///
    /// Returns the `NodeStopped` event, or `cause` if the node was down.
    pub fn power_loss(&self, name: impl Into<Name>, cause: EventId, keep: Keep) -> EventId {
        self.cut_power(name.into(), cause, keep, None)
    }

    /// Lets a machine without power respond to packets again, before its process starts.
    pub fn power_on(&self, name: impl Into<Name>) {
        self.0.node(name.into()).powered.set(true);
    }

    /// Like [`World::power_loss`], for a node whose files are not on the simulated disk. `lost` counts their losses.
    pub fn power_loss_with(&self, name: Name, cause: EventId, lost: EventKind) -> EventId {
        self.cut_power(name, cause, Keep::None, Some(lost))
    }

    fn cut_power(&self, name: Name, cause: EventId, keep: Keep, lost_elsewhere: Option<EventKind>) -> EventId {
        let node = self.0.node(name);
        let process = node.process.borrow().clone();
        let stopped = process.map_or(cause, |process| process.stop(cause, StopReason::PowerLoss));
        node.powered.set(false);
        net::on_machine_died(&self.0, &node, stopped);
        let lost = node.disk.borrow().power_loss(keep, self.now_ns());
        self.0.record(node.name, stopped, lost_elsewhere.unwrap_or(lost));
        stopped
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
        let node = self.0.node(name);
        let Some(process) = node.process.borrow().clone().filter(|_| node.paused.get() != pause) else {
            return cause;
        };
        node.paused.set(pause);
        if pause {
            self.0.executor.pause(&process);
            self.0.record(name, cause, EventKind::NodePaused)
        } else {
            let resumed = self.0.record(name, cause, EventKind::NodeResumed);
            self.0.executor.resume(&process);
            resumed
        }
    }

    /// Returns whether a node's process is running or paused.
    pub fn is_up(&self, name: impl Into<Name>) -> bool {
        self.0.node(name.into()).is_up()
    }

    /// Returns whether a node's process is paused.
    pub fn is_paused(&self, name: impl Into<Name>) -> bool {
        self.0.node(name.into()).paused.get()
    }

    /// Returns the names of all nodes, sorted.
    pub fn nodes(&self) -> Vec<Name> {
        self.0.nodes.borrow().keys().copied().collect()
    }

    /// Records an event of the world itself (node `world`).
    pub fn emit(&self, cause: EventId, kind: EventKind) -> EventId {
        self.0.record(self.0.name, cause, kind)
    }

    /// Records an event that was observed on a node, which need not be running.
    pub fn emit_for(&self, node: Name, cause: EventId, kind: EventKind) -> EventId {
        self.0.record(node, cause, kind)
    }

    /// Waits until events have been recorded since the last call returned.
    pub async fn changed(&self) {
        poll_fn(|cx| self.0.poll_changed(cx)).await;
    }

    /// Spawns a world task that calls `callback` whenever [`World::changed`] would return. Both share one cursor, so a
    /// world can have either one callback or one waiting task.
    pub fn follow(&self, callback: impl Fn() + 'static) {
        let world = self.0.clone();
        self.spawn(poll_fn(move |cx| {
            while world.poll_changed(cx).is_ready() {
                callback();
            }
            Poll::Pending
        }));
    }

    /// Calls `callback` whenever a node's task yields after new events, before any other task runs, until it returns false.
    /// The callback may stop or pause any node. It takes no time and does not change the order of tasks.
    pub fn after_each_task(&self, callback: impl Fn() -> bool + 'static) {
        self.0.task_watchers.borrow_mut().push(Box::new(callback));
    }

    /// Returns the id of the most recent event on any node.
    #[inline]
    pub fn last_event(&self) -> EventId {
        EventId(self.0.recorder.borrow().count())
    }

    /// Sends the kept events to `sink` while the run goes on, so that [`World::finish`] returns none.
    pub fn stream_events(&self, sink: EventSink) {
        self.0.recorder.borrow_mut().stream_to(sink);
    }

    /// Moves the events recorded since the last call into `into`, which is cleared first.
    pub fn take_events(&self, into: &mut Vec<Event>) {
        self.0.recorder.borrow_mut().take_fresh(into);
    }

    /// Like [`World::take_events`], but leaves the events after `last` for the next call.
    pub fn take_events_until(&self, last: EventId, into: &mut Vec<Event>) {
        self.0.recorder.borrow_mut().take_fresh_until(last, into);
    }

    /// Like [`World::take_events`], but groups the events of a batch into one range.
    pub fn take_ranges(&self, into: &mut EventRanges) {
        self.0.recorder.borrow_mut().take_ranges(into);
    }

    /// Like [`World::take_ranges`], but leaves the ranges that begin after `last` for the next call.
    pub fn take_ranges_until(&self, last: EventId, into: &mut EventRanges) {
        self.0.recorder.borrow_mut().take_ranges_until(last, into);
    }

    /// Stops all buggify marks from firing for the rest of the run, so that the cluster can recover undisturbed.
    pub fn disable_buggify(&self) {
        self.0.buggify_disabled.set(true);
    }

    /// Returns the random stream determined by the seed and the name `stream`.
    pub fn entropy(&self, stream: &str) -> Entropy {
        Entropy::new(self.0.options.seed, &["world", stream])
    }

    /// Makes all further randomness depend on `seed`: every named stream, and the order in which tasks run.
    pub fn reseed(&self, seed: u64) {
        crate::entropy::reseed(seed);
        // The executor's generator cannot be reseeded during a run, so change the schedule by skipping some of its
        // numbers.
        let skipped = self.entropy("reseed").below(RESEED_SKIPS);
        for _ in 0..=skipped {
            self.0.executor.random();
        }
    }

    /// Cuts directed links: nothing sent from the first node of a pair to the second arrives. A connection breaks if
    /// its data stays unacknowledged for 15 retransmissions, which take about 15 minutes.
    pub fn cut(&self, fault: EventId, links: &[(Name, Name)]) {
        self.0.net.add_fault(fault, links, net::LinkFault::Cut);
    }

    /// Refuses new connections over directed links, as a Service without a ready pod does.
    pub fn refuse(&self, fault: EventId, links: &[(Name, Name)]) {
        self.0.net.add_fault(fault, links, net::LinkFault::Refuses);
    }

    /// Lets the address of a node that is down vanish: packets to it get no answer, and its connections are not reset.
    pub fn remove_address(&self, name: Name, cause: EventId) {
        net::remove_address(&self.0, &self.0.node(name), cause);
    }

    /// Gives a node that is down another address, which DNS has from the time `published_at` on. Other processes use it once their
    /// [`WorldOptions::dns_ttls`] are over, except those of `proxied`, whose packets a proxy forwards to it at once.
    pub fn assign_address(&self, name: Name, published_at: u64, proxied: Vec<Name>) {
        let address = &self.0.node(name).address;
        address.current.update(|current| current + 1);
        address.stale_until.set(published_at);
        address.proxied.replace(proxied);
    }

    /// Empties all caches of names, and lets each vanished address respond with RST.
    pub fn forget_addresses(&self) {
        net::forget_addresses(&self.0);
    }

    /// Replaces the latency of directed links. If several faults overlap, the latest applies.
    pub fn slow(&self, fault: EventId, links: &[(Name, Name)], latency: Latency) {
        self.0.net.add_fault(fault, links, net::LinkFault::slow(latency));
    }

    /// Makes directed links lose frames, with a probability in parts per million. TCP retransmits them later. If
    /// several faults overlap, the highest probability applies.
    pub fn lossy(&self, fault: EventId, links: &[(Name, Name)], probability_ppm: u32) {
        self.0.net.add_fault(fault, links, net::LinkFault::Lossy(probability_ppm));
    }

    /// Limits the bandwidth of directed links. If several faults overlap, the lowest limit applies.
    pub fn limit_bandwidth(&self, fault: EventId, links: &[(Name, Name)], bytes_per_second: u64) {
        self.0.net.add_fault(fault, links, net::LinkFault::Bandwidth(bytes_per_second.max(1)));
    }

    /// Drops each connection over these links in silence, once it has carried nothing for `timeout_ns`. Healing does not restore it.
    pub fn drop_idle(&self, fault: EventId, links: &[(Name, Name)], timeout_ns: u64) {
        self.0.net.add_fault(fault, links, net::LinkFault::DropsIdle { since: self.0.heap.now(), timeout: timeout_ns });
    }

    /// Makes the network cards unlimited for the rest of the run.
    pub fn lift_card_limit(&self) {
        self.0.net.lift_card_limit(&self.0);
    }

    /// Returns the bytes sent from each node to each other since the last call. Empty without [`WorldOptions::card_bandwidth`].
    pub fn take_traffic(&self) -> Vec<((Name, Name), u64)> {
        self.0.net.take_traffic(self.0.heap.now()).into_iter().collect()
    }

    /// Removes every network and disk fault that was injected with the id `fault`.
    pub fn heal(&self, fault: EventId) {
        self.0.net.heal(&self.0, fault);
        self.release(fault);
        let disks: Vec<_> = self.0.nodes.borrow().values().map(|node| node.disk.borrow().clone()).collect();
        for disk in disks {
            disk.heal(&self.0, fault);
        }
    }

    /// Resets all connections between a node in `from` and a node in `to`, whichever side opened them. Returns their
    /// number.
    pub fn reset_connections(&self, fault: EventId, from: &[Name], to: &[Name]) -> usize {
        net::reset_connections(&self.0, fault, from, to)
    }

    /// Adds a rule that holds back a frame until [`World::release`] or [`World::heal`].
    pub fn hold(&self, fault: EventId, rule: HoldRule) {
        self.0.net.hold(fault, rule);
    }

    /// Releases the frames that a hold rule holds back, and removes the rule.
    pub fn release(&self, fault: EventId) {
        net::release(&self.0, fault);
    }

    /// Returns whether a hold rule has matched a frame.
    pub fn hold_hit(&self, fault: EventId) -> bool {
        self.0.net.hits(fault) > 0
    }

    /// Returns how many frames, connection attempts and acknowledgements a network fault has hit, even after it was
    /// healed.
    pub fn links_hit(&self, fault: EventId) -> u64 {
        self.0.net.hits(fault)
    }

    /// Injects a fault into a node's disk. [`World::heal`] removes it.
    pub fn disk_fault(&self, fault: EventId, node: impl Into<Name>, disk_fault: DiskFault) {
        let disk = self.0.node(node.into()).disk.borrow().clone();
        disk.add_fault(fault, disk_fault, self.0.heap.now());
    }

    /// Returns how many disk operations a disk fault has hit, even after it was healed.
    pub fn disk_hit(&self, fault: EventId, node: impl Into<Name>) -> u64 {
        self.0.node(node.into()).disk.borrow().hits(fault)
    }

    /// Replaces a node's disk with an empty one.
    ///
    /// # Panics
    /// If the node is up.
    pub fn replace_disk(&self, node: impl Into<Name>) {
        let node = self.0.node(node.into());
        assert!(!node.is_up(), "{} is up: its disk cannot be replaced", node.name);
        let generation = node.disk.borrow().generation() + 1;
        node.disk.replace(disk::SimDisk::new(&self.0, node.name, generation));
    }

    /// Returns a read-only view of a node's disk.
    pub fn disk(&self, node: impl Into<Name>) -> DiskView {
        DiskView::new(self.0.node(node.into()).disk.borrow().clone())
    }

    /// Sets the offset and the drift of a node's clock. Pending timers are not adjusted to the new drift.
    pub fn set_clock(&self, node: impl Into<Name>, setting: ClockSetting) {
        self.0.node(node.into()).clock.borrow_mut().set(self.0.heap.now(), setting);
    }

    /// Moves a node's wall clock forwards or backwards by `by_ns` nanoseconds.
    pub fn jump_clock(&self, node: impl Into<Name>, by_ns: i64) {
        self.0.node(node.into()).clock.borrow_mut().jump(by_ns);
    }

    /// Stops recording, and returns the kept events. The fingerprint covers all events, all disks, and the executor's
    /// next random number.
    pub fn finish(self) -> Finished {
        self.0.finished.set(true);
        let mut recorder = self.0.recorder.take();
        let mut hashes = disk::HashCache::default();
        for node in self.0.nodes.borrow().values() {
            recorder.fingerprint_mut().number(node.disk.borrow().hash(&mut hashes));
        }
        recorder.fingerprint_mut().number(self.0.executor.random());
        let (event_count, fingerprint) = (recorder.count(), recorder.fingerprint_mut().finish());
        Finished { events: recorder.into_kept(), event_count, fingerprint }
    }
}
