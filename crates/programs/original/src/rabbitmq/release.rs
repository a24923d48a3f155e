//! Finds an installation of RabbitMQ, its version and its Erlang.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// The paths of the start script in a conda prefix, in the prefix of a Debian or RPM package, and in the generic Unix package.
const SCRIPTS: [&str; 3] =
    ["lib/rabbitmq/sbin/rabbitmq-server", "lib/rabbitmq/bin/rabbitmq-server", "sbin/rabbitmq-server"];

/// The reason why RabbitMQ cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum RabbitMqError {
    /// No folder was named, and the PATH leads to no installation.
    #[error(
        "RabbitMQ not found: name its folder with --rabbitmq DIR or ODRADEK_RABBITMQ, or put rabbitmq-server on the PATH. \
         To install it: micromamba create -p DIR -c conda-forge rabbitmq-server=4.2.5"
    )]
    NotFound,
    /// The named folder holds no installation.
    #[error(
        "no RabbitMQ found in {0}: name a conda prefix with the package rabbitmq-server, or the unpacked generic Unix package, \
         which has sbin/rabbitmq-server and plugins/"
    )]
    NotInFolder(PathBuf),
    /// `erl` is neither in the installation nor on the PATH. Holds RabbitMQ's version.
    #[error("Erlang not found: RabbitMQ {0} needs `erl` on the PATH")]
    NoErlang(String),
}

/// An installation of RabbitMQ on this machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RabbitMq {
    /// The release's version, such as `4.2.5`.
    pub version: String,
    /// The script `rabbitmq-server`.
    pub script: PathBuf,
    /// The folder that contains `erl`.
    pub erlang: PathBuf,
}

impl RabbitMq {
    /// Finds RabbitMQ in `folder`, or without one through `rabbitmq-server` on the PATH.
    ///
    /// # Errors
    /// If there is no RabbitMQ, or no Erlang.
    pub fn find(folder: Option<&Path>) -> Result<RabbitMq, RabbitMqError> {
        RabbitMq::find_with_path(folder, &std::env::var_os("PATH").unwrap_or_default())
    }

    fn find_with_path(folder: Option<&Path>, path: &OsStr) -> Result<RabbitMq, RabbitMqError> {
        let on_path = |program: &str| which::which_in_global(program, Some(path)).ok()?.next();
        let (prefix, (script, version)) = match folder {
            Some(folder) => {
                (folder.to_owned(), in_prefix(folder).ok_or_else(|| RabbitMqError::NotInFolder(folder.to_owned()))?)
            }
            None => {
                let program = on_path("rabbitmq-server").ok_or(RabbitMqError::NotFound)?;
                // A package's program on the PATH is a wrapper, which changes the user and the working directory.
                let prefix = program.with_file_name("..");
                let found = in_prefix(&prefix).or_else(|| resolve(&program));
                (prefix, found.ok_or(RabbitMqError::NotFound)?)
            }
        };
        let erl = Some(prefix.join("bin/erl")).filter(|it| it.is_file()).or_else(|| on_path("erl"));
        match erl.and_then(|erl| erl.with_file_name(".").canonicalize().ok()) {
            Some(erlang) => Ok(RabbitMq { version, script, erlang }),
            None => Err(RabbitMqError::NoErlang(version)),
        }
    }

    /// An installation without files, for tests.
    pub fn without_files(version: &str) -> RabbitMq {
        RabbitMq { version: version.to_owned(), script: "rabbitmq-server".into(), erlang: "bin".into() }
    }

    /// The product and its version, such as `RabbitMQ 4.2.5`.
    pub fn title(&self) -> String {
        format!("RabbitMQ {}", self.version)
    }

    /// The major and the minor version, such as `4.2`.
    pub fn series(&self) -> &str {
        self.version.match_indices('.').nth(1).map_or(&self.version, |(end, _)| &self.version[..end])
    }
}

fn in_prefix(prefix: &Path) -> Option<(PathBuf, String)> {
    SCRIPTS.iter().find_map(|script| resolve(&prefix.join(script)))
}

/// The start script without links, and the version of the release that it belongs to.
fn resolve(script: &Path) -> Option<(PathBuf, String)> {
    let script = script.canonicalize().ok()?;
    let plugins = std::fs::read_dir(script.parent()?.with_file_name("plugins")).ok()?;
    let version_of = |name: String| Some(name.strip_prefix("rabbit_common-")?.trim_end_matches(".ez").to_owned());
    let version = plugins.filter_map(|entry| version_of(entry.ok()?.file_name().into_string().ok()?)).max()?;
    Some((script, version))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::folder_with;

    #[test]
    fn a_conda_prefix_is_found_by_its_folder_and_through_its_wrapper_on_the_path() {
        let files = ["bin/erl", "bin/rabbitmq-server", SCRIPTS[0], "lib/rabbitmq/plugins/rabbit_common-4.2.5/ebin"];
        let folder = folder_with(&files);
        let prefix = folder.path().canonicalize().unwrap();
        let expected =
            RabbitMq { version: "4.2.5".into(), script: prefix.join(SCRIPTS[0]), erlang: prefix.join("bin") };
        assert_eq!(RabbitMq::find_with_path(Some(&prefix), "".as_ref()).unwrap(), expected);
        assert_eq!(RabbitMq::find_with_path(None, prefix.join("bin").as_os_str()).unwrap(), expected);
        assert_eq!(expected.series(), "4.2");
    }

    #[test]
    fn the_generic_package_needs_erlang_on_the_path() {
        let (package, erlang) = (folder_with(&[SCRIPTS[2], "plugins/rabbit_common-3.10.8.ez"]), folder_with(&["erl"]));
        let found = RabbitMq::find_with_path(Some(package.path()), erlang.path().as_os_str()).unwrap();
        assert_eq!((found.series(), &found.erlang), ("3.10", &erlang.path().canonicalize().unwrap()));
        let error = RabbitMq::find_with_path(Some(package.path()), "".as_ref()).unwrap_err();
        assert_eq!(error.to_string(), "Erlang not found: RabbitMQ 3.10.8 needs `erl` on the PATH");
    }

    #[test]
    fn a_script_without_a_release_is_no_installation() {
        let folder = folder_with(&[SCRIPTS[2]]);
        let path = folder.path().join("sbin");
        assert!(matches!(
            RabbitMq::find_with_path(Some(folder.path()), path.as_os_str()),
            Err(RabbitMqError::NotInFolder(_))
        ));
        assert!(matches!(RabbitMq::find_with_path(None, path.as_os_str()), Err(RabbitMqError::NotFound)));
    }
}
