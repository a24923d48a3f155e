//! The files of a deployment, with the edits that have been applied to them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::edit::file;
use crate::{Deployment, Edit, Files, Input, Message, Options};

/// The arguments of [`read`](crate::read). Edits change a copy in memory, and never a file.
#[derive(Clone)]
pub struct Sources<'a> {
    inputs: &'a [Input],
    files: &'a dyn Files,
    options: &'a Options,
    /// The files by their [`normalized`] paths.
    edited: BTreeMap<PathBuf, EditedFile>,
}

/// A file whose text edits have changed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EditedFile {
    /// The path, as in [`Location::file`](crate::Location::file).
    pub path: PathBuf,
    /// The text as it was read; see [`Input::text`].
    pub before: String,
    /// The text after the edits.
    pub after: String,
}

impl<'a> Sources<'a> {
    /// The files without edits.
    pub fn new(inputs: &'a [Input], files: &'a dyn Files, options: &'a Options) -> Sources<'a> {
        Sources { inputs, files, options, edited: BTreeMap::new() }
    }

    /// Reads the cluster that the edited files describe.
    ///
    /// # Errors
    /// As [`read`](crate::read).
    pub fn read(&self) -> Result<Deployment, Message> {
        let edited = |input: &Input| match self.edited.get(&normalized(&input.path)) {
            Some(file) => Input { path: input.path.clone(), text: file.after.clone(), ..*input },
            None => input.clone(),
        };
        crate::read(&self.inputs.iter().map(edited).collect::<Vec<_>>(), self, self.options)
    }

    /// Applies edits that come from the result of [`Sources::read`], all or none.
    ///
    /// # Errors
    /// If a person has to make an edit, or it cannot be applied.
    pub fn apply(&self, edits: &[Edit]) -> Result<Sources<'a>, Message> {
        let mut by_file: BTreeMap<PathBuf, Vec<_>> = BTreeMap::new();
        for edit in edits {
            if edit.operations.is_empty() {
                return Err(Message::new(edit.location.clone(), "this edit has to be made by hand"));
            }
            for operation in &edit.operations.0 {
                by_file.entry(normalized(Path::new(&*operation.file))).or_default().push((&edit.location, operation));
            }
        }
        let mut sources = self.clone();
        for (key, operations) in by_file {
            let (location, first) = operations[0];
            let edited = sources.edited.remove(&key).or_else(|| self.unedited(Path::new(&*first.file)));
            let mut edited = edited.ok_or_else(|| file::refused(location, "the text is not a file of its own"))?;
            edited.after = file::apply(&edited.after, &operations)?;
            if edited.after != edited.before {
                sources.edited.insert(key, edited);
            }
        }
        Ok(sources)
    }

    fn unedited(&self, path: &Path) -> Option<EditedFile> {
        let key = normalized(path);
        let (path, text) = match self.inputs.iter().find(|input| normalized(&input.path) == key) {
            Some(input) => (input.path.clone(), input.text.clone()),
            None => (path.to_owned(), self.files.read(path).ok()??),
        };
        Some(EditedFile { path, before: text.clone(), after: text })
    }

    /// The files that edits have changed, in the order of their paths.
    pub fn edited_files(&self) -> impl Iterator<Item = &EditedFile> {
        self.edited.values()
    }
}

impl Files for Sources<'_> {
    fn read(&self, path: &Path) -> Result<Option<String>, String> {
        self.edited.get(&normalized(path)).map_or_else(|| self.files.read(path), |file| Ok(Some(file.after.clone())))
    }

    fn read_utf_8(&self, path: &Path) -> Result<Option<String>, String> {
        if self.edited.contains_key(&normalized(path)) { Files::read(self, path) } else { self.files.read_utf_8(path) }
    }
}

/// One spelling for `.env`, `./.env` and `kafka/../.env`. As in a [`Location`](crate::Location), it is valid Unicode.
fn normalized(path: &Path) -> PathBuf {
    crate::paths::clean(Path::new(&*path.to_string_lossy()))
}
