//! Holds the tables of a scenario that describe the broker.

use plan::System;
use plan::write::text;
use scenario::Scenario;

use crate::reader::Broker;
use crate::table::Table;
use crate::{Cluster, Location, Message, Origin, activemq};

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
            Some(Cluster::Kafka(cluster)) => cluster.tables(head, warnings),
            Some(Cluster::RabbitMq(cluster)) => cluster.tables(head, login, warnings),
            Some(Cluster::ActiveMq(cluster)) => activemq_tables(cluster, head, warnings),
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
        if self.tables.len() <= 1 {
            return None;
        }
        let head = "schema = 1\nname = \"a\"\nintent = \"a\"\nservice = [{ name = \"_\", command = [\"a\"] }]\n";
        let text = self.tables.iter().fold(head.to_owned(), |text, table| text + &table.render());
        let error = Scenario::parse("", &text, &Default::default()).err()?;
        self.tables.truncate(1);
        self.destination = None;
        Some(error.diagnostics[0].message.clone())
    }
}

/// ActiveMQ creates a destination when a client first uses it, so none is declared.
fn activemq_tables(
    cluster: &activemq::Cluster,
    head: Table,
    warnings: &mut Vec<Message>,
) -> (Vec<Table>, Option<String>) {
    let settings = cluster.settings.iter().chain(cluster.destinations.iter().flat_map(|it| &it.policy));
    let origins = settings.map(|setting| &setting.origin).filter_map(Origin::location);
    let warning = |location: &Location| {
        Message::new(location.clone(), "this setting of ActiveMQ is not applied").ignoring("a setting of ActiveMQ")
    };
    warnings.extend(origins.map(warning));
    (vec![head.value("brokers", cluster.brokers.value)], None)
}
