//! Builds the seccomp filter, which lets harmless calls run and stops at all others.

use libc::sock_filter;
use syscalls::Sysno::{self, *};

/// Calls that neither wait nor depend on the clock, on randomness, on ids or on paths, and that change no file through
/// a descriptor for reading.
#[rustfmt::skip]
const HARMLESS: &[Sysno] = &[
    // memory
    mprotect, munmap, madvise, mincore, mlock, mlock2, munlock, mlockall, munlockall, membarrier, memfd_create,
    pkey_alloc, pkey_free, pkey_mprotect,
    // open files
    fchdir, lseek, pread64, preadv, fadvise64,
    readahead, umask, fgetxattr, flistxattr,
    // new descriptors, which are examined at their first use
    dup, pipe, pipe2, socketpair, eventfd, eventfd2, epoll_create, epoll_create1, epoll_ctl, inotify_init, inotify_init1,
    inotify_rm_watch,
    // signals
    rt_sigaction, rt_sigprocmask, rt_sigpending, rt_sigreturn, sigaltstack,
    // the process
    arch_prctl, set_robust_list, getuid, geteuid, getresuid, getgid, getegid, getresgid,
    getgroups, capget, sched_get_priority_max, sched_get_priority_min,
];

/// Calls that are harmless if the argument with this index has this flag.
const HARMLESS_WITH_FLAG: &[(Sysno, u32, i32)] =
    &[(recvfrom, 3, libc::MSG_DONTWAIT), (recvmsg, 2, libc::MSG_DONTWAIT), (mmap, 3, libc::MAP_FIXED)];

const AUDIT_ARCH_X86_64: u32 = 0xc000_003e;
/// Offsets in `struct seccomp_data`.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const ARGUMENTS: u32 = 16;

/// The filter also stops at the calls in `stopped`, and with `stops_at_code` at each mapping of code.
pub fn filter(stopped: &[Sysno], stops_at_code: bool) -> Vec<sock_filter> {
    let instruction = |code: u32, k, jt, jf| sock_filter { code: code as u16, jt, jf, k };
    let load = |offset| instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, offset, 0, 0);
    let finish = |action| instruction(libc::BPF_RET | libc::BPF_K, action, 0, 0);
    let skip_unless = |test, value, count| instruction(libc::BPF_JMP | test | libc::BPF_K, value, 0, count);
    let (allow, stop) = (finish(libc::SECCOMP_RET_ALLOW), finish(libc::SECCOMP_RET_TRACE));

    // The calls of 32-bit code have other numbers.
    let mut program = vec![
        load(ARCHITECTURE),
        instruction(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, AUDIT_ARCH_X86_64, 1, 0),
        finish(libc::SECCOMP_RET_KILL_PROCESS),
        load(NUMBER),
    ];
    for call in stopped {
        program.extend([skip_unless(libc::BPF_JEQ, call.id() as u32, 1), stop]);
    }
    // The disk's model must know of every shared mapping, even one at a fixed address.
    program.extend([skip_unless(libc::BPF_JEQ, mmap.id() as u32, 4), load(ARGUMENTS + 8 * 3)]);
    program.extend([skip_unless(libc::BPF_JSET, libc::MAP_SHARED as u32, 1), stop, load(NUMBER)]);
    if stops_at_code {
        program.extend([skip_unless(libc::BPF_JEQ, mmap.id() as u32, 4), load(ARGUMENTS + 8 * 2)]);
        program.extend([skip_unless(libc::BPF_JSET, libc::PROT_EXEC as u32, 1), stop, load(NUMBER)]);
    }
    for (call, argument, flag) in HARMLESS_WITH_FLAG {
        program.extend([skip_unless(libc::BPF_JEQ, call.id() as u32, 4), load(ARGUMENTS + 8 * argument)]);
        program.extend([skip_unless(libc::BPF_JSET, *flag as u32, 1), allow, stop]);
    }
    for call in HARMLESS {
        program.extend([skip_unless(libc::BPF_JEQ, call.id() as u32, 1), allow]);
    }
    program.push(stop);
    program
}
