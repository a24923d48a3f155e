//! A broker's crates are used only by code that is filed under that broker, so that the rest of the harness can serve any broker.

use std::fs;
use std::path::{Path, PathBuf};

use crate::support::{file, root};

/// The Rust files below `folder`, except those in a broker's `own_folders`.
fn shared_sources(folder: &Path, own_folders: &[&str]) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    // benches/compare is a workspace of its own, with other dependencies.
    let is_skipped = |path: &PathBuf| own_folders.iter().chain(&["target", "compare"]).any(|name| path.ends_with(name));
    let below = |path: PathBuf| if path.is_dir() { shared_sources(&path, own_folders) } else { vec![path] };
    let files = entries.filter(|path| !is_skipped(path)).flat_map(below);
    files.filter(|path| path.extension().is_some_and(|extension| extension == "rs")).collect()
}

/// Whether the code, outside comments, has a path that begins with `name::`.
fn uses_crate(code: &str, name: &str) -> bool {
    code.lines().map(|line| line.split("//").next().unwrap_or(line)).any(|line| {
        let mut paths = line.split(|it: char| !(it.is_alphanumeric() || matches!(it, '_' | ':')));
        paths.any(|path| path.split_once("::").is_some_and(|(first, _)| first == name))
    })
}

/// Asserts that only the `own_folders` use the crates in `crates/SYSTEM`, which code imports as `prefix` and the folder's name.
fn assert_only_own_folders_use_crates(system: &str, prefix: &str, own_folders: &[&str]) {
    let crates = fs::read_dir(file(&format!("crates/{system}"))).unwrap();
    let crates: Vec<String> = crates.map(|entry| format!("{prefix}{}", entry.unwrap().file_name().display())).collect();
    let sources = ["crates", "tests", "benches"].map(|folder| shared_sources(&file(folder), own_folders)).concat();
    assert!(crates.contains(&format!("{prefix}broker")) && sources.len() > 100, "{crates:?}, {} files", sources.len());
    let mut found = Vec::new();
    for path in sources.iter().filter(|path| !path.ends_with(file!())) {
        let code = fs::read_to_string(path).unwrap();
        let used = crates.iter().filter(|name| uses_crate(&code, name));
        found.extend(used.map(|name| format!("{} uses {name}", path.strip_prefix(root()).unwrap().display())));
    }
    assert!(found.is_empty(), "move this code into a `{system}` module: {found:#?}");
}

#[test]
fn no_file_outside_a_kafka_folder_uses_a_kafka_crate() {
    assert_only_own_folders_use_crates("kafka", "", &["kafka", "rdkafka"]);
}

#[test]
fn no_file_outside_a_rabbitmq_folder_uses_a_rabbitmq_crate() {
    assert_only_own_folders_use_crates("rabbitmq", "rabbitmq_", &["rabbitmq"]);
}

#[test]
fn no_file_outside_an_activemq_folder_uses_an_activemq_crate() {
    assert_only_own_folders_use_crates("activemq", "activemq_", &["activemq"]);
}

#[test]
fn imports_and_inline_paths_count_as_uses_but_comments_and_inner_modules_do_not() {
    assert!(uses_crate("use wire::{batch, kafka};", "wire"));
    assert!(uses_crate("let scanned = (log::scan(files));", "log"));
    assert!(!uses_crate("use crate::log::View; // see log::scan", "log"));
    assert!(!uses_crate("use catalog::Entry;", "log"));
}
