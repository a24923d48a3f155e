//! Follows an input that lacks its output through the services, and decides whether it waits, is parked, has ended another way or is gone.
//!
//! The input's effects are compared with the *usual* effects, which most of the inputs have that got their output without meeting a
//! fault.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use plan::{Flow, FlowEnd};

use super::anomaly::{Anomaly, Case, LastEffect, Sign};
use super::effects::{Effect, Source, Usual};
use super::overwrite;
use crate::evidence::Evidence;
use crate::history::FaultSpan;
use crate::ids::{is_copy, words_of};
use crate::item::{Item, Location, Message, MessageState, Progress, Stamp};
use crate::matching::{Comparison, Group, Mismatch};

/// The number of a flow's inputs that are followed, which limits the time.
const MAX_FOLLOWED: usize = 500;
/// The number of finished inputs from which the usual effects are taken.
const SAMPLES: usize = 7;
/// A fault this long after an input's arrival may have changed its effects, in nanoseconds.
const AFTERMATH: u64 = 5_000_000_000;

/// The way on which an input has left the usual one.
#[derive(Clone)]
pub struct Detour {
    anomaly: Anomaly,
    effect: LastEffect,
}

/// The inputs that have left the usual way, by their position.
pub type Detours = BTreeMap<(Location, Stamp), Detour>;

/// A flow with the parts of its run in which its inputs are followed.
pub struct Follower<'a> {
    pub flow: &'a Flow,
    /// `None` without programs.
    pub evidence: Option<&'a Evidence<'a>>,
    /// The messages of all topics and queues, each with whether a program has published it.
    pub messages: &'a [(&'a Message, bool)],
    pub faults: &'a [FaultSpan],
    /// The destinations of all flows.
    pub destinations: &'a [&'a FlowEnd],
    /// The detours that earlier flows have found.
    pub known: &'a Detours,
}

impl<'a> Follower<'a> {
    /// Corrects the anomalies of the inputs that lack their outputs. Returns those that have left the usual way.
    pub fn follow<'c: 'a>(&self, cases: &mut [Case<'c>], comparison: &Comparison<'c>) -> Detours {
        let mut usual_by_kind = BTreeMap::new();
        let mut detours = Detours::new();
        let mut taken = BTreeSet::new();
        let open = cases.iter_mut().filter(|case| matches!(case.anomaly, Anomaly::Missing | Anomaly::DeadLettered));
        for (index, case) in open.enumerate() {
            let group = &comparison.groups[&case.id];
            let detour = if group.required().count() > 1 {
                self.take_known_detour(case, group, &mut taken)
            } else if index < MAX_FOLLOWED {
                let usual =
                    usual_by_kind.entry(words_of(case.item)).or_insert_with(|| self.usual(comparison, case.item));
                self.find_detour(case, group, usual)
            } else {
                None
            };
            if let Some(detour) = detour {
                apply_detour(case, &detour);
                detours.insert(case.item.position(), detour);
            } else if case.anomaly == Anomaly::Missing {
                apply_mismatches(case, group);
            }
        }
        detours
    }

    /// A shared id leads to the effects of all its inputs, but an earlier flow may have told them apart. Makes the case that of an
    /// input with a known detour, unless all those are `taken`.
    fn take_known_detour<'c>(
        &self,
        case: &mut Case<'c>,
        group: &Group<'c>,
        taken: &mut BTreeSet<(Location, Stamp)>,
    ) -> Option<Detour> {
        for input in group.required() {
            if let Some(detour) = self.known.get(&input.position())
                && taken.insert(input.position())
            {
                case.item = input;
                case.is_stored = true;
                return Some(detour.clone());
            }
        }
        None
    }

    /// Also notes in the case whether its input is still stored, and whether its row was overwritten.
    fn find_detour<'c: 'a>(&self, case: &mut Case<'c>, group: &Group<'c>, usual: &Usual<'a>) -> Option<Detour> {
        let effects = self.effects(&case.id, case.item, case.anomaly == Anomaly::DeadLettered);
        let mut detour = self.find_copy(case.item, &effects, usual);
        if detour.is_none() && case.anomaly == Anomaly::Missing {
            detour = find_other_path(case.item, &effects, usual).or_else(|| find_unfinished_row(&effects, usual));
        }
        let has_other_ending = match &detour {
            Some(detour) => matches!(detour.anomaly, Anomaly::EndedOtherwise | Anomaly::Parked),
            None => !group.mismatches.is_empty(),
        };
        if let Some(evidence) = self.evidence
            && has_other_ending
        {
            case.overwrite = overwrite::find(evidence, &case.id, &effects, usual);
        }
        case.is_stored = detour.is_some()
            || effects.iter().any(|effect| effect.table().is_some())
            || self.evidence.is_some_and(|evidence| evidence.has_synced_before_finishing(&case.id));
        detour
    }

