//! Decides the response to each system call that the filter stops.

mod changes;
pub mod durability;
mod files;
mod futex;
mod groups;
mod identity;
mod journaling;
mod limits;
mod listing;
mod locks;
mod mappings;
mod mount;
mod netlink;
mod operands;
mod paths;
mod poll;
mod proc_files;
mod processes;
mod reopen;
pub mod shared_memory;
mod signal_descriptors;
pub mod signals;
mod sockets;
mod status;
mod time;
pub mod timers;
mod transfer;
pub mod unix_sockets;
pub mod user;
mod wait_all;

use std::io;

use syscalls::Sysno::{self, *};

use self::operands::operands;
use self::paths::or_failure;
use super::Program;
use super::descriptors::Descriptor;
use super::sys::tracee::Tracee;
use super::thread::{Id, Thread, Wait};
use crate::Output;

/// A system call at which a thread has stopped.
#[derive(Clone, Copy)]
pub struct Call {
    pub thread: Id,
    pub tracee: Tracee,
    pub number: u64,
    /// `None` if the number is not that of any known call.
    pub name: Option<Sysno>,
    pub arguments: [u64; 6],
    /// Whether the call has waited, and is attempted again.
    pub is_retry: bool,
}

impl Call {
    pub fn of(id: Id, thread: &Thread) -> Call {
        let registers = &thread.registers;
        Call {
            thread: id,
            tracee: thread.tracee,
            number: registers.orig_rax,
            name: Sysno::new(registers.orig_rax as usize),
            arguments: [registers.rdi, registers.rsi, registers.rdx, registers.r10, registers.r8, registers.r9],
            is_retry: thread.attempt.is_retry,
        }
    }

    /// An argument of the C type `int`, whose upper half is undefined.
    fn int(self, index: usize) -> i32 {
        self.arguments[index] as i32
    }

    fn is_open(self) -> bool {
        matches!(self.name, Some(open | openat | creat))
    }

    fn is(self, name: Sysno) -> bool {
        self.name == Some(name)
    }
}

/// The tracer's decision about a call.
pub enum Response {
    /// The kernel runs the call.
    Execute,
    /// The call returns this value.
    Return(i64),
    /// The call found nothing to do, and returns this value. A thread that has not waited for it yields.
    Nothing(i64),
    Wait(Wait),
    /// The handler has set the thread's state itself.
    Handled,
}

const SUCCESS: Response = Response::Return(0);

const fn failure(errno: i32) -> Response {
    Response::Return(-errno as i64)
}

impl Program {
    /// Whether a call takes simulated time. Calls on memory and files do not, so that the timing of a run does not depend on
    /// caches or on search paths.
    pub(super) fn takes_time(&mut self, call: Call) -> io::Result<bool> {
        Ok(match call.name {
            Some(read | readv | write | writev) => {
                !matches!(self.descriptor(call.thread, call.int(0))?, Some(Descriptor::File | Descriptor::Random))
            }
            Some(mmap | mremap | brk | close | fcntl | ioctl | fsync | fdatasync | getrandom) => false,
            Some(getcwd | getdents | getdents64 | flock | fchmod | fchown | fsetxattr) => false,
            Some(getrlimit | setrlimit | prlimit64) => false,
            Some(name) if user::USER_CALLS.contains(&name) => false,
            Some(fstat | fstatfs | pwrite64 | pwritev | ftruncate | fallocate | msync) => false,
            Some(execve | execveat) => true,
            _ => operands(call).is_empty(),
        })
    }

    pub(super) fn respond(&mut self, call: Call) -> io::Result<Response> {
        self.reopen_outdated(call)?;
        match self.use_mount(call).transpose().unwrap_or_else(|| self.dispatch_for_user(call)) {
            // The program has passed an invalid pointer.
            Err(error) if error.raw_os_error() == Some(libc::EFAULT) => Ok(failure(libc::EFAULT)),
            Ok(Response::Execute) if locks::is_locking(call) => or_failure(self.lock(call)),
            other => other,
        }
    }

    fn dispatch_for_user(&mut self, call: Call) -> io::Result<Response> {
        if self.has_ordinary_user { self.dispatch_as_user(call) } else { self.dispatch(call) }
    }

    /// Like [`Program::dispatch`], but the kernel runs the call at once, with the arguments in `call`.
    fn dispatch_now(&mut self, call: Call) -> io::Result<Response> {
        match (self.dispatch(call)?, call.name) {
            (Response::Execute, Some(name)) => self.inject(call.thread, name, &call.arguments).map(Response::Return),
            (other, _) => Ok(other),
        }
    }

