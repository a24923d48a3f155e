//! Adds the controllers or the members of ZooKeeper that the brokers refer to and no file describes.

use super::nodes::undescribed_node;
use super::{Node, Part, Role, version};
use crate::syntax::template::has_placeholder;
use crate::{EditKind, EditSite, Location, Message, Origin, Sourced};

pub(crate) const ROLES: &str = "process.roles";
pub(crate) const VOTERS: &str = "controller.quorum.voters";
/// A dynamic quorum (KIP-853) has this instead of the voters. The list may be incomplete.
pub(crate) const BOOTSTRAP_SERVERS: &str = "controller.quorum.bootstrap.servers";
pub(crate) const ZOOKEEPER_CONNECT: &str = "zookeeper.connect";

/// The items of a comma-separated list.
pub(crate) fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|item| !item.is_empty())
}

/// The number of addresses in a list; `None` if a placeholder may stand for several.
pub(crate) fn count(list: &str) -> Option<usize> {
    let is_one_address = |item: &str| {
        let has_port = item.rsplit('}').next().is_some_and(|end| end.contains(':'));
        !has_placeholder(item) || (has_port && item.matches('{').count() == item.matches('}').count())
    };
    (!list.contains("{%") && items(list).all(is_one_address)).then(|| items(list).count())
}

/// The list of metadata nodes in the brokers' settings, with their role. A broker that is being migrated to KRaft
/// names voters, but has no roles yet.
fn reference(nodes: &[Node]) -> Option<(Role, &Sourced<String>)> {
    nodes.iter().filter(|node| node.role.is_broker()).find_map(|node| {
        let get = |name| node.settings.get(name).filter(|entry| items(&entry.value).next().is_some());
        let zookeeper = get(ZOOKEEPER_CONNECT).filter(|_| get(ROLES).is_none()).map(|list| (Role::ZooKeeper, list));
        zookeeper.or(get(VOTERS).or(get(BOOTSTRAP_SERVERS)).map(|list| (Role::Controller, list)))
    })
}

/// The number of metadata nodes that the files describe or refer to.
pub(super) fn size(nodes: &[Node]) -> usize {
    let described = nodes.iter().filter(|node| node.role.stores_metadata()).count();
    described.max(reference(nodes).map_or(0, |(_, list)| items(&list.value).count()))
}

/// Ensures that there are metadata nodes of one kind, and removes the settings that refer to them.
pub(super) fn complete(whole: &mut Part, fallback: &Location) -> Result<(), Message> {
    if !whole.nodes.iter().any(|node| node.role.stores_metadata()) {
        let added = undescribed_nodes(whole);
        whole.nodes.extend(added);
    }
    let first = |roles: &[Role]| whole.nodes.iter().find(|node| roles.contains(&node.role));
    if let (Some(member), Some(_)) = (first(&[Role::ZooKeeper]), first(&[Role::Controller, Role::Combined])) {
        let text = "the files describe both ZooKeeper and KRaft controllers, and a migration is not simulated";
        let location = member.origin.location().unwrap_or(fallback).clone();
        return Err(Message::new(location, text).help("name only the files of the cluster before or after it"));
    }
    for node in &mut whole.nodes {
        let is_member = |name: &str| name.strip_prefix("server.").is_some_and(|id| id.parse::<u32>().is_ok());
        let is_reference = |name: &str| [ROLES, VOTERS, BOOTSTRAP_SERVERS, ZOOKEEPER_CONNECT].contains(&name);
        node.settings.entries.retain(|name, _| !is_reference(name) && !is_member(name));
    }
    Ok(())
}

fn undescribed_nodes(whole: &Part) -> Vec<Node> {
    let assumed = |reason: &str| (3, Origin::Assumed(reason.into()));
    let reference = reference(&whole.nodes);
    let (count, origin) = match reference {
        Some((_, list)) if count(&list.value).is_none() => assumed("the list of their addresses is a placeholder"),
        Some((_, list)) => (items(&list.value).take(plan::limits::NODES as usize + 1).count(), list.origin.clone()),
        None => assumed("no file describes the metadata nodes"),
    };
    // KRaft is ready for production since Kafka 3.3.
    let version = whole.version.as_ref().map(|version| version::numbers(&version.value));
    let predates_kraft = version.is_some_and(|numbers| !numbers.is_empty() && numbers < vec![3, 3]);
    let role = reference.map_or(if predates_kraft { Role::ZooKeeper } else { Role::Controller }, |(role, _)| role);
    let (stem, noun) = match role {
        Role::ZooKeeper => ("zookeeper", "ZooKeeper servers"),
        _ => ("controller", "controllers"),
    };
    let count_site = origin.location().map(|location| {
        EditSite::new(location.clone(), EditKind::Instruction, format!("run {{value}} {noun}, and list them all here"))
    });
    let node = |number| Node {
        count_site: count_site.clone(),
        ..undescribed_node(format!("{stem}-{number}"), origin.clone(), role)
    };
    (1..=count).map(node).collect()
}
