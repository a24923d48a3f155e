//! Writes a draft to a scenario's file, and builds the job that stores its snapshot.

use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use similar::{ChangeTag, TextDiff};
use toml_edit::DocumentMut;

use super::document::{self, Edit, KeyPath};
use super::{Draft, Origin, TEST_SEED};
use crate::run::Job;

/// The unchanged lines around each change that a preview has.
const CONTEXT_LINES: usize = 2;

/// The content that a file is about to get.
#[derive(Clone, Debug)]
pub(crate) struct FileChange {
    pub file: PathBuf,
    /// `None` for a new file.
    pub old: Option<String>,
    pub new: String,
}

impl FileChange {
    /// The changed lines with their neighbours. `None` stands for lines that are left out.
    pub fn lines(&self) -> Vec<Option<(ChangeTag, String)>> {
        let diff = TextDiff::from_lines(self.old.as_deref().unwrap_or_default(), &self.new);
        let mut lines = Vec::new();
        for group in diff.grouped_ops(CONTEXT_LINES) {
            lines.extend((!lines.is_empty()).then_some(None));
            let changes = group.iter().flat_map(|operation| diff.iter_changes(operation));
            lines.extend(changes.map(|change| Some((change.tag(), change.value().trim_end().to_owned()))));
        }
        lines
    }
}

impl Draft {
    /// The seed of the editor's runs, if the test will run another.
    pub fn untested_seed(&self) -> Option<u64> {
        Some(self.seed).filter(|seed| *seed != TEST_SEED && !self.document.contains_key("seed"))
    }

    /// The change that saving to `file` would make. Only the draft's own file may be replaced, and only as it was read.
    pub fn change_of(&self, file: &Path) -> Result<FileChange, String> {
        let shown = file.display();
        let name =
            file.file_stem().and_then(|stem| stem.to_str()).filter(|_| file.extension().is_some_and(|it| it == "toml"));
        let name = name.ok_or("Name a file that ends in .toml, such as scenarios/failover.toml.")?;
        let old = match fs::read_to_string(file) {
            Ok(text) => Some(text),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(format!("{shown}: {error}")),
        };
        let origin = self.origin.as_ref().filter(|origin| origin.file.canonicalize().ok() == file.canonicalize().ok());
        let mut document = self.document.clone();
        match (&old, origin) {
            (None, _) => self.adapt_to_new_file(&mut document, name),
            (Some(_), None) => {
                return Err(format!("{shown} exists, and is not this scenario's file. Choose another name."));
            }
            (Some(old), Some(origin)) if *old != origin.text => {
                return Err(format!("{shown} has changed since it was read. Choose another name, or run it again."));
            }
            (Some(_), Some(_)) => {}
        }
        super::resolve(&document, self.seed).map_err(|problems| problems.join("\n"))?;
        let mut new = document.to_string();
        if old.as_ref().is_some_and(|old| old.contains("\r\n")) {
            new = new.replace("\r\n", "\n").replace('\n', "\r\n");
        }
        Ok(FileChange { file: file.to_owned(), old, new })
    }

    fn adapt_to_new_file(&self, document: &mut DocumentMut, name: &str) {
        document::apply(document, Edit::Set(KeyPath::default().key("name"), name.into()));
        // The notes of another scenario tell the story of its own faults.
        if self.origin.is_none() {
            document.remove("note");
        }
    }

    /// Writes the file, which is the draft's own from then on. Returns the job that runs it as a test.
    pub fn save(&mut self, file: &Path) -> Result<Job, String> {
        let FileChange { file, old, new } = self.change_of(file)?;
        let write = || {
            file.parent().map_or(Ok(()), fs::create_dir_all)?;
            let mut options = fs::File::options();
            options.write(true).truncate(true).create_new(old.is_none()).open(&file)?.write_all(new.as_bytes())
        };
        write().map_err(|error| format!("{}: {error}", file.display()))?;
        let path = file.display().to_string();
        *self = Draft { origin: Some(Origin { file, text: new.clone() }), ..Draft::parse(&new, self.seed)? };
        let arguments = ["test", "--accept", "--json", "--", &path].map(str::to_owned).into();
        Ok(Job { title: path, arguments, ..Job::default() })
    }
}

#[cfg(test)]
mod tests {
    use plan::System;

    use super::*;

    #[test]
    fn only_a_new_file_or_the_unchanged_own_file_is_written() {
        let folder = tempfile::tempdir().unwrap();
        let (own, other) = (folder.path().join("scenarios/own.toml"), folder.path().join("other.toml"));
        let mut draft = Draft::new(System::Kafka);
        fs::write(&other, "# mine").unwrap();
        assert!(draft.save(&other).unwrap_err().contains("is not this scenario's file"));
        assert!(draft.save(&folder.path().join("own.txt")).unwrap_err().contains(".toml"));
        draft.save(&own).unwrap();
        let commented = format!("# Kept.\n{}", fs::read_to_string(&own).unwrap()).replace('\n', "\r\n");
        assert!(commented.contains("\"own\""), "{commented}");
        fs::write(&own, &commented).unwrap();
        assert!(draft.save(&own).unwrap_err().contains("has changed since it was read"));

        let mut draft = Draft::of_file(&own, TEST_SEED).unwrap();
        draft.set("cluster.brokers=4").unwrap();
        let changed = draft.change_of(&own).unwrap().lines().into_iter().flatten();
        assert_eq!(changed.filter(|(tag, _)| *tag != ChangeTag::Equal).count(), 2);
        draft.save(&own).unwrap();
        assert_eq!(fs::read_to_string(&own).unwrap(), commented.replace("brokers = 3", "brokers = 4"));
        assert_eq!(fs::read_to_string(&other).unwrap(), "# mine");
    }
}
