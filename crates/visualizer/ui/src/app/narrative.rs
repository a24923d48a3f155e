//! Prepares the story for the panels and for playback: its lines in plain words, grouped into moments.

use std::cell::RefCell;
use std::collections::BTreeMap;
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
    /// Prepares `story`, which is that of `model`.
    pub fn new(model: &Model, story: Vec<Entry>) -> Narrative {
        let mut faults = BTreeMap::new();
        let plain = story.into_iter().map(|line| Entry { text: plain_text(&line, &mut faults), ..line });
        let mut lines: Vec<Entry> = opening(model).chain(plain).collect();
        lines.sort_by_key(|line| line.at);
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

/// The lines for the time before the first fault.
fn opening(model: &Model) -> impl Iterator<Item = Entry> {
    let intent = model.plan().map(|plan| &plan.intent).filter(|intent| !intent.is_empty());
    let intent = intent.map(|intent| (Kind::Change, format!("The scenario's intent: {intent}")));
    let lines = std::iter::once((Kind::Heading, "start".to_owned())).chain(intent);
    lines.map(|(kind, text)| Entry { at: model.span().0, kind, text })
}

fn pace(model: &Model, lines: &[Entry]) -> Pace {
    let outline = model.outline();
    let faults = outline.faults.iter().filter(|fault| fault.without_effect.is_none()).map(|fault| fault.index);
    let violations = outline.violations.iter().map(|violation| violation.commits.unwrap_or(violation.index));
    let others = model.history().leader_changes.iter().chain(&outline.notes).map(|index| *index as usize);
    let major = faults.chain(violations).chain(others).map(|index| model.at(index)).collect();
    let (start, end) = model.span();
    Pace::new(major, lines.iter().map(|line| line.at).collect(), end.saturating_sub(start))
}

/// Rewrites a line of the terminal's story for readers who do not know its abbreviations. `faults` collects the headings
/// of faults by number.
fn plain_text(line: &Entry, faults: &mut BTreeMap<String, String>) -> String {
    let text = line.text.as_str();
    match (line.kind, text.strip_prefix('#').and_then(|text| text.split_once(' '))) {
        (Kind::Note, _) => text.trim_start_matches("note: ").to_owned(),
        (Kind::Violation, _) => text.replacen("VIOLATION", "violation of", 1).replacen("FAILURE", "failure", 1),
        (Kind::Heading, Some((number, "healed"))) => {
            faults.get(number).map_or_else(|| text.to_owned(), |fault| format!("healed: {fault}"))
        }
        (Kind::Heading, Some((number, fault))) => {
            faults.insert(number.to_owned(), fault.split(" (").next().unwrap_or(fault).to_owned());
            fault.to_owned()
        }
        (Kind::Heading, None) => text.to_owned(),
        (Kind::Change, _) => plain_change(text),
    }
}

/// Spells out the leaders and the ISR in a line such as `email/0  leader 2 -> 3, epoch 0 -> 1; ISR 1,2,3 -> 1,3`.
fn plain_change(text: &str) -> String {
    let mut words: Vec<String> = text.split(' ').map(str::to_owned).collect();
    let is_number = |word: &str| word.starts_with(|first: char| first.is_ascii_digit());
    for index in 0..words.len() {
        match &mut words[index..] {
            [gap, role, from, _, to, ..] if gap.is_empty() && role == "leader" => {
                [from, to].into_iter().filter(|id| is_number(id)).for_each(|id| id.insert_str(0, "broker-"));
            }
            [name, from, _, to, ..] if name == "ISR" => {
                (*name, *from, *to) = ("in sync:".into(), from.replace(',', ", "), to.replace(',', ", "));
            }
            _ => {}
        }
    }
    words.join(" ").replace(" -> ", " \u{2192} ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_rewritten_in_plain_words() {
        let mut faults = BTreeMap::new();
        for (kind, text, expected) in [
            (Kind::Note, "note: From the ISR -> on.", "From the ISR -> on."),
            (Kind::Heading, "#1 crash broker-2 (leads email/0)", "crash broker-2 (leads email/0)"),
            (Kind::Heading, "#1 healed", "healed: crash broker-2"),
            (
                Kind::Change,
                "email/0,1  leader 2 -> 3, epoch 0 -> 1; ISR 1,2,3 -> 1,3",
                "email/0,1  leader broker-2 \u{2192} broker-3, epoch 0 \u{2192} 1; in sync: 1, 2, 3 \u{2192} 1, 3",
            ),
        ] {
            assert_eq!(plain_text(&Entry { at: 0, kind, text: text.into() }, &mut faults), expected);
        }
    }
}
