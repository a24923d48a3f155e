//! Describes the nodes with their roles, racks and storage.

use deployment::kafka::{Cluster, Node, Role, Storage};

use super::{Line, group_by};
use crate::kafka::effective::brokers;
use crate::kafka::text::{count, list};

/// The greatest number of nodes that get a line each.
const MAX_LISTED: usize = 6;

pub(super) fn describe(cluster: &Cluster) -> Vec<Line> {
    let is_listed = cluster.nodes.len() <= MAX_LISTED;
    // Nodes that one line declares, such as those of a pool, share a statement.
    let key = |node: &&Node| (role(node.role), is_listed.then(|| node.origin.to_string()));
    let mut lines: Vec<Line> = group_by(&cluster.nodes, key).iter().map(|nodes| roles(nodes)).collect();
    lines.extend(racks("brokers", brokers(cluster)));
    lines.extend(racks("metadata nodes", cluster.nodes.iter().filter(|node| !node.role.is_broker())));
    let by_storage = group_by(&cluster.nodes, |node| storage(node.storage.value));
    lines.extend(by_storage.iter().map(|nodes| {
        let owners = if by_storage.len() == 1 { "all nodes".to_owned() } else { names(nodes) };
        (format!("data of {owners}: {}", storage(nodes[0].storage.value)), nodes[0].storage.origin.clone())
    }));
    lines
}

fn roles(nodes: &[&Node]) -> Line {
    let first = nodes[0];
    let ids: Vec<String> = nodes.iter().filter_map(|node| node.id).map(|id| id.to_string()).collect();
    let ids = match ids.len() {
        0 => String::new(),
        1 => format!(", id {}", list(&ids)),
        _ => format!(", ids {}", list(&ids)),
    };
    let (one, several) = role(first.role);
    let role = if nodes.len() == 1 { one.to_owned() } else { format!("{} {several}", nodes.len()) };
    (format!("{}: {role}{ids}", names(nodes)), first.origin.clone())
}

fn racks<'a>(subject: &str, nodes: impl Iterator<Item = &'a Node>) -> Option<Line> {
    let placed: Vec<_> = nodes.filter_map(|node| Some((node.rack.as_ref()?, node))).collect();
    let origin = placed.first()?.0.origin.clone();
    let racks = group_by(placed, |(rack, _)| rack.value.clone());
    let members = racks.iter().map(|members| {
        let nodes: Vec<&Node> = members.iter().map(|(_, node)| *node).collect();
        format!("{} ({})", members[0].0.value, names(&nodes))
    });
    Some((format!("{subject} in {}: {}", count(racks.len(), "rack"), list(&members.collect::<Vec<_>>())), origin))
}

fn names(nodes: &[&Node]) -> String {
    list(&nodes.iter().map(|node| &node.name).collect::<Vec<_>>())
}

/// The role in the singular and in the plural.
fn role(role: Role) -> (&'static str, &'static str) {
    match role {
        Role::Broker => ("broker", "brokers"),
        Role::Controller => ("controller", "controllers"),
        Role::Combined => ("broker and controller", "brokers that are controllers too"),
        Role::ZooKeeper => ("ZooKeeper node", "ZooKeeper nodes"),
    }
}

fn storage(storage: Storage) -> &'static str {
    match storage {
        Storage::Persistent => "on persistent storage",
        Storage::AnonymousVolume => "in an anonymous volume, and lost after `docker compose down`",
        Storage::Container => "in the container, and lost when it is replaced",
        Storage::Pod => "in the pod, and lost when it is replaced or its machine fails",
        Storage::Memory => "in memory, and lost whenever the process stops",
    }
}
