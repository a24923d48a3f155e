//! Gets the text of the files that a scenario names, from the caller.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use crate::{Problem, limits};

/// Reads and decodes a text file of at most so many bytes. An error is a sentence that names the file.
pub type ReadFile = fn(&Path, u64) -> Result<String, String>;

/// The source of a scenario's files. Each is read once, so that all seeds and variants have the same content.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    source: Option<(PathBuf, ReadFile)>,
    texts: Arc<Mutex<BTreeMap<String, Result<String, String>>>>,
}

impl PartialEq for Files {
    fn eq(&self, _: &Files) -> bool {
        true
    }
}

impl Files {
    pub(crate) fn new(folder: &Path, read: ReadFile) -> Files {
        Files { source: Some((folder.to_owned(), read)), texts: Arc::default() }
    }

    /// The content of the file with this name.
    pub(crate) fn text(&self, name: &str) -> Result<String, Problem> {
        let Some((folder, read)) = &self.source else {
            let help = "write the content into the scenario, as { text = \"...\" }; `odradek plan` does that";
            return Err(Problem::with_help(format!("cannot read {name}: this scenario was given without files"), help));
        };
        let mut texts = self.texts.lock().unwrap_or_else(PoisonError::into_inner);
        let text = texts.entry(name.to_owned()).or_insert_with(|| read(&folder.join(name), limits::INPUT_FILE_BYTES));
        text.clone().map_err(|reason| Problem::with_help(reason, "a path is relative to the scenario's folder"))
    }
}
