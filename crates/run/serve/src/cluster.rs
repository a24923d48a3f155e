//! Starts, stops, pauses and kills the nodes of this process individually.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use host::real::{Addresses, LinkFault, NodeExit, NodeOptions, NodeThread, SharedRecorder};
use tokio::sync::oneshot;

use crate::directory::NodeDirectory;
use crate::{Certificates, ClusterSettings, ClusterSetup, KafkaSetup, Layout, Node, ServeError};

/// The interval at which [`Cluster::wait`] checks whether the node has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The configuration of a Kafka [`Cluster`].
#[derive(Clone)]
pub struct Options {
    /// The nodes and their addresses.
    pub layout: Layout,
    /// The settings of the nodes.
    pub settings: ClusterSettings,
    /// The data directory, which has a folder for each node.
    pub data: PathBuf,
    /// Receives the events of all nodes.
    pub recorder: SharedRecorder,
}

/// The nodes of a cluster that run in this process. Dropping it kills them.
pub struct Cluster {
    setup: Arc<dyn ClusterSetup>,
    data: PathBuf,
    recorder: SharedRecorder,
    addresses: Arc<Addresses>,
    aliases: Arc<Addresses>,
    /// A node's folder stays locked after its first start.
    directories: BTreeMap<Node, NodeDirectory>,
    running: BTreeMap<Node, RunningNode>,
    /// The active link faults, which also apply to nodes that start later.
    link_faults: Vec<LinkFault>,
    tls: Option<host::NewTlsSession>,
}

struct RunningNode {
    thread: NodeThread,
    /// Requests a clean shutdown. `None` once used.
    stop: Option<oneshot::Sender<()>>,
    exit_requested: bool,
}

/// A node whose thread has exited.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ExitedNode {
    /// The node that exited.
    pub node: Node,
    /// The way in which the thread exited.
    pub end: NodeExit,
    /// Whether the exit was requested with [`Cluster::stop`] or [`Cluster::kill`].
    pub asked: bool,
}

impl ExitedNode {
    /// Describes the failure. Returns `None` if the node exited on request and without an error.
    pub fn error_message(&self) -> Option<String> {
        let node = self.node;
        match &self.end {
            NodeExit::Panicked(message) => Some(format!("{node} panicked: {message}")),
            NodeExit::Failed(reason) => Some(format!("{node} could not start: {reason}")),
            NodeExit::Exited | NodeExit::Stopped if self.asked => None,
            NodeExit::Exited | NodeExit::Stopped => {
                Some(format!("{node} stopped on its own: its disk or a port failed, or its data is of another cluster"))
            }
        }
    }
}

impl Cluster {
    /// Creates a Kafka cluster without starting any node.
    pub fn new(options: Options) -> Cluster {
        let Options { layout, settings, data, recorder } = options;
        Cluster::with_setup(Arc::new(KafkaSetup { layout, settings }), data, recorder)
    }

    /// Creates a cluster of any kind of broker without starting any node. `data` gets a folder for each node, and
    /// `recorder` the events of all nodes.
    pub fn with_setup(setup: Arc<dyn ClusterSetup>, data: PathBuf, recorder: SharedRecorder) -> Cluster {
        let (addresses, aliases) = (Arc::new(setup.addresses()), Arc::new(setup.aliases()));
        Cluster {
            setup,
            data,
            recorder,
            addresses,
            aliases,
            directories: BTreeMap::new(),
            running: BTreeMap::new(),
            link_faults: Vec::new(),
            tls: None,
        }
    }

    /// Makes the clients of the brokers that start from now on use TLS. The keys stay in the data directory.
    ///
    /// # Errors
    /// If the files with the keys cannot be read or written.
    pub fn require_tls(&mut self) -> Result<Certificates, ServeError> {
        let (certificates, tls) = Certificates::open(&self.data, &self.setup.bootstrap())?;
        self.tls = Some(tls);
        Ok(certificates)
    }

    pub(crate) fn setup(&self) -> Arc<dyn ClusterSetup> {
        self.setup.clone()
    }

