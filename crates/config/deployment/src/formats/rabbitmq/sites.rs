//! Finds the places at which the values of JSON and YAML are changed.

use crate::edit::Operation;
use crate::rabbitmq::Dialect;
use crate::syntax::yaml::{Node, Value};
use crate::{EditKind, EditSite, Location};

/// The site that sets `path` below `owner` to a fragment, whether the path exists or not.
pub(super) fn set(dialect: Dialect, owner: &Node, path: &[&str], fragment: &str) -> EditSite {
    let (depth, location) = deepest(owner, path, |node| matches!(node.value, Value::Map(_)));
    let (kind, location) = match owner.path(&path[..depth]).and_then(|map| map.entry(path[depth])) {
        Some(entry) => (EditKind::Replace, entry.location.clone()),
        None => (EditKind::Add, location),
    };
    let entry = |key: &str, value: &str| match dialect {
        Dialect::Definitions => format!("\"{key}\": {value}"),
        Dialect::Resources => format!("{key}: {value}"),
    };
    let mut keys = path[depth..].iter().rev();
    let innermost = entry(keys.next().unwrap_or(&""), fragment);
    let template = keys.fold(innermost, |inner, key| entry(key, &format!("{{ {inner} }}")));
    let operation = (!is_shared(owner, path)).then(|| Operation::set(owner, path, fragment));
    EditSite::new(location, kind, template).edited_by(operation)
}

/// The site that removes `path` below `owner`, or with an empty path `owner` from its list.
pub(super) fn remove(owner: &Node, path: &[&str], template: impl Into<String>) -> EditSite {
    let operation = (!is_shared(owner, path)).then(|| Operation::remove(owner, path));
    EditSite::new(owner.location.clone(), EditKind::Instruction, template).edited_by(operation)
}

/// The site that adds the line `{name} = {value}` to the text at `path`.
pub(super) fn add_setting(owner: &Node, path: &[&str]) -> EditSite {
    const LINE: &str = "{name} = {value}";
    let is_literal = owner.path(path).filter(|text| text.is_literal);
    let site = match is_literal {
        Some(text) => EditSite::new(text.location.clone(), EditKind::Add, LINE),
        None => {
            let template = format!("add the line `{LINE}` to `{}`", path.join("."));
            EditSite::new(deepest(owner, path, |_| true).1, EditKind::Instruction, template)
        }
    };
    site.edited_by((!is_shared(owner, path)).then(|| Operation::append_line(owner, path, LINE)))
}

/// The number of parents on a path that exist and are accepted, and the line of the last.
fn deepest(owner: &Node, path: &[&str], accepts: fn(&Node) -> bool) -> (usize, Location) {
    let entry = |depth: usize| owner.path(&path[..depth - 1])?.entry(path[depth - 1]).filter(|it| accepts(&it.node));
    let found = (1..path.len()).rev().find_map(|depth| Some((depth, entry(depth)?.location.clone())));
    found.unwrap_or_else(|| (0, owner.location.clone()))
}

/// Whether a change on a path would also change the aliases of an anchor.
fn is_shared(owner: &Node, path: &[&str]) -> bool {
    let nodes = (0..=path.len()).map_while(|depth| owner.path(&path[..depth]));
    owner.is_alias || nodes.take_while(|node| !node.is_alias).any(|node| node.is_shared)
}
