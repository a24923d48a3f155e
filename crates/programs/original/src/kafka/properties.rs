//! Generates the properties files of Kafka and ZooKeeper from the scenario's settings and the machines' addresses.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

use plan::{OFFSETS_TOPIC, Plan, SHARE_STATE_TOPIC};

use super::release::Kafka;
use super::version::{self, VERSION};

/// The port of the brokers' `PLAINTEXT` listener.
pub const BROKER_PORT: u16 = 9092;
/// The port of the `CONTROLLER` listener.
pub const CONTROLLER_PORT: u16 = 9093;
/// ZooKeeper's `clientPort`.
pub const ZOOKEEPER_PORT: u16 = 2181;
/// Dedicated controller `n` has the node id `CONTROLLER_ID_OFFSET + n`.
const CONTROLLER_ID_OFFSET: u32 = broker::CONTROLLER_ID_BASE as u32;

/// The server that a machine runs, with its number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Role {
    /// A member of the ZooKeeper ensemble.
    ZooKeeper(u32),
    /// A dedicated KRaft controller.
    Controller(u32),
    /// A broker, which may be a controller as well.
    Broker(u32),
}

impl Role {
    /// All machines of a plan, in the order in which they start.
    pub fn all(plan: &Plan) -> Vec<Role> {
        let quorum = plan.quorum();
        let controllers = if quorum.combined { 0 } else { quorum.controllers };
        let metadata_nodes =
            (1..=quorum.zookeepers).map(Role::ZooKeeper).chain((1..=controllers).map(Role::Controller));
        metadata_nodes.chain((1..=plan.machines().brokers).map(Role::Broker)).collect()
    }

    /// The id in `node.id` or `broker.id`, or in ZooKeeper's `myid`.
    pub fn id(self) -> u32 {
        match self {
            Role::Controller(id) => id + CONTROLLER_ID_OFFSET,
            Role::ZooKeeper(id) | Role::Broker(id) => id,
        }
    }

    /// The node's name, which is also its host name.
    pub fn name(self) -> String {
        match self {
            Role::ZooKeeper(id) => format!("zk-{id}"),
            Role::Controller(id) => format!("controller-{id}"),
            Role::Broker(id) => format!("broker-{id}"),
        }
    }

    /// The port for clients or, on a dedicated controller, for the other nodes.
    pub fn port(self) -> u16 {
        match self {
            Role::ZooKeeper(_) => ZOOKEEPER_PORT,
            Role::Controller(_) => CONTROLLER_PORT,
            Role::Broker(_) => BROKER_PORT,
        }
    }
}

/// The content of a machine's properties file, with its data directories below `folder`.
pub fn properties(plan: &Plan, kafka: &Kafka, role: Role, folder: &Path) -> String {
    render(&entries(plan, kafka, role, folder, BROKER_PORT))
}

/// The entries of a machine's properties file. A broker listens on `port`.
pub(super) fn entries(plan: &Plan, kafka: &Kafka, role: Role, folder: &Path, port: u16) -> BTreeMap<String, String> {
    let mut entries = match role {
        Role::ZooKeeper(_) => return zookeeper_properties(plan, folder),
        // There is no broker 0, so controllers get the common settings alone.
        Role::Controller(_) => settings(plan, kafka, 0, role.id()),
        Role::Broker(id) => settings(plan, kafka, id, id),
    };
    let mut set = |name: &str, value: String| entries.insert(name.to_owned(), value);
    let data = folder.join("data");
    let directories = (1..=plan.machines().log_dirs()).map(|count| match count {
        1 => data.display().to_string(),
        count => format!("{}-{count}", data.display()),
    });
    set("log.dirs", directories.collect::<Vec<_>>().join(","));
    let host = role.name();
    if plan.quorum().controllers == 0 {
        let members = (1..=plan.quorum().zookeepers).map(|id| format!("zk-{id}:{ZOOKEEPER_PORT}"));
        set("zookeeper.connect", members.collect::<Vec<_>>().join(","));
        set("listeners", format!("PLAINTEXT://{host}:{port}"));
        return entries;
    }
    let quorum = plan.quorum().nodes();
    let id_offset = if plan.quorum().combined { 0 } else { CONTROLLER_ID_OFFSET };
    let voters = (1..=quorum.count).map(|id| format!("{}@{}-{id}:{CONTROLLER_PORT}", id_offset + id, quorum.stem));
    set("controller.quorum.voters", voters.collect::<Vec<_>>().join(","));
    set("controller.listener.names", "CONTROLLER".to_owned());
    set("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT".to_owned());
    let (broker, controller) = (format!("PLAINTEXT://{host}:{port}"), format!("CONTROLLER://{host}:{CONTROLLER_PORT}"));
    let (roles, listeners) = match role {
        Role::Broker(id) if plan.quorum().combined && id <= quorum.count => {
            ("broker,controller", format!("{broker},{controller}"))
        }
        Role::Broker(_) => ("broker", broker),
        _ => ("controller", controller),
    };
    set("process.roles", roles.to_owned());
    set("listeners", listeners);
    entries
}

