//! Reads scenarios, plans and traces.

pub mod containers;
pub mod embedded;
#[cfg(test)]
pub mod examples;
mod folders;
mod moved;
pub mod originals;
pub mod redacted;
pub mod source;
pub mod viewer;

use std::path::{Path, PathBuf};

use plan::Plan;
pub use runner::files::input::{self as file, text};
use scenario::{Options, Scenario};
use trace::{Event, EventKind, Header, TraceError, TraceReader};

pub use folders::{is_folder, scenario_files, scenarios_below};

use crate::arguments::{Changes, Release, Variants};
use crate::deployment_files::kafka::SettingsFile;
use crate::input::source::Source;
use runner::directory;
use runner::directory::TRACE;
use runner::error::CliError;

/// The file that an argument names: the plan of a run directory, or else the argument itself.
pub fn plan_file(argument: &Path) -> PathBuf {
    if argument.is_dir() { argument.join(directory::PLAN) } else { argument.to_owned() }
}

/// Loads a scenario with the command line's changes and, if one is named, a variant.
pub fn scenario(path: &Path, changes: &Changes, variant: Option<&str>) -> Result<Scenario, CliError> {
    let scenario = parse(&Source::find(path)?, changes, variant)?;
    changes.properties.iter().for_each(|file| file.warn_of_conflicts(std::slice::from_ref(&scenario)));
    Ok(scenario)
}

fn parse(source: &Source, changes: &Changes, variant: Option<&str>) -> Result<Scenario, CliError> {
    let Changes { set, properties: files, without_flaws, original } = changes;
    let secrets = redacted::restore(source, set)?;
    let parse_after = |first: Vec<String>| {
        let set = secrets
            .iter()
            .cloned()
            .chain(first)
            .chain(files.iter().flat_map(SettingsFile::changes))
            .chain(set.iter().cloned());
        let set = set.chain(original.as_ref().map(Release::change)).collect();
        let options =
            Options { set, without_flaws: *without_flaws, variant: variant.map(str::to_owned), ..Options::default() };
        source.parse(&options).map_err(|mut error| {
            files.iter().for_each(|file| file.cite(&mut error));
            original.iter().for_each(|release| release.cite(&mut error));
            CliError::from(error)
        })
    };
    let scenario = parse_after(Vec::new());
    // The scenario itself may select an original, which takes more of the files' settings.
    let is_on_original = original.is_some() || scenario.as_ref().is_ok_and(|it| it.original().is_selected());
    files.iter().for_each(|file| file.warn_of_unapplied(is_on_original));
    let scenario = scenario?;
    crate::deployment_files::import::print_remarks(&scenario);
    let mut table = scenario::PassedSettings::of(&scenario);
    let mut first: Vec<String> = Vec::new();
    if is_on_original {
        first.extend(files.iter().filter_map(|it| it.pass_to(&mut table)));
    }
    first.extend(scenario.change_that_ignores(files.iter().flat_map(|file| file.ignored_in(&scenario)).collect()));
    if first.is_empty() { Ok(scenario) } else { parse_after(first) }
}

/// Loads a scenario once for each chosen variant, or once if it has none. Also resolves its images.
pub fn variants(path: &Path, changes: &Changes, choice: &Variants) -> Result<Vec<Scenario>, CliError> {
    variants_of(&Source::find(path)?, changes, choice)
}

/// Like [`variants`], for a source that is found only once, because standard input cannot be read again.
pub fn variants_of(source: &Source, changes: &Changes, choice: &Variants) -> Result<Vec<Scenario>, CliError> {
    let base_scenario = parse(source, changes, choice.variant.as_deref())?;
    let is_default = base_scenario.default_variant().is_some() && !choice.all_variants;
    let all = match choice.variant.is_some() || is_default || base_scenario.variants.is_empty() {
        true => vec![base_scenario],
        false => base_scenario
            .variants
            .iter()
            .map(|variant| parse(source, changes, Some(&variant.name)))
            .collect::<Result<_, _>>()?,
    };
    let mut all = match &changes.original {
        Some(release) => crate::input::originals::fitting_variants(release, all)?,
        None => all,
    };
    changes.properties.iter().for_each(|file| file.warn_of_conflicts(&all));
    all.iter_mut().try_for_each(crate::input::containers::resolve_scenario)?;
    Ok(all)
}

