//! Holds the tables of a scenario that describe the broker.

use plan::System;
use plan::write::text;
use scenario::Scenario;

use crate::reader::Broker;
use crate::table::{Table, Tables};
use crate::{Cluster, Message};

/// The broker of an application.
#[derive(Debug)]
pub(crate) struct ClusterTables {
    pub system: System,
    /// The names in the compose file of the services that run it.
    pub services: Vec<String>,
    /// `[cluster]`, and then the topics or queues that the files declare.
    pub tables: Vec<Table>,
    /// The first of those topics or queues.
    pub destination: Option<String>,
}

impl ClusterTables {
    /// Describes a cluster that was read, or else one broker with default settings. `login` has RabbitMQ's settings for
    /// its user and its virtual host.
    pub fn new(
        broker: Broker,
        cluster: Option<&Cluster>,
        aliases: &[String],
        login: &[(&str, String)],
        warnings: &mut Vec<Message>,
    ) -> Self {
        let system = match broker {
            Broker::Kafka => System::Kafka,
            Broker::RabbitMq => System::RabbitMq,
            Broker::ActiveMq => System::ActiveMq,
        };
        let head = Table::new("[cluster]", "simulated").text("system", system.name()).list("aliases", aliases);
        let (tables, destination) = match cluster {
            Some(cluster) => described_tables(cluster, head, login, warnings),
            None if broker == Broker::Kafka => {
                let config = ["offsets.topic.replication.factor", "transaction.state.log.replication.factor"];
                let config = config.into_iter().chain(["transaction.state.log.min.isr"]);
                let config: Vec<_> = config.map(|name| (name.to_owned(), "1".to_owned())).collect();
                (vec![head.value("brokers", 1).text("controllers", "combined").map("config", &config)], None)
            }
            None => {
                let login: Vec<_> = login.iter().map(|(name, value)| (name.to_string(), text(value))).collect();
                (vec![head.value("brokers", 1).map("config", &login)], None)
            }
        };
        ClusterTables { system, services: Vec::new(), tables, destination }
    }

    /// Removes the topics or queues if a scenario cannot have all of them, and returns the reason.
    pub fn remove_invalid(&mut self) -> Option<String> {
        if self.tables.iter().all(Table::is_of_nodes) {
            return None;
        }
        let head = "schema = 1\nname = \"a\"\nintent = \"a\"\nservice = [{ name = \"_\", command = [\"a\"] }]\n";
        let text = self.tables.iter().fold(head.to_owned(), |text, table| text + &table.render());
        let error = Scenario::parse("", &text, &Default::default()).err()?;
        self.tables.retain(Table::is_of_nodes);
        self.destination = None;
        Some(error.diagnostics[0].message.clone())
    }
}

/// The tables without any assumption, and the first topic or queue that a line declares.
fn described_tables(
    cluster: &Cluster,
    head: Table,
    login: &[(&str, String)],
    warnings: &mut Vec<Message>,
) -> (Vec<Table>, Option<String>) {
    let Tables { nodes, mut destinations, warnings: left_out, .. } = cluster.tables(head, login);
    warnings.extend(left_out);
    // ActiveMQ creates a destination when a client first uses it, so none is declared.
    if matches!(cluster, Cluster::ActiveMq(_)) {
        destinations.clear();
    }
    let destinations = Vec::from_iter(destinations.into_iter().filter_map(Table::without_assumed));
    let first = destinations.iter().find_map(Table::destination).map(str::to_owned);
    (nodes.into_iter().filter_map(Table::without_assumed).chain(destinations).collect(), first)
}
