//! The digest: a run told in at most 40 lines, fit for review in a pull request; and the story: the same run with times.
//!
//! The digest names what changed, fault by fault, net of the way there: no times, ids, offsets, latencies or retries, so that it
//! stays the same when only the schedule differs. The story, which `odradek run` prints, gives each change its own time.

mod builder;
pub(crate) mod chronicle;
pub(crate) mod track;

use std::fmt::Write as _;

pub use builder::DigestBuilder;

/// One line of the story.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Line {
    /// When it became so, ns.
    pub at: u64,
    /// What.
    pub text: String,
    /// More about it.
    pub detail: String,
}

impl Line {
    fn new(at: u64, text: String) -> Line {
        Line { at, text, detail: String::new() }
    }
}

/// What began with a fault, with its end, or with a phase.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Chapter {
    /// When it began, ns.
    pub at: u64,
    /// What began it.
    pub heading: String,
    /// What of it depends on the schedule: part of the story, left out of the digest.
    pub detail: String,
    /// The story: what followed, in the order of time.
    pub lines: Vec<Line>,
    /// The digest: what followed, net.
    pub net: Vec<String>,
}

/// The story of a run, and its digest.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Digest {
    /// What was run.
    pub title: String,
    /// Fault by fault.
    pub chapters: Vec<Chapter>,
    /// Counts and verdict.
    pub closing: Vec<String>,
}

impl Digest {
    /// As text: with times the story that `run` prints, without them the digest, which is fit for a snapshot.
    pub fn render(&self, times: bool) -> String {
        let mut text = format!("{}\n", self.title);
        for chapter in &self.chapters {
            let written = if times { chapter.story(&mut text) } else { chapter.digest(&mut text) };
            written.expect("a string takes all");
        }
        for line in &self.closing {
            writeln!(text, "{line}").expect("a string takes all");
        }
        text
    }
}

impl Chapter {
    fn story(&self, text: &mut String) -> std::fmt::Result {
        let seconds = |at: u64| at as f64 / 1e9;
        writeln!(text, "{:>9.3}s {}{}", seconds(self.at), self.heading, self.detail)?;
        self.lines
            .iter()
            .try_for_each(|line| writeln!(text, "{:>9.3}s    {}{}", seconds(line.at), line.text, line.detail))
    }

    fn digest(&self, text: &mut String) -> std::fmt::Result {
        writeln!(text, "{}", self.heading)?;
        self.net.iter().try_for_each(|line| writeln!(text, "   {line}"))
    }
}

#[cfg(test)]
mod tests;
