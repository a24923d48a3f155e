//! Wraps the futures of tasks, so that a node's panic is recorded and a dead process is never polled.

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use super::executor::TaskHandle;
use super::node::Process;
use crate::LocalBoxFuture;
use crate::panic::{catch, catch_poll};

thread_local! {
    /// The process whose task is being polled. Needed because madsim spawns onto the node of the current task.
    static CURRENT: Cell<*const Process> = const { Cell::new(std::ptr::null()) };
}

/// Whether a task of `process` is being polled.
pub(super) fn is_current(process: &Rc<Process>) -> bool {
    CURRENT.get() == Rc::as_ptr(process)
}

/// The future of a task, which belongs to a node or to the world.
pub(super) enum TaskFuture {
    Node(GuardedFuture),
    World(LocalBoxFuture<()>),
}

impl TaskFuture {
    pub fn for_node(process: Rc<Process>, future: LocalBoxFuture<()>) -> TaskFuture {
        TaskFuture::Node(GuardedFuture { process, future: Some(future) })
    }

    pub fn process(&self) -> Option<Rc<Process>> {
        match self {
            TaskFuture::Node(guarded) => Some(guarded.process.clone()),
            TaskFuture::World(_) => None,
        }
    }
}

impl Future for TaskFuture {
    type Output = ();

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        match self.get_mut() {
            TaskFuture::Node(guarded) => Pin::new(guarded).poll(cx),
            TaskFuture::World(future) => future.as_mut().poll(cx),
        }
    }
}

/// Wraps the future of a node's task, to record its panic and to stop polling it once the process is dead.
pub(super) struct GuardedFuture {
    process: Rc<Process>,
    future: Option<LocalBoxFuture<()>>,
}

impl Future for GuardedFuture {
    type Output = ();

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let GuardedFuture { process, future } = &mut *self;
        let Some(future) = future.as_mut().filter(|_| !process.is_dead()) else {
            return Poll::Pending;
        };
        let outer = CURRENT.replace(Rc::as_ptr(process));
        let result = process.world.heap.in_one_instant(|| catch_poll(future.as_mut(), cx));
        CURRENT.set(outer);
        if result.is_ok() {
            process.world.on_task_yielded();
        }
        match result {
            Ok(Poll::Ready(())) if !process.is_dead() => Poll::Ready(()),
            Ok(_) => Poll::Pending,
            Err(message) => {
                process.on_panic(&message);
                Poll::Pending
            }
        }
    }
}

impl Drop for GuardedFuture {
    fn drop(&mut self) {
        let future = self.future.take();
        if let Err(message) = catch(|| drop(future)) {
            self.process.on_panic(&message);
        }
    }
}

/// The simulated implementation of [`crate::Task`].
pub(crate) struct SimTask(pub(super) TaskState);

pub(super) enum TaskState {
    Running(TaskHandle),
    /// Spawned from outside its node, so the node's root task starts it.
    Waiting(Rc<RefCell<Option<LocalBoxFuture<()>>>>, Rc<RefCell<Option<TaskHandle>>>),
    /// Never started, because the process was already dead.
    NeverStarted,
}

impl SimTask {
    pub fn cancel(&self) {
        match &self.0 {
            TaskState::Running(handle) => handle.abort(),
            TaskState::Waiting(future, handle) => {
                let waiting = future.take();
                drop(waiting);
                if let Some(handle) = &*handle.borrow() {
                    handle.abort();
                }
            }
            TaskState::NeverStarted => {}
        }
    }
}
