//! Recognises the calls that leave state in the kernel which a checkpoint can neither read nor notice.

use super::Call;
use super::files::ATTRIBUTE_REQUESTS;
use crate::linux::LiveProgram;
use crate::linux::arch::{ARCH_CODES_WITH_STATE, Sysno, clone_arguments};
use crate::linux::checkpoint::THREAD_FLAGS;
use crate::linux::descriptors::Descriptor;

const F_SETSIG: i32 = 10;
/// The options of `prctl` that only read, that the tracer simulates, or whose state is saved or changes no result.
#[rustfmt::skip]
const HARMLESS_OPTIONS: [i32; 20] = [
    libc::PR_GET_PDEATHSIG, libc::PR_GET_DUMPABLE, libc::PR_GET_KEEPCAPS, libc::PR_GET_NAME, libc::PR_GET_SECCOMP, libc::PR_CAPBSET_READ,
    libc::PR_GET_SECUREBITS, libc::PR_GET_TIMERSLACK, libc::PR_GET_NO_NEW_PRIVS, libc::PR_GET_THP_DISABLE, super::identity::PR_GET_AUXV,
    libc::PR_SET_DUMPABLE, libc::PR_SET_TSC, libc::PR_SET_PDEATHSIG,
    libc::PR_SET_NAME, libc::PR_SET_NO_NEW_PRIVS, libc::PR_SET_TIMERSLACK, libc::PR_SET_THP_DISABLE, libc::PR_SET_PTRACER, libc::PR_SET_VMA,
];

pub fn always(_: &mut LiveProgram, _: Call) -> bool {
    true
}

/// Linux shows that an eventfd is a semaphore only from version 6.6 on.
pub fn creates_semaphore(_: &mut LiveProgram, call: Call) -> bool {
    call.is(Sysno::eventfd2) && call.has_flag(1, libc::EFD_SEMAPHORE)
}

/// Leases, notifications and the attributes of `chattr`.
pub fn sets_notification_or_attribute(_: &mut LiveProgram, call: Call) -> bool {
    match call.is(Sysno::fcntl) {
        true => [libc::F_SETLEASE, libc::F_NOTIFY, F_SETSIG].contains(&call.int(1)),
        false => ATTRIBUTE_REQUESTS.contains(&(call.int(1) as u32)),
    }
}

/// An option of one of the kernel's own sockets, besides the sizes of its buffers.
pub fn sets_unix_option(program: &mut LiveProgram, call: Call) -> bool {
    call.int(1) == libc::SOL_SOCKET
        && ![libc::SO_SNDBUF, libc::SO_RCVBUF].contains(&call.int(2))
        && matches!(program.descriptor(call.thread, call.int(0)), Ok(Some(Descriptor::Waitable(_))))
}

/// A new thread that shares less than usual, or a process that shares more or does not end with SIGCHLD.
pub fn is_unusual_clone(_: &mut LiveProgram, call: Call) -> bool {
    const WITHOUT_STATE: i32 = libc::CLONE_SYSVSEM
        | libc::CLONE_SETTLS
        | libc::CLONE_PARENT_SETTID
        | libc::CLONE_CHILD_SETTID
        | libc::CLONE_CHILD_CLEARTID
        | libc::CLONE_DETACHED;
    let usual = [THREAD_FLAGS, libc::SIGCHLD, libc::SIGCHLD | libc::CLONE_VM | libc::CLONE_VFORK];
    call.is(Sysno::clone) && !usual.contains(&(clone_arguments(call.arguments)[0] as i32 & !WITHOUT_STATE))
}

pub fn sets_process_option(_: &mut LiveProgram, call: Call) -> bool {
    !HARMLESS_OPTIONS.contains(&call.int(0))
        && [call.int(0), call.int(1)] != [libc::PR_CAP_AMBIENT, libc::PR_CAP_AMBIENT_IS_SET]
}

pub fn sets_processor_mode(_: &mut LiveProgram, call: Call) -> bool {
    ARCH_CODES_WITH_STATE.contains(&(call.int(0) as u64))
}
