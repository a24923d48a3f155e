//! Finds the secrets of a plan in which `odradek redact` of release 0.5.0 has put asterisks.

use std::collections::BTreeMap;
use std::path::Path;

use plan::Plan;
use results::VerdictFile;
use runner::directory::{self, REDACTED, VERDICT};
use runner::error::CliError;
use runner::files::input;
use runner::programs::files::{list, shorten};
use serde::Deserialize;
use toml::Value;

use super::source::Source;
use crate::arguments::Changes;

/// The content of a run's [`REDACTED`].
#[derive(Deserialize)]
struct Redacted {
    /// The values that are hidden, as `--set` names them.
    paths: Vec<String>,
}

/// The values of a plan, by their paths in `--set`.
type Values = BTreeMap<String, Value>;

/// Returns the changes that give a redacted plan its secrets again, and none for any other source. A secret comes from the run's
/// scenario, unless the user's own changes have it.
pub fn restore(source: &Source, own_changes: &[String]) -> Result<Vec<String>, CliError> {
    let Some((folder, text)) = source.as_stored_plan().filter(|(folder, _)| folder.join(REDACTED).is_file()) else {
        return Ok(Vec::new());
    };
    let file = folder.join(REDACTED);
    let Redacted { paths } = serde_json::from_str(&super::text(&file)?)
        .map_err(|error| CliError::input(format!("error: {}: {error}", file.display())))?;
    let (stored, reference) = (values_of(text), plan_of_scenario(folder));
    let real = reference.as_ref().map(|plan| values_of(&plan.to_toml())).unwrap_or_default();
    let hidden = reference.as_ref().map(|plan| values_of(&plan.document().masked())).unwrap_or_default();
    let is_given = |path: &str| {
        own_changes.iter().any(|change| change.split_once('=').is_some_and(|(name, _)| name.trim() == path))
    };

    let (mut changes, mut missing) = (Vec::new(), Vec::new());
    for path in paths.into_iter().filter(|path| !is_given(path)) {
        // A value of another length was not the run's.
        let has_same_form = hidden.get(&path) == stored.get(&path);
        match real.get(&path) {
            Some(value) if has_same_form => changes.push(format!("{path}={value}")),
            _ => missing.push(path),
        }
    }
    if missing.is_empty() {
        return Ok(changes);
    }
    let reason = if reference.is_some() { "its scenario has other values" } else { "its scenario is not found" };
    Err(CliError::input(format!(
        "error: {} lacks these secrets, and {reason}: {}\n\
         help: run this in the folder in which the run was made, and give any other secret to `odradek replay` or `odradek run` with \
         --set PATH=VALUE",
        shorten(&folder.join(directory::PLAN)),
        list(&missing)
    )))
}

/// The plan that the scenario of a stored run gives today.
pub fn plan_of_scenario(folder: &Path) -> Option<Plan> {
    // The files of the run must not become inputs, since `redact` replaces them.
    let verdict = VerdictFile::from_json(&input::peek(&folder.join(VERDICT), input::TEXT_LIMIT)?).ok()?;
    // A run whose source is a stored plan could lead back here.
    let file =
        verdict.source.filter(|source| Path::new(source).is_file() && !Path::new(source).ends_with(directory::PLAN))?;
    let scenario = super::scenario(Path::new(&file), &Changes::default(), verdict.record.variant.as_deref()).ok()?;
    scenario.resolve(scenario.seed.unwrap_or(verdict.record.seed), None).ok()
}

/// A text that is no TOML has no values. Its own reader reports the error.
fn values_of(plan: &str) -> Values {
    let mut values = Values::new();
    for (key, value) in plan.parse::<toml::Table>().unwrap_or_default() {
        add(&mut values, key, value);
    }
    values
}

fn add(values: &mut Values, path: String, value: Value) {
    match value {
        Value::Table(table) => table.into_iter().for_each(|(key, value)| add(values, format!("{path}.{key}"), value)),
        Value::Array(tables) if !tables.is_empty() && tables.iter().all(Value::is_table) => {
            for (index, table) in tables.into_iter().enumerate() {
                let name = table.get("name").and_then(Value::as_str).map_or(index.to_string(), str::to_owned);
                add(values, format!("{path}.{name}"), table);
            }
        }
        other => _ = values.insert(path, other),
    }
}
