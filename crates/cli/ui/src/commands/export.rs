//! `odradek export`: converts a trace to the format of another tool.

use std::io;
use std::io::{BufWriter, Write};

use plan::System;
use runner::Status;
use runner::error::CliError;
use trace::Event;

use crate::arguments::{Export, Format};
use crate::input::Events;
use crate::output::{OutputFile, Printable};
use crate::{input, output};
use export::{csv, perfetto, shiviz, svg};

/// ShiViz is unusably slow with more events than this.
const MAX_SHIVIZ_EVENTS: usize = 20_000;
/// The number of events at the start of a trace without a plan that tell its kind of broker.
const FIRST_EVENTS: usize = 10_000;

/// Writes the trace, or a window of it, to a file or to standard output. The trace is never in memory as a whole.
pub fn export(arguments: &Export) -> Result<Status, CliError> {
    let trace = Events::open(&arguments.trace, true)?;
    let title = format!("{}, seed {}", trace.header().scenario, trace.header().seed);
    let kind = kind_of(arguments.format);
    let create = |path| OutputFile::create(path, kind).map_err(|error| CliError::file(path, "write", &error));
    let file = arguments.out.as_deref().map(create).transpose()?;
    let header = trace.header().clone();
    let mut trace = trace.fuse();
    let mut first_events = Vec::new();
    while first_events.len() < FIRST_EVENTS && first_events.last().is_none_or(Result::is_ok) {
        let Some(event) = trace.next() else { break };
        first_events.push(event);
    }
    let system = input::system_of(&header, &first_events.iter().flatten().cloned().collect::<Vec<_>>());
    let trace = first_events.into_iter().chain(trace);
    let window = arguments.from.unwrap_or(0)..arguments.to.unwrap_or(u64::MAX);
    let mut events = trace.filter(|event| event.as_ref().map_or(true, |event| window.contains(&event.at)));
    let Some(first) = events.next().transpose()? else {
        return Err(CliError::input(format!(
            "error: {}: no events found in this time window",
            arguments.trace.display()
        )));
    };
    let events = std::iter::once(Ok(first)).chain(events);
    let Some((path, mut file)) = arguments.out.as_ref().zip(file) else {
        write(io::stdout().lock(), arguments.format, system, &title, events, CliError::from)?;
        return Ok(Status::Good);
    };
    let write_error = |error| CliError::file(path, "write", &error);
    write(&mut file, arguments.format, system, &title, events, write_error)?;
    file.commit().map_err(write_error)?;
    Ok(Status::Good)
}

/// Writes the events in a format. `write_error` converts an I/O error of `out`.
fn write(
    out: impl Write,
    format: Format,
    system: System,
    title: &str,
    mut events: impl Iterator<Item = Result<Event, CliError>>,
    write_error: impl Fn(io::Error) -> CliError + Copy,
) -> Result<(), CliError> {
    let mut out = BufWriter::with_capacity(1 << 16, Printable::new(out));
    match format {
        Format::Perfetto => {
            let mut writer = perfetto::Writer::new(&mut out, system).map_err(write_error)?;
            events.try_for_each(|event| writer.event(&event?).map_err(write_error))?;
            writer.finish()
        }
        Format::Csv => {
            write!(out, "{}\r\n", csv::HEADER).map_err(write_error)?;
            events.try_for_each(|event| out.write_all(csv::row(system, &event?).as_bytes()).map_err(write_error))?;
            Ok(())
        }
        Format::Shiviz => {
            out.write_all(shiviz::log(system, &collect_limited(events, MAX_SHIVIZ_EVENTS, "ShiViz")?).as_bytes())
        }
        Format::Svg => {
            let drawn = events.filter(|event| event.as_ref().map_or(true, |event| svg::is_drawn(&event.kind)));
            out.write_all(svg::diagram(system, title, &collect_limited(drawn, svg::MAX_ROWS, "a picture")?).as_bytes())
        }
    }
    .and_then(|()| out.flush())
    .map_err(write_error)
}

/// Collects the events. Fails if there are more than `limit`, and suggests a window that fits.
fn collect_limited(
    events: impl Iterator<Item = Result<Event, CliError>>,
    limit: usize,
    format_name: &str,
) -> Result<Vec<Event>, CliError> {
    let (mut kept, mut count, mut last) = (Vec::new(), 0_u64, 0);
    for event in events {
        let event = event?;
        (count, last) = (count + 1, event.at);
        if kept.len() <= limit {
            kept.push(event);
        }
    }
    let Some(first_excess) = kept.get(limit) else { return Ok(kept) };
    let [from, to, end] = [kept[0].at, first_excess.at, last].map(format_exact_time);
    Err(CliError::input(format!(
        "error: {count} events between {from} and {end} are too many for {format_name}, whose limit is {limit}\n\
         help: the first events that fit are in --from {from} --to {to}; `odradek show TRACE` lists faults with their times"
    )))
}

/// Formats a time to the nanosecond, because a rounded window would include other events.
fn format_exact_time(at: u64) -> String {
    let digits = format!("{}.{:09}", at / 1_000_000_000, at % 1_000_000_000);
    format!("{}s", digits.trim_end_matches('0').trim_end_matches('.'))
}

fn kind_of(format: Format) -> output::Kind {
    use output::{Kind, start_of};
    match format {
        Format::Perfetto => Kind("an export for Perfetto", |file| start_of(file).starts_with(perfetto::PREFIX)),
        Format::Shiviz => Kind("an export for ShiViz", |file| start_of(file).starts_with(shiviz::REGEX)),
        Format::Svg => Kind("an SVG diagram", |file| {
            let start = start_of(file);
            start.starts_with("<svg ") && start.contains("</style>\n<rect class=\"page\"")
        }),
        Format::Csv => Kind("a CSV export", |file| start_of(file).lines().next() == Some(csv::HEADER)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use export::examples::events;

    #[test]
    fn too_many_events_are_refused_with_a_window_that_fits() {
        let mut events = events();
        events.iter_mut().for_each(|event| event.at += 1);
        assert!(collect_limited(events.iter().cloned().map(Ok), events.len(), "ShiViz").is_ok());
        let error = collect_limited(events.into_iter().map(Ok), 4, "ShiViz")
            .expect_err("seven events exceed the limit")
            .to_string();
        // Four events at 0, 1, 3 and 4 ms, and the fifth at 5 ms, each plus one nanosecond.
        assert!(error.contains("--from 0.000000001s --to 0.005000001s;"), "{error}");
        assert_eq!((format_exact_time(0), format_exact_time(10_000_000_000)), ("0s".into(), "10s".into()));
    }
}
