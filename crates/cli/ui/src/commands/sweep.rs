//! `odradek sweep` and `odradek merge`: run many seeds and summarize their results.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use results::crash_points::name_of;
use results::sweep::{Line, RESULTS, Summary, Varied};
use runner::error::CliError;
use runner::{Checkpoints, Limits, Status, directory};
use scenario::Scenario;
use sorted::Set;
use sweep::{Configuration, Items, Session, SweepOptions, Swept, corpus, ledger, shares_warmup};

use crate::arguments::command_line::{command_without_seed, is_secret, program};
use crate::arguments::{Changes, LONG_TIMEOUT, Merge, Sweep, Variants, Vary};
use crate::input::originals;
use crate::screens::junit::JUNIT;
use crate::screens::{junit, markdown};
use crate::{input, output};

/// Runs the seeds that have no stored result yet, and prints the summary.
pub fn sweep(arguments: &Sweep) -> Result<Status, CliError> {
    // All input is checked before anything runs.
    if arguments.seeds.is_none() && arguments.budget.is_none() {
        return Err(CliError::input("error: --guided needs --seeds or --budget, such as --budget 10m"));
    }
    ledger::read(&arguments.ledger)?;
    let files = input::scenario_files(&arguments.scenarios)?;
    let (scenarios, invalid) = match &arguments.vary {
        Some(vary) => (load_varied(arguments, &files, vary)?, Vec::new()),
        None => {
            let Loaded { scenarios, invalid } = load(arguments, &files)?;
            let scenarios = scenarios.into_iter().map(|(file, it)| configuration(file, it, &arguments.changes, None));
            (scenarios.collect(), invalid)
        }
    };
    // A cache is empty before its first use, so a corpus need not exist.
    let corpus = arguments.corpus.as_deref();
    let entries = corpus.filter(|folder| folder.exists()).map(corpus::read).transpose()?.unwrap_or_default();
    let (shard_index, shard_count) = arguments.shard.unwrap_or((0, 1));
    let items = Items {
        scenarios: &scenarios,
        seeds: arguments.seeds.clone().unwrap_or_else(|| sweep::default_seeds(&entries)),
        shard: (shard_index as u64, shard_count as u64),
    };
    let extent = items.extent()?;
    // A test of a program may run only sweeps, and would pass silently if no flow checked its work.
    let plans: Vec<_> = scenarios.iter().map(|it| it.scenario.resolve(0, None)).collect::<Result<_, _>>()?;
    input::warn(plans.iter().filter(|plan| plan.has_processes()));
    let out = arguments.out.clone().unwrap_or_else(|| Path::new("runs").join("sweep"));
    arguments.junit.as_deref().map(|path| output::check(path, JUNIT)).transpose()?;
    let invalid_files: Vec<String> = invalid.iter().map(|file| file.display().to_string()).collect();
    let limits = Limits::new(arguments.budget, arguments.fail_fast);
    let uses_checkpoints = !arguments.no_checkpoints && plans.iter().any(|plan| shares_warmup(plan, arguments.guided));
    let report = Report {
        shard: arguments.shard.is_some(),
        allows_incomplete: arguments.allow_incomplete,
        json: arguments.json,
        is_verbose: arguments.verbose,
        junit: arguments.junit.as_deref(),
        ledger: &arguments.ledger,
        warnings: describe_undrawn_faults(&scenarios),
    };
    // The JSON lines of an attempt whose checkpoints were rejected are not printed again.
    let mut printed = Set::new();
    let status = Checkpoints::scope(uses_checkpoints, |checkpoints| {
        let options = SweepOptions {
            jobs: originals::jobs(arguments.jobs, &plans),
            timeout: originals::timeout(arguments.timeout, LONG_TIMEOUT, &plans),
            limits: &limits,
            checkpoints,
            allows_checkpoints: !arguments.no_checkpoints,
            is_guided: arguments.guided,
            allows_incomplete: arguments.allow_incomplete,
            out: &out,
            extent: &extent,
            sources: &items.sources(),
            corpus,
            entries: &entries,
            invalid_files: &invalid_files,
        };
        let mut stdout = output::stdout();
        let mut print = |line: &Line| -> Result<(), CliError> {
            if arguments.json && printed.insert((line.key, line.record.fingerprint.clone())) {
                stdout.write_all(directory::sweep_line(line)?.as_bytes())?;
            }
            Ok(())
        };
        let mut has_printed = Ok(());
        let session = Session::open(&items, &options, &mut |line| {
            if has_printed.is_ok() {
                has_printed = print(line);
            }
        })?;
        has_printed?;
        // Opening the results may have created the same file that --junit names.
        arguments.junit.as_deref().map(output::refuse_input).transpose()?;
        let swept = session.run(&mut print)?;
        let Some(mut swept) = swept else { return Ok(Status::Broken) };
        report.print_counts(&mut stdout, &swept)?;
        swept.explain_worst(&items, &options)?;
        report.publish(&mut stdout, &swept)
    })?;
    Ok(if invalid.is_empty() { status } else { status.max(Status::BadInput) })
}

