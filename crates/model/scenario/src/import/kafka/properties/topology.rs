//! Infers the metadata nodes from a server.properties or a zoo.cfg.

use plan::Quorum;

use crate::systems::kafka::properties::format::Property;

/// The ZooKeeper ensemble or the KRaft quorum that a file describes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Topology {
    /// The line from which the topology was inferred, from 1.
    pub line: usize,
    /// Whether there are KRaft controllers instead of a ZooKeeper ensemble.
    pub is_kraft: bool,
    /// The number of voters or members, if the file lists them.
    pub count: Option<u32>,
    /// Whether the file's node is both a broker and a controller; `None` if the file does not show it.
    pub combined: Option<bool>,
}

const ROLES: &str = "process.roles";
const VOTERS: &str = "controller.quorum.voters";
const CONNECT: &str = "zookeeper.connect";
/// A dynamic quorum (KIP-853) sets this instead of the voters. The list may be incomplete.
const BOOTSTRAP: &str = "controller.quorum.bootstrap.servers";

/// Whether a setting describes the topology.
pub(super) fn is_topology_setting(name: &str) -> bool {
    [ROLES, VOTERS, CONNECT, BOOTSTRAP].contains(&name) || is_member(name)
}

/// Whether this is a line such as `server.1` of a zoo.cfg.
fn is_member(name: &str) -> bool {
    name.strip_prefix("server.").is_some_and(|id| id.parse::<u32>().is_ok())
}

impl Topology {
    pub(super) fn of(properties: &[Property]) -> Option<Topology> {
        let get = |name: &str| properties.iter().find(|it| it.name == name && !it.value.is_empty());
        let count_items = |list: &Property| list.value.split(',').filter(|item| !item.trim().is_empty()).count() as u32;
        let zookeeper = |line, count| Topology { line, is_kraft: false, count: Some(count), combined: None };
        // A broker that is being migrated to KRaft names voters, but has no roles yet.
        if let (None, Some(connect)) = (get(ROLES), get(CONNECT)) {
            return Some(zookeeper(connect.line, count_items(connect)));
        }
        if let Some(first) = get(VOTERS).or(get(ROLES)).or(get(BOOTSTRAP)) {
            // A plain broker may belong to a cluster in which others are combined.
            let roles = get(ROLES).map(|roles| roles.value.to_ascii_lowercase());
            let combined = roles.filter(|roles| roles.contains("controller")).map(|roles| roles.contains("broker"));
            return Some(Topology { line: first.line, is_kraft: true, count: get(VOTERS).map(count_items), combined });
        }
        let is_voter = |it: &&Property| is_member(&it.name) && !it.value.contains(":observer");
        let members: Vec<&Property> = properties.iter().filter(is_voter).collect();
        match members.first() {
            Some(first) => Some(zookeeper(first.line, members.len() as u32)),
            // A zoo.cfg without members is that of a standalone server.
            None => {
                get("clientPort").filter(|_| get("dynamicConfigFile").is_none()).map(|port| zookeeper(port.line, 1))
            }
        }
    }

    /// The key of `[cluster]`, and the option of `serve`, that configures this kind of metadata nodes.
    pub fn key(&self) -> &'static str {
        if self.is_kraft { "controllers" } else { "zookeepers" }
    }

    /// Describes how a cluster with these nodes differs from this topology; `None` if it matches.
    pub fn difference(&self, zookeepers: u32, controllers: u32, combined: bool) -> Option<String> {
        let actual = Topology {
            line: self.line,
            is_kraft: controllers > 0,
            count: Some(if controllers > 0 { controllers } else { zookeepers }),
            combined: Some(combined),
        };
        let completed =
            Topology { count: self.count.or(actual.count), combined: self.combined.or(actual.combined), ..*self };
        (completed != actual).then(|| {
            let (described, actual) = (self.describe(), actual.describe());
            format!("the file describes a cluster with {described}, and that is not applied: this one has {actual}")
        })
    }

    /// The value for [`Topology::key`] that best approximates this topology with `brokers` brokers.
    pub(super) fn value(&self, brokers: u32) -> String {
        let count = self.count.unwrap_or(3);
        let is_combined =
            self.combined == Some(true) && self.count.is_none_or(|_| count == Quorum::controllers_among(brokers));
        if is_combined { Quorum::COMBINED.to_owned() } else { count.to_string() }
    }

    fn describe(&self) -> String {
        let noun = if self.is_kraft { "KRaft controller" } else { "ZooKeeper server" };
        let nodes = match self.count {
            Some(1) => format!("1 {noun}"),
            Some(count) => format!("{count} {noun}s"),
            None => format!("{noun}s"),
        };
        nodes + if self.combined == Some(true) { " in combined mode" } else { "" }
    }
}
