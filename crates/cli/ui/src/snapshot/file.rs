//! Reads and writes snapshots in the format of the crate insta: a YAML header between two lines `---`, and the text.

use std::path::{Path, PathBuf};

use runner::error::CliError;
use runner::files::input::{TEXT_LIMIT, peek};
use runner::programs;

use super::{diff, guarantees, table};
use crate::output;

pub const SNAPSHOT: output::Kind = output::Kind("a snapshot", |file| read(file).is_some());

/// The value of `source` in the header. A project may keep the snapshots of other tools in the same folder.
const SOURCE: &str = "odradek test";

/// Returns the text of a snapshot, or `None` if the content is no snapshot of this program.
fn parse(content: &str) -> Option<String> {
    let mut lines = content.lines();
    lines.next().filter(|line| line.trim_end() == "---")?;
    let header_length = lines.clone().position(|line| line.trim_end() == "---")?;
    let mut sources = lines.clone().take(header_length).filter_map(|line| line.strip_prefix("source:"));
    sources.find(|source| source.trim().trim_matches(['"', '\'']) == SOURCE)?;
    Some(normalize(lines.skip(header_length + 1)))
}

/// Removes the white space at the end of each line and of the text, as editors do.
fn normalize<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    lines.map(str::trim_end).collect::<Vec<_>>().join("\n").trim_end().to_owned()
}

fn serialize(text: &str) -> String {
    format!("---\nsource: {SOURCE}\n---\n{text}\n")
}

/// Returns the text of the snapshot in a file, or `None` if there is none.
pub fn read(path: &Path) -> Option<String> {
    parse(&encoding::decode(&peek(path, TEXT_LIMIT)?).ok()?)
}

/// The text of a run beside the stored one.
pub struct Comparison {
    path: PathBuf,
    stored: Option<String>,
    current: String,
}

impl Comparison {
    /// Reads the snapshot at `path`, and passes its text to `render`, which returns that of the run. Fails if another file is there.
    pub fn of(path: &Path, render: impl FnOnce(&str) -> String) -> Result<Comparison, CliError> {
        let stored = read(path);
        if stored.is_none() && path.symlink_metadata().is_ok() {
            return Err(CliError::input(format!(
                "error: {} is not a readable snapshot of `odradek test`, so it stays\nhelp: move or delete it",
                programs::files::shorten(path)
            )));
        }
        let current = normalize(render(stored.as_deref().unwrap_or_default()).lines());
        Ok(Comparison { path: path.to_owned(), stored, current })
    }

    pub fn is_new(&self) -> bool {
        self.stored.is_none()
    }

    /// Whether the texts are equal, apart from what depends on timing, and from the cells that a quick table leaves out.
    pub fn matches(&self) -> bool {
        self.stored.as_ref().is_some_and(|stored| *stored == self.current || table::matches(stored, &self.current))
    }

    /// Whether the stored text is of a quick table, and the current one of a whole table.
    pub fn lacks_cells(&self) -> bool {
        self.stored.as_ref().is_some_and(|stored| table::lacks_cells(stored, &self.current))
    }

    /// Describes each guarantee that is weaker than the stored one.
    pub fn weaker_guarantees(&self) -> Vec<String> {
        self.stored.as_ref().map(|stored| guarantees::weaker(stored, &self.current)).unwrap_or_default()
    }

    /// See [`diff::lines`].
    pub fn diff(&self) -> Vec<String> {
        diff::lines(self.stored.as_deref().unwrap_or_default(), &self.current)
    }

    /// Writes the `.snap.new` if the texts differ, and otherwise removes an earlier one.
    pub fn update_pending(&self) -> Result<(), CliError> {
        if self.matches() { remove_pending(&self.path) } else { self.write(&pending(&self.path)) }
    }

    /// Makes the run's text the snapshot.
    pub fn accept(&self) -> Result<(), CliError> {
        self.write(&self.path)?;
        remove_pending(&self.path)
    }

    fn write(&self, path: &Path) -> Result<(), CliError> {
        output::check(path, SNAPSHOT)?;
        output::write(path, SNAPSHOT, serialize(&self.current))
    }
}

fn pending(snapshot: &Path) -> PathBuf {
    snapshot.with_extension("snap.new")
}

/// Removes the `.snap.new` of a snapshot, if this program wrote it.
pub fn remove_pending(snapshot: &Path) -> Result<(), CliError> {
    output::remove(&pending(snapshot), SNAPSHOT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_header_with_this_source_makes_a_snapshot() {
        assert_eq!(parse("---\nsource: \"odradek test\"\nsnapshot_kind: text\n---\na \n\n").as_deref(), Some("a"));
        for other in ["", "notes", "---\nsource: odradek test\n", "---\nsource: a.rs\n---\nsource: odradek test\n"] {
            assert_eq!(parse(other), None, "{other}");
        }
    }

    #[test]
    fn every_short_text_is_read_as_it_was_written_with_any_line_ending() {
        let parts = ["---", "\n", " ", "source: x", "é"];
        for number in 0..parts.len().pow(5) {
            let text: String = (0..5).map(|digit| parts[number / parts.len().pow(digit) % parts.len()]).collect();
            assert_eq!(parse(&text), None);
            let text = normalize(text.lines());
            for ending in ["\n", "\r\n"] {
                assert_eq!(parse(&serialize(&text).replace('\n', ending)).as_ref(), Some(&text));
            }
        }
    }
}