/// Names the files of which no swept variant has `[chaos]`, since their seeds change only the timing.
fn describe_undrawn_faults(scenarios: &[Configuration<'_>]) -> Vec<String> {
    let (mut warnings, mut without_chaos) = (Vec::new(), Vec::new());
    for variants in scenarios.chunk_by(|one, next| one.file == next.file) {
        if variants.iter().any(|variant| variant.scenario.chaos.is_some()) {
            continue;
        }
        let scenario = &variants[0].scenario;
        let draws = |name: &&String| scenario.with_variant(name).is_ok_and(|variant| variant.chaos.is_some());
        let built_in = scenario.has_built_in_search().then(|| scenario::SEARCH.to_owned());
        match scenario.variants.iter().map(|variant| &variant.name).chain(&built_in).find(draws) {
            Some(other) => warnings.push(format!(
                "no faults were drawn for {}; its variant `{other}` draws them: pass --variant {other}",
                name_of(scenario.name(), scenario.variant())
            )),
            None => without_chaos.push(scenario.name().to_owned()),
        }
    }
    if !without_chaos.is_empty() {
        let names = runner::programs::files::list(&without_chaos);
        warnings
            .push(format!("no faults were drawn for {names}, so the seeds differ only in timing; [chaos] draws them"));
    }
    warnings
}

/// The scenarios of a sweep, and the files of its folders that have an error.
pub(super) struct Loaded<'a> {
    pub scenarios: Vec<(&'a Path, Scenario)>,
    pub invalid: Vec<&'a Path>,
}

/// Loads each chosen variant. A plan or an invalid file is an error if it is named, and is left out if it is in a folder.
pub(super) fn load<'a>(arguments: &Sweep, files: &'a [PathBuf]) -> Result<Loaded<'a>, CliError> {
    let (mut scenarios, mut invalid, mut plans) = (Vec::new(), Vec::new(), 0);
    // The default variant usually draws no faults. Crash points replace the faults, so the others would repeat its table.
    let all_variants = arguments.variants.all_variants || !arguments.crash_points;
    let choice = Variants { variant: arguments.variants.variant.clone(), all_variants };
    for path in files {
        let is_named = arguments.scenarios.contains(path);
        // `--variant` and `--set` are not meant for a saved plan, and may not apply to it.
        if !is_named && input::scenario(path, &Changes::default(), None).is_ok_and(|it| it.is_plan()) {
            plans += 1;
            continue;
        }
        let variants = input::variants(path, &arguments.changes, &choice);
        match variants.and_then(|variants| prepare_originals(arguments, &variants).map(|()| variants)) {
            Ok(variants) if variants.iter().any(Scenario::is_plan) => return Err(plan_error(path)),
            Ok(mut variants) => {
                if !arguments.crash_points {
                    add_built_in_search(&mut variants);
                }
                scenarios.extend(variants.into_iter().map(|scenario| (path.as_path(), scenario)));
            }
            Err(error) if is_named => return Err(error),
            Err(error) => {
                runner::progress::print_error(&error);
                invalid.push(path.as_path());
            }
        }
    }
    if plans > 0 {
        errln!("note: saved plans have one seed, so `odradek test` runs them and a sweep skips them: {plans}");
    }
    if scenarios.is_empty() {
        return Err(CliError::input("error: there is no valid scenario to sweep"));
    }
    Ok(Loaded { scenarios, invalid })
}

/// Adds the built-in variant `search` to a scenario without random faults or variants.
fn add_built_in_search(variants: &mut Vec<Scenario>) {
    let [scenario] = variants.as_slice() else { return };
    if !scenario.is_searched_in_sweeps() {
        return;
    }
    let search = scenario.with_variant(scenario::SEARCH).map_err(CliError::from);
    match search.and_then(|mut search| input::containers::resolve_scenario(&mut search).map(|()| search)) {
        Ok(search) => variants.push(search),
        // `--set` may name a written fault, which the search does not have.
        Err(error) => {
            errln!("note: {} is swept without the built-in variant `search`, which gives this {error}", scenario.name())
        }
    }
}

fn plan_error(file: &Path) -> CliError {
    CliError::input(format!("error: {} is a plan: it has one seed; use `odradek replay`", file.display()))
}

/// Loads the chosen variants of one scenario with each value.
fn load_varied<'a>(arguments: &Sweep, files: &'a [PathBuf], vary: &Vary) -> Result<Vec<Configuration<'a>>, CliError> {
    let [file] = files else {
        return Err(CliError::input(format!("error: --vary needs one scenario, and {} are given", files.len())));
    };
    if vary.values.iter().any(|value| is_secret(&vary.path, value)) {
        let help = "its values would be the names of rows and folders. Write a [[variant]] for each";
        return Err(CliError::input(format!("error: --vary cannot change the secret {}: {help}", vary.path)));
    }
    let (source, mut configurations) = (input::source::Source::find(file)?, Vec::new());
    for value in &vary.values {
        let mut changes = arguments.changes.clone();
        changes.set.push(format!("{}={value}", vary.path));
        let variants = input::variants_of(&source, &changes, &arguments.variants)?;
        if variants.iter().any(Scenario::is_plan) {
            return Err(plan_error(file));
        }
        prepare_originals(arguments, &variants)?;
        for (index, scenario) in variants.into_iter().enumerate() {
            let variant = scenario.variant().map(str::to_owned);
            let varied = Varied { path: vary.path.clone(), value: value.clone(), variant };
            configurations.push((index, configuration(file, scenario, &changes, Some(varied))));
        }
    }
    // The values of one variant are neighbours in the table.
    sorted::sort_by_key(&mut configurations, |(index, _)| *index);
    Ok(configurations.into_iter().map(|(_, configuration)| configuration).collect())
}

