//! The story of a run and its digest as lines of text.

use std::fmt::Write as _;

/// One line of the story, as text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Line {
    /// Time of the change, in nanoseconds.
    pub at: u64,
    /// A description of the change.
    pub text: String,
    /// A suffix that only the story shows, such as a violation's summary.
    pub detail: String,
}

/// The changes that followed the start of a fault, its end, or the start of a phase.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Chapter {
    /// Start time in nanoseconds.
    pub at: u64,
    /// The fault or phase that opened the chapter. Empty if only the story has the chapter.
    pub heading: String,
    /// A suffix of the heading that depends on the schedule. The story shows it and the digest does not.
    pub detail: String,
    /// The story's lines, in time order.
    pub lines: Vec<Line>,
    /// The digest's lines: the net changes.
    pub net: Vec<String>,
}

/// The story of a run and its digest, as text. Code that needs the content of a line reads the [`Story`](crate::story::Story).
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Digest {
    /// The first line, which describes the plan.
    pub title: String,
    /// The chapters in time order.
    pub chapters: Vec<Chapter>,
    /// The last lines, with record counts and the verdict.
    pub closing: Vec<String>,
}

impl Digest {
    /// Renders the story that `odradek run` prints if `times` is true, otherwise the digest, which suits a snapshot.
    pub fn render(&self, times: bool) -> String {
        let mut text = format!("{}\n", self.title);
        for chapter in &self.chapters {
            let written = if times { chapter.write_story(&mut text) } else { chapter.write_digest(&mut text) };
            written.expect("writing to a string cannot fail");
        }
        for line in &self.closing {
            writeln!(text, "{line}").expect("writing to a string cannot fail");
        }
        text
    }
}

impl Chapter {
    fn write_story(&self, text: &mut String) -> std::fmt::Result {
        let seconds = |at: u64| at as f64 / 1e9;
        writeln!(text, "{:>9.3}s {}{}", seconds(self.at), self.heading, self.detail)?;
        self.lines
            .iter()
            .try_for_each(|line| writeln!(text, "{:>9.3}s    {}{}", seconds(line.at), line.text, line.detail))
    }

    fn write_digest(&self, text: &mut String) -> std::fmt::Result {
        if !self.heading.is_empty() {
            writeln!(text, "{}", self.heading)?;
        }
        self.net.iter().try_for_each(|line| writeln!(text, "   {line}"))
    }
}
