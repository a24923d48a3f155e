//! Finds ActiveMQ's jars in an unpacked distribution or any other folder, and checks that a JDK can run them.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::java;

/// The folders with jars in Apache's distribution.
const DISTRIBUTION_FOLDERS: [&str; 2] = ["lib", "lib/optional"];
/// The jars that the launcher needs besides `activemq-broker`.
const MODULES: [&str; 3] = ["activemq-client", "activemq-kahadb-store", "activemq-amqp"];
/// ActiveMQ 6 and the launcher need this version of Java.
const MIN_JAVA_VERSION: u32 = 17;

/// The reason why ActiveMQ cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum ActiveMqError {
    /// The folder cannot be read.
    #[error("{0}: {1}; name a folder with the jars of ActiveMQ Classic")]
    Unreadable(PathBuf, std::io::Error),
    /// The folder lacks a jar, whose name follows.
    #[error(
        "no {1} found in {0}: name an unpacked distribution of ActiveMQ Classic, or a folder with the jars activemq-broker, \
         activemq-kahadb-store and activemq-amqp of one version, and their dependencies"
    )]
    NoJar(PathBuf, String),
    /// `java` or `javac` is not on the PATH, or is too old.
    #[error("ActiveMQ needs `java` and `javac` of version {MIN_JAVA_VERSION} or later on the PATH: install a JDK")]
    NoJdk,
}

/// A release of ActiveMQ Classic on this machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ActiveMq {
    /// The release's version, such as `6.3.3`.
    pub version: String,
    /// The folders that contain the jars.
    pub jars: Vec<PathBuf>,
}

impl ActiveMq {
    /// Finds ActiveMQ's jars below `lib` in `folder`, or in `folder` itself.
    ///
    /// # Errors
    /// If a jar is missing, or there is no JDK that can run them.
    pub fn find(folder: &Path) -> Result<ActiveMq, ActiveMqError> {
        let release = ActiveMq::find_jars(folder)?;
        let has_compiler = || Command::new("javac").arg("-version").output().is_ok_and(|it| it.status.success());
        match java::installed_version().is_some_and(|version| version >= MIN_JAVA_VERSION) && has_compiler() {
            true => Ok(release),
            false => Err(ActiveMqError::NoJdk),
        }
    }

    fn find_jars(folder: &Path) -> Result<ActiveMq, ActiveMqError> {
        let root = folder.canonicalize().map_err(|error| ActiveMqError::Unreadable(folder.to_owned(), error))?;
        let missing = |jar: String| ActiveMqError::NoJar(folder.to_owned(), jar);
        let layouts = [DISTRIBUTION_FOLDERS.map(|it| root.join(it)).to_vec(), vec![root]];
        let found = layouts.into_iter().find_map(|jars| Some(ActiveMq { version: broker_version(&jars[0])?, jars }));
        let release = found.ok_or_else(|| missing("activemq-broker-VERSION.jar".to_owned()))?;
        match MODULES.iter().find(|module| !release.has_module(module)) {
            Some(module) => Err(missing(release.jar_name(module))),
            None => Ok(release),
        }
    }

    pub(super) fn jar_name(&self, module: &str) -> String {
        format!("{module}-{}.jar", self.version)
    }

    pub(super) fn has_module(&self, module: &str) -> bool {
        self.jars.iter().any(|folder| folder.join(self.jar_name(module)).is_file())
    }

    pub(crate) fn title(&self) -> String {
        format!("ActiveMQ {}", self.version)
    }
}

/// A release that need not exist, for tests.
pub fn unchecked(version: &str, jars: PathBuf) -> ActiveMq {
    ActiveMq { version: version.to_owned(), jars: vec![jars] }
}

/// The Java classpath that covers all the jars of a release.
pub fn classpath(release: &ActiveMq) -> String {
    release.jars.iter().map(|folder| format!("{}/*", folder.display())).collect::<Vec<_>>().join(":")
}

/// The version in the name of the broker's jar, such as `activemq-broker-6.3.3.jar`.
fn broker_version(folder: &Path) -> Option<String> {
    let names = std::fs::read_dir(folder).ok()?.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    let versions = names.filter_map(|it| Some(it.strip_prefix("activemq-broker-")?.strip_suffix(".jar")?.to_owned()));
    versions.filter(|version| version.split('.').all(|part| part.parse::<u32>().is_ok())).max()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::folder_with;

    #[test]
    fn the_jars_are_found_in_a_distribution_and_in_a_plain_folder() {
        let jars = ["broker", "client", "kahadb-store", "amqp"].map(|module| format!("activemq-{module}-6.3.3.jar"));
        for (folders, classpath) in
            [([""; 4], "ROOT/*"), (["lib/", "lib/", "lib/", "lib/optional/"], "ROOT/lib/*:ROOT/lib/optional/*")]
        {
            let files: Vec<String> = folders.iter().zip(&jars).map(|(folder, jar)| format!("{folder}{jar}")).collect();
            let folder = folder_with(&files.iter().map(String::as_str).collect::<Vec<_>>());
            let (release, root) = (ActiveMq::find_jars(folder.path()).unwrap(), folder.path().canonicalize().unwrap());
            assert_eq!(release.version, "6.3.3");
            assert_eq!(super::classpath(&release), classpath.replace("ROOT", root.to_str().unwrap()));
        }
    }

    #[test]
    fn the_error_names_the_first_jar_that_is_missing() {
        for (files, missing) in [
            (["activemq-broker-6.3.3-sources.jar", "activemq-client-6.3.3.jar"], "activemq-broker-VERSION.jar"),
            (["activemq-broker-6.3.3.jar", "activemq-client-6.4.0.jar"], "activemq-client-6.3.3.jar"),
        ] {
            let folder = folder_with(&files);
            let error = ActiveMq::find_jars(folder.path()).unwrap_err().to_string();
            assert!(error.starts_with(&format!("no {missing} found in ")), "{error}");
            assert!(matches!(ActiveMq::find_jars(&folder.path().join("none")), Err(ActiveMqError::Unreadable(..))));
        }
    }
}
