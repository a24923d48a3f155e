//! An unpacked release of Apache Kafka, or any folder with its jars, and the Java that runs it.

use std::path::{Path, PathBuf};
use std::process::Command;

/// Why there is no Kafka to run.
#[derive(Debug, thiserror::Error)]
pub enum ReleaseError {
    /// The folder cannot be read.
    #[error("{0}: {1}; --kafka names the folder of an unpacked release of Apache Kafka")]
    Unreadable(PathBuf, std::io::Error),
    /// No Kafka is in it.
    #[error(
        "{0} holds no jar of Kafka's brokers (kafka_2.13-VERSION.jar); name an unpacked release, or a folder with its jars"
    )]
    NoJars(PathBuf),
    /// There is no `java`.
    #[error("there is no Java: Kafka {0} needs version {1} or later on the PATH")]
    NoJava(String, u32),
    /// It is too old.
    #[error("Java {found} is too old: Kafka {kafka} needs version {needed} or later")]
    OldJava {
        /// Its version.
        found: u32,
        /// Kafka's.
        kafka: String,
        /// What that needs.
        needed: u32,
    },
}

/// A Kafka that can be run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Kafka {
    /// Its version, such as `3.6.1`.
    pub version: String,
    /// Where its jars are.
    pub jars: PathBuf,
}

impl Kafka {
    /// The Kafka in `folder`, or in its `libs`.
    ///
    /// # Errors
    /// If there is none, or no Java that could run it.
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

    /// Its first number.
    pub fn major(&self) -> u32 {
        self.version.split('.').next().and_then(|major| major.parse().ok()).unwrap_or(0)
    }

    /// What Java finds its classes by.
    pub fn classpath(&self) -> String {
        format!("{}/*", self.jars.display())
    }

    fn check_java(&self) -> Result<(), ReleaseError> {
        let needed = if self.major() >= 4 { 17 } else { 8 };
        let output = Command::new("java").arg("-version").output();
        let found = output.ok().and_then(|output| java_version(&String::from_utf8_lossy(&output.stderr)));
        match found {
            None => Err(ReleaseError::NoJava(self.version.clone(), needed)),
            Some(found) if found < needed => Err(ReleaseError::OldJava { found, kafka: self.version.clone(), needed }),
            Some(_) => Ok(()),
        }
    }
}

/// The version in the name of the brokers' jar, such as `kafka_2.13-3.6.1.jar`.
fn version_of(jar: &str) -> Option<String> {
    let (scala, version) = jar.strip_prefix("kafka_")?.strip_suffix(".jar")?.split_once('-')?;
    let is_number = |text: &str| text.split('.').all(|part| part.parse::<u32>().is_ok());
    (is_number(scala) && is_number(version)).then(|| version.to_owned())
}

/// The first number of what `java -version` prints; before Java 9 that is the second.
fn java_version(printed: &str) -> Option<u32> {
    let mut numbers = printed.split('"').nth(1)?.split(['.', '-', '_', '+']).map(|number| number.parse().ok());
    match numbers.next()?? {
        1 => numbers.next()?,
        major => Some(major),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kafka_is_known_by_the_jar_of_its_brokers() {
        assert_eq!(version_of("kafka_2.13-3.6.1.jar").as_deref(), Some("3.6.1"));
        for other in ["kafka-clients-3.6.1.jar", "kafka_2.13-3.6.1-sources.jar", "kafka_2.13.jar", "notes.txt"] {
            assert_eq!(version_of(other), None, "{other}");
        }
    }

    #[test]
    fn every_java_says_its_version_in_its_own_way() {
        for (printed, version) in [
            ("openjdk version \"17.0.15\" 2025-04-15", Some(17)),
            ("java version \"1.8.0_292\"", Some(8)),
            ("openjdk version \"21\" 2023-09-19", Some(21)),
            ("openjdk version \"24-ea\"", Some(24)),
            ("command not found", None),
        ] {
            assert_eq!(java_version(printed), version, "{printed}");
        }
    }

    #[test]
    fn a_folder_without_kafka_is_named() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("kafka-clients-3.6.1.jar"), "").unwrap();
        assert!(matches!(Kafka::find(folder.path()), Err(ReleaseError::NoJars(_))));
        assert!(matches!(Kafka::find(&folder.path().join("none")), Err(ReleaseError::Unreadable(..))));
    }
}
