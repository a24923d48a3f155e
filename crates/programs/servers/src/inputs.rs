//! Records the state of the paths that the creation of initial data has used, so that a change to one is noticed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::SystemTime;

use processes::{Input, hash, path_state};
use serde::{Deserialize, Serialize};

/// The size up to which a file of the user's is compared by its content, in bytes. Any other is compared by its time.
const MAX_HASHED_BYTES: u64 = 16 << 20;
/// The state of a file that changed while it may have been read. No later state equals it.
const CHANGED: &str = "changed";

/// The states of paths, by the name of each [`Input`].
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Inputs {
    /// The files that were read.
    files: BTreeMap<String, String>,
    /// The paths that were looked up or listed.
    paths: BTreeMap<String, String>,
    /// The names that belong to the user's project.
    own: BTreeSet<String>,
}

impl Inputs {
    /// Records the paths that have been used since `started`.
    pub fn record(dir: &Path, used: Vec<Input>, started: SystemTime) -> Inputs {
        let own = used.iter().filter(|input| input.is_own).map(|input| input.name.clone()).collect();
        let mut inputs = Inputs { own, ..Inputs::default() };
        for Input { name, state, .. } in used {
            if let Some(state) = state {
                inputs.paths.insert(name, state);
                continue;
            }
            let path = dir.join(&name);
            let modified = path.metadata().and_then(|metadata| metadata.modified());
            let is_unchanged = modified.is_ok_and(|time| !(started..=SystemTime::now()).contains(&time));
            let state = if is_unchanged { file_state(&path, inputs.own.contains(&name)) } else { CHANGED.to_owned() };
            inputs.files.insert(name, state);
        }
        inputs
    }

    /// Whether each path still has its recorded state.
    pub fn are_current(&self, dir: &Path) -> bool {
        self.files.iter().all(|(name, state)| file_state(&dir.join(name), self.own.contains(name)) == *state)
            && self.paths.iter().all(|(name, state)| path_state(dir, name).as_ref() == Some(state))
    }

    /// The name and the state of each [`Input`] in the user's project.
    pub fn own(&self) -> Vec<(String, Option<String>)> {
        self.own.iter().map(|name| (name.clone(), self.paths.get(name).cloned())).collect()
    }
}

/// A text that changes with the content of a file.
pub fn file_state(path: &Path, is_own: bool) -> String {
    let Ok(metadata) = path.metadata() else { return "missing".into() };
    if metadata.is_file() && metadata.len() <= MAX_HASHED_BYTES && is_own {
        return fs::read(path).map_or_else(|error| error.to_string(), |content| hash(&content));
    }
    format!("{} bytes, {:?}", metadata.len(), metadata.modified().ok())
}
