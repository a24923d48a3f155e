//! Tracks which of the scheduler's tasks are ready. A waker is just a task id, so creating, cloning and dropping one is
//! free.

use std::cell::RefCell;
use std::task::{RawWaker, RawWakerVTable, Waker};

/// Identifies a task. The high bits hold its spawn order, and the low bits its slot among the live tasks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TaskId(usize);

const MAX_TASKS: usize = 1 << 24;

impl TaskId {
    pub fn slot(self) -> usize {
        self.0 % MAX_TASKS
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Waiting,
    /// In the queue, or held while its node is paused.
    Ready,
    Running,
    /// Woken while running, so it is queued again after the poll.
    Woken,
    Ended,
}

/// The task states and the ready queue of this thread's world.
pub(super) struct ReadyQueue {
    /// Indexed by [`TaskId::slot`].
    states: Vec<(TaskId, State)>,
    free: Vec<usize>,
    spawned: usize,
    queue: Vec<TaskId>,
}

thread_local! {
    static READY_QUEUE: RefCell<ReadyQueue> =
        const { RefCell::new(ReadyQueue { states: Vec::new(), free: Vec::new(), spawned: 0, queue: Vec::new() }) };
}

/// Calls `f` with this thread's ready queue.
#[inline]
pub(super) fn with_ready_queue<T>(f: impl FnOnce(&mut ReadyQueue) -> T) -> T {
    READY_QUEUE.with_borrow_mut(f)
}

/// Like [`with_ready_queue`], but passes the cell, for a caller that borrows it repeatedly.
#[inline]
pub(super) fn with_ready_queue_cell(f: impl FnOnce(&RefCell<ReadyQueue>)) {
    READY_QUEUE.with(f);
}

impl ReadyQueue {
    /// Allocates an id for a new task, and queues it.
    pub fn add(&mut self) -> TaskId {
        let slot = self.free.pop().unwrap_or(self.states.len());
        assert!(slot < MAX_TASKS, "over 16 million tasks at once");
        self.spawned += 1;
        let id = TaskId(self.spawned * MAX_TASKS + slot);
        self.states.resize(self.states.len().max(slot + 1), (id, State::Ended));
        self.states[slot] = (id, State::Ready);
        self.queue.push(id);
        id
    }

    /// Dequeues a task and marks it as running. `choose` gets the queue's length and returns an index.
    #[inline]
    pub fn take(&mut self, choose: impl FnOnce(usize) -> usize) -> Option<TaskId> {
        if self.queue.is_empty() {
            return None;
        }
        let id = self.queue.swap_remove(choose(self.queue.len()));
        self.states[id.slot()].1 = State::Running;
        Some(id)
    }

    /// Keeps a dequeued task from running until [`ReadyQueue::release`].
    pub fn hold(&mut self, id: TaskId) {
        self.states[id.slot()].1 = State::Ready;
    }

    pub fn release(&mut self, id: TaskId) {
        self.queue.push(id);
    }

    /// Marks a task as waiting after a pending poll, or queues it again if it was woken during the poll.
    #[inline]
    pub fn suspend(&mut self, id: TaskId) {
        if std::mem::replace(&mut self.states[id.slot()].1, State::Waiting) == State::Woken {
            self.wake(id);
        }
    }

    /// Frees a task's slot. Its wakers then do nothing.
    pub fn end(&mut self, id: TaskId) {
        self.states[id.slot()].1 = State::Ended;
        self.free.push(id.slot());
    }

    #[inline]
    fn wake(&mut self, id: TaskId) {
        let Some((_, state)) = self.states.get_mut(id.slot()).filter(|(known, _)| *known == id) else { return };
        if *state == State::Waiting {
            *state = State::Ready;
            self.queue.push(id);
        } else if *state == State::Running {
            *state = State::Woken;
        }
    }
}

/// Queues a task, unless it is already queued or has ended.
pub(super) fn wake(id: TaskId) {
    // The destructor of another thread-local may wake a task while the thread exits.
    let _ = READY_QUEUE.try_with(|queue| queue.borrow_mut().wake(id));
}

static VTABLE: RawWakerVTable =
    RawWakerVTable::new(|id| RawWaker::new(id, &VTABLE), wake_by_address, wake_by_address, |_| {});

fn wake_by_address(id: *const ()) {
    wake(TaskId(id.addr()));
}

/// Creates a waker for a task.
#[inline]
pub(super) fn waker(id: TaskId) -> Waker {
    // SAFETY: the pointer is only a number. The vtable's functions never dereference it, and touch only the calling
    // thread's state.
    unsafe { Waker::new(std::ptr::without_provenance(id.0), &VTABLE) }
}

/// Returns the task of a waker, if [`waker`] created it.
#[inline]
pub(super) fn task_of(waker: &Waker) -> Option<TaskId> {
    std::ptr::eq(waker.vtable(), &VTABLE).then(|| TaskId(waker.data().addr()))
}
