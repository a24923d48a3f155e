//! Writes the scenarios of an assessment to the folder that `--scenarios` names.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use assess::{Assessment, ScenarioFile};
use deployment::{Deployment, Options};
use runner::error::CliError;

use crate::deployment_files::import;
use crate::{input, output};

/// The name of the scenario that refers to the assessed files.
const DEPLOYMENT: &str = "deployment";

pub const SCENARIO: output::Kind = output::Kind("a scenario", |file| output::start_of(file).starts_with(MARKER));

/// The first line of each scenario, which allows a later assessment to replace the file.
pub const MARKER: &str = "# Written by `odradek assess`, which may replace it. Move this file before you edit it.";

/// The file of a scenario.
pub fn file_of(folder: &Path, scenario: &str) -> PathBuf {
    folder.join(format!("{scenario}.toml"))
}

/// Creates the folder, and checks that scenarios can be written to it. The names of the scenarios depend on the runs, so
/// any TOML file of another origin is refused.
pub fn check(folder: &Path) -> Result<(), CliError> {
    output::check(&file_of(folder, "scenario"), SCENARIO)?;
    let entries = fs::read_dir(folder).map_err(|error| CliError::file(folder, "read", &error))?;
    let is_foreign = |file: &PathBuf| {
        file.extension().is_some_and(|it| it.eq_ignore_ascii_case("toml")) && !input::file::begins_with(file, MARKER)
    };
    match entries.flatten().map(|entry| entry.path()).filter(is_foreign).min() {
        Some(file) => Err(CliError::input(format!(
            "error: {} was not written by `odradek assess`, and a scenario may replace it\n\
             help: give --scenarios a folder of its own",
            file.display()
        ))),
        None => Ok(()),
    }
}

/// Writes the scenarios that the cells and findings refer to.
pub fn write(
    folder: &Path,
    assessment: &Assessment,
    scenarios: &BTreeMap<String, Arc<ScenarioFile>>,
) -> Result<(), CliError> {
    let evidence = assessment.findings.iter().chain(&assessment.limits).flat_map(|finding| &finding.evidence);
    let evidence = evidence.flat_map(|evidence| std::iter::once(&evidence.before).chain(&evidence.after));
    let edited = assessment.changes.iter().chain(&assessment.patch).flat_map(|changes| &changes.table);
    let cells = assessment.table.iter().chain(edited).flat_map(|row| &row.cells).chain(evidence);
    let names: BTreeSet<&String> = cells.map(|cell| &cell.run.scenario).collect();
    for scenario in scenarios.values().filter(|scenario| names.contains(&scenario.name)) {
        output::write(&file_of(folder, &scenario.name), SCENARIO, format!("{MARKER}\n{}", scenario.text))?;
    }
    Ok(())
}

/// Writes the scenario of the whole deployment. Those of the cells have a reduced cluster, and so do not refer to the files.
pub fn write_deployment(
    folder: &Path,
    deployment: &Deployment,
    paths: &[PathBuf],
    options: &Options,
) -> Result<(), CliError> {
    let text = import::new_scenario(DEPLOYMENT, folder, deployment, paths, options);
    output::write(&file_of(folder, DEPLOYMENT), SCENARIO, format!("{MARKER}\n{text}"))
}
