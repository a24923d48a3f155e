//! Reads the scenarios that measure one of Kafka's flaws.
//!
//! For each flaw, the bench runs its directed scenario with and without the flaw, and the frozen chaos set with the
//! flaw over disjoint ranges of seeds. A range stops at its first detection.

use std::path::{Path, PathBuf};

use plan::Flaw;
use runner::error::CliError;
use runner::files::{input, output};
use scenario::{Options, Scenario};

pub const PLAN: output::Kind = output::Kind("a plan", |file| scenario::parse_plan("", &output::text_of(file)).is_ok());

/// The seeds under which a directed scenario is run.
pub const DIRECTED_SEEDS: std::ops::Range<u64> = 1..4;

/// The scenarios that measure one flaw.
pub struct Bench {
    pub flaw: &'static Flaw,
    /// The flaw's directed scenario, if it has one: with the flaw and without it.
    pub directed: Option<[Scenario; 2]>,
    /// The chaos set with the flaw switched on, sorted by file. A group or transaction flaw gets only the scenarios
    /// that use that feature. For a KRaft flaw, controllers replace the ZooKeeper ensemble.
    pub chaos: Vec<Scenario>,
}

/// Returns the plan of a scenario's first seed, unless it runs on an original.
pub fn without_original(scenario: &Scenario) -> Result<plan::Plan, CliError> {
    let plan = scenario.resolve(0, None)?;
    if plan.original.is_selected() {
        return Err(CliError::input(format!(
            "error: {} runs on an original broker, but only the built-in ones have flaws\nhelp: move it out of the folder",
            plan.name
        )));
    }
    Ok(plan)
}

impl Bench {
    /// Reads a flaw's scenarios from `flaws/` and `chaos/` in `folder`.
    pub fn read(flaw: &'static Flaw, folder: &Path) -> Result<Bench, CliError> {
        let path = folder.join("flaws").join(format!("{}.toml", flaw.name));
        let load_scenario = |without_flaws| {
            let options = Options { without_flaws, ..Options::default() };
            let text = input::text(&path)?;
            Ok::<_, CliError>(Scenario::parse(&path.display().to_string(), &text, &options)?)
        };
        let directed = if path.exists() { Some([load_scenario(false)?, load_scenario(true)?]) } else { None };
        let mut set = vec![format!("cluster.flaws=[\"{}\"]", flaw.name)];
        if flaw.needs_controllers() {
            set.push("cluster.controllers=3".into());
        }
        let options = Options { set, ..Options::default() };
        let mut chaos = Vec::new();
        for path in files(&folder.join("chaos"))? {
            let scenario = Scenario::parse(&path.display().to_string(), &input::text(&path)?, &options)?;
            if scenario.original().is_selected() {
                without_original(&scenario)?;
            }
            let reaches_group = scenario.has_group() || !flaw.needs_group();
            if reaches_group && (scenario.has_transactions() || !flaw.needs_transactions()) {
                chaos.push(scenario);
            }
        }
        if chaos.is_empty() {
            let description = match (flaw.needs_transactions(), flaw.needs_group()) {
                (true, _) => "no scenario with transactions",
                (false, true) => "no scenario with a group",
                (false, false) => "no scenario",
            };
            let message = format!("error: {} contains {description}", folder.join("chaos").display());
            return Err(CliError::input(message));
        }
        Ok(Bench { flaw, directed, chaos })
    }
}

/// Lists the TOML files of a folder, sorted by name.
pub fn files(folder: &Path) -> Result<Vec<PathBuf>, CliError> {
    let entries = std::fs::read_dir(folder).map_err(|error| CliError::file(folder, "read the folder", &error))?;
    let mut files: Vec<PathBuf> = entries.filter_map(|entry| Some(entry.ok()?.path())).collect();
    files.retain(|path| path.extension().is_some_and(|extension| extension == "toml"));
    files.sort();
    Ok(files)
}
