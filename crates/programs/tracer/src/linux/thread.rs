//! Defines the tracer's state of a thread and of a process.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::OwnedFd;
use std::path::PathBuf;

use rustix::event::PollFlags;
use serde::{Deserialize, Serialize};

use super::arch::Registers;
use super::calls::durability::OpenFile;
use super::calls::signals::Origin;
use super::calls::timers::{SignalTimer, Timer};
use super::credentials::Credentials;
use super::descriptors::Descriptor;
use super::executable::Executable;
use super::overlay::Listed;
use super::shared_fd::SharedFd;
use super::slack::TimerSlack;
use super::sys::tracee::Tracee;
use crate::Exit;

/// The id that the program sees for a thread. A process has the id of its first thread.
pub type Id = i32;

/// The id of the first thread. It is above the kernel's limit, so a simulated id never names a real process.
pub const FIRST_ID: Id = 5_000_000;
/// The parent of the first process, and of each process whose own parent has ended. In a container it is the first process itself.
pub const INIT_ID: Id = 1;

#[derive(Serialize, Deserialize)]
pub struct Thread {
    #[serde(skip)]
    pub tracee: Tracee,
    pub process: Id,
    pub state: State,
    /// `None` if the program sees the real user.
    pub credentials: Option<Credentials>,
    /// The registers at the latest call.
    pub registers: Registers,
    /// Whether `registers` differ from those in the kernel.
    pub has_new_registers: bool,
    /// The progress of the latest call.
    pub attempt: Attempt,
    /// Whether a signal may be pending that ends a wait.
    pub may_have_signal: bool,
    /// The futex that the kernel clears when the thread ends, or 0.
    pub exit_futex: u64,
    /// The head of the list of the robust futexes that the thread holds, or 0.
    pub robust_list: u64,
    /// The number of calls that found nothing to do, since the thread last waited or wrote.
    pub empty_polls: u32,
    /// The number of calls that took time, since the thread last waited.
    pub calls_without_wait: u32,
    /// The number of turns that ended in a cycle of instructions or by force, since the thread last waited.
    pub spinning_turns: u32,
    /// Whether the latest turn ended between two instructions.
    pub is_spinning: bool,
    /// Whether the latest turn ended in a cycle.
    pub is_in_cycle: bool,
    /// The addresses in the thread's debug registers. A new or restored thread has none.
    #[serde(skip)]
    pub breakpoints: Vec<u64>,
    pub slack: TimerSlack,
    /// The data of the last event that `epoll_wait` returned when more were ready than it could return.
    pub last_epoll_data: u64,
}

/// The state of a thread that does not run.
#[derive(Serialize, Deserialize)]
pub enum State {
    /// The thread continues when it is resumed.
    Runnable,
    /// The thread has stopped at a call that is to be attempted at its next turn.
    AtCall,
    /// The thread's call cannot complete yet.
    Waiting(Wait),
    /// The thread sleeps in `vfork` until this process executes a program or ends.
    InVfork(Id),
    /// The thread gets no turn, because its stack is being listed.
    Held,
}

/// The progress of a call that may be attempted several times.
#[derive(Default, Serialize, Deserialize)]
pub struct Attempt {
    /// Whether the call has waited.
    pub is_retry: bool,
    /// The end of a relative timeout, on the monotonic clock.
    pub deadline: Option<i64>,
    /// The bytes that a blocking write, or a read with `MSG_WAITALL`, has moved.
    pub written: u64,
    /// The descriptor that `open` returns once its named pipe has a writer.
    pub pipe_reader: Option<i32>,
    /// The file that `execve` runs.
    #[serde(skip)]
    pub executable: Option<Executable>,
}

/// The conditions on which a waiting call is attempted again. Another attempt is harmless at any time.
#[derive(Default, Serialize, Deserialize)]
pub struct Wait {
    /// The time on the monotonic clock.
    pub deadline: Option<i64>,
    /// The tracer's copies of descriptors, with the events of interest.
    #[serde(with = "super::shared_fd::with_events")]
    pub descriptors: Vec<(SharedFd, PollFlags)>,
    pub futex: Option<FutexWait>,
    /// Whether the call waits for a file lock, a file server or the other end of a named pipe.
    pub is_for_lock: bool,
    /// The signal mask that the call sets while it waits.
    pub signal_mask: Option<u64>,
    /// Whether signals stay pending until the call returns, as in a wait for the disk.
    pub is_uninterruptible: bool,
}

impl Wait {
    pub fn until(deadline: Option<i64>) -> Wait {
        Wait { deadline, ..Wait::default() }
    }
}

#[derive(Serialize, Deserialize)]
pub struct FutexWait {
    pub address: u64,
    pub bitset: u32,
    /// Waiters are woken in the order of this number.
    pub sequence: u64,
}

