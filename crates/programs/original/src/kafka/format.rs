//! Formats the log directories of a KRaft node with the release's own tool. One cached result serves all nodes.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use plan::Plan;
use program_harness::original::CachedFolder;

use super::launch::{CLUSTER_ID, Runnable};
use super::properties::Role;
use super::version;
use crate::java::{self, archive};

/// The configuration of the node whose directory is formatted. No port is opened.
const PROPERTIES: &str = "process.roles=broker,controller\nnode.id=1\nlog.dirs=data\n\
    controller.quorum.voters=1@localhost:9093\ncontroller.listener.names=CONTROLLER\n\
    listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\n";
const META_PROPERTIES: &str = "meta.properties";

/// The files that `kafka-storage format` writes besides `meta.properties`, by their paths in the directory.
#[derive(Clone, Default)]
pub(super) struct Formatted(Vec<(PathBuf, Vec<u8>)>);

impl Formatted {
    /// Formats a directory for the plan's metadata version and features. A cluster with ZooKeeper needs none.
    ///
    /// # Errors
    /// If the release refuses them.
    pub fn get(plan: &Plan, release: &Runnable) -> Result<Formatted, String> {
        if plan.quorum().controllers == 0 {
            return Ok(Formatted::default());
        }
        let options = version::format_options(plan, &release.kafka);
        let key = format!("format {} {options:?} {PROPERTIES}", archive::cache_key(&release.jars));
        let folder = CachedFolder::get_or_build(&key, |folder| {
            fs::write(folder.join("properties"), PROPERTIES).map_err(|error| error.to_string())?;
            let mut tool = Command::new("java");
            tool.args(java::OPTIONS).args(["-cp", &java::class_path(&release.jars), "kafka.tools.StorageTool"]);
            java::run_tool(
                tool.args(["format", "-t", CLUSTER_ID, "-c", "properties"]).args(options).current_dir(folder),
            )
        })?;
        let mut files = read_files(&folder.path().join("data")).map_err(|error| error.to_string())?;
        files.retain(|(path, _)| path != Path::new(META_PROPERTIES));
        sorted::sort(&mut files);
        Ok(Formatted(files))
    }

    /// The files on a new disk of a node. Kafka generates the id of a directory that has none (KIP-858).
    pub fn files(&self, plan: &Plan, role: Role) -> Vec<(String, Vec<u8>)> {
        let meta = format!("version=1\ncluster.id={CLUSTER_ID}\nnode.id={}\n", role.id());
        let directories = broker::log_dirs("data", plan.machines().log_dirs() as usize);
        let directories = if plan.quorum().controllers > 0 { directories } else { Vec::new() };
        let of_metadata = self.0.iter().map(|(path, content)| (format!("data/{}", path.display()), content.clone()));
        let of_all =
            directories.iter().map(|directory| (format!("{directory}/{META_PROPERTIES}"), meta.clone().into_bytes()));
        of_all.chain(of_metadata).collect()
    }
}

/// The files below a folder, with their paths from there.
fn read_files(root: &Path) -> std::io::Result<Vec<(PathBuf, Vec<u8>)>> {
    let mut files = Vec::new();
    for entry in walkdir::WalkDir::new(root) {
        let entry = entry?;
        if entry.file_type().is_file() {
            let name = entry.path().strip_prefix(root).expect("the walk stays below its root");
            files.push((name.to_owned(), fs::read(entry.path())?));
        }
    }
    Ok(files)
}
