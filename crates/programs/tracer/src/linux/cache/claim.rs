//! Lets a worker wait for the steps that another is recording, so that only one of them pays for a boot.

use std::cell::Cell;
use std::fs::{self, File, TryLockError};
use std::path::PathBuf;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The number of intervals after which a worker does the work itself. The wait counts against the timeout of its run.
const MAX_POLLS: u32 = 3000;

thread_local! {
    /// The number of this run's claims. A run with one waits for no other, so runs cannot wait for each other.
    static HELD: Cell<u32> = const { Cell::new(0) };
}

/// The lock that tells other workers that this one records the steps from some position on.
pub struct Claim {
    path: PathBuf,
    _lock: File,
}

impl Claim {
    /// Locks a file, after waiting for its current holder.
    pub fn acquire(path: PathBuf) -> Option<Claim> {
        let (lock, mut polls) = (File::create(&path).ok()?, 0..MAX_POLLS);
        while let Err(error) = lock.try_lock() {
            polls.next().filter(|_| matches!(error, TryLockError::WouldBlock) && HELD.get() == 0)?;
            std::thread::sleep(POLL_INTERVAL);
        }
        HELD.set(HELD.get() + 1);
        Some(Claim { path, _lock: lock })
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        HELD.set(HELD.get() - 1);
        _ = fs::remove_file(&self.path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_waits_for_the_claim_of_another_unless_it_has_one_itself() {
        let folder = tempfile::tempdir().unwrap();
        let acquire = |name| Claim::acquire(folder.path().join(name));
        let first = acquire("a").unwrap();
        std::thread::scope(|scope| {
            let waiting = scope.spawn(|| acquire("a").is_some());
            assert_eq!(scope.spawn(|| ["b", "a"].map(acquire).map(|it| it.is_some())).join().unwrap(), [true, false]);
            assert!(!waiting.is_finished());
            drop(first);
            assert!(waiting.join().unwrap());
        });
    }
}
