//! `odradek show --why violation:N`: prints the explanation of a violation.

use anstyle::Style;
use results::VerdictFile;
use results::explanation::{Explanation, Observed};
use runner::error::CliError;
use runner::{directory, shell_quote};
use state::story::Story;
use trace::{Event, Header};

use crate::arguments::Show;
use crate::arguments::command_line::program;
use crate::input;
use crate::output::Screen;
use crate::screens::explanation::{self, Layout};

/// Prints the explanation of the violation that the event `report` reports.
pub fn explain(arguments: &Show, header: &Header, events: &[Event], report: &Event) -> Result<(), CliError> {
    let verdict = if arguments.trace.is_dir() { directory::read_verdict(&arguments.trace)? } else { None };
    let plan = input::plan_of(header);
    // The story of a part of a run would have wrong waits.
    let story =
        plan.as_ref().filter(|_| header.dropped == 0).map_or_else(Story::default, |plan| sim::story(plan, events));
    let run = Observed { system: input::system_of(header, events), events, story: &story, harmed: &[] };
    let Some(explanation) = Explanation::of_report(run, report, verdict.as_ref().and_then(VerdictFile::explained))
    else {
        return Ok(());
    };
    let mut screen = Screen::default();
    let layout = Layout { indent: "", max_lines: usize::MAX };
    screen.paragraph(Style::new().bold(), "", &format!("{}.", explanation.harm));
    explanation::add(&mut screen, &explanation, layout);
    screen.blank();
    let trace = shell_quote(&arguments.trace.display().to_string());
    layout.add_command(&mut screen, "chain", &format!("{} show {trace} --why {}", program(), report.id));
    Ok(screen.print()?)
}
