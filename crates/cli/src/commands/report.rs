//! `odradek report`: writes a run as one HTML file.

use std::io::Write;
use std::path::Path;

use scenario::Plan;
use trace::{Event, EventKind};

use super::main_violation;
use super::show::why;
use crate::Status;
use crate::arguments::Report as Arguments;
use crate::directory::{self, DIGEST, PLAN, REPORT, TRACE};
use crate::failure::Failure;
use crate::report::{BEGINNING, Report, html, lanes};
use crate::{input, output};

/// Writes the report of a run directory.
pub fn report(arguments: &Arguments) -> Result<Status, Failure> {
    let directory = arguments.directory.as_path();
    let record = directory::record(directory)?.ok_or_else(|| {
        let name = directory.display();
        Failure::input(format!(
            "error: {name} is not a run directory: it holds no verdict.json\nhelp: `odradek run` writes one"
        ))
    })?;
    let path = directory.join(PLAN);
    let text = input::text(&path)?;
    let plan = Plan::parse(&path.display().to_string(), &text)?;
    let digest = directory.join(DIGEST);
    let digest = if digest.exists() { input::text(&digest)? } else { String::new() };
    let traced = traced(directory)?;
    let (build, events) = traced.unwrap_or_default();
    let whole = !events.is_empty();
    let page = html(&Report {
        record: &record,
        intent: &plan.intent,
        story: whole.then(|| sim::story(&plan, &events)),
        digest: &digest,
        lanes: whole.then(|| lanes::lanes(&events)),
        why: chain(&events, &record)?,
        plan: &text,
        build: &build,
    });
    let place = arguments.out.clone().unwrap_or_else(|| directory.join(REPORT));
    if arguments.out.is_none() && place.exists() && !input::file::begins_with(&place, BEGINNING) {
        let place = place.display();
        return Err(Failure::input(format!("error: {place} exists and is not a report; name another file with --out")));
    }
    output::write(&place, &state::printable(&page))?;
    // The stream may be standard output itself.
    if !output::is_stream(&place) {
        writeln!(output::listing(), "{}", place.display())?;
    }
    Ok(Status::Good)
}

/// Reads the build's version and the events. `None` unless the run kept a complete trace.
fn traced(directory: &Path) -> Result<Option<(String, Vec<Event>)>, Failure> {
    let path = directory.join(TRACE);
    if !path.exists() {
        return Ok(None);
    }
    let (header, events) = input::trace(&path)?;
    Ok((header.dropped == 0).then(|| (format!("{} ({})", header.version, header.commit), events)))
}

/// Renders the causal chain of the run's main violation.
fn chain(events: &[Event], record: &sim::RunRecord) -> Result<Option<String>, Failure> {
    let Some((_, violation)) = main_violation(record) else { return Ok(None) };
    let signature = violation.signature.as_str();
    let shows =
        |event: &&Event| matches!(&event.kind, EventKind::Violation { signature: it, .. } if it.as_str() == signature);
    let Some(event) = events.iter().find(shows) else { return Ok(None) };
    let mut text = Vec::new();
    why(&mut text, events, &event.id.to_string())?;
    Ok(Some(String::from_utf8_lossy(&text).into_owned()))
}
