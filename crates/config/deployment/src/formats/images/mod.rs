//! Knows how the container images of Kafka and ZooKeeper are configured, whichever format runs them.

mod catalog;
mod reference;
mod variables;

use std::path::{Path, PathBuf};

pub(crate) use self::catalog::{BITNAMI, SAMPLE, SINGLE_NODE, UNKNOWN_IMAGE, UNKNOWN_ZOOKEEPER};
pub(crate) use self::reference::Reference;
pub(crate) use self::variables::{CREATE_TOPICS, HOST_LISTS, ZOOKEEPER_SERVERS, matters};
use crate::kafka::Role;
use crate::{Settings, Sourced};

/// The scripts with which the images configure Kafka from the environment.
const IMAGE_SCRIPTS: [&str; 5] =
    ["/docker/run", "/docker/configure", "kafka/run.sh", "kafka/setup.sh", "start-kafka.sh"];
/// A link to `kafka/run.sh` in Bitnami's image.
const BITNAMI_SCRIPT: &str = "/run.sh";

/// The publisher of an image, which decides how variables become settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Vendor {
    Apache,
    Bitnami,
    Confluent,
    Wurstmeister,
    Unknown,
}

pub(crate) struct Image {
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
    /// The directories at which the image's user can write to a new volume of Docker. At any other, it belongs to root.
    pub mount_points: &'static [&'static str],
    /// The paths at which the image reads a mounted `server.properties`.
    pub settings_files: &'static [&'static str],
}

impl Image {
    /// The image as the owner of a default.
    pub fn owner(&self) -> String {
        self.names.first().map_or("the image".to_owned(), |name| format!("the image {name}"))
    }

    /// The directories that receive the data of a node with these settings; empty if they are not known.
    pub fn data_directories(&self, role: Role, settings: &Settings) -> Vec<PathBuf> {
        let given = |name| settings.value(name).filter(|value| !value.is_empty());
        // The scripts of the other images set log.dirs, which overrides log.dir.
        let single = given("log.dir").filter(|_| matches!(self.vendor, Vendor::Apache | Vendor::Unknown));
        let (main, further) = match role {
            Role::ZooKeeper => (given("dataDir"), given("dataLogDir")),
            Role::Controller => (given("metadata.log.dir").or(given("log.dirs")).or(single), None),
            Role::Combined => (given("log.dirs").or(single), given("metadata.log.dir")),
            Role::Broker => (given("log.dirs").or(single), None),
        };
        let main = main.map_or(self.directories.to_vec(), |list| list.split(',').collect());
        main.into_iter().chain(further).map(|directory| Path::new("/").join(directory.trim())).collect()
    }
}

/// Settings that are defaults of `owner`.
pub(crate) fn defaults(values: &[(&str, &str)], owner: &str) -> Settings {
    let entry = |&(name, value): &(&str, &str)| (name.to_owned(), Sourced::default_of(value.to_owned(), owner));
    Settings { entries: values.iter().map(entry).collect(), site: None }
}

/// Whether a word of a command is the script with which an image configures Kafka from the environment.
pub(crate) fn is_start_script(word: &str) -> bool {
    word == BITNAMI_SCRIPT || IMAGE_SCRIPTS.iter().any(|script| word.ends_with(script))
}
