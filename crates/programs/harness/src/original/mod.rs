//! Runs the processes of an original broker as the nodes of the cluster.
//!
//! An [`Original`] says how each node is launched, and turns the state of its process into events. The cluster's
//! component still decides the order in which the nodes start.

// The files of an original are real ones.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod local;
mod node;
mod probe;
mod shared;

use std::cell::{OnceCell, RefCell};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use harness::component::ExternalNodes;
use harness::context::{Observer, RunContext};
use host::{Framing, Host, LocalBoxFuture};
use judge::ScannedReplica;
use servers::inputs::Inputs;
use servers::{Cache, InitialData};
use sorted::Map;
use trace::{EventId, Name};

pub use self::local::LocalConnection;
pub(super) use self::local::LocalSockets;
pub(super) use self::node::OriginalNode;
pub use self::probe::Probe;
pub use self::shared::SharedFolder;
use super::listeners::tcp_framing;
use crate::HasPrograms;

/// The original of one kind of broker, for one run.
pub trait Original {
    /// Describes the next process of a node. `release` is one of [`plan::Plan::original_releases`]. `None` for a node
    /// without a process.
    fn launch(&self, run: &RunContext, node: Name, release: &str) -> Option<Launch>;

    /// The framing of a port other than that of clients. With one, traces name the frames and `hold` can select them.
    fn framing(&self, _port: u16) -> Option<Framing> {
        None
    }

    /// The task that records the state of a process as events. The task pauses and ends with the process.
    fn observe(self: Rc<Self>, probe: Probe) -> LocalBoxFuture<()>;

    /// Reads a line of a process's output. Returns true for a line that only reports its state, and stays out of the log.
    fn read_status(&self, _host: &Host, _line: &str) -> bool {
        false
    }

    /// Called before the first step of a process. Returns the observer of the connections that other nodes open to it.
    fn on_started(self: Rc<Self>, _run: &RunContext, _host: &Host) -> Option<Box<dyn Observer>> {
        None
    }

    /// Called after each step of a process: after [`Original::read_status`] for its lines, and before its frames are
    /// sent. `modified` has the real inode numbers of the files and folders that the step has changed.
    fn on_step(&self, _run: &RunContext, _host: &Host, _modified: &[u64], _cause: EventId) {}

    /// Parses the replicas on the nodes' disks at the end of the run.
    fn scan_disks(&self, _run: &RunContext) -> Vec<ScannedReplica> {
        Vec::new()
    }

    /// Whether the original is known to work in spite of this warning; see [`super::ProgramWarning`].
    fn is_harmless(&self, _problem: &str, _subject: &str) -> bool {
        false
    }

    /// Called after the final read, while the nodes' files still exist.
    fn on_end(&self, _run: &RunContext) {}
}

/// One process of an original.
#[derive(Default)]
pub struct Launch {
    /// The product and its version, such as `Kafka 4.3.2`.
    pub title: String,
    /// The program and its arguments.
    pub command: Vec<String>,
    /// The environment variables in addition to the default ones.
    pub env: Vec<(String, String)>,
    /// The files that are written before each start, by their paths in the working folder.
    pub files: Vec<(String, Vec<u8>)>,
    /// The files that an operator puts on a new disk. A path that ends with `/` is a folder.
    pub initial_files: Vec<(String, Vec<u8>)>,
}

/// The nodes of a run's original by name, and the folder that they share.
#[derive(Default)]
pub(crate) struct Originals {
    original: OnceCell<Rc<dyn Original>>,
    nodes: RefCell<Map<Name, Rc<OriginalNode>>>,
    shared: RefCell<Option<Rc<SharedFolder>>>,
    /// The services that have connected to a port whose frames are not observed, each with the latest such port.
    pub unobserved_ports: RefCell<Map<String, u16>>,
}

impl Originals {
    pub(super) fn get(&self, name: Name) -> Option<Rc<OriginalNode>> {
        self.nodes.borrow().get(&name).cloned()
    }

