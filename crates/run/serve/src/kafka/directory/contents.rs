//! Lists a data directory without changing it. Directories of older releases have no manifest, and are recognised by
//! this list alone.

use std::collections::BTreeMap;
use std::path::Path;

use super::LOG_DIR;
use crate::directory::entries::{is_ignored, list, parse_node};
use crate::directory::{INCARNATION, LOCK};
use crate::{Node, ServeError};

/// Files that identify a node's folder written by `serve --scenario`, which has no lock or incarnation file.
const SCENARIO_FILES: [&str; 3] = ["zk", "metadata/quorum-state", "data/replication-offset-checkpoint"];
/// Apache Kafka writes this file into every log directory; our brokers never do.
const KAFKA_FILE: &str = "data/meta.properties";

/// The entries of a data directory.
#[derive(Debug, Default)]
pub(super) struct Contents {
    /// The folders of nodes.
    pub nodes: BTreeMap<Node, NodeContents>,
    /// Entries with the name of a node that `serve` did not write.
    pub foreign_nodes: Vec<Node>,
    /// The names of all other entries, except hidden and empty files and `lost+found`.
    pub other_entries: Vec<String>,
}

/// The entries of a node's folder.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NodeContents {
    /// The number of its last log directory; 0 if it has none.
    pub log_dirs: usize,
    /// Whether a log directory holds a partition.
    pub has_partitions: bool,
    /// Whether the folder has a copy of KRaft's metadata log.
    pub has_metadata_log: bool,
}

impl Contents {
    pub(super) fn read(root: &Path) -> Result<Contents, ServeError> {
        let mut contents = Contents::default();
        for name in list(root)? {
            let path = root.join(&name);
            match parse_node(&name) {
                Some(node) if is_node_folder(&path)? => drop(contents.nodes.insert(node, NodeContents::read(&path)?)),
                Some(node) => contents.foreign_nodes.push(node),
                None if is_ignored(root, &name) => {}
                None => contents.other_entries.push(name),
            }
        }
        Ok(contents)
    }
}

impl NodeContents {
    fn read(folder: &Path) -> Result<NodeContents, ServeError> {
        let mut contents = NodeContents { has_metadata_log: folder.join("metadata").is_dir(), ..Default::default() };
        for name in list(folder)? {
            let path = folder.join(&name);
            let Some(number) = parse_log_dir(&name).filter(|_| path.is_dir()) else { continue };
            contents.log_dirs = contents.log_dirs.max(number);
            // A broker starts without a log directory that cannot be read (KIP-112).
            contents.has_partitions |= list(&path).unwrap_or_default().iter().any(|name| path.join(name).is_dir());
        }
        Ok(contents)
    }
}

/// Whether a path is an empty folder, or one that a node wrote.
fn is_node_folder(path: &Path) -> Result<bool, ServeError> {
    let has = |file: &str| path.join(file).exists();
    let is_from_scenario = || SCENARIO_FILES.into_iter().any(has) && !has(KAFKA_FILE);
    let is_empty = || list(path).map(|names| names.iter().all(|name| name == "lost+found"));
    // Check for emptiness first: another process may be creating the lock right now.
    Ok(path.is_dir() && (is_empty()? || has(LOCK) || has(INCARNATION) || is_from_scenario()))
}

/// The number of the log directory with this name: 1 for `data`, 2 for `data-2`.
fn parse_log_dir(name: &str) -> Option<usize> {
    match name.strip_prefix(LOG_DIR)? {
        "" => Some(1),
        suffix => suffix.strip_prefix('-')?.parse::<u8>().ok().map(usize::from),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn read(files: &[(&str, &str)]) -> Contents {
        let root = tempfile::tempdir().unwrap();
        for (file, text) in files {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        Contents::read(root.path()).unwrap()
    }

    #[test]
    fn only_folders_that_nodes_wrote_count_as_nodes() {
        let contents = read(&[
            ("broker-1/incarnation", "1"),
            ("broker-1/data-3/orders-0/00000000000000000000.log", ""),
            ("broker-2/data/replication-offset-checkpoint", "0"),
            ("broker-3/data/replication-offset-checkpoint", "0"),
            ("broker-3/data/meta.properties", "node.id=3"),
            ("broker-01/incarnation", "1"),
            ("zk-1", "a file"),
        ]);
        assert_eq!(contents.nodes.keys().collect::<Vec<_>>(), [&Node::Broker(1), &Node::Broker(2)]);
        let summary =
            |id| (contents.nodes[&Node::Broker(id)].log_dirs, contents.nodes[&Node::Broker(id)].has_partitions);
        assert_eq!([summary(1), summary(2)], [(3, true), (1, false)]);
        assert_eq!(contents.foreign_nodes, [Node::Broker(3), Node::Member(1)]);
        assert_eq!(contents.other_entries, ["broker-01"]);
    }

    #[test]
    fn hidden_and_empty_files_do_not_make_a_directory_foreign() {
        let contents = read(&[(".DS_Store", "x"), ("serve.log", ""), ("lost+found/1", "x"), ("notes.txt", "x")]);
        assert_eq!(contents.other_entries, ["notes.txt"]);
    }
}
