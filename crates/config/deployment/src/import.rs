//! Gives a deployment to a scenario: for `cluster.from`, and for the scenario that `odradek new --topics` writes.

use std::collections::BTreeSet;
use std::path::Path;

use plan::write::string_array;
use plan::{FileLine, System};
use scenario::{DeploymentFiles, DeploymentTemplate, ImportedDeployment, TemplateCluster};

use crate::kafka::Storage;
use crate::table::{Table, Tables};
use crate::{Cluster, Deployment, Location, Message, Sourced};

impl Cluster {
    /// The kind of broker.
    pub fn system(&self) -> System {
        match self {
            Cluster::Kafka(_) => System::Kafka,
            Cluster::RabbitMq(_) => System::RabbitMq,
            Cluster::ActiveMq(_) => System::ActiveMq,
        }
    }

    /// `head` is the beginning of `[cluster]`. `login` has RabbitMQ's settings for its user and its virtual host.
    pub(crate) fn tables(&self, head: Table, login: &[(&str, String)]) -> Tables {
        match self {
            Cluster::Kafka(cluster) => cluster.tables(head),
            Cluster::RabbitMq(cluster) => cluster.tables(head, login),
            Cluster::ActiveMq(cluster) => cluster.tables(head),
        }
    }

    fn storages(&self) -> Vec<&Sourced<Storage>> {
        match self {
            Cluster::Kafka(cluster) => cluster.nodes.iter().map(|node| &node.storage).collect(),
            Cluster::RabbitMq(cluster) => vec![&cluster.storage],
            Cluster::ActiveMq(cluster) => vec![&cluster.storage],
        }
    }
}

impl Deployment {
    /// The tables that `cluster.from` gives a scenario.
    pub fn import(&self) -> ImportedDeployment {
        let Tables { nodes, destinations, clients, assumed, warnings } = self.tables();
        let lines = nodes.iter().chain(&destinations).chain(&clients).flat_map(Table::lines);
        let line = |Location { file, line }| FileLine { file, line };
        ImportedDeployment {
            lines: lines.map(|(text, location)| (text, location.map(line))).collect(),
            files: self.files.iter().map(|file| file.path.clone()).collect(),
            assumed,
            warnings: warnings.iter().map(Message::to_diagnostic).collect(),
        }
    }

    /// The text of a new scenario. Without `files` to refer to, it has the tables themselves, and no settings of clients.
    pub fn scenario(&self, name: &str, files: Option<DeploymentFiles>) -> String {
        let cluster = files.map_or_else(|| TemplateCluster::Tables(self.render()), TemplateCluster::Files);
        let (destination, zones) = match &self.cluster {
            Cluster::Kafka(cluster) => ("topic", cluster.zones()),
            Cluster::RabbitMq(_) | Cluster::ActiveMq(_) => ("queue", Vec::new()),
        };
        DeploymentTemplate { name: name.to_owned(), cluster, destination, zone: zones.get(1).map(|it| it.to_string()) }
            .render()
    }

    fn render(&self) -> String {
        let Tables { nodes, destinations, .. } = self.tables();
        nodes.iter().chain(&destinations).map(Table::render).collect()
    }

    /// The tables with all warnings, and with `expect.ignored_settings` for those that may change a verdict.
    fn tables(&self) -> Tables {
        let head = Table::new("[cluster]", "").text("system", self.cluster.system().name());
        let mut tables = self.cluster.tables(head, &[]);
        self.cluster.storages().into_iter().for_each(|storage| self.check_storage(storage, &mut tables));
        let all = self.ineffective.iter().chain(&self.warnings).chain(&tables.warnings);
        tables.warnings = BTreeSet::from_iter(all.cloned()).into_iter().collect();
        // An entry has no line and no folder, so that it is the same in another revision.
        let entry = |warning: &Message| {
            let file = Path::new(&*warning.location.file).file_name()?.display();
            Some(format!("{} ({file})", warning.ignored_setting.as_ref()?))
        };
        let ignored = Vec::from_iter(BTreeSet::from_iter(tables.warnings.iter().filter_map(entry)));
        if !ignored.is_empty() {
            tables.destinations.push(Table::new("[expect]", "").value("ignored_settings", string_array(&ignored)));
        }
        tables
    }

    /// A node of a scenario keeps its disk, unless a fault replaces it.
    fn check_storage(&self, storage: &Sourced<Storage>, tables: &mut Tables) {
        let event = match storage.value {
            Storage::Persistent => return tables.note(&storage.origin, "persistent disks"),
            Storage::AnonymousVolume | Storage::Container => {
                return tables.assume("that no container is replaced, which would lose its data");
            }
            Storage::Pod => "its pod is replaced or its machine fails",
            Storage::Memory => "its process stops",
        };
        let first_file = || Location { file: self.files.first().map_or("", |file| &file.path).into(), line: 1 };
        let site = storage.site.as_ref().map(|site| &site.location);
        let location = storage.origin.location().or(site).cloned().unwrap_or_else(first_file);
        let text = format!("a node loses its data when {event}, and a simulated node keeps it");
        let warning = Message::new(location, text).help("give it a persistent volume; `odradek assess` shows the loss");
        tables.warnings.push(warning.ignoring("storage that is not persistent"));
    }
}
