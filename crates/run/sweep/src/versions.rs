//! Finds the results that come from an earlier version of their scenario, or from another build.
//!
//! In one file, only the latest version counts. Several files have no order, so all their versions count, with a warning.

use results::Key;
use results::sweep::{Line, Position, RunCommand};
use sorted::{Map, Set};

/// The versions of each scenario, by its name and by its command without the seed, which has the file and any `--set`.
#[derive(Default)]
pub struct Versions(Map<(String, RunCommand), ScenarioVersions>);

/// The scenario as in [`results::sweep::Extent::scenarios`], and the hash of the executable.
type Version = (Key, String);

/// The version of a line, and the name and the command of its scenario. `None` for the line of a build that recorded no position.
fn version_of(line: &Line) -> Option<(Version, (String, RunCommand))> {
    let key = *line.extent.scenarios.get(line.position?.scenario)?;
    let command = line.run_command().into_owned();
    Some(((key, line.executable.clone()), (line.name(), command)))
}

/// I and N of `--shard I/N`. A file may be the concatenation of shards, each with a build of its own.
type Shard = (u64, u64);

/// The latest version of each scenario in one file.
#[derive(Default)]
pub struct LatestVersions {
    by_command: Map<(Shard, (String, RunCommand)), Version>,
    /// The name and the command of each version's scenario.
    commands: Map<(Shard, Key), (String, RunCommand)>,
}

impl LatestVersions {
    /// Adds a run. Runs arrive in the order in which they were stored.
    pub fn add(&mut self, line: &Line) {
        if let Some((position, (version, command))) = line.position.zip(version_of(line)) {
            self.commands.insert((position.shard, version.0), command.clone());
            self.by_command.insert((position.shard, command), version);
        }
    }

    /// Whether no later version has replaced that of the line.
    pub fn includes(&self, line: &Line) -> bool {
        let Some((position, (version, command))) = line.position.zip(version_of(line)) else { return true };
        !self.by_command.contains_key(&(position.shard, command))
            || self.by_command.iter().any(|((shard, _), latest)| *shard == position.shard && *latest == version)
    }

    /// Lets the line's sweep name the latest version of each scenario, so that a merge does not miss the runs of a replaced one.
    pub fn update_extent(&self, line: &mut Line) {
        let Some(Position { shard, scenario: own }) = line.position else { return };
        for (_, key) in line.extent.scenarios.iter_mut().enumerate().filter(|(index, _)| *index != own) {
            let command = self.commands.get(&(shard, *key));
            if let Some((latest, _)) = command.and_then(|command| self.by_command.get(&(shard, command.clone()))) {
                *key = *latest;
            }
        }
    }
}

struct ScenarioVersions {
    file: String,
    /// The signatures of each version's failures.
    failures: Map<Version, Set<String>>,
    last: Version,
}

impl Versions {
    /// Adds a run. Runs arrive in the order in which they were stored.
    pub fn add(&mut self, line: &Line) {
        let Some((version, command)) = version_of(line) else { return };
        let new = || ScenarioVersions { file: line.file.clone(), failures: Map::new(), last: version.clone() };
        let scenario = self.0.entry(command).or_insert_with(new);
        scenario.failures.entry(version.clone()).or_default().extend(line.signature());
        scenario.last = version;
    }

    /// Returns a warning for each scenario with several versions.
    pub fn warnings(&self) -> Vec<String> {
        let mixed = self.0.iter().filter(|(_, scenario)| scenario.failures.len() > 1);
        mixed.map(|((name, _), scenario)| scenario.describe(name)).collect()
    }
}

impl ScenarioVersions {
    fn describe(&self, name: &str) -> String {
        let ScenarioVersions { file, failures, last } = self;
        let earlier = failures.values().flat_map(|it| it.iter()).filter(|it| !failures[last].contains(*it));
        let earlier: Vec<&str> = earlier.map(String::as_str).collect::<Set<_>>().into_iter().collect();
        let earlier = match earlier.is_empty() {
            true => String::new(),
            false => format!(" Only an earlier version has the failure {}.", earlier.join(", ")),
        };
        format!(
            "the results of {name} come from {} versions of {file} or of Odradek, and all count.{earlier} \
             To judge one version alone, merge only its folders.",
            failures.len()
        )
    }
}
