//! Makes the switches between the tracer and its programs cheap: they share one processor core, with the same settings.
//!
//! In a program, `rdtsc` and `cpuid` fault. If they did not in the tracer, the kernel would write control registers at each
//! switch, which is slow in a virtual machine. So they fault in the tracer too, until it executes one.

use std::cell::{Cell, RefCell};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::rc::{Rc, Weak};
use std::sync::OnceLock;

use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

use crate::linux::x86_64::ARCH_SET_CPUID;
use crate::linux::x86_64::instructions::Instruction;

thread_local! {
    static CORE: RefCell<Weak<Core>> = const { RefCell::new(Weak::new()) };
    static IS_FAULTING: Cell<bool> = const { Cell::new(false) };
}

/// The action for SIGSEGV that was in place before [`on_fault`].
static PREVIOUS_ACTION: OnceLock<libc::sigaction> = OnceLock::new();

/// Pins the calling thread, and the programs that it starts, to one core. Dropping the last handle restores the thread.
pub struct Core {
    allowed: Option<CpuSet>,
    /// Tells other tracers on this machine that the core is in use.
    _claim: Option<UnixDatagram>,
}

impl Core {
    /// Returns the calling thread's core. A new one is the current core, or another if a tracer has claimed that.
    pub fn of_this_thread() -> Rc<Core> {
        CORE.with_borrow_mut(|shared| {
            shared.upgrade().unwrap_or_else(|| {
                let core = Rc::new(Core::claim());
                *shared = Rc::downgrade(&core);
                core
            })
        })
    }

    fn claim() -> Core {
        let allowed = sched_getaffinity(None).ok();
        // SAFETY: the call takes no pointers.
        let current = usize::try_from(unsafe { libc::sched_getcpu() }).unwrap_or(0) % CpuSet::MAX_CPU;
        let mut candidates =
            (current..CpuSet::MAX_CPU).chain(0..current).filter(|core| allowed.is_some_and(|set| set.is_set(*core)));
        let bind = |core| UnixDatagram::bind_addr(&SocketAddr::from_abstract_name(format!("odradek-core-{core}"))?);
        let (core, claim) = candidates.find_map(|core| Some((core, bind(core).ok()?))).unzip();
        let mut only = CpuSet::new();
        only.set(core.unwrap_or(current));
        // Pinning affects only the speed.
        let _ = sched_setaffinity(None, &only);
        Core { allowed, _claim: claim }
    }

    /// Gives the calling thread the settings of a program's thread, unless it has them.
    pub fn match_settings(&self) {
        if !IS_FAULTING.get() {
            PREVIOUS_ACTION.get_or_init(install_handler);
            set_faulting(true);
        }
    }
}

impl Drop for Core {
    fn drop(&mut self) {
        set_faulting(false);
        if let Some(allowed) = &self.allowed {
            let _ = sched_setaffinity(None, allowed);
        }
    }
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
