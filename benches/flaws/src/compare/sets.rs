//! Reads the scenarios of a search.

use std::path::{Path, PathBuf};

use plan::System;
use runner::error::CliError;
use runner::files::input;
use scenario::{Options, Scenario};

use crate::arguments::SearchKind;
use crate::bench::{files, without_original};

/// The scenarios that one search runs for all flaws of one system, unchanged.
pub struct ScenarioSet {
    pub search: SearchKind,
    pub scenarios: Vec<Scenario>,
    /// The contents of the files, by which stored results are recognised.
    pub text: String,
}

impl ScenarioSet {
    /// Reads the set from `folder`, and keeps the scenarios of `system`.
    pub fn read(folder: &Path, system: System, search: SearchKind) -> Result<ScenarioSet, CliError> {
        let path = location(folder, system, search);
        let mut set = ScenarioSet { search, scenarios: Vec::new(), text: String::new() };
        let is_file = path.extension().is_some_and(|extension| extension == "toml");
        for file in if is_file { vec![path.clone()] } else { files(&path)? } {
            let text = input::text(&file)?;
            for scenario in variants(&file.display().to_string(), &text)? {
                let plan = without_original(&scenario)?;
                if plan.system() == system {
                    set.text += &text;
                    set.scenarios.push(scenario);
                }
            }
        }
        if set.scenarios.is_empty() {
            return Err(CliError::input(format!("error: {} contains no scenario for {system}", path.display())));
        }
        Ok(set)
    }
}

/// The default variant of a scenario, or all its variants if none is the default.
fn variants(name: &str, text: &str) -> Result<Vec<Scenario>, CliError> {
    let scenario = Scenario::parse(name, text, &Options::default())?;
    if scenario.default_variant().is_some() || scenario.variants.is_empty() {
        return Ok(vec![scenario]);
    }
    let mut all = Vec::new();
    for variant in &scenario.variants {
        let options = Options { variant: Some(variant.name.clone()), ..Options::default() };
        all.push(Scenario::parse(name, text, &options)?);
    }
    Ok(all)
}

fn location(folder: &Path, system: System, search: SearchKind) -> PathBuf {
    match search {
        SearchKind::Chaos if system == System::Kafka => folder.join("chaos"),
        SearchKind::Chaos => folder.join(format!("{system}/chaos.toml")),
        SearchKind::Wide | SearchKind::Guided => folder.join("search"),
    }
}
