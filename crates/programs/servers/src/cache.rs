//! Keeps the initial data of servers in the user's cache folder.
//!
//! An entry is a folder `KEY-HASH`. The key covers all that is known before `init` runs, and the hash the files that it
//! read. An entry is built in a [`Root`] and renamed, so no other process sees a part of one.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use processes::{Root, hash};

use crate::inputs::Inputs;

/// The file of an entry with its [`Inputs`]. Its modification time is that of the entry's last use.
const INPUTS: &str = "odradek-inputs.json";
/// The folder of an entry with the server's data.
const DATA: &str = "data";
/// The number of entries that are kept however long they are unused.
const KEPT_ENTRIES: usize = 16;
/// The time after its last use for which a run may still need an entry.
const MIN_IDLE: Duration = Duration::from_secs(3600);

/// The data with which a server begins each run.
#[derive(Clone)]
pub struct InitialData {
    /// The folder with the server's first data.
    pub data: PathBuf,
    /// The user's paths that `init` used, as [`Inputs::own`] returns them.
    pub inputs: Vec<(String, Option<String>)>,
    /// The temporary folder with the data, if the cache could not take it.
    _root: Option<Arc<Root>>,
}

/// The folder that holds the initial data.
pub struct Cache {
    /// `None` if the user has no cache folder.
    folder: Option<PathBuf>,
}

impl Cache {
    /// The cache in the current user's cache folder.
    pub fn of_user() -> Cache {
        Cache { folder: processes::cache_folder().map(|base| base.join("servers")) }
    }

    /// Returns the initial data for this key whose inputs in `dir` and elsewhere are unchanged. If there is none, `build`
    /// creates the folder that it is given.
    ///
    /// # Errors
    /// Those of `build`, and if there is no writable folder.
    pub fn get_or_build<E: From<String>>(
        &self,
        key: &str,
        dir: &Path,
        build: impl FnOnce(&Path) -> Result<Inputs, E>,
    ) -> Result<InitialData, E> {
        let key = hash(key.as_bytes());
        let initial = |entry: &Path, inputs: &Inputs, root| InitialData {
            data: entry.join(DATA),
            inputs: inputs.own(),
            _root: root,
        };
        if let Some((entry, inputs)) = self.find(&key, dir) {
            // The cache may be read-only.
            let _ = File::open(entry.join(INPUTS)).and_then(|file| file.set_modified(SystemTime::now()));
            return Ok(initial(&entry, &inputs, None));
        }
        let failed = |error: io::Error| {
            format!("cannot store its data: {error}\nhelp: set XDG_CACHE_HOME to a writable folder with free space")
        };
        let writable = |folder: &PathBuf| fs::create_dir_all(folder).and_then(|()| Root::create(folder)).ok();
        let in_cache = self.folder.as_ref().and_then(writable);
        let folder = self.folder.as_ref().filter(|_| in_cache.is_some());
        let root = in_cache.map_or_else(|| Root::create(&std::env::temp_dir()), Ok).map_err(failed)?;
        let built = root.path().join("entry");
        fs::create_dir(&built).map_err(failed)?;
        let inputs = build(&built.join(DATA))?;
        let json = serde_json::to_vec(&inputs).expect("the paths are UTF-8");
        fs::write(built.join(INPUTS), &json).map_err(failed)?;
        if let Some(folder) = folder.filter(|_| inputs.are_current(dir)) {
            let entry = folder.join(format!("{key}-{}", hash(&json)));
            // The rename fails if another process has stored the same entry meanwhile.
            if fs::rename(&built, &entry).is_ok() {
                self.evict(&root);
                return Ok(initial(&entry, &inputs, None));
            }
        }
        Ok(initial(&built, &inputs, Some(Arc::new(root))))
    }

    /// The entries with the times of their last use, the latest first.
    fn entries(&self) -> Vec<(SystemTime, PathBuf)> {
        let folders = self.folder.iter().flat_map(fs::read_dir).flatten().flatten().map(|entry| entry.path());
        let with_time = |entry: PathBuf| Some((entry.join(INPUTS).metadata().ok()?.modified().ok()?, entry));
        let mut entries: Vec<_> = folders.filter_map(with_time).collect();
        sorted::sort(&mut entries);
        entries.reverse();
        entries
    }

    fn find(&self, key: &str, dir: &Path) -> Option<(PathBuf, Inputs)> {
        self.entries().into_iter().find_map(|(_, entry)| {
            entry.file_name()?.to_str()?.strip_prefix(key)?;
            let inputs: Inputs = serde_json::from_slice(&fs::read(entry.join(INPUTS)).ok()?).ok()?;
            (entry.join(DATA).is_dir() && inputs.are_current(dir)).then_some((entry, inputs))
        })
    }

    /// Moves the oldest entries into `root`, with which they are removed.
    fn evict(&self, root: &Root) {
        for (index, (used, entry)) in self.entries().into_iter().enumerate().skip(KEPT_ENTRIES) {
            if used.elapsed().is_ok_and(|idle| idle > MIN_IDLE) {
                // Another process may have evicted it.
                let _ = fs::rename(entry, root.path().join(index.to_string()));
            }
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::cell::Cell;

    use processes::{Input, path_state};

    use super::*;

    #[test]
    fn initial_data_is_built_again_only_if_its_key_or_a_file_that_it_read_changes() {
        let root = Root::create(&std::env::temp_dir()).unwrap();
        let (dir, builds) = (root.path().join("dir"), Cell::new(0));
        fs::create_dir_all(dir.join("migrations")).unwrap();
        let cache = Cache { folder: Some(root.path().join("cache")) };
        let get = |key: &str| {
            let build = |data: &Path| {
                builds.set(builds.get() + 1);
                fs::create_dir(data).unwrap();
                let names = [if dir.join("schema").exists() { "schema" } else { "schema?" }, "migrations/"];
                let used = names.map(|name| Input { name: name.into(), state: path_state(&dir, name), is_own: true });
                Ok::<_, String>(Inputs::record(&dir, used.into(), SystemTime::now()))
            };
            assert!(cache.get_or_build(key, &dir, build).unwrap().data.is_dir());
            builds.get()
        };
        let write_and_get = |name: &str, text: &str| {
            fs::write(dir.join(name), text).unwrap();
            get("a")
        };
        assert_eq!([get("a"), get("a"), get("b")], [1, 1, 2]);
        let changes = [("schema", "1"), ("schema", "2"), ("schema", "1"), ("other", ""), ("migrations/2", "")];
        assert_eq!(changes.map(|(name, text)| write_and_get(name, text)), [3, 4, 4, 4, 5]);
        assert!(cache.get_or_build("c", &dir, |_| Err("failed".to_owned())).is_err());
        assert_eq!(fs::read_dir(root.path().join("cache")).unwrap().count(), 5);
    }
}
