//! The parts of a connection's task that do not depend on the version of AMQP. The client for AMQP 0-9-1 uses them too.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use host::{FrameSender, Host, Notify, Task};
use trace::EventId;

/// The time for writing the last frames of a closed connection, such as the response to close.
const LINGER: Duration = Duration::from_secs(1);

/// Cancels a connection's task, and so closes its socket, when the last handle is dropped.
pub struct CancelOnDrop(pub Task);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

/// The frames that a socket has not taken yet.
#[derive(Default)]
pub struct FrameQueue {
    frames: RefCell<VecDeque<(Bytes, EventId)>>,
    bytes: Cell<usize>,
    pushed: Notify,
}

impl FrameQueue {
    /// Adds a frame with its cause.
    pub fn push(&self, frame: Bytes, cause: EventId) {
        self.bytes.set(self.bytes.get() + frame.len());
        self.frames.borrow_mut().push_back((frame, cause));
        self.pushed.notify_waiters();
    }

    /// The size of the waiting frames.
    pub fn bytes(&self) -> usize {
        self.bytes.get()
    }

    /// Waits for the next [`FrameQueue::push`].
    pub async fn pushed(&self) {
        self.pushed.notified().await;
    }

    /// Writes frames as they come, and never returns. After a failed write the reader reports the end, once it has handled the
    /// frames that arrived before.
    pub async fn write(&self, sender: &FrameSender) {
        while self.write_waiting(sender).await {
            self.pushed().await;
        }
        std::future::pending().await
    }

    /// Writes the last frames of a connection that has ended.
    pub async fn linger(&self, host: &Host, sender: &FrameSender) {
        // The reason for the end is known already, so a failure to write changes nothing.
        let _ = host.timeout(LINGER, self.write_waiting(sender)).await;
    }

    /// Returns false if the socket has ended. Cancel-safe.
    async fn write_waiting(&self, sender: &FrameSender) -> bool {
        loop {
            let Some((frame, cause)) = self.frames.borrow().front().cloned() else { return true };
            let length = frame.len();
            if sender.send(cause, frame).await.is_err() {
                return false;
            }
            self.frames.borrow_mut().pop_front();
            self.bytes.set(self.bytes.get() - length);
        }
    }
}
