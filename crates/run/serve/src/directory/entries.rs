//! Lists a data directory without changing it.

use std::fs;
use std::path::Path;

use super::manifest::MANIFEST;
use crate::{Node, ServeError};

/// The names in a folder, sorted.
pub(crate) fn list(folder: &Path) -> Result<Vec<String>, ServeError> {
    let name = |entry: fs::DirEntry| entry.file_name().to_string_lossy().into_owned();
    let names = fs::read_dir(folder).and_then(|entries| entries.map(|entry| entry.map(name)).collect());
    let mut names: Vec<String> = names.map_err(ServeError::file("read", folder))?;
    names.sort();
    Ok(names)
}

/// The node with exactly this name.
pub(crate) fn parse_node(name: &str) -> Option<Node> {
    let id: u8 = name.rsplit_once('-')?.1.parse().ok().filter(|id| *id > 0)?;
    let nodes = [Node::Member(id.into()), Node::Controller(id.into()), Node::Broker(id.into())];
    nodes.into_iter().find(|node| node.name().as_str() == name)
}

/// Whether an entry may be in a directory that counts as empty.
pub(crate) fn is_ignored(root: &Path, name: &str) -> bool {
    // A shell creates the file of `serve --data DIR 2>DIR/log` before the program starts.
    let is_empty_file = || root.join(name).metadata().is_ok_and(|file| file.is_file() && file.len() == 0);
    name.starts_with('.') || name == MANIFEST || name == "lost+found" || is_empty_file()
}

/// The message, after the directory's path, for a directory that has the entry `name` and no cluster.
pub(crate) fn not_empty(name: &str) -> String {
    let name = name.escape_debug();
    format!("is not empty and contains no cluster (it has `{name}`)\nhelp: give --data a new or empty folder")
}
