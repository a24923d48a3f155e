//! Implements [`ClusterSetup`] for Kafka.

use std::io;

use host::NewTlsSession;
use host::real::{Addresses, Limits, NodeOptions, NodeThread};
use plan::System;
use tokio::sync::oneshot;

use super::probe::{ReadCheck, poll};
use crate::control::api::TopicRequest;
use crate::{ClusterSettings, ClusterSetup, DataDirectory, Layout, Node, Probe, ServeError};

/// A Kafka cluster, with ZooKeeper or KRaft.
#[derive(Clone, Debug)]
pub struct KafkaSetup {
    /// The nodes and their addresses.
    pub layout: Layout,
    /// The settings of the nodes.
    pub settings: ClusterSettings,
}

impl ClusterSetup for KafkaSetup {
    fn system(&self) -> System {
        System::Kafka
    }

    fn nodes(&self) -> Vec<Node> {
        self.layout.nodes()
    }

    fn standalone_node(&self, name: &str) -> Result<Node, ServeError> {
        self.layout.standalone_node(name)
    }

    fn check_ports(&self, nodes: &[Node]) -> Result<(), ServeError> {
        self.layout.check(nodes)
    }

    fn claim(&self, data: &DataDirectory, nodes: &[Node]) -> Result<Vec<Node>, ServeError> {
        super::directory::claim(data.path(), &self.layout, nodes, &self.settings)
    }

    fn bootstrap(&self) -> String {
        self.layout.bootstrap()
    }

    fn addresses(&self) -> Addresses {
        self.layout.addresses()
    }

    fn aliases(&self) -> Addresses {
        self.layout.aliases()
    }

    /// The settings apply to brokers only.
    fn limits(&self, node: Node) -> Limits {
        match node {
            Node::Member(_) | Node::Controller(_) | Node::Store => Limits::default(),
            Node::Broker(_) => self.settings.limits,
        }
    }

    fn start(
        &self,
        node: Node,
        options: NodeOptions,
        shutdown: oneshot::Receiver<()>,
        tls: Option<NewTlsSession>,
    ) -> io::Result<NodeThread> {
        super::launch::start(self, node, options, shutdown, tls)
    }

    /// The whole cluster is ready when all committed records, offsets and transactions can be read.
    ///
    /// A subset of the cluster must not wait for brokers that may be started only after it is ready. So it is ready as
    /// soon as its own nodes serve, unless all other brokers serve too: then the check of the whole cluster applies.
    fn probe(&self, nodes: &[Node]) -> Probe {
        let (layout, nodes) = (self.layout.clone(), nodes.to_vec());
        let mut check = ReadCheck::default();
        Probe::spawn(Box::new(move || poll(&layout, &nodes, &mut check)))
    }

    fn create_topic(&self, topic: &TopicRequest, brokers: &[Node]) -> Result<(), String> {
        let created = super::topics::create(&self.layout, topic, brokers);
        created.map_err(|reason| format!("cannot create the topic `{}`: {reason}", topic.name))
    }
}
