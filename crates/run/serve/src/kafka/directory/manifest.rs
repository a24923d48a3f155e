//! The manifest of a Kafka data directory: the format version, the kind of cluster, and the node counts.

use std::fmt;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::directory::manifest;
use crate::{Layout, ServeError};

/// The newest format. Raise it when an older release would misread or damage the files of the nodes.
const VERSION: u32 = 1;

/// The system that stores a cluster's metadata.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum MetadataMode {
    ZooKeeper,
    KRaft,
}

impl MetadataMode {
    /// The option that sets the number of metadata nodes.
    pub(super) fn option(self) -> &'static str {
        match self {
            MetadataMode::ZooKeeper => "--zookeepers",
            MetadataMode::KRaft => "--controllers",
        }
    }

    /// The name of a metadata node without its number.
    pub(super) fn node_prefix(self) -> &'static str {
        match self {
            MetadataMode::ZooKeeper => "zk",
            MetadataMode::KRaft => "controller",
        }
    }
}

impl fmt::Display for MetadataMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            MetadataMode::ZooKeeper => "ZooKeeper",
            MetadataMode::KRaft => "KRaft",
        })
    }
}

/// The cluster that a data directory belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Manifest {
    version: u32,
    pub kind: MetadataMode,
    /// The number of ZooKeeper nodes or KRaft controllers.
    pub metadata_nodes: u32,
    pub brokers: u32,
}

impl Manifest {
    pub(super) fn new(kind: MetadataMode, metadata_nodes: u32, brokers: u32) -> Manifest {
        Manifest { version: VERSION, kind, metadata_nodes, brokers }
    }

    /// The manifest of a cluster with this layout.
    pub(super) fn of(layout: &Layout) -> Manifest {
        match layout.controllers().len() {
            0 => Manifest::new(MetadataMode::ZooKeeper, layout.members().len() as u32, layout.brokers()),
            controllers => Manifest::new(MetadataMode::KRaft, controllers as u32, layout.brokers()),
        }
    }

    /// Reads the manifest of the data directory `root`. Returns `None` if there is no such file.
    pub(super) fn read(root: &Path) -> Result<Option<Manifest>, ServeError> {
        manifest::read(root, Manifest::parse)
    }

    fn parse(bytes: &[u8]) -> Result<Manifest, String> {
        manifest::parse(bytes, VERSION, "remove this file; the cluster is then recognised by its nodes' folders")
    }

    /// Writes the manifest. Without `replace`, fails with `AlreadyExists` if there is one.
    pub(super) fn write(&self, root: &Path, replace: bool) -> io::Result<()> {
        manifest::write(root, self, replace)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::directory::manifest::MANIFEST;

    const STORED: &str = r#"{"version":1,"kind":"kraft","metadata_nodes":3,"brokers":2}"#;

    #[test]
    fn a_manifest_is_replaced_only_on_request() {
        let root = tempfile::tempdir().unwrap();
        let (first, second) = (Manifest::new(MetadataMode::KRaft, 3, 2), Manifest::new(MetadataMode::ZooKeeper, 1, 1));
        first.write(root.path(), false).unwrap();
        assert_eq!(second.write(root.path(), false).unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(fs::read_to_string(root.path().join(MANIFEST)).unwrap().trim(), STORED);
        second.write(root.path(), true).unwrap();
        assert_eq!(Manifest::read(root.path()).unwrap(), Some(second));
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1, "no temporary file is left");
    }

    #[test]
    fn a_newer_or_truncated_manifest_is_refused() {
        let newer = Manifest::parse(br#"{"version":2,"kind":"other"}"#).unwrap_err();
        assert!(newer.contains("format version 2"), "{newer}");
        for length in 0..STORED.len() {
            assert!(Manifest::parse(&STORED.as_bytes()[..length]).unwrap_err().starts_with("is damaged"));
        }
    }
}
