//! Prepares the story for the panels and for playback: its lines in plain words, grouped into moments.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use figures::story::Kind;
use figures::text::broker_ids;
use state::story::{IsrChange, PartitionChange, Statement, StoryLine};
use trace::broker_name;

use crate::app::pace::Pace;
use crate::model::Model;
use crate::typography::prose;

/// Lines within this time of a moment's first line belong to that moment, in ns. An election and the notes that it
/// triggers are a few milliseconds apart.
const MOMENT_LENGTH: u64 = 100_000_000;

/// A line of the story, in the words of the app.
#[derive(Clone, Debug)]
pub(crate) struct Line {
    /// Simulated time, in ns.
    pub at: u64,
    pub kind: Kind,
    pub text: String,
    /// The index in `text` from which on it stays in one row, as the lists of replicas do.
    pub unbroken_from: Option<usize>,
    /// The lines that a line of counts stands for.
    details: Vec<String>,
}

impl Line {
    fn new(at: u64, kind: Kind, text: String) -> Line {
        Line { at, kind, text: prose(&text), unbroken_from: None, details: Vec::new() }
    }
}

/// The story of a trace in one language.
pub(crate) struct Narrative {
    /// The lines in time order.
    pub lines: Vec<Line>,
    /// The indexes of the lines of counts that show their details.
    expanded: RefCell<BTreeSet<usize>>,
    /// The index of each moment's first line.
    starts: Vec<usize>,
    pub pace: Pace,
    /// The story panel's cache: a width, and for that width the top of each line and the bottom of the last.
    pub tops: RefCell<(f32, Vec<f32>)>,
}

impl Narrative {
    /// Prepares `story`, which is that of `model`.
    pub fn new(model: &Model, story: Vec<StoryLine>) -> Narrative {
        let mut faults = BTreeMap::new();
        let plain = story.iter().map(|line| plain_line(line, &mut faults));
        let mut lines: Vec<Line> = opening(model).chain(plain).collect();
        lines.sort_by_key(|line| line.at);
        let mut starts: Vec<usize> = (0..lines.len()).collect();
        starts.dedup_by(|line, first| lines[*line].at - lines[*first].at < MOMENT_LENGTH);
        Narrative { pace: pace(model, &lines), lines, starts, expanded: RefCell::default(), tops: RefCell::default() }
    }

