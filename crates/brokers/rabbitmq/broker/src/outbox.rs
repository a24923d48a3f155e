//! Buffers the frames for a socket, so that the node never waits for a slow peer.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use bytes::Bytes;
use host::{FrameSender, Notify};
use trace::EventId;

/// The frames that the node has sent on one connection and the socket has not taken yet.
#[derive(Default)]
pub struct Outbox {
    frames: RefCell<VecDeque<(EventId, Bytes)>>,
    bytes: Cell<usize>,
    is_closed: Cell<bool>,
    changed: Notify,
    closed: Notify,
}

impl Outbox {
    pub fn push(&self, cause: EventId, frame: Bytes) {
        self.bytes.set(self.bytes.get() + frame.len());
        self.frames.borrow_mut().push_back((cause, frame));
        self.changed.notify_one();
    }

    pub fn bytes(&self) -> usize {
        self.bytes.get()
    }

    /// Announces that no more frames follow.
    pub fn close(&self) {
        self.is_closed.set(true);
        self.changed.notify_one();
        self.closed.notify_waiters();
    }

    /// Waits for [`Outbox::close`].
    pub async fn closed(&self) {
        if !self.is_closed.get() {
            self.closed.notified().await;
        }
    }

    /// Waits for the next frame. Returns `None` if the outbox is closed and empty.
    pub async fn next(&self) -> Option<(EventId, Bytes)> {
        loop {
            let next = self.frames.borrow_mut().pop_front();
            assert!(next.is_some() || self.bytes.get() == 0, "an empty outbox counts no bytes");
            match next {
                Some((cause, frame)) => {
                    self.bytes.set(self.bytes.get() - frame.len());
                    return Some((cause, frame));
                }
                None if self.is_closed.get() => return None,
                None => self.changed.notified().await,
            }
        }
    }

    /// Writes frames until the socket fails, or the outbox is closed and empty.
    pub async fn write_to(&self, sender: &FrameSender) {
        while let Some((cause, frame)) = self.next().await {
            if sender.send(cause, frame).await.is_err() {
                return;
            }
        }
    }
}
