//! Checks that a data directory fits the requested RabbitMQ cluster, and writes its manifest.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use scenario::System;
use serde::{Deserialize, Serialize};

use crate::directory::entries::{is_ignored, list, not_empty, parse_node};
use crate::directory::manifest::{self, MANIFEST};
use crate::directory::{NodeDirectory, check_system};
use crate::{Node, ServeError};

/// The folder of a broker's files, within its node's folder.
pub(crate) const DATA_DIR: &str = "rabbitmq";
/// The newest format. Raise it when an older release would misread or damage the files of the nodes. The first is 2,
/// so that releases without RabbitMQ refuse the directory.
const VERSION: u32 = 2;

/// The cluster that a data directory belongs to.
#[derive(Serialize, Deserialize)]
struct Manifest {
    version: u32,
    kind: Kind,
    brokers: u32,
}

#[derive(Serialize, Deserialize)]
enum Kind {
    #[serde(rename = "rabbitmq")]
    RabbitMq,
}

/// The remedy for a manifest that is damaged or missing. The nodes' folders do not show the format's version.
const RESTORE_HELP: &str = "restore odradek-data.json, or choose another --data";

/// Checks that `nodes` of a cluster of `brokers` nodes may start on the directory `root`, and creates their folders.
pub(super) fn claim(root: &Path, brokers: u32, nodes: &[Node]) -> Result<(), ServeError> {
    check_system(root, System::RabbitMq)?;
    // In this order: a process that starts at the same time writes the manifest before it creates its node's folder.
    let entries = list(root)?;
    let stored = manifest::read(root, |bytes| manifest::parse::<Manifest>(bytes, VERSION, RESTORE_HELP))?;
    let problem = match &stored {
        Some(stored) => find_difference(root, stored.brokers, brokers, nodes),
        None => find_foreign_entry(root, &entries),
    };
    if let Some(problem) = problem {
        return Err(ServeError::Data { path: root.to_owned(), problem });
    }
    for node in nodes.iter().filter(|node| entries.contains(&node.to_string())) {
        NodeDirectory::open(root, *node)?;
    }
    if stored.is_none() {
        let path = root.join(MANIFEST);
        match manifest::write(root, &Manifest { version: VERSION, kind: Kind::RabbitMq, brokers }, false) {
            // Another process has just created the manifest.
            Err(error) if error.kind() == ErrorKind::AlreadyExists && path.is_file() => {
                return claim(root, brokers, nodes);
            }
            written => written.map_err(ServeError::file("write", &path))?,
        }
    }
    // All folders exist before a node writes data, so that a missing one was removed and not left out by a kill.
    let mut folders = nodes.iter().map(|node| root.join(node.to_string()));
    folders.try_for_each(|folder| fs::create_dir_all(&folder).map_err(ServeError::file("create", &folder)))
}

fn has_data(root: &Path, node: Node) -> bool {
    root.join(node.to_string()).join(DATA_DIR).exists()
}

/// Checks a directory without a manifest.
fn find_foreign_entry(root: &Path, entries: &[String]) -> Option<String> {
    if entries.iter().filter_map(|name| parse_node(name)).any(|node| has_data(root, node)) {
        return Some(format!("contains the folders of RabbitMQ nodes, but no manifest\nhelp: {RESTORE_HELP}"));
    }
    // A node's folder may be a volume that was mounted beforehand.
    let is_empty_node_folder = |name: &str| {
        let is_empty = |names: Vec<String>| names.iter().all(|name| name == "lost+found");
        parse_node(name).is_some() && list(&root.join(name)).is_ok_and(is_empty)
    };
    entries.iter().find(|name| !is_ignored(root, name) && !is_empty_node_folder(name)).map(|name| not_empty(name))
}

/// Checks a directory that holds a cluster of `stored` brokers. Every node is a member of the metadata store, and
/// empty members could form a majority that overwrites the others' logs.
fn find_difference(root: &Path, stored: u32, brokers: u32, nodes: &[Node]) -> Option<String> {
    if stored != brokers {
        return Some(format!(
            "was made with --brokers {stored}, and the members of the metadata store cannot change to {brokers}\n\
             help: open it with `--system rabbitmq --brokers {stored}`, or choose another --data"
        ));
    }
    let used = nodes.iter().find(|node| has_data(root, **node))?;
    let missing = nodes.iter().find(|node| !root.join(node.to_string()).is_dir())?;
    Some(format!(
        "has the data of {used}, but no folder {missing}, so confirmed messages could be lost\n\
         help: restore that folder, or choose another --data; to start {missing} with an empty disk, create the folder"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: [Node; 3] = [Node::Broker(1), Node::Broker(2), Node::Broker(3)];
    const STORED: &str = r#"{"version":2,"kind":"rabbitmq","brokers":3}"#;

    fn directory(files: &[(&str, &str)]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for (file, text) in files {
            let path = root.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        root
    }

    #[test]
    fn a_new_directory_gets_a_manifest_and_opens_again() {
        let root = directory(&[(".hidden", "x"), ("serve.log", "")]);
        for _ in 0..2 {
            claim(root.path(), 3, &NODES).unwrap();
            assert_eq!(fs::read_to_string(root.path().join(MANIFEST)).unwrap().trim(), STORED);
            fs::create_dir_all(root.path().join("broker-1").join(DATA_DIR)).unwrap();
        }
    }

    #[test]
    fn a_directory_that_does_not_fit_is_refused_and_gets_no_new_entry() {
        let data = ("broker-1/rabbitmq/wal", "x");
        let cases: [(&[(&str, &str)], &str); 9] = [
            (&[("notes.txt", "x")], "contains no cluster (it has `notes.txt`)"),
            (&[("broker-1/notes.txt", "x")], "contains no cluster (it has `broker-1`)"),
            (&[("broker-1/data/orders-0/0.log", "")], "contains a Kafka cluster"),
            (&[(MANIFEST, r#"{"version":1,"kind":"kraft","metadata_nodes":1,"brokers":3}"#)], "`--system kafka`"),
            (&[(MANIFEST, r#"{"version":3,"kind":"rabbitmq"}"#)], "format version 3"),
            (&[(MANIFEST, "{")], "is damaged"),
            (&[(MANIFEST, r#"{"version":2,"kind":"rabbitmq","brokers":5}"#)], "`--system rabbitmq --brokers 5`"),
            (&[data], "but no manifest"),
            (&[data, (MANIFEST, STORED)], "has the data of broker-1, but no folder broker-2"),
        ];
        for (files, expected) in cases {
            let root = directory(files);
            let before = list(root.path()).unwrap();
            let error = claim(root.path(), 3, &NODES).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
            assert_eq!(list(root.path()).unwrap(), before, "{expected}");
        }
    }

    #[test]
    fn a_single_node_starts_beside_the_others_unless_its_folder_is_locked() {
        let root = directory(&[("broker-1/rabbitmq/wal", "x"), (MANIFEST, STORED)]);
        let _running = NodeDirectory::open(root.path(), NODES[0]).unwrap();
        claim(root.path(), 3, &NODES[1..2]).unwrap();
        assert!(matches!(claim(root.path(), 3, &NODES[..1]), Err(ServeError::Locked(_))));
    }
}
