//! The story of a run as data. The terminal, the HTML page, snapshots and the app each render their text from it.

mod faults;
mod harms;
mod partitions;
mod statement;
mod text;

use serde::{Deserialize, Serialize};

pub use self::faults::FiredFault;
pub use self::harms::{FateSummary, Wait, WaitSetting, wait_settings};
pub(crate) use self::partitions::UNCHANGED;
pub use self::partitions::{IsrChange, PartitionChange, PartitionSet};
pub use self::statement::{FaultHeading, Statement};
pub use self::text::{Chapter, Digest, Line};

/// The chapters of a run, between its title and its results.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Story {
    /// The first line, which describes the plan.
    pub title: String,
    /// The chapters in time order.
    pub chapters: Vec<StoryChapter>,
    /// The last lines, with record counts and the verdict.
    pub closing: Vec<ClosingLine>,
    /// The long waits, each of which also has a line in a chapter.
    #[serde(default)]
    pub waits: Vec<Wait>,
    /// The longest of the waits that are too short for a line.
    #[serde(default)]
    pub short_waits: Vec<Wait>,
    /// The faults, in the order in which they first began.
    #[serde(default)]
    pub faults: Vec<FiredFault>,
    /// The records that readers have missed or repeated.
    #[serde(default)]
    pub fates: Vec<FateSummary>,
    /// A refusal that may have caused any failure of the run, as the beginning of a sentence.
    #[serde(default)]
    pub likely_cause: String,
}

/// The changes that followed the start of a fault, its end, or the start of a phase.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StoryChapter {
    /// The fault or phase that opened the chapter, with its time.
    pub heading: StoryLine,
    /// The lines in time order.
    pub lines: Vec<StoryLine>,
    /// The net changes, which do not depend on the schedule.
    pub net: Vec<Statement>,
    /// False if the chapter exists only for lines that depend on the schedule.
    pub is_in_digest: bool,
}

/// A statement with its time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StoryLine {
    /// Simulated time, in nanoseconds.
    pub at: u64,
    /// The content of the line.
    pub statement: Statement,
}

impl StoryLine {
    /// A line at this time, in nanoseconds.
    pub fn new(at: u64, statement: Statement) -> StoryLine {
        StoryLine { at, statement }
    }
}

/// One of the last lines of a digest.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum ClosingLine {
    /// A result that is the same on every machine.
    Result(String),
    /// A result with counts or durations. In a run with programs, those depend on the machine.
    Measured {
        /// The whole line.
        text: String,
        /// The line without durations, and with `none` or `some` for each count. `None` if such a run leaves it out.
        portable: Option<String>,
    },
    /// The oracles that did or did not judge the run. They change with the release.
    Coverage(String),
    /// `PASS`, or the reason of another verdict.
    Verdict(String),
}

impl ClosingLine {
    /// The line as the digest has it.
    pub fn text(&self) -> &str {
        match self {
            ClosingLine::Result(text)
            | ClosingLine::Measured { text, .. }
            | ClosingLine::Coverage(text)
            | ClosingLine::Verdict(text) => text,
        }
    }
}

impl Story {
    /// The long waits, and then the short ones.
    pub fn all_waits(&self) -> impl Iterator<Item = &Wait> {
        self.waits.iter().chain(&self.short_waits)
    }

    /// Renders every line as text.
    pub fn to_digest(&self) -> Digest {
        Digest {
            title: self.title.clone(),
            chapters: self.chapters.iter().map(StoryChapter::to_chapter).collect(),
            closing: self.closing.iter().map(|line| line.text().to_owned()).collect(),
        }
    }
}

impl StoryChapter {
    fn to_chapter(&self) -> Chapter {
        let to_line =
            |line: &StoryLine| Line { at: line.at, text: line.statement.text(), detail: line.statement.detail() };
        let mut heading = to_line(&self.heading);
        if !self.is_in_digest {
            // The digest shows no detail, and leaves out an empty heading.
            heading.detail = self.heading.statement.to_string();
            heading.text.clear();
        }
        Chapter {
            at: heading.at,
            heading: heading.text,
            detail: heading.detail,
            lines: self.lines.iter().map(to_line).collect(),
            net: self.net.iter().map(Statement::text).collect(),
        }
    }
}
