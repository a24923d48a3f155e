//! Cuts a run into chapters, each begun by a fault, by its end or by a phase.

use sorted::Map;
use trace::{Event, EventKind, Name, Phase};

use super::chronicle::{Chronicle, Grain};
use super::{Chapter, Digest, Line};
use crate::ClusterState;

/// The heading of the chapter that goes on.
struct Heading {
    at: u64,
    text: String,
    detail: String,
    /// Whether it says what happens to processes at that instant.
    of_processes: bool,
}

/// Builds the digest while a run goes on.
pub struct DigestBuilder {
    digest: Digest,
    notes: Vec<String>,
    fault_numbers: Map<Name, usize>,
    chronicle: Chronicle,
    /// Notes shown in this chapter.
    shown: Vec<(u64, u32)>,
    violations: Vec<Line>,
    heading: Option<Heading>,
    /// When chaos began, ns.
    chaos: u64,
    /// After the run's checks began, nothing the cluster does belongs to the story.
    over: bool,
}

impl DigestBuilder {
    /// A digest with this title; `notes` are the texts of the scenario's notes in order.
    pub fn new(title: String, notes: Vec<String>) -> DigestBuilder {
        DigestBuilder {
            digest: Digest { title, ..Digest::default() },
            notes,
            fault_numbers: Map::new(),
            chronicle: Chronicle::default(),
            shown: Vec::new(),
            violations: Vec::new(),
            heading: None,
            chaos: 0,
            over: false,
        }
    }

    /// Folds one event; `state` already holds it.
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        match &event.kind {
            // Most events are of these kinds, and no part of the story.
            EventKind::FrameSent(_)
            | EventKind::FrameDelivered(_)
            | EventKind::RecordSent { .. }
            | EventKind::RecordAcked { .. }
            | EventKind::RecordPolled { .. }
            | EventKind::RecordProcessed { .. } => {}
            EventKind::Violation { oracle, summary, .. } => {
                let (text, detail) = (format!("VIOLATION {oracle}"), format!(": {summary}"));
                self.violations.push(Line { at: event.at, text, detail });
            }
            _ if self.over => {}
            EventKind::PhaseBegan { phase } => self.phase(*phase, event.at, state),
            EventKind::FaultBegan { fault, kind, target } => {
                let number = self.fault_numbers.len() + 1;
                let number = *self.fault_numbers.entry(*fault).or_insert(number);
                let (roles, detail) = self.chronicle.kafka.roles(*target, state);
                let text = format!("#{number} {kind} {target}{roles}");
                // A rolling restart names all its nodes, and takes one after the other.
                let of_processes = kind.as_str() != "rolling-restart";
                self.turn(event.at, Some(Heading { at: event.at, text, detail, of_processes }), state);
            }
            EventKind::FaultEnded { fault } => {
                let number = self.fault_numbers.get(fault).copied().unwrap_or(0);
                // What is over at once needs no heading for its end.
                let own = format!("#{number} ");
                if self.heading.as_ref().is_some_and(|it| it.at == event.at && it.text.starts_with(&own)) {
                    return;
                }
                self.turn(event.at, Some(Heading::new(event.at, format!("#{number} healed"))), state);
            }
            EventKind::NoteShown { note } => self.shown.push((event.at, *note)),
            _ => {
                let heading = self.heading.as_ref();
                let known = heading.is_some_and(|heading| heading.of_processes && heading.at == event.at);
                self.chronicle.observe(event, state, known);
            }
        }
    }

    fn phase(&mut self, phase: Phase, at: u64, state: &ClusterState) {
        match phase {
            Phase::Warmup => {}
            // What the cluster did to come up is no story: chapters begin with the faults.
            Phase::Chaos => {
                self.chaos = at;
                self.chronicle.begin();
            }
            Phase::Settle => {
                self.turn(at, Some(Heading::new(at, "settle: everything healed and restarted".into())), state);
            }
            Phase::Verify => {
                self.turn(at, None, state);
                self.over = true;
            }
        }
    }

    /// Ends the current chapter and begins the next.
    fn turn(&mut self, at: u64, heading: Option<Heading>, state: &ClusterState) {
        let (lines, net) = self.told(state);
        self.chronicle.turn();
        match std::mem::replace(&mut self.heading, heading) {
            Some(Heading { at, text, detail, .. }) => {
                self.digest.chapters.push(Chapter { at, heading: text, detail, lines, net });
            }
            None if lines.is_empty() => {}
            None => {
                let at = lines.first().map_or(at, |line| line.at).min(self.chaos);
                let heading = "before any fault".to_owned();
                self.digest.chapters.push(Chapter { at, heading, detail: String::new(), lines, net });
            }
        }
    }

    /// What the chapter holds: with times, and net.
    fn told(&mut self, state: &ClusterState) -> (Vec<Line>, Vec<String>) {
        let mut lines: Vec<Line> =
            self.chronicle.told(Grain::Moments, state).into_iter().map(|(at, text)| Line::new(at, text)).collect();
        let mut net: Vec<String> = self.chronicle.told(Grain::Whole, state).into_iter().map(|(_, text)| text).collect();
        for (at, note) in self.shown.drain(..) {
            let text = format!("note: {}", crate::one_line(self.notes.get(note as usize).map_or("", String::as_str)));
            net.push(text.clone());
            lines.push(Line::new(at, text));
        }
        // In the order of their names: which of two oracles sees a loss first depends on the schedule.
        let mut violations: Vec<String> = self.violations.iter().map(|line| line.text.clone()).collect();
        violations.sort();
        net.extend(violations);
        lines.append(&mut self.violations);
        lines.sort_by_key(|line| line.at);
        let mut known = Vec::new();
        net.retain(|line| {
            !known.contains(line) && {
                known.push(line.clone());
                true
            }
        });
        (lines, net)
    }

    /// The digest, with what the run's checks concluded.
    pub fn finish(mut self, closing: Vec<String>, state: &ClusterState) -> Digest {
        let at = state.at;
        if self.heading.is_some() {
            self.turn(at, None, state);
        }
        if let Some(first) = self.violations.iter().map(|line| line.at).min() {
            let at = at.min(first);
            self.heading = Some(Heading::new(at, "checks at the end".into()));
            self.turn(at, None, state);
        }
        self.digest.closing = closing;
        self.digest
    }
}

impl Heading {
    fn new(at: u64, text: String) -> Heading {
        Heading { at, text, detail: String::new(), of_processes: true }
    }
}
