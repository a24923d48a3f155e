//! Derives the nodes of a cluster from server.properties and zoo.cfg. One file may stand for several nodes.

use std::collections::BTreeSet;

use plan::limits::NODES;

use crate::kafka::quorum::{BOOTSTRAP_SERVERS, ROLES, VOTERS, ZOOKEEPER_CONNECT};
use crate::kafka::{Node, Part, Role, undescribed_node};
use crate::syntax::template::{has_placeholder, unrendered};
use crate::{EditKind, EditSite, Input, Location, Message, Origin, Settings, Sourced};

/// Returns the nodes that the files of Kafka's servers and of ZooKeeper's members describe or list.
pub(super) fn part(
    servers: Vec<(&Input, Settings)>,
    members: &[(&Input, Settings)],
    warnings: &mut Vec<Message>,
) -> Result<Part, Message> {
    for (_, settings) in servers.iter().chain(members) {
        warnings.extend(temporary_directory(settings).into_iter().chain(incomplete_quorum(settings)));
    }
    let mut nodes =
        servers.into_iter().map(|(input, settings)| server(input, settings)).collect::<Result<Vec<_>, _>>()?;
    let may_have_more_brokers = nodes.iter().filter(|node| node.role.is_broker()).count() == 1;
    add_voters(&mut nodes);
    nodes.extend(ensemble(members));
    Ok(Part { nodes, may_have_more_brokers, ..Part::default() })
}

fn line_of(entry: &Sourced<String>, input: &Input) -> Location {
    entry.origin.location().cloned().unwrap_or_else(|| input.at(1))
}

fn instruction(location: Location, template: &str) -> Option<EditSite> {
    Some(EditSite::new(location, EditKind::Instruction, template))
}

fn server(input: &Input, settings: Settings) -> Result<Node, Message> {
    let mut lists = [VOTERS, BOOTSTRAP_SERVERS, ZOOKEEPER_CONNECT].into_iter().filter_map(|name| settings.get(name));
    if let Some(list) = lists.find(|list| crate::kafka::quorum::count(&list.value).is_none()) {
        return Err(unrendered(line_of(list, input)));
    }
    let role = settings.get(ROLES).map_or(Ok(Role::Broker), |roles| role(roles, input))?;
    let id_entry = ["node.id", "broker.id"].into_iter().find_map(|name| settings.get(name));
    let id = id_entry.and_then(|entry| entry.value.parse::<u32>().ok());
    let location = id_entry.map_or_else(|| input.at(1), |entry| line_of(entry, input));
    let count_site = match settings.get(VOTERS).or(settings.get(BOOTSTRAP_SERVERS)).filter(|_| role.stores_metadata()) {
        Some(list) => instruction(line_of(list, input), "run {value} nodes with this role, and list them all here"),
        None => instruction(location.clone(), "run {value} nodes like this one, each with its own id"),
    };
    let name = id.map_or_else(|| input.path.display().to_string(), |id| node_name(role, id));
    Ok(Node { id, settings, count_site, ..undescribed_node(name, Origin::Line(location), role) })
}

fn node_name(role: Role, number: u32) -> String {
    format!("{}-{number}", if role.is_broker() { "broker" } else { "controller" })
}

fn role(roles: &Sourced<String>, input: &Input) -> Result<Role, Message> {
    let lower = roles.value.to_ascii_lowercase();
    match Vec::from_iter(crate::kafka::quorum::items(&lower).collect::<BTreeSet<_>>())[..] {
        [] | ["broker"] => Ok(Role::Broker),
        ["controller"] => Ok(Role::Controller),
        ["broker", "controller"] => Ok(Role::Combined),
        _ if has_placeholder(&lower) => Err(unrendered(line_of(roles, input))),
        _ => Err(Message::new(line_of(roles, input), format!("Kafka rejects this value of `{ROLES}`"))
            .help("write `broker`, `controller` or `broker,controller`")),
    }
}

