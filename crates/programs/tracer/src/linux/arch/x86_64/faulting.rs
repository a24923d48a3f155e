//! Gives the tracer the processor's settings of its programs, which makes the switches between them cheap.
//!
//! In a program, `rdtsc` and `cpuid` fault. If they did not in the tracer, the kernel would write control registers at each
//! switch, which is slow in a virtual machine. So they fault in the tracer too, until it executes one.

#![allow(unsafe_code)]

use std::cell::Cell;
use std::sync::OnceLock;

use super::ARCH_SET_CPUID;
use super::instructions::Instruction;

thread_local! {
    static IS_FAULTING: Cell<bool> = const { Cell::new(false) };
}

/// The action for SIGSEGV that was in place before [`on_fault`].
static PREVIOUS_ACTION: OnceLock<libc::sigaction> = OnceLock::new();

/// Gives the calling thread the settings of a program's thread, unless it has them.
pub fn begin() {
    if !IS_FAULTING.get() {
        PREVIOUS_ACTION.get_or_init(install_handler);
        set_faulting(true);
    }
}

/// Restores the calling thread's own settings.
pub fn end() {
    set_faulting(false);
}

/// Whether the processor and the kernel can make `cpuid` fault.
pub fn can_cpuid_fault() -> bool {
    // SAFETY: the call takes no pointers, and sets the mode that the thread has.
    unsafe { libc::syscall(libc::SYS_arch_prctl, ARCH_SET_CPUID, u64::from(!IS_FAULTING.get())) == 0 }
}

/// Not every processor can make `cpuid` fault, so errors are ignored.
fn set_faulting(is_faulting: bool) {
    IS_FAULTING.set(is_faulting);
    let mode = if is_faulting { libc::PR_TSC_SIGSEGV } else { libc::PR_TSC_ENABLE };
    // SAFETY: the calls take no pointers, and `on_fault` handles the faults that follow.
    unsafe {
        libc::syscall(libc::SYS_prctl, i64::from(libc::PR_SET_TSC), i64::from(mode));
        libc::syscall(libc::SYS_arch_prctl, ARCH_SET_CPUID, u64::from(!is_faulting));
    }
}

fn install_handler() -> libc::sigaction {
    // SAFETY: zeros are a valid action, and the handler has the signature that SA_SIGINFO requires.
    unsafe {
        let (mut action, mut previous): (libc::sigaction, libc::sigaction) = std::mem::zeroed();
        action.sa_sigaction = on_fault as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
        // The alternate stack has room for one handler, and a second one, such as that of SIGTERM, would overflow it.
        libc::sigfillset(&mut action.sa_mask);
        assert_eq!(libc::sigaction(libc::SIGSEGV, &action, &mut previous), 0, "SIGSEGV can be handled");
        previous
    }
}

/// Lets the faulting instruction run again: without faulting if it is one of ours, and otherwise under the previous action.
extern "C" fn on_fault(_: i32, info: *mut libc::siginfo_t, context: *mut libc::ucontext_t) {
    // SAFETY: the kernel passes valid pointers. SI_KERNEL means a protection fault, so the instruction was fetched and is mapped.
    unsafe {
        let errno = *libc::__errno_location();
        let code = (*context).uc_mcontext.gregs[libc::REG_RIP as usize] as *const u8;
        if (*info).si_code == libc::SI_KERNEL && Instruction::decode(|index| Some(*code.add(index))).is_some() {
            set_faulting(false);
        } else {
            libc::sigaction(libc::SIGSEGV, PREVIOUS_ACTION.get().unwrap_or(&std::mem::zeroed()), std::ptr::null_mut());
        }
        *libc::__errno_location() = errno;
    }
}
