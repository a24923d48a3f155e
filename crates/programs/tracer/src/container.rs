//! Defines the values with which a caller describes a container: the attributes of its image's files, and its process.

use std::collections::BTreeMap;
use std::fs::FileType;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The mode and the owner that a container sees for a file. The real file belongs to the real user, who may do anything with it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Attributes {
    /// The permissions, with the bits for setuid, setgid and sticky.
    pub mode: u32,
    /// The ids of the user and of the group.
    pub owner: [u32; 2],
}

impl Attributes {
    /// Keeps only the permissions of `mode`.
    pub fn new(mode: u32, owner: [u32; 2]) -> Attributes {
        Attributes { mode: mode & 0o7777, owner }
    }

    /// The attributes of a file that an [`AttributeTable`] does not list.
    pub fn usual(file_type: FileType) -> Attributes {
        match (file_type.is_dir(), file_type.is_symlink()) {
            (true, _) => Attributes::new(0o755, [0; 2]),
            (_, true) => Attributes::new(0o777, [0; 2]),
            _ => Attributes::new(0o644, [0; 2]),
        }
    }
}

/// The attributes of an image's files that differ from the [usual](Attributes::usual) ones, by their absolute paths in the image.
pub type AttributeTable = BTreeMap<String, Attributes>;

/// The settings of a program that runs in a container.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ContainerProcess {
    /// The ids of the user and of the group.
    pub ids: [u32; 2],
    /// The supplementary groups.
    pub groups: Vec<u32>,
    /// The current directory, as a path in the container.
    pub directory: PathBuf,
    /// The signal that [`Input::Terminate`](crate::Input::Terminate) sends.
    pub stop_signal: i32,
    /// Whether the process has the id 1, so that it adopts orphans and ignores the signals for which it has no handler.
    pub is_init: bool,
}

impl Default for ContainerProcess {
    fn default() -> ContainerProcess {
        const SIGTERM: i32 = 15;
        ContainerProcess { ids: [0; 2], groups: vec![0], directory: "/".into(), stop_signal: SIGTERM, is_init: true }
    }
}
