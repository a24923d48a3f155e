//! `odradek run`: runs scenarios with one seed and prints the results.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anstyle::Style;
use figures::table::{Figures, Series, Table};
use outcome::{Conclusion, RunRecord, ViolationRecord};
use plan::Plan;
use runner::directory::{Draft, Location, PLAN, continue_option};
use runner::error::CliError;
use runner::report::main_violation;
use runner::{Job, Pool, Report, Status, directory, programs, shell_quote};
use scenario::Scenario;

use super::several;
use super::several::FileStatuses;
use crate::arguments::command_line::{crash_points_command, program, run_command, sweep_command};
use crate::arguments::{Changes, RUN_TIMEOUT, Run, TraceMode, Variants};
use crate::input::originals;
use crate::input::source::is_standard_input;
use crate::output::Screen;
use crate::screens::result;
use crate::{input, output};

/// The timeout of a command that has no `--timeout`.
pub fn run_timeout(plan: &Plan) -> Duration {
    originals::timeout(None, RUN_TIMEOUT, [plan])
}

/// Runs every scenario named, and every variant of it.
pub fn run(arguments: &Run) -> Result<Status, CliError> {
    let files = input::scenario_files(&arguments.scenarios)?;
    if arguments.out.is_some() && files.len() > 1 {
        return Err(CliError::input("error: --out names the folder of one run, but several scenarios are given"));
    }
    // All input is checked before anything runs. Only a file that was found in a folder may be invalid.
    let mut statuses = FileStatuses::default();
    let mut cases: Vec<(&PathBuf, Vec<Case>)> = Vec::new();
    for path in &files {
        match load_cases(arguments, path) {
            Ok(variants) => cases.push((path, variants)),
            Err(error) if arguments.scenarios.contains(path) => return Err(error),
            Err(error) => statuses.add(path, Err(error))?,
        }
    }
    input::warn(cases.iter().flat_map(|(_, variants)| variants.iter().map(|case| &case.plan)));
    let has_folder = arguments.scenarios.iter().any(|path| input::is_folder(path));
    let has_headings = has_folder && !arguments.json;
    for (path, variants) in &cases {
        if has_headings {
            several::print_heading(path)?;
        }
        let result = match variants.as_slice() {
            [case] => run_single(arguments, path, case),
            variants => compare_variants(arguments, path, variants),
        };
        match result {
            Ok(conclusion) => statuses.add_verdict(path, conclusion, arguments.allow_incomplete),
            Err(error) if has_folder => statuses.add(path, Err(error))?,
            Err(error) => return Err(error),
        }
        if has_headings {
            writeln!(output::stdout())?;
        }
    }
    if has_headings {
        statuses.print("passed")?;
    }
    Ok(statuses.worst())
}

/// Loads a scenario, and resolves each chosen variant.
fn load_cases(arguments: &Run, path: &Path) -> Result<Vec<Case>, CliError> {
    let mut cases = Vec::new();
    for scenario in input::variants(path, &arguments.changes, &arguments.variants)? {
        let plan = input::resolve(&scenario, arguments.seed, arguments.schedule_seed)?;
        let plan = scenario.continue_plan(plan, &arguments.continuations)?;
        originals::prepare(&plan)?;
        let sweep = sweep_command(path, &arguments.changes, &sweep_options(&arguments.variants, &scenario));
        cases.push(Case { plan, scenario: Some(scenario), sweep });
    }
    Ok(cases)
}

/// Runs a plan that has no file, like one from standard input.
pub fn run_generated(plan: Plan, verbose: bool, json: bool) -> Result<Status, CliError> {
    let arguments = Run {
        scenarios: vec!["-".into()],
        seed: None,
        variants: Variants { variant: None, all_variants: false },
        out: None,
        trace: TraceMode::Full,
        schedule_seed: None,
        continuations: Vec::new(),
        changes: Changes::default(),
        verbose,
        allow_incomplete: false,
        json,
    };
    let case = Case { plan, scenario: None, sweep: String::new() };
    run_single(&arguments, &arguments.scenarios[0], &case).map(|conclusion| Status::of(conclusion, false))
}

/// A plan to run, and the variant that it comes from.
struct Case {
    plan: Plan,
    /// `None` for a generated plan.
    scenario: Option<Scenario>,
    /// The arguments that sweep the same scenario.
    sweep: String,
}

impl Case {
    fn job(&self) -> Job<'_> {
        let (plan, timeout) = (&self.plan, run_timeout(&self.plan));
        self.scenario.as_ref().map_or(Job::new(plan, timeout), |scenario| Job::of_scenario(scenario, plan, timeout))
    }
}

/// The options of the suggested sweep. The default variant usually draws no faults, so only the choice of another one is kept.
fn sweep_options(choice: &Variants, scenario: &Scenario) -> Vec<String> {
    match (scenario.default_variant(), &choice.variant) {
        (Some(default), Some(variant)) if variant != default => vec!["--variant".into(), variant.clone()],
        _ => Vec::new(),
    }
}

