//! Follows an input that lacks its output through the services, and decides whether it waits, is parked, has ended another way or is gone.
//!
//! The input's effects are the messages and the writes that have its id. They are compared with the *usual* effects, which most of the
//! inputs have that got their output without meeting a fault.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use plan::{Flow, FlowEnd};

use crate::Circumstances;
use crate::anomaly::{Anomaly, Case, LastEffect};
use crate::compare::Comparison;
use crate::copies::{is_copy, words, words_of};
use crate::item::{Item, Location, Message, MessageState, Progress, Stamp};
use crate::journey::{Evidence, Write};
use crate::values::Mismatch;

/// The number of a flow's inputs that are followed, which limits the time.
const MAX_FOLLOWED: usize = 500;
/// The number of finished inputs from which the usual effects are taken.
const SAMPLES: usize = 7;
/// A fault this long after an input's arrival may have changed its effects, in nanoseconds.
const AFTERMATH: u64 = 5_000_000_000;
/// The length below which a word may be a part of binary data.
const MIN_WORD_BYTES: usize = 4;

/// The inputs that have left the usual way, by their position.
pub type Detours = BTreeMap<(Location, Stamp), (Anomaly, LastEffect)>;

/// The words of an effect's content that its input does not have. They tell `status = 'paid'` from `status = 'cancelled'`.
type Wording<'a> = BTreeSet<&'a [u8]>;

/// A message or a write with an input's id.
struct Effect<'a> {
    /// The topic, the queue or the name of the step.
    name: &'a str,
    wording: Wording<'a>,
    source: Source<'a>,
}

enum Source<'a> {
    Message(&'a Message),
    Write(Write<'a>),
}

/// The effects that most of the sampled inputs have.
struct Usual<'a> {
    /// By name: the wordings, or `None` if they differ between the inputs.
    wordings: BTreeMap<&'a str, Option<BTreeSet<Wording<'a>>>>,
    /// The table of each write to a server, by its name.
    tables: BTreeMap<&'a str, (trace::Name, &'a str)>,
    has_samples: bool,
}

struct Follower<'a> {
    flow: &'a Flow,
    comparison: &'a Comparison<'a>,
    run: &'a Circumstances<'a>,
    evidence: Option<&'a Evidence<'a>>,
}

/// Corrects the anomalies of the inputs that lack their outputs. Returns those that have left the usual way.
pub fn follow<'a>(
    cases: &mut [Case<'a>],
    flow: &Flow,
    comparison: &Comparison<'a>,
    run: &Circumstances<'_>,
) -> Detours {
    let follower = Follower { flow, comparison, run, evidence: run.evidence.as_ref() };
    let (mut usual_by_kind, mut detours, mut taken) = (BTreeMap::new(), Detours::new(), BTreeSet::new());
    let open = cases.iter_mut().filter(|case| matches!(case.anomaly, Anomaly::Missing | Anomaly::DeadLettered));
    for (index, case) in open.enumerate() {
        let group = &comparison.groups[&case.id];
        let found = if group.required().count() > 1 {
            // The id leads to the effects of all its inputs, but an earlier flow may have told them apart.
            let is_new = |input: &&Item| run.detours.contains_key(&input.position()) && taken.insert(input.position());
            group.required().find(is_new).map(|input| {
                (case.item, case.is_stored) = (input, true);
                run.detours[&input.position()].clone()
            })
        } else if index < MAX_FOLLOWED {
            let usual = usual_by_kind.entry(words_of(case.item)).or_insert_with(|| follower.usual(case.item));
            let effects = follower.effects(&case.id, case.item, case.anomaly == Anomaly::DeadLettered);
            let found =
                follower.find_copy(case.item, &effects, usual).or_else(|| follower.compare(case, &effects, usual));
            case.is_stored = found.is_some() || effects.iter().any(|effect| effect.table().is_some());
            found
        } else {
            None
        };
        match found {
            Some((anomaly, effect)) => {
                // A queue's own dead letters have a signature of their own.
                let is_dead_letter = anomaly == Anomaly::Parked && case.anomaly == Anomaly::DeadLettered;
                case.anomaly = if is_dead_letter { case.anomaly } else { anomaly };
                case.last_effect = Some(effect.clone());
                detours.insert(case.item.position(), (anomaly, effect));
            }
            None if case.anomaly == Anomaly::Missing && group.mismatches.iter().any(Mismatch::is_unfinished_row) => {
                (case.anomaly, case.is_stored) = (Anomaly::Stuck, true);
            }
            None if case.anomaly == Anomaly::Missing && !group.mismatches.is_empty() => case.anomaly = Anomaly::Wrong,
            None => {}
        }
    }
    detours
}

