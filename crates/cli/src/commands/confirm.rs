//! `odradek confirm`: repeats a run on a real broker and prints both results side by side.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};

use confirm::{Answer, Cluster, Comparison, ConfirmError, Installation, RealPlan};
use scenario::{Plan, System};
use serde::Serialize;
use sim::{Outcome, RunOptions};
use trace::Mode;

use super::serve::INTERRUPTED;
use super::serve_scenario::{DataFolder, load_one_variant, run_in_real_time};
use crate::Status;
use crate::arguments::Confirm;
use crate::directory::PLAN;
use crate::error::CliError;
use crate::profile::{FoundInstallation, Profile};
use crate::{input, output, programs};

/// Runs the plan in the simulator and on the real broker, and reports whether the results agree.
pub fn confirm(arguments: &Confirm) -> Result<Status, CliError> {
    let broken = |error: ConfirmError| CliError::broken(format!("error: {error}"));
    if confirm::is_in_namespaces() {
        std::thread::spawn(|| {
            confirm::wait_for_parent_exit();
            errln!("interrupted: there is no result");
            std::process::exit(INTERRUPTED);
        });
    }
    let mut plan = plan(arguments)?;
    let help =
        "to confirm the broker's part, remove `command` and the stubs, so that built-in services run in their place";
    programs::refuse_in_real_time(&plan, "confirm", help)?;
    let installation = installation(arguments, &plan).map_err(|error| CliError::input(format!("error: {error}")))?;
    if !confirm::is_in_namespaces() {
        let code = confirm::reexec_in_namespaces().map_err(broken)?.code();
        let statuses = [Status::Good, Status::Failed, Status::BadInput, Status::NotComparable];
        return Ok(statuses.into_iter().find(|status| code == Some(*status as i32)).unwrap_or(Status::Broken));
    }
    let in_memory = Path::new(confirm::MEMORY_FOLDER).join("data");
    let data = DataFolder::new(Some(arguments.data.as_deref().unwrap_or(&in_memory)))?;
    errln!("{} seed {}: simulating", plan.name, plan.seed);
    let ours = confirm::simulate(&mut plan).map_err(broken)?;
    let real = RealPlan::for_installation(&plan, &ours.events, &installation);
    for obstacle in &real.left_out {
        errln!("left out: {obstacle}");
    }
    if !real.left_out.is_empty() {
        errln!("the answer will be \"not comparable\"; running the rest of the plan");
    }
    let cluster =
        Cluster::start_installation(&real, &installation, &data.path, &|line| errln!("{line}")).map_err(broken)?;
    let options = RunOptions { trace: Mode::Full, ..RunOptions::default() };
    let theirs = run_in_real_time(&real.plan, &options, || cluster.run(&options))?;
    let comparison = Comparison::new(&real, &ours, &theirs);
    let text = match arguments.json {
        true => {
            let record = Record::new(&plan, &installation, &comparison, [&ours, &theirs]);
            serde_json::to_string(&record).map_err(CliError::broken)? + "\n"
        }
        false => table(&plan, &installation, &comparison) + "\n" + &conclusion(&installation, &comparison),
    };
    output::stdout().write_all(text.as_bytes())?;
    Ok(status(comparison.answer()))
}

fn status(answer: Answer) -> Status {
    match answer {
        Answer::Agrees => Status::Good,
        Answer::Differs => Status::Failed,
        Answer::NotComparable => Status::NotComparable,
    }
}

/// Loads the plan from a run directory, a plan file or a scenario.
fn plan(arguments: &Confirm) -> Result<Plan, CliError> {
    let file = if arguments.what.is_dir() { arguments.what.join(PLAN) } else { arguments.what.clone() };
    input::resolve(&load_one_variant(&file, &arguments.changes, arguments.variant.as_deref())?, arguments.seed, None)
}

/// Finds the real broker for the plan, and checks that it can run the plan's cluster.
fn installation(arguments: &Confirm, plan: &Plan) -> FoundInstallation {
    let installation = (Profile::of(plan.system).find_installation)(arguments, plan)?;
    installation.check(plan)?;
    Ok(installation)
}

/// The folder that the option for the plan's broker names, or else the environment `variable`.
///
/// # Errors
/// If the option of another broker is given.
pub fn given_folder(arguments: &Confirm, plan: &Plan, variable: &str) -> Result<Option<PathBuf>, String> {
    let (name, system) = (&plan.name, plan.system);
    match System::ALL.iter().find_map(|it| Some((*it, (Profile::of(*it).installation_option)(arguments)?))) {
        Some((given, folder)) if given == system => Ok(Some(folder)),
        Some((other, _)) => Err(format!("{name} is for {}: replace --{other} with --{system} DIR", system.title())),
        None => Ok(std::env::var_os(variable).filter(|folder| !folder.is_empty()).map(PathBuf::from)),
    }
}

fn table(plan: &Plan, installation: &Installation, Comparison { rows, .. }: &Comparison) -> String {
    let (run, real) = (format!("{} seed {}", plan.name, plan.seed), installation.title());
    let mut table = state::Columns::new(&[&run, "simulated", &real, ""], 4);
    for row in rows {
        let mark = if row.agrees { "" } else { "differs" };
        table.add([row.what.clone(), row.ours.clone(), row.theirs.clone(), mark.to_owned()]);
    }
    table.render()
}

