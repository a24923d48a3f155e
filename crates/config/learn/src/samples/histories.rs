//! Groups the messages of a dump into the histories of single things, and gives those fresh ids.

use std::collections::{BTreeMap, BTreeSet};

use flows::IdSearch;
use indexmap::{IndexMap, IndexSet};
use regex_lite::{Captures, escape};
use strings::counted;

use super::dump::Recorded;
use super::leaves::{leaves, replace_leaves};
use super::template::with_literal_words;
use super::unique::{BASE, OWN, Uniqueness, vary};
use super::variation::is_key;
use crate::ids::{is_uuid, regex};
use crate::links::KINDS;
use crate::names::{has_any, is_id};

/// The limits of the histories that are repeated. Each run of learning sends all of them twice or more.
const MAX_HISTORIES: usize = 6;
const MAX_MESSAGES: usize = 12;
/// The name under which a record's key is listed among the values of its body.
const KEY: &str = "";

/// The messages about one thing, in their order.
type History = Vec<Recorded>;

/// The part of a dump that is repeated.
#[derive(Default)]
pub struct Histories {
    /// The name of the value that the messages about one thing share.
    id_field: Option<String>,
    /// The texts are literal. Empty without a dump.
    pub things: Vec<History>,
}

/// The first history of each kind.
pub fn choose(messages: Vec<Recorded>, notes: &mut Vec<String>) -> Histories {
    let count = messages.len();
    let field = shared_field(&messages);
    let mut things: IndexMap<String, History> = IndexMap::new();
    for (index, message) in messages.into_iter().enumerate() {
        let id = field.as_ref().and_then(|field| first_value(&message, field));
        things.entry(id.unwrap_or_else(|| index.to_string())).or_default().push(message);
    }
    let mut kinds = BTreeSet::new();
    let is_new = |history: &History| kinds.insert(Vec::from_iter(history.iter().map(kind_of)));
    let mut histories: Vec<History> = things.into_values().filter(is_new).collect();
    if histories.len() > MAX_HISTORIES {
        notes.push(format!(
            "the dump has {} kinds of history, and only the first {MAX_HISTORIES} are sent",
            histories.len()
        ));
        histories.truncate(MAX_HISTORIES);
    }
    if histories.iter().any(|history| history.len() > MAX_MESSAGES) {
        notes.push(format!("only the first {MAX_MESSAGES} messages of a history are sent"));
        histories.iter_mut().for_each(|history| history.truncate(MAX_MESSAGES));
    }
    if count > 0 {
        let grouping = match field.as_deref() {
            Some(KEY) => "messages with the same key are one history".to_owned(),
            Some(name) => format!("messages with the same `{name}` are one history"),
            None => "no two share an id".to_owned(),
        };
        let (all, kinds) = (counted(count, "message"), counted(histories.len(), "kind"));
        notes.push(format!("the dump has {all}, and {grouping}. The scenario repeats {kinds} of input with fresh ids"));
    }
    Histories { id_field: field, things: histories }
}

/// The key, and the names and texts of the values in the body.
fn values_of(message: &Recorded) -> Vec<(String, String)> {
    let in_body = leaves(&message.value).into_iter().map(|leaf| (leaf.name, message.value[leaf.span].to_owned()));
    message.key.iter().map(|key| (KEY.to_owned(), key.clone())).chain(in_body).collect()
}

fn first_value(message: &Recorded, field: &str) -> Option<String> {
    values_of(message).into_iter().find(|(name, _)| name == field).map(|(_, text)| text)
}

/// The key or the id that all messages have and some share. Of several, the one with the most values is that of the smallest things,
/// and then one that is named like an input's own id.
fn shared_field(messages: &[Recorded]) -> Option<String> {
    let names = values_of(messages.first()?).into_iter().map(|(name, _)| name);
    let mut best: Option<((usize, bool), String)> = None;
    for name in names.filter(|name| name == KEY || (is_id(name) && !is_key(name))) {
        let values: Option<BTreeSet<String>> = messages.iter().map(|message| first_value(message, &name)).collect();
        let Some(count) = values.map(|values| values.len()) else { continue };
        let rank = (count, has_any(&name, OWN));
        if count < messages.len() && best.as_ref().is_none_or(|(highest, _)| rank > *highest) {
            best = Some((rank, name));
        }
    }
    best.map(|(_, name)| name)
}

