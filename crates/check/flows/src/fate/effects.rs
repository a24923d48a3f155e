//! Defines the effects of an input, which are the messages and the writes that have its id, and the usual ones among them.

use std::collections::{BTreeMap, BTreeSet};

use trace::Name;

use super::anomaly::{LastEffect, Sign};
use crate::evidence::Write;
use crate::ids::words;
use crate::item::{Message, Stamp};

/// The length below which a word may be a part of binary data.
const MIN_WORD_BYTES: usize = 4;
/// The length below which a random value in binary form, such as a UUID, has a word now and then.
const MIN_CERTAIN_WORD_BYTES: usize = 8;

/// The words of an effect's content that its input does not have. They tell `status = 'paid'` from `status = 'cancelled'`.
type Wording<'a> = BTreeSet<&'a [u8]>;

/// A message or a write with an input's id.
pub struct Effect<'a> {
    /// The topic, the queue or the name of the step.
    pub name: &'a str,
    wording: Wording<'a>,
    is_binary: bool,
    pub source: Source<'a>,
}

pub enum Source<'a> {
    Message(&'a Message),
    Write(Write<'a>),
}

impl<'a> Effect<'a> {
    /// `None` for a message that is in no topic or queue.
    pub fn of_message(message: &'a Message, input_words: &BTreeSet<&[u8]>) -> Option<Effect<'a>> {
        let name = message.item.location.place()?.as_str();
        let value = message.item.value.as_deref().unwrap_or_default();
        Some(Effect {
            name,
            wording: wording(&[value], input_words),
            is_binary: is_binary(value),
            source: Source::Message(message),
        })
    }

    pub fn of_write(write: Write<'a>, input_words: &BTreeSet<&[u8]>) -> Effect<'a> {
        Effect {
            name: write.name.as_str(),
            wording: wording(&write.contents, input_words),
            is_binary: write.contents.iter().copied().any(is_binary),
            source: Source::Write(write),
        }
    }

    /// Whether the effect has this wording, apart from further words that its binary data may have by chance.
    fn has_wording(&self, usual: &Wording<'a>) -> bool {
        let is_chance = |word: &&[u8]| self.is_binary && word.len() < MIN_CERTAIN_WORD_BYTES;
        self.wording.is_superset(usual) && self.wording.difference(usual).all(is_chance)
    }

    /// Whether both have the same name and the same words.
    pub fn is_like(&self, other: &Effect<'a>) -> bool {
        self.name == other.name && self.has_wording(&other.wording)
    }

    pub fn message(&self) -> Option<&'a Message> {
        match self.source {
            Source::Message(message) => Some(message),
            Source::Write(_) => None,
        }
    }

    pub fn table(&self) -> Option<(Name, &'a str)> {
        match &self.source {
            Source::Message(_) => None,
            Source::Write(write) => write.table,
        }
    }

    pub fn stamp(&self) -> Stamp {
        match &self.source {
            Source::Message(message) => message.item.stored,
            Source::Write(write) => write.stamp,
        }
    }

    pub fn as_last(&self, sign: Sign) -> LastEffect {
        LastEffect { sign, place: self.name.to_owned(), stamp: self.stamp() }
    }
}

fn is_binary(content: &[u8]) -> bool {
    std::str::from_utf8(content).is_err()
}

fn wording<'a>(contents: &[&'a [u8]], input_words: &BTreeSet<&[u8]>) -> Wording<'a> {
    let words = contents.iter().copied().flat_map(words);
    words.filter(|word| word.len() >= MIN_WORD_BYTES && !input_words.contains(word)).collect()
}

/// The effects that most of the sampled inputs have.
pub struct Usual<'a> {
    /// By name: the wordings, or `None` if they differ between the inputs.
    wordings: BTreeMap<&'a str, Option<BTreeSet<Wording<'a>>>>,
    /// The table of each write to a server, by its name.
    tables: BTreeMap<&'a str, (Name, &'a str)>,
    pub has_samples: bool,
}

impl<'a> Usual<'a> {
    /// `samples` has the effects of each sampled input.
    pub fn new(samples: &[Vec<Effect<'a>>]) -> Usual<'a> {
        let mut usual = Usual { wordings: BTreeMap::new(), tables: BTreeMap::new(), has_samples: !samples.is_empty() };
        for effect in samples.iter().flatten() {
            if !most_have(samples, |other| other.name == effect.name) {
                continue;
            }
            let wordings = usual.wordings.entry(effect.name).or_insert_with(|| Some(BTreeSet::new()));
            if !most_have(samples, |other| other.name == effect.name && other.wording == effect.wording) {
                *wordings = None;
            } else if let Some(known) = wordings {
                known.insert(effect.wording.clone());
            }
            if let Some(table) = effect.table() {
                usual.tables.insert(effect.name, table);
            }
        }
        usual
    }

    /// Whether a usual effect has this name, whatever its wording.
    pub fn has_name(&self, name: &str) -> bool {
        self.wordings.contains_key(name)
    }

    pub fn has(&self, effect: &Effect<'a>) -> bool {
        match self.wordings.get(effect.name) {
            Some(Some(wordings)) => wordings.iter().any(|usual| effect.has_wording(usual)),
            Some(None) => true,
            None => false,
        }
    }

    /// A usual write that is not among the effects, although one of those is to the same table.
    pub fn lacking_write(&self, effects: &[Effect<'a>]) -> Option<&'a str> {
        for (name, table) in &self.tables {
            let is_begun = effects.iter().any(|effect| effect.table() == Some(*table));
            if is_begun && self.is_lacking(name, effects) {
                return Some(name);
            }
        }
        None
    }

    /// Whether the effects include all usual writes to a table that has any.
    pub fn is_complete(&self, table: (Name, &str), effects: &[&Effect<'a>]) -> bool {
        let mut names = self.tables.iter().filter(|(_, own)| **own == table).map(|(name, _)| name).peekable();
        names.peek().is_some() && names.all(|name| !self.is_lacking(name, effects.iter().copied()))
    }

    fn is_lacking<'e>(&self, name: &str, effects: impl IntoIterator<Item = &'e Effect<'a>>) -> bool
    where
        'a: 'e,
    {
        let own: Vec<&Effect> = effects.into_iter().filter(|effect| effect.name == name).collect();
        own.is_empty() || self.wordings[name].iter().flatten().any(|usual| !own.iter().any(|it| it.has_wording(usual)))
    }
}

fn most_have<'a>(samples: &[Vec<Effect<'a>>], is_wanted: impl Fn(&Effect<'a>) -> bool) -> bool {
    2 * samples.iter().filter(|effects| effects.iter().any(&is_wanted)).count() > samples.len()
}