    /// Starts a node on the data in its folder. The first start locks the folder until the cluster is dropped.
    ///
    /// # Errors
    /// If the folder cannot be used or the thread cannot be spawned. A port that cannot be bound makes the node exit
    /// later.
    ///
    /// # Panics
    /// If the node is already running.
    pub fn start(&mut self, node: Node) -> Result<(), ServeError> {
        assert!(!self.running.contains_key(&node), "{node} is already running");
        let directory = match self.directories.remove(&node) {
            Some(directory) => directory,
            None => NodeDirectory::open(&self.data, node)?,
        };
        let options = NodeOptions {
            name: node.name(),
            incarnation: directory.next_incarnation()?,
            data: directory.path().to_owned(),
            addresses: self.addresses.clone(),
            aliases: self.aliases.clone(),
            recorder: Some(self.recorder.clone()),
            seed: None,
            limits: self.setup.limits(node),
        };
        self.directories.insert(node, directory);
        let (stop, shutdown) = oneshot::channel();
        let thread = self.setup.start(node, options, shutdown, self.tls.clone());
        let thread = thread.map_err(|source| ServeError::Thread { node: node.to_string(), source })?;
        thread.stopper.set_link_faults(self.link_faults.clone());
        self.running.insert(node, RunningNode { thread, stop: Some(stop), exit_requested: false });
        Ok(())
    }

    /// Requests a clean shutdown: a broker hands over its leaderships, flushes and writes the clean shutdown marker.
    /// Returns false if the node is not running.
    pub fn stop(&mut self, node: Node) -> bool {
        let Some(running) = self.running.get_mut(&node) else { return false };
        running.exit_requested = true;
        running.thread.stopper.pause(false);
        if let Some(stop) = running.stop.take() {
            let _ = stop.send(()); // the node may have just exited
        }
        true
    }

    /// Kills a node, as in a process crash; written data stays. Returns false if the node is not running.
    pub fn kill(&mut self, node: Node) -> bool {
        let Some(running) = self.running.get_mut(&node) else { return false };
        running.exit_requested = true;
        running.thread.stopper.stop();
        true
    }

    /// Freezes a node, as in a long garbage collection, or resumes it. Returns false if the node is not running.
    pub fn pause(&self, node: Node, paused: bool) -> bool {
        let running = self.running.get(&node);
        running.inspect(|running| running.thread.stopper.pause(paused)).is_some()
    }

    /// Replaces the faults of the links between the nodes.
    pub fn set_link_faults(&mut self, faults: Vec<LinkFault>) {
        self.running.values().for_each(|running| running.thread.stopper.set_link_faults(faults.clone()));
        self.link_faults = faults;
    }

    /// Whether the node was started and its exit has not been collected yet.
    pub fn is_running(&self, node: Node) -> bool {
        self.running.contains_key(&node)
    }

    /// Collects the nodes that have exited since the last call. They can then be started again.
    pub fn take_exited(&mut self) -> Vec<ExitedNode> {
        let exited = self.running.extract_if(.., |_, running| running.thread.is_finished());
        exited
            .map(|(node, running)| ExitedNode { node, end: running.thread.join(), asked: running.exit_requested })
            .collect()
    }

    /// Waits for a node to exit, and kills it after `timeout`. Calls `on_poll` repeatedly while waiting.
    pub fn wait(&mut self, node: Node, timeout: Duration, on_poll: &mut dyn FnMut()) -> Option<ExitedNode> {
        let start = Instant::now();
        let mut killed = false;
        loop {
            on_poll();
            let running = self.running.get(&node)?;
            if running.thread.is_finished() {
                let running = self.running.remove(&node)?;
                return Some(ExitedNode { node, end: running.thread.join(), asked: running.exit_requested });
            }
            if !killed && start.elapsed() >= timeout {
                killed = self.kill(node);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Shuts down all running nodes and returns their exits. Brokers stop first, one at a time, so that each can hand
    /// over to the others. A node that takes longer than `timeout` is killed.
    pub fn shut_down(&mut self, timeout: Duration, on_poll: &mut dyn FnMut()) -> Vec<ExitedNode> {
        let mut nodes: Vec<Node> = self.running.keys().copied().collect();
        nodes.sort_by_key(|node| !matches!(node, Node::Broker(_)));
        let mut exits = Vec::new();
        for node in nodes {
            self.stop(node);
            exits.extend(self.wait(node, timeout, on_poll));
        }
        exits
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for (_, running) in std::mem::take(&mut self.running) {
            running.thread.stopper.stop();
            running.thread.join();
        }
    }
}
