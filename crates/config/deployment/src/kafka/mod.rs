//! Describes a Kafka cluster with its topics and clients.

mod combine;
mod created_topics;
mod nodes;
mod part;
pub(crate) mod quorum;
mod tables;
mod topics;
mod validation;
mod version;

pub(crate) use self::combine::combine;
pub(crate) use self::nodes::undescribed_node;
pub(crate) use self::part::{Part, PartTopic};
pub use self::tables::OF_CONTROLLERS;
use crate::{EditSite, Origin, Settings, Sourced};

/// A Kafka cluster. All its settings are simulated, are valid, and have the names and units of Java's.
#[derive(Clone, PartialEq, Debug)]
pub struct Cluster {
    /// The version of Apache Kafka, as `MAJOR.MINOR` or `MAJOR.MINOR.PATCH`.
    pub version: Sourced<String>,
    /// At least one broker, and at least one controller or member of ZooKeeper.
    pub nodes: Vec<Node>,
    /// At least one topic that is not internal. Internal topics are listed only if a file describes them.
    pub topics: Vec<Topic>,
    /// The producers that the files describe, if any.
    pub producers: Vec<Client>,
    /// The consumers that the files describe, if any.
    pub consumers: Vec<Client>,
    /// The operator or service that applies the files, which decides how a running cluster gets a change.
    pub platform: Option<Platform>,
}

/// An operator or a service that runs a cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Platform {
    /// Strimzi.
    Strimzi,
    /// Confluent for Kubernetes.
    Confluent,
    /// Amazon MSK.
    Msk,
}

/// The processes of a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Role {
    /// A broker.
    Broker,
    /// A KRaft controller.
    Controller,
    /// A broker that is also a KRaft controller.
    Combined,
    /// A member of the ZooKeeper ensemble.
    ZooKeeper,
}

impl Role {
    /// Reads `process.roles`. An error is at `location` if the setting has no line.
    pub(crate) fn parse(roles: &Sourced<String>, location: &crate::Location) -> Result<Role, crate::Message> {
        let mut names: Vec<String> = roles.value.split(',').map(|role| role.trim().to_ascii_lowercase()).collect();
        names.sort();
        match names.join(",").as_str() {
            "broker" => Ok(Role::Broker),
            "controller" => Ok(Role::Controller),
            "broker,controller" => Ok(Role::Combined),
            _ => Err(crate::Message::new(
                roles.origin.location().unwrap_or(location).clone(),
                "process.roles is invalid",
            )
            .help("write broker, controller or broker,controller")),
        }
    }

    /// Whether the node stores topics.
    pub fn is_broker(self) -> bool {
        matches!(self, Role::Broker | Role::Combined)
    }

    /// Whether the node is a controller or a member of ZooKeeper.
    pub fn stores_metadata(self) -> bool {
        self != Role::Broker
    }
}

/// The lifetime of a node's data.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Storage {
    /// A disk or a volume that outlives the node's container.
    Persistent,
    /// An anonymous volume. `docker compose up` passes it to a container's replacement, and `down` loses it.
    AnonymousVolume,
    /// The container's own layer. It outlives a crash and a reboot, and is lost when the container is replaced.
    Container,
    /// An `emptyDir`. It outlives a crash of the process, and is lost when the pod is replaced or its machine fails.
    Pod,
    /// A `tmpfs`, which is lost whenever the process stops.
    Memory,
}

/// A machine or container of the cluster.
#[derive(Clone, PartialEq, Debug)]
pub struct Node {
    /// The name in the user's files, such as that of a compose service.
    pub name: String,
    /// The line that declares the node, or the reason why it is assumed.
    pub origin: Origin,
    /// `node.id` or `broker.id`, if it is known.
    pub id: Option<u32>,
    /// The node's processes.
    pub role: Role,
    /// The rack or zone. In a [`Cluster`] either all brokers have one, or none.
    pub rack: Option<Sourced<String>>,
    /// The lifetime of the node's data. The site makes it persistent, and takes no value.
    pub storage: Sourced<Storage>,
    /// The size of the node's volumes in bytes, if the files give it.
    pub volume_bytes: Option<Sourced<u64>>,
    /// The times of a rolling update, if Kubernetes runs the node.
    pub pod: Option<crate::PodTiming>,
    /// The node's settings, with the defaults of its image, chart or service but without Kafka's own.
    pub settings: Settings,
    /// The place that decides the number of nodes with this role. The value is the new total.
    pub count_site: Option<EditSite>,
}

/// A topic.
#[derive(Clone, PartialEq, Debug)]
pub struct Topic {
    /// The topic's name.
    pub name: String,
    /// The line that declares the topic, or the reason why it is assumed.
    pub origin: Origin,
    /// The number of partitions.
    pub partitions: Sourced<u32>,
    /// The replication factor, which may exceed the number of brokers.
    pub replication: Sourced<u32>,
    /// The replicas of each partition by [`Node::id`]; empty if no file lists them.
    pub assignment: Vec<Vec<u32>>,
    /// The topic's own settings.
    pub settings: Settings,
}

/// A producer or a consumer.
#[derive(Clone, PartialEq, Debug)]
pub struct Client {
    /// The name of the application, or of its file.
    pub name: String,
    /// The line that declares the client.
    pub origin: Origin,
    /// The client library.
    pub library: Sourced<plan::ClientLibrary>,
    /// The topics that the client uses; empty for all.
    pub topics: Vec<String>,
    /// The client's settings. They may include `group.id`, `enable.auto.commit` and `transactional.id`. A consumer
    /// without auto commit is taken to commit after processing.
    pub settings: Settings,
    /// The number of a consumer's members, if a file gives it.
    pub members: Option<Sourced<u32>>,
}
