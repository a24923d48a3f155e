//! Writes a cluster, its topics and its clients as the tables of a scenario.

use std::collections::BTreeMap;

use plan::write::{key, string_array, text};
use plan::{ClientLibrary, Quorum, Scope, Value};
use scenario::ImportedDeployment;

use super::{Client, Cluster, Node, Role, Topic};
use crate::table::{Table, Tables};
use crate::{Origin, Settings, Sourced};

const VERSION: &str = "inter.broker.protocol.version";
const ELR: &str = "eligible.leader.replicas.version";
const LOG_DIRS: &str = "log.dirs";
/// Prefixes of the settings that a dedicated controller reads.
pub const OF_CONTROLLERS: [&str; 4] = ["controller.quorum.", "broker.session.", "metadata.", "unclean."];
/// The records in each transaction of a transactional producer.
const TRANSACTION_RECORDS: u32 = 10;

impl Cluster {
    /// `head` is the beginning of `[cluster]`.
    pub(crate) fn tables(&self, head: Table) -> Tables {
        let mut tables = Tables::default();
        // In a scenario, the first brokers are the controllers.
        let mut brokers = Vec::from_iter(self.nodes.iter().filter(|node| node.role.is_broker()));
        brokers.sort_by_key(|node| node.role != Role::Combined);
        self.add_nodes(head, &brokers, &mut tables);
        self.topics.iter().for_each(|topic| add_topic(topic, &brokers, &mut tables));
        self.producers.iter().for_each(|producer| add_producer(producer, &mut tables));
        self.consumers.iter().for_each(|consumer| add_consumer(consumer, &mut tables));
        tables
    }

    /// The zones of the brokers, in their order.
    pub(crate) fn zones(&self) -> Vec<&str> {
        zones(self.nodes.iter().filter(|node| node.role.is_broker()))
    }

    fn add_nodes(&self, head: Table, brokers: &[&Node], tables: &mut Tables) {
        let metadata = Vec::from_iter(self.nodes.iter().filter(|node| node.role.stores_metadata()));
        let is_combined = brokers[..Quorum::controllers_among(brokers.len() as u32) as usize] == metadata;
        let (group, stem) =
            if metadata[0].role == Role::ZooKeeper { ("zookeepers", "zk") } else { ("controllers", "controller") };
        let count = if is_combined { text(Quorum::COMBINED) } else { metadata.len().to_string() };
        let head =
            head.sourced("brokers", brokers.len(), &count_of(brokers)).sourced(group, count, &count_of(&metadata));
        brokers.iter().for_each(|node| tables.note(&node.origin, strings::counted(brokers.len(), "broker")));
        metadata
            .iter()
            .for_each(|node| tables.note(&node.origin, strings::counted(metadata.len(), group.trim_end_matches('s'))));
        if !is_combined && metadata.iter().any(|node| node.role == Role::Combined) {
            tables.assume("each controller on a machine of its own");
        }
        for rack in brokers.iter().filter_map(|node| node.rack.as_ref()) {
            tables.note(&rack.origin, format!("the zones {}", zones(brokers.iter().copied()).join(", ")));
        }
        if brokers.iter().any(|node| node.settings.value(LOG_DIRS).is_some_and(|dirs| dirs.contains(','))) {
            tables.assume("one log directory for each broker");
        }
        tables.note(&self.version.origin, format!("Kafka {}", self.version.value));

        let own: Vec<Settings> = brokers.iter().map(|node| typed(&node.settings, Scope::Broker, tables)).collect();
        let shared = self.shared_settings(&own, metadata[0], tables);
        let mut single = Vec::new();
        for ((node, mut settings), id) in brokers.iter().zip(own).zip(1..) {
            settings.entries.retain(|name, entry| name != ELR && shared.value(name) != Some(&entry.value));
            if node.rack.is_some() || !settings.entries.is_empty() {
                let table = Table::of("[[cluster.broker]]", &node.origin).value("id", id);
                let table = node.rack.iter().fold(table, |table, rack| table.sourced("rack", text(&rack.value), rack));
                single.push(table.settings("config", Settings { site: None, ..settings }));
            }
        }
        tables.nodes.push(head.settings("config", shared));
        tables.nodes.extend(single);
        if !is_combined {
            add_metadata_zones(&metadata, stem, &zones(brokers.iter().copied()), tables);
        }
    }

