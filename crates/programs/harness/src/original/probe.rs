//! Gives an observer access to one process of an original.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use harness::context::RunContext;
use host::{Host, Notify};
use trace::{EventId, EventKind, Name};
use tracer::FileServer;

use super::SharedFolder;
use super::local::{LocalConnection, LocalSockets};

/// A shared folder, and the way to its server.
type Mount = (Rc<SharedFolder>, Rc<dyn FileServer>);

/// The parts of a process that its observer sees.
#[derive(Default)]
pub(super) struct Observed {
    pub sockets: Rc<LocalSockets>,
    /// The ports on which the process listens.
    pub ports: RefCell<Vec<u16>>,
    /// The event of the latest line of the log.
    pub last_line: Cell<EventId>,
    /// Notified for each line of the log, and when a port is opened or closed.
    pub changed: Notify,
    /// The folder that the process mounts when it starts.
    pub mount: Cell<Option<Mount>>,
}

/// An observer's access to one process. Clones share it.
#[derive(Clone)]
pub struct Probe {
    /// The host of the process.
    pub host: Host,
    /// The run.
    pub run: RunContext,
    /// The release of the process: one of [`plan::Plan::original_releases`].
    pub release: String,
    pub(super) observed: Rc<Observed>,
}

impl Probe {
    /// Waits until the process listens on the port, and connects to it.
    pub async fn connect(&self, port: u16) -> LocalConnection {
        while !self.observed.ports.borrow().contains(&port) {
            self.observed.changed.notified().await;
        }
        self.observed.sockets.connect(port)
    }

    /// The event of the latest line of the process's log, or else of its start.
    pub fn last_line(&self) -> EventId {
        self.observed.last_line.get().max(self.host.started())
    }

    /// Waits until the log has a line after `seen`, or for `timeout`. Returns whether it has one. A broker logs each
    /// change of its roles, so an observer can poll seldom and still notice one at once.
    pub async fn wait_for_line(&self, seen: EventId, timeout: Duration) -> bool {
        let line = async {
            while self.last_line() <= seen {
                self.observed.changed.notified().await;
            }
        };
        self.host.timeout(timeout, line).await.is_ok()
    }

    /// Records an observation about a node, whose cause is the latest line of the process's log. An observation about
    /// another node becomes an event of the world.
    pub fn emit(&self, node: Name, kind: EventKind) -> EventId {
        match node == self.host.name() {
            true => self.host.emit(self.last_line(), kind),
            false => self.run.world.emit(self.last_line(), kind),
        }
    }
}
