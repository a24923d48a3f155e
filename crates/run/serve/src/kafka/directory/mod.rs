//! Checks that a data directory fits the requested Kafka cluster, and keeps its manifest up to date.

mod compatibility;
mod contents;
mod manifest;

use std::path::Path;

use plan::System;

use self::compatibility::RequestedCluster;
use self::contents::Contents;
use self::manifest::Manifest;
use crate::directory::manifest::MANIFEST;
use crate::directory::{NodeDirectory, check_system};
use crate::{ClusterSettings, Layout, Node, ServeError};

/// A broker's first log directory, within its folder.
pub(crate) const LOG_DIR: &str = "data";

/// Checks that a Kafka cluster may start on the directory `root`, and records the cluster in the manifest. `nodes` are the nodes
/// that this process runs. Returns the brokers that are added to an existing cluster.
///
/// # Errors
/// If the directory holds another cluster or foreign files, or another process runs one of `nodes`. Nothing is changed then.
pub(crate) fn claim(
    root: &Path,
    layout: &Layout,
    nodes: &[Node],
    settings: &ClusterSettings,
) -> Result<Vec<Node>, ServeError> {
    check_system(root, System::Kafka)?;
    let cluster = Manifest::of(layout);
    let requested = RequestedCluster { cluster, nodes, log_dirs: settings.log_dirs() };
    // In this order: a process that starts at the same time writes the manifest before it creates its node's folder.
    let contents = Contents::read(root)?;
    let manifest = Manifest::read(root)?;
    let stored = compatibility::check(manifest, &contents, requested);
    let stored = stored.map_err(|problem| ServeError::Data { path: root.to_owned(), problem })?;
    for node in nodes.iter().filter(|node| contents.nodes.contains_key(node)) {
        NodeDirectory::open(root, *node)?;
    }
    if manifest != Some(cluster) {
        let path = root.join(MANIFEST);
        match cluster.write(root, manifest.is_some()) {
            // Another process has just created the manifest.
            Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists && path.is_file() => {
                return claim(root, layout, nodes, settings);
            }
            written => written.map_err(ServeError::file("write", &path))?,
        }
    }
    let before = stored.map_or(cluster.brokers, |stored| stored.brokers);
    Ok(nodes.iter().copied().filter(|node| matches!(node, Node::Broker(id) if *id > before as i32)).collect())
}
