//! Builds the arguments for the `odradek` program and parses its JSON output.

use std::path::{Path, PathBuf};

use serde::Deserialize;

/// The options of a run or sweep, as typed into the dialog.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RunOptions {
    /// A scenario's file, or the name of a bundled scenario.
    pub scenario: String,
    /// A variant's name, or empty for the default variant if there is one, and else for all.
    pub variant: String,
    /// One seed such as `1`, or `0..50` to find the first that fails.
    pub seeds: String,
    /// Overrides, one `PATH=VALUE` per line.
    pub settings: String,
}

impl Default for RunOptions {
    fn default() -> RunOptions {
        RunOptions { scenario: String::new(), variant: String::new(), seeds: "1".into(), settings: String::new() }
    }
}

/// An invocation of `odradek`.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Job {
    /// The display name, such as `mail, seed 1`.
    pub title: String,
    /// The arguments of `odradek`.
    pub arguments: Vec<String>,
    /// The plan to write to standard input.
    pub input: Option<String>,
    /// The number of seeds in a sweep. `None` for a single run.
    pub sweep: Option<u64>,
    /// The options that the job was built from. A sweep reruns its first failing seed with them.
    pub wish: Option<RunOptions>,
    /// The run directory, if it is not the default one.
    pub out: Option<PathBuf>,
    /// The trace that the job analyses, if the job produces no run to open.
    pub about: Option<PathBuf>,
}

impl RunOptions {
    /// Reads the scenario, variant and seed of a run from the `verdict.json` beside its trace.
    pub(crate) fn of_trace(trace: &Path) -> Option<RunOptions> {
        let text = std::fs::read_to_string(trace.with_file_name("verdict.json")).ok()?;
        let verdict: serde_json::Value = serde_json::from_str(&text).ok()?;
        // Older versions do not record the scenario's file.
        let scenario = verdict["source"].as_str().or(verdict["scenario"].as_str())?.to_owned();
        let variant = verdict["variant"].as_str().unwrap_or_default().to_owned();
        Some(RunOptions { scenario, variant, seeds: verdict["seed"].as_u64()?.to_string(), settings: String::new() })
    }

    /// Reads arguments of `odradek run`. `None` if they have an option that the dialog lacks.
    pub(crate) fn of_arguments(arguments: &str) -> Option<RunOptions> {
        let mut words = scenario::split_command(arguments).ok()?.into_iter();
        let mut options =
            RunOptions { scenario: words.next().filter(|it| !it.starts_with('-'))?, ..RunOptions::default() };
        while let Some(option) = words.next() {
            match option.as_str() {
                "--seed" => options.seeds = words.next()?,
                "--variant" => options.variant = words.next()?,
                "--set" => options.settings += &(words.next().filter(|it| !it.contains('\n'))? + "\n"),
                _ => return None,
            }
        }
        Some(options)
    }

    /// Builds the job for these options.
    ///
    /// # Errors
    /// If an option is missing or invalid.
    pub fn job(&self) -> Result<Job, String> {
        let scenario = self.scenario.trim();
        if scenario.is_empty() {
            return Err("Name a scenario: a file such as scenarios/mail.toml, or a name such as mail.".into());
        }
        let seeds = self.seeds.trim();
        let inclusive = seeds.split_once("..=").or_else(|| seeds.split_once('-'));
        let end = |to: &str| to.parse::<u64>().map(|to| to.saturating_add(u64::from(inclusive.is_some())));
        let range = inclusive.or_else(|| seeds.split_once("..")).map(|(from, to)| (from.parse::<u64>(), end(to)));
        let count = match range {
            None if seeds.parse::<u64>().is_ok() => None,
            Some((Ok(from), Ok(to))) if from < to => Some(to - from),
            _ => return Err(format!("`{seeds}` is no seed: write 1, or 0..50 to find the first that fails.")),
        };
        let variant = self.variant.trim();
        let (command, flag) = if count.is_some() { ("sweep", "--seeds") } else { ("run", "--seed") };
        let mut arguments = vec![command.to_owned(), scenario.to_owned(), flag.to_owned(), seeds.to_owned()];
        if !variant.is_empty() {
            arguments.extend(["--variant".to_owned(), variant.to_owned()]);
        }
        for setting in self.settings.lines().map(str::trim).filter(|line| !line.is_empty()) {
            if !setting.contains('=') {
                return Err(format!("`{setting}` is no setting: write PATH=VALUE, such as topic.orders.partitions=6."));
            }
            arguments.extend(["--set".to_owned(), setting.to_owned()]);
        }
        if count.is_some() {
            arguments.push("--fail-fast".into());
        }
        arguments.push("--json".into());
        let plural = if count.is_some() { "seeds" } else { "seed" };
        let separator = if variant.is_empty() { "" } else { ", " };
        let title = format!("{}, {plural} {seeds}{separator}{variant}", super::catalogue::short_name(scenario));
        Ok(Job { title, arguments, sweep: count, wish: Some(self.clone()), ..Job::default() })
    }
}