    /// The settings that all brokers have, with those of the metadata nodes and the version.
    fn shared_settings(&self, brokers: &[Settings], metadata: &Node, tables: &mut Tables) -> Settings {
        let mut shared = brokers[0].clone();
        shared.entries.retain(|name, entry| brokers.iter().all(|other| other.value(name) == Some(&entry.value)));
        if metadata.role == Role::ZooKeeper {
            shared.extend(typed(&metadata.settings, Scope::ZooKeeper, tables));
        } else {
            let mut of_controller = typed(&metadata.settings, Scope::Broker, tables);
            of_controller.entries.retain(|name, _| OF_CONTROLLERS.iter().any(|prefix| name.starts_with(prefix)));
            shared.extend(of_controller);
        }
        let mut version = Settings::default();
        version.insert(VERSION, self.version.clone());
        shared.extend(typed(&version, Scope::Broker, &mut Tables::default()));
        // The feature belongs to the whole cluster, and earlier versions do not know it.
        shared.entries.remove(ELR);
        let has_elr = metadata.role != Role::ZooKeeper && super::version::numbers(&self.version.value)[0] >= 4;
        if has_elr && let Some(level) = brokers.iter().find_map(|settings| settings.get(ELR)) {
            shared.insert(ELR, level.clone());
        }
        shared
    }
}

/// The place that decides the number of these nodes.
fn count_of(nodes: &[&Node]) -> Sourced<()> {
    let last = nodes[nodes.len() - 1];
    let origin =
        last.count_site.as_ref().map_or_else(|| last.origin.clone(), |site| Origin::Line(site.location.clone()));
    Sourced { value: (), origin, site: None }
}

fn zones<'a>(nodes: impl Iterator<Item = &'a Node>) -> Vec<&'a str> {
    let mut zones = Vec::new();
    for rack in nodes.filter_map(|node| node.rack.as_ref()) {
        if !zones.contains(&rack.value.as_str()) {
            zones.push(&rack.value);
        }
    }
    zones
}

/// Adds `[network]`, unless the nodes are where a scenario puts them: in the brokers' zones in turn.
fn add_metadata_zones(nodes: &[&Node], stem: &str, of_brokers: &[&str], tables: &mut Tables) {
    let racks = Vec::from_iter(nodes.iter().map(|node| node.rack.as_ref().map(|rack| rack.value.as_str())));
    if racks.iter().all(Option::is_none) && !of_brokers.is_empty() {
        return tables.assume(format!("{stem}-1 and the following ones in the brokers' zones in turn"));
    }
    if racks.iter().zip(of_brokers.iter().cycle()).all(|(rack, usual)| *rack == Some(usual)) {
        return;
    }
    let mut members: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (rack, number) in racks.into_iter().zip(1..) {
        rack.into_iter().for_each(|rack| members.entry(rack).or_default().push(format!("{stem}-{number}")));
    }
    let zones = Vec::from_iter(members.iter().map(|(zone, nodes)| (key(zone), string_array(nodes))));
    tables.nodes.push(Table::new("[network]", "").map("zones", &zones));
}

fn add_topic(topic: &Topic, brokers: &[&Node], tables: &mut Tables) {
    let Topic { name, origin, partitions, replication, .. } = topic;
    tables.note(origin, format!("the topic {name}"));
    let number = |id: &u32| Some(brokers.iter().position(|node| node.id == Some(*id))? + 1);
    let assignment: Option<Vec<Vec<usize>>> =
        topic.assignment.iter().map(|ids| ids.iter().map(number).collect()).collect();
    let assignment = assignment.filter(|assignment| !assignment.is_empty());
    let fewest = assignment.iter().flatten().map(Vec::len).min().unwrap_or(replication.value as usize);
    let table = Table::of_destination("topic", name, origin).sourced("partitions", partitions.value, partitions);
    let table = table
        .sourced("replication", fewest, replication)
        .optional("assignment", assignment.map(|it| format!("{it:?}")));
    let settings = typed(&topic.settings, Scope::Topic, tables);
    tables.destinations.push(table.settings("config", settings));
}

