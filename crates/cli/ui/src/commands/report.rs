//! `odradek report`: writes a run as one HTML file. `report_sweep` does so for the folder of a sweep.

use std::io::Write;
use std::path::{Path, PathBuf};

use outcome::RunRecord;
use results::explanation::{Explanation, Observed, report_of};
use runner::directory::{DIGEST, PLAN, REPORT, TRACE};
use runner::error::CliError;
use runner::report::main_violation;
use runner::{Status, directory, programs};
use trace::{Event, EventKind, Journey};

use crate::arguments::Report as Arguments;
use crate::brokers::{View, cluster_system};
use crate::report::replay::{self, Replay};
use crate::report::{HTML, Report, annotations, application, html, lanes};
use crate::{input, output};

/// Writes the report of a run directory or of a sweep.
pub fn report(arguments: &Arguments) -> Result<Status, CliError> {
    let directory = arguments.directory.as_path();
    let report_path = arguments.out.clone().unwrap_or_else(|| directory.join(REPORT));
    match super::report_sweep::pages(directory)? {
        Some(pages) => {
            let replay = read_replay(arguments, &report_path, &super::report_sweep::examples(directory, &pages))?;
            super::report_sweep::write(directory, &pages, replay.as_ref(), &report_path, arguments.sarif.as_deref())?;
            if arguments.annotations {
                output::print_workflow_commands(&annotations::of_pages(&pages))?;
            }
        }
        None if arguments.sarif.is_some() || arguments.annotations => {
            let option = if arguments.annotations { "--annotations" } else { "--sarif" };
            return Err(CliError::input(format!(
                "error: {option} needs the folder of a sweep, and {} has none",
                directory.display()
            )));
        }
        None => {
            let record = read_record(directory)?;
            let replay = read_replay(arguments, &report_path, &[directory.to_owned()])?;
            write_run(directory, &record, replay.as_ref(), &report_path)?;
        }
    }
    // The stream may be standard output itself.
    if !output::is_stream(&report_path) {
        writeln!(output::listing(), "{}", report_path.display())?;
    }
    Ok(Status::Good)
}

/// The viewer with the traces of these runs, unless the page has only text.
fn read_replay(arguments: &Arguments, report_path: &Path, runs: &[PathBuf]) -> Result<Option<Replay>, CliError> {
    // No note about the viewer precedes this error.
    output::check(report_path, HTML)?;
    if arguments.text_only || runs.is_empty() {
        return Ok(None);
    }
    let replay = input::viewer::read()?.map(|viewer| Replay::read(viewer, runs)).transpose()?;
    if !replay.as_ref().is_some_and(Replay::has_recordings) && replay::is_in(report_path) {
        return Err(CliError::input(format!(
            "error: {} has a replay, which the new page would lack\nhelp: write to another file with --out, or replace it with --text-only",
            report_path.display()
        )));
    }
    Ok(replay)
}

pub(super) fn read_record(directory: &Path) -> Result<RunRecord, CliError> {
    directory::read_record(directory)?.ok_or_else(|| {
        let name = directory.display();
        CliError::input(format!(
            "error: {name} is not a run directory: verdict.json not found\nhelp: `odradek run` writes one"
        ))
    })
}

pub(super) fn write_run(
    directory: &Path,
    record: &RunRecord,
    replay: Option<&Replay>,
    report_path: &Path,
) -> Result<(), CliError> {
    let path = directory.join(PLAN);
    let text = input::text(&path)?;
    let plan = scenario::parse_plan(&path.display().to_string(), &plan::secrets::without_references(&text))?;
    let digest = directory.join(DIGEST);
    let digest = if digest.exists() { input::text(&digest)? } else { String::new() };
    output::check(report_path, HTML)?;
    let Traced { build, events, journeys } = read_trace(directory)?;
    let has_trace = !events.is_empty();
    let violation = main_violation(record).and_then(|(_, it)| violation_event(&events, &it.signature));
    let labels = application::own_nodes(&plan);
    let own_nodes: Vec<String> = labels.keys().map(ToString::to_string).collect();
    let mut lanes = has_trace.then(|| lanes::lanes(&events, &own_nodes).with_violations(&record.violations));
    let cluster = (View::of(&plan).new_report)(&plan, record, &events, violation, lanes.as_mut());
    // The plan of an earlier release has its secrets.
    let document = plan.document();
    let hides_passwords = document.values().next().is_some();
    let without_passwords = document.masked();
    let story = has_trace.then(|| sim::story(&plan, &events));
    let stored = runner::directory::read_verdict(directory)?.and_then(|verdict| verdict.explanation);
    let report = main_violation(record).and_then(|(_, violation)| report_of(&events, violation));
    let with_steps = story.as_ref().zip(report).and_then(|(story, report)| {
        let run = Observed { system: plan.system(), events: &events, story, harmed: &[] };
        Explanation::of_report(run, report, stored.as_ref().map(|stored| (record, stored)))
    });
    let explanation = with_steps.or(stored);
    let page = html(&Report {
        record,
        explanation: explanation.as_ref(),
        system: cluster_system(&plan),
        verdict_line: crate::brokers::verdict_line(record, cluster_system(&plan)),
        intent: &plan.intent,
        story,
        digest: &digest,
        output: &programs::output::with_exact_times(programs::output::read(directory)?, &events),
        lanes,
        connections: application::connections(&events, &labels),
        cluster,
        ways: figures::way::ways(&plan, &Vec::from_iter(&journeys)),
        journeys: &journeys,
        plan: if hides_passwords { &without_passwords } else { &text },
        hides_passwords,
        build: &build,
        replay,
    });
    output::write(report_path, HTML, replay::finish(&page, replay))
}

/// The parts of a report that come from the trace.
#[derive(Default)]
struct Traced {
    /// The build's version. Empty, as are the events, unless the run kept a complete trace.
    build: String,
    events: Vec<Event>,
    journeys: Vec<Journey>,
}

fn read_trace(directory: &Path) -> Result<Traced, CliError> {
    let path = directory.join(TRACE);
    if !path.exists() {
        return Ok(Traced::default());
    }
    let (header, events) = input::trace(&path)?;
    let journeys = figures::journey::journeys(&events).map(|(_, journey)| journey.clone()).collect();
    Ok(match header.dropped {
        0 => Traced { build: format!("{} ({})", header.version, header.commit), events, journeys },
        _ => Traced { journeys, ..Traced::default() },
    })
}

/// Finds the first violation with this signature.
pub(super) fn violation_event<'a>(events: &'a [Event], signature: &str) -> Option<&'a Event> {
    let has_signature =
        |event: &&Event| matches!(&event.kind, EventKind::Violation { signature: it, .. } if it.as_str() == signature);
    events.iter().find(has_signature)
}
