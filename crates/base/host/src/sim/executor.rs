//! Runs a world's tasks on either madsim's executor or the equivalent, faster [`Scheduler`].

use std::rc::{Rc, Weak};

use super::node::{self, Process};
use super::scheduler::{self, Scheduler};
use super::task::TaskFuture;

/// The executor of one world. Only a build with `--cfg madsim` has both variants.
pub(super) enum Executor {
    /// Lets nodes also use madsim's tasks and timers, as user services do.
    #[cfg(madsim)]
    Madsim(madsim::runtime::Handle),
    Scheduler(Rc<Scheduler>),
}

/// A handle to a spawned task. Dropping it leaves the task running.
pub(super) enum TaskHandle {
    #[cfg(madsim)]
    Madsim(madsim::task::JoinHandle<()>),
    Scheduler(Weak<scheduler::Task>),
}

impl TaskHandle {
    pub fn abort(&self) {
        match self {
            #[cfg(madsim)]
            TaskHandle::Madsim(handle) => handle.abort(),
            TaskHandle::Scheduler(task) => task.upgrade().iter().for_each(|task| task.cancel()),
        }
    }

    pub fn is_finished(&self) -> bool {
        match self {
            #[cfg(madsim)]
            TaskHandle::Madsim(handle) => handle.is_finished(),
            TaskHandle::Scheduler(task) => task.strong_count() == 0,
        }
    }
}

impl Executor {
    /// Spawns a task. The caller must be a task of the same node, because madsim spawns onto the current node.
    pub fn spawn(&self, future: TaskFuture) -> TaskHandle {
        match self {
            #[cfg(madsim)]
            Executor::Madsim(_) => TaskHandle::Madsim(madsim::task::spawn_local(future)),
            Executor::Scheduler(scheduler) => TaskHandle::Scheduler(scheduler.spawn(future)),
        }
    }

    /// Starts the root task of a node's new process.
    pub fn start(&self, process: &Rc<Process>) {
        match self {
            Executor::Scheduler(scheduler) => _ = scheduler.spawn(node::root_task(process.clone())),
            #[cfg(madsim)]
            Executor::Madsim(handle) => {
                let (node, name) = (&process.node, process.node.name);
                if let Some(id) = node.id.get() {
                    return handle.restart(id);
                }
                // madsim requires `Send + Sync`, so the closure looks up the world in a thread-local.
                let root_task = move || {
                    let process = super::world::current(|world| world.node(name).process.borrow().clone());
                    node::root_task(process.flatten().expect("a node that starts has a process"))
                };
                node.id.set(Some(handle.create_node().name(name.as_str()).init(root_task).build().id()));
            }
        }
    }

    /// Drops the tasks of a dead process. A paused process's tasks are dropped during this call, so no `RefCell` may be
    /// borrowed.
    pub fn kill(&self, process: &Rc<Process>) {
        match self {
            #[cfg(madsim)]
            Executor::Madsim(handle) => handle.kill(process.node.id()),
            Executor::Scheduler(scheduler) => scheduler.kill(process),
        }
    }

    /// Stops polling the tasks of a process whose node is already marked as paused.
    pub fn pause(&self, process: &Process) {
        match self {
            #[cfg(madsim)]
            Executor::Madsim(handle) => handle.pause(process.node.id()),
            // The scheduler checks the flag before each poll.
            Executor::Scheduler(_) => assert!(process.node.paused.get()),
        }
    }

    /// Resumes polling the tasks of a paused process.
    pub fn resume(&self, process: &Rc<Process>) {
        match self {
            #[cfg(madsim)]
            Executor::Madsim(handle) => handle.resume(process.node.id()),
            Executor::Scheduler(scheduler) => scheduler.resume(process),
        }
    }

    /// Draws from the random generator that decides the order of tasks.
    pub fn random(&self) -> u64 {
        match self {
            #[cfg(madsim)]
            Executor::Madsim(_) => madsim::rand::random(),
            Executor::Scheduler(scheduler) => scheduler.random(),
        }
    }
}
