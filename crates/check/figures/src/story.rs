//! Flattens the story of a run into a list of entries, for the terminal, the HTML report and the app.

use serde::{Deserialize, Serialize};
use state::story::{Statement, Story, StoryLine};

/// The maximum number of violations of one oracle that are listed after one fault.
pub(crate) const MAX_LISTED_VIOLATIONS: usize = 3;

/// One line of the story.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Simulated time, in nanoseconds.
    pub at: u64,
    /// Decides the style and the indentation.
    pub kind: Kind,
    /// The line to display.
    pub text: String,
}

/// The kinds of entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Kind {
    /// A fault, its end, or a phase.
    Heading,
    /// A change in the cluster.
    Change,
    /// A note of the scenario.
    Note,
    /// A violation, or the count of those that are not listed.
    Violation,
}

impl Kind {
    /// The kind of the entry that shows this statement.
    pub fn of(statement: &Statement) -> Kind {
        match statement {
            Statement::BeforeFaults
            | Statement::FaultBegan(_)
            | Statement::FaultHealed { .. }
            | Statement::Settle { .. }
            | Statement::FinalChecks => Kind::Heading,
            Statement::Note { .. } => Kind::Note,
            Statement::Violation { .. } | Statement::ProgramFailure { .. } | Statement::UnlistedViolations { .. } => {
                Kind::Violation
            }
            _ => Kind::Change,
        }
    }
}

impl Entry {
    /// Renders a line in the words of the terminal.
    pub fn of(line: &StoryLine) -> Entry {
        Entry { at: line.at, kind: Kind::of(&line.statement), text: line.statement.to_string() }
    }

    /// The time, such as `12.000s`.
    pub fn time(&self) -> String {
        crate::text::format_time(self.at)
    }
}

/// Returns the entries of a story in time order.
pub fn entries_of(story: &Story) -> Vec<Entry> {
    lines(story).iter().map(Entry::of).collect()
}

/// Returns the headings and the lines in time order. Many violations of one oracle in a chapter are only counted.
pub fn lines(story: &Story) -> Vec<StoryLine> {
    let mut lines = Vec::new();
    for chapter in &story.chapters {
        lines.push(chapter.heading.clone());
        let mut counts = sorted::Map::<&str, usize>::new();
        let mut unlisted = 0;
        for line in &chapter.lines {
            if let Statement::Violation { oracle: kind, .. } | Statement::ProgramFailure { problem: kind } =
                &line.statement
            {
                let count = counts.entry(kind).or_default();
                *count += 1;
                if *count > MAX_LISTED_VIOLATIONS {
                    unlisted += 1;
                    continue;
                }
            }
            lines.push(line.clone());
        }
        if unlisted > 0
            && let Some(last) = chapter.lines.last()
        {
            lines.push(StoryLine::new(last.at, Statement::UnlistedViolations { count: unlisted }));
        }
    }
    lines
}
