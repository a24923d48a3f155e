//! Groups the workloads of Kafka into clusters, by the controllers or the ZooKeeper ensemble that they use.

use std::collections::BTreeSet;

use super::member::Member;
use super::objects::{Object, entries_at, text_at};
use crate::kafka::Role;
use crate::shell::text::UNKNOWN;

/// The indexes of the members of each cluster. Several clusters may have the same members of ZooKeeper.
pub(super) fn group(members: &[Member<'_>]) -> Vec<Vec<usize>> {
    let names: Vec<BTreeSet<String>> = members.iter().map(names_of).collect();
    let targets: Vec<BTreeSet<usize>> = members.iter().map(|member| targets(member, members, &names)).collect();
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let is_linked = |a: usize, b: usize| {
        let (first, second) = (&members[a], &members[b]);
        let shares_address = first.container.workload.may_be_in(second.container.workload.namespace)
            && first.addresses.iter().any(|it| is_remote(it) && second.addresses.contains(it));
        let shares_target = !targets[a].is_disjoint(&targets[b]) || targets[a].contains(&b) || targets[b].contains(&a);
        first.is_zookeeper() == second.is_zookeeper()
            && first.chroot == second.chroot
            && (shares_address || shares_target)
    };
    for index in 0..members.len() {
        let linked = groups.extract_if(.., |group| group.iter().any(|other| is_linked(index, *other)));
        let mut group: Vec<usize> = linked.flatten().chain([index]).collect();
        group.sort_unstable();
        groups.push(group);
    }
    groups.sort();
    let has = |group: &[usize], has_role: fn(Role) -> bool| group.iter().any(|index| members[*index].has(has_role));
    let (mut clusters, quorums): (Vec<_>, Vec<_>) = groups.into_iter().partition(|group| has(group, Role::is_broker));
    for cluster in clusters.iter_mut().filter(|cluster| !has(cluster, Role::stores_metadata)) {
        let broker = &members[cluster[0]];
        let is_named =
            |quorum: &&Vec<usize>| cluster.iter().any(|it| quorum.iter().any(|other| targets[*it].contains(other)));
        // Without a Service, or with an address that is not known, the only quorum in the namespace is the one.
        let is_near = |quorum: &&Vec<usize>| {
            let other = &members[quorum[0]];
            let uses_zookeeper = broker.nodes[0].settings.value(crate::kafka::quorum::ROLES).is_none_or(str::is_empty);
            other.is_zookeeper() == uses_zookeeper
                && other.container.workload.may_be_in(broker.container.workload.namespace)
        };
        let near: Vec<&Vec<usize>> = quorums.iter().filter(is_near).collect();
        let is_elsewhere = broker.addresses.iter().any(|it| is_external(it));
        let named: Vec<usize> = quorums.iter().filter(is_named).flatten().copied().collect();
        cluster.extend(if named.is_empty() && near.len() == 1 && !is_elsewhere { near[0].clone() } else { named });
    }
    clusters
}

/// The host of an address such as `1@kafka-0.kafka:9093`.
pub(super) fn host(address: &str) -> &str {
    let after_id = address.rsplit('@').next().unwrap_or(address);
    after_id.split(':').next().unwrap_or(after_id).trim()
}

fn is_remote(address: &str) -> bool {
    !matches!(host(address), "" | "localhost" | "127.0.0.1" | "0.0.0.0") && !host(address).starts_with(UNKNOWN)
}

/// Whether an address has a domain that is not one of Kubernetes.
pub(super) fn is_external(address: &str) -> bool {
    host(address).matches('.').count() > 1 && !address.contains(".svc") && !address.contains(UNKNOWN)
}

/// The names under which a workload is reached: its own, those of its pods, and those of the Services that select it.
pub(super) fn names_of(member: &Member<'_>) -> BTreeSet<String> {
    let workload = member.container.workload;
    let template = workload.node.path(&["spec", "template"]).unwrap_or(workload.node);
    let selects = |service: &&Object<'_>| {
        let selector = entries_at(service.node, &["spec", "selector"]);
        let has_label = |key: &str, value| text_at(template, &["metadata", "labels", key]) == value;
        service.may_be_in(workload.namespace)
            && !selector.is_empty()
            && selector.iter().all(|it| has_label(&it.key, it.node.text()))
    };
    let services = member.container.objects.all.iter().filter(|it| it.kind == "Service").filter(selects);
    let own = [Some(workload.name), text_at(workload.node, &["spec", "serviceName"])].into_iter().flatten();
    let pods = member.nodes.iter().map(|node| node.name.as_str());
    own.chain(pods).chain(services.map(|service| service.name)).map(str::to_owned).collect()
}

/// The controllers and members of ZooKeeper that a member's addresses name.
fn targets(member: &Member<'_>, members: &[Member<'_>], names: &[BTreeSet<String>]) -> BTreeSet<usize> {
    let own = member.container.workload;
    let mut found = BTreeSet::new();
    for address in member.addresses.iter().take(plan::limits::NODES as usize) {
        let labels: Vec<&str> = host(address).split('.').collect();
        let is_named = |index: &usize| match is_remote(address) {
            true => names[*index].contains(labels[0]),
            false => !address.starts_with(UNKNOWN) && std::ptr::eq(members[*index].container.workload, own),
        };
        let named = || (0..members.len()).filter(|index| members[*index].has(Role::stores_metadata)).filter(is_named);
        let workload = |index: &usize| members[*index].container.workload;
        // The namespace precedes `svc`, or ends a short name.
        let namespace = labels.iter().position(|label| *label == "svc").unwrap_or(labels.len()).checked_sub(1);
        let namespace = namespace.filter(|index| *index > 0).map(|index| labels[index]);
        let exact: Vec<usize> =
            named().filter(|it| namespace.is_some() && workload(it).namespace == namespace).collect();
        if exact.is_empty() {
            found.extend(named().filter(|it| workload(it).may_be_in(own.namespace)));
        }
        found.extend(exact);
    }
    found
}