/// Adds the voters that have no file, as copies of one that has.
fn add_voters(nodes: &mut Vec<Node>) {
    let Some(model) = nodes.iter().find(|node| node.role.stores_metadata()).cloned() else { return };
    let lists = [VOTERS, BOOTSTRAP_SERVERS].into_iter().filter_map(|name| model.settings.get(name));
    let Some(list) = lists.into_iter().find(|list| !list.value.is_empty()) else { return };
    let taken: BTreeSet<u32> = nodes.iter().filter_map(|node| node.id).collect();
    let listed_ids =
        crate::kafka::quorum::items(&list.value).filter_map(|voter| voter.split_once('@')?.0.trim().parse().ok());
    let mut free_ids = listed_ids.filter(|id| !taken.contains(id));
    let described = nodes.iter().filter(|node| node.role.stores_metadata()).count();
    for index in described..crate::kafka::quorum::items(&list.value).count().min(NODES as usize + 1) {
        let id = free_ids.next();
        let name = id.map_or_else(|| format!("voter-{}", index + 1), |id| node_name(model.role, id));
        nodes.push(Node { name, id, origin: list.origin.clone(), ..model.copy(index) });
    }
}

/// The voting members that the first zoo.cfg lists. A file without such a list is that of a standalone server.
fn ensemble(files: &[(&Input, Settings)]) -> Vec<Node> {
    let Some((input, settings)) = files.first() else { return Vec::new() };
    let member = |name: String, origin: Origin| Node {
        settings: settings.clone(),
        count_site: instruction(input.at(1), "run {value} ZooKeeper servers, and list them all as `server.N`"),
        ..undescribed_node(name, origin, Role::ZooKeeper)
    };
    let voters = settings.entries.iter().filter(|(_, address)| !address.value.contains(":observer"));
    let listed = voters.filter_map(|(name, address)| {
        let id: u32 = name.strip_prefix("server.")?.parse().ok()?;
        Some(member(format!("zookeeper-{id}"), address.origin.clone()))
    });
    match listed.take(NODES as usize + 1).collect::<Vec<Node>>() {
        listed if !listed.is_empty() => listed,
        _ if settings.get("dynamicConfigFile").is_none() => vec![member("zookeeper".into(), Origin::Line(input.at(1)))],
        _ => {
            let origin = Origin::Assumed("the members are listed in another file".into());
            (1..=3).map(|number| member(format!("zookeeper-{number}"), origin.clone())).collect()
        }
    }
}

/// Warns of data below /tmp, where the sample files of Kafka put it.
fn temporary_directory(settings: &Settings) -> Option<Message> {
    let is_temporary = |path: &str| path == "/tmp" || path.starts_with("/tmp/");
    ["log.dirs", "log.dir", "metadata.log.dir", "dataDir", "dataLogDir"].into_iter().find_map(|name| {
        let entry = settings.get(name).filter(|entry| crate::kafka::quorum::items(&entry.value).any(is_temporary))?;
        let text = format!("`{name}` is below /tmp, which many systems empty at a reboot; it is simulated as a disk");
        Some(Message::new(entry.origin.location()?.clone(), text).help("use a directory such as /var/lib/kafka"))
    })
}

/// Warns of a dynamic quorum that is simulated with fewer than three controllers because the file lists no more.
fn incomplete_quorum(settings: &Settings) -> Option<Message> {
    let is_short = |list: &&Sourced<String>| (1..3).contains(&crate::kafka::quorum::items(&list.value).count());
    let list = settings.get(BOOTSTRAP_SERVERS).filter(is_short).filter(|_| settings.get(VOTERS).is_none())?;
    let text = format!("`{BOOTSTRAP_SERVERS}` need not list all controllers, so the cluster may have more");
    Some(Message::new(list.origin.location()?.clone(), text).help("list them all, or name the file of each"))
}
