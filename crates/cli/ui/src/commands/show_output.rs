//! `odradek show --output`: prints the output of a run's programs between the lines of its story.

use std::io::Write;

use runner::Status;
use runner::directory::TRACE;
use runner::error::CliError;
use runner::programs::output;
use runner::programs::output::Printed;
use state::one_line;

use crate::arguments::Show;
use crate::input;
use crate::report::story;
use crate::report::story::{Entry, Row};

/// Prints the lines that the options select. Without a complete trace there is no story.
pub fn show_output(arguments: &Show) -> Result<Status, CliError> {
    let (mut entries, mut lines) = read(arguments)?;
    if let Some(node) = &arguments.node {
        let nodes: sorted::Set<&str> = lines.iter().map(|line| line.node.as_str()).collect();
        if !nodes.contains(node.as_str()) {
            let nodes = nodes.into_iter().collect::<Vec<_>>().join(", ");
            return Err(CliError::input(format!(
                "error: --node {node}: it printed nothing; nodes with output: {nodes}"
            )));
        }
        lines.retain(|line| line.node == *node);
    }
    if lines.is_empty() {
        errln!("note: no program printed anything");
    }
    let is_selected = |at: u64| arguments.from.is_none_or(|from| at >= from) && arguments.to.is_none_or(|to| at < to);
    lines.retain(|line| is_selected(line.at));
    entries.retain(|entry| is_selected(entry.at));
    let mut out = crate::output::listing();
    for row in story::interleave(&entries, &lines) {
        match row {
            Row::Story(entry) => writeln!(out, "{:>8} == {}", entry.time(), one_line(&entry.text))?,
            Row::Output(lines) => lines.iter().try_for_each(|line| writeln!(out, "{line}"))?,
        }
    }
    Ok(Status::Good)
}

/// Reads the story and the output from a run directory or a trace file.
fn read(arguments: &Show) -> Result<(Vec<Entry>, Vec<Printed>), CliError> {
    let path = arguments.trace.as_path();
    let stored = output::read(path)?;
    if let Some(lines) = stored.clone().filter(|_| !path.join(TRACE).exists()) {
        errln!("note: the run kept no trace, so its story is left out");
        return Ok((Vec::new(), lines));
    }
    let (header, events) = input::partial_trace(path)?;
    let Some(plan) = input::plan_of(&header).filter(|plan| plan.has_processes()) else {
        let help = "a producer, consumer or processor with a `command` is one";
        return Err(CliError::input(format!("error: --output: the run has no program\nhelp: {help}")));
    };
    if header.dropped > 0 {
        errln!("note: the trace lacks its first events, so the story is left out");
        return Ok((Vec::new(), stored.unwrap_or_else(|| events.iter().filter_map(Printed::of_event).collect())));
    }
    // The trace has the exact times, by which a line is placed before or after an entry of the story.
    Ok((story::entries_of(&sim::story(&plan, &events)), output::with_exact_times(stored, &events)))
}
