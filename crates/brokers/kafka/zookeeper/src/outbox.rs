//! Sends frames without blocking the caller: a background task drains a queue into the connection.

use std::cell::Cell;
use std::rc::Rc;

use bytes::Bytes;
use host::{FrameSender, Host, Notify, Task};
use tokio::sync::mpsc;
use trace::EventId;

/// A connection's sending half. Dropping it sends the queued frames and then closes the connection.
pub(crate) struct Outbox {
    queue: mpsc::UnboundedSender<(EventId, Bytes)>,
    last_sent: Rc<Cell<EventId>>,
    queued_bytes: Rc<Cell<usize>>,
    close_signal: Rc<Notify>,
    task: Task,
}

impl Outbox {
    /// Spawns the sending task. [`Outbox::last_sent`] returns `opened` until the first frame is sent.
    pub(crate) fn new(host: &Host, sender: FrameSender, opened: EventId) -> Outbox {
        let (queue, mut queued) = mpsc::unbounded_channel::<(EventId, Bytes)>();
        let last_sent = Rc::new(Cell::new(opened));
        let queued_bytes = Rc::new(Cell::new(0));
        let close_signal = Rc::new(Notify::new());
        let (sent, unsent, closing) = (Rc::clone(&last_sent), Rc::clone(&queued_bytes), Rc::clone(&close_signal));
        let task = host.spawn("outbox", async move {
            while let Some((cause, frame)) = queued.recv().await {
                unsent.set(unsent.get() - frame.len());
                let result = tokio::select! {
                    biased;
                    () = closing.notified() => break,
                    result = sender.send(cause, frame) => result,
                };
                match result {
                    Ok(id) => sent.set(id),
                    // The receiving half sees the error too.
                    Err(_) => return,
                }
            }
            sender.close();
        });
        Outbox { queue, last_sent, queued_bytes, close_signal, task }
    }

    /// Queues a frame.
    pub(crate) fn send(&self, cause: EventId, frame: Bytes) {
        self.queued_bytes.set(self.queued_bytes.get() + frame.len());
        // An error means that the connection is gone, which the receiving half reports.
        let _ = self.queue.send((cause, frame));
    }

    /// The `FrameSent` event of the last frame that the kernel accepted. Used as the cause of a timeout.
    pub(crate) fn last_sent(&self) -> EventId {
        self.last_sent.get()
    }

    /// The size of the backlog, which grows while the peer does not read.
    pub(crate) fn queued_bytes(&self) -> usize {
        self.queued_bytes.get()
    }

    /// Discards the queue, and closes the connection after the frames that the kernel has already accepted.
    pub(crate) fn close_discarding_queue(self) {
        self.close_signal.notify_one();
    }

    /// Cancels the sending task and discards the queue. The connection closes when its receiving half is dropped.
    pub(crate) fn abort(self) {
        self.task.cancel();
    }
}
