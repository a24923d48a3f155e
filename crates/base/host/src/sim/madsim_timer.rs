//! Wraps madsim's clock and one of its timers, for a world that runs in a madsim runtime.

use std::cell::RefCell;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Waker};
use std::time::{Duration, Instant};

use madsim::time::{Sleep, TimeHandle};

/// A resettable timer. Times are nanoseconds since the start of the run.
pub(super) struct MadsimTimer {
    time: TimeHandle,
    start: Instant,
    sleep: RefCell<Pin<Box<Sleep>>>,
}

impl MadsimTimer {
    /// Must be called inside a madsim runtime.
    pub fn new() -> MadsimTimer {
        let time = TimeHandle::current();
        let sleep = RefCell::new(Box::pin(time.sleep(Duration::ZERO)));
        MadsimTimer { start: time.now_instant() - time.elapsed(), time, sleep }
    }

    pub fn now(&self) -> u64 {
        crate::clock::nanos(self.time.elapsed())
    }

    /// Wakes `task` at the deadline. Returns whether the deadline has already passed.
    pub fn set(&self, deadline: u64, task: &Waker) -> bool {
        let mut sleep = self.sleep.borrow_mut();
        sleep.as_mut().reset(self.start + Duration::from_nanos(deadline));
        sleep.as_mut().poll(&mut Context::from_waker(task)).is_ready()
    }
}
