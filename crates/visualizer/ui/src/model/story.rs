//! Builds the captions of a run: phases, faults, the scenario's notes and violations.

use std::collections::BTreeSet;

use state::describe;
use trace::{EventKind, Phase};

use super::Model;

/// The kind of event that a caption describes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CaptionKind {
    /// A phase began.
    Phase,
    /// A fault began, or had no effect.
    Fault,
    /// A fault was healed.
    Healed,
    /// A note of the scenario.
    Note,
    /// An oracle reported a violation.
    Violation,
}

/// One line of the story.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caption {
    /// The index of the described event.
    pub index: usize,
    /// The event's time, in ns.
    pub at: u64,
    /// The kind of the described event.
    pub kind: CaptionKind,
    /// The line to display.
    pub text: String,
}

impl Model {
    /// All captions in order. Notes are in `language` if the scenario has it, and otherwise in English.
    pub fn captions(&self, language: &str) -> Vec<Caption> {
        self.history.captioned.iter().map(|entry| self.caption(*entry, language)).collect()
    }

    /// The story that `odradek run` prints, with the notes in `language`.
    pub fn story(&self, language: &str) -> Vec<figures::story::Entry> {
        let entry = |caption: Caption| figures::story::Entry {
            at: caption.at,
            kind: figures::story::Kind::Heading,
            text: caption.text,
        };
        self.captions(language).into_iter().map(entry).collect()
    }

    /// The newest caption at or before an event.
    pub fn caption_at(&self, index: usize, language: &str) -> Option<Caption> {
        let captioned = &self.history.captioned;
        let after = captioned.partition_point(|(event, _)| *event as usize <= index);
        after.checked_sub(1).map(|newest| self.caption(captioned[newest], language))
    }

    /// The languages of the scenario's notes, English first.
    pub fn languages(&self) -> Vec<String> {
        let notes = self.plan.iter().flat_map(|plan| &plan.notes);
        let others: BTreeSet<&String> = notes.flat_map(|note| note.text.keys()).filter(|code| *code != "en").collect();
        std::iter::once("en".to_owned()).chain(others.into_iter().cloned()).collect()
    }

    /// The text of a scenario's note in `language`, or else in English.
    pub fn note(&self, note: u32, language: &str) -> Option<&str> {
        let note = self.plan.as_ref()?.notes.get(note as usize)?;
        note.text.get(language).or(note.text.get("en")).map(String::as_str)
    }

    fn caption(&self, (index, kind): (u32, CaptionKind), language: &str) -> Caption {
        let event = &self.events[index as usize];
        let text = match &event.kind {
            EventKind::NoteShown { note } => {
                self.note(*note, language).map_or_else(|| describe(&event.kind), ToOwned::to_owned)
            }
            EventKind::Violation { oracle, summary, .. } => format!("{oracle} violated: {summary}"),
            EventKind::PhaseBegan { phase } => match phase {
                Phase::Warmup => "Warm-up: no faults yet.".into(),
                Phase::Chaos => "Chaos: faults happen from here on.".into(),
                Phase::Settle => "Settle: everything is healed; the cluster must recover.".into(),
                Phase::Verify if self.has_queues() => {
                    "Verify: the clients stop; every queue is read to its end.".into()
                }
                Phase::Verify => "Verify: the clients have stopped; every log is read from start to end.".into(),
            },
            kind => describe(kind),
        };
        Caption { index: index as usize, at: event.at, kind, text }
    }
}
