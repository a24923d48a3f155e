//! A node's tasks: each poll is guarded, so that a panic is a finding and the dead never run.

use std::cell::{Cell, RefCell};
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use super::executor::Handle;
use super::node::Process;
use crate::LocalBoxFuture;
use crate::panic::{catch, catch_poll};

thread_local! {
    /// The process whose task is being polled: madsim spawns onto the node of the current task.
    static CURRENT: Cell<*const Process> = const { Cell::new(std::ptr::null()) };
}

/// Whether a task of `process` is being polled.
pub(super) fn is_current(process: &Rc<Process>) -> bool {
    CURRENT.get() == Rc::as_ptr(process)
}

/// What a task does.
pub(super) enum Work {
    OfNode(Guarded),
    OfWorld(LocalBoxFuture<()>),
}

impl Work {
    pub fn of(process: Rc<Process>, future: LocalBoxFuture<()>) -> Work {
        Work::OfNode(Guarded { process, future: Some(future) })
    }

    pub fn process(&self) -> Option<Rc<Process>> {
        match self {
            Work::OfNode(guarded) => Some(guarded.process.clone()),
            Work::OfWorld(_) => None,
        }
    }
}

impl Future for Work {
    type Output = ();

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        match self.get_mut() {
            Work::OfNode(guarded) => Pin::new(guarded).poll(cx),
            Work::OfWorld(future) => future.as_mut().poll(cx),
        }
    }
}

/// The future of a node's task.
pub(super) struct Guarded {
    process: Rc<Process>,
    future: Option<LocalBoxFuture<()>>,
}

impl Future for Guarded {
    type Output = ();

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let Guarded { process, future } = &mut *self;
        let Some(future) = future.as_mut().filter(|_| !process.is_dead()) else {
            return Poll::Pending;
        };
        let outer = CURRENT.replace(Rc::as_ptr(process));
        let result = process.world.heap.in_one_instant(|| catch_poll(future.as_mut(), cx));
        CURRENT.set(outer);
        match result {
            Ok(Poll::Ready(())) if !process.is_dead() => Poll::Ready(()),
            Ok(_) => Poll::Pending,
            Err(message) => {
                process.panicked(&message);
                Poll::Pending
            }
        }
    }
}

impl Drop for Guarded {
    fn drop(&mut self) {
        let future = self.future.take();
        if let Err(message) = catch(|| drop(future)) {
            self.process.panicked(&message);
        }
    }
}

/// A task that can be cancelled.
pub(crate) struct SimTask(pub(super) TaskState);

pub(super) enum TaskState {
    Running(Handle),
    /// Spawned from outside of its node; the node's root task starts it.
    Waiting(Rc<RefCell<Option<LocalBoxFuture<()>>>>, Rc<RefCell<Option<Handle>>>),
    /// Its process was dead already.
    Never,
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
            TaskState::Never => {}
        }
    }
}
