//! Lists every system call that a program can make, with its filter, time, paths, handler, treatment by checkpoints and test. Any other call
//! gets `ENOSYS`, and is reported.

use std::io;
use std::sync::LazyLock;

use self::Checkpoint::{ForbiddenIf, Saved, Stateless};
use super::operands::Effect::{Change, Create, Move, Read, Remove, Truncate, Watch};
use super::operands::{Operand, opening};
use super::{Call, Response, SUCCESS, unsaved};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::{self, *};
use crate::linux::overlay::LastLink::{Follow, Inspect, Keep};

type Handler = fn(&mut LiveProgram, Call) -> io::Result<Response>;
type Paths = fn(Call) -> Vec<Operand>;

/// The treatment of a call by the seccomp filter.
#[derive(Clone, Copy)]
pub enum Filter {
    /// The kernel runs the call. It must neither wait nor depend on the clock, on randomness, on ids or on paths, and must
    /// change no file through a descriptor for reading.
    Allow,
    /// The kernel runs the call if the argument with this index has this flag.
    AllowWithFlag(u32, i32),
    /// The kernel runs the call if the program sees the real user.
    AllowForRealUser,
    /// The kernel runs a private mapping at a fixed address, unless the tracer has to search its code.
    AllowFixedMapping,
    /// The call gets `ENOSYS` without a stop. A container's own filter may refuse it before any stop, so it must take no time.
    Refuse,
    Stop,
}

/// Whether a call that stops takes simulated time. Calls on memory and files do not, so that the timing of a run does not depend
/// on caches or on search paths.
#[derive(Clone, Copy)]
pub enum Time {
    Never,
    UnlessOnFile,
    Always,
}

/// The treatment by checkpoints of the state that a call leaves behind.
#[derive(Clone, Copy)]
pub enum Checkpoint {
    /// The call leaves none.
    Stateless,
    /// A checkpoint has the state, or is refused while the program has it.
    Saved,
    /// As `Saved`, but the machine gets no further checkpoint after a call for which the function returns true.
    ForbiddenIf(fn(&mut LiveProgram, Call) -> bool),
}

/// Calls that are treated alike.
pub struct Row {
    pub names: &'static [Sysno],
    pub filter: Filter,
    pub time: Time,
    pub paths: Paths,
    pub handler: Handler,
    /// Whether the handler uses the file system for the program, so that its errors are the call's.
    pub returns_errors: bool,
    pub checkpoint: Checkpoint,
    /// The function of `tests/all/table.c` that makes these calls. It also runs with a restore after each line of its output.
    #[cfg_attr(not(test), expect(dead_code))]
    test: &'static str,
}

const fn simulated(test: &'static str, checkpoint: Checkpoint, names: &'static [Sysno], handler: Handler) -> Row {
    Row {
        names,
        filter: Filter::Stop,
        time: Time::Always,
        paths: |_| Vec::new(),
        handler,
        returns_errors: false,
        checkpoint,
        test,
    }
}

const fn kernel(test: &'static str, checkpoint: Checkpoint, names: &'static [Sysno]) -> Row {
    simulated(test, checkpoint, names, |_, _| Ok(Response::Execute)).filter(Filter::Allow)
}

/// Calls that the kernel runs, and that stop only because they may forbid checkpoints.
const fn observed(test: &'static str, forbids: fn(&mut LiveProgram, Call) -> bool, names: &'static [Sysno]) -> Row {
    kernel(test, ForbiddenIf(forbids), names).filter(Filter::Stop).time(Time::Never)
}

const fn on_file(test: &'static str, checkpoint: Checkpoint, names: &'static [Sysno], handler: Handler) -> Row {
    Row { time: Time::Never, returns_errors: true, ..simulated(test, checkpoint, names, handler) }
}

const fn on_paths(test: &'static str, checkpoint: Checkpoint, names: &'static [Sysno], paths: Paths) -> Row {
    Row { paths, ..on_file(test, checkpoint, names, LiveProgram::use_paths) }
}

