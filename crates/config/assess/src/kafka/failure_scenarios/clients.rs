//! Chooses the producer and the consumer of a row, and checks their settings.

use deployment::kafka::{Client, Cluster};
use plan::{ClientLibrary, Config, Scope, Value};
use scenario::Scenario;

use super::cluster_table::minimal_cluster_table;
use super::settings::{config, config_line, seconds};
use crate::Error;
use crate::subject::RowSpec;

/// The most members of a group that are simulated.
pub(super) const MAX_MEMBERS: u32 = 3;

/// A producer and a consumer.
#[derive(Clone, Debug)]
pub(super) struct Clients {
    pub producer: Config,
    pub consumer: Config,
    pub producer_library: ClientLibrary,
    pub consumer_library: ClientLibrary,
    pub is_transactional: bool,
    is_auto_commit: bool,
    members: u32,
}

impl Clients {
    /// The clients of a row: the user's, those that a remedy added, or assumed ones.
    pub fn of(cluster: &Cluster, row: &RowSpec) -> Result<Clients, Error> {
        let producer = find(&cluster.producers, row.producer, row);
        let consumer = find(&cluster.consumers, row.consumer, row);
        let library = row.assumed_library;
        if let Some(client) = producer {
            let keys = |client: &Client| Clients::new(Some(client), None, library).producer_keys();
            check(cluster, client, "producer", "topic = \"t\"\nrate = \"1/s\"", &keys)?;
        }
        if let Some(client) = consumer {
            let keys = |client: &Client| Clients::new(None, Some(client), library).consumer_keys();
            check(cluster, client, "consumer", "topics = [\"t\"]\ngroup = \"g\"", &keys)?;
        }
        Ok(Clients::new(producer, consumer, library))
    }

    fn new(producer: Option<&Client>, consumer: Option<&Client>, assumed: ClientLibrary) -> Clients {
        let settings = |client: Option<&Client>, scope| {
            let keep = |name: &str| !["transactional.id", "enable.auto.commit", "client.rack"].contains(&name);
            client.map_or(Config::new(scope), |client| config(&client.settings, scope, keep))
        };
        let mut consumer_config = settings(consumer, Scope::Consumer);
        if consumer_config.gives("group.instance.id") {
            consumer_config.set("group.instance.id", Value::Text("{node}".into()));
        }
        // A new group cannot start with `none`, and a real one has committed offsets already.
        if consumer_config.text("auto.offset.reset").as_deref() == Some("none") {
            consumer_config.set("auto.offset.reset", Value::Text("earliest".into()));
        }
        let auto_commit = consumer.and_then(|client| client.settings.value("enable.auto.commit"));
        let members = consumer.and_then(|client| client.members.as_ref());
        Clients {
            producer: settings(producer, Scope::Producer),
            consumer: consumer_config,
            producer_library: producer.map_or(assumed, |client| client.library.value),
            consumer_library: consumer.map_or(assumed, |client| client.library.value),
            is_transactional: producer.is_some_and(|client| client.settings.get("transactional.id").is_some()),
            is_auto_commit: auto_commit.is_none_or(|value| value.eq_ignore_ascii_case("true")),
            members: members.map_or(1, |members| members.value.clamp(1, MAX_MEMBERS)),
        }
    }

    /// The keys of `[[producer]]` that describe the client.
    pub fn producer_keys(&self) -> String {
        let transaction = if self.is_transactional { "transaction = 2\n" } else { "" };
        format!("client = \"{}\"\n{transaction}{}", self.producer_library.name(), config_line(&self.producer))
    }

    /// The keys of `[[consumer]]` that describe the client.
    pub fn consumer_keys(&self) -> String {
        let commit = if self.is_auto_commit { "auto" } else { "after-processing" };
        let (members, library) = (self.members, self.consumer_library.name());
        format!("count = {members}\nclient = \"{library}\"\ncommit = \"{commit}\"\n{}", config_line(&self.consumer))
    }

    /// Whether a write is acknowledged only when all in-sync replicas have it.
    pub fn waits_for_replicas(&self) -> bool {
        self.producer.text("acks").as_deref() == Some("all")
    }

    /// Whether the brokers, and not the consumer, set its session timeout (KIP-848).
    pub fn uses_consumer_protocol(&self) -> bool {
        self.consumer.text("group.protocol").as_deref() == Some("consumer")
    }

    /// The longest time in seconds that either client waits for a silent broker.
    pub fn request_timeout(&self) -> u64 {
        let timeout = |config: &Config, library| match library {
            ClientLibrary::Librdkafka if !config.gives("request.timeout.ms") => 60,
            _ => seconds(config, "request.timeout.ms"),
        };
        timeout(&self.producer, self.producer_library).max(timeout(&self.consumer, self.consumer_library))
    }

    /// The longest time in seconds from sending a record to its commit, while nothing fails.
    pub fn commit_delay(&self) -> u64 {
        let interval = if self.is_auto_commit { seconds(&self.consumer, "auto.commit.interval.ms") } else { 0 };
        interval + seconds(&self.producer, "linger.ms") + seconds(&self.consumer, "fetch.max.wait.ms")
    }
}

/// The client at `index`, or else the one that a remedy added for the row.
fn find<'a>(clients: &'a [Client], index: Option<usize>, row: &RowSpec) -> Option<&'a Client> {
    let uses_topic = |client: &Client| client.topics.is_empty() || client.topics.contains(&row.topics[0]);
    match index {
        Some(index) => clients.get(index),
        None => clients.iter().rfind(|client| client.name == row.clients && uses_topic(client)),
    }
}

/// Refuses settings that contradict each other, as the client library does when it starts.
fn check(
    cluster: &Cluster,
    client: &Client,
    table: &str,
    required_keys: &str,
    keys: &dyn Fn(&Client) -> String,
) -> Result<(), Error> {
    let cluster = format!("schema = 1\nname = \"check\"\nintent = \"Check.\"\n{}", minimal_cluster_table(cluster)?);
    let parse = |client: &Client| {
        let text = format!(
            "{cluster}\n[[topic]]\nname = \"t\"\n[[{table}]]\nname = \"client\"\n{required_keys}\n{}",
            keys(client)
        );
        Scenario::parse("check", &text, &Default::default())
    };
    let Err(error) = parse(client) else { return Ok(()) };
    let message = error.diagnostics.first().map_or("", |diagnostic| diagnostic.message.as_str());
    let starts_without = |name: &str| {
        let mut rest = client.clone();
        rest.settings.entries.remove(name);
        parse(&rest).is_ok()
    };
    let conflicting = client.settings.entries.iter().filter(|(name, _)| starts_without(name));
    let lines = conflicting.filter_map(|(_, entry)| Some((entry.origin.location()?.line, &entry.origin)));
    let origin = lines.min_by_key(|(line, _)| *line).map_or(&client.origin, |(_, origin)| origin);
    Err(Error::Unsupported(format!(
        "{origin}: the {table} {} cannot start: {message}\nhelp: change one of these settings",
        client.name
    )))
}
