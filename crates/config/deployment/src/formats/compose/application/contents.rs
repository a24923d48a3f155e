//! Gives each config or secret whose text is in the compose file a path, at which `new` writes it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use strings::fnv;

use crate::Files;
use crate::application::SECRETS_FOLDER;
use crate::application::{EntryKind, Machine};
use crate::formats::compose::mounts::Source;
use crate::formats::compose::service::Service;

/// The folder of these files, from the current one.
const FOLDER: &str = "scenarios/configs";

/// The machine as it will be once the files are written.
pub(super) struct WithContents<'a> {
    machine: &'a dyn Machine,
    pub files: BTreeMap<PathBuf, String>,
}

impl<'a> WithContents<'a> {
    /// Makes the mounts of such texts binds. A file's name has a hash of its text, so scenarios can share it. That of a secret has none.
    pub fn new(services: &mut [Service], machine: &'a dyn Machine) -> WithContents<'a> {
        let mut files = BTreeMap::new();
        for (target, mount) in services.iter_mut().flat_map(|service| &mut service.mounts.by_target) {
            if let Some(text) = mount.content.take() {
                let name = target.file_name().unwrap_or_default().display();
                let path = if mount.attribute == "secrets" {
                    Path::new(SECRETS_FOLDER).join(name.to_string())
                } else {
                    Path::new(FOLDER).join(format!("{name}-{:08x}", fnv::hash64(text.bytes()) as u32))
                };
                mount.source = Source::Bind(path.clone());
                files.insert(path, text);
            }
        }
        WithContents { machine, files }
    }
}

impl Files for WithContents<'_> {
    fn read(&self, path: &Path) -> Result<Option<String>, String> {
        if self.files.contains_key(path) { self.files.read(path) } else { self.machine.read(path) }
    }

    fn read_utf_8(&self, path: &Path) -> Result<Option<String>, String> {
        if self.files.contains_key(path) { self.files.read(path) } else { self.machine.read_utf_8(path) }
    }
}

impl Machine for WithContents<'_> {
    fn entry(&self, path: &Path) -> Option<EntryKind> {
        if self.files.contains_key(path) { Some(EntryKind::File) } else { self.machine.entry(path) }
    }

    fn list(&self, folder: &Path) -> Vec<String> {
        self.machine.list(folder)
    }

    fn has_program(&self, name: &str) -> bool {
        self.machine.has_program(name)
    }
}