/// A run's report, the arguments that repeat it, and its directory.
struct FinishedRun {
    report: Report,
    again: String,
    run_directory: PathBuf,
    /// The content of `verdict.json`.
    verdict: String,
}

impl FinishedRun {
    fn conclusion(&self) -> Conclusion {
        self.report.outcome.record.conclusion()
    }
}

fn run_single(arguments: &Run, path: &Path, case: &Case) -> Result<Conclusion, CliError> {
    let pool = &mut Pool::new(None);
    let mut done = run_case(pool, arguments, path, case, arguments.out.clone())?;
    if !arguments.json {
        result::up_to_verdict(&done.report, arguments.verbose).print()?;
    }
    explain(pool, arguments, path, case, &mut done)?;
    if !arguments.json {
        let mut screen = result::below_verdict(&done.report, arguments.verbose);
        let mut commands = next_commands(arguments, path, case, &done);
        if !arguments.verbose {
            commands = first_commands(commands, done.conclusion(), done.report.explanation.is_some());
        }
        for (label, command) in commands {
            result::command(&mut screen, label, &format!("{} {command}", program()));
        }
        screen.print()?;
    }
    Ok(done.conclusion())
}

/// Suggests follow-up commands, each with its label and without the program's name.
fn next_commands(arguments: &Run, path: &Path, case: &Case, done: &FinishedRun) -> Vec<(&'static str, String)> {
    let plan = &case.plan;
    let directory = shell_quote(&done.run_directory.display().to_string());
    let mut commands = vec![("again", done.again.clone())];
    let outcome = &done.report.outcome;
    let has_only_waits =
        arguments.trace != TraceMode::None && outcome.record.violations.is_empty() && !outcome.story.waits.is_empty();
    if has_only_waits {
        commands.push(("why", format!("show {directory} --why wait:1")));
    }
    if !arguments.verbose {
        commands.push(("more", format!("{} --verbose", done.again)));
    }
    if done.report.outcome.record.violations.is_empty()
        && done.conclusion() == Conclusion::Pass
        && !is_standard_input(path)
    {
        if crash_points::check(plan).is_ok() {
            let variant = arguments.variants.variant.as_deref();
            commands.push(("steps", crash_points_command(path, &arguments.changes, variant)));
        }
        commands.push(("sweep", case.sweep.clone()));
    }
    if done.report.programs.is_some() {
        commands.push(("logs", format!("show {directory} --output")));
    }
    if arguments.trace != TraceMode::None {
        commands.extend(trace_commands(&done.report, &directory));
    }
    if done.conclusion() != Conclusion::Fail || programs::fails_at_start(&done.report.outcome.record) {
        return commands;
    }
    if plan.has_processes() || !plan.stubs.is_empty() {
        commands.push(("small", format!("shrink {directory}")));
    }
    // A real broker has none of the flaws, so `confirm` cannot reproduce their effects.
    if plan.has_cluster() && plan.machines().flaws.is_empty() && !plan.original.is_selected() {
        commands.push(("real", format!("confirm {directory} --simulated")));
    }
    commands
}

