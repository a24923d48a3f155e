//! Models a broker's request handler threads (`num.io.threads`). A thread that waits for the disk is blocked. When all
//! are blocked, heartbeats, metadata requests and follower fetches wait too.

use tokio::sync::{Semaphore, SemaphorePermit};

/// The pool of request handler threads.
pub struct IoThreads(Semaphore);

impl IoThreads {
    pub fn new(count: i64) -> IoThreads {
        IoThreads(Semaphore::new(usize::try_from(count).unwrap_or(1).clamp(1, Semaphore::MAX_PERMITS)))
    }

    /// Waits in arrival order until a thread is free, without occupying it.
    pub async fn wait_until_free(&self) {
        // While a thread is free, no request is queued.
        if self.0.available_permits() == 0 {
            drop(self.occupy().await);
        }
    }

    /// Occupies a thread until the permit is dropped.
    pub async fn occupy(&self) -> SemaphorePermit<'_> {
        self.0.acquire().await.expect("the semaphore is never closed")
    }
}
