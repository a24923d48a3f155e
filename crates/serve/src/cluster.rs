//! The nodes of this process. Each is started, stopped and killed by itself, while the others go on.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use host::real::{Addresses, End, LinkFault, NodeOptions, NodeThread, SharedRecorder};
use tokio::sync::oneshot;

use crate::directory::NodeDirectory;
use crate::{ClusterSettings, Layout, Node, ServeError, kafka};

/// Between two looks at a node that is to end.
const TICK: Duration = Duration::from_millis(10);

/// What a cluster is made of.
#[derive(Clone)]
pub struct Options {
    /// Where its nodes are.
    pub layout: Layout,
    /// Their settings.
    pub settings: ClusterSettings,
    /// Where their folders are.
    pub data: PathBuf,
    /// Where their events go.
    pub recorder: SharedRecorder,
}

/// The nodes of a cluster that run in this process. Dropping it kills them.
pub struct Cluster {
    options: Options,
    addresses: Arc<Addresses>,
    aliases: Arc<Addresses>,
    /// Locked from a node's first start on.
    directories: BTreeMap<Node, NodeDirectory>,
    running: BTreeMap<Node, Running>,
    /// What is wrong with the network, also for nodes that start later.
    links: Vec<LinkFault>,
}

struct Running {
    thread: NodeThread,
    /// Asks for a clean end; taken once it was asked.
    stop: Option<oneshot::Sender<()>>,
    asked: bool,
}

/// A node that has ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Ended {
    /// Which.
    pub node: Node,
    /// How.
    pub end: End,
    /// Whether somebody had asked it to.
    pub asked: bool,
}

impl Ended {
    /// What is wrong with that, if anything is.
    pub fn complaint(&self) -> Option<String> {
        let node = self.node;
        match &self.end {
            End::Panicked(message) => Some(format!("{node} panicked: {message}")),
            End::Failed(reason) => Some(format!("{node} could not start: {reason}")),
            End::Exited | End::Stopped if self.asked => None,
            End::Exited | End::Stopped => {
                Some(format!("{node} stopped on its own: its disk or a port failed, or its data is of another cluster"))
            }
        }
    }
}

impl Cluster {
    /// A cluster none of whose nodes runs.
    pub fn new(options: Options) -> Cluster {
        let (addresses, aliases) = (Arc::new(options.layout.addresses()), Arc::new(options.layout.aliases()));
        Cluster {
            options,
            addresses,
            aliases,
            directories: BTreeMap::new(),
            running: BTreeMap::new(),
            links: Vec::new(),
        }
    }

    /// Starts a node over what its folder holds, from its first start in this process on locked.
    ///
    /// # Errors
    /// If its folder cannot be used, or there is no thread for it. That a port cannot be listened on ends the node later.
    ///
    /// # Panics
    /// If it runs already.
    pub fn start(&mut self, node: Node) -> Result<(), ServeError> {
        assert!(!self.running.contains_key(&node), "{node} runs already");
        let directory = match self.directories.remove(&node) {
            Some(directory) => directory,
            None => NodeDirectory::open(&self.options.data, node)?,
        };
        let options = NodeOptions {
            name: node.name(),
            incarnation: directory.next_incarnation()?,
            data: directory.path().to_owned(),
            addresses: self.addresses.clone(),
            aliases: self.aliases.clone(),
            recorder: Some(self.options.recorder.clone()),
            seed: None,
            limits: kafka::launch::limits(&self.options.settings, node),
        };
        self.directories.insert(node, directory);
        let (stop, asked) = oneshot::channel();
        let thread = kafka::launch::start(&self.options, node, options, asked);
        let thread = thread.map_err(|source| ServeError::Thread { node: node.to_string(), source })?;
        thread.stopper.harm_links(self.links.clone());
        self.running.insert(node, Running { thread, stop: Some(stop), asked: false });
        Ok(())
    }

    /// Asks a node to end as it should: a broker hands its leaderships over, flushes and leaves the marker of a clean
    /// shutdown. False if it does not run.
    pub fn stop(&mut self, node: Node) -> bool {
        let Some(running) = self.running.get_mut(&node) else { return false };
        running.asked = true;
        running.thread.stopper.pause(false);
        if let Some(stop) = running.stop.take() {
            let _ = stop.send(()); // it may have ended just now
        }
        true
    }

    /// Ends a node at once, as a crash would; what it wrote stays. False if it does not run.
    pub fn kill(&mut self, node: Node) -> bool {
        let Some(running) = self.running.get_mut(&node) else { return false };
        running.asked = true;
        running.thread.stopper.stop();
        true
    }

    /// Stops a node where it stands, as a long garbage collection would, or lets it go on. False if it does not run.
    pub fn pause(&self, node: Node, paused: bool) -> bool {
        let running = self.running.get(&node);
        running.inspect(|running| running.thread.stopper.pause(paused)).is_some()
    }

    /// These are all faults of the network between the nodes from here on.
    pub fn harm_links(&mut self, faults: Vec<LinkFault>) {
        self.running.values().for_each(|running| running.thread.stopper.harm_links(faults.clone()));
        self.links = faults;
    }

    /// Whether a node was started and has not been seen to end.
    pub fn is_running(&self, node: Node) -> bool {
        self.running.contains_key(&node)
    }

    /// The nodes that have ended since the last call; they may be started again.
    pub fn ended(&mut self) -> Vec<Ended> {
        let over = self.running.extract_if(.., |_, running| running.thread.is_finished());
        over.map(|(node, running)| Ended { node, end: running.thread.join(), asked: running.asked }).collect()
    }

    /// Waits until a node has ended, for at most `limit`; then kills it. `meanwhile` is called all the time.
    pub fn wait(&mut self, node: Node, limit: Duration, meanwhile: &mut dyn FnMut()) -> Option<Ended> {
        let began = Instant::now();
        let mut killed = false;
        loop {
            meanwhile();
            let running = self.running.get(&node)?;
            if running.thread.is_finished() {
                let running = self.running.remove(&node)?;
                return Some(Ended { node, end: running.thread.join(), asked: running.asked });
            }
            if !killed && began.elapsed() >= limit {
                killed = self.kill(node);
            }
            std::thread::sleep(TICK);
        }
    }

    /// Ends all that runs, the brokers first and in turn, so that each can hand over to the next; then the ensemble. What
    /// takes longer than `limit` is killed. Returns how each ended.
    pub fn shut_down(&mut self, limit: Duration, meanwhile: &mut dyn FnMut()) -> Vec<Ended> {
        let mut nodes: Vec<Node> = self.running.keys().copied().collect();
        nodes.sort_by_key(|node| !matches!(node, Node::Broker(_)));
        let mut all = Vec::new();
        for node in nodes {
            self.stop(node);
            all.extend(self.wait(node, limit, meanwhile));
        }
        all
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
