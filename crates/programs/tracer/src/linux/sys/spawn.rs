//! Forks the program's first process, which stops for the tracer before it installs the filter and executes the program.

use std::ffi::{CString, c_char};
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::sync::atomic::Ordering;

use super::check;
use super::shared::Page;
use super::tracee::Tracee;
use crate::linux::layout::{CONTROL_FD, MAX_FDS, MEMORY_FD, STACK_SIZE};

/// All that the child needs. Nothing may be allocated after `fork`, because another thread may hold the allocator's lock.
pub struct Child<'a> {
    pub path: CString,
    pub arguments: Vec<CString>,
    pub env: Vec<CString>,
    pub dir: CString,
    /// Standard input, output and error.
    pub streams: [BorrowedFd<'a>; 3],
    /// Becomes [`CONTROL_FD`].
    pub control: BorrowedFd<'a>,
    /// Becomes [`MEMORY_FD`].
    pub memory: BorrowedFd<'a>,
    pub filter: Vec<libc::sock_filter>,
}

/// The step at which the child failed. Its number is the child's exit status, and [`Page::start_error`] has the `errno`.
#[derive(Clone, Copy)]
pub enum FailedStep {
    Setup = 1,
    Ptrace,
    Seccomp,
    Execute,
}

/// Starts the child as the leader of a new process group.
pub fn spawn(child: &Child<'_>, page: &Page) -> io::Result<Tracee> {
    let pointers = |strings: &[CString]| -> Vec<*const c_char> {
        strings.iter().map(|string| string.as_ptr()).chain([std::ptr::null()]).collect()
    };
    let (arguments, env) = (pointers(&child.arguments), pointers(&child.env));
    // SAFETY: the child makes only async-signal-safe calls, and never returns.
    unsafe {
        let parent = libc::getpid();
        let id = check(libc::fork().into())? as i32;
        if id == 0 {
            let step = execute(child, parent, &arguments, &env);
            page.start_error.store(*libc::__errno_location(), Ordering::Relaxed);
            libc::_exit(step as i32);
        }
        // The child does this too. Whichever comes first, the group exists before it is awaited.
        libc::setpgid(id, id);
        Ok(Tracee(id))
    }
}

/// Runs in the child, and returns only on failure.
///
/// # Safety
/// Both lists must end with a null pointer. The caller must be a forked child, because its descriptors are closed.
unsafe fn execute(child: &Child<'_>, parent: i32, arguments: &[*const c_char], env: &[*const c_char]) -> FailedStep {
    let filter = libc::sock_fprog { len: child.filter.len() as u16, filter: child.filter.as_ptr().cast_mut() };
    // SAFETY: all pointers refer to live values.
    unsafe {
        // Until the tracer has set PTRACE_O_EXITKILL, the parent's death signal ends an orphan.
        let is_ready = libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL as u64) == 0
            && libc::getppid() == parent
            && libc::setpgid(0, 0) == 0
            && libc::chdir(child.dir.as_ptr()) == 0
            && set_descriptors(child);
        if !is_ready {
            return FailedStep::Setup;
        }
        reset_inherited_state();
        if libc::syscall(libc::SYS_ptrace, libc::PTRACE_TRACEME as u64, 0_u64, 0_u64, 0_u64) != 0 {
            return FailedStep::Ptrace;
        }
        libc::kill(libc::getpid(), libc::SIGSTOP);
        // Without SPEC_ALLOW, older kernels switch on mitigations that slow down every context switch.
        let (mode, flags) = (u64::from(libc::SECCOMP_SET_MODE_FILTER), libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW);
        if libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1_u64, 0_u64, 0_u64, 0_u64) != 0
            || libc::syscall(libc::SYS_seccomp, mode, flags, &raw const filter) != 0
        {
            return FailedStep::Seccomp;
        }
        libc::execve(child.path.as_ptr(), arguments.as_ptr(), env.as_ptr());
    }
    FailedStep::Execute
}

/// Leaves the child with its three streams, and the tracer's two descriptors above its limit.
///
/// # Safety
/// The caller must be a forked child.
unsafe fn set_descriptors(child: &Child<'_>) -> bool {
    let streams = child.streams.iter().zip(0..);
    // SAFETY: the child uses none of the descriptors that are replaced or closed.
    unsafe {
        let is_copied = set_limit(libc::RLIMIT_NOFILE as _, MEMORY_FD as u64 + 1)
            && (streams.chain([(&child.control, CONTROL_FD), (&child.memory, MEMORY_FD)]))
                .all(|(from, to)| libc::dup2(from.as_raw_fd(), to) == to);
        if libc::syscall(libc::SYS_close_range, 3_u64, MAX_FDS as u64 - 1, 0_u64) != 0 {
            (3..MAX_FDS).for_each(|fd| _ = libc::close(fd));
        }
        is_copied && set_limit(libc::RLIMIT_NOFILE as _, MAX_FDS as u64)
    }
}

/// Removes the differences between shells and users that a process inherits.
///
/// # Safety
/// The caller must be a forked child.
unsafe fn reset_inherited_state() {
    set_limit(libc::RLIMIT_STACK as _, STACK_SIZE);
    set_limit(libc::RLIMIT_CORE as _, 0);
    // SAFETY: the mask is a live value, and the child runs no code that relies on a signal handler.
    unsafe {
        libc::umask(0o022);
        (1..=64).for_each(|signal| _ = libc::signal(signal, libc::SIG_DFL));
        libc::sigprocmask(libc::SIG_SETMASK, &std::mem::zeroed(), std::ptr::null_mut());
        libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV as u64);
    }
}

/// Sets the soft and the hard limit.
fn set_limit(resource: u32, limit: u64) -> bool {
    // SAFETY: the kernel only reads the limits.
    unsafe { libc::setrlimit(resource as _, &libc::rlimit { rlim_cur: limit, rlim_max: limit }) == 0 }
}
