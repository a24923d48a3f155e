//! Which tasks of the scheduler are ready. A waker is the id of its task, so making, cloning and dropping one costs nothing.

use std::cell::RefCell;
use std::task::{RawWaker, RawWakerVTable, Waker};

/// A task: the order in which it was spawned, and in the lowest bits its place among those that live.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TaskId(usize);

const PLACES: usize = 1 << 24;

impl TaskId {
    pub fn place(self) -> usize {
        self.0 % PLACES
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Waiting,
    /// In the queue, or held back while its node is paused.
    Ready,
    Running,
    /// Running, and ready again after that.
    Woken,
    Ended,
}

/// The tasks of a thread's world.
pub(super) struct Tasks {
    /// By place.
    states: Vec<(TaskId, State)>,
    free: Vec<usize>,
    spawned: usize,
    queue: Vec<TaskId>,
}

thread_local! {
    static TASKS: RefCell<Tasks> =
        const { RefCell::new(Tasks { states: Vec::new(), free: Vec::new(), spawned: 0, queue: Vec::new() }) };
}

/// Gives `change` this thread's tasks.
#[inline]
pub(super) fn with_tasks<T>(change: impl FnOnce(&mut Tasks) -> T) -> T {
    TASKS.with_borrow_mut(change)
}

/// As [`with_tasks`], for a caller that looks at them again and again.
#[inline]
pub(super) fn holding_tasks(hold: impl FnOnce(&RefCell<Tasks>)) {
    TASKS.with(hold);
}

impl Tasks {
    /// A new task, which is ready.
    pub fn add(&mut self) -> TaskId {
        let place = self.free.pop().unwrap_or(self.states.len());
        assert!(place < PLACES, "over 16 million tasks at once");
        self.spawned += 1;
        let id = TaskId(self.spawned * PLACES + place);
        self.states.resize(self.states.len().max(place + 1), (id, State::Ended));
        self.states[place] = (id, State::Ready);
        self.queue.push(id);
        id
    }

    /// Takes the task that `choose` picks among so many out of the queue. It counts as running.
    #[inline]
    pub fn take(&mut self, choose: impl FnOnce(usize) -> usize) -> Option<TaskId> {
        if self.queue.is_empty() {
            return None;
        }
        let id = self.queue.swap_remove(choose(self.queue.len()));
        self.states[id.place()].1 = State::Running;
        Some(id)
    }

    /// A task that was taken does not run until [`Tasks::release`].
    pub fn hold(&mut self, id: TaskId) {
        self.states[id.place()].1 = State::Ready;
    }

    pub fn release(&mut self, id: TaskId) {
        self.queue.push(id);
    }

    /// A task has had its turn, and goes on later.
    #[inline]
    pub fn suspend(&mut self, id: TaskId) {
        if std::mem::replace(&mut self.states[id.place()].1, State::Waiting) == State::Woken {
            self.wake(id);
        }
    }

    /// From now on the task's wakers do nothing.
    pub fn end(&mut self, id: TaskId) {
        self.states[id.place()].1 = State::Ended;
        self.free.push(id.place());
    }

    #[inline]
    fn wake(&mut self, id: TaskId) {
        let Some((_, state)) = self.states.get_mut(id.place()).filter(|(known, _)| *known == id) else { return };
        if *state == State::Waiting {
            *state = State::Ready;
            self.queue.push(id);
        } else if *state == State::Running {
            *state = State::Woken;
        }
    }
}

/// Makes a task ready, unless it is already or has ended.
pub(super) fn wake(id: TaskId) {
    // A value in another thread-local may wake a task while the thread ends.
    let _ = TASKS.try_with(|tasks| tasks.borrow_mut().wake(id));
}

static VTABLE: RawWakerVTable =
    RawWakerVTable::new(|id| RawWaker::new(id, &VTABLE), wake_by_address, wake_by_address, |_| {});

fn wake_by_address(id: *const ()) {
    wake(TaskId(id.addr()));
}

/// The waker of a task.
#[inline]
pub(super) fn waker(id: TaskId) -> Waker {
    // SAFETY: the pointer is a number that no function of the table reads through, and they touch the calling thread's state only.
    unsafe { Waker::new(std::ptr::without_provenance(id.0), &VTABLE) }
}

/// The task of a waker that [`waker`] made.
#[inline]
pub(super) fn task_of(waker: &Waker) -> Option<TaskId> {
    std::ptr::eq(waker.vtable(), &VTABLE).then(|| TaskId(waker.data().addr()))
}