impl<'a> Effect<'a> {
    fn message(&self) -> Option<&'a Message> {
        if let Source::Message(message) = self.source { Some(message) } else { None }
    }

    fn table(&self) -> Option<(trace::Name, &'a str)> {
        if let Source::Write(write) = &self.source { write.table } else { None }
    }

    fn stamp(&self) -> Stamp {
        match &self.source {
            Source::Message(message) => message.item.stored,
            Source::Write(write) => write.stamp,
        }
    }

    fn with_clause(&self, anomaly: Anomaly, clause: String) -> (Anomaly, LastEffect) {
        (anomaly, LastEffect { clause, place: self.name.to_owned(), stamp: self.stamp() })
    }
}

impl<'a> Usual<'a> {
    fn new(samples: &[Vec<Effect<'a>>]) -> Usual<'a> {
        let is_common = |matches: &dyn Fn(&Effect<'a>) -> bool| {
            2 * samples.iter().filter(|effects| effects.iter().any(matches)).count() > samples.len()
        };
        let mut usual = Usual { wordings: BTreeMap::new(), tables: BTreeMap::new(), has_samples: !samples.is_empty() };
        for effect in samples.iter().flatten().filter(|effect| is_common(&|it| it.name == effect.name)) {
            let wordings = usual.wordings.entry(effect.name).or_insert_with(|| Some(BTreeSet::new()));
            match is_common(&|it| (it.name, &it.wording) == (effect.name, &effect.wording)) {
                true => wordings.iter_mut().for_each(|known| _ = known.insert(effect.wording.clone())),
                false => *wordings = None,
            }
            usual.tables.extend(effect.table().map(|table| (effect.name, table)));
        }
        usual
    }

    fn has(&self, effect: &Effect<'a>) -> bool {
        self.wordings.get(effect.name).is_some_and(|known| known.as_ref().is_none_or(|it| it.contains(&effect.wording)))
    }

    /// A usual write that is not among the effects, although one of those is to the same table.
    fn lacking_write(&self, effects: &[Effect<'a>]) -> Option<&'a str> {
        let is_lacking = |name: &str| {
            let own = || effects.iter().filter(|it| it.name == name);
            let mut wordings = self.wordings[name].iter().flatten();
            own().next().is_none() || wordings.any(|wording| own().all(|it| it.wording != *wording))
        };
        let mut begun = self.tables.iter().filter(|(_, table)| effects.iter().any(|it| it.table() == Some(**table)));
        begun.find(|(name, _)| is_lacking(name)).map(|(name, _)| *name)
    }
}

impl<'a> Follower<'a> {
    /// The effects of an input, oldest first. The messages of other writers than programs count only if it `is_dead_letter`.
    fn effects(&self, id: &Bytes, input: &'a Item, is_dead_letter: bool) -> Vec<Effect<'a>> {
        let Some(evidence) = self.evidence else { return Vec::new() };
        let own_words = words_of(input);
        let wording = |contents: &[&'a [u8]]| -> Wording<'a> {
            let words = contents.iter().copied().flat_map(words);
            words.filter(|word| word.len() >= MIN_WORD_BYTES && !own_words.contains(word)).collect()
        };
        let messages = self.run.messages.iter().filter(|(message, is_from_program)| {
            (*is_from_program || is_dead_letter)
                && (message.item.stored > input.stored || input.location.is_row())
                && evidence.has_id(&message.item, id)
        });
        let messages = messages.filter_map(|(message, _)| {
            let wording = wording(&[message.item.value.as_deref().unwrap_or_default()]);
            Some(Effect { name: message.item.location.place()?.as_str(), wording, source: Source::Message(message) })
        });
        let writes = evidence.writes(id).into_iter();
        let writes =
            writes.map(|it| Effect { name: it.name, wording: wording(&it.contents), source: Source::Write(it) });
        let mut effects: Vec<Effect<'a>> = messages.chain(writes).collect();
        sorted::sort_by_key(&mut effects, Effect::stamp);
        effects
    }

    /// Samples the finished inputs that are most like this one, and that met no fault if there are any.
    fn usual(&self, failed: &Item) -> Usual<'a> {
        let kind = words_of(failed);
        let finished =
            self.comparison.groups.iter().filter(|(_, it)| !it.outputs.is_empty() && it.mismatches.is_empty());
        let candidates = finished.filter(|(_, group)| group.inputs.len() == 1).map(|(id, group)| {
            let input = group.inputs[0];
            let times = input.stored.at..=input.stored.at + AFTERMATH;
            ((words_of(input) != kind, self.run.faults.iter().any(|fault| fault.overlaps(&times))), id, input)
        });
        let mut candidates: Vec<_> = candidates.collect();
        sorted::sort_by_key(&mut candidates, |(rank, _, input)| (*rank, input.stored));
        let best = candidates.iter().take_while(|(rank, ..)| *rank == candidates[0].0).take(SAMPLES);
        Usual::new(&best.map(|(_, id, input)| self.effects(id, input, false)).collect::<Vec<_>>())
    }

    /// Finds the latest message of the input that is still in a topic or queue, unless that is where such messages end.
    fn find_copy(&self, input: &Item, effects: &[Effect<'a>], usual: &Usual<'a>) -> Option<(Anomaly, LastEffect)> {
        effects.iter().rev().find_map(|effect| {
            let (message, place) = (effect.message()?, FlowEnd::Messages(effect.name.to_owned()));
            let is_on_way = if usual.has_samples {
                usual.wordings.contains_key(effect.name)
            } else {
                self.run.destinations.contains(&&place)
            };
            let anomaly = match message.state {
                _ if self.flow.destinations().any(|to| *to == place) => return None,
                MessageState::Waiting if place == self.flow.from => Anomaly::Unfinished,
                // A later service cannot make up for an output of the one that has finished the input.
                MessageState::Waiting if is_on_way && matches!(input.progress, Progress::Done(_)) => return None,
                MessageState::Waiting if is_on_way => Anomaly::Stuck,
                MessageState::Waiting if usual.has_samples || repeats(message, input, effects) => Anomaly::Waiting,
                MessageState::Kept if !is_on_way && repeats(message, input, effects) => Anomaly::Parked,
                _ => return None,
            };
            let clause = format!("it is still in {}, which it entered at {}", effect.name, effect.stamp());
            Some(effect.with_clause(anomaly, clause))
        })
    }

    /// Finds an effect that shows another path, or else a row that lacks one of its usual writes.
    fn compare(&self, case: &Case<'_>, effects: &[Effect<'a>], usual: &Usual<'a>) -> Option<(Anomaly, LastEffect)> {
        let other_path = effects.iter().rev().filter(|it| usual.has_samples && !usual.has(it)).find_map(|effect| {
            let action = match &effect.source {
                // A retry that has come back is no ending.
                Source::Message(it) if !usual.wordings.contains_key(effect.name) && repeats(it, case.item, effects) => {
                    return None;
                }
                Source::Message(it) => format!("{} wrote a message to {}", judge::service_of(it.writer), effect.name),
                Source::Write(it) if it.has_succeeded => format!("{} sent a request `{}`", it.service, it.name),
                Source::Write(_) => return None,
            };
            let clause = format!("at {} {action} that finished inputs do not have", effect.stamp());
            Some(effect.with_clause(Anomaly::EndedOtherwise, clause))
        });
        let unfinished = || {
            let (name, last) = (usual.lacking_write(effects)?, effects.iter().rfind(|it| it.table().is_some())?);
            Some(last.with_clause(Anomaly::Stuck, format!("it lacks the `{name}` that finished inputs have")))
        };
        other_path.or_else(unfinished).filter(|_| case.anomaly == Anomaly::Missing)
    }
}

/// Whether a message is a copy of the input, or of one of its earlier messages.
fn repeats(message: &Message, input: &Item, effects: &[Effect<'_>]) -> bool {
    let earlier =
        effects.iter().filter_map(Effect::message).map(|it| &it.item).filter(|it| it.stored < message.item.stored);
    [input].into_iter().chain(earlier).any(|earlier| is_copy(&message.item, earlier))
}
