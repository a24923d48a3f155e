//! What runs a world's tasks: madsim's executor, or the scheduler that does the same more quickly.

use std::rc::{Rc, Weak};

use madsim::task::JoinHandle;

use super::node::{self, Process};
use super::scheduler::{self, Scheduler};
use super::task::Work;

/// See the module.
pub(super) enum Executor {
    /// Nodes may start tasks and timers of madsim too, as users' services do.
    Madsim(madsim::runtime::Handle),
    Own(Scheduler),
}

/// A task that was spawned. Dropping it leaves the task running.
pub(super) enum Handle {
    Madsim(JoinHandle<()>),
    Own(Weak<scheduler::Task>),
}

impl Handle {
    pub fn abort(&self) {
        match self {
            Handle::Madsim(handle) => handle.abort(),
            Handle::Own(task) => task.upgrade().iter().for_each(|task| task.cancel()),
        }
    }

    pub fn is_finished(&self) -> bool {
        match self {
            Handle::Madsim(handle) => handle.is_finished(),
            Handle::Own(task) => task.strong_count() == 0,
        }
    }
}

impl Executor {
    /// Starts a task. The caller is a task of the same node: madsim spawns onto the current one.
    pub fn spawn(&self, work: Work) -> Handle {
        match self {
            Executor::Madsim(_) => Handle::Madsim(madsim::task::spawn_local(work)),
            Executor::Own(scheduler) => Handle::Own(scheduler.spawn(work)),
        }
    }

    /// Starts the root task of a node's new process.
    pub fn start(&self, process: &Rc<Process>) {
        let (node, name) = (&process.node, process.node.name);
        match (self, node.id.get()) {
            (Executor::Own(scheduler), _) => _ = scheduler.spawn(node::root(process.clone())),
            (Executor::Madsim(handle), Some(id)) => handle.restart(id),
            (Executor::Madsim(handle), None) => {
                // Send + Sync as madsim asks: the world is fetched from the thread.
                let root = move || {
                    let process = super::world::current(|world| world.node(name).process.borrow().clone());
                    node::root(process.flatten().expect("a node that starts has a process"))
                };
                node.id.set(Some(handle.create_node().name(name.as_str()).init(root).build().id()));
            }
        }
    }

    /// Drops the tasks of a dead process. Those of a paused one are dropped in here, so nothing may be borrowed.
    pub fn kill(&self, process: &Rc<Process>) {
        match self {
            Executor::Madsim(handle) => handle.kill(process.node.id()),
            Executor::Own(scheduler) => scheduler.kill(process),
        }
    }

    /// The process is paused now.
    pub fn pause(&self, process: &Process) {
        if let Executor::Madsim(handle) = self {
            handle.pause(process.node.id());
        }
    }

    /// The process is not paused any more.
    pub fn resume(&self, process: &Rc<Process>) {
        match self {
            Executor::Madsim(handle) => handle.resume(process.node.id()),
            Executor::Own(scheduler) => scheduler.resume(process),
        }
    }

    /// The next of the random numbers that decide the order of tasks.
    pub fn random(&self) -> u64 {
        match self {
            Executor::Madsim(_) => madsim::rand::random(),
            Executor::Own(scheduler) => scheduler.random(),
        }
    }
}