/// The names of a message's values, with the texts of those that say what has happened.
fn kind_of(message: &Recorded) -> BTreeSet<(String, String)> {
    let all = values_of(message).into_iter().chain(message.headers.clone()).chain(message.properties.clone());
    // A routing key may have an id.
    let route =
        message.route.iter().map(|(exchange, key)| (exchange.clone(), key.replace(|it: char| it.is_ascii_digit(), "")));
    let is_kind = |name: &str, text: &str| has_any(name, KINDS) && !text.contains(|it: char| it.is_ascii_digit());
    all.map(|(name, text)| if is_kind(&name, &text) { (name, text) } else { (name, String::new()) })
        .chain(route)
        .collect()
}

/// Turns the texts into templates, in which the ids of a thing and of its messages have digits that `scenario` lacks.
pub fn with_fresh_ids(histories: &Histories, destination: &str, scenario: &str) -> Vec<History> {
    let renew = |history: &History| {
        let mut bases = (BASE..).filter(|base| !scenario.contains(&format!("{base}{{n}}")));
        let mut uuids = std::iter::once("{uuid}".to_owned()).chain((2..).map(|number| format!("{{uuid:{number}}}")));
        let mut fresh = BTreeMap::new();
        for id in own_ids(history, histories.id_field.as_deref(), destination) {
            let template = if is_uuid(&id) {
                uuids.next().expect("the numbers never end")
            } else {
                let base = bases.next().expect("the numbers never end");
                vary("id", &id).replace(&format!("{BASE}{{n}}"), &format!("{base}{{n}}"))
            };
            fresh.insert(id, template);
        }
        let fresh = FreshIds(fresh);
        history.iter().map(|message| fresh.in_message(message)).collect()
    };
    histories.things.iter().map(renew).collect()
}

/// The values that a service may use to recognise the thing or one of its messages. An id of something else, such as a product, may
/// have to exist.
fn own_ids(history: &History, id_field: Option<&str>, destination: &str) -> IndexSet<String> {
    let mut ids = IndexSet::from_iter(id_field.and_then(|field| first_value(&history[0], field)));
    for message in history {
        let values = values_of(message);
        let unique = Recorded { value: Uniqueness::OwnIds.in_body(&message.value, destination), ..message.clone() };
        ids.extend(
            values.iter().zip(values_of(&unique)).filter(|(old, new)| *old != new).map(|((_, text), _)| text.clone()),
        );
        let is_of_other_thing = |key: &&String| values.iter().any(|(name, text)| is_key(name) && text == *key);
        ids.extend(message.key.iter().filter(|key| !is_of_other_thing(key)).cloned());
        let is_own_header = |(name, text): &(&String, &String)| {
            is_id(name)
                && !is_key(name)
                && !has_any(name, "type schema app")
                && text.contains(|it: char| it.is_ascii_digit())
        };
        ids.extend(
            message.headers.iter().chain(&message.properties).filter(is_own_header).map(|(_, text)| text.clone()),
        );
    }
    ids.retain(|id| !id.is_empty() && !id.contains('{'));
    ids
}

/// The template for each id of a history.
struct FreshIds(BTreeMap<String, String>);

impl FreshIds {
    fn in_message(&self, message: &Recorded) -> Recorded {
        let in_value = |name: &str, text: &str| match self.0.get(text) {
            Some(template) if name == KEY || is_id(name) => template.clone(),
            _ => self.in_text(text),
        };
        let in_all = |texts: &BTreeMap<String, String>| {
            texts.iter().map(|(name, text)| (name.clone(), in_value(name, text))).collect()
        };
        let short_id =
            |name: &str, text: &str| if is_id(name) || is_key(name) { self.0.get(text).cloned() } else { None };
        Recorded {
            key: message.key.as_ref().map(|key| in_value(KEY, key)),
            route: message.route.clone(),
            value: replace_leaves(&self.in_text(&message.value), short_id),
            headers: in_all(&message.headers),
            properties: in_all(&message.properties),
        }
    }

    /// Replaces each id that is long enough to be recognised inside a text.
    fn in_text(&self, text: &str) -> String {
        let literal = with_literal_words(text, &[]);
        let mut ids: Vec<&String> = self.0.keys().filter(|id| IdSearch::is_possible(id)).collect();
        if ids.is_empty() {
            return literal;
        }
        ids.sort_by_key(|id| std::cmp::Reverse(id.len()));
        let alternatives: Vec<String> = ids.into_iter().map(|id| escape(id)).collect();
        let template = |found: &Captures<'_>| self.0[&found[0]].clone();
        regex(&format!(r"\b(?:{})\b", alternatives.join("|"))).replace_all(&literal, template).into_owned()
    }
}
