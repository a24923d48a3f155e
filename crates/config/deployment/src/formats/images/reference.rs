//! Recognises an image and its version from a reference such as `docker.io/apache/kafka:4.0.0`.

use super::catalog::{KAFKA, ZOOKEEPER};
use super::{Image, Vendor};
use crate::formats::kubernetes_values::version_of_tag;
use crate::{Location, Origin, Sourced};

/// The names of RabbitMQ's official image, of Bitnami's, and of those that add a plugin to the official one.
const RABBITMQ: [&str; 2] = ["rabbitmq", "rabbitmq-delayed-message-exchange"];

/// The reference to an image. [`char::REPLACEMENT_CHARACTER`] stands for a part that is not known.
#[derive(Clone, Copy)]
pub(crate) struct Reference<'a> {
    /// The repository with its registry; may be empty.
    pub repository: &'a str,
    /// The tag; may be empty.
    pub tag: &'a str,
}

impl<'a> Reference<'a> {
    pub fn parse(text: &'a str) -> Reference<'a> {
        let image = text.trim().split('@').next().unwrap_or_default();
        let (repository, tag) = image.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((image, ""));
        Reference { repository, tag }
    }

    /// The last part of the repository, such as `kafka`.
    pub fn name(self) -> &'a str {
        self.repository.rsplit('/').next().unwrap_or_default()
    }

    /// The known image of Kafka that this is.
    pub fn kafka(self) -> Option<&'static Image> {
        self.find(KAFKA)
    }

    /// The known image of ZooKeeper that this is.
    pub fn zookeeper(self) -> Option<&'static Image> {
        self.find(ZOOKEEPER)
    }

    /// Whether this is a known image of RabbitMQ.
    pub fn is_rabbitmq(self) -> bool {
        RABBITMQ.contains(&self.name())
    }

    /// A registry or a mirror may precede a repository. A repository without a publisher follows only a registry.
    fn find(self, images: &'static [Image]) -> Option<&'static Image> {
        let matches = |name: &&str| match self.repository.strip_suffix(name).map(|it| it.strip_suffix('/').ok_or(it)) {
            Some(Ok(registry)) => name.contains('/') || registry.contains('.') && !registry.contains('/'),
            Some(Err(rest)) => rest.is_empty() || rest.ends_with(char::REPLACEMENT_CHARACTER),
            None => false,
        };
        // The names of Confluent's images are unique without their publisher.
        let is_confluent = |known: &&str| known.strip_prefix("confluentinc/") == Some(self.name());
        images.iter().find(|image| image.names.iter().any(|known| matches(known) || is_confluent(known)))
    }

    /// The version of Apache Kafka, if the tag shows it. `location` is the line of the reference.
    pub fn kafka_version(self, location: &Location) -> Option<Sourced<String>> {
        let (vendor, tag) = (self.kafka().map_or(Vendor::Unknown, |image| image.vendor), self.tag);
        let tag = match vendor {
            Vendor::Wurstmeister if matches!(tag, "" | "latest") => {
                return Some(Sourced::default_of("2.8.1".to_owned(), "the image wurstmeister/kafka"));
            }
            // The version of Scala comes first.
            Vendor::Wurstmeister => {
                tag.split_once('-').filter(|(scala, _)| scala.starts_with("2.1")).map_or(tag, |it| it.1)
            }
            Vendor::Unknown => match tag.split_once("kafka-") {
                Some((_, version)) => version,
                None => return self.assumed_kafka_version(location),
            },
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
        Some(Sourced { value, origin: Origin::Line(location.clone()), site: None })
    }

    fn assumed_kafka_version(self, location: &Location) -> Option<Sourced<String>> {
        // These images have the versions of their own projects.
        if ["debezium/", "strimzi/", "landoop/", "lensesio/"].iter().any(|it| self.repository.contains(it)) {
            return None;
        }
        let is_scala = |(scala, _): &(&str, &str)| matches!(*scala, "2.11" | "2.12" | "2.13");
        let tag = self.tag.split_once(['-', '_']).filter(is_scala).map_or(self.tag, |(_, rest)| rest);
        // A tag such as 1.0.0 is more often the owner's own.
        Reference { tag, ..self }.assumed_version("Kafka", &[(2, 8), (3, 9), (4, 9)], location)
    }

    /// The version of RabbitMQ, if the tag shows it. `location` is the line of the reference.
    pub fn rabbitmq_version(self, location: &Location) -> Option<Sourced<String>> {
        let known = crate::rabbitmq::version_of_tag(self.tag).filter(|_| self.is_rabbitmq());
        let known = known.map(|value| Sourced { value, origin: Origin::Line(location.clone()), site: None });
        known.or_else(|| self.assumed_version("RabbitMQ", &[(3, 13), (4, 9)], location))
    }

    /// The tag of an image that is not known, if it can be a version of `product`. `series` has each major number with
    /// its highest minor one.
    pub fn assumed_version(self, product: &str, series: &[(u32, u32)], location: &Location) -> Option<Sourced<String>> {
        let version = version_of_tag(self.tag.trim_start_matches('v').trim_end_matches(".x"))?;
        let mut numbers = version.split('.').map(str::parse::<u32>);
        let (major, minor) = (numbers.next()?.ok()?, numbers.next()?.ok()?);
        let is_plausible = series.iter().any(|(known, highest)| major == *known && minor <= *highest);
        is_plausible
            .then(|| Sourced::assumed(version.to_owned(), format!("the tag at {location} is that of {product}")))
    }
}
