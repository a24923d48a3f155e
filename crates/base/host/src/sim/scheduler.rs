//! Runs tasks in the same order and at the same times as madsim's executor, but without its locks, which cost more than
//! most polls.
//!
//! The scheduler draws the same random numbers as madsim 0.2.34 (`Executor::run_all_ready`). tests/all/executors.rs
//! compares the two.

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::mem::ManuallyDrop;
use std::pin::Pin;
use std::rc::{Rc, Weak};
use std::task::{Context, Poll};

use rand_08::{Rng, RngCore, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use super::heap::TimerHeap;
use super::node::Process;
use super::task::TaskFuture;
use super::wake::{self, ReadyQueue, TaskId, with_ready_queue, with_ready_queue_cell};

/// The simulated duration of one poll, in nanoseconds.
const POLL_DURATION_NS: std::ops::Range<u64> = 50..100;
/// When no task is ready, time advances this many nanoseconds past the next deadline.
const TIMER_OVERSHOOT_NS: u64 = 50;

/// The time at which `SystemTime` starts in a madsim runtime with this seed, in milliseconds since the Unix epoch.
pub(super) fn madsim_start_ms(seed: u64) -> i64 {
    draw_start_seconds(&mut Xoshiro256PlusPlus::seed_from_u64(seed)) as i64 * 1000
}

/// madsim's first draw: a second in or near the year 2022 (`TimeRuntime::new`).
fn draw_start_seconds(rng: &mut Xoshiro256PlusPlus) -> u64 {
    const YEAR_SECONDS: u64 = 60 * 60 * 24 * 365;
    (2022 - 1970) * YEAR_SECONDS + rng.gen_range(0..YEAR_SECONDS)
}

/// A single-threaded executor that polls ready tasks in a seeded random order.
pub(super) struct Scheduler {
    /// Indexed by [`TaskId::slot`].
    tasks: RefCell<Vec<Option<Rc<Task>>>>,
    /// Tasks that were chosen to run while their node was paused, in that order.
    paused_tasks: RefCell<Vec<Rc<Task>>>,
    rng: RefCell<Xoshiro256PlusPlus>,
}

pub(super) struct Task {
    id: TaskId,
    /// `None` for a world task.
    process: Option<Rc<Process>>,
    future: RefCell<Option<TaskFuture>>,
    cancelled: Cell<bool>,
}

impl Task {
    /// Cancels the task. Its future is dropped when the task is next chosen to run.
    pub fn cancel(&self) {
        self.cancelled.set(true);
        wake::wake(self.id);
    }

    fn belongs_to(&self, process: &Rc<Process>) -> bool {
        self.process.as_ref().is_some_and(|owner| Rc::ptr_eq(owner, process))
    }
}

impl Scheduler {
    /// Creates a scheduler whose generator is in the same state as that of a madsim runtime with this seed at its first
    /// poll.
    pub fn new(seed: u64) -> Scheduler {
        let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
        // Before that poll madsim draws its start time, and chooses among one task.
        draw_start_seconds(&mut rng);
        rng.gen_range(0..1_usize);
        Scheduler { tasks: RefCell::default(), paused_tasks: RefCell::default(), rng: RefCell::new(rng) }
    }

    /// Draws from the generator that decides the order of tasks.
    pub fn random(&self) -> u64 {
        self.rng.borrow_mut().next_u64()
    }

    /// Adds a task and marks it as ready.
    pub fn spawn(&self, future: TaskFuture) -> Weak<Task> {
        let (id, mut tasks) = (with_ready_queue(ReadyQueue::add), self.tasks.borrow_mut());
        if tasks.len() == id.slot() {
            tasks.push(None);
        }
        let task =
            Task { id, process: future.process(), future: RefCell::new(Some(future)), cancelled: Cell::new(false) };
        Rc::downgrade(tasks[id.slot()].insert(Rc::new(task)))
    }

    /// Drops the tasks of a dead process: those held by a pause now, and the others when they are next chosen to run.
    pub fn kill(&self, process: &Rc<Process>) {
        self.take_paused_tasks(process).iter().for_each(|task| self.end(task));
        let tasks = self.tasks.borrow();
        let mut task_ids: Vec<TaskId> =
            tasks.iter().flatten().filter(|task| task.belongs_to(process)).map(|it| it.id).collect();
        task_ids.sort_unstable();
        task_ids.into_iter().for_each(wake::wake);
    }

    /// Requeues the tasks that were held while the process was paused.
    pub fn resume(&self, process: &Rc<Process>) {
        self.take_paused_tasks(process).iter().for_each(|task| with_ready_queue(|queue| queue.release(task.id)));
    }

    fn take_paused_tasks(&self, process: &Rc<Process>) -> Vec<Rc<Task>> {
        self.paused_tasks.borrow_mut().extract_if(.., |task| task.belongs_to(process)).collect()
    }

    /// Runs tasks until `main` completes, and then drops the remaining ones.
    ///
    /// # Panics
    /// If no task is ready and no timer is pending.
    pub fn run(&self, heap: &TimerHeap, main: TaskFuture) {
        let main = self.spawn(main);
        with_ready_queue_cell(|queue| {
            // `new` has already drawn the number that chooses this first task.
            let mut next = queue.borrow_mut().take(|_| 0);
            while main.strong_count() > 0 {
                match next {
                    Some(id) => self.run_task(id, queue, heap),
                    None => {
                        let alarm = heap.next_alarm().expect("no events, all tasks will block forever");
                        heap.advance_to(alarm.saturating_add(TIMER_OVERSHOOT_NS));
                    }
                }
                next = queue.borrow_mut().take(|count| self.choose(count));
            }
        });
        self.clear();
    }

    /// Draws an index below `count`.
    #[inline]
    fn choose(&self, count: usize) -> usize {
        let mut rng = self.rng.borrow_mut();
        // Usually one task is ready. With a constant range, the CPU can start that task before the draw has finished.
        if count == 1 { rng.gen_range(0..1) } else { rng.gen_range(0..count) }
    }

    #[inline]
    fn run_task(&self, id: TaskId, queue: &RefCell<ReadyQueue>, heap: &TimerHeap) {
        let task = self.tasks.borrow()[id.slot()].clone().expect("a task that is ready has not ended");
        let process = task.process.as_deref();
        if task.cancelled.get() || process.is_some_and(Process::is_dead) {
            self.end(&task);
        } else if process.is_some_and(|process| process.node.paused.get()) {
            queue.borrow_mut().hold(id);
            return self.paused_tasks.borrow_mut().push(task);
        } else if poll(&task).is_ready() {
            self.end(&task);
        } else {
            queue.borrow_mut().suspend(id);
        }
        let elapsed = self.rng.borrow_mut().gen_range(POLL_DURATION_NS);
        heap.advance_to(heap.now().saturating_add(elapsed));
    }

    #[inline(never)]
    fn end(&self, task: &Task) {
        self.tasks.borrow_mut()[task.id.slot()] = None;
        with_ready_queue(|queue| queue.end(task.id));
        drop(task.future.take());
    }

    /// Drops all tasks, which keep the world alive.
    fn clear(&self) {
        self.paused_tasks.take();
        let remaining: Vec<Rc<Task>> = self.tasks.borrow().iter().flatten().cloned().collect();
        remaining.iter().for_each(|task| self.end(task));
    }
}

#[inline]
fn poll(task: &Task) -> Poll<()> {
    let waker = ManuallyDrop::new(wake::waker(task.id));
    let mut future = task.future.borrow_mut();
    Pin::new(future.as_mut().expect("a task has its future until it ends")).poll(&mut Context::from_waker(&waker))
}