    /// A line as the story's panel shows it.
    pub fn shown(&self, index: usize) -> Cow<'_, Line> {
        let line = &self.lines[index];
        if line.details.is_empty() {
            return Cow::Borrowed(line);
        }
        let text = if self.expanded.borrow().contains(&index) {
            format!("\u{25be} {}\n{}", line.text, line.details.join("\n"))
        } else {
            format!("\u{25b8} {}", line.text)
        };
        Cow::Owned(Line::new(line.at, line.kind, text))
    }

    /// Shows or hides the details of a line, if it has any.
    pub fn toggle(&self, index: usize) {
        let mut expanded = self.expanded.borrow_mut();
        if !self.lines[index].details.is_empty() && !expanded.remove(&index) {
            expanded.insert(index);
        }
        self.tops.borrow_mut().1.clear();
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
fn opening(model: &Model) -> impl Iterator<Item = Line> {
    let intent = model.plan().map(|plan| &plan.intent).filter(|intent| !intent.is_empty());
    let intent = intent.map(|intent| (Kind::Change, format!("The scenario's intent: {intent}")));
    let lines = std::iter::once((Kind::Heading, "start".to_owned())).chain(intent);
    lines.map(|(kind, text)| Line::new(model.span().0, kind, text))
}

fn pace(model: &Model, lines: &[Line]) -> Pace {
    let outline = model.outline();
    let faults = outline.faults.iter().filter(|fault| fault.without_effect.is_none()).map(|fault| fault.index);
    let violations = outline.violations.iter().map(|violation| violation.commits.unwrap_or(violation.index));
    let others = model.history().leader_changes.iter().chain(&outline.notes).map(|index| *index as usize);
    let major = faults.chain(violations).chain(others).map(|index| model.at(index)).collect();
    let (start, end) = model.span();
    Pace::new(major, lines.iter().map(|line| line.at).collect(), end.saturating_sub(start))
}

/// Words a line for readers who do not know the terminal's abbreviations. `faults` collects the labels of faults by number.
fn plain_line(line: &StoryLine, faults: &mut BTreeMap<usize, String>) -> Line {
    let statement = &line.statement;
    let kind = Kind::of(statement);
    let text = match statement {
        Statement::FaultBegan(fault) => {
            faults.insert(fault.number, fault.label());
            format!("{}{}{}{}", fault.action, fault.roles, fault.step, fault.elected_roles)
        }
        Statement::FaultHealed { number } => match faults.get(number) {
            Some(fault) => format!("healed: {fault}"),
            None => statement.to_string(),
        },
        Statement::Note { text, .. } => text.clone(),
        Statement::Violation { oracle, summary } => format!("violation of {oracle}: {summary}"),
        Statement::ProgramFailure { problem } => format!("failure of a program: {problem}"),
        Statement::Partitions { partitions, change, repeats } => {
            let mut plain = partitions_line(line.at, &partitions.label, change);
            plain.text += repeats;
            return plain;
        }
        _ if kind == Kind::Change => statement.to_string().replace(" -> ", " \u{2192} "),
        _ => statement.to_string(),
    };
    let details = statement.details().iter().map(|detail| plain_line(detail, faults).text).collect();
    Line { details, ..Line::new(line.at, kind, text) }
}

/// Spells out the leaders and the ISR of a change.
fn partitions_line(at: u64, label: &str, change: &PartitionChange) -> Line {
    let mut line = Line::new(at, Kind::Change, format!("{label}  "));
    let PartitionChange::Updated { leader, epoch, isr } = change else {
        line.text += &change.to_string();
        return line;
    };
    if let Some(ids) = leader {
        let [old, new] = ids.map(|id| id.map_or("none", |id| broker_name(id).as_str()));
        line.text += &format!("leader {old} \u{2192} {new}, ");
    }
    if let Some([old, new]) = epoch {
        line.text += &format!("epoch {old} \u{2192} {new}");
    }
    if let Some(isr) = isr {
        if epoch.is_some() {
            line.text += "; ";
            line.unbroken_from = Some(line.text.len());
        }
        line.text += &describe_isr(isr);
    }
    line
}

fn describe_isr(isr: &IsrChange) -> String {
    let old = broker_ids(isr.old);
    match (isr.smallest, isr.shrinks) {
        (Some(smallest), _) => format!("in sync: {old} \u{2192} {} \u{2192} {}", broker_ids(smallest), isr.new),
        (None, Some(times)) => format!("in sync: {old} \u{2192} {},  shrank {times} times", broker_ids(isr.new)),
        (None, None) => format!("in sync: {old} \u{2192} {}", broker_ids(isr.new)),
    }
}

#[cfg(test)]
mod tests {
    use state::{ClusterState, DigestBuilder};
    use trace::{BrokerList, Event, EventId, EventKind, Name, Partition, Phase};

    use super::*;

    fn decided(leader: i32, leader_epoch: i32, isr: &[i32]) -> EventKind {
        EventKind::LeadershipDecided {
            partition: Partition::new("email", 0),
            leader,
            leader_epoch,
            isr: BrokerList::new(isr.iter().copied()),
            partition_epoch: leader_epoch,
            controller_epoch: 1,
            unclean: false,
        }
    }

    #[test]
    fn a_line_of_counts_has_its_details_in_plain_words() {
        let details = vec![StoryLine::new(0, Statement::Change("leader 1 -> 2".into()))];
        let summary = StoryLine::new(0, Statement::Summary { text: "1 leader moves".into(), details });
        let line = plain_line(&summary, &mut BTreeMap::new());
        assert_eq!((line.text.as_str(), line.details), ("1 leader moves", vec!["leader 1 \u{2192} 2".to_owned()]));
    }

    #[test]
    fn lines_are_written_in_plain_words() {
        let fault = Name::new("f");
        let kinds = [
            decided(2, 0, &[1, 2, 3]),
            EventKind::PhaseBegan { phase: Phase::Chaos },
            EventKind::FaultBegan {
                fault,
                kind: Name::new("crash"),
                target: trace::FaultTarget::node(Name::new("broker-2")),
            },
            decided(3, 1, &[1, 3]),
            EventKind::NoteShown { note: 0 },
            EventKind::FaultEnded { fault },
        ];
        let mut state = ClusterState::default();
        let mut builder = DigestBuilder::new(String::new(), vec!["From the ISR -> on.".to_owned()]);
        for (kind, at) in kinds.into_iter().zip(1..) {
            let event = Event { id: EventId(at), at, node: Name::new("broker-1"), cause: EventId::ROOT, kind };
            state.apply(&event);
            builder.observe(&event, &state);
        }
        let mut faults = BTreeMap::new();
        let story = figures::story::lines(&builder.finish_story(&state));
        let lines: Vec<Line> = story.iter().map(|line| plain_line(line, &mut faults)).collect();
        let expected = [
            "crash broker-2 (leads email/0)",
            "email/0  leader broker-2 \u{2192} broker-3, epoch 0 \u{2192} 1; in sync: 1, 2, 3 \u{2192} 1, 3",
            "From the ISR -> on.",
            "healed: crash broker-2",
        ];
        assert_eq!(Vec::from_iter(lines.iter().map(|line| line.text.as_str())), expected);
        assert_eq!(lines[1].unbroken_from, expected[1].find("in sync"));
    }
}
