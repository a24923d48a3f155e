//! The interface between the code that runs any cluster and the code for one kind of broker.

use std::future::pending;
use std::io;

use host::real::{Addresses, Limits, NodeOptions, NodeThread};
use host::{Host, LocalBoxFuture, NewTlsSession};
use plan::System;
use tokio::sync::oneshot;
use trace::EventId;

use crate::control::api::TopicRequest;
use crate::{DataDirectory, Node, Probe, ServeError};

/// The nodes, addresses and settings of a cluster, for one kind of broker.
pub trait ClusterSetup: Send + Sync {
    /// The kind of broker.
    fn system(&self) -> System;

    /// All nodes, in start order.
    fn nodes(&self) -> Vec<Node>;

    /// Looks up the node for a process that runs only that node (`--node`).
    ///
    /// # Errors
    /// If there is no such node, or ports were picked, which other processes cannot know.
    fn standalone_node(&self, name: &str) -> Result<Node, ServeError>;

    /// Checks that the ports of these nodes can be bound.
    ///
    /// # Errors
    /// For the first port that cannot be bound.
    fn check_ports(&self, nodes: &[Node]) -> Result<(), ServeError>;

    /// Checks that these nodes may start on the directory, and records the cluster in its manifest. Returns the brokers
    /// that are added to an existing cluster.
    ///
    /// # Errors
    /// If the directory holds another cluster or foreign files, or another process runs one of `nodes`. Nothing is changed then.
    fn claim(&self, data: &DataDirectory, nodes: &[Node]) -> Result<Vec<Node>, ServeError>;

    /// The brokers' addresses for clients, as `HOST:PORT` separated by commas.
    fn bootstrap(&self) -> String;

    /// Maps the logical addresses of all nodes to real sockets.
    fn addresses(&self) -> Addresses;

    /// Maps other addresses by which nodes reach each other to real sockets.
    fn aliases(&self) -> Addresses {
        Addresses::new()
    }

    /// The connection limits of a node.
    fn limits(&self, node: Node) -> Limits;

    /// Starts a node's thread. The node shuts down cleanly when `shutdown` receives a message. With `tls`, the clients of
    /// the node must use TLS.
    ///
    /// # Errors
    /// If the thread cannot be spawned.
    fn start(
        &self,
        node: Node,
        options: NodeOptions,
        shutdown: oneshot::Receiver<()>,
        tls: Option<NewTlsSession>,
    ) -> io::Result<NodeThread>;

    /// Starts polling these nodes until they are ready for clients.
    fn probe(&self, nodes: &[Node]) -> Probe;

    /// Creates a topic through `brokers` unless it exists, and blocks until they all know its leaders.
    ///
    /// # Errors
    /// If the topic is refused, the brokers do not respond, or the cluster is not Kafka.
    fn create_topic(&self, _topic: &TopicRequest, _brokers: &[Node]) -> Result<(), String> {
        Err("only Kafka has topics to create; declare queues with your client".into())
    }
}

/// Spawns the thread of a broker. With `tls`, its clients must use TLS.
pub(crate) fn start_broker(
    options: NodeOptions,
    tls: Option<NewTlsSession>,
    boot: impl FnOnce(Host) -> LocalBoxFuture<()> + Send + 'static,
) -> io::Result<NodeThread> {
    NodeThread::start(options, |host| {
        tls.into_iter().for_each(|tls| host.require_tls(tls));
        boot(host)
    })
}

/// Completes when a shutdown is requested, and never if the sender is dropped.
pub(crate) async fn wait_for_shutdown(started: EventId, shutdown: oneshot::Receiver<()>) -> EventId {
    match shutdown.await {
        Ok(()) => started,
        Err(_) => pending().await,
    }
}

/// Runs a node that hands nothing over, and so exits as soon as a shutdown is requested.
pub(crate) async fn exit_on_shutdown(host: Host, shutdown: oneshot::Receiver<()>, node: impl Future<Output = ()>) {
    tokio::select! {
        biased;
        cause = wait_for_shutdown(host.started(), shutdown) => host.exit(cause),
        () = node => {}
    }
}
