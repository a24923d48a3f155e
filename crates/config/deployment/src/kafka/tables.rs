//! Writes a cluster and its declared topics as the tables of a scenario.

use plan::{Scope, Value};

use super::{Cluster, Role};
use crate::table::Table;
use crate::{Message, Origin, Settings};

const VERSION: &str = "inter.broker.protocol.version";

impl Cluster {
    /// Completes `[cluster]`, and adds the topics. Also returns the name of the first topic.
    pub(crate) fn tables(&self, head: Table, warnings: &mut Vec<Message>) -> (Vec<Table>, Option<String>) {
        let count = |role| self.nodes.iter().filter(|node| node.role == role).count();
        let brokers: Vec<_> = self.nodes.iter().filter(|node| node.role.is_broker()).collect();
        let head = head.value("brokers", brokers.len());
        let head = match (count(Role::ZooKeeper), count(Role::Controller), count(Role::Combined)) {
            (0, 0, _) => head.text("controllers", "combined"),
            (0, controllers, combined) => head.value("controllers", controllers + combined),
            (zookeepers, ..) => head.value("zookeepers", zookeepers),
        };
        let mut config = entries(&brokers[0].settings, Scope::Broker);
        for other in brokers.iter().filter(|it| entries(&it.settings, Scope::Broker) != config || it.rack.is_some()) {
            let text = format!("`{}` gets no rack, and the settings of `{}`", other.name, brokers[0].name);
            let warning = |location: &crate::Location| Message::new(location.clone(), text);
            warnings.extend(other.origin.location().map(warning).map(|it| it.help("give it a [[cluster.broker]]")));
        }
        if !matches!(self.version.origin, Origin::Assumed(_)) && brokers[0].settings.get(VERSION).is_none() {
            config.extend(entry(Scope::Broker, VERSION, &self.version.value));
        }
        let topics: Vec<_> = self.topics.iter().filter(|topic| topic.origin.location().is_some()).collect();
        let tables = topics.iter().map(|topic| {
            let table = Table::new("[[topic]]", "").text("name", &topic.name);
            let table = table.value("partitions", topic.partitions.value).value("replication", topic.replication.value);
            table.map("config", &entries(&topic.settings, Scope::Topic))
        });
        ([head.map("config", &config)].into_iter().chain(tables).collect(), topics.first().map(|it| it.name.clone()))
    }
}

/// The settings that a line or an image gives, as TOML. The paths of a container mean nothing in a scenario.
fn entries(settings: &Settings, scope: Scope) -> Vec<(String, String)> {
    let given = settings.entries.iter().filter(|(_, entry)| !matches!(entry.origin, Origin::Assumed(_)));
    given.filter(|(name, _)| *name != "log.dirs").filter_map(|(name, it)| entry(scope, name, &it.value)).collect()
}

fn entry(scope: Scope, name: &str, value: &str) -> Option<(String, String)> {
    let value = match plan::kafka::setting(scope, name)?.read(value).ok()?? {
        Value::Text(text) => plan::write::text(&text),
        other => other.to_string(),
    };
    Some((name.to_owned(), value))
}
