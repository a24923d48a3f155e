//! Finds the services that evidently run a broker and are not read, so that healthy brokers are not assumed instead.

use std::rc::Rc;

use super::choice::services_of;
use super::container::{Container, Program};
use super::declaration::Document;
use super::project::Context;
use super::rabbitmq;
use super::service::Service;
use crate::formats::File;
use crate::reader::{Broker, Reader};
use crate::syntax::yaml::Node;
use crate::{Location, Message};

const KAFKA_PORT: u16 = 9092;
/// The products that speak a broker's protocol and work differently, by the name of their image.
const COMPATIBLE: [(&str, &str, Broker); 10] = [
    ("redpanda", "Redpanda", Broker::Kafka),
    ("redpanda-nightly", "Redpanda", Broker::Kafka),
    ("redpanda-unstable", "Redpanda", Broker::Kafka),
    ("automq", "AutoMQ", Broker::Kafka),
    ("warpstream_agent", "WarpStream", Broker::Kafka),
    ("warpstream_agent_linux_amd64", "WarpStream", Broker::Kafka),
    ("bufstream", "Bufstream", Broker::Kafka),
    ("tansu", "Tansu", Broker::Kafka),
    ("eventhubs-emulator", "the emulator of Azure Event Hubs", Broker::Kafka),
    ("lavinmq", "LavinMQ", Broker::RabbitMq),
];
/// The ends of the names of variables that only a broker of Kafka needs.
const BROKER_VARIABLES: &str = "
    KAFKA_ADVERTISED_LISTENERS KAFKA_CFG_ADVERTISED_LISTENERS KAFKA_PROCESS_ROLES KAFKA_CFG_PROCESS_ROLES KAFKA_BROKER_ID
    KAFKA_NODE_ID KAFKA_CFG_NODE_ID KAFKA_ADVERTISED_HOST_NAME ADVERTISED_HOST ADV_HOST KRAFT_CONTAINER_HOST_NAME";
/// The words that may accompany a broker's own name, as in `kafka-node-1`.
const NEUTRAL_WORDS: &str = "broker brokers kraft server node docker apache cp local single cluster mq";
/// The words in the names of clients, tools and proxies.
const CLIENT_WORDS: &str = "
    ui connect exporter init setup rest proxy registry manager console producer consumer client topic topics kcat
    haproxy nginx traefik envoy toxiproxy lb gateway";

impl Service {
    /// The names that may tell what runs in the service: its own, its image's, and that of the folder of `build`.
    pub fn labels(&self) -> [String; 3] {
        let build = self
            .attributes("build")
            .last()
            .and_then(|(node, context)| context.text(node.get("context").unwrap_or(node)));
        let folder = build.as_ref().and_then(|path| path.value.split('/').rfind(|name| !name.is_empty()));
        [self.name.as_str(), self.reference().name(), folder.unwrap_or_default()].map(str::to_lowercase)
    }

    /// Whether a name shows that the service is a client, a tool or a proxy.
    pub fn is_named_as_client(&self) -> bool {
        self.labels().iter().flat_map(|label| words(label)).any(|word| is_listed(CLIENT_WORDS, word))
    }

    /// Whether a name is nothing but one of a broker's. The image of a service with a command may only provide tools.
    pub fn is_named_as(&self, names: &[&str]) -> bool {
        let [own, image, folder] = self.labels();
        let image = (self.command.is_none() && self.entrypoint.is_none()).then_some(image);
        [own, folder].into_iter().chain(image).any(|label| {
            words(&label).any(|word| names.contains(&word))
                && words(&label).all(|word| names.contains(&word) || is_listed(NEUTRAL_WORDS, word))
        })
    }
}

fn words(label: &str) -> impl Iterator<Item = &str> {
    label.split(|character: char| !character.is_ascii_alphabetic()).filter(|word| !word.is_empty())
}

