//! Builds a folder that stands for RabbitMQ's own, with links to the plugins that a run needs.
//!
//! A node loads every module of every plugin that it finds, enabled or not, to look for feature flags.

use std::io;
use std::path::{Path, PathBuf};

use program_harness::original::CachedFolder;

use super::release::RabbitMq;

/// The plugins of a plan.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Plugins {
    /// The names of the enabled plugins.
    pub names: Vec<String>,
    /// The archives and folders of the applications that a node finds, sorted.
    paths: Vec<PathBuf>,
}

impl Plugins {
    /// Finds each entry of `original.plugins`: the name of one of the release's plugins, or the path of an archive.
    ///
    /// # Errors
    /// If a plugin does not exist, with a line of `help:`.
    pub fn find(release: &RabbitMq, entries: &[String]) -> Result<Plugins, String> {
        let folder = release.script.with_file_name("../plugins");
        let listed = folder.canonicalize().and_then(|folder| folder.read_dir());
        let listed = listed.map_err(|error| format!("cannot read {}: {error}", folder.display()))?;
        let (mut names, mut paths) = (Vec::new(), listed.flatten().map(|entry| entry.path()).collect::<Vec<_>>());
        if entries.is_empty() {
            paths.retain(|path| {
                !application(path).starts_with("rabbitmq_") || application(path) == "rabbitmq_prelaunch"
            });
        }
        for entry in entries {
            if paths.iter().any(|path| application(path) == entry) {
                names.push(entry.clone());
                continue;
            }
            let is_archive = |path: &PathBuf| path.is_file() && path.extension().is_some_and(|it| it == "ez");
            let Some(path) = Path::new(entry).canonicalize().ok().filter(is_archive) else {
                let help =
                    "give each entry of `original.plugins` a name such as rabbitmq_shovel, or an .ez file's path";
                return Err(format!(
                    "{} has no plugin `{entry}`, and it is no .ez file\nhelp: {help}",
                    release.title()
                ));
            };
            if !application(&path).bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_') {
                let help = "name the file after its application, as in my_plugin-1.0.0.ez";
                return Err(format!(
                    "the name of the plugin `{entry}` is not that of an Erlang application\nhelp: {help}"
                ));
            }
            names.push(application(&path).to_owned());
            paths.retain(|known| application(known) != application(&path));
            paths.push(path);
        }
        sorted::sort(&mut paths);
        Ok(Plugins { names, paths })
    }
}

/// The name of the application in a folder or an archive such as `ra-2.17.2`.
fn application(path: &Path) -> &str {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name.split(['-', '.']).next().unwrap_or(name)
}

/// Returns the folder with `sbin` and `plugins`. Its path changes with the release, the plugins and Erlang.
///
/// # Errors
/// If it cannot be written.
pub fn get(release: &RabbitMq, plugins: &Plugins) -> Result<CachedFolder, String> {
    let defaults = release.script.with_file_name("rabbitmq-defaults");
    let state = |file: &PathBuf| (file.clone(), file.metadata().ok().map(|it| (it.len(), it.modified().ok())));
    let erl = release.erlang.join("erl");
    let key =
        format!("rabbitmq home {:?}", plugins.paths.iter().chain([&defaults, &erl]).map(state).collect::<Vec<_>>());
    CachedFolder::get_or_build(&key, |home| {
        let linked = link_into(&home.join("sbin"), std::slice::from_ref(&defaults));
        let linked = linked.and_then(|()| link_into(&home.join("plugins"), &plugins.paths));
        linked.map_err(|error| format!("cannot create links in {}: {error}", home.display()))
    })
}

#[cfg(unix)]
fn link_into(folder: &Path, paths: &[PathBuf]) -> io::Result<()> {
    std::fs::create_dir(folder)?;
    paths
        .iter()
        .try_for_each(|path| std::os::unix::fs::symlink(path, folder.join(path.file_name().unwrap_or_default())))
}

#[cfg(not(unix))]
fn link_into(_: &Path, _: &[PathBuf]) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::folder_with;

    #[test]
    fn a_node_finds_plugins_only_if_the_plan_enables_one_that_exists() {
        let own = ["plugins/ra-2.1/x", "plugins/rabbitmq_prelaunch-4.2.5/x", "plugins/rabbitmq_shovel-4.2.5/x"];
        let folder = folder_with(&[&own[..], &["sbin/rabbitmq-server", "zeta/mine-1.0.ez"]].concat());
        let release =
            RabbitMq { script: folder.path().join("sbin/rabbitmq-server"), ..RabbitMq::without_files("4.2.5") };
        let find = |entries: &[&str]| {
            let plugins = Plugins::find(&release, &entries.iter().map(|it| it.to_string()).collect::<Vec<_>>())?;
            let found: Vec<_> = plugins.paths.iter().map(|path| application(path)).collect();
            Ok::<_, String>(format!("{} in {}", plugins.names.join(" "), found.join(" ")))
        };
        assert_eq!(find(&[]).unwrap(), " in ra rabbitmq_prelaunch");
        let both = find(&["rabbitmq_shovel", folder.path().join("zeta/mine-1.0.ez").to_str().unwrap()]);
        assert_eq!(both.unwrap(), "rabbitmq_shovel mine in ra rabbitmq_prelaunch rabbitmq_shovel mine");
        assert!(find(&["shovel"]).unwrap_err().starts_with("RabbitMQ 4.2.5 has no plugin `shovel`"));
    }
}
