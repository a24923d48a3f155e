//! Checks that a data directory fits the requested RabbitMQ cluster, and writes its manifest.

use std::path::Path;

use plan::System;
use serde::{Deserialize, Serialize};

use crate::queue::directory::{self, QueueManifest};
use crate::{Node, ServeError};

/// The folder of a broker's files, within its node's folder.
pub(crate) const DATA_DIR: &str = "rabbitmq";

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

impl QueueManifest for Manifest {
    const SYSTEM: System = System::RabbitMq;
    /// The first is 2, so that releases without RabbitMQ refuse the directory. 3 adds policies, users,
    /// permissions and the deletion of virtual hosts.
    const VERSION: u32 = 3;

    fn version(&self) -> u32 {
        self.version
    }

    fn find_difference(&self, stored: &Manifest, root: &Path, nodes: &[Node]) -> Option<String> {
        find_difference(root, stored.brokers, self.brokers, nodes)
    }
}

/// Checks that `nodes` of a cluster of `brokers` nodes may start on the directory `root`, and creates their folders.
pub(super) fn claim(root: &Path, brokers: u32, nodes: &[Node]) -> Result<(), ServeError> {
    directory::claim(root, &Manifest { version: Manifest::VERSION, kind: Kind::RabbitMq, brokers }, nodes)
}

fn has_data(root: &Path, node: Node) -> bool {
    root.join(node.to_string()).join(DATA_DIR).exists()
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
    use std::fs;

    use super::*;
    use crate::directory::NodeDirectory;
    use crate::directory::entries::list;
    use crate::directory::manifest::MANIFEST;
    use crate::queue::directory::directory_with;

    const NODES: [Node; 3] = [Node::Broker(1), Node::Broker(2), Node::Broker(3)];
    const STORED: &str = r#"{"version":3,"kind":"rabbitmq","brokers":3}"#;

    #[test]
    fn a_new_directory_gets_a_manifest_and_opens_again() {
        let root = directory_with(&[(".hidden", "x"), ("serve.log", "")]);
        for _ in 0..2 {
            claim(root.path(), 3, &NODES).unwrap();
            assert_eq!(fs::read_to_string(root.path().join(MANIFEST)).unwrap().trim(), STORED);
            fs::create_dir_all(root.path().join("broker-1").join(DATA_DIR)).unwrap();
        }
    }

    #[test]
    fn the_manifest_of_release_0_3_0_is_upgraded_unless_the_directory_is_in_use() {
        let old = r#"{"version":2,"kind":"rabbitmq","brokers":3}"#;
        let root = directory_with(&[(MANIFEST, old)]);
        let manifest = || fs::read_to_string(root.path().join(MANIFEST)).unwrap();
        let running = NodeDirectory::open(root.path(), NODES[0]).unwrap();
        assert!(matches!(claim(root.path(), 3, &NODES), Err(ServeError::Locked(_))));
        assert_eq!(manifest(), old);
        drop(running);
        claim(root.path(), 3, &NODES).unwrap();
        assert_eq!(manifest().trim(), STORED);
    }

    #[test]
    fn a_directory_that_does_not_fit_is_refused_and_gets_no_new_entry() {
        let data = ("broker-1/rabbitmq/wal", "x");
        let cases: [(&[(&str, &str)], &str); 9] = [
            (&[("notes.txt", "x")], "contains no cluster (it has `notes.txt`)"),
            (&[("broker-1/notes.txt", "x")], "contains no cluster (it has `broker-1`)"),
            (&[("broker-1/data/orders-0/0.log", "")], "contains a Kafka cluster"),
            (&[(MANIFEST, r#"{"version":1,"kind":"kraft","metadata_nodes":1,"brokers":3}"#)], "`--system kafka`"),
            (&[(MANIFEST, r#"{"version":4,"kind":"rabbitmq"}"#)], "format version 4"),
            (&[(MANIFEST, "{")], "is damaged"),
            (&[(MANIFEST, r#"{"version":2,"kind":"rabbitmq","brokers":5}"#)], "`--system rabbitmq --brokers 5`"),
            (&[data], "but no manifest"),
            (&[data, (MANIFEST, STORED)], "has the data of broker-1, but no folder broker-2"),
        ];
        for (files, expected) in cases {
            let root = directory_with(files);
            let before = list(root.path()).unwrap();
            let error = claim(root.path(), 3, &NODES).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
            assert_eq!(list(root.path()).unwrap(), before, "{expected}");
        }
    }

    #[test]
    fn a_single_node_starts_beside_the_others_unless_its_folder_is_locked() {
        let root = directory_with(&[("broker-1/rabbitmq/wal", "x"), (MANIFEST, STORED)]);
        let _running = NodeDirectory::open(root.path(), NODES[0]).unwrap();
        claim(root.path(), 3, &NODES[1..2]).unwrap();
        assert!(matches!(claim(root.path(), 3, &NODES[..1]), Err(ServeError::Locked(_))));
    }
}
