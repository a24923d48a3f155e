//! Decides which of the services that run RabbitMQ form a cluster. Nodes are independent unless peer discovery or `join_cluster` joins them.

use std::collections::BTreeSet;

use super::mounts::Source;
use super::rabbitmq::is_node;
use super::service::Service;
use crate::Message;
use crate::paths::join;
use crate::reader::Reader;
use crate::syntax::yaml::Node;

/// The texts of settings and commands that join nodes.
const JOINING: [&str; 3] = ["cluster_formation.", "cluster_nodes", "join_cluster"];
/// The parts of the names of variables by which Bitnami's image and common entry scripts get the node to join.
const JOINING_VARIABLES: [&str; 5] = ["CLUSTER_NODE", "CLUSTER_WITH", "JOIN_CLUSTER", "CLUSTERED", "AUTOCLUSTER"];
/// The extensions of the mounted files that can join nodes.
const EXTENSIONS: [&str; 3] = ["conf", "config", "sh"];
/// The attributes with commands.
const COMMANDS: [&str; 5] = ["entrypoint", "command", "pre_start", "post_start", "healthcheck"];

/// The services of one cluster, in the order of the file.
pub(super) struct Group<'a> {
    pub services: Vec<&'a Service>,
    /// Whether the files do not show that all of its nodes are joined.
    is_guessed: bool,
}

impl Group<'_> {
    /// The warning that announces a guess.
    pub fn guess(&self) -> Option<Message> {
        let names = Vec::from_iter(self.services.iter().map(|it| format!("`{}`", it.name))).join(", ");
        let text =
            format!("the nodes of {names} are assumed to form one cluster, although no file that was read joins them");
        let help = "mount a rabbitmq.conf with cluster_formation.classic_config.nodes, or name files without the other brokers";
        self.is_guessed.then(|| Message::new(self.services[0].location.clone(), text).help(help))
    }
}

/// The part of a service that decides whether it joins nodes.
struct Evidence {
    /// The host names that follow an `@` in its files, commands and variables, or are the value of a variable.
    hosts: BTreeSet<String>,
    joins: bool,
    /// Whether it has files that were not read.
    is_incomplete: bool,
}

impl Evidence {
    fn of(service: &Service, reader: &Reader<'_>) -> Evidence {
        let mut texts = Vec::new();
        let mut is_incomplete = !service.reference().is_rabbitmq() || service.attributes("build").next().is_some();
        for (node, context) in COMMANDS.iter().flat_map(|key| service.attributes(key)) {
            texts.extend(scalars(node).into_iter().filter_map(|it| context.text(it)).map(|it| it.value));
        }
        for (target, mount) in &service.mounts.by_target {
            let Source::Bind(source) = &mount.source else { continue };
            let text = mount.content.clone().or_else(|| {
                [source.clone(), join(source, "rabbitmq.conf")].iter().find_map(|path| reader.files.read(path).ok()?)
            });
            let is_relevant = target.extension().is_some_and(|it| EXTENSIONS.iter().any(|known| it == *known))
                || ["conf.d", "etc/rabbitmq", "rabbitmq/conf"].iter().any(|folder| target.ends_with(folder));
            is_incomplete |= is_relevant && text.is_none();
            texts.extend(text);
        }
        texts.extend(service.environment.values().map(|it| format!("@{}", it.text.value)));
        let lines =
            || texts.iter().flat_map(|text| text.lines()).filter(|line| !line.trim_start().starts_with(['#', '%']));
        let host =
            |rest: &str| Some(rest.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c)).next()?.to_lowercase());
        let has_variable = service.environment.keys().any(|name| JOINING_VARIABLES.iter().any(|it| name.contains(it)));
        Evidence {
            hosts: lines().flat_map(|line| line.split('@').skip(1)).filter_map(host).collect(),
            joins: has_variable && is_node(service) || lines().any(|line| JOINING.iter().any(|it| line.contains(it))),
            is_incomplete,
        }
    }

    fn names(&self, node: &Service) -> bool {
        self.hosts
            .iter()
            .flat_map(|host| [host, host.split('.').next().unwrap_or(host)])
            .any(|it| node.hosts.contains(it))
    }
}

fn scalars(node: &Node) -> Vec<&Node> {
    let children = node.items().iter().chain(node.entries().iter().map(|entry| &entry.node));
    children.flat_map(scalars).chain(node.text().map(|_| node)).collect()
}

/// Splits `nodes` into clusters. Any of `all` services may join them, such as one that only runs `rabbitmqctl`.
pub(super) fn groups<'a>(nodes: &[&'a Service], all: &[&Service], reader: &Reader<'_>) -> Vec<Group<'a>> {
    let count = |service: &Service| service.replicas().map_or(1, |count| count.value);
    let running = Vec::from_iter(nodes.iter().copied().filter(|it| count(it) > 0));
    if running.iter().map(|it| count(it)).sum::<u32>() <= 1 {
        return vec![Group { services: nodes.to_vec(), is_guessed: false }];
    }
    // Each node has the smallest index among the nodes of its cluster.
    let mut labels = Vec::from_iter(0..running.len());
    let (mut joined, mut doubtful, mut discovering) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for service in all {
        let (evidence, own) = (Evidence::of(service, reader), running.iter().position(|it| it.name == service.name));
        let named = BTreeSet::from_iter((0..running.len()).filter(|index| evidence.names(running[*index])).chain(own));
        match own {
            _ if !evidence.joins => doubtful.extend(own.filter(|_| evidence.is_incomplete)),
            _ if named.len() > 1 => {
                merge(&mut labels, &named);
                joined.extend(named);
            }
            Some(index) => _ = discovering.insert(index),
            None => doubtful.extend(0..running.len()),
        }
    }
    // Peer discovery through DNS or a registry names no nodes.
    merge(&mut labels, &discovering);
    if discovering.len() > 1 || discovering.iter().any(|index| count(running[*index]) > 1) {
        joined.extend(&discovering);
    }
    // A node that is joined to no other by name may join any of them.
    if doubtful.union(&discovering).any(|index| !joined.contains(index)) {
        labels.fill(0);
    }
    let group = |label: &usize| {
        let members = Vec::from_iter((0..running.len()).filter(|index| labels[*index] == *label));
        let has_several = members.iter().map(|index| count(running[*index])).sum::<u32>() > 1;
        let is_guessed = has_several && members.iter().any(|index| !joined.contains(index));
        Group { services: members.iter().map(|index| running[*index]).collect(), is_guessed }
    };
    BTreeSet::from_iter(&labels).into_iter().map(group).collect()
}

/// Gives the clusters of these nodes one label.
fn merge(labels: &mut [usize], members: &BTreeSet<usize>) {
    let old = BTreeSet::from_iter(members.iter().map(|index| labels[*index]));
    let Some(first) = old.first() else { return };
    labels.iter_mut().filter(|label| old.contains(label)).for_each(|label| *label = *first);
}

/// The error for several clusters, of which none is chosen.
pub(super) fn not_chosen(groups: &[Group<'_>], reader: &Reader<'_>) -> Option<Message> {
    let second = groups.get(1)?.services[0];
    let names = Vec::from_iter(groups.iter().map(|group| reader.cluster_value(&group.services[0].name))).join(", ");
    let text = format!(
        "the services form {} clusters of RabbitMQ, since neither peer discovery nor `join_cluster` joins them",
        groups.len()
    );
    let help = format!(
        "pass --cluster with one of: {names}; if you join them by hand, also name a rabbitmq.conf that lists them as \
         cluster_formation.classic_config.nodes.N"
    );
    Some(Message::new(second.location.clone(), text).help(help))
}
