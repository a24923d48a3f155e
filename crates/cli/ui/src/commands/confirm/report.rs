//! Prints a comparison as a table or as JSON.

use std::collections::BTreeMap;
use std::io::Write;

use confirm::{Answer, Comparison};
use plan::Plan;
use runner::Status;
use runner::error::CliError;
use runner::files::lines::json_line;
use serde::Serialize;
use sim::Outcome;

use crate::arguments::Confirm;
use crate::output;

/// Prints the comparison of the built-in brokers' run with that of the release `version`, and returns its status.
pub fn print(
    arguments: &Confirm,
    plan: &Plan,
    version: &str,
    comparison: &Comparison,
    runs: [&Outcome; 2],
) -> Result<Status, CliError> {
    let text = match arguments.json {
        true => json_line(&Record::new(plan, version, comparison, runs))?,
        false => table(plan, version, comparison) + "\n" + &conclusion(&title(plan, version), comparison),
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

fn title(plan: &Plan, version: &str) -> String {
    format!("{} {version}", plan.system().title())
}

fn table(plan: &Plan, version: &str, Comparison { rows, .. }: &Comparison) -> String {
    let (run, real) = (format!("{} seed {}", plan.name, plan.seed), title(plan, version));
    let ours = if plan.original.is_selected() { "built-in" } else { "simulated" };
    let mut table = state::Columns::new(&[&run, ours, &real, ""], 4);
    for row in rows {
        let mark = if row.agrees { "" } else { "differs" };
        table.add([row.what.clone(), row.ours.clone(), row.theirs.clone(), mark.to_owned()]);
    }
    table.render()
}

/// Renders the notes and the obstacles, with the answer as the last line.
fn conclusion(title: &str, comparison: &Comparison) -> String {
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
    notes.chain(reasons).chain([format!("real {title} {answer}\n")]).collect()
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
    /// `real` or `simulated`: the time in which the real broker ran.
    time: &'static str,
    answer: &'static str,
    agrees: bool,
    not_comparable: Vec<Obstacle<'a>>,
    notes: &'a [String],
    rows: Vec<ComparedRow<'a>>,
    simulated: &'a outcome::RunRecord,
    real: &'a outcome::RunRecord,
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
        version: &'a str,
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
            version: [(plan.system().name(), version)].into(),
            time: if plan.original.is_selected() { "simulated" } else { "real" },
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
    use std::path::Path;

    use sim::RunRequest;
    use trace::Mode;

    use super::*;
    use crate::input;

    #[test]
    fn each_answer_has_its_own_last_line_and_exit_status() {
        let power = confirm::Obstacle { what: "fault power".into(), reason: "no cc".into() };
        for (agrees, obstacles, text, code) in [
            (true, vec![], "real Kafka 4.3.2 agrees\n", 0),
            (false, vec![], "real Kafka 4.3.2 differs: failed\n", 1),
            (true, vec![power], "fault power: no cc\nreal Kafka 4.3.2 is not comparable: fault power\n", 4),
        ] {
            let row = confirm::Row { what: "failed".into(), ours: "0".into(), theirs: "1".into(), agrees };
            let comparison = Comparison { rows: vec![row], obstacles, notes: Vec::new() };
            assert_eq!(
                (conclusion("Kafka 4.3.2", &comparison).as_str(), status(comparison.answer()) as u8),
                (text, code)
            );
        }
    }

    /// Kafka's column is copied from the page, because it needs the original broker. tests/external/guides checks it.
    #[test]
    fn the_sample_in_the_docs_matches_the_simulation() {
        let page = include_str!("../../../../../../docs/guides/original.md");
        let (_, output) = page.split_once("$ odradek confirm acks-one-loses --original 3.6.1\n...\n").unwrap();
        let (sample, _) = output.split_once("```").unwrap();
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/acks-one-loses.toml");
        let mut plan = input::plan(Path::new(file)).unwrap();
        let outcome = sim::run(&plan, RunRequest { trace: Mode::Full, ..RunRequest::default() }).unwrap();
        let mut rows = confirm::compare(&plan, &outcome, &outcome);
        for (row, line) in rows.iter_mut().zip(sample.lines().skip(1)) {
            row.theirs = line.rsplit("  ").next().unwrap().trim().to_owned();
        }
        let comparison = Comparison { rows, obstacles: Vec::new(), notes: Vec::new() };
        plan.original.release = Some("3.6.1".to_owned());
        assert_eq!(table(&plan, "3.6.1", &comparison) + "\n" + &conclusion("Kafka 3.6.1", &comparison), sample);
    }
}