    /// The effects of an input, oldest first. The messages of other writers than programs count only if it `is_dead_letter`.
    fn effects(&self, id: &Bytes, input: &Item, is_dead_letter: bool) -> Vec<Effect<'a>> {
        let Some(evidence) = self.evidence else { return Vec::new() };
        let input_words = words_of(input);
        let mut effects = Vec::new();
        for &(message, is_from_program) in self.messages {
            let may_be_later = message.item.stored > input.stored || input.location.is_row();
            if (is_from_program || is_dead_letter) && may_be_later && evidence.has_id(&message.item, id) {
                effects.extend(Effect::of_message(message, &input_words));
            }
        }
        effects.extend(evidence.writes(id).into_iter().map(|write| Effect::of_write(write, &input_words)));
        sorted::sort_by_key(&mut effects, Effect::stamp);
        effects
    }

    /// Samples the finished inputs that are most like this one, and that met no fault if there are any.
    fn usual(&self, comparison: &Comparison<'_>, failed: &Item) -> Usual<'a> {
        let kind = words_of(failed);
        let mut candidates = Vec::new();
        for (id, group) in &comparison.groups {
            let [input] = group.inputs[..] else { continue };
            if group.outputs.is_empty() || !group.mismatches.is_empty() {
                continue;
            }
            let is_of_other_kind = words_of(input) != kind;
            let times = input.stored.at..=input.stored.at + AFTERMATH;
            let met_fault = self.faults.iter().any(|fault| fault.overlaps(&times));
            let rank = (is_of_other_kind, met_fault);
            candidates.push((rank, id, input));
        }
        sorted::sort_by_key(&mut candidates, |(rank, _, input)| (*rank, input.stored));
        let best = candidates.chunk_by(|(rank, ..), (next, ..)| rank == next).next().unwrap_or_default();
        let samples: Vec<_> = best.iter().take(SAMPLES).map(|(_, id, input)| self.effects(id, input, false)).collect();
        Usual::new(&samples)
    }

    /// Finds the latest message of the input that is still in a topic or queue, unless that is where such messages end.
    fn find_copy(&self, input: &Item, effects: &[Effect<'a>], usual: &Usual<'a>) -> Option<Detour> {
        for effect in effects.iter().rev() {
            let Some(message) = effect.message() else { continue };
            let place = FlowEnd::Messages(effect.name.to_owned());
            if self.flow.destinations().any(|to| *to == place) {
                continue;
            }
            let is_on_way =
                if usual.has_samples { usual.has_name(effect.name) } else { self.destinations.contains(&&place) };
            let anomaly = match message.state {
                MessageState::Waiting if place == self.flow.from => Anomaly::Unfinished,
                // A later service cannot make up for an output of the one that has finished the input.
                MessageState::Waiting if is_on_way && matches!(input.progress, Progress::Done(_)) => continue,
                MessageState::Waiting if is_on_way => Anomaly::Stuck,
                MessageState::Waiting if usual.has_samples || repeats(message, input, effects) => Anomaly::Waiting,
                MessageState::Kept if !is_on_way && repeats(message, input, effects) => Anomaly::Parked,
                _ => continue,
            };
            return Some(Detour { anomaly, effect: effect.as_last(Sign::StillStored) });
        }
        None
    }
}

/// Finds the latest effect that finished inputs do not have.
fn find_other_path<'a>(input: &Item, effects: &[Effect<'a>], usual: &Usual<'a>) -> Option<Detour> {
    if !usual.has_samples {
        return None;
    }
    for effect in effects.iter().rev().filter(|effect| !usual.has(effect)) {
        let sign = match &effect.source {
            // A retry that has come back is no ending.
            Source::Message(message) if !usual.has_name(effect.name) && repeats(message, input, effects) => continue,
            Source::Message(message) => Sign::OtherMessage(judge::service_of(message.writer)),
            Source::Write(write) if write.has_succeeded => Sign::OtherRequest(write.service),
            Source::Write(_) => continue,
        };
        return Some(Detour { anomaly: Anomaly::EndedOtherwise, effect: effect.as_last(sign) });
    }
    None
}

/// Finds a row that lacks one of its usual writes.
fn find_unfinished_row<'a>(effects: &[Effect<'a>], usual: &Usual<'a>) -> Option<Detour> {
    let lacking = usual.lacking_write(effects)?;
    let last = effects.iter().rfind(|effect| effect.table().is_some())?;
    Some(Detour { anomaly: Anomaly::Stuck, effect: last.as_last(Sign::LacksWrite(lacking.to_owned())) })
}

/// Whether a message is a copy of the input, or of one of its earlier messages.
fn repeats(message: &Message, input: &Item, effects: &[Effect<'_>]) -> bool {
    let mut earlier =
        effects.iter().filter_map(Effect::message).filter(|other| other.item.stored < message.item.stored);
    is_copy(&message.item, input) || earlier.any(|earlier| is_copy(&message.item, &earlier.item))
}

fn apply_detour(case: &mut Case<'_>, detour: &Detour) {
    // A queue's own dead letters have a signature of their own.
    let is_dead_letter = detour.anomaly == Anomaly::Parked && case.anomaly == Anomaly::DeadLettered;
    if !is_dead_letter {
        case.anomaly = detour.anomaly;
    }
    case.last_effect = Some(detour.effect.clone());
}

/// An input is not missing if it has an output with other values.
fn apply_mismatches(case: &mut Case<'_>, group: &Group<'_>) {
    if group.mismatches.iter().any(Mismatch::is_unfinished_row) {
        case.anomaly = Anomaly::Stuck;
        case.is_stored = true;
    } else if !group.mismatches.is_empty() {
        case.anomaly = Anomaly::Wrong;
    }
}
