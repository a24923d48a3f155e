//! Identifies the nodes of a cluster.

use std::fmt;

use trace::{Name, NodeName};

use crate::ServeError;

/// One node of the cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Node {
    /// A member of the ZooKeeper ensemble, by its id.
    Member(u32),
    /// A KRaft controller, by its number.
    Controller(u32),
    /// A broker, by its id.
    Broker(i32),
    /// The store that ActiveMQ's brokers share.
    Store,
}

impl Node {
    /// The node's name, such as `broker-1` or `zk-1`.
    pub fn name(self) -> Name {
        match self {
            Node::Member(id) => NodeName::member(NodeName::ZOOKEEPER, id).name(),
            Node::Controller(id) => NodeName::member(NodeName::CONTROLLER, id).name(),
            Node::Broker(id) => trace::broker_name(id),
            Node::Store => Name::new(crate::activemq::STORE_NODE),
        }
    }
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name().fmt(f)
    }
}

/// The names of the nodes in `group`, running or not.
pub(crate) fn nodes_in_group(nodes: &[Node], group: &str) -> Vec<String> {
    let is_in_group = |node: &&Node| match node {
        Node::Broker(_) => group == "brokers",
        Node::Member(_) => group == "zookeepers",
        Node::Controller(_) => group == "controllers",
        Node::Store => group == "store",
    };
    nodes.iter().filter(is_in_group).map(Node::to_string).collect()
}

/// Looks up a node by its name.
///
/// # Errors
/// If none of `nodes` has that name.
pub(crate) fn find(nodes: &[Node], name: &str) -> Result<Node, ServeError> {
    let found = nodes.iter().find(|node| node.name().as_str() == name);
    found.copied().ok_or_else(|| {
        let known: Vec<String> = nodes.iter().map(Node::to_string).collect();
        ServeError::UnknownNode { name: name.to_owned(), known: known.join(", ") }
    })
}
