//! Gets the text of the files that a scenario names, from the caller.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use crate::document::{Item, Node};
use crate::report::Report;
use crate::table::{Spanned, Table};
use crate::{Problem, Size, limits};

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

    fn text(&self, name: &str) -> Result<String, Problem> {
        let Some((folder, read)) = &self.source else {
            let help = "write the content into the scenario, as { text = \"...\" }; `odradek plan` does that";
            return Err(Problem::with_help(format!("cannot read {name}: this scenario was given without files"), help));
        };
        let mut texts = self.texts.lock().unwrap_or_else(PoisonError::into_inner);
        let text = texts.entry(name.to_owned()).or_insert_with(|| read(&folder.join(name), limits::INPUT_FILE_BYTES));
        text.clone().map_err(|reason| Problem::with_help(reason, "a path is relative to the scenario's folder"))
    }
}

/// Reads `"PATH"`, `{ file = "PATH" }` or `{ text = "CONTENT" }`, and returns the content with `\n` as its line ending.
/// `read_more` reads the further keys of a table.
pub(crate) fn content(
    item: &Item,
    key: &str,
    report: &mut Report,
    read_more: impl FnOnce(&mut Table<'_>, &mut Report),
) -> Option<String> {
    let text = match &item.node {
        Node::Text(name) => report.files.text(name),
        Node::Table(_) => {
            let mut table = Table::open(item, format!("`{key}`"), report)?;
            let [file, text] = ["file", "text"].map(|key| table.optional::<Spanned<String>>(key, report));
            read_more(&mut table, report);
            table.finish(report);
            match (file, text) {
                (Some(name), None) => report.files.text(&name.value),
                (None, Some(text)) => Ok(text.value),
                _ => Err(Problem::new(format!("`{key}` needs either `file` or `text`"))),
            }
        }
        _ => Err(Problem::new(format!("`{key}` must be the path of a file, not {}", item.type_name()))),
    };
    let text = report.check(item.span, text)?.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    let too_large = || Problem::new(format!("`{key}` must have at most {}", Size(limits::INPUT_FILE_BYTES)));
    report.check(item.span, (text.len() as u64 <= limits::INPUT_FILE_BYTES).then_some(text).ok_or_else(too_large))
}
