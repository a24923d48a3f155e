//! Decides which services form the cluster, from the hosts that their settings name.

use std::collections::{BTreeMap, BTreeSet};

use super::member::Member;
use crate::Message;
use crate::kafka::Role;
use crate::kafka::quorum::{BOOTSTRAP_SERVERS, ROLES, VOTERS, ZOOKEEPER_CONNECT};
use crate::reader::Reader;

/// The hosts in a list such as `1@a:9093,2@b:9093`, `a:2181,b:2181/kafka` or `server.1=a:2888:3888;2181`.
pub(super) fn hosts(list: &str) -> impl Iterator<Item = String> {
    list.split([',', ';', ' ', '\n']).filter_map(|item| {
        let address = item.rsplit("://").next()?.rsplit(['@', '=']).next()?;
        let host = address.split([':', '/']).next()?;
        (!host.is_empty() && host != "0.0.0.0" && host.parse::<u16>().is_err()).then(|| host.to_lowercase())
    })
}

/// Splits the members into those of the cluster to assess, and the rest.
pub(super) fn select<'a>(
    members: Vec<Member<'a>>,
    reader: &mut Reader<'_>,
) -> Result<(Vec<Member<'a>>, Vec<Member<'a>>), Message> {
    let groups = groups(&members);
    let mut clusters: BTreeMap<usize, &Member<'_>> = BTreeMap::new();
    for (member, group) in members.iter().zip(&groups).filter(|(member, _)| member.role.is_broker()) {
        clusters.entry(*group).or_insert(member);
    }
    let named = members.iter().position(|it| Some(&it.service().name) == reader.options.cluster.as_ref());
    let firsts: Vec<(usize, &Member<'_>)> = clusters.into_iter().collect();
    let chosen = match (named, &firsts[..]) {
        (Some(index), _) => groups[index],
        (None, []) => return Ok((members, Vec::new())),
        (None, [(group, _)]) => *group,
        (None, [_, (_, second), ..]) => {
            let names = Vec::from_iter(firsts.iter().map(|(_, member)| reader.cluster_value(&member.service().name)));
            let text = format!("the services form {} clusters, which share no controller or ZooKeeper", names.len());
            let help = format!("pass --cluster with one of: {}", names.join(", "));
            return Err(Message::new(second.service().location.clone(), text).help(help));
        }
    };
    // Brokers may reach their controllers or ZooKeeper through an address of the host.
    let own = || members.iter().zip(&groups).filter(|(_, group)| **group == chosen).map(|(member, _)| member);
    let lacks_metadata = firsts.len() == 1 && !own().any(|member| member.role.stores_metadata());
    let adopted = if own().any(is_kraft) { Role::Controller } else { Role::ZooKeeper };
    let (mut selected, mut rest) = (Vec::new(), Vec::new());
    for (member, group) in members.into_iter().zip(groups) {
        let belongs = group == chosen || lacks_metadata && member.role == adopted;
        if belongs { selected.push(member) } else { rest.push(member) }
    }
    Ok((selected, rest))
}

fn is_kraft(member: &Member<'_>) -> bool {
    member.settings.value(ROLES).is_some_and(|roles| !roles.is_empty())
}

/// Gives each member the smallest index among the members that it is connected to through a host.
fn groups(members: &[Member<'_>]) -> Vec<usize> {
    let mut owners: BTreeMap<String, usize> = BTreeMap::new();
    for (index, member) in members.iter().enumerate() {
        owners.extend(member.service().hosts.iter().map(|host| (host.clone(), index)));
    }
    let mut parents: Vec<usize> = (0..members.len()).collect();
    let root = |parents: &[usize], mut index: usize| {
        while parents[index] != index {
            index = parents[index];
        }
        index
    };
    for (index, member) in members.iter().enumerate() {
        for host in peers(member) {
            let short = host.split('.').next().and_then(|label| owners.get(label)).copied();
            let other = *owners.entry(host).or_insert(short.unwrap_or(index));
            let (first, second) = (root(&parents, index), root(&parents, other));
            parents[first.max(second)] = first.min(second);
        }
    }
    (0..members.len()).map(|index| root(&parents, index)).collect()
}

/// The hosts of the controllers or of the ensemble that a member connects to.
fn peers(member: &Member<'_>) -> BTreeSet<String> {
    let settings = &member.settings;
    let lists: Vec<&str> = match member.role {
        Role::ZooKeeper => {
            let in_file = settings.entries.iter().filter(|(name, _)| name.starts_with("server."));
            let in_variable = super::zookeeper::servers(member.service()).map(|variable| variable.text.value.as_str());
            in_file.map(|(_, entry)| entry.value.as_str()).chain(in_variable).collect()
        }
        _ if is_kraft(member) => [VOTERS, BOOTSTRAP_SERVERS].iter().filter_map(|name| settings.value(name)).collect(),
        _ => settings.value(ZOOKEEPER_CONNECT).into_iter().collect(),
    };
    let is_own_quorum = member.role == Role::Combined && lists.iter().all(|list| !list.contains(','));
    let is_itself = |host: &String| is_own_quorum && matches!(host.as_str(), "localhost" | "127.0.0.1");
    lists.iter().flat_map(|list| hosts(list)).filter(|host| !is_itself(host)).collect()
}