/// Resolves a scenario to a plan. The seeds default to those of a plan file, or else the seed is 1.
pub fn resolve(scenario: &Scenario, seed: Option<u64>, schedule_seed: Option<u64>) -> Result<Plan, CliError> {
    let seed = seed.or(scenario.seed).unwrap_or(1);
    // Keep a plan's schedule seed when its own seed is passed, as the suggested commands do.
    let plan_schedule_seed = scenario.schedule_seed.filter(|_| scenario.seed == Some(seed));
    let mut plan = scenario.resolve(seed, schedule_seed.or(plan_schedule_seed))?;
    if scenario.is_plan() {
        moved::relocate(&mut plan);
    }
    Ok(plan)
}

/// Loads a plan, or resolves a scenario without any option, and prints the plan's warnings.
pub fn plan(path: &Path) -> Result<Plan, CliError> {
    plan_with(path, &Changes::default())
}

/// Like [`plan`], with changes.
pub fn plan_with(path: &Path, changes: &Changes) -> Result<Plan, CliError> {
    let plan = resolve(&scenario(path, changes, None)?, None, None)?;
    warn([&plan]);
    Ok(plan)
}

/// Warns of settings in these plans that are legal but probably unintended. Prints each warning once.
pub fn warn<'a>(plans: impl IntoIterator<Item = &'a Plan>) {
    let mut printed = std::collections::BTreeSet::new();
    for warning in plans.into_iter().flat_map(scenario::warnings) {
        let warning = warning.to_string();
        if !printed.contains(&warning) {
            runner::progress::print_warning(&warning);
            printed.insert(warning);
        }
    }
}

/// Reads a complete trace from a file or a run directory.
pub fn trace(path: &Path) -> Result<(Header, Vec<Event>), CliError> {
    Events::open(path, false)?.read_all()
}

/// Like [`trace`], but only warns if the trace is truncated, as it is while being written.
pub fn partial_trace(path: &Path) -> Result<(Header, Vec<Event>), CliError> {
    Events::open(path, true)?.read_all()
}

/// A complete trace, with its plan and the verdict beside it.
pub struct StoredRun {
    pub header: Header,
    pub events: Vec<Event>,
    pub plan: Option<Plan>,
    pub record: Option<outcome::RunRecord>,
}

impl StoredRun {
    /// Reads a run directory or a trace file.
    pub fn read(path: &Path) -> Result<StoredRun, CliError> {
        let (header, events) = trace(path)?;
        let folder =
            if path.is_dir() { Some(path) } else { path.ends_with(TRACE).then(|| crate::output::folder_of(path)) };
        let record = folder.map(directory::read_record).transpose()?.flatten().filter(|it| it.seed == header.seed);
        Ok(StoredRun { plan: plan_of(&header), header, events, record })
    }
}

/// The plan in a trace's header. The trace of a served cluster has none.
pub fn plan_of(header: &Header) -> Option<plan::Plan> {
    scenario::parse_plan("plan.toml", &header.plan).ok()
}

/// The kind of broker that recorded a trace.
pub fn system_of(header: &Header, events: &[Event]) -> plan::System {
    plan_of(header).map_or_else(|| state::system_of(events), |plan| plan.system())
}

/// The events of a trace, read one at a time.
pub struct Events {
    path: PathBuf,
    reader: TraceReader<'static>,
    /// Whether a truncated trace gives a warning instead of an error.
    allow_truncated: bool,
    /// Whether that warning has been given.
    is_truncated: bool,
}