fn configuration<'a>(
    file: &'a Path,
    scenario: Scenario,
    changes: &Changes,
    varied: Option<Varied>,
) -> Configuration<'a> {
    let command = command_without_seed(file, changes, scenario.variant(), None);
    Configuration::new(file, scenario, command, varied)
}

/// Prepares the originals for the sweep's first seed.
fn prepare_originals(arguments: &Sweep, variants: &[Scenario]) -> Result<(), CliError> {
    for scenario in variants.iter().filter(|it| it.original().is_selected() && !it.is_plan()) {
        let plan = scenario.resolve(arguments.seeds.as_ref().map_or(1, |seeds| seeds.start), None)?;
        if arguments.guided {
            originals::refuse(&plan, "--guided needs the events from inside the brokers", "use --seeds alone")?;
        }
        originals::prepare(&if arguments.crash_points { crash_points::without_faults(&plan) } else { plan })?;
    }
    Ok(())
}

/// Merges the results of several sweeps or shards.
pub fn merge(arguments: &Merge) -> Result<Status, CliError> {
    ledger::read(&arguments.ledger)?;
    let file = |path: &PathBuf| if path.is_dir() { path.join(RESULTS) } else { path.clone() };
    let files: Vec<PathBuf> = arguments.results.iter().map(file).collect();
    files.iter().for_each(|file| input::file::protect(file));
    arguments.junit.as_deref().map(|path| output::check(path, JUNIT)).transpose()?;
    arguments.corpus.as_deref().map(corpus::create).transpose()?;
    let (present, absent): (Vec<_>, Vec<_>) = files.iter().partition(|file| file.try_exists().unwrap_or(true));
    let Merge { allow_incomplete: allows_incomplete, json, junit, ledger, .. } = arguments;
    let report = Report {
        shard: false,
        allows_incomplete: *allows_incomplete,
        json: *json,
        is_verbose: arguments.verbose,
        junit: junit.as_deref(),
        ledger,
        warnings: Vec::new(),
    };
    let merged = sweep::merge(&present, &absent)?;
    report.print_counts(&mut output::stdout(), &merged)?;
    let status = report.publish(&mut output::stdout(), &merged)?;
    arguments.corpus.iter().try_for_each(|target| corpus::collect(&present, target))?;
    Ok(if absent.is_empty() { status } else { status.max(Status::BadInput) })
}

/// The options for reporting a sweep's results.
struct Report<'a> {
    shard: bool,
    allows_incomplete: bool,
    json: bool,
    is_verbose: bool,
    junit: Option<&'a Path>,
    ledger: &'a Path,
    /// The warnings about the sweep as a whole.
    warnings: Vec<String>,
}

impl Report<'_> {
    fn summary(&self, swept: &Swept) -> Summary {
        let mut summary = swept.summary(self.shard);
        summary.warnings.extend(self.warnings.iter().cloned());
        summary
    }

    /// Prints the part of the summary that needs no further run.
    fn print_counts(&self, stdout: &mut impl Write, swept: &Swept) -> Result<(), CliError> {
        if !self.json {
            stdout.write_all(
                crate::screens::sweep::counts(&self.summary(swept), &program(), self.is_verbose).as_bytes(),
            )?;
            stdout.flush()?;
        }
        Ok(())
    }

    /// Prints the rest, and writes the files.
    fn publish(&self, stdout: &mut impl Write, swept: &Swept) -> Result<Status, CliError> {
        let (aggregate, summary) = (&swept.aggregate, self.summary(swept));
        // Report the failures even if the ledger cannot be written.
        let known = ledger::update(self.ledger, aggregate.failing(), SystemTime::now()).unwrap_or_else(|error| {
            errln!("{error}");
            runner::progress::print_warning("the ledger was not updated");
            ledger::KnownFailures::new()
        });
        runner::progress::report_warnings(&summary.warnings, summary.checks.conclusion());
        markdown::append(|| markdown::sweep(&summary, &program(), &known));
        if self.json {
            output::write_json(stdout, &summary)?;
        } else {
            stdout
                .write_all(crate::screens::sweep::failures(&summary, &program(), &known, self.is_verbose).as_bytes())?;
        }
        // Write the file last, so that the summary is printed even if this fails.
        if let Some(path) = self.junit {
            junit::write(path, aggregate, &summary, self.allows_incomplete)?;
        }
        Ok(Status::of(summary.checks.conclusion(), self.allows_incomplete))
    }
}