    /// The node with this host name.
    pub(super) fn find(&self, host: &str) -> Option<Name> {
        self.nodes.borrow().keys().copied().find(|node| node.as_str() == host)
    }

    pub(super) fn shared_folder(&self) -> Option<Rc<SharedFolder>> {
        self.shared.borrow().clone()
    }

    /// The shared folder, if this node serves it.
    pub(super) fn exported_by(&self, node: Name) -> Option<Rc<SharedFolder>> {
        self.shared_folder().filter(|folder| folder.node() == node)
    }

    pub fn contains(&self, name: Name) -> bool {
        self.get(name).is_some()
    }
}

/// The nodes of an original, in place of those of the cluster.
pub struct OriginalNodes(pub Rc<dyn Original>);

impl ExternalNodes for OriginalNodes {
    fn add_node(&self, run: &RunContext, name: Name) {
        let node = OriginalNode::add(run, self.0.clone(), name);
        let originals = &run.programs().originals;
        originals.nodes.borrow_mut().insert(name, node);
        originals.original.get_or_init(|| self.0.clone());
    }

    fn on_end(&self, run: &RunContext) {
        self.0.on_end(run);
    }

    fn scan_disks(&self, run: &RunContext) -> Option<Vec<ScannedReplica>> {
        Some(self.0.scan_disks(run))
    }

    /// Quotes the log of the first node that has printed an error.
    fn quote_errors(&self, run: &RunContext) -> String {
        run.programs().originals.nodes.borrow().values().find_map(|node| node.quote_errors()).unwrap_or_default()
    }
}

/// The framing of a port on a node of the original.
pub(super) fn framing(run: &RunContext, node: Name, port: u16) -> Framing {
    let mut of_clients = run.listeners.iter().filter(|it| it.nodes.contains(&node));
    let listener = of_clients.find(|it| run.state.address_at(node, it.port).port == port);
    listener
        .map(|it| it.framing)
        .or_else(|| run.programs().originals.original.get()?.framing(port))
        .unwrap_or_else(tcp_framing)
}

/// The real path of a node's working folder, once the node has started.
pub fn folder_of(run: &RunContext, node: Name) -> Option<PathBuf> {
    run.programs().node(node)?.created_folder()?.overlay.working_directory().ok()
}

/// The names and lengths of the entries of a directory in a node's working folder, sorted by name. `None` if the node
/// has no such real directory.
pub(crate) fn files_in(run: &RunContext, node: Name, directory: &str) -> Option<Vec<(String, u64)>> {
    let entries = folder_of(run, node)?.join(directory).read_dir().ok()?.flatten();
    let describe =
        |entry: std::fs::DirEntry| Some((entry.file_name().into_string().ok()?, entry.metadata().ok()?.len()));
    let mut files: Vec<(String, u64)> = entries.filter_map(describe).collect();
    sorted::sort(&mut files);
    Some(files)
}

/// A folder in the user's cache. If the cache cannot be written, the folder is removed with the last clone.
#[derive(Clone)]
pub struct CachedFolder(InitialData);

impl CachedFolder {
    /// Returns the folder for a key, which must cover all inputs of `build`. If there is none, `build` fills a new one.
    ///
    /// # Errors
    /// Those of `build`, and if there is no writable folder.
    pub fn get_or_build(key: &str, build: impl FnOnce(&Path) -> Result<(), String>) -> Result<CachedFolder, String> {
        let build = |folder: &Path| {
            std::fs::create_dir(folder).map_err(|error| format!("cannot create {}: {error}", folder.display()))?;
            build(folder).map(|()| Inputs::default())
        };
        Cache::of_user().get_or_build(key, Path::new("/"), build).map(CachedFolder)
    }

    /// The folder's absolute path.
    pub fn path(&self) -> &Path {
        &self.0.data
    }
}