impl Events {
    /// Opens a trace file, or the trace of a run directory.
    pub fn open(path: &Path, allow_truncated: bool) -> Result<Events, CliError> {
        let path = trace_file(path)?;
        let reader = TraceReader::new(file::open(&path)?).map_err(|error| CliError::invalid(&path, error))?;
        Ok(Events { path, reader, allow_truncated, is_truncated: false })
    }

    /// Opens a trace of which only a part will be read, after verifying the checksum of the whole. It may be truncated.
    pub fn open_verified(path: &Path) -> Result<Events, CliError> {
        let whole = Events::open(path, true)?;
        whole.reader.verify().map_err(|error| CliError::invalid(&whole.path, error))?;
        Events::open(path, true)
    }

    pub fn header(&self) -> &Header {
        self.reader.header()
    }

    /// Passes each event up to the time `at`, in nanoseconds, which the trace must reach. Returns whether a later event follows.
    pub fn read_until(mut self, at: u64, mut apply: impl FnMut(&Event)) -> Result<bool, CliError> {
        // A file may also be cut between two lines. Only the trace of a served cluster has no event at its end.
        let (mut lacks_end, mut end) = (!self.header().plan.is_empty(), 0);
        for event in self.by_ref() {
            let event = event?;
            if event.at > at {
                return Ok(true);
            }
            lacks_end &= event.kind != EventKind::RunEnded;
            end = event.at;
            apply(&event);
        }
        if self.is_truncated || lacks_end {
            return Err(CliError::input(format!(
                "error: --at: the trace is truncated at {:.6}s, so the state from then on is unknown\n\
                 help: choose an earlier time, or record the run again",
                end as f64 / 1e9
            )));
        }
        Ok(false)
    }

    fn read_all(self) -> Result<(Header, Vec<Event>), CliError> {
        Ok((self.header().clone(), self.collect::<Result<_, _>>()?))
    }
}

impl Iterator for Events {
    type Item = Result<Event, CliError>;

    fn next(&mut self) -> Option<Self::Item> {
        match self.reader.next()? {
            Err(cut @ TraceError::Truncated { .. }) if self.allow_truncated => {
                runner::progress::print_warning(&format!("{}: {cut}", self.path.display()));
                self.is_truncated = true;
                None
            }
            event => Some(event.map_err(|error| CliError::invalid(&self.path, error))),
        }
    }
}

/// Resolves a trace file or a run directory to the trace file.
fn trace_file(path: &Path) -> Result<PathBuf, CliError> {
    if let Some(name) = path.to_str()
        && !path.exists()
        && embedded::scenario(name).is_some()
    {
        return Err(CliError::input(format!(
            "error: {name} is a scenario, and no run\nhelp: `odradek run {name}` writes one, and prints its folder"
        )));
    }
    if !path.is_dir() {
        return Ok(path.to_owned());
    }
    directory::protect(path);
    let file = path.join(TRACE);
    if file.exists() {
        return Ok(file);
    }
    let folder = path.display();
    Err(CliError::input(format!(
        "error: {TRACE} not found in {folder}\nhelp: `odradek run` with --trace full keeps one"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_keeps_its_schedule_seed_when_its_own_seed_is_given() {
        let text = "schema = 1\nname = \"s\"\nintent = \"i\"\nseed = 3\nschedule_seed = 6\n\
                    [cluster]\nbrokers = 1\nzookeepers = 1\n";
        let scenario =
            Scenario::parse("plan.toml", text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
        let seeds = |seed, schedule_seed| {
            let plan = resolve(&scenario, seed, schedule_seed).unwrap_or_else(|error| panic!("{error}"));
            (plan.seed, plan.schedule_seed)
        };
        assert_eq!((seeds(None, None), seeds(Some(3), None)), ((3, 6), (3, 6)));
        assert_eq!(seeds(Some(3), Some(7)), (3, 7));
        assert_ne!(seeds(Some(4), None).1, 6, "another seed gets another schedule seed");
    }
}
