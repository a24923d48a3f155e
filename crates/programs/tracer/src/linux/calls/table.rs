//! Lists every system call that a program can make, with its filter, time, paths, handler and test. Any other call gets
//! `ENOSYS`, and is reported.

use std::io;
use std::sync::LazyLock;

use syscalls::Sysno::{self, *};

use super::operands::Effect::{Change, Create, Move, Read, Remove, Truncate, Watch};
use super::operands::{Operand, opening};
use super::{Call, Response, SUCCESS, failure};
use crate::linux::Program;
use crate::linux::overlay::LastLink::{Follow, Inspect, Keep};

type Handler = fn(&mut Program, Call) -> io::Result<Response>;
type Paths = fn(Call) -> Vec<Operand>;

/// The treatment of a call by the seccomp filter.
#[derive(Clone, Copy)]
pub enum Filter {
    /// The kernel runs the call. It must neither wait nor depend on the clock, on randomness, on ids or on paths, and must
    /// change no file through a descriptor for reading.
    Allow,
    /// The kernel runs the call if the argument with this index has this flag.
    AllowWithFlag(u32, i32),
    /// The kernel runs the call unless the program sees the ordinary user.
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

/// Calls that are treated alike.
pub struct Row {
    pub names: &'static [Sysno],
    pub filter: Filter,
    pub time: Time,
    pub paths: Paths,
    pub handler: Handler,
    /// Whether the handler uses the file system for the program, so that its errors are the call's.
    pub returns_errors: bool,
    /// The function of `tests/all/table.c` that makes these calls.
    #[cfg_attr(not(test), expect(dead_code))]
    test: &'static str,
}

const fn simulated(test: &'static str, names: &'static [Sysno], handler: Handler) -> Row {
    Row { names, filter: Filter::Stop, time: Time::Always, paths: |_| Vec::new(), handler, returns_errors: false, test }
}

const fn kernel(test: &'static str, names: &'static [Sysno]) -> Row {
    simulated(test, names, |_, _| Ok(Response::Execute)).filter(Filter::Allow)
}

const fn on_file(test: &'static str, names: &'static [Sysno], handler: Handler) -> Row {
    Row { time: Time::Never, returns_errors: true, ..simulated(test, names, handler) }
}

const fn on_paths(test: &'static str, names: &'static [Sysno], paths: Paths) -> Row {
    Row { paths, ..on_file(test, names, Program::use_paths) }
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
    kernel("memory", &[mprotect, munmap, madvise, mincore, mlock, mlock2, munlock, mlockall, munlockall, membarrier, memfd_create]),
    kernel("memory", &[pkey_alloc, pkey_free, pkey_mprotect]),
    simulated("memory", &[mmap], Program::map).filter(Filter::AllowFixedMapping).time(Time::Never),
    simulated("memory", &[mremap], Program::remap).time(Time::Never),
    simulated("memory", &[brk], Program::set_heap_end).time(Time::Never),
    simulated("memory", &[shmget, shmat, shmdt, shmctl], Program::use_segment),
    simulated("futexes", &[futex], Program::futex),
    simulated("futexes", &[set_robust_list], Program::set_robust_list).time(Time::Never),

    // Descriptors. A new one is examined at its first use.
    kernel("descriptors", &[dup, pipe, pipe2, eventfd, eventfd2, inotify_init, inotify_init1, inotify_rm_watch]),
    simulated("descriptors", &[close], Program::close).time(Time::Never),
    simulated("descriptors", &[close_range, dup2, dup3], Program::close),
    on_file("descriptors", &[fcntl, ioctl], Program::control),
    simulated("descriptors", &[read, readv], Program::read).time(Time::UnlessOnFile),
    simulated("descriptors", &[write, writev], Program::write).time(Time::UnlessOnFile),
    kernel("polls", &[epoll_create, epoll_create1, epoll_ctl]),
    simulated("polls", &[poll, ppoll], Program::poll),
    simulated("polls", &[select, pselect6], Program::select),
    simulated("polls", &[epoll_wait, epoll_pwait, epoll_pwait2], Program::epoll_wait),

    // Sockets
    kernel("sockets", &[socketpair]),
    simulated("sockets", &[socket], Program::create_socket),
    simulated("sockets", &[connect, bind, listen, accept, accept4, shutdown], Program::use_socket),
    simulated("sockets", &[getsockname, getpeername, getsockopt, setsockopt], Program::use_socket),
    simulated("sockets", &[recvfrom], Program::read).filter(Filter::AllowWithFlag(3, libc::MSG_DONTWAIT)),
    simulated("sockets", &[recvmsg], Program::read).filter(Filter::AllowWithFlag(2, libc::MSG_DONTWAIT)),
    simulated("sockets", &[sendto, sendmsg], Program::write),

    // Open files
    kernel("files", &[fchdir, lseek, pread64, preadv, fadvise64, readahead, umask]),
    kernel("attributes", &[fgetxattr, flistxattr]),
    on_file("files", &[getcwd], Program::current_directory),
    on_file("files", &[getdents, getdents64], Program::list_directory),
    on_file("files", &[flock], Program::lock_file),
    on_file("files", &[fstat], |program, call| program.status_of_descriptor(call, call.int(0).max(-1))),
    on_file("files", &[fstatfs], Program::file_system_of_descriptor),
    on_file("files", &[pwrite64, pwritev], Program::write_file),
    on_file("files", &[sendfile, copy_file_range], Program::copy_file).time(Time::Always),
    on_file("files", &[ftruncate, fallocate], Program::resize_file),
    on_file("files", &[fsync, fdatasync], Program::sync_file),
    on_file("files", &[msync], Program::sync_files),
    on_file("files", &[sync, syncfs], Program::sync_files).time(Time::Always),
    // This call starts a writeback, and makes nothing durable.
    simulated("files", &[sync_file_range], |_, _| Ok(SUCCESS)),
    on_file("attributes", &[fchmod, fchown, fsetxattr], Program::change_attributes),

    // Paths
    on_paths("names", &[open], |it| vec![it.path(0, opening(it.int(1)))]).handler(Program::open),
    on_paths("names", &[openat], |it| vec![it.path_at(1, opening(it.int(2)))]).handler(Program::open),
    on_paths("names", &[creat], |it| vec![it.path(0, (Follow, Truncate))]).handler(Program::open),
    on_paths("names", &[readlink], |it| vec![it.path(0, (Inspect, Read))]).handler(Program::read_link),
    on_paths("names", &[readlinkat], |it| vec![it.path_at(1, (Inspect, Read))]).handler(Program::read_link),
    on_paths("names", &[chdir], |it| vec![it.path(0, (Follow, Read))]),
    on_paths("names", &[mkdir], |it| vec![it.path(0, (Keep, Create))]),
    on_paths("names", &[mkdirat], |it| vec![it.path_at(1, (Keep, Create))]),
    on_paths("names", &[symlink], |it| vec![it.path(1, (Keep, Create))]),
    on_paths("names", &[symlinkat], |it| vec![it.path_at(2, (Keep, Create))]),
    on_paths("names", &[link], |it| vec![it.path(0, (Inspect, Change)), it.path(1, (Keep, Create))]),
    on_paths("names", &[linkat], Call::paths_of_linkat),
    on_paths("names", &[unlink, rmdir], |it| vec![it.path(0, (Keep, Remove))]),
    on_paths("names", &[unlinkat], |it| vec![it.path_at(1, (Keep, Remove))]),
    on_paths("names", &[rename], |it| vec![it.path(0, (Keep, Move)), it.path(1, (Keep, Remove))]),
    on_paths("names", &[renameat], |it| vec![it.path_at(1, (Keep, Move)), it.path_at(3, (Keep, Remove))]),
    on_paths("names", &[renameat2], Call::paths_of_renameat2),
    on_paths("attributes", &[stat, statfs, getxattr, listxattr], |it| vec![it.path(0, (Follow, Read))]),
    on_paths("attributes", &[lstat, lgetxattr, llistxattr], |it| vec![it.path(0, (Inspect, Read))]),
    on_paths("attributes", &[newfstatat], |it| vec![it.path_at(1, (it.last_link(3), Read))]),
    on_paths("attributes", &[statx], |it| vec![it.path_at(1, (it.last_link(2), Read))]),
    on_paths("attributes", &[access], |it| vec![it.path(0, (Follow, it.effect_of_mode(1)))]),
    on_paths("attributes", &[faccessat], |it| vec![it.path_at(1, (Follow, it.effect_of_mode(2)))]),
    on_paths("attributes", &[faccessat2], |it| vec![it.path_at(1, (it.last_link(3), it.effect_of_mode(2)))]),
    on_paths("attributes", &[truncate, chmod, chown, utime, utimes, setxattr], |it| vec![it.path(0, (Follow, Change))]),
    on_paths("attributes", &[lchown, lsetxattr], |it| vec![it.path(0, (Inspect, Change))]),
    on_paths("attributes", &[fchmodat], |it| vec![it.path_at(1, (Follow, Change))]),
    on_paths("attributes", &[fchownat], |it| vec![it.path_at(1, (it.last_link(4), Change))]),
    on_paths("attributes", &[utimensat], |it| vec![it.path_at(1, (it.last_link(3), Change))]),
    on_paths("descriptors", &[inotify_add_watch], |it| {
        vec![it.path(1, (if it.has_flag(2, libc::IN_DONT_FOLLOW as i32) { Inspect } else { Follow }, Watch))]
    }),

    // Clocks and timers
    simulated("clocks", &[clock_gettime, clock_getres, gettimeofday, time, times], Program::read_clock),
    simulated("clocks", &[nanosleep, clock_nanosleep], Program::sleep),
    simulated("clocks", &[sched_yield], |_, _| Ok(Response::Nothing(0))),
    simulated("timers", &[alarm, setitimer, getitimer], Program::set_alarm),
    simulated("timers", &[timer_create], Program::create_signal_timer),
    simulated("timers", &[timer_settime, timer_gettime, timer_getoverrun, timer_delete], Program::use_signal_timer),
    simulated("timers", &[timerfd_create], Program::create_timer),
    simulated("timers", &[timerfd_settime, timerfd_gettime], Program::set_timer),

    // Processes
    simulated("processes", &[clone, fork, vfork], Program::create_thread),
    on_paths("processes", &[execve], |it| vec![it.path(0, (Follow, Read))]).handler(Program::execute).time(Time::Always),
    on_paths("processes", &[execveat], |it| vec![it.path_at(1, (it.last_link(4), Read))]).handler(Program::execute).time(Time::Always),
    simulated("processes", &[exit, exit_group], Program::exit),
    simulated("processes", &[wait4, waitid], Program::wait_for_child),
    simulated("processes", &[getpgrp, getpgid, setpgid, getsid, setsid], |program, call| Ok(program.use_group(call))),

    // Signals
    kernel("signals", &[rt_sigaction, rt_sigprocmask, rt_sigpending, rt_sigreturn, sigaltstack]),
    simulated("signals", &[kill, tkill, tgkill], Program::kill),
    simulated("signals", &[pause, rt_sigsuspend], Program::suspend),
    simulated("signals", &[rt_sigtimedwait], Program::wait_for_signal),
    simulated("signals", &[signalfd, signalfd4], Program::create_signal_descriptor),

    // The process itself, and its machine
    kernel("identity", &[arch_prctl, sched_get_priority_max, sched_get_priority_min]),
    simulated("identity", &[getrlimit, setrlimit, prlimit64], Program::use_limit).time(Time::Never),
    simulated("identity", &[getrandom], Program::describe_self).time(Time::Never),
    simulated("identity", &[getpid, getppid, gettid, set_tid_address, prctl, getrusage, getcpu, sysinfo, uname], Program::describe_self),
    simulated("identity", &[getpriority, sched_getparam, sched_getaffinity], Program::describe_self),
    simulated("identity", &[setpriority, sched_setaffinity, sched_setparam, sched_setscheduler, sched_getscheduler], |_, _| Ok(SUCCESS)),
    simulated("users", &[getuid, geteuid, getresuid, getgid, getegid, getresgid, getgroups, capget], Program::use_ids)
        .filter(Filter::AllowForRealUser).time(Time::Never),
    simulated("users", &[setuid, setgid, setreuid, setregid, setresuid, setresgid, setfsuid, setfsgid, setgroups], Program::use_ids),

    // C libraries and runtimes probe for these, and work without them.
    kernel("absent", &[rseq, clone3, openat2, io_uring_setup, io_setup, pidfd_open, pidfd_send_signal]).filter(Filter::Refuse),
    kernel("absent", &[splice, get_mempolicy, mseal, fchmodat2, sched_getattr, map_shadow_stack, sendmmsg]).filter(Filter::Refuse),
    // .NET creates named pipes for a debugger at each start, and works without them.
    simulated("absent", &[mknodat], |program, call| {
        let is_for_debugger = call.tracee.read_string(call.arguments[1])?.windows(14).any(|it| it == b"clr-debug-pipe");
        Ok(if is_for_debugger { failure(libc::ENOSYS) } else { program.unknown(call) })
    }),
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
