//! The manifest of an ActiveMQ data directory. Only the store has data, so the number of brokers may change.

use std::path::Path;

use plan::System;
use serde::{Deserialize, Serialize};

use crate::directory::INCARNATION;
use crate::queue::directory::{self, QueueManifest};
use crate::{Node, ServeError};

#[derive(Serialize, Deserialize)]
struct Manifest {
    version: u32,
    kind: Kind,
}

#[derive(Serialize, Deserialize)]
enum Kind {
    #[serde(rename = "activemq")]
    ActiveMq,
}

impl QueueManifest for Manifest {
    const SYSTEM: System = System::ActiveMq;
    /// The first is 3, so that releases without ActiveMQ refuse the directory. 4 adds OpenWire's messages.
    const VERSION: u32 = 4;

    fn version(&self) -> u32 {
        self.version
    }

    fn find_difference(&self, _: &Manifest, root: &Path, nodes: &[Node]) -> Option<String> {
        let (folder, store) = (|node: Node| root.join(node.to_string()), Node::Store);
        let has_run = nodes.iter().any(|node| folder(*node).join(INCARNATION).exists());
        (has_run && !folder(store).is_dir()).then(|| {
            format!(
                "has no folder {store}, which held all persistent messages\n\
                 help: restore that folder, or choose another --data; to start with an empty store, create the folder"
            )
        })
    }
}

/// Checks that `nodes` may start on the directory `root`, and creates their folders.
pub(super) fn claim(root: &Path, nodes: &[Node]) -> Result<(), ServeError> {
    directory::claim(root, &Manifest { version: Manifest::VERSION, kind: Kind::ActiveMq }, nodes)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::directory::NodeDirectory;
    use crate::directory::entries::list;
    use crate::directory::manifest::MANIFEST;
    use crate::queue::directory::directory_with;

    const NODES: [Node; 3] = [Node::Store, Node::Broker(1), Node::Broker(2)];
    const STORED: &str = r#"{"version":4,"kind":"activemq"}"#;

    #[test]
    fn a_new_directory_gets_a_manifest_and_opens_with_any_number_of_brokers() {
        let root = directory_with(&[("store-1/lost+found/1", "x")]);
        for count in [2, 3, 2] {
            claim(root.path(), &NODES[..count]).unwrap();
            assert_eq!(fs::read_to_string(root.path().join(MANIFEST)).unwrap().trim(), STORED);
        }
        let _running = NodeDirectory::open(root.path(), Node::Store).unwrap();
        assert!(matches!(claim(root.path(), &NODES), Err(ServeError::Locked(_))));
    }

    #[test]
    fn the_manifest_of_release_0_3_0_is_upgraded_unless_the_directory_is_in_use() {
        let old = r#"{"version":3,"kind":"activemq"}"#;
        let root = directory_with(&[(MANIFEST, old)]);
        let manifest = || fs::read_to_string(root.path().join(MANIFEST)).unwrap();
        let running = NodeDirectory::open(root.path(), NODES[0]).unwrap();
        assert!(matches!(claim(root.path(), &NODES), Err(ServeError::Locked(_))));
        assert_eq!(manifest(), old);
        drop(running);
        claim(root.path(), &NODES).unwrap();
        assert_eq!(manifest().trim(), STORED);
    }

    #[test]
    fn a_directory_that_does_not_fit_is_refused_and_gets_no_new_entry() {
        let cases: [(&[(&str, &str)], &str); 7] = [
            (&[("kahadb/db-1.log", "x")], "contains no cluster (it has `kahadb`)"),
            (&[("store-1/notes.txt", "x")], "contains no cluster (it has `store-1`)"),
            (&[("broker-1/rabbitmq/wal", "x")], "contains a RabbitMQ cluster, and these options start an ActiveMQ"),
            (&[(MANIFEST, r#"{"version":5,"kind":"activemq"}"#)], "format version 5"),
            (&[(MANIFEST, "{")], "is damaged"),
            (&[("store-1/kahadb/db-1.log", "x")], "ActiveMQ nodes, but no manifest"),
            (&[("broker-1/incarnation", "1"), (MANIFEST, STORED)], "has no folder store-1"),
        ];
        for (files, expected) in cases {
            let root = directory_with(files);
            let before = list(root.path()).unwrap();
            let error = claim(root.path(), &NODES).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
            assert_eq!(list(root.path()).unwrap(), before, "{expected}");
        }
    }
}