fn is_listed(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

/// The product and the protocol of a service that runs a compatible broker.
pub(super) fn compatible(service: &Service) -> Option<(&'static str, Broker)> {
    let reference = service.reference();
    let name = if reference.repository.contains("automq") && reference.name() == "kafka" {
        "automq"
    } else {
        reference.name()
    };
    let is_tool = service.mentions("rpk") && !service.mentions("start") || service.mentions("topic");
    let found =
        COMPATIBLE.iter().find(|(image, ..)| *image == name).filter(|_| !is_tool || service.listens_on(KAFKA_PORT));
    found.map(|&(_, product, broker)| (product, broker))
}

/// Whether a service's name, or its port with a hint in any name, shows a broker of Kafka.
fn looks_like_kafka(service: &Service, ends_with_tool: bool) -> bool {
    let has_hint = |label: &String| ["kafka", "broker", "fast-data"].iter().any(|hint| label.contains(hint));
    !service.is_named_as_client()
        && (service.listens_on(KAFKA_PORT) && service.labels().iter().any(has_hint)
            || service.is_named_as(&["kafka"]) && !ends_with_tool)
}

fn has_broker_variable(service: &Service) -> bool {
    !service.is_named_as_client() && BROKER_VARIABLES.split_whitespace().any(|it| service.environment.contains_key(it))
}

/// The kind of broker that a service evidently runs, without regard to its commands.
pub(super) fn broker_of(service: &Service) -> Option<Broker> {
    let is_kafka = looks_like_kafka(service, false) || has_broker_variable(service);
    let of_rabbitmq = rabbitmq::is_node(service).then_some(Broker::RabbitMq);
    let of_activemq = super::activemq::is_broker(service).then_some(Broker::ActiveMq);
    compatible(service).map(|(_, broker)| broker).or(is_kafka.then_some(Broker::Kafka)).or(of_rabbitmq).or(of_activemq)
}

/// Reports the services that are no known broker. `read` is the kind of broker that other services gave.
pub(super) fn check_services(containers: &[Container], read: Option<Broker>, reader: &mut Reader<'_>) {
    let variables = containers.iter().flat_map(|container| &container.service.environment);
    let lists = variables.filter(|(name, _)| name.contains("KAFKA") || name.contains("BOOTSTRAP"));
    let addresses = lists.flat_map(|(_, list)| list.text.value.split([',', '/', ' ']));
    let bootstrap_hosts: std::collections::BTreeSet<&str> =
        addresses.filter_map(|it| it.strip_suffix(":9092")).collect();
    for container @ Container { service, program, .. } in containers {
        let (name, location) = (&service.name, service.location.clone());
        let is_unread = match program {
            Program::Kafka(_) => false,
            Program::ZooKeeper(_) => service.listens_on(KAFKA_PORT),
            Program::Other => service.replicas().map_or(true, |count| count.value > 0) && !rabbitmq::is_node(service),
        };
        let is_addressed = service.hosts.iter().any(|host| bootstrap_hosts.contains(host.as_str()));
        let is_suspect = has_broker_variable(service) && !container.ends_with_tool()
            || is_addressed && !service.is_named_as_client();
        if let Some((product, broker)) = compatible(service).filter(|_| is_unread) {
            let help =
                format!("only {} itself is simulated: to assess the clients alone, name their files", broker.name());
            report(broker, read, location, &format!("the service `{name}`, which runs {product},"), &help, reader);
        } else if is_unread
            && (looks_like_kafka(service, container.ends_with_tool()) || is_suspect && read != Some(Broker::Kafka))
        {
            let subject = format!("the service `{name}`, which runs Kafka with an unknown configuration,");
            let help = "instead of this file, name the broker's server.properties, or a file with the output of \
                        `kafka-configs --describe --all --entity-type brokers`";
            report(Broker::Kafka, read, location, &subject, help, reader);
        }
    }
}

/// Beside brokers that are read, no brokers are assumed, and so a warning is enough.
fn report(broker: Broker, read: Option<Broker>, at: Location, subject: &str, help: &str, reader: &mut Reader<'_>) {
    let is_chosen = reader.options.cluster.as_deref().and_then(Broker::named) == Some(broker);
    match read {
        Some(read) if read == broker || read == Broker::Kafka && !is_chosen => {
            reader.warnings.push(Message::new(at, format!("{subject} is not read")).help(help));
        }
        _ => reader.report_unread(broker, at, subject, help),
    }
}

/// Reports the brokers of inactive profiles, for a project that starts none.
pub(super) fn check_inactive(services: &[Service], reader: &mut Reader<'_>) {
    for service in services {
        let is_bare =
            service.reference().kafka().is_some() && service.command.is_none() && service.entrypoint.is_none();
        if let Some(broker) = broker_of(service).or(is_bare.then_some(Broker::Kafka)) {
            let subject = format!("the broker `{}`, which is in no active profile,", service.name);
            let help = format!("pass --profile {}", service.profiles.first().map_or("NAME", String::as_str));
            reader.report_unread(broker, service.location.clone(), &subject, &help);
        }
    }
}

/// Reports the first broker of a file that is left out, for a project that starts none.
pub(super) fn check_file(file: &File<'_>, reader: &mut Reader<'_>) {
    let Ok(document) = Document::parse(Rc::new(file.input.clone())) else { return };
    let context = Context { document: Rc::new(document), folder: Default::default(), variables: Default::default() };
    let found = context.document.roots.iter().filter_map(services_of).flat_map(Node::entries).find_map(|entry| {
        let mut service = Service::new(&entry.key, entry.location.clone());
        service.merge(&entry.node, &context);
        Some((broker_of(&service)?, entry))
    });
    if let Some((broker, entry)) = found {
        let subject = format!("the broker `{}`, whose compose file is not the folder's main one,", entry.key);
        let help = "name the compose files to assess, in the order of docker compose's -f";
        reader.report_unread(broker, entry.location.clone(), &subject, help);
    }
}
