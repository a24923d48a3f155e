//! The paths of ActiveMQ Classic in a container. The facts are from each image's Dockerfile.

use std::path::PathBuf;

use crate::formats::images::Reference;
use crate::{Location, Origin, Sourced};

/// The repositories of the known images, with their `ACTIVEMQ_HOME` and their anonymous volumes.
const IMAGES: [(&str, &str, &[&str]); 4] = [
    ("apache/activemq-classic", "/opt/apache-activemq", &[]),
    ("apache/activemq", "/opt/apache-activemq", &[]),
    ("rmohr/activemq", "/opt/activemq", &[]),
    ("alfresco/alfresco-activemq", "/opt/activemq", &["/opt/activemq/data"]),
];

/// ActiveMQ in a container of a known image.
pub(crate) struct Installation<'a> {
    /// The image's repository.
    pub name: &'static str,
    /// The anonymous volumes that the image declares.
    pub volumes: &'static [&'static str],
    /// `ACTIVEMQ_HOME`.
    pub home: &'a str,
    environment: &'a dyn Fn(&str) -> Option<String>,
}

impl<'a> Installation<'a> {
    /// `environment` looks up a variable or a system property of the broker.
    pub fn of(image: Reference<'_>, environment: &'a dyn Fn(&str) -> Option<String>) -> Option<Installation<'a>> {
        let is_named = |name| image.repository.strip_suffix(name).is_some_and(|it| it.is_empty() || it.ends_with('/'));
        // The name of the official image is unique without its publisher.
        let official = (image.name() == "activemq-classic").then_some(IMAGES[0]);
        let (name, home, volumes) = IMAGES.into_iter().find(|(name, ..)| is_named(*name)).or(official)?;
        Some(Installation { name, volumes, home, environment })
    }

    /// ActiveMQ in the folder `home` of any image.
    pub fn at(home: &'a str, environment: &'a dyn Fn(&str) -> Option<String>) -> Installation<'a> {
        Installation { name: "", volumes: &[], home, environment }
    }

    /// The image's own data directory, at which a new volume is writable for the broker.
    pub fn data_directory(&self) -> PathBuf {
        [self.home, "data"].iter().collect()
    }

    /// Replaces the placeholders of a path; `None` if one is not known, or the path is relative.
    pub fn resolve(&self, path: &str) -> Option<PathBuf> {
        let value = |name: &str| {
            let (variable, default) = match name {
                "activemq.home" | "activemq.base" => return Some(self.home.to_owned()),
                "activemq.data" => ("ACTIVEMQ_DATA", "data"),
                "activemq.conf" => ("ACTIVEMQ_CONF", "conf"),
                _ => return (self.environment)(name),
            };
            Some((self.environment)(variable).unwrap_or_else(|| format!("{}/{default}", self.home)))
        };
        let mut pieces = path.split("${");
        let mut resolved = pieces.next()?.to_owned();
        for piece in pieces {
            let (name, rest) = piece.split_once('}')?;
            resolved.extend([&value(name)?, rest]);
        }
        resolved.starts_with('/').then(|| resolved.into())
    }
}

/// Whether an image, known or not, has the name of ActiveMQ Classic.
pub(crate) fn is_image(image: Reference<'_>) -> bool {
    let name = image.name();
    name.strip_suffix("-classic").unwrap_or(name).ends_with("activemq") && !image.repository.contains("artemis")
}

/// The version of ActiveMQ Classic, if the tag shows it. `location` is the line of the reference.
pub(crate) fn version(image: Reference<'_>, location: &Location) -> Option<Sourced<String>> {
    if Installation::of(image, &|_| None).is_none() {
        return image.assumed_version("ActiveMQ", &[(5, 19), (6, 9)], location);
    }
    let number = image.tag.split('-').next().filter(|it| it.starts_with("5.") || it.starts_with("6."))?;
    let number = number.chars().all(|it| it.is_ascii_digit() || it == '.').then_some(number)?;
    Some(Sourced { value: number.to_owned(), origin: Origin::Line(location.clone()), site: None })
}