/// A finished run, as `odradek --json` reports it.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
pub struct FinishedRun {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's variant, if it has any.
    pub variant: Option<String>,
    /// The run's seed.
    pub seed: u64,
    /// `pass`, `fail` and so on.
    pub verdict: String,
    /// The run directory, if the default one belongs to another scenario of the same name.
    pub directory: Option<PathBuf>,
}

impl FinishedRun {
    /// Parses a line of `--json` output. Returns `None` unless it describes a single run.
    pub fn read(line: &str) -> Option<FinishedRun> {
        #[derive(Deserialize)]
        struct Kind {
            r#type: String,
        }
        let kind: Kind = serde_json::from_str(line).ok()?;
        (kind.r#type == "run").then(|| serde_json::from_str(line).ok()).flatten()
    }

    /// The directory to which `odradek run` writes the run.
    pub fn folder(&self) -> PathBuf {
        if let Some(directory) = &self.directory {
            return directory.clone();
        }
        let scenario = Path::new("runs").join(&self.scenario);
        self.variant.as_ref().map_or(scenario.clone(), |variant| scenario.join(variant)).join(self.seed.to_string())
    }
}

/// A finished test, as `odradek test --json` reports it.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
pub(crate) struct FinishedTest {
    r#type: String,
    /// `pass`, `accepted`, `fail` and so on.
    status: String,
    #[serde(default)]
    pub reason: String,
    pub snapshot: Option<String>,
}

impl FinishedTest {
    pub fn read(line: &str) -> Option<FinishedTest> {
        serde_json::from_str(line).ok().filter(|test: &FinishedTest| test.r#type == "test")
    }

    /// Whether the run has passed, and its snapshot is stored.
    pub fn has_passed(&self) -> bool {
        matches!(self.status.as_str(), "pass" | "accepted")
    }
}

/// The variant names in a scenario's file. Empty if the file cannot be read.
pub fn variants(scenario: &str) -> Vec<String> {
    variant_tables(scenario).iter().filter_map(|variant| Some(variant.get("name")?.as_str()?.to_owned())).collect()
}

fn variant_tables(scenario: &str) -> Vec<toml::Value> {
    let table = std::fs::read_to_string(scenario.trim()).ok().and_then(|text| text.parse::<toml::Table>().ok());
    table.and_then(|table| table.get("variant")?.as_array().cloned()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(seeds: &str, settings: &str) -> RunOptions {
        RunOptions { scenario: "mail".into(), seeds: seeds.into(), settings: settings.into(), ..RunOptions::default() }
    }

    #[test]
    fn one_seed_gives_a_run_and_a_range_gives_a_fail_fast_sweep() {
        let run = options("7", " topic.email.partitions=6 \n").job().unwrap();
        assert_eq!(run.arguments, ["run", "mail", "--seed", "7", "--set", "topic.email.partitions=6", "--json"]);
        let sweep = options("0..50", "").job().unwrap();
        assert_eq!(sweep.arguments, ["sweep", "mail", "--seeds", "0..50", "--fail-fast", "--json"]);
        assert_eq!(sweep.sweep, Some(50));
        assert_eq!(["1-10", "1..=10"].map(|seeds| options(seeds, "").job().unwrap().sweep), [Some(10); 2]);
    }

    #[test]
    fn a_sweep_of_one_variant_names_it() {
        let sweep = RunOptions { variant: "rabbitmq".into(), ..options("0..5", "") }.job().unwrap();
        assert_eq!(sweep.arguments[..6], ["sweep", "mail", "--seeds", "0..5", "--variant", "rabbitmq"]);
    }

    #[test]
    fn the_variants_of_a_file_are_listed_in_order() {
        let file = format!("{}/../../../scenarios/queue.toml", env!("CARGO_MANIFEST_DIR"));
        assert_eq!(variants(&file), ["kafka", "rabbitmq", "activemq"]);
    }

    #[test]
    fn missing_or_invalid_options_are_reported() {
        assert!(RunOptions::default().job().unwrap_err().contains("Name a scenario"));
        for seeds in ["", "x", "5..5", "-1"] {
            assert!(options(seeds, "").job().unwrap_err().contains("no seed"), "{seeds}");
        }
        assert!(options("1", "partitions 6").job().unwrap_err().contains("PATH=VALUE"));
    }

    #[test]
    fn a_run_line_gives_its_directory_and_other_lines_are_ignored() {
        let line = r#"{"type":"run","scenario":"storm","variant":"eager","seed":7,"verdict":"pass","other":[1]}"#;
        assert_eq!(FinishedRun::read(line).unwrap().folder(), Path::new("runs/storm/eager/7"));
        assert_eq!(FinishedRun::read(r#"{"type":"summary","runs":3}"#), None);
        assert_eq!(FinishedRun::read("no json"), None);
    }
}