impl Thread {
    /// Adopts a stopped thread.
    pub fn new(tracee: Tracee, process: Id) -> io::Result<Thread> {
        Ok(Thread {
            tracee,
            process,
            state: State::Runnable,
            credentials: None,
            registers: tracee.registers()?,
            has_new_registers: false,
            attempt: Attempt::default(),
            may_have_signal: false,
            exit_futex: 0,
            robust_list: 0,
            empty_polls: 0,
            calls_without_wait: 0,
            spinning_turns: 0,
            is_spinning: false,
            is_in_cycle: false,
            breakpoints: Vec::new(),
            slack: TimerSlack::default(),
            last_epoll_data: 0,
        })
    }

    /// Completes the thread's call with this result, in place of the kernel.
    pub fn complete(&mut self, result: i64) {
        self.registers.skip_call(result);
        (self.has_new_registers, self.state) = (true, State::Runnable);
    }

    /// Notes a write, which shows that the thread is not idle.
    pub fn on_write(&mut self) {
        self.empty_polls = 0;
        self.slack.on_write();
    }

    /// Makes a waiting thread attempt its call again.
    pub fn retry(&mut self) {
        if matches!(self.state, State::Waiting(_)) {
            self.state = State::AtCall;
        }
    }

    /// Passes changed registers to the kernel. Must precede resuming the thread.
    pub fn store_registers(&mut self) -> io::Result<()> {
        match std::mem::take(&mut self.has_new_registers) {
            true => self.tracee.set_registers(&self.registers),
            false => Ok(()),
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
pub struct Process {
    /// The first thread, whose real id is that of the process.
    #[serde(skip)]
    pub leader: Tracee,
    pub parent: Id,
    pub group: Id,
    pub session: Id,
    /// The soft and hard limits that have been set, by resource.
    pub limits: BTreeMap<u32, [u64; 2]>,
    /// Set when the process has ended. The entry stays until its parent has waited for it.
    pub exit: Option<Exit>,
    pub memory: AddressSpace,
    /// The descriptors that have been used in a stopped call.
    pub descriptors: BTreeMap<i32, Descriptor>,
    /// The descriptors that the disk's model has examined. `None` stands for a file outside the storage folder.
    pub open_files: BTreeMap<i32, Option<OpenFile>>,
    /// The listings of the private folders that are being read, by descriptor.
    pub listings: BTreeMap<i32, Vec<Listed>>,
    /// The descriptors of originals that were copied since the latest call, each with a handle of the copy.
    #[serde(skip)]
    pub outdated: Vec<(i32, OwnedFd)>,
    /// The timers of `timerfd_create`, by descriptor, with the tracer's copy.
    pub timer_descriptors: BTreeMap<i32, (Timer, SharedFd)>,
    /// The masks of `signalfd`, by descriptor, with the tracer's copy.
    pub signal_descriptors: BTreeMap<i32, (u64, SharedFd)>,
    /// The processes or groups that `F_SETOWN` has named, by descriptor. A group is negative.
    pub owners: BTreeMap<i32, Id>,
    /// The origins of the signals that the tracer has sent and that are pending, oldest first.
    pub signal_origins: Vec<(i32, Origin)>,
    /// The timers of `timer_create`, by id.
    pub signal_timers: BTreeMap<i32, SignalTimer>,
    /// The timer of `alarm` and `setitimer`.
    pub alarm: Timer,
}

impl Process {
    pub fn first(leader: Tracee, id: Id) -> Process {
        Process {
            leader,
            parent: if id == INIT_ID { 0 } else { INIT_ID },
            group: id,
            session: id,
            ..Process::default()
        }
    }

    /// A new child of this process, whose id is `parent`.
    pub fn fork(&self, leader: Tracee, parent: Id) -> Process {
        let (Process { group, session, .. }, limits, memory) = (self, self.limits.clone(), self.memory.clone());
        Process { leader, parent, group: *group, session: *session, limits, memory, ..Process::default() }
    }

    /// Drops all that a parent cannot wait for.
    pub fn end(&mut self, exit: Exit) {
        let Process { leader, parent, group, session, .. } = *self;
        *self = Process { leader, parent, group, session, exit: Some(exit), ..Process::default() };
    }
}

/// The state of a process's memory, which a child inherits.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct AddressSpace {
    /// The end of the heap, as `brk` reports it.
    pub heap_end: u64,
    /// The address of the next mapping.
    pub next_mapping: u64,
    /// The auxiliary vector that the program was started with.
    pub auxiliary_vector: Vec<u8>,
    /// The canonical path of the program, if the kernel has executed its dynamic loader instead.
    pub executable: Option<PathBuf>,
    /// The ids of the attached System V segments, by address.
    pub segments: BTreeMap<u64, i32>,
    /// The address and the original code of the C library's `getpid`, if it has been replaced.
    pub getpid_code: Option<(u64, [u8; 8])>,
}