/// The beginning of a client's table, and its settings without those that are keys of a scenario, or name real machines.
fn client(header: &str, client: &Client, scope: Scope, tables: &mut Tables) -> (Table, Settings) {
    let Client { name, origin, library, topics, settings, .. } = client;
    let library_name = if library.value == ClientLibrary::Librdkafka { "librdkafka" } else { "Java's client" };
    tables.note(&library.origin, format!("{library_name} for {name}"));
    if settings.get("client.rack").is_some() {
        tables.assume(format!("no client.rack for {name}"));
    }
    let table = Table::of(header, origin).text("name", name).list(ImportedDeployment::USES, topics);
    let mut settings = typed(settings, scope, tables);
    for name in ["transactional.id", "enable.auto.commit", "client.rack", "bootstrap.servers"] {
        settings.entries.remove(name);
    }
    (table.sourced("client", text(library.value.name()), library), settings)
}

fn add_producer(producer: &Client, tables: &mut Tables) {
    let (mut table, settings) = client("[[producer]]", producer, Scope::Producer, tables);
    if let Some(id) = producer.settings.get("transactional.id") {
        tables.assume(format!("{TRANSACTION_RECORDS} records in a transaction"));
        table = table.sourced("transaction", TRANSACTION_RECORDS, id);
    }
    tables.clients.push(table.settings("config", settings));
}

fn add_consumer(consumer: &Client, tables: &mut Tables) {
    let (mut table, mut settings) = client("[[consumer]]", consumer, Scope::Consumer, tables);
    let group = consumer.settings.value("group.id").filter(|group| !group.is_empty());
    if group.is_none() {
        tables.assume(format!("a group for {}", consumer.name));
    }
    // The group's name is no setting that a run depends on, and may be a placeholder.
    let group =
        group.unwrap_or(&consumer.name).replace(|it: char| !it.is_ascii_alphanumeric() && !".-".contains(it), "_");
    table = table.text("group", &group);
    table = match consumer.settings.get("enable.auto.commit") {
        Some(auto) => {
            table.sourced("commit", text(if auto.value == "true" { "auto" } else { "after-processing" }), auto)
        }
        None => table.text("commit", "auto"),
    };
    table = consumer.members.iter().fold(table, |table, members| table.sourced("count", members.value.max(1), members));
    if let Some(id) = settings.entries.get_mut("group.instance.id") {
        id.value = text("{node}");
    }
    // A new group cannot start with `none`, and a real one has committed offsets already.
    if let Some(reset) = settings.entries.get_mut("auto.offset.reset").filter(|reset| reset.value == text("none")) {
        reset.value = text("earliest");
        tables.assume(format!("auto.offset.reset=earliest in place of none for {}", consumer.name));
    }
    tables.clients.push(table.settings("config", settings));
}

/// The settings of a scope, with their values as TOML. The paths of a container mean nothing in a scenario.
fn typed(settings: &Settings, scope: Scope, tables: &mut Tables) -> Settings {
    let mut typed = Settings { site: settings.site.clone(), ..Settings::default() };
    for (name, entry) in settings.entries.iter().filter(|(name, _)| *name != LOG_DIRS) {
        // Names such as `group.id` are keys of a scenario, and no settings.
        let Some(setting) = plan::kafka::setting(scope, name) else { continue };
        let value = match setting.read(&entry.value) {
            Ok(None) => continue,
            Ok(Some(Value::Text(value))) => text(&value),
            Ok(Some(other)) => other.to_string(),
            // The scenario's reader reports the value at its line.
            Err(_) => text(&entry.value),
        };
        tables.note(&entry.origin, format!("{name}={}", entry.value));
        typed.insert(name, entry.clone().map(|_| value));
    }
    typed
}
