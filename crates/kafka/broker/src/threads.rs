//! A broker's request handlers (`num.io.threads`). One that waits for a disk does nothing else meanwhile. When all of them wait, so do
//! heartbeats, metadata and followers' fetches.

use tokio::sync::{Semaphore, SemaphorePermit};

/// The request handlers.
pub struct Threads(Semaphore);

impl Threads {
    /// So many of them.
    pub fn new(count: i64) -> Threads {
        Threads(Semaphore::new(usize::try_from(count).unwrap_or(1).clamp(1, Semaphore::MAX_PERMITS)))
    }

    /// Waits until a handler is free, in the order in which requests came.
    pub async fn turn(&self) {
        // As long as one is free, no request waits.
        if self.0.available_permits() == 0 {
            drop(self.occupy().await);
        }
    }

    /// Keeps a handler busy until the result is dropped.
    pub async fn occupy(&self) -> SemaphorePermit<'_> {
        self.0.acquire().await.expect("the handlers live as long as their broker")
    }
}
