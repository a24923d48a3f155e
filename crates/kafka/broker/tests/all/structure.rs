//! The crate's shape: metadata, partitions, coordinator and apis know of each other in one direction only, and none of them takes the
//! whole broker.

#![allow(clippy::disallowed_methods, reason = "it reads the sources")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Every file below `directory`, by its module path, such as `partitions::table`.
fn modules(directory: &Path, path: &str, found: &mut BTreeMap<String, String>) {
    for entry in std::fs::read_dir(directory).expect("the sources are there") {
        let entry = entry.expect("a readable folder").path();
        let stem = entry.file_stem().and_then(|stem| stem.to_str()).expect("a plain name").to_owned();
        let name = if path.is_empty() { stem.clone() } else { format!("{path}::{stem}") };
        if entry.is_dir() {
            modules(&entry, &name, found);
        } else if !matches!(stem.as_str(), "mod" | "lib" | "tests") {
            found.insert(name, std::fs::read_to_string(&entry).expect("a text"));
        }
    }
}

/// The modules that a file imports by their full path or from its own folder.
fn imports(module: &str, text: &str, all: &BTreeMap<String, String>) -> BTreeSet<String> {
    let folder = module.rsplit_once("::").map_or("", |(folder, _)| folder);
    let production = text.split("#[cfg(test)]").next().expect("a first part");
    let used = production.lines().filter_map(|line| line.trim_start().strip_prefix("use ")).filter_map(|path| {
        let path = path.split(['{', ';']).next()?;
        let absolute = match path.strip_prefix("crate::") {
            Some(absolute) => absolute.to_owned(),
            None => format!("{folder}::{}", path.strip_prefix("super::")?),
        };
        all.keys().filter(|name| absolute.starts_with(&format!("{name}::"))).max_by_key(|name| name.len()).cloned()
    });
    used.filter(|name| name != module).collect()
}

fn sources() -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    modules(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), "", &mut all);
    assert!(all.len() > 60, "found only {}", all.len());
    all
}

#[test]
fn no_module_imports_one_that_imports_it() {
    let all = sources();
    let mut left: BTreeMap<&String, BTreeSet<String>> =
        all.iter().map(|(name, text)| (name, imports(name, text, &all))).collect();
    loop {
        let free: Vec<&String> = left.iter().filter(|(_, uses)| uses.is_empty()).map(|(name, _)| *name).collect();
        if free.is_empty() {
            break;
        }
        free.iter().for_each(|name| drop(left.remove(*name)));
        left.values_mut().for_each(|uses| uses.retain(|used| !free.contains(&used)));
    }
    assert!(left.is_empty(), "these import each other in a circle, or one that does: {left:#?}");
}

#[test]
fn only_the_top_assembles_a_broker() {
    for (name, text) in sources().iter().filter(|(name, _)| *name != "broker") {
        assert!(!text.contains("crate::broker::"), "{name} imports the whole broker");
    }
}