/// Keeps the next command, and the one that prints the rest. An explained failure needs only the first, and another failure three.
fn first_commands(
    commands: Vec<(&'static str, String)>,
    conclusion: Conclusion,
    is_explained: bool,
) -> Vec<(&'static str, String)> {
    let first_of = |labels: &[&str], count: usize| -> Vec<_> {
        labels.iter().filter_map(|label| commands.iter().find(|(it, _)| it == label).cloned()).take(count).collect()
    };
    match conclusion {
        Conclusion::Fail if is_explained => first_of(&["why", "more"], 1),
        Conclusion::Fail => first_of(&["again", "why", "logs", "look", "more"], 3),
        _ => [first_of(&["why", "steps", "sweep", "logs", "look"], 1), first_of(&["more"], 1)].concat(),
    }
}

/// Runs all variants of a scenario with one seed and compares them in tables.
fn compare_variants(arguments: &Run, path: &Path, variants: &[Case]) -> Result<Conclusion, CliError> {
    let (pool, mut done) = (&mut Pool::new(None), Vec::new());
    for case in variants {
        let out = arguments.out.as_ref().zip(case.job().variant).map(|(out, variant)| out.join(variant));
        let mut run = run_case(pool, arguments, path, case, out)?;
        explain(pool, arguments, path, case, &mut run)?;
        done.push(run);
    }
    let first = &variants[0].plan;
    if !arguments.json {
        let mut screen = Screen::default();
        screen.paragraph(Style::new().bold(), "", &format!("{}, seed {}: {}", first.name, first.seed, first.intent));
        screen.blank();
        add_figures(&mut screen, &done, arguments.verbose);
        for sim::Outcome { record, warnings, .. } in done.iter().map(|done| &done.report.outcome) {
            result::warnings(&mut screen, &format!("{}: ", record.variant.as_deref().unwrap_or_default()), warnings);
        }
        let unchecked =
            done.iter().filter_map(|done| runner::warnings::describe_unchecked(&done.report.outcome.record));
        for line in unchecked.collect::<sorted::Set<_>>() {
            screen.paragraph(Style::new(), "", &line);
            screen.blank();
        }
        add_programs(&mut screen, &done);
        for report in done.iter().map(|done| &done.report) {
            let prefix = format!("{}: ", report.outcome.record.variant.as_deref().unwrap_or_default());
            result::verdict(&mut screen, &prefix, report, arguments.verbose);
        }
        screen.blank();
        let program = program();
        done.iter().for_each(|it| result::command(&mut screen, "again", &format!("{program} {}", it.again)));
        if !is_standard_input(path) {
            result::command(&mut screen, "sweep", &format!("{program} {}", variants[0].sweep));
        }
        if arguments.trace != TraceMode::None {
            result::command(&mut screen, "look", &format!("{program} view {}", view_arguments(&done)));
        }
        screen.print()?;
    }
    Ok(done.iter().map(FinishedRun::conclusion).max().unwrap_or(Conclusion::Incomplete))
}

/// Adds the warnings of the variants' programs, and their last lines for each variant that failed.
fn add_programs(screen: &mut Screen, done: &[FinishedRun]) {
    let mut warnings = results::programs::Warnings::default();
    for Report { outcome: sim::Outcome { record, .. }, programs, .. } in done.iter().map(|done| &done.report) {
        let Some(programs) = programs else { continue };
        warnings.merge(&programs.summary.warnings);
        let prefix = format!("{}: ", record.variant.as_deref().unwrap_or_default());
        result::last_lines(screen, &prefix, &programs.summary.last_lines);
    }
    result::program_warnings(screen, &warnings);
}

/// Adds the table of the variants' figures, and that of their queues if the broker chooses among several.
fn add_figures(screen: &mut Screen, done: &[FinishedRun], verbose: bool) {
    let outcomes: Vec<&sim::Outcome> = done.iter().map(|done| &done.report.outcome).collect();
    let series_of = |outcome: &&sim::Outcome| {
        let mut series = Series::default();
        series.add(&Figures::of_variant(&outcome.record, outcome.measures.as_ref()), "");
        series.add_guarantees(outcome.system, &outcome.guarantees);
        series
    };
    let series: Vec<Series> = outcomes.iter().map(series_of).collect();
    let names = outcomes.iter().map(|outcome| outcome.record.variant.clone().unwrap_or_default());
    screen.append(crate::screens::figures::render(&Table::new(&Vec::from_iter(names.zip(&series))), verbose));
    result::note_missing_confirms(screen, done.iter().map(|done| &done.report));
    screen.blank();
    let Some(system) = outcomes.iter().find_map(|outcome| outcome.system) else { return };
    let records: Vec<&RunRecord> = outcomes.iter().map(|outcome| &outcome.record).collect();
    if outcomes.iter().all(|outcome| outcome.measures.is_none())
        && let Some(table) = (results::variants::readers(system).routing_table)(&records)
    {
        screen.table(&table);
        screen.blank();
    }
}

/// Returns the arguments of `view` that compare the first variant with one of another status, or else with the second.
fn view_arguments(done: &[FinishedRun]) -> String {
    let first = &done[0];
    let other = done.iter().find(|other| other.conclusion() != first.conclusion()).unwrap_or(&done[1]);
    let [one, other] = [first, other].map(|it| shell_quote(&it.run_directory.display().to_string()));
    format!("{one} --beside {other}")
}

/// Runs, and writes the run directory: `out`, or the default one.
fn run_case(
    pool: &mut Pool,
    arguments: &Run,
    path: &Path,
    case: &Case,
    out: Option<PathBuf>,
) -> Result<FinishedRun, CliError> {
    let Job { plan, variant, .. } = case.job();
    let (text, source, root) = (plan.to_toml(), directory::source_of(path), Path::new("runs"));
    let location = match out {
        Some(out) => Location::given(out, source),
        None => Location::below(root, &plan.name, variant, plan.seed, source)
            .continued(&arguments.continuations)
            .or_with_suffix(root, &text),
    };
    location.note_if_moved();
    let run_directory = location.directory.clone();
    let draft = Draft::for_plan(&run_directory, &text)?;
    let again = match is_standard_input(path) {
        // Standard input cannot be read again, so repeat the run from the saved plan.
        true => run_command(&run_directory.join(PLAN), &Changes::default(), None, plan.seed, None),
        false => {
            run_command(path, &arguments.changes, variant, plan.seed, arguments.schedule_seed)
                + &continue_option(&arguments.continuations)
        }
    };
    let job = Job {
        trace: arguments.trace.into(),
        trace_file: (arguments.trace != TraceMode::None).then(|| draft.trace()),
        again: format!("odradek {again}"),
        ..case.job()
    };
    let name = variant.as_ref().map_or(plan.name.clone(), |variant| format!("{}/{variant}", plan.name));
    let worker = &mut pool.workers(1)[0];
    let mut report = worker.run_with_display(&job, format!("{name} seed {}", plan.seed))?.finished()?;
    let directory = shell_quote(&run_directory.display().to_string());
    let why = trace_commands(&report, &directory).into_iter().find(|(label, _)| *label == "why");
    if let Some(explanation) = &mut report.explanation {
        explanation.command = why.map_or(again.clone(), |(_, command)| command);
    }
    let verdict = draft.save(plan, &report, &location)?;
    Ok(FinishedRun { report, again, run_directory, verdict })
}

/// Finds the cause of a failure by further runs, and stores it. Then prints the line of `--json`.
fn explain(pool: &mut Pool, arguments: &Run, path: &Path, case: &Case, done: &mut FinishedRun) -> Result<(), CliError> {
    if done.conclusion() == Conclusion::Fail {
        let Job { plan, variant, timeout, .. } = case.job();
        let source = if variant.is_none() { read_source(path, &arguments.changes) } else { None };
        let source = source.as_ref().map(|(name, text)| (name.as_str(), text.as_str()));
        let request = fixes::Request { source, shows_progress: true, ..fixes::Request::new(plan, timeout) };
        fixes::complete(pool.workers(runner::memory::max_jobs(plan)), request, &mut done.report);
        done.verdict = directory::store_explanation(&done.run_directory, &done.report)?;
    }
    if arguments.json {
        output::stdout().write_all(done.verdict.as_bytes())?;
    }
    Ok(())
}

/// The name and the text of a scenario's file. `None` if an option may have changed a setting, which is then on no line of it.
fn read_source(path: &Path, changes: &Changes) -> Option<(String, String)> {
    if !changes.set.is_empty() || !changes.properties.is_empty() {
        return None;
    }
    let file = input::source::on_disk(path).filter(|file| file.is_file())?;
    Some((file.display().to_string(), input::text(&file).ok()?))
}

/// Suggests commands that open a run directory's trace, at the main violation if there is one.
pub(super) fn trace_commands(report: &Report, directory: &str) -> Vec<(&'static str, String)> {
    let Some((number, violation)) = traced_violation(report) else {
        return vec![("look", format!("view {directory}"))];
    };
    let focus = violation.partition.as_ref().map(|partition| format!(" --focus {partition}")).unwrap_or_default();
    vec![
        ("why", format!("show {directory} --why violation:{number}")),
        ("look", format!("view {directory} --at violation:{number}{focus}")),
    ]
}

/// Returns the main violation and its number in the trace, unless a ring trace dropped it.
fn traced_violation(report: &Report) -> Option<(usize, &ViolationRecord)> {
    let (number, violation) = main_violation(&report.outcome.record)?;
    let dropped = report.outcome.record.violations.len().saturating_sub(report.traced_violations);
    (number > dropped).then(|| (number - dropped, violation))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::examples::hung;

    /// Builds a report with one violation per partition, of which the trace holds the last `traced_violations`.
    fn report(expected: &[bool], traced_violations: usize) -> Report {
        let mut record = hung();
        let one = record.violations.remove(0);
        let violation = |(partition, expected): (usize, &bool)| ViolationRecord {
            expected: *expected,
            partition: Some(format!("orders/{partition}")),
            ..one.clone()
        };
        record.violations = expected.iter().enumerate().map(violation).collect();
        Report { traced_violations, ..Report::of_record(&crate::input::examples::plan(), record) }
    }

    #[test]
    fn the_printed_commands_show_the_violation_that_failed_the_run() {
        let printed = |expected: &[bool], traced| -> String {
            trace_commands(&report(expected, traced), "runs/mail/1")
                .into_iter()
                .map(|(_, command)| command + "\n")
                .collect()
        };
        let full_trace = printed(&[true, false, false], 3);
        assert!(
            full_trace.contains("--why violation:2\n") && full_trace.contains("--at violation:2 --focus orders/1\n"),
            "{full_trace}"
        );
        let ring = printed(&[true, false, false], 2);
        assert!(ring.contains("--why violation:1\n") && ring.contains("--focus orders/1\n"), "{ring}");
        assert!(
            printed(&[true, true], 2).contains("--why violation:1\n"),
            "all violations are expected, so the first is shown"
        );
        assert!(!printed(&[false, true], 1).contains("violation:"), "the ring has dropped it");
    }
}
