//! Turns the arguments of `odradek test` into its tests, and finds the snapshots that belong to none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plan::Plan;
use runner::error::CliError;
use runner::programs::files::shorten;
use scenario::Scenario;

use super::result::TestResult;
use crate::arguments::command_line::program;
use crate::arguments::{Changes, Release, Test, Variants};
use crate::input::{originals, source};
use crate::snapshot::project;
use crate::snapshot::project::{Project, Subject, VerdictOnly};
use crate::{input, snapshot};

/// The end of the name of a test of crash points.
const CRASH_POINTS: &str = "crash-points";
/// Precedes the release in the name of a snapshot of `--original`.
const ORIGINAL: &str = "@original-";

const ALL_VARIANTS: Variants = Variants { variant: None, all_variants: true };

/// A scenario or one of its variants, with its seed.
pub struct Case {
    pub name: String,
    /// The scenario's file, as the command line leads to it.
    pub file: PathBuf,
    pub scenario: Scenario,
    pub plan: Plan,
    /// `None` if only the verdict counts.
    pub snapshot: Option<PathBuf>,
    /// Whether an earlier file has a scenario of the same name, as a saved plan often does.
    pub name_is_taken: bool,
    /// Whether the test tries the plan's crash points instead of running it.
    pub is_crash_points: bool,
}

impl Case {
    /// Starts the test's result. `again` are the arguments that repeat it.
    pub fn new_result(&self, again: &str) -> TestResult {
        let mut result = TestResult::new(&self.name, &self.file);
        (result.variant, result.seed) = (self.scenario.variant().map(str::to_owned), Some(self.plan.seed));
        result.snapshot = self.snapshot.as_deref().map(shorten);
        result.again = Some(format!("{} {again}", program()));
        result
    }
}

/// The selected tests.
#[derive(Default)]
pub struct Suite {
    pub cases: Vec<Case>,
    /// The results of the files and tests that cannot run.
    pub invalid: Vec<TestResult>,
    /// The snapshots that no test uses.
    pub orphans: Vec<String>,
}

impl Suite {
    /// Loads the scenarios. Fails if no test is selected.
    pub fn load(arguments: &Test) -> Result<Suite, CliError> {
        let (paths, folder) = (paths(arguments)?, arguments.snapshots.as_deref());
        let (mut suite, mut skipped) = (Suite::default(), Vec::new());
        let (mut projects, mut files, mut invalid_files) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for file in input::scenario_files(&paths)? {
            let subject = Subject::of(&file)?;
            if !files.insert(subject.file.clone()) {
                continue;
            }
            if arguments.original.as_ref().is_some_and(|release| is_for_others(&file, release)) {
                skipped.push(subject.name(None));
                continue;
            }
            match cases(&file, &subject, arguments) {
                Ok(cases) => suite.cases.extend(cases),
                Err(error) => {
                    suite.invalid.push(TestResult::of_error(&subject.name(None), &file, &error));
                    invalid_files.insert(subject.file);
                }
            }
            projects.insert(subject.project);
        }
        if !skipped.is_empty() {
            let skipped = runner::programs::files::list(&skipped);
            errln!("note: these scenarios are left out, because --original is not their kind of broker: {skipped}");
            if suite.cases.is_empty() && suite.invalid.is_empty() {
                return Err(CliError::input("error: no scenario is left\nhelp: `odradek install` lists the releases"));
            }
        }
        suite.mark_taken_names();
        let used = suite.used_snapshots()?;
        match &arguments.filter {
            Some(filter) => suite.retain(filter)?,
            None if arguments.original.is_some() => {}
            None => {
                let paths: Vec<PathBuf> = paths.iter().map(|path| project::absolute(path)).collect::<Result<_, _>>()?;
                // The variants of an invalid file are unknown.
                let is_covered =
                    |file: &Path| paths.iter().any(|path| file.starts_with(path)) && !invalid_files.contains(file);
                suite.orphans = orphans(&projects, folder, &used, is_covered);
            }
        }
        suite.prepare_originals(arguments.original.is_some());
        Ok(suite)
    }

    /// Makes the tests invalid that their original cannot run. With `renames`, names the snapshots after the release.
    fn prepare_originals(&mut self, renames: bool) {
        self.cases.retain_mut(|case| {
            let of_crash_points = case.is_crash_points.then(|| crash_points::without_faults(&case.plan));
            match originals::prepare(of_crash_points.as_ref().unwrap_or(&case.plan)) {
                Ok(Some(version)) if renames => {
                    let release = format!("{} {version}", case.plan.system().title());
                    case.snapshot = case.snapshot.as_deref().map(|path| on_release(path, &release));
                }
                Ok(_) => {}
                Err(error) => {
                    self.invalid.push(TestResult::of_error(&case.name, &case.file, &error));
                    return false;
                }
            }
            true
        });
    }

    fn mark_taken_names(&mut self) {
        let mut first_files = BTreeMap::new();
        for case in &mut self.cases {
            let first = first_files.entry(case.plan.name.clone()).or_insert_with(|| case.file.clone());
            case.name_is_taken = *first != case.file;
        }
    }

    /// Returns the snapshots of all tests. Fails if two share one, as the files of two projects can with `--snapshots`.
    fn used_snapshots(&self) -> Result<BTreeSet<PathBuf>, CliError> {
        let mut owners = BTreeMap::new();
        for case in &self.cases {
            let Some(path) = &case.snapshot else { continue };
            if let Some(other) = owners.insert(path.clone(), &case.file) {
                return Err(CliError::input(format!(
                    "error: {} and {} would share the snapshot {}\nhelp: rename one of them, or omit --snapshots",
                    other.display(),
                    case.file.display(),
                    shorten(path)
                )));
            }
        }
        Ok(owners.into_keys().collect())
    }

