//! Embeds the commit and the repository's scenarios in the program.

// The build script runs outside the simulation, so it may use files and processes.
#![allow(clippy::disallowed_methods)]

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

fn main() {
    embed_commit();
    generate_scenario_table();
    // Full RELRO, which .cargo/config.toml does not request from rustc: all symbols are bound at startup, and their
    // table then becomes read-only.
    if env::var("CARGO_CFG_TARGET_OS").is_ok_and(|os| os == "linux") {
        println!("cargo::rustc-link-arg-bins=-Wl,-z,now");
    }
}

fn embed_commit() {
    // Cargo would run this script in every build if it named a file that does not exist, as in a linked work tree.
    let branch = git(&["symbolic-ref", "HEAD"]).unwrap_or_else(|| "HEAD".into());
    let files = ["HEAD", "logs/HEAD", &branch].into_iter().filter_map(|name| git(&["rev-parse", "--git-path", name]));
    files.filter(|file| Path::new(file).exists()).for_each(|file| println!("cargo::rerun-if-changed={file}"));
    let commit = git(&["rev-parse", "--short=12", "HEAD"]).unwrap_or_else(|| "unknown".into());
    println!("cargo::rustc-env=ODRADEK_COMMIT={commit}");
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}

/// Generates the table that `lib.rs` includes: each scenario's name and text.
fn generate_scenario_table() {
    // `scenarios` is a symlink to the repository's folder, so that a source distribution of this package contains the
    // files.
    println!("cargo::rerun-if-changed=scenarios");
    let root = fs::canonicalize("scenarios").expect("the repository has scenarios");
    let mut files = Vec::new();
    collect(&root, &mut files);
    files.sort();
    let mut table = "&[\n".to_owned();
    for file in files {
        let parts = file.strip_prefix(&root).expect("the file is below the scenarios folder").with_extension("");
        let name = parts.iter().map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/");
        writeln!(table, "    ({name:?}, include_str!({file:?})),").expect("writing to a string cannot fail");
    }
    table.push_str("]\n");
    let out = env::var("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&out).join("scenarios.rs"), table).expect("OUT_DIR is writable");
}

fn collect(folder: &Path, files: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("the scenarios folder is readable") {
        let path = entry.expect("the scenarios folder is readable").path();
        if path.is_dir() {
            collect(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "toml") {
            files.push(path);
        }
    }
}