impl Row {
    const fn filter(self, filter: Filter) -> Row {
        Row { filter, ..self }
    }

    const fn time(self, rule: Time) -> Row {
        Row { time: rule, ..self }
    }

    const fn handler(self, handler: Handler) -> Row {
        Row { handler, ..self }
    }

    pub fn of(name: Sysno) -> Option<&'static Row> {
        static BY_NUMBER: LazyLock<Vec<Option<&Row>>> = LazyLock::new(|| {
            let has = |row: &&Row, number| row.names.iter().any(|name| name.id() == number);
            (0..=Sysno::last().id()).map(|number| ROWS.iter().find(|row| has(row, number))).collect()
        });
        BY_NUMBER[name.id() as usize]
    }
}

#[rustfmt::skip]
pub static ROWS: &[Row] = &[
    // Memory
    kernel("memory", Saved, &[mprotect, munmap, madvise, mincore, mlock, mlock2, munlock, munlockall, membarrier, memfd_create]),
    observed("memory", unsaved::always, &[mlockall]),
    simulated("memory", Saved, &[mmap], LiveProgram::map).filter(Filter::AllowFixedMapping).time(Time::Never),
    simulated("memory", Saved, &[mremap], LiveProgram::remap).time(Time::Never),
    simulated("memory", Saved, &[brk], LiveProgram::set_heap_end).time(Time::Never),
    simulated("memory", Saved, &[shmget, shmat, shmdt, shmctl], LiveProgram::use_segment),
    simulated("futexes", Saved, &[futex], LiveProgram::futex),
    simulated("futexes", Saved, &[set_robust_list], LiveProgram::set_robust_list).time(Time::Never),

    // Descriptors. A new one is examined at its first use.
    kernel("descriptors", Saved, &[dup, pipe, pipe2, eventfd, inotify_init, inotify_init1, inotify_rm_watch]),
    observed("descriptors", unsaved::creates_semaphore, &[eventfd2]),
    simulated("descriptors", Saved, &[close], LiveProgram::close).time(Time::Never),
    simulated("descriptors", Saved, &[close_range, dup2, dup3], LiveProgram::close),
    on_file("descriptors", ForbiddenIf(unsaved::sets_notification_or_attribute), &[fcntl, ioctl], LiveProgram::control),
    simulated("descriptors", Saved, &[read, readv], LiveProgram::read).time(Time::UnlessOnFile),
    simulated("descriptors", Saved, &[write, writev], LiveProgram::write).time(Time::UnlessOnFile),
    kernel("polls", Saved, &[epoll_create, epoll_create1, epoll_ctl]),
    simulated("polls", Saved, &[poll, ppoll], LiveProgram::poll),
    simulated("polls", Saved, &[select, pselect6], LiveProgram::select),
    simulated("polls", Saved, &[epoll_wait, epoll_pwait, epoll_pwait2], LiveProgram::epoll_wait),

    // Sockets
    simulated("sockets", Saved, &[socketpair], LiveProgram::create_socket_pair).time(Time::Never),
    simulated("sockets", Saved, &[socket], LiveProgram::create_socket),
    simulated("sockets", Saved, &[connect, bind, listen, accept, accept4, shutdown], LiveProgram::use_socket),
    simulated("sockets", Saved, &[getsockname, getpeername, getsockopt], LiveProgram::use_socket),
    simulated("sockets", ForbiddenIf(unsaved::sets_unix_option), &[setsockopt], LiveProgram::use_socket),
    simulated("sockets", Saved, &[recvfrom], LiveProgram::read).filter(Filter::AllowWithFlag(3, libc::MSG_DONTWAIT)),
    simulated("sockets", Saved, &[recvmsg], LiveProgram::read).filter(Filter::AllowWithFlag(2, libc::MSG_DONTWAIT)),
    simulated("sockets", Saved, &[sendto, sendmsg], LiveProgram::write),

    // Open files
    kernel("files", Saved, &[fchdir, lseek, pread64, preadv, fadvise64, readahead, umask]),
    kernel("attributes", Stateless, &[fgetxattr, flistxattr]),
    on_file("files", Stateless, &[getcwd], LiveProgram::current_directory),
    on_file("files", Saved, &[getdents, getdents64], LiveProgram::list_directory),
    on_file("files", Saved, &[flock], LiveProgram::lock_file),
    on_file("files", Saved, &[fstat], |program, call| program.status_of_descriptor(call, call.int(0).max(-1))),
    on_file("files", Stateless, &[fstatfs], LiveProgram::file_system_of_descriptor),
    on_file("files", Saved, &[pwrite64, pwritev], LiveProgram::write_file),
    on_file("files", Saved, &[sendfile, copy_file_range], LiveProgram::copy_file).time(Time::Always),
    on_file("files", Saved, &[ftruncate, fallocate], LiveProgram::resize_file),
    on_file("files", Saved, &[fsync, fdatasync], LiveProgram::sync_file),
    on_file("files", Saved, &[msync], LiveProgram::sync_files),
    on_file("files", Saved, &[sync, syncfs], LiveProgram::sync_files).time(Time::Always),
    // This call starts a writeback, and makes nothing durable.
    simulated("files", Stateless, &[sync_file_range], |_, _| Ok(SUCCESS)),
    on_file("attributes", Saved, &[fchmod, fchown], LiveProgram::change_attributes),
    on_file("attributes", ForbiddenIf(unsaved::always), &[fsetxattr], LiveProgram::change_attributes),

    // Paths
    on_paths("names", Saved, &[open], |it| vec![it.path(0, opening(it.int(1)))]).handler(LiveProgram::open),
    on_paths("names", Saved, &[openat], |it| vec![it.path_at(1, opening(it.int(2)))]).handler(LiveProgram::open),
    on_paths("names", Saved, &[creat], |it| vec![it.path(0, (Follow, Truncate))]).handler(LiveProgram::open),
    on_paths("names", Saved, &[readlink], |it| vec![it.path(0, (Inspect, Read))]).handler(LiveProgram::read_link),
    on_paths("names", Saved, &[readlinkat], |it| vec![Operand { may_be_empty: true, ..it.path_at(1, (Inspect, Read)) }])
        .handler(LiveProgram::read_link),
    on_paths("names", Saved, &[chdir], |it| vec![it.path(0, (Follow, Read))]),
    on_paths("names", Saved, &[mkdir], |it| vec![it.path(0, (Keep, Create))]),
    on_paths("names", Saved, &[mkdirat], |it| vec![it.path_at(1, (Keep, Create))]),
    on_paths("named_pipes", Saved, &[mknod], |it| vec![it.path(0, (Keep, Create))]).handler(LiveProgram::create_node).time(Time::Always),
    on_paths("named_pipes", Saved, &[mknodat], |it| vec![it.path_at(1, (Keep, Create))]).handler(LiveProgram::create_node).time(Time::Always),
    on_paths("names", Saved, &[symlink], |it| vec![it.path(1, (Keep, Create))]),
    on_paths("names", Saved, &[symlinkat], |it| vec![it.path_at(2, (Keep, Create))]),
    on_paths("names", Saved, &[link], |it| vec![it.path(0, (Inspect, Change)), it.path(1, (Keep, Create))]),
    on_paths("names", Saved, &[linkat], Call::paths_of_linkat),
    on_paths("names", Saved, &[unlink, rmdir], |it| vec![it.path(0, (Keep, Remove))]),
    on_paths("names", Saved, &[unlinkat], |it| vec![it.path_at(1, (Keep, Remove))]),
    on_paths("names", Saved, &[rename], |it| vec![it.path(0, (Keep, Move)), it.path(1, (Keep, Remove))]),
    on_paths("names", Saved, &[renameat], |it| vec![it.path_at(1, (Keep, Move)), it.path_at(3, (Keep, Remove))]),
    on_paths("names", Saved, &[renameat2], Call::paths_of_renameat2),
    on_paths("attributes", Saved, &[stat, statfs, getxattr, listxattr], |it| vec![it.path(0, (Follow, Read))]),
    on_paths("attributes", Saved, &[lstat, lgetxattr, llistxattr], |it| vec![it.path(0, (Inspect, Read))]),
    on_paths("attributes", Saved, &[newfstatat], |it| vec![it.path_with_flags(3, Read)]),
    on_paths("attributes", Saved, &[statx], |it| vec![it.path_with_flags(2, Read)]),
    on_paths("attributes", Saved, &[access], |it| vec![it.path(0, (Follow, it.effect_of_mode(1)))]),
    on_paths("attributes", Saved, &[faccessat], |it| vec![it.path_at(1, (Follow, it.effect_of_mode(2)))]),
    on_paths("attributes", Saved, &[faccessat2], |it| vec![it.path_with_flags(3, it.effect_of_mode(2))]),
    on_paths("attributes", Saved, &[truncate, chmod, chown, utime, utimes], |it| vec![it.path(0, (Follow, Change))]),
    on_paths("attributes", ForbiddenIf(unsaved::always), &[setxattr], |it| vec![it.path(0, (Follow, Change))]),
    on_paths("attributes", Saved, &[lchown], |it| vec![it.path(0, (Inspect, Change))]),
    on_paths("attributes", ForbiddenIf(unsaved::always), &[lsetxattr], |it| vec![it.path(0, (Inspect, Change))]),
    on_paths("attributes", Saved, &[fchmodat], |it| vec![it.path_at(1, (Follow, Change))]),
    on_paths("attributes", Saved, &[fchownat], |it| vec![it.path_with_flags(4, Change)]),
    on_paths("attributes", Saved, &[utimensat], |it| vec![it.path_with_flags(3, Change)]),
    on_paths("descriptors", Saved, &[inotify_add_watch], |it| {
        vec![it.path(1, (if it.has_flag(2, libc::IN_DONT_FOLLOW as i32) { Inspect } else { Follow }, Watch))]
    }),

    // Clocks and timers
    simulated("clocks", Stateless, &[clock_gettime, clock_getres, gettimeofday, time, times], LiveProgram::read_clock),
    simulated("clocks", Saved, &[nanosleep, clock_nanosleep], LiveProgram::sleep),
    simulated("clocks", Stateless, &[sched_yield], |_, _| Ok(Response::Nothing(0))),
    simulated("timers", Saved, &[alarm, setitimer, getitimer], LiveProgram::set_alarm),
    simulated("timers", Saved, &[timer_create], LiveProgram::create_signal_timer),
    simulated("timers", Saved, &[timer_settime, timer_gettime, timer_getoverrun, timer_delete], LiveProgram::use_signal_timer),
    simulated("timers", Saved, &[timerfd_create], LiveProgram::create_timer),
    simulated("timers", Saved, &[timerfd_settime, timerfd_gettime], LiveProgram::set_timer),

    // Processes
    simulated("processes", ForbiddenIf(unsaved::is_unusual_clone), &[clone, fork, vfork], LiveProgram::create_thread),
    on_paths("processes", Saved, &[execve], |it| vec![it.path(0, (Follow, Read))]).handler(LiveProgram::execute).time(Time::Always),
    on_paths("processes", Saved, &[execveat], |it| vec![it.path_with_flags(4, Read)]).handler(LiveProgram::execute).time(Time::Always),
    simulated("processes", Saved, &[exit, exit_group], LiveProgram::exit),
    simulated("processes", Saved, &[wait4, waitid], LiveProgram::wait_for_child),
    simulated("processes", Saved, &[getpgrp, getpgid, setpgid, getsid, setsid], |program, call| Ok(program.use_group(call))),

    // Signals
    kernel("signals", Saved, &[rt_sigaction, rt_sigprocmask, rt_sigpending, rt_sigreturn, sigaltstack]),
    simulated("signals", Saved, &[kill, tkill, tgkill], LiveProgram::kill),
    simulated("signals", Saved, &[pause, rt_sigsuspend], LiveProgram::suspend),
    simulated("signals", Saved, &[rt_sigtimedwait], LiveProgram::wait_for_signal),
    simulated("signals", Saved, &[signalfd, signalfd4], LiveProgram::create_signal_descriptor),

    // The process itself, and its machine
    observed("identity", unsaved::sets_processor_mode, &[arch_prctl]),
    kernel("identity", Stateless, &[sched_get_priority_max, sched_get_priority_min]),
    simulated("identity", Saved, &[getrlimit, setrlimit, prlimit64], LiveProgram::use_limit).time(Time::Never),
    simulated("identity", Saved, &[getrandom], LiveProgram::describe_self).time(Time::Never),
    simulated("identity", Saved, &[getpid, getppid, gettid, set_tid_address, getrusage, getcpu, sysinfo, uname], LiveProgram::describe_self),
    simulated("identity", ForbiddenIf(unsaved::sets_process_option), &[prctl], LiveProgram::describe_self),
    simulated("identity", Stateless, &[getpriority, sched_getparam, sched_getaffinity], LiveProgram::describe_self),
    simulated("identity", Stateless, &[setpriority, sched_setaffinity, sched_setparam, sched_setscheduler, sched_getscheduler], |_, _| Ok(SUCCESS)),
    simulated("users", Stateless, &[getuid, geteuid, getresuid, getgid, getegid, getresgid, getgroups, capget], LiveProgram::use_ids)
        .filter(Filter::AllowForRealUser).time(Time::Never),
    simulated("users", Saved, &[setuid, setgid, setreuid, setregid, setresuid, setresgid, setfsuid, setfsgid, setgroups, capset], LiveProgram::use_ids),

    // C libraries and runtimes probe for these, and work without them.
    kernel("absent", Stateless, &[rseq, clone3, openat2, io_uring_setup, io_setup, pidfd_open, pidfd_send_signal]).filter(Filter::Refuse),
    kernel("absent", Stateless, &[splice, get_mempolicy, mseal, fchmodat2, sched_getattr, map_shadow_stack, sendmmsg]).filter(Filter::Refuse),
    kernel("absent", Stateless, &[pkey_alloc, pkey_free, pkey_mprotect]).filter(Filter::Refuse),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_call_has_one_row() {
        for name in ROWS.iter().flat_map(|row| row.names) {
            assert_eq!(ROWS.iter().flat_map(|row| row.names).filter(|it| *it == name).count(), 1, "{name}");
        }
    }

    #[test]
    fn each_call_that_can_forbid_checkpoints_stops() {
        for row in ROWS.iter().filter(|row| matches!(row.checkpoint, ForbiddenIf(_))) {
            assert!(matches!(row.filter, Filter::Stop), "{:?}", row.names);
        }
    }

    #[test]
    fn the_test_of_each_row_makes_its_calls_and_is_run() {
        let (source, tests) = (include_str!("../../../tests/all/table.c"), include_str!("../../../tests/all/table.rs"));
        for Row { names, test, .. } in ROWS {
            let function = source.split_once(&format!("\nstatic void {test}(void) {{")).expect(test).1;
            let body = function.split_once("\n}\n").expect(test).0;
            let words: Vec<&str> = body.split(|it: char| !it.is_ascii_alphanumeric() && it != '_').collect();
            for name in *names {
                assert!(words.contains(&&*format!("SYS_{name}")), "`{test}` in table.c does not call SYS_{name}");
            }
            assert!(tests.contains(&format!("\"{test}\"")), "table.rs does not run `{test}`");
        }
    }
}
