//! Releases the robust mutexes of a thread that ends (set_robust_list(2)). The kernel would not, because they hold its simulated id.

use std::io;

use super::futex::Scope;
use super::signals::is_fatal;
use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::sys::tracee::Tracee;
use crate::linux::thread::{Id, Thread};

/// The size of `struct robust_list_head`.
const HEAD_SIZE: u64 = 24;
/// The kernel's limit on the entries that it follows.
const MAX_ENTRIES: usize = 2048;

/// The addresses of the futexes in a thread's list, and of the one that it is locking or unlocking.
fn futexes(tracee: Tracee, head: u64) -> Vec<u64> {
    let Some([first, offset, pending]) = (head != 0).then(|| tracee.read_words(head).ok()).flatten() else {
        return Vec::new();
    };
    // The lowest bit of a pointer marks a futex with priority inheritance.
    let next = |entry: &u64| tracee.read_words(*entry).ok().map(|[next]| next & !1);
    let entries = std::iter::successors(Some(first & !1), next).take_while(|entry| *entry != head).take(MAX_ENTRIES);
    entries.chain((pending != 0).then_some(pending & !1)).map(|entry| entry.wrapping_add(offset)).collect()
}

impl LiveProgram {
    pub(super) fn set_robust_list(&mut self, call: Call) -> io::Result<Response> {
        if call.arguments[1] != HEAD_SIZE {
            return Ok(failure(libc::EINVAL));
        }
        self.thread(call.thread).robust_list = call.arguments[0];
        Ok(SUCCESS)
    }

    /// Marks the thread's futexes with `FUTEX_OWNER_DIED`, and wakes their waiters. Like the kernel, it ignores an invalid list.
    pub(super) fn release_robust_futexes(&mut self, id: Id) {
        let Thread { tracee, process, robust_list, .. } = *self.thread(id);
        for address in futexes(tracee, robust_list) {
            let Ok(word) = tracee.read_int(address).map(i32::cast_unsigned) else { continue };
            if word & libc::FUTEX_TID_MASK == id as u32 {
                let _ = tracee.write(address, &(word & libc::FUTEX_WAITERS | libc::FUTEX_OWNER_DIED).to_le_bytes());
            }
            // The first waiter may end with this thread, so all are woken.
            self.futex_wake(Scope { process, is_shared: true }, address, u32::MAX, usize::MAX);
        }
    }

    pub(super) fn release_robust_futexes_of_process(&mut self, process: Id) {
        let threads = self.threads.iter().filter(|(_, thread)| thread.process == process);
        threads.map(|(id, _)| *id).collect::<Vec<Id>>().into_iter().for_each(|id| self.release_robust_futexes(id));
    }

    /// Releases the futexes of a process that a signal is about to end, since its memory is gone afterwards.
    pub(in crate::linux) fn before_signal(&mut self, id: Id, signal: i32) -> io::Result<()> {
        let Thread { tracee, process, .. } = *self.thread(id);
        // Only another process could notice, and reading the status would slow down the many signals of a JVM or of Go.
        if self.processes.len() > 1 && is_fatal(&tracee.status()?, signal) {
            self.release_robust_futexes_of_process(process);
        }
        Ok(())
    }
}
