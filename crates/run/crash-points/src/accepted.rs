//! Reads and writes the file of a scenario's accepted findings, which is beside the scenario.

use std::path::{Path, PathBuf};

use results::crash_points::Accepted;
use runner::error::CliError;
use runner::files::{input, output};
use serde::{Deserialize, Serialize};
use toml_edit::{ArrayOfTables, DocumentMut, Item};

const HEADER: &str = "# The findings of crash points that do not fail this scenario. `odradek accept` adds to this file.\n\
                      # Remove an entry when its bug is fixed.\n\n";
const KEY: &str = "accepted";
const KIND: output::Kind = output::Kind("a file of accepted findings", |file| read_file(file).is_ok());

#[derive(Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    accepted: Vec<Accepted>,
}

/// The extension keeps the file out of patterns such as `scenarios/*.toml`.
pub fn path_of(scenario: &Path) -> PathBuf {
    scenario.with_extension("findings")
}

/// The entries for a scenario. Empty if it has no such file.
pub fn read(scenario: &Path) -> Result<Vec<Accepted>, CliError> {
    let path = path_of(scenario);
    if path.symlink_metadata().is_ok() { read_file(&path) } else { Ok(Vec::new()) }
}

fn read_file(path: &Path) -> Result<Vec<Accepted>, CliError> {
    let invalid = |problem: String| {
        let help = "correct the entry, or remove it and run `odradek accept` again";
        CliError::input(format!("error: {}: {}\nhelp: {help}", path.display(), problem.trim_end()))
    };
    let File { accepted } = toml::from_str(&input::text(path)?).map_err(|error| invalid(error.to_string()))?;
    for (index, Accepted { name, reason, .. }) in accepted.iter().enumerate() {
        if reason.trim().is_empty() {
            return Err(invalid(format!("`{name}` has no reason")));
        } else if accepted[..index].iter().any(|earlier| earlier.name == *name) {
            return Err(invalid(format!("`{name}` has two entries")));
        }
    }
    Ok(accepted)
}

/// Changes the entry with this name in the file of a scenario, or adds it. Other entries and comments stay. Returns the file.
pub fn update(scenario: &Path, name: &str, change: impl FnOnce(&mut Accepted)) -> Result<PathBuf, CliError> {
    let path = path_of(scenario);
    output::update(&path, KIND, || changed_text(scenario, name, change)).map(|()| path)
}

fn changed_text(scenario: &Path, name: &str, change: impl FnOnce(&mut Accepted)) -> Result<String, CliError> {
    let path = path_of(scenario);
    let mut entries = read(scenario)?;
    let index = entries.iter().position(|it| it.name == name);
    let mut entry = index.map(|index| entries.remove(index)).unwrap_or_default();
    name.clone_into(&mut entry.name);
    change(&mut entry);
    let new = toml::to_string_pretty(&File { accepted: vec![entry] }).expect("an entry has only texts");
    let old = if path.exists() { input::text(&path)? } else { HEADER.to_owned() };
    let mut document: DocumentMut = old.parse().expect("the file has been read");
    let kept = match (document.get_mut(KEY).map(Item::as_array_of_tables_mut), index) {
        (Some(None), _) => {
            return Err(CliError::input(format!("error: {}: write each entry as [[{KEY}]]", path.display())));
        }
        (Some(Some(tables)), Some(index)) => take_comment(tables, index),
        _ => String::new(),
    };
    let text = format!("{}\n\n{}{new}", document.to_string().trim_end(), kept.trim_start());
    Ok(text.trim_start().to_owned())
}

/// Removes an entry, and returns the comments above it.
fn take_comment(tables: &mut ArrayOfTables, index: usize) -> String {
    let comment = tables.get(index).and_then(|table| Some(table.decor().prefix()?.as_str()?.to_owned()));
    tables.remove(index);
    comment.unwrap_or_default()
}
