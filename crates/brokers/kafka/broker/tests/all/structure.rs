//! Tests of the crate's structure: no modules import each other in a cycle, and no part imports the whole broker.

#![allow(clippy::disallowed_methods, reason = "the tests read the sources")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Reads every file below `directory`, keyed by module path, such as `partitions::table`. Skips `mod.rs`, `lib.rs` and
/// `tests.rs`.
fn read_modules(directory: &Path, path: &str, found: &mut BTreeMap<String, String>) {
    for entry in std::fs::read_dir(directory).expect("the source folder is readable") {
        let entry = entry.expect("a readable folder").path();
        let stem = entry.file_stem().and_then(|stem| stem.to_str()).expect("a UTF-8 file name").to_owned();
        let name = if path.is_empty() { stem.clone() } else { format!("{path}::{stem}") };
        if entry.is_dir() {
            read_modules(&entry, &name, found);
        } else if !matches!(stem.as_str(), "mod" | "lib" | "tests") {
            found.insert(name, std::fs::read_to_string(&entry).expect("a UTF-8 source file"));
        }
    }
}

/// Expands a `use` tree such as `super::{a, b::{C, D as E}}` into its paths.
fn expand(tree: &str) -> Vec<String> {
    const DELIMITERS: [char; 3] = ['{', '}', ','];
    let (mut prefixes, mut paths) = (Vec::new(), Vec::new());
    for piece in tree.split_inclusive(DELIMITERS) {
        let name = piece.trim_end_matches(DELIMITERS).split_whitespace().next().unwrap_or("");
        if piece.ends_with('{') {
            prefixes.push(name);
        } else if !name.is_empty() {
            paths.push(prefixes.concat() + name);
        }
        if piece.ends_with('}') {
            prefixes.pop();
        }
    }
    paths
}

/// The innermost module of `all` on a path that `module` imports. Re-exports are not followed.
fn resolve(module: &str, path: &str, all: &BTreeMap<String, String>) -> Option<String> {
    let mut absolute: Vec<&str> = module.split("::").collect();
    for segment in path.split("::") {
        match segment {
            "crate" => absolute.clear(),
            "super" => absolute.truncate(absolute.len().saturating_sub(1)),
            "self" => {}
            name => absolute.push(name),
        }
    }
    (1..=absolute.len()).rev().map(|length| absolute[..length].join("::")).find(|name| all.contains_key(name))
}

/// The other modules that a file imports outside its tests.
fn imports(module: &str, text: &str, all: &BTreeMap<String, String>) -> BTreeSet<String> {
    let production = text.split("#[cfg(test)]").next().expect("split yields at least one part");
    let is_visibility = |before: &str| before.is_empty() || (before.starts_with("pub") && !before.contains(' '));
    let trees = production.match_indices("use ").filter_map(|(start, keyword)| {
        let before = production[..start].rsplit('\n').next()?.trim();
        production[start + keyword.len()..].split(';').next().filter(|_| is_visibility(before))
    });
    trees.flat_map(expand).filter_map(|path| resolve(module, &path, all)).filter(|name| name != module).collect()
}

/// The modules that are in an import cycle or import one, each with its imports among them.
fn cycles(all: &BTreeMap<String, String>) -> BTreeMap<&String, BTreeSet<String>> {
    let mut remaining: BTreeMap<&String, BTreeSet<String>> =
        all.iter().map(|(name, text)| (name, imports(name, text, all))).collect();
    loop {
        let leaves: Vec<&String> =
            remaining.iter().filter(|(_, uses)| uses.is_empty()).map(|(name, _)| *name).collect();
        if leaves.is_empty() {
            return remaining;
        }
        remaining.retain(|_, uses| !uses.is_empty());
        remaining.values_mut().for_each(|uses| uses.retain(|used| !leaves.contains(&used)));
    }
}

fn sources() -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    read_modules(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), "", &mut all);
    assert!(all.len() > 60, "found only {}", all.len());
    all
}

#[test]
fn modules_have_no_import_cycles() {
    let all = sources();
    let found = cycles(&all);
    assert!(found.is_empty(), "these modules are in an import cycle, or import one: {found:#?}");
}

#[test]
fn a_cycle_is_found_through_every_form_of_use() {
    let cycle_length = |import: &str| {
        let files = [("dir::a", import), ("dir::b", "use super::a::A;"), ("dir::c", "")];
        let all = BTreeMap::from(files.map(|(name, text)| (name.to_owned(), text.to_owned())));
        cycles(&all).len()
    };
    for import in [
        "use super::b::B;",
        "use super::b;",
        "use super::{c, b};",
        "use super::{\n    c::{self, C},\n    b as other,\n};",
        "use crate::{dir::{b::*, c}};",
        "pub(super) use super::super::dir::b::B;",
    ] {
        assert_eq!(cycle_length(import), 2, "{import}");
    }
    for import in ["use super::{c::{b, C}};", "// use super::b;", "#[cfg(test)]\nuse super::b;"] {
        assert_eq!(cycle_length(import), 0, "{import}");
    }
}

#[test]
fn no_module_imports_the_whole_broker() {
    for (name, text) in sources().iter().filter(|(name, _)| *name != "broker") {
        assert!(!text.contains("crate::broker::"), "{name} imports the whole broker");
    }
}
