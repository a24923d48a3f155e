//! Prepares the story for the panels and for playback: its lines in plain words, grouped into moments.

use std::cell::RefCell;
use std::ops::Range;

use figures::story::{Entry, Kind};

use crate::app::pace::Pace;
use crate::model::Model;

/// Lines within this time of a moment's first line belong to that moment, in ns. An election and the notes that it
/// triggers are a few milliseconds apart.
const MOMENT_LENGTH: u64 = 100_000_000;

/// The story of a trace in one language.
pub(crate) struct Narrative {
    /// The lines in time order.
    pub lines: Vec<Entry>,
    /// The index of each moment's first line.
    starts: Vec<usize>,
    pub pace: Pace,
    /// The story panel's cache: a width, and for that width the top of each line and the bottom of the last.
    pub tops: RefCell<(f32, Vec<f32>)>,
}

impl Narrative {
    pub fn of(model: &Model, language: &str) -> Narrative {
        let mut lines = model.story(language);
        lines.sort_by_key(|line| line.at);
        lines.iter_mut().for_each(|line| line.text = plain_text(line));
        let mut starts: Vec<usize> = (0..lines.len()).collect();
        starts.dedup_by(|line, first| lines[*line].at - lines[*first].at < MOMENT_LENGTH);
        Narrative { pace: pace(model, &lines), lines, starts, tops: RefCell::default() }
    }

    /// The lines of the latest moment that has begun at `time` (ns). Empty before the first.
    pub fn moment_at(&self, time: u64) -> Range<usize> {
        let begun = self.starts.partition_point(|start| self.lines[*start].at <= time);
        let end = self.starts.get(begun).copied().unwrap_or(self.lines.len());
        begun.checked_sub(1).map_or(0, |moment| self.starts[moment])..end
    }

    /// Whether the line with this index is the first of its moment.
    pub fn begins_moment(&self, line: usize) -> bool {
        self.starts.binary_search(&line).is_ok()
    }
}

fn pace(model: &Model, lines: &[Entry]) -> Pace {
    let outline = model.outline();
    let faults = outline.faults.iter().filter(|fault| fault.without_effect.is_none()).map(|fault| fault.index);
    let violations = outline.violations.iter().map(|violation| violation.commits.unwrap_or(violation.index));
    let others = model.history().leader_changes.iter().chain(&outline.notes).map(|index| *index as usize);
    let major = faults.chain(violations).chain(others).map(|index| model.at(index)).collect();
    let (start, end) = model.span();
    Pace::new(major, lines.iter().map(|line| line.at).chain([start]).collect(), end.saturating_sub(start))
}

/// Rewrites a line of the terminal's story for readers who do not know its abbreviations.
fn plain_text(line: &Entry) -> String {
    match line.kind {
        Kind::Note => line.text.trim_start_matches("note: ").to_owned(),
        Kind::Violation => line.text.replacen("VIOLATION", "Violation of", 1).replacen("FAILURE", "Failure:", 1),
        Kind::Heading | Kind::Change => {
            let clauses: Vec<String> = line.text.split("ISR ").map(|part| part.replace("->", "\u{2192}")).collect();
            let spaced = |list: &String| list.replace(", ", ",").replace(',', ", ");
            let lists: String = clauses[1..].iter().map(|list| format!("in sync: {}", spaced(list))).collect();
            format!("{}{lists}", clauses[0])
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_rewritten_in_plain_words() {
        let plain = |kind, text: &str| plain_text(&Entry { at: 0, kind, text: text.into() });
        assert_eq!(plain(Kind::Note, "note: From the ISR -> on."), "From the ISR -> on.");
        assert_eq!(
            plain(Kind::Change, "email/0,1  epoch 0 -> 1; ISR 1,2,3 -> 1,3"),
            "email/0,1  epoch 0 \u{2192} 1; in sync: 1, 2, 3 \u{2192} 1, 3"
        );
    }
}
