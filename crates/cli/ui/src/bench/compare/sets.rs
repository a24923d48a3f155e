//! Reads the scenarios of a search.

use std::path::{Path, PathBuf};

use plan::System;
use runner::error::CliError;
use scenario::Scenario;

use crate::arguments::{Changes, SearchKind, Variants};
use crate::bench::files;
use crate::brokers::Profile;
use crate::input;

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
            for scenario in
                input::variants(&file, &Changes::default(), &Variants { variant: None, all_variants: false })?
            {
                let plan = crate::bench::without_original(&scenario)?;
                if plan.system == system {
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

fn location(folder: &Path, system: System, search: SearchKind) -> PathBuf {
    match search {
        SearchKind::Chaos => folder.join(Profile::of(system).chaos_scenarios),
        SearchKind::Wide | SearchKind::Guided => folder.join("search"),
    }
}
