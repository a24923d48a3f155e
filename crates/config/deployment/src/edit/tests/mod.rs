//! Tests of the operations, which are not public.

mod random;
mod texts;

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::Operation;
use crate::read::Sources;
use crate::syntax::yaml::{self, Node};
use crate::{Edit, EditKind, EditSite, Input, Message, Options};

fn input(text: &str) -> Input {
    Input { path: "a.yaml".into(), text: text.into(), is_from_folder: false }
}

/// The edit that gives the setting `a.b` the value `1,2`.
fn edit(operations: impl IntoIterator<Item = Operation>) -> Edit {
    EditSite::new(input("").at(1), EditKind::Add, "").edited_by(operations).edit("a.b", "1,2")
}

fn apply(text: &str, operations: impl IntoIterator<Item = Operation>) -> Result<String, Message> {
    let (inputs, files, options) = ([input(text)], BTreeMap::<PathBuf, String>::new(), Options::default());
    let sources = Sources::new(&inputs, &files, &options).apply(&[edit(operations)])?;
    Ok(sources.edited_files().next().map_or(text, |file| &file.after).to_owned())
}

fn last_document(text: &str) -> Node {
    yaml::parse(&input(text)).unwrap_or_else(|error| panic!("{error}\n{text}")).pop().unwrap()
}
