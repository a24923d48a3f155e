//! Runs programs on Linux.

mod arch;
mod cache;
mod calls;
mod checkpoint;
mod clock;
mod credentials;
mod descriptors;
mod disk;
mod elf;
mod epoll;
mod executable;
mod filter;
mod initial_stack;
mod inject;
mod layout;
mod loader;
mod machine;
mod memory;
mod network;
mod overlay;
mod program;
mod random_instructions;
mod scheduler;
mod shared_fd;
mod slack;
mod spin;
mod stacks;
mod start;
mod sys;
mod thread;
mod vdso;
mod watchdog;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::ControlFlow;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::rc::Rc;

use rand_chacha::ChaCha8Rng;

pub use self::cache::Cache;
use self::calls::shared_memory::Segments;
use self::calls::unix_sockets::UnixSockets;
use self::clock::{SimulatedClock, UPTIME_NS};
use self::credentials::Identity;
use self::network::Network;
pub use self::overlay::Overlay;
pub use self::program::Program;
use self::spin::Spins;
use self::sys::core::Core;
use self::sys::wait::{Group, Stop};
use self::thread::{FIRST_ID, INIT_ID, Id, Process, Thread};
use self::watchdog::Watchdog;
use crate::{Action, Clock, ConnectionId, Error, Exit, Input, Next, Output, SocketReport, Step, Stream, Watcher};

/// A program whose processes exist. [`Program`] documents the methods.
pub struct LiveProgram {
    /// Declared before `group`, so that it has ended when the group's id becomes free.
    watchdog: Watchdog,
    group: Group,
    _core: Rc<Core>,
    clock: SimulatedClock,
    /// One vector, because each turn looks at all threads, and a JVM has over a hundred.
    threads: sorted::Map<Id, Thread>,
    processes: BTreeMap<Id, Process>,
    next_id: Id,
    /// The thread that had the latest turn.
    last_thread: Id,
    /// Chooses the next thread.
    schedule: ChaCha8Rng,
    spins: Spins,
    /// The source of the program's random bytes.
    random: ChaCha8Rng,
    /// Whether the processor's instructions for random numbers are replaced, because they cannot be hidden.
    replaces_random: bool,
    unseeded_files: Vec<PathBuf>,
    futex_waits: u64,
    segments: Segments,
    unix_sockets: UnixSockets,
    /// The other end of each socket of `socketpair`, by their inodes.
    socket_pairs: BTreeMap<u64, u64>,
    /// The tracer's end of each netlink socket, by the inode of the program's.
    netlink: BTreeMap<u64, OwnedFd>,
    identity: Identity,
    network: Network,
    overlay: Overlay,
    mount: Option<overlay::Mount>,
    /// The tracer's end of the socket for copies of descriptors.
    control: OwnedFd,
    /// The inodes of the pipes that stand for the output streams.
    streams: [(Stream, u64); 2],
    /// The reading ends of those pipes. Nothing is written to them, but without a reader they would report an error.
    stream_readers: [OwnedFd; 2],
    inputs: Vec<Input>,
    outputs: Vec<Output>,
    /// The descriptor of the sync that the latest call has completed, as a path below `/proc`.
    synced: Option<PathBuf>,
    /// The unknown calls and unreachable addresses that have been reported.
    reported: BTreeSet<String>,
    /// The paths that have been reported, and whether they were opened for writing.
    opened: BTreeSet<(PathBuf, bool)>,
    /// Set when the first process has ended.
    exit: Option<Exit>,
    unsignalled_child: Option<String>,
}

impl LiveProgram {
    pub fn input(&mut self, input: Input) {
        self.inputs.push(input);
    }

    pub fn connect_from(&mut self, host: &str, port: u16) -> Option<ConnectionId> {
        self.network.connect_from(host, port)
    }

    pub fn report_sockets(&mut self) -> SocketReport {
        SocketReport { threads: self.threads.len(), ..self.network.report() }
    }

    pub fn run(&mut self, clock: Clock, mut watcher: Option<Watcher<'_>>) -> Result<Step, Error> {
        let next = self.apply_inputs(clock).and_then(|()| self.run_threads(&mut watcher));
        self.watchdog.end_turn();
        if !matches!(next, Ok(Next::At(_) | Next::Input)) {
            if self.exit == Some(Exit::Signal(libc::SIGTERM)) {
                self.unsignalled_child = self.find_sigterm_handler();
            }
            self.exit.get_or_insert(Exit::Signal(libc::SIGKILL));
            self.threads.clear();
            self.group.kill();
            self.watchdog.take_verdict().map_or(Ok(()), Err)?;
        }
        let until_ns = (self.clock.now() - UPTIME_NS) as u64;
        Ok(Step { next: next?, until_ns, outputs: self.take_outputs() })
    }

    pub fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }

    pub fn take_unseeded_files(&mut self) -> Vec<PathBuf> {
        std::mem::take(&mut self.unseeded_files)
    }

    pub fn take_unsignalled_child(&mut self) -> Option<String> {
        self.unsignalled_child.take()
    }

    fn apply_inputs(&mut self, clock: Clock) -> io::Result<()> {
        if self.clock.set(clock) {
            // Deadlines on the wall clock have moved.
            self.threads.values_mut().for_each(Thread::retry);
        }
        if self.mount.is_some() {
            // The file server may have responded.
            self.retry_locks();
        }
        for input in std::mem::take(&mut self.inputs) {
            match input {
                Input::Terminate => self.signal_process(
                    self.first_id(),
                    self.identity.container().map_or(libc::SIGTERM, |it| it.stop_signal),
                )?,
                Input::Interrupt => self.signal_process(self.first_id(), libc::SIGINT)?,
                other => self.network.apply(other)?,
            }
        }
        Ok(())
    }

    /// Passes the actions of the latest call to the watcher, until it ends the step.
    fn report_actions(&mut self, watcher: &mut Option<Watcher<'_>>) -> ControlFlow<()> {
        let (synced, Some(watcher)) = (self.synced.take(), watcher) else { return ControlFlow::Continue(()) };
        while !self.outputs.is_empty() {
            watcher(Action::Output(self.outputs.remove(0)))?;
        }
        let name = synced.and_then(|link| {
            let slash = if link.is_dir() { "/" } else { "" };
            Some(format!("{}{slash}", link.read_link().ok()?.file_name()?.display()))
        });
        name.map_or(ControlFlow::Continue(()), |name| watcher(Action::Synced(name)))
    }

    fn first_id(&self) -> Id {
        if self.identity.container().is_some_and(|process| process.is_init) { INIT_ID } else { FIRST_ID }
    }

    fn thread(&mut self, id: Id) -> &mut Thread {
        self.threads.get_mut(&id).expect("the thread is alive")
    }

    fn process_of(&mut self, thread: Id) -> &mut Process {
        let id = self.thread(thread).process;
        self.processes.get_mut(&id).expect("a thread has a process")
    }

    /// Waits until a resumed thread stops or ends.
    fn wait(&mut self, id: Id) -> io::Result<Stop> {
        let Thread { tracee, process, .. } = *self.thread(id);
        self.group.wait(tracee, id == process)
    }

    /// Outputs `subject` unless it has been reported before.
    fn report_once(&mut self, output: fn(String) -> Output, subject: String) {
        if self.reported.insert(subject.clone()) {
            self.outputs.push(output(subject));
        }
    }

    fn report_opened(&mut self, path: PathBuf, for_writing: bool) {
        if self.opened.insert((path.clone(), for_writing)) {
            self.outputs.push(Output::Opened { path, for_writing });
        }
    }
}
