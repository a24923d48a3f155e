//! Records the libraries that a whole table has used, so that a quick table can say when they have changed.
//!
//! The bugs of client libraries show in the late cells of a table, which a quick one leaves out.

use std::path::{Path, PathBuf};

use plan::Plan;
use results::Key;
use results::crash_points::Table;
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::programs::files::{self, CurrentHashes, Hashes};
use serde::{Deserialize, Serialize};

use crate::store::FOLDER;

/// The name of the file in a sweep's folder.
const FILE: &str = "libraries.jsonl";
/// The files that name the libraries inside an executable or a jar.
const MANIFESTS: [&str; 8] = [
    "pom.xml",
    "build.gradle",
    "build.gradle.kts",
    "gradle.lockfile",
    "gradle/libs.versions.toml",
    "go.mod",
    "Cargo.lock",
    "packages.lock.json",
];

/// The libraries of one whole table.
#[derive(Serialize, Deserialize)]
struct Record {
    /// Identifies the scenario and its variant.
    key: Key,
    /// The hash of each file's content.
    files: Hashes,
}

results::impl_json!(Record);

fn key_of(table: &Table) -> Key {
    Key::hash([&table.scenario, "", ""])
}

/// Opens the file in a sweep's folder, and returns it with the latest record of a table's scenario.
fn open(folder: &Path, table: &Table) -> Result<(JsonLines<Record>, Option<Record>), CliError> {
    let mut latest = None;
    let file = JsonLines::open(&folder.join(FILE), |record: Record| {
        if record.key == key_of(table) {
            latest = Some(record);
        }
    })?;
    Ok((file, latest))
}

/// Records the `installed` files of a finished table, and the manifests of its programs.
pub fn store(folder: &Path, table: &Table, plan: &Plan, installed: &Hashes) -> Result<(), CliError> {
    let manifests = plan.programs().flat_map(|program| MANIFESTS.map(|name| Path::new(&program.dir).join(name)));
    let files = files::hash_libraries(installed.keys().map(PathBuf::from).chain(manifests));
    let (mut file, latest) = open(folder, table)?;
    if latest.is_some_and(|latest| latest.files == files) {
        return Ok(());
    }
    file.append(&Record { key: key_of(table), files })
}

/// Names the libraries that have changed since the scenario's latest whole table. That table is looked for in the default folder, to
/// which the advised command writes, and then in `folder`.
pub fn describe_changes(folder: &Path, table: &Table) -> Result<Option<String>, CliError> {
    let mut changed = Vec::new();
    for folder in [Path::new(FOLDER), folder].into_iter().filter(|folder| folder.join(FILE).exists()) {
        let (_, Some(record)) = open(folder, table)? else { continue };
        changed = CurrentHashes::default().changed(&record.files);
        if changed.is_empty() {
            break;
        }
    }
    if changed.is_empty() {
        return Ok(None);
    }
    Ok(Some(format!(
        "libraries have changed since the last whole table: {}. A quick table seldom finds the bugs of a library, so run: odradek {}",
        files::list(&changed),
        table.again
    )))
}
