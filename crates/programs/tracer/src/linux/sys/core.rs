//! Pins the tracer and its programs to one processor core, which makes the switches between them cheap.

use std::cell::RefCell;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::rc::{Rc, Weak};

use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

use crate::linux::arch::faulting;

thread_local! {
    static CORE: RefCell<Weak<Core>> = const { RefCell::new(Weak::new()) };
}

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
}

impl Drop for Core {
    fn drop(&mut self) {
        faulting::end();
        if let Some(allowed) = &self.allowed {
            let _ = sched_setaffinity(None, allowed);
        }
    }
}
