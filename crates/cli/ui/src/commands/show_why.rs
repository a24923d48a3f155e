//! `odradek show --why violation:N` and `wait:N`: prints an explanation, and makes the further runs that it lacks.

use anstyle::Style;
use plan::Plan;
use results::VerdictFile;
use results::explanation::{Explanation, Observed, report_of, waits_by_length, worst_violation};
use runner::error::CliError;
use runner::{Job, Pool, Report, Worker, directory, shell_quote};
use state::story::Story;
use trace::{Event, Header};

use super::run::run_timeout;
use crate::arguments::Show;
use crate::arguments::command_line::program;
use crate::input;
use crate::output::Screen;
use crate::screens::explanation::{self, Layout};

const LAYOUT: Layout<'static> = Layout { indent: "", max_lines: usize::MAX };

/// A run with its trace.
pub struct StoredRun<'a> {
    arguments: &'a Show,
    header: &'a Header,
    events: &'a [Event],
    story: Story,
    verdict: Option<VerdictFile>,
}

impl<'a> StoredRun<'a> {
    pub fn open(arguments: &'a Show, header: &'a Header, events: &'a [Event]) -> Result<StoredRun<'a>, CliError> {
        let verdict = if arguments.trace.is_dir() { directory::read_verdict(&arguments.trace)? } else { None };
        // The story of a part of a run would have wrong waits.
        let story = match input::plan_of(header) {
            Some(plan) if header.dropped == 0 => sim::story(&plan, events),
            _ => Story::default(),
        };
        Ok(StoredRun { arguments, header, events, story, verdict })
    }

    fn observed(&self) -> Observed<'_> {
        Observed {
            system: input::system_of(self.header, self.events),
            events: self.events,
            story: &self.story,
            harmed: &[],
        }
    }

    /// Prints the explanation of the violation that this event reports.
    pub fn explain_violation(&self, event: &Event) -> Result<(), CliError> {
        let stored = self.verdict.as_ref().and_then(VerdictFile::explained);
        let Some(explanation) = Explanation::of_report(self.observed(), event, stored) else { return Ok(()) };
        let mut screen = self.explain(explanation, |workers, request, report, explanation| {
            let record = &report.outcome.record;
            let violation = record.violations.iter().find(|it| report_of(self.events, it) == Some(event))?.clone();
            let is_leading = worst_violation(record) == Some(&violation);
            Some((fixes::explain_violation(workers, request, report, &violation, explanation), is_leading))
        })?;
        let trace = shell_quote(&self.arguments.trace.display().to_string());
        screen.blank();
        LAYOUT.add_command(&mut screen, "chain", &format!("{} show {trace} --why {}", program(), event.id));
        Ok(screen.print()?)
    }

    /// Prints the explanation of the wait with this number, counted from the longest.
    pub fn explain_wait(&self, number: &str) -> Result<(), CliError> {
        let waits = waits_by_length(&self.story);
        let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
        let Some(&wait) = index.and_then(|index| waits.get(index)) else {
            let count = figures::text::counted(waits.len() as u64, "wait");
            let help = if self.header.dropped > 0 { "\nhelp: record the run again with --trace full" } else { "" };
            return Err(CliError::input(format!(
                "error: --why wait:{number}: the trace has {count}, numbered from 1{help}"
            )));
        };
        let stored = self.verdict.as_ref().and_then(|verdict| verdict.explanation.as_ref());
        let stored = stored.filter(|it| it.signature.is_empty() && it.wait.as_ref() == Some(wait));
        let mut explanation = stored.cloned().unwrap_or_else(|| Explanation::of_wait(wait));
        explanation.add_steps(self.observed(), None);
        let screen = self.explain(explanation, |workers, request, report, explanation| {
            Some((fixes::explain_wait(workers, request, report, wait, explanation), stored.is_some()))
        })?;
        Ok(screen.print()?)
    }

    /// Prints the harm, and returns the rest. `complete` also says whether the harm is the one that the verdict has.
    fn explain(
        &self,
        mut explanation: Explanation,
        complete: impl FnOnce(&mut [Worker], fixes::Request<'_>, &mut Report, Explanation) -> Option<(Explanation, bool)>,
    ) -> Result<Screen, CliError> {
        let mut screen = Screen::default();
        screen.paragraph(Style::new().bold(), "", &format!("{}.", explanation.harm));
        std::mem::take(&mut screen).print()?;
        let pool = &mut Pool::new(None);
        if !explanation.is_complete
            && let Some((plan, mut report)) = self.repeat(&mut pool.workers(1)[0])
        {
            let request = fixes::Request::new(&plan, run_timeout(&plan));
            let request = fixes::Request { is_asked_for: true, shows_progress: true, ..request };
            let workers = pool.workers(runner::memory::max_jobs(&plan));
            if let Some((completed, is_leading)) = complete(workers, request, &mut report, explanation.clone()) {
                explanation = completed;
                report.explanation = Some(explanation.clone());
                if is_leading && let Err(error) = directory::store_explanation(&self.arguments.trace, &report) {
                    errln!("{error}\nwarning: the cause was not stored");
                }
            }
        }
        explanation::add(&mut screen, &explanation, LAYOUT);
        Ok(screen)
    }

    /// Runs the plan again. `None` if the run needs no search, or does not repeat.
    fn repeat(&self, worker: &mut Worker) -> Option<(Plan, Report)> {
        let record = &self.verdict.as_ref()?.record;
        // A cell of a table has one fault, and its steps are compared with the undisturbed run.
        let is_cell = !record.flows.is_empty() && record.faults <= 1 && !record.violations.is_empty();
        if is_cell || record.fingerprint.is_empty() {
            return None;
        }
        let repeated = super::show_inside::plan_of(self.arguments).ok().and_then(|plan| {
            let report = worker.run_with_display(&Job::new(&plan, run_timeout(&plan)), plan.name.clone()).ok()?;
            (report.outcome.record.fingerprint == record.fingerprint).then_some((plan, report))
        });
        if repeated.is_none() {
            errln!("note: the run does not repeat with this build and these files, so only observations follow");
        }
        repeated
    }
}