    fn retain(&mut self, filter: &str) -> Result<(), CliError> {
        self.cases.retain(|case| case.name.contains(filter));
        // The variants of an invalid file are unknown, so it stays unless the filter selects only other files.
        let has_cases = !self.cases.is_empty();
        let names_files =
            filter.contains('/') || self.cases.iter().any(|case| case.file.to_string_lossy().contains(filter));
        let is_named = |name: &str| format!("{name}/").contains(filter) || filter.contains(&format!("{name}/"));
        self.invalid.retain(|file| !has_cases || !names_files || is_named(&file.name));
        if !has_cases && self.invalid.is_empty() {
            return Err(CliError::input(format!(
                "error: no test has `{filter}` in its name\nhelp: without --filter, all tests are listed as they run"
            )));
        }
        Ok(())
    }
}

/// Returns the files and folders that the arguments name.
pub fn paths(arguments: &Test) -> Result<Vec<PathBuf>, CliError> {
    let help = "help: `odradek new NAME` writes scenarios/NAME.toml";
    if arguments.paths.is_empty() {
        let missing = || CliError::input(format!("error: no scenario found: there is no folder scenarios/\n{help}"));
        return Ok(vec![project::default_folder().ok_or_else(missing)?.join("")]);
    }
    // A built-in scenario or a stream has no folder for its snapshot.
    let resolve = |path: &PathBuf| match source::on_disk(path).filter(|file| file.is_file()) {
        Some(file) => Ok(file),
        None if path.is_dir() => Ok(path.join("")),
        None => {
            Err(CliError::input(format!("error: no scenario found: {} is no file or folder\n{help}", path.display())))
        }
    };
    arguments.paths.iter().map(resolve).collect()
}

/// The path of a snapshot for a release with this title, such as `mail@original-kafka-4.3.2.snap`.
fn on_release(snapshot: &Path, title: &str) -> PathBuf {
    let release = title.to_lowercase().replace(|it: char| !it.is_ascii_alphanumeric() && it != '.', "-");
    snapshot.with_file_name(format!("{}{ORIGINAL}{release}.snap", snapshot.file_stem().unwrap_or_default().display()))
}

/// Whether a valid scenario has no variant with a cluster that the release can run.
fn is_for_others(file: &Path, release: &Release) -> bool {
    let is_other = |plan: Plan| !plan.has_cluster() || !originals::fits(release, plan.system());
    let variants = input::variants(file, &Changes::default(), &ALL_VARIANTS);
    variants.is_ok_and(|all| all.iter().all(|it| input::resolve(it, None, None).is_ok_and(is_other)))
}

fn cases(file: &Path, subject: &Subject, arguments: &Test) -> Result<Vec<Case>, CliError> {
    let folder = arguments.snapshots.as_deref();
    let verdict_only = VerdictOnly::read(&subject.project.snapshots(folder))?;
    let scenarios = input::variants(file, &arguments.changes(), &ALL_VARIANTS)?;
    let case = |(scenario, is_crash_points): (&Scenario, bool)| {
        let (plan, variant) = (input::resolve(scenario, None, None)?, scenario.variant());
        let label = |separator| {
            let parts: Vec<&str> = variant.into_iter().chain(is_crash_points.then_some(CRASH_POINTS)).collect();
            (!parts.is_empty()).then(|| parts.join(separator))
        };
        let has_snapshot = !verdict_only.contains(subject, label("/").as_deref())
            && (is_crash_points || !snapshot::has_only_drawn_faults(scenario, &plan));
        let snapshot = has_snapshot.then(|| subject.snapshot(folder, label("@").as_deref()));
        Ok(Case {
            name: subject.name(label("/").as_deref()),
            file: file.to_owned(),
            scenario: scenario.clone(),
            plan,
            snapshot,
            name_is_taken: false,
            is_crash_points,
        })
    };
    // Crash points leave the faults out, so a variant that only draws them would repeat the table of the default one.
    let is_search =
        |it: &Scenario| it.chaos.is_some() && it.default_variant().is_some_and(|name| it.variant() != Some(name));
    let with_crash_points = scenarios.iter().filter(|it| it.tests_crash_points() && !is_search(it));
    scenarios.iter().map(|it| (it, false)).chain(with_crash_points.map(|it| (it, true))).map(case).collect()
}

/// Lists the unused snapshots whose scenario would have been selected.
fn orphans(
    projects: &BTreeSet<Project>,
    folder: Option<&Path>,
    used: &BTreeSet<PathBuf>,
    is_covered: impl Fn(&Path) -> bool,
) -> Vec<String> {
    let stored = projects.iter().flat_map(|project| project.stored(folder));
    let unused = stored.filter(|(path, scenario)| !used.contains(path) && is_covered(scenario));
    // A snapshot of `--original` is in use while its scenario exists.
    let is_of_original = |path: &Path| path.file_name().is_some_and(|it| it.to_string_lossy().contains(ORIGINAL));
    let unused = unused.filter(|(path, scenario)| !(is_of_original(path) && scenario.exists()));
    let orphans = unused.filter(|(path, _)| snapshot::file::read(path).is_some()).map(|(path, _)| shorten(&path));
    orphans.collect::<BTreeSet<_>>().into_iter().collect()
}