/// The scenario's settings for `broker`, plus those that every Kafka process needs. `id` is the process's node id.
fn settings(plan: &Plan, kafka: &Kafka, broker: u32, id: u32) -> BTreeMap<String, String> {
    let mut entries = kafka_harness::settings(&plan.machines().broker_config(broker));
    entries.remove(VERSION);
    entries.remove(version::ELR);
    entries.extend(version::protocol_version(plan, kafka, broker).map(|version| (VERSION.to_owned(), version)));
    for topic in plan.topics().iter().filter(|topic| topic.is_internal()) {
        let prefix = match topic.name.as_str() {
            OFFSETS_TOPIC => "offsets.topic",
            SHARE_STATE_TOPIC => "share.coordinator.state.topic",
            _ => "transaction.state.log",
        };
        entries.insert(format!("{prefix}.num.partitions"), topic.partitions.to_string());
    }
    if let Some(rack) = plan.machines().rack(broker) {
        entries.insert("broker.rack".to_owned(), rack.to_owned());
    }
    entries.insert(if plan.quorum().controllers == 0 { "broker.id" } else { "node.id" }.to_owned(), id.to_string());
    entries
}

fn zookeeper_properties(plan: &Plan, folder: &Path) -> BTreeMap<String, String> {
    let config = &plan.machines().config;
    let mut entries: BTreeMap<String, String> =
        ["tickTime", "initLimit", "syncLimit"].map(|name| (name.to_owned(), config.integer(name).to_string())).into();
    for name in ["minSessionTimeout", "maxSessionTimeout", "snapCount"].into_iter().filter(|name| config.gives(name)) {
        entries.insert(name.to_owned(), config.integer(name).to_string());
    }
    entries.insert("dataDir".to_owned(), folder.join("data").display().to_string());
    entries.insert("clientPort".to_owned(), ZOOKEEPER_PORT.to_string());
    // In KiB. By default 64 MiB are preallocated, which the imitation of a power loss would have to copy.
    entries.insert("preAllocSize".to_owned(), "64".to_owned());
    entries.insert("admin.enableServer".to_owned(), "false".to_owned());
    if plan.quorum().zookeepers > 1 {
        entries.extend((1..=plan.quorum().zookeepers).map(|id| (format!("server.{id}"), format!("zk-{id}:2888:3888"))));
    }
    entries
}

pub(super) fn render(entries: &BTreeMap<String, String>) -> String {
    let mut text = String::new();
    for (name, value) in entries {
        let _ = writeln!(text, "{}={}", escape(name, &['=', ':', ' ', '#', '!']), escape(value, &[]));
    }
    text
}

/// Escapes a text for a properties file, which Java reads as ISO 8859-1.
fn escape(text: &str, special: &[char]) -> String {
    let escape_unit = |unit: u16| match u8::try_from(unit).map(char::from) {
        Ok(character) if character == '\\' || special.contains(&character) => format!("\\{character}"),
        Ok(character @ ' '..='~') => character.to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    text.encode_utf16().map(escape_unit).collect()
}

#[cfg(test)]
mod tests {
    use scenario::Scenario;

    use super::*;
    use crate::testing::kafka;

    fn plan(cluster: &str) -> Plan {
        let text = format!(
            r#"
            schema = 1
            name = "it"
            intent = "Settings."
            [cluster]
            brokers = 3
            {cluster}
            config = {{ replica.lag.time.max.ms = "10s" }}
            [[topic]]
            name = "email"
            [[producer]]
            name = "order-service"
            topic = "email"
            rate = "1/s"
            value = "10B"
        "#
        );
        Scenario::parse("it.toml", &text, &Default::default())
            .expect("invalid scenario")
            .resolve(1, None)
            .expect("cannot resolve the scenario")
    }

    #[test]
    fn properties_contain_the_scenario_settings_and_the_metadata_nodes() {
        let folder = Path::new("/data");
        let old = properties(&plan("zookeepers = 3"), &kafka("3.6.1"), Role::Broker(2), folder);
        for line in ["broker.id=2", "replica.lag.time.max.ms=10000", "zookeeper.connect=zk-1:2181,zk-2:2181,zk-3:2181"]
        {
            assert!(old.lines().any(|it| it == line), "{line} in {old}");
        }
        let new = properties(&plan("controllers = 3"), &kafka("4.3.2"), Role::Controller(1), folder);
        let voters = "controller.quorum.voters=3001@controller-1:9093,3002@controller-2:9093,3003@controller-3:9093";
        for line in ["node.id=3001", "process.roles=controller", "listeners=CONTROLLER://controller-1:9093", voters] {
            assert!(new.lines().any(|it| it == line), "{line} in {new}");
        }
        let both = properties(&plan("controllers = \"combined\""), &kafka("4.3.2"), Role::Broker(1), folder);
        assert!(both.contains("process.roles=broker,controller"), "{both}");
        assert!(both.contains("1@broker-1:9093"), "{both}");
    }

    #[test]
    fn a_value_with_a_line_break_stays_one_entry() {
        let entries = [("a b".to_owned(), "x\nlisteners=é\\".to_owned())].into();
        assert_eq!(render(&entries), "a\\ b=x\\u000alisteners=\\u00e9\\\\\n");
    }

    #[test]
    fn metadata_nodes_start_before_brokers() {
        let names = |cluster: &str| Role::all(&plan(cluster)).into_iter().map(Role::name).collect::<Vec<_>>();
        assert_eq!(names("zookeepers = 1"), ["zk-1", "broker-1", "broker-2", "broker-3"]);
        assert_eq!(names("controllers = \"combined\""), ["broker-1", "broker-2", "broker-3"]);
    }
}
