//! Flattens the story of a run into a list of entries, for the terminal, the HTML report and the app.

use serde::{Deserialize, Serialize};
use state::Digest;

/// The maximum number of violations of one oracle that are listed after one fault.
const MAX_LISTED_VIOLATIONS: usize = 3;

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

impl Entry {
    /// The time, such as `12.000s`.
    pub fn time(&self) -> String {
        crate::text::format_time(self.at)
    }
}

/// Returns the digest's entries in time order.
pub fn entries(digest: &Digest) -> Vec<Entry> {
    let mut entries = Vec::new();
    for chapter in &digest.chapters {
        let text = format!("{}{}", chapter.heading, chapter.detail);
        entries.push(Entry { at: chapter.at, kind: Kind::Heading, text });
        let (mut violations, mut unlisted) = (sorted::Map::<&str, usize>::new(), 0);
        for line in &chapter.lines {
            let kind = match line.text.split(' ').next() {
                Some("VIOLATION" | "FAILURE") => Kind::Violation,
                Some("note:") => Kind::Note,
                _ => Kind::Change,
            };
            if kind == Kind::Violation {
                let count = violations.entry(&line.text).or_default();
                *count += 1;
                if *count > MAX_LISTED_VIOLATIONS {
                    unlisted += 1;
                    continue;
                }
            }
            entries.push(Entry { at: line.at, kind, text: format!("{}{}", line.text, line.detail) });
        }
        if let Some(last) = chapter.lines.last().filter(|_| unlisted > 0) {
            let text = format!("... and {unlisted} more of these violations");
            entries.push(Entry { at: last.at, kind: Kind::Violation, text });
        }
    }
    entries
}
