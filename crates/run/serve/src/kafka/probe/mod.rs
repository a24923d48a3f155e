//! Checks, with the requests of an ordinary client, whether Kafka and ZooKeeper nodes are ready.

pub(super) mod connection;
mod readable;

use std::net::SocketAddr;

use wire::kafka::Request;

pub(crate) use self::readable::ReadCheck;
use crate::probe::connect;
use crate::{Layout, Node};

/// One round of requests. Returns the warnings, or the reasons why the nodes are not ready.
pub(crate) fn poll(layout: &Layout, nodes: &[Node], check: &mut ReadCheck) -> Result<Vec<String>, Vec<String>> {
    let call = |id, request: &Request| connection::call(layout.client_socket(Node::Broker(id)), request);
    let mut views = readable::MetadataViews::new();
    for node in nodes {
        match *node {
            Node::Broker(id) => drop(views.insert(id, readable::fetch_view(&call, id)?)),
            _ => check_metadata_node(*node, layout.client_socket(*node))?,
        }
    }
    if views.is_empty() {
        return Ok(Vec::new());
    }
    for id in (1..=layout.brokers() as i32).filter(|id| !nodes.contains(&Node::Broker(*id))) {
        let Ok(view) = readable::fetch_view(&call, id) else { return Ok(Vec::new()) };
        views.insert(id, view);
    }
    check.run(&call, &views)
}

fn check_metadata_node(node: Node, socket: SocketAddr) -> Result<(), Vec<String>> {
    let problem = match node {
        Node::Member(_) if !connection::responds_to_ruok(socket).unwrap_or(false) => "is not part of a quorum",
        // The brokers' responses show whether the controllers have a quorum.
        Node::Controller(_) if connect(socket).map(host::real::OwnStream::close).is_err() => "does not listen",
        _ => return Ok(()),
    };
    Err(vec![format!("{node} {problem}")])
}