    fn dispatch(&mut self, call: Call) -> io::Result<Response> {
        let Some(name) = call.name else { return Ok(self.unknown(format!("number {}", call.number))) };
        if let Some(response) = self.use_local_socket(call, name)? {
            return Ok(response);
        }
        if let Some(response) = self.use_proc_file(call)? {
            return Ok(response);
        }
        match name {
            futex => self.futex(call),
            read if self.is_signal_descriptor(call.thread, call.int(0)) => self.read_signals(call),
            read | readv | recvfrom | recvmsg => self.read(call),
            write | writev | sendto | sendmsg => self.write(call),
            poll | ppoll => self.poll(call),
            select | pselect6 => self.select(call),
            epoll_wait | epoll_pwait | epoll_pwait2 => self.epoll_wait(call),

            clock_gettime | clock_getres | gettimeofday | time | times => self.read_clock(call),
            nanosleep | clock_nanosleep => self.sleep(call),
            sched_yield => Ok(Response::Nothing(0)),
            alarm | setitimer | getitimer => self.set_alarm(call),
            timer_create => self.create_signal_timer(call),
            timer_settime | timer_gettime | timer_getoverrun | timer_delete => self.use_signal_timer(call),
            timerfd_create => self.create_timer(call),
            timerfd_settime | timerfd_gettime => self.set_timer(call),

            mmap if self.replaces_random && call.int(2) & libc::PROT_EXEC != 0 => self.map_code(call),
            mmap => self.map(call),
            mremap => self.remap(call),
            brk => self.set_heap_end(call),
            shmget | shmat | shmdt | shmctl => self.use_segment(call),

            open | openat | creat => or_failure(self.open(call)),
            readlink | readlinkat => or_failure(self.read_link(call)),
            getcwd => or_failure(self.current_directory(call)),
            getdents | getdents64 => or_failure(self.list_directory(call)),
            flock if call.int(1) & libc::LOCK_EX == 0 => or_failure(self.lock_shared(call)),
            flock => or_failure(self.change_open_file(call)),
            fchmod | fchown | fsetxattr => or_failure(self.change_attributes(call)),
            close | close_range | dup2 | dup3 => self.close(call),
            fcntl | ioctl => or_failure(self.control(call)),
            sendfile | copy_file_range => or_failure(self.copy_file(call)),
            fstat => or_failure(self.status_of_descriptor(call, call.int(0).max(-1))),
            fstatfs => or_failure(self.file_system_of_descriptor(call)),
            pwrite64 | pwritev => or_failure(self.write_file(call)),
            ftruncate | fallocate => or_failure(self.resize_file(call)),
            fsync | fdatasync => or_failure(self.sync_file(call)),
            sync | syncfs | msync => or_failure(self.sync_files(call)),
            // This call starts a writeback, and makes nothing durable.
            sync_file_range => Ok(SUCCESS),

            socket if call.int(0) == libc::AF_UNIX => Ok(Response::Execute),
            socket if call.int(0) == libc::AF_NETLINK => self.create_netlink_socket(call),
            socket => self.create_socket(call),
            connect | bind | listen | accept | accept4 | shutdown | getsockname | getpeername | getsockopt
            | setsockopt => self.use_socket(call),

            clone | fork | vfork => self.create_thread(call),
            execve | execveat => or_failure(self.execute(call)),
            exit | exit_group => self.exit(call),
            wait4 | waitid => self.wait_for_child(call),
            kill | tkill | tgkill => self.kill(call),
            pause | rt_sigsuspend => self.suspend(call),
            rt_sigtimedwait => self.wait_for_signal(call),
            signalfd | signalfd4 => self.create_signal_descriptor(call),
            getpgrp | getpgid | setpgid | getsid | setsid => Ok(self.use_group(call)),
            getrlimit | setrlimit | prlimit64 => self.use_limit(call),

            // C libraries and runtimes probe for these, and work without them.
            rseq | clone3 | openat2 | io_uring_setup | pidfd_open | pidfd_send_signal | splice | get_mempolicy
            | mseal | fchmodat2 | sched_getattr | map_shadow_stack | io_setup | sendmmsg => Ok(failure(libc::ENOSYS)),
            // .NET creates named pipes for a debugger at each start, and works without them.
            mknodat if call.tracee.read_string(call.arguments[1])?.windows(14).any(|it| it == b"clr-debug-pipe") => {
                Ok(failure(libc::ENOSYS))
            }
            _ if !operands(call).is_empty() => or_failure(self.use_paths(call)),
            _ => Ok(self.describe_self(call)?.unwrap_or_else(|| self.unknown(name.name().to_owned()))),
        }
    }

    fn unknown(&mut self, name: String) -> Response {
        self.report_once(Output::UnknownCall, name);
        failure(libc::ENOSYS)
    }

    /// Returns the deadline of a relative timeout, which starts at the call's first attempt.
    fn deadline(&mut self, call: Call, timeout_ns: Option<i64>) -> Option<i64> {
        let deadline = self.clock.now().checked_add(timeout_ns?)?;
        Some(*self.thread(call.thread).attempt.deadline.get_or_insert(deadline))
    }

    /// Converts a time of a clock to the monotonic clock. A time that saturated is no deadline.
    fn absolute_deadline(&self, time_ns: i64, clock_id: i32) -> Option<i64> {
        time_ns.checked_sub(self.clock.offset(clock_id)).filter(|_| time_ns < i64::MAX)
    }

    /// Waits, or returns `timeout_result` if the deadline has passed.
    fn wait_or(&self, wait: Wait, timeout_result: i64) -> Response {
        match wait.deadline {
            Some(deadline) if deadline <= self.clock.now() => Response::Nothing(timeout_result),
            _ => Response::Wait(wait),
        }
    }
}
