//! Joins the members of one Kafka cluster, and compares them with the quorum that they list.

use super::member::Member;
use super::objects::Object;
use super::{Remarks, program};
use crate::edit::{Operation, Operations};
use crate::formats::kubernetes_values::{assume_zones, instruction, quote};
use crate::formats::zones::{self, Placement};
use crate::kafka::quorum::{ROLES, VOTERS, items};
use crate::kafka::{Node, Part, Role, undescribed_node};
use crate::shell::text::UNKNOWN;
use crate::{Message, Origin, Sourced};

/// The number of ZooKeeper servers behind one address, if no file has them.
const ASSUMED_SERVERS: u32 = 3;

pub(super) fn read(members: &[&Member<'_>], remarks: &mut Remarks) -> Result<Part, Message> {
    let mut nodes: Vec<Node> = Vec::new();
    let with = |has_role: fn(Role) -> bool| members.iter().filter(move |member| member.has(has_role));
    for member in members {
        remarks.extend(&member.remarks);
        nodes.extend(member.nodes.iter().cloned());
    }
    if with(Role::is_broker).count() > 1 {
        for site in nodes.iter_mut().filter_map(|node| node.count_site.as_mut()).filter(|it| !it.operations.is_empty())
        {
            *site = instruction(&site.location, "change this number so that the cluster has {value} brokers in all");
        }
    }
    check_voters(&nodes, remarks)?;
    if let Some(operations) = grow_quorum(members) {
        for node in nodes.iter_mut().filter(|node| node.role.stores_metadata()) {
            node.count_site = node.count_site.take().map(|site| site.edited_by(operations.clone()));
        }
    }
    check_ensemble(members, remarks);
    if let Some(line) = members.iter().find_map(|member| member.computed_rack.as_ref()) {
        assume_zones(&mut nodes, line);
    }
    let placements: Vec<Placement> = with(Role::is_broker).map(|member| Placement::of(member.container.pod)).collect();
    remarks.warnings.extend(zones::missing_racks(&placements, &nodes, "set broker.rack to the zone of each pod"));
    if let ([broker, ..], 0) = (members, with(Role::stores_metadata).count())
        && broker.addresses.len() == 1
        && broker.nodes[0].settings.value(ROLES).is_none_or(str::is_empty)
    {
        let origin = Origin::Assumed("no file has ZooKeeper, and its one address may be that of a Service".into());
        let server = |number| undescribed_node(format!("zookeeper-{number}"), origin.clone(), Role::ZooKeeper);
        nodes.extend((1..=ASSUMED_SERVERS).map(server));
    }
    Ok(Part { version: version(members, remarks), nodes, ..Part::default() })
}

/// Raises `replicas` of the only StatefulSet with controllers, and lists the new pods as voters on every node.
fn grow_quorum(members: &[&Member<'_>]) -> Option<Vec<Operation>> {
    let mut controllers = members.iter().filter(|member| member.has(Role::stores_metadata));
    let member = controllers.next().filter(|_| controllers.next().is_none())?;
    let (count_site, ids) = member.grown_quorum.as_ref()?;
    let has_other_brokers = member.has(Role::is_broker) && members.len() > 1;
    let first = items(member.nodes[0].settings.value(VOTERS)?).next()?.split_once('@')?.1;
    let domain = first.strip_prefix(&member.nodes[0].name).filter(|it| it.starts_with('.') && !it.contains('$'))?;
    let voters = (0..).zip(ids).map(|(index, id)| format!("{id}@{}{domain}", member.container.pod_name(index)));
    let list = voters.collect::<Vec<_>>().join(",");
    let lists = members.iter().map(|it| Some(it.nodes[0].settings.edit(VOTERS, &list)?.operations));
    let all: Vec<Operations> = lists.chain([Some(count_site.operations.clone())]).collect::<Option<_>>()?;
    (!has_other_brokers && !all.iter().any(Operations::is_empty)).then(|| all.into_iter().flat_map(|it| it.0).collect())
}

/// The workload that gives a cluster its name.
pub(super) fn first_broker<'a>(members: &[&Member<'a>]) -> Option<&'a Object<'a>> {
    members.iter().find(|member| member.has(Role::is_broker)).map(|member| member.container.workload)
}

/// The version of the first workload whose tag shows one.
fn version(members: &[&Member<'_>], remarks: &mut Remarks) -> Option<Sourced<String>> {
    let containers = members.iter().filter(|member| !member.is_zookeeper()).map(|member| &member.container);
    let mut versions = containers.filter_map(|container| Some((program::version(container)?, container)));
    let (first, _) = versions.next()?;
    if let Some((other, container)) = versions.find(|(other, _)| other.value != first.value) {
        let text = format!("this image has Kafka {}, and is simulated as {}", other.value, first.value);
        remarks.warnings.push(Message::new(container.image_location().clone(), text));
    }
    Some(first)
}

/// Compares a static list of voters with the controllers.
fn check_voters(nodes: &[Node], remarks: &mut Remarks) -> Result<(), Message> {
    let controllers: Vec<&Node> =
        nodes.iter().filter(|it| matches!(it.role, Role::Controller | Role::Combined)).collect();
    let Some(list) = controllers.first().and_then(|node| node.settings.get(VOTERS)) else { return Ok(()) };
    let ids: Option<Vec<u32>> = items(&list.value).map(|it| it.split_once('@')?.0.trim().parse().ok()).collect();
    let Some((voters, location)) = ids.filter(|ids| !ids.is_empty()).zip(list.origin.location()) else { return Ok(()) };
    let is_outside = |node: &&&Node| node.id.is_some_and(|id| !voters.contains(&id));
    if let Some(node) = controllers.iter().find(is_outside).or(controllers.get(voters.len())) {
        let text = format!("the pod {} is a controller and no voter, so it does not start", quote(&node.name));
        return Err(Message::new(location.clone(), text).help("add it to the voters, or give it only the role broker"));
    }
    if voters.len() > controllers.len() {
        let text = format!(
            "this lists {} voters, and the quorum is simulated with the {} that the files run",
            voters.len(),
            controllers.len()
        );
        remarks
            .warnings
            .push(Message::new(location.clone(), text).help("name the files of all voters, or correct the list"));
    }
    Ok(())
}

/// Warns if the pods of ZooKeeper are not the ensemble that they list.
fn check_ensemble(members: &[&Member<'_>], remarks: &mut Remarks) {
    let ensemble = || members.iter().filter(|member| member.is_zookeeper());
    let Some(first) = ensemble().next() else { return };
    let (pods, listed) = (ensemble().map(|member| member.nodes.len()).sum::<usize>(), first.addresses.len());
    // An image that is not known, or a command, may compute the list.
    let is_whole_list =
        listed > 0 || first.container.image().zookeeper().is_some() && first.container.words().next().is_none();
    if is_whole_list && listed.max(1) != pods && !first.addresses.iter().any(|it| it.starts_with(UNKNOWN)) {
        let text = format!(
            "this ensemble has a size of {}, and is simulated with the {pods} pods of the files",
            listed.max(1)
        );
        let help = "list all pods in each one's ZOO_SERVERS or ZOOKEEPER_SERVERS";
        remarks.warnings.push(Message::new(first.container.workload.location.clone(), text).help(help));
    }
}
