//! The images of Kafka and ZooKeeper. The facts are from each image's Dockerfile and start scripts.

use super::service::Service;
use super::variables::UNKNOWN;
use crate::{Origin, Sourced};

/// The publisher of an image, which decides how variables become settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Vendor {
    Apache,
    Bitnami,
    Confluent,
    Wurstmeister,
    Unknown,
}

pub(super) struct Image {
    /// The repositories, without a registry. Messages use the first.
    pub names: &'static [&'static str],
    pub vendor: Vendor,
    /// The prefix of the variables that become settings.
    pub prefix: &'static str,
    /// The settings that apply unless the user gives them.
    pub defaults: &'static [(&'static str, &'static str)],
    /// The directories that receive the data unless a setting names others; empty if they are not known.
    pub directories: &'static [&'static str],
    /// The anonymous volumes that the image declares.
    pub volumes: &'static [&'static str],
    /// The directory at which a volume for Kafka's data belongs, because the image's user can write to it.
    pub data_directory: &'static str,
    /// The paths at which the image reads a mounted `server.properties`.
    pub settings_files: &'static [&'static str],
}

/// The settings in which Kafka's sample `server.properties` differs from Kafka's defaults.
pub(super) const SAMPLE: &[(&str, &str)] = &[
    ("offsets.topic.replication.factor", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
];
const ZOOKEEPER_SAMPLE: &[(&str, &str)] = &[("tickTime", "2000"), ("initLimit", "10"), ("syncLimit", "5")];

pub(super) const UNKNOWN_IMAGE: Image = Image {
    names: &[],
    vendor: Vendor::Unknown,
    prefix: "KAFKA_",
    defaults: &[],
    directories: &[],
    volumes: &[],
    data_directory: "/var/lib/kafka/data",
    settings_files: &[],
};

const CONFLUENT: Image = Image {
    names: &["confluentinc/cp-kafka", "confluentinc/cp-server", "confluentinc/cp-enterprise-kafka"],
    vendor: Vendor::Confluent,
    directories: &["/var/lib/kafka/data"],
    volumes: &["/var/lib/kafka/data"],
    ..UNKNOWN_IMAGE
};

pub(super) const BITNAMI: Image = Image {
    names: &["bitnami/kafka", "bitnamilegacy/kafka", "bitnamisecure/kafka"],
    vendor: Vendor::Bitnami,
    prefix: "KAFKA_CFG_",
    defaults: SAMPLE,
    directories: &["/bitnami/kafka/data"],
    volumes: &[],
    data_directory: "/bitnami/kafka/data",
    settings_files: &["/bitnami/kafka/config/server.properties", "/opt/bitnami/kafka/config/server.properties"],
};

const KAFKA: &[Image] = &[
    Image {
        names: &["apache/kafka", "apache/kafka-native"],
        vendor: Vendor::Apache,
        directories: &["/tmp/kafka-logs"],
        volumes: &["/var/lib/kafka/data"],
        settings_files: &["/mnt/shared/config/server.properties"],
        ..UNKNOWN_IMAGE
    },
    CONFLUENT,
    Image {
        names: &["confluentinc/confluent-local"],
        defaults: &[
            ("process.roles", "broker,controller"),
            ("node.id", "1"),
            ("offsets.topic.replication.factor", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("group.initial.rebalance.delay.ms", "0"),
        ],
        directories: &["/tmp/kraft-combined-logs"],
        ..CONFLUENT
    },
    BITNAMI,
    Image {
        names: &["wurstmeister/kafka"],
        vendor: Vendor::Wurstmeister,
        defaults: &[
            ("offsets.topic.replication.factor", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("group.initial.rebalance.delay.ms", "0"),
        ],
        directories: &["/kafka/kafka-logs-$HOSTNAME"],
        volumes: &["/kafka"],
        data_directory: "/kafka/data",
        settings_files: &["/opt/kafka/config/server.properties"],
        ..UNKNOWN_IMAGE
    },
];

pub(super) const UNKNOWN_ZOOKEEPER: Image = Image { prefix: "ZOO_", ..UNKNOWN_IMAGE };

const ZOOKEEPER: &[Image] = &[
    Image {
        names: &["confluentinc/cp-zookeeper"],
        vendor: Vendor::Confluent,
        prefix: "ZOOKEEPER_",
        directories: &["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"],
        volumes: &["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"],
        ..UNKNOWN_ZOOKEEPER
    },
    Image {
        names: &["bitnami/zookeeper", "bitnamilegacy/zookeeper"],
        vendor: Vendor::Bitnami,
        defaults: ZOOKEEPER_SAMPLE,
        directories: &["/bitnami/zookeeper/data"],
        ..UNKNOWN_ZOOKEEPER
    },
    Image {
        names: &["wurstmeister/zookeeper"],
        vendor: Vendor::Wurstmeister,
        defaults: ZOOKEEPER_SAMPLE,
        directories: &["/opt/zookeeper-3.4.13/data"],
        volumes: &["/opt/zookeeper-3.4.13/data"],
        ..UNKNOWN_ZOOKEEPER
    },
    Image {
        names: &["zookeeper", "library/zookeeper"],
        vendor: Vendor::Apache,
        defaults: &[("tickTime", "2000"), ("initLimit", "5"), ("syncLimit", "2")],
        directories: &["/data", "/datalog"],
        volumes: &["/data", "/datalog"],
        ..UNKNOWN_ZOOKEEPER
    },
];

impl Image {
    /// The known image of Kafka that a service runs.
    pub fn of_kafka(service: &Service) -> Option<&'static Image> {
        find(KAFKA, service)
    }

    /// The known image of ZooKeeper that a service runs.
    pub fn of_zookeeper(service: &Service) -> Option<&'static Image> {
        find(ZOOKEEPER, service)
    }

    /// The image as the owner of a default.
    pub fn owner(&self) -> String {
        self.names.first().map_or("the image".to_owned(), |name| format!("the image {name}"))
    }
}

/// A registry or a mirror may precede a repository. A repository without a publisher follows only a registry.
fn find(images: &'static [Image], service: &Service) -> Option<&'static Image> {
    let (repository, _) = reference(service);
    let matches = |name: &&str| match repository.strip_suffix(name).map(|rest| rest.strip_suffix('/').ok_or(rest)) {
        Some(Ok(registry)) => name.contains('/') || registry.contains('.') && !registry.contains('/'),
        Some(Err(rest)) => rest.is_empty() || rest.ends_with(UNKNOWN),
        None => false,
    };
    // The names of Confluent's images are unique without their publisher.
    let is_confluent = |known: &&str| known.strip_prefix("confluentinc/") == Some(name(service));
    images.iter().find(|image| image.names.iter().any(|known| matches(known) || is_confluent(known)))
}

/// The repository and the tag of a service's image. Either may be empty.
pub(super) fn reference(service: &Service) -> (&str, &str) {
    let image = service.image.as_ref().and_then(|image| image.value.trim().split('@').next()).unwrap_or_default();
    image.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((image, ""))
}

/// The last part of the repository of a service's image, such as `kafka`.
pub(super) fn name(service: &Service) -> &str {
    reference(service).0.rsplit('/').next().unwrap_or_default()
}

/// The version of Apache Kafka in a service's image, if the tag shows it.
pub(super) fn kafka_version(service: &Service, vendor: Vendor) -> Option<Sourced<String>> {
    let (_, tag) = reference(service);
    let tag = match vendor {
        Vendor::Wurstmeister if matches!(tag, "" | "latest") => {
            return Some(Sourced::default_of("2.8.1".to_owned(), "the image wurstmeister/kafka"));
        }
        // The version of Scala comes first.
        Vendor::Wurstmeister => {
            tag.split_once('-').filter(|(scala, _)| scala.starts_with("2.1")).map_or(tag, |it| it.1)
        }
        Vendor::Unknown => tag.split_once("kafka-")?.1,
        Vendor::Apache | Vendor::Bitnami | Vendor::Confluent => tag,
    };
    let numbers: Vec<u16> = tag.split('-').next()?.split('.').map_while(|it| it.parse().ok()).take(3).collect();
    let value = match (vendor, &numbers[..]) {
        (Vendor::Confluent, &[major @ 7..=u16::MAX, minor, ..]) => format!("{}.{minor}", major - 4),
        (Vendor::Confluent, &[6, minor @ ..=2, ..]) => format!("2.{}", minor + 6),
        (Vendor::Confluent, &[major @ (4 | 5), minor, ..]) => format!("{}.{minor}", major - 3),
        (Vendor::Confluent, &[3, minor, ..]) => format!("0.{}", if minor < 3 { 10 } else { 11 }),
        (Vendor::Confluent, _) => return None,
        (_, [2]) => "2.8".to_owned(),
        (_, [3]) => "3.9".to_owned(),
        (_, [_, _, ..]) => numbers.iter().map(u16::to_string).collect::<Vec<_>>().join("."),
        _ => return None,
    };
    Some(Sourced { value, origin: Origin::Line(service.image.as_ref()?.location.clone()), site: None })
}
