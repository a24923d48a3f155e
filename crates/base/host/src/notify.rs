//! Wakes tasks on the same thread, without the lock that tokio's `Notify` takes for nearly every call.

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

/// A single-threaded equivalent of `tokio::sync::Notify`.
#[derive(Default)]
pub struct Notify {
    /// Set by a [`Notify::notify_one`] that found no waiter.
    permit: Cell<bool>,
    /// The number of calls to [`Notify::notify_waiters`].
    broadcast_count: Cell<u64>,
    next_waiter_id: Cell<u64>,
    /// Oldest first.
    waiters: RefCell<Vec<Waiter>>,
}

struct Waiter {
    waiter_id: u64,
    /// `None` once [`Notify::notify_one`] has chosen this waiter.
    waker: Option<Waker>,
}

impl Notify {
    /// Creates a `Notify` without a stored permit.
    pub fn new() -> Notify {
        Notify::default()
    }

    /// Waits for a permit, or for a [`Notify::notify_waiters`] after this call. Cancel-safe: a dropped future passes
    /// its permit to the next waiter.
    #[inline]
    pub fn notified(&self) -> Notified<'_> {
        Notified { notify: self, broadcast_count: self.broadcast_count.get(), state: State::New }
    }

    /// Wakes the task that has waited longest. If no task waits, stores a permit for the next one.
    pub fn notify_one(&self) {
        let first = self.waiters.borrow_mut().iter_mut().find_map(|waiter| waiter.waker.take());
        match first {
            Some(waker) => waker.wake(),
            None => self.permit.set(true),
        }
    }

    /// Wakes all waiting tasks, without storing a permit.
    #[inline]
    pub fn notify_waiters(&self) {
        self.broadcast_count.set(self.broadcast_count.get() + 1);
        self.waiters.borrow_mut().retain_mut(|waiter| waiter.waker.take().map(Waker::wake).is_none());
    }

    fn remove_waiter(&self, waiter_id: u64) {
        let removed = self.waiters.borrow_mut().extract_if(.., |waiter| waiter.waiter_id == waiter_id).next();
        if removed.is_some_and(|removed| removed.waker.is_none()) {
            self.notify_one();
        }
    }
}

/// The future of [`Notify::notified`].
pub struct Notified<'a> {
    notify: &'a Notify,
    broadcast_count: u64,
    state: State,
}

#[derive(Clone, Copy)]
enum State {
    New,
    Waiting(u64),
    Done,
}

impl Future for Notified<'_> {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let notify = self.notify;
        let mut waiters = notify.waiters.borrow_mut();
        match self.state {
            State::New if notify.broadcast_count.get() == self.broadcast_count && !notify.permit.take() => {
                let waiter_id = notify.next_waiter_id.replace(notify.next_waiter_id.get() + 1);
                waiters.push(Waiter { waiter_id, waker: Some(cx.waker().clone()) });
                self.state = State::Waiting(waiter_id);
                return Poll::Pending;
            }
            State::Waiting(waiter_id) => {
                if let Some(index) = waiters.iter().position(|waiter| waiter.waiter_id == waiter_id) {
                    if let Some(waker) = &mut waiters[index].waker {
                        waker.clone_from(cx.waker());
                        return Poll::Pending;
                    }
                    waiters.remove(index);
                }
            }
            State::New | State::Done => {}
        }
        self.state = State::Done;
        Poll::Ready(())
    }
}

impl Drop for Notified<'_> {
    #[inline]
    fn drop(&mut self) {
        if let State::Waiting(waiter_id) = self.state {
            self.notify.remove_waiter(waiter_id);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::task::Wake;

    use super::*;
    use crate::Entropy;

    #[derive(Default)]
    struct WakeFlag(AtomicBool);

    impl Wake for WakeFlag {
        fn wake(self: Arc<Self>) {
            self.0.store(true, Ordering::Relaxed);
        }
    }

    #[test]
    fn any_call_sequence_wakes_and_completes_the_same_futures_as_tokio() {
        let mut entropy = Entropy::new(1, &["notify"]);
        for _ in 0..3000 {
            let (ours, tokios) = (Notify::new(), tokio::sync::Notify::new());
            let waiter = || {
                let both: [crate::BoxFuture<'_, ()>; 2] = [Box::pin(ours.notified()), Box::pin(tokios.notified())];
                both.map(|future| (future, Arc::new(WakeFlag::default())))
            };
            let mut waiters = [waiter(), waiter(), waiter()];
            for _ in 0..30 {
                let chosen = &mut waiters[entropy.below(3) as usize];
                match entropy.below(8) {
                    0 | 1 => _ = (ours.notify_one(), tokios.notify_one()),
                    2 => _ = (ours.notify_waiters(), tokios.notify_waiters()),
                    3 | 4 => *chosen = waiter(),
                    _ => {
                        let [our, their] = chosen.each_mut().map(|(future, woken)| {
                            future.as_mut().poll(&mut Context::from_waker(&woken.clone().into()))
                        });
                        assert_eq!(our, their);
                    }
                }
                for [(_, our), (_, their)] in &waiters {
                    assert_eq!(our.0.swap(false, Ordering::Relaxed), their.0.swap(false, Ordering::Relaxed));
                }
            }
        }
    }
}
