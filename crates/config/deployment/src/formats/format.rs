//! The interface of a format, and the file that it gets.

use std::cell::OnceCell;

use crate::reader::Reader;
use crate::syntax::template;
use crate::syntax::yaml::{self, Node};
use crate::{Input, Message};

/// A format of files.
pub(crate) struct Format {
    /// The name in [`FileSummary::format`](crate::FileSummary::format).
    pub name: &'static str,
    /// Whether a file has this format, even if it has errors.
    pub recognises: fn(&File<'_>) -> bool,
    /// Reads all inputs of this format, in the order in which the user gave them.
    pub read: fn(&[File<'_>], &mut Reader<'_>) -> Result<(), Message>,
}

/// An input, which is parsed as YAML at most once.
pub(crate) struct File<'a> {
    pub input: &'a Input,
    yaml: OnceCell<Result<Vec<Node>, Message>>,
}

impl<'a> File<'a> {
    pub fn new(input: &'a Input) -> File<'a> {
        File { input, yaml: OnceCell::new() }
    }

    /// The file's documents, as YAML or JSON.
    pub fn yaml(&self) -> Result<&[Node], Message> {
        let parse = || yaml::parse(self.input).map_err(|error| template::find(self.input).unwrap_or(error));
        self.yaml.get_or_init(parse).as_deref().map_err(Clone::clone)
    }
}
