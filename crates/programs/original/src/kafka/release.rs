//! Finds Apache Kafka's jars in an unpacked release or any other folder, and checks that Java can run them.

use std::path::{Path, PathBuf};

use crate::java;

/// The reason why a Kafka release cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum ReleaseError {
    /// The folder cannot be read.
    #[error("{0}: {1}; name the folder of an unpacked release of Apache Kafka")]
    Unreadable(PathBuf, std::io::Error),
    /// The folder does not contain Kafka's broker jar.
    #[error(
        "no jar of Kafka's broker (kafka_2.13-VERSION.jar) found in {0}; name an unpacked release, or a folder with its jars"
    )]
    NoJars(PathBuf),
    /// `java` is not on the PATH. Holds the Kafka version and the Java version that it needs.
    #[error("Java not found: Kafka {0} needs version {1} or later on the PATH")]
    NoJava(String, u32),
    /// The installed Java is too old for this Kafka.
    #[error("Java {found} is too old: Kafka {kafka} needs version {needed} or later")]
    OldJava {
        /// The installed Java's major version.
        found: u32,
        /// The Kafka version.
        kafka: String,
        /// The minimum Java version for that Kafka.
        needed: u32,
    },
}

/// An Apache Kafka release on this machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Kafka {
    /// The release's version, such as `3.6.1`.
    pub version: String,
    /// The folder that contains the jars.
    pub jars: PathBuf,
}

impl Kafka {
    /// Finds Kafka's jars in the `libs` subfolder of `folder`, or in `folder` itself.
    ///
    /// # Errors
    /// If there are no jars, or no Java that can run them.
    pub fn find(folder: &Path) -> Result<Kafka, ReleaseError> {
        for jars in [folder.join("libs"), folder.to_owned()] {
            let Ok(entries) = std::fs::read_dir(&jars) else { continue };
            let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
            if let Some(version) = names.filter_map(|name| version_of(&name)).max() {
                let jars = jars.canonicalize().map_err(|error| ReleaseError::Unreadable(jars.clone(), error))?;
                let kafka = Kafka { version, jars };
                kafka.check_java()?;
                return Ok(kafka);
            }
        }
        match std::fs::read_dir(folder) {
            Ok(_) => Err(ReleaseError::NoJars(folder.to_owned())),
            Err(error) => Err(ReleaseError::Unreadable(folder.to_owned(), error)),
        }
    }

    /// The major version, such as 3 for `3.6.1`.
    pub fn major(&self) -> u32 {
        self.version.split('.').next().and_then(|major| major.parse().ok()).unwrap_or(0)
    }

    /// The product and its version, such as `Kafka 4.3.2`.
    pub fn title(&self) -> String {
        format!("Kafka {}", self.version)
    }

    /// The Java classpath that covers all the jars.
    pub fn classpath(&self) -> String {
        format!("{}/*", self.jars.display())
    }

    fn check_java(&self) -> Result<(), ReleaseError> {
        let needed = if self.major() >= 4 { 17 } else { 8 };
        match java::installed_version() {
            None => Err(ReleaseError::NoJava(self.version.clone(), needed)),
            Some(found) if found < needed => Err(ReleaseError::OldJava { found, kafka: self.version.clone(), needed }),
            Some(_) => Ok(()),
        }
    }
}

/// Parses the Kafka version from the name of the broker jar, such as `kafka_2.13-3.6.1.jar`.
fn version_of(jar: &str) -> Option<String> {
    let (scala, version) = jar.strip_prefix("kafka_")?.strip_suffix(".jar")?.split_once('-')?;
    let is_number = |text: &str| text.split('.').all(|part| part.parse::<u32>().is_ok());
    (is_number(scala) && is_number(version)).then(|| version.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kafka_version_is_parsed_only_from_the_broker_jar() {
        assert_eq!(version_of("kafka_2.13-3.6.1.jar").as_deref(), Some("3.6.1"));
        for other in ["kafka-clients-3.6.1.jar", "kafka_2.13-3.6.1-sources.jar", "kafka_2.13.jar", "notes.txt"] {
            assert_eq!(version_of(other), None, "{other}");
        }
    }

    #[test]
    fn find_fails_for_a_missing_folder_or_one_without_the_broker_jar() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("kafka-clients-3.6.1.jar"), "").unwrap();
        assert!(matches!(Kafka::find(folder.path()), Err(ReleaseError::NoJars(_))));
        assert!(matches!(Kafka::find(&folder.path().join("none")), Err(ReleaseError::Unreadable(..))));
    }
}
