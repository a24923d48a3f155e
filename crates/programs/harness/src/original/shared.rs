//! Keeps a folder that one node of an original serves, and that the processes of other nodes mount.

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;

use host::Host;
use plan::Program;
use processes::Failure;
use trace::{EventKind, Name};
use tracer::{Clock, FileServer, Keep, Losses, Overlay};

use super::Probe;
use crate::HasPrograms;

/// The folder of a node without a process. The faults of that node's disk act on it.
pub struct SharedFolder {
    /// The folder's name in each working folder.
    name: &'static str,
    overlay: Overlay,
    /// The latest incarnation of the server.
    host: RefCell<Host>,
    /// A power loss since that incarnation started, with its time on the server's clock.
    power_loss: Cell<Option<(u64, Keep)>>,
}

impl SharedFolder {
    /// The node that serves the folder.
    pub fn node(&self) -> Name {
        self.host.borrow().name()
    }

    /// The clocks of that node.
    pub fn clock(&self) -> Clock {
        let (now_ns, wall_ms) = (self.host.borrow().now().as_nanos(), self.host.borrow().wall());
        Clock { now_ns, wall_offset_ns: wall_ms.saturating_mul(1_000_000).saturating_sub_unsigned(now_ns) }
    }

    /// Notes a power loss, whose effect is decided when the node starts again.
    pub(crate) fn on_power_loss(&self, keep: Keep) {
        self.power_loss.update(|earlier| earlier.or(Some((self.clock().now_ns, keep))));
    }

    pub(super) fn mount_in(&self, overlay: &Overlay, server: Rc<dyn FileServer>) -> io::Result<()> {
        overlay.mount(self.name, &self.overlay, server)
    }
}

impl Probe {
    /// Makes this node serve the run's shared folder. Each of its incarnations must call this first. After a power loss
    /// the folder loses its unsynced data, unless it `is_resent` by a client, as one of NFS would.
    pub fn export(&self, name: &'static str, is_resent: bool) {
        let (programs, node) = (self.run.programs(), self.host.name());
        let mut program = Program::new(node.to_string(), Vec::new());
        let result = match programs.originals.shared_folder() {
            Some(folder) => self.restart_export(&folder, is_resent),
            None => programs.root().and_then(|root| {
                program.dir = root.empty_folder()?.display().to_string();
                let overlay = root.add_folder(node.as_str(), &program)?.overlay;
                overlay.set_device(programs.disks.device(&self.run, node));
                let folder = SharedFolder { name, overlay, host: self.host.clone().into(), power_loss: None.into() };
                programs.originals.shared.replace(Some(Rc::new(folder)));
                Ok(())
            }),
        };
        if let Err(error) = result {
            crate::abort(&self.run, node, self.host.started(), Failure::of_folder(&program, &error));
        }
    }

    fn restart_export(&self, folder: &SharedFolder, is_resent: bool) -> io::Result<()> {
        folder.host.replace(self.host.clone());
        if let Some((at_ns, keep)) = folder.power_loss.take().filter(|_| !is_resent) {
            let Losses { pages_kept, pages_lost, entries_lost, .. } = folder.overlay.lose_power(at_ns, keep)?;
            self.host.emit(self.host.started(), EventKind::UnsyncedLost { pages_kept, pages_lost, entries_lost });
        }
        Ok(())
    }

    /// The run's shared folder, once a node has exported it.
    pub fn shared_folder(&self) -> Option<Rc<SharedFolder>> {
        self.run.programs().originals.shared_folder()
    }

    /// Gives the process the shared folder. Must be called before [`super::Original::observe`] returns.
    pub fn mount(&self, folder: Rc<SharedFolder>, server: Rc<dyn FileServer>) {
        self.observed.mount.set(Some((folder, server)));
    }

    /// Lets the process run a step, because its [`FileServer`] has a response.
    pub fn wake(&self) {
        self.observed.sockets.wake();
    }
}
