//! Checks that a data directory fits a queue broker, and writes its manifest.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use plan::System;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::directory::entries::{is_ignored, list, not_empty, parse_node};
use crate::directory::manifest::{self, MANIFEST};
use crate::directory::{NodeDirectory, check_system, system_of_folder};
use crate::{Node, ServeError};

/// The remedy for a manifest that is damaged or missing. The nodes' folders do not show the format's version.
const RESTORE_HELP: &str = "restore odradek-data.json, or choose another --data";

/// The manifest of one kind of queue broker.
pub(crate) trait QueueManifest: Serialize + DeserializeOwned {
    const SYSTEM: System;
    /// The newest format. Raise it when an older release would misread or damage the files of the nodes.
    const VERSION: u32;

    fn version(&self) -> u32;

    /// The reason why `nodes` of this cluster must not start on the directory `root`, whose manifest is `stored`.
    fn find_difference(&self, stored: &Self, root: &Path, nodes: &[Node]) -> Option<String>;
}

/// Checks that `nodes` of the cluster `wanted` may start on the directory `root`, and creates their folders.
pub(crate) fn claim<M: QueueManifest>(root: &Path, wanted: &M, nodes: &[Node]) -> Result<(), ServeError> {
    check_system(root, M::SYSTEM)?;
    // In this order: a process that starts at the same time writes the manifest before it creates its node's folder.
    let entries = list(root)?;
    let stored = manifest::read(root, |bytes| manifest::parse::<M>(bytes, M::VERSION, RESTORE_HELP))?;
    let problem = match &stored {
        Some(stored) => wanted.find_difference(stored, root, nodes),
        None => find_foreign_entry(root, M::SYSTEM, &entries, nodes),
    };
    if let Some(problem) = problem {
        return Err(ServeError::Data { path: root.to_owned(), problem });
    }
    for node in nodes.iter().filter(|node| entries.contains(&node.to_string())) {
        NodeDirectory::open(root, *node)?;
    }
    // An older manifest is replaced before a node writes records that the release of that manifest cannot read.
    if stored.as_ref().is_none_or(|it| it.version() < M::VERSION) {
        let path = root.join(MANIFEST);
        match manifest::write(root, wanted, stored.is_some()) {
            // Another process has just created the manifest.
            Err(error) if error.kind() == ErrorKind::AlreadyExists && path.is_file() => {
                return claim(root, wanted, nodes);
            }
            written => written.map_err(ServeError::file("write", &path))?,
        }
    }
    // All folders exist before a node writes data, so that a missing one was removed and not left out by a kill.
    let mut folders = nodes.iter().map(|node| root.join(node.to_string()));
    folders.try_for_each(|folder| fs::create_dir_all(&folder).map_err(ServeError::file("create", &folder)))
}

/// Checks a directory without a manifest.
fn find_foreign_entry(root: &Path, system: System, entries: &[String], nodes: &[Node]) -> Option<String> {
    if entries.iter().any(|name| system_of_folder(root, name) == Some(system)) {
        let product = system.title();
        return Some(format!("contains the folders of {product} nodes, but no manifest\nhelp: {RESTORE_HELP}"));
    }
    // A node's folder may be a volume that was mounted beforehand.
    let is_empty_node_folder = |name: &str| {
        let is_node = parse_node(name).is_some() || nodes.iter().any(|node| node.name().as_str() == name);
        is_node && list(&root.join(name)).is_ok_and(|names| names.iter().all(|name| name == "lost+found"))
    };
    entries.iter().find(|name| !is_ignored(root, name) && !is_empty_node_folder(name)).map(|name| not_empty(name))
}

/// Creates a temporary directory with these files and texts.
#[cfg(test)]
pub(crate) fn directory_with(files: &[(&str, &str)]) -> tempfile::TempDir {
    let root = tempfile::tempdir().unwrap();
    for (file, text) in files {
        let path = root.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    root
}
