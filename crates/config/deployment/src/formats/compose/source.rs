//! Loads the files that a compose file refers to.

use std::path::{Path, PathBuf};
use std::rc::Rc;

use crate::reader::Reader;
use crate::{FileSummary, Input, Location, Message};

/// The format of a file that the broker reads, and not compose.
pub(super) const PROPERTIES: &str = "properties";

/// Loads a file that the line `reference` names, and lists it as `format`; `None` if the file does not exist.
pub(super) fn load(
    path: &Path,
    format: &'static str,
    reference: &Location,
    reader: &mut Reader<'_>,
) -> Result<Option<Rc<Input>>, Message> {
    let shown = path.display().to_string();
    let unreadable = |reason| Message::new(reference.clone(), format!("cannot read {shown}: {reason}"));
    let text = if format == PROPERTIES { reader.files.read(path) } else { reader.files.read_utf_8(path) };
    let Some(text) = text.map_err(unreadable)? else { return Ok(None) };
    if reader.summaries.iter().all(|summary| summary.path != shown) {
        reader.summaries.push(FileSummary { path: shown, format });
    }
    Ok(Some(Rc::new(Input { path: path.to_owned(), text, is_from_folder: false })))
}

/// As [`load`], for a file without which the cluster is not known.
pub(super) fn require(
    path: &Path,
    format: &'static str,
    reference: &Location,
    reader: &mut Reader<'_>,
) -> Result<Rc<Input>, Message> {
    load(path, format, reference, reader)?.ok_or_else(|| {
        Message::new(reference.clone(), format!("the file {} does not exist", path.display()))
            .help("assess the compose file in its own folder, with the files that it refers to")
    })
}

/// The folder of a file.
pub(super) fn folder(file: &Path) -> PathBuf {
    file.parent().unwrap_or(Path::new("")).to_owned()
}