/// Renders the notes and the obstacles, with the answer as the last line.
fn conclusion(installation: &Installation, comparison: &Comparison) -> String {
    let Comparison { rows, obstacles, notes } = comparison;
    let differing: Vec<&str> = rows.iter().filter(|row| !row.agrees).map(|row| row.what.as_str()).collect();
    let incomparable: Vec<&str> = obstacles.iter().map(|obstacle| obstacle.what.as_str()).collect();
    let answer = match comparison.answer() {
        Answer::Agrees => "agrees".to_owned(),
        Answer::Differs => format!("differs: {}", differing.join("; ")),
        Answer::NotComparable => format!("is not comparable: {}", incomparable.join("; ")),
    };
    let notes = notes.iter().map(|note| format!("note: {note}\n"));
    let reasons = obstacles.iter().map(|obstacle| format!("{obstacle}\n"));
    notes.chain(reasons).chain([format!("real {} {answer}\n", installation.title())]).collect()
}

/// The output of `--json`.
#[derive(Serialize)]
struct Record<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    schema: u32,
    scenario: &'a str,
    seed: u64,
    /// The real broker's version, under the name of its system.
    #[serde(flatten)]
    version: BTreeMap<&'static str, &'a str>,
    answer: &'static str,
    agrees: bool,
    not_comparable: Vec<Obstacle<'a>>,
    notes: &'a [String],
    rows: Vec<ComparedRow<'a>>,
    simulated: &'a sim::RunRecord,
    real: &'a sim::RunRecord,
}

#[derive(Serialize)]
struct ComparedRow<'a> {
    what: &'a str,
    simulated: &'a str,
    real: &'a str,
    agrees: bool,
}

#[derive(Serialize)]
struct Obstacle<'a> {
    what: &'a str,
    reason: &'a str,
}

impl<'a> Record<'a> {
    fn new(
        plan: &'a Plan,
        installation: &'a Installation,
        comparison: &'a Comparison,
        [ours, theirs]: [&'a Outcome; 2],
    ) -> Record<'a> {
        let compared = comparison.rows.iter().map(|row| ComparedRow {
            what: &row.what,
            simulated: &row.ours,
            real: &row.theirs,
            agrees: row.agrees,
        });
        Record {
            kind: "confirm",
            schema: 1,
            scenario: &plan.name,
            seed: plan.seed,
            version: [(installation.system().name(), installation.version())].into(),
            answer: match comparison.answer() {
                Answer::Agrees => "agrees",
                Answer::Differs => "differs",
                Answer::NotComparable => "not-comparable",
            },
            agrees: comparison.answer() == Answer::Agrees,
            not_comparable: comparison
                .obstacles
                .iter()
                .map(|it| Obstacle { what: &it.what, reason: &it.reason })
                .collect(),
            notes: &comparison.notes,
            rows: compared.collect(),
            simulated: &ours.record,
            real: &theirs.record,
        }
    }
}

#[cfg(test)]
mod tests {
    use confirm::Kafka;

    use super::*;

    #[test]
    fn each_answer_has_its_own_last_line_and_exit_status() {
        let installation = Installation::Kafka(Kafka { version: "4.3.2".into(), jars: "libs".into() });
        let power = confirm::Obstacle { what: "fault power".into(), reason: "no cc".into() };
        for (agrees, obstacles, text, code) in [
            (true, vec![], "real Kafka 4.3.2 agrees\n", 0),
            (false, vec![], "real Kafka 4.3.2 differs: failed\n", 1),
            (true, vec![power], "fault power: no cc\nreal Kafka 4.3.2 is not comparable: fault power\n", 4),
        ] {
            let row = confirm::Row { what: "failed".into(), ours: "0".into(), theirs: "1".into(), agrees };
            let comparison = Comparison { rows: vec![row], obstacles, notes: Vec::new() };
            assert_eq!(
                (conclusion(&installation, &comparison).as_str(), status(comparison.answer()) as u8),
                (text, code)
            );
        }
    }

    /// Kafka's column is copied from the page, because it differs from run to run.
    #[test]
    fn the_sample_in_the_docs_matches_the_simulation() {
        let page = include_str!("../../../../docs/guides/confirm.md");
        let sample = page.split("```text\n").nth(1).and_then(|rest| rest.split("```").next()).unwrap();
        let plan = input::plan(Path::new("acks-one-loses"), &Default::default(), None, None).unwrap();
        let outcome = sim::run_plan(&plan, &RunOptions { trace: Mode::Full, ..RunOptions::default() }).unwrap();
        let mut rows = confirm::compare(&plan, &outcome, &outcome);
        for (row, line) in rows.iter_mut().zip(sample.lines().skip(1)) {
            row.theirs = line.rsplit("  ").next().unwrap().trim().to_owned();
        }
        let installation = Installation::Kafka(Kafka { version: "3.6.1".into(), jars: "libs".into() });
        let comparison = Comparison { rows, obstacles: Vec::new(), notes: Vec::new() };
        assert_eq!(table(&plan, &installation, &comparison) + "\n" + &conclusion(&installation, &comparison), sample);
    }
}
