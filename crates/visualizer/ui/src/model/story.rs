//! Builds the story of a run, and its captions: phases, faults, the scenario's notes and violations.

use std::collections::BTreeSet;
use std::sync::PoisonError;

use figures::story::{self, Entry};
use plan::Plan;
use state::story::{Statement, StoryLine};
use state::{ClusterState, DigestBuilder, ReadWait};
use trace::{Event, EventKind, Name, Phase};
use web_time::Instant;

use super::Model;

/// The story of a growing trace is refreshed without a pause up to this number of events.
const SMALL_TRACE_EVENTS: usize = 20_000;
/// Refreshing the story of a larger trace takes at most one part in this many of the time.
const REFRESH_PAUSE_FACTOR: u32 = 50;

/// The story in the making. A [`DigestBuilder`] yields its story only once, so a trace that grows afterwards is replayed.
pub(super) struct StoryFold {
    /// `None` once the story was requested.
    builder: Option<DigestBuilder>,
    /// The story, whose notes have no text.
    lines: Vec<StoryLine>,
    waits: Vec<state::story::Wait>,
    /// The waits that are too short for a line.
    short_waits: Vec<state::story::Wait>,
    /// Every wait of a reader.
    read_waits: Vec<ReadWait>,
    /// The number of events that `lines` covers.
    events: usize,
    next_refresh: Instant,
}

impl StoryFold {
    pub(super) fn new(plan: Option<&Plan>) -> StoryFold {
        StoryFold {
            builder: Some(new_builder(plan)),
            lines: Vec::new(),
            waits: Vec::new(),
            short_waits: Vec::new(),
            read_waits: Vec::new(),
            events: 0,
            next_refresh: Instant::now(),
        }
    }
}

fn new_builder(plan: Option<&Plan>) -> DigestBuilder {
    let builder = DigestBuilder::new(String::new(), Vec::new());
    match plan {
        Some(plan) => builder.with_plan(plan).with_read_waits(),
        None => builder,
    }
}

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

    /// The story that `odradek run` prints, with all notes in `language`. Cheap enough for every frame. The story of a
    /// large trace that grows may be a few seconds behind.
    pub fn story(&self, language: &str) -> Vec<Entry> {
        self.story_lines(language).iter().map(Entry::of).collect()
    }

    /// The story so far, which is refreshed if that is due.
    fn story_fold(&self) -> std::sync::MutexGuard<'_, StoryFold> {
        let mut fold = self.story.lock().unwrap_or_else(PoisonError::into_inner);
        let start = Instant::now();
        let is_due = fold.events != self.len() && (self.len() <= SMALL_TRACE_EVENTS || start >= fold.next_refresh);
        if let Some(builder) = fold.builder.take().or_else(|| is_due.then(|| self.replay_story())) {
            fold.read_waits = builder.read_waits();
            let story = builder.finish_story(self.last_state());
            fold.lines = self.lines_of(&story);
            fold.waits = story.waits;
            fold.short_waits = story.short_waits;
            fold.events = self.len();
            fold.next_refresh = start + start.elapsed() * REFRESH_PAUSE_FACTOR;
        }
        fold
    }

    /// The number of events that the story covers.
    pub(crate) fn story_events(&self) -> usize {
        self.story_fold().events
    }

    /// The long waits that the story names.
    pub(super) fn story_waits(&self) -> Vec<state::story::Wait> {
        self.story_fold().waits.clone()
    }

    /// The waits of readers that `is_selected` accepts.
    pub(super) fn read_waits(&self, is_selected: impl Fn(&ReadWait) -> bool) -> Vec<ReadWait> {
        self.story_fold().read_waits.iter().copied().filter(is_selected).collect()
    }

    /// The obstacle that the run has seen for the longest part of a client's wait for a topic or queue at `time` (ns).
    pub(crate) fn diagnosed_cause(&self, client: Name, place: Name, time: u64) -> Option<String> {
        let fold = self.story_fold();
        let mut waits = fold.waits.iter().chain(&fold.short_waits);
        let wait = waits.find(|it| {
            it.client == client.as_str() && it.place == place.as_str() && (it.at..=it.end()).contains(&time)
        });
        wait?.cause.clone()
    }

    /// The typed lines of [`Model::story`].
    pub(crate) fn story_lines(&self, language: &str) -> Vec<StoryLine> {
        let fold = self.story_fold();
        let translate = |line: &StoryLine| match line.statement {
            Statement::Note { index, .. } => {
                let text = state::one_line(self.note(index, language)?).into_owned();
                Some(StoryLine::new(line.at, Statement::Note { index, text }))
            }
            _ => Some(line.clone()),
        };
        fold.lines.iter().filter_map(translate).collect()
    }

    /// Adds an event, which the state already includes, to the story.
    pub(super) fn push_story(&mut self, event: &Event) {
        if let Some(builder) = &mut self.story.get_mut().unwrap_or_else(PoisonError::into_inner).builder {
            builder.observe(event, self.frames.state());
        }
    }

    fn replay_story(&self) -> DigestBuilder {
        let mut builder = new_builder(self.plan());
        let mut state = ClusterState::clone(&self.frames.state_after(&self.events, 0, None));
        for event in &self.events {
            state.apply(event);
            builder.observe(event, &state);
        }
        builder
    }

    fn lines_of(&self, story: &state::story::Story) -> Vec<StoryLine> {
        let mut story = story::lines(story);
        // The digest lacks the last notes if no chapter is open, as in a trace that ends before its first fault.
        let listed = story.iter().filter(|line| matches!(line.statement, Statement::Note { .. })).count();
        for event in self.outline.notes.iter().skip(listed).map(|index| &self.events[*index as usize]) {
            let EventKind::NoteShown { note } = event.kind else { continue };
            let line = StoryLine::new(event.at, Statement::Note { index: note, text: String::new() });
            story.insert(story.partition_point(|it| it.at <= event.at), line);
        }
        story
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
                self.note(*note, language).map_or_else(|| self.describe(event), ToOwned::to_owned)
            }
            EventKind::Violation { oracle, summary, .. } => format!("{oracle} violated: {summary}"),
            EventKind::PhaseBegan { phase } => match phase {
                Phase::Warmup => "Warm-up: no faults yet.".into(),
                Phase::Chaos => "Chaos: faults happen from here on.".into(),
                Phase::Settle => "Settle: everything is healed; the cluster must recover.".into(),
                Phase::Verify => self.texts().verify_caption.into(),
            },
            _ => self.describe(event),
        };
        Caption { index: index as usize, at: event.at, kind, text }
    }
}
