//! Gives a sample values that differ between inputs. A value that may refer to existing data, such as a product's id, is changed last.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::json::Json;
use super::leaves::{is_xml, leaves, replace_leaves};
use super::variation::is_key;
use crate::ids::{is_time, is_uuid};
use crate::names::{has_any, is_id, words};

/// The digits before `{n}`, which keep a number from equalling a counter.
pub const BASE: u32 = 7310;
/// The words for the things whose ids belong to one input.
pub const OWN: &str = "event message request correlation transaction idempotency external order payment track tracking";
const ENVELOPES: &str = "data payload body event message";
const TEXTS: &str =
    "email name username firstname title description text message msg subject content body comment note";
/// The words in the names of values from a fixed set, and of secrets.
const FIXED: &str = "type kind status state currency country locale language method action role category unit version topic queue event password token";

/// The values of a sample that are made unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Uniqueness {
    IdsAndTexts,
    OwnIds,
    /// The application may generate an id and return it.
    None,
    /// All ids and strings, except those from a fixed set.
    Most,
    /// The id at the end of a request's path.
    Path,
}

/// Whether the user has said which values differ.
pub fn is_marked(template: &str) -> bool {
    template.contains("{n}") || template.contains("{uuid}")
}

/// Replaces [`BASE`] in the keys of a new input by digits that no earlier input of the scenario has.
pub fn with_unused_base(keys: &str, scenario: &str) -> String {
    let template = |base| format!("{base}{{n}}");
    let unused = (BASE..u32::MAX).map(template).find(|it| !scenario.contains(it));
    keys.replace(&template(BASE), &unused.expect("a scenario has fewer inputs"))
}

/// A template of the same kind as a text: a UUID, an address, or an id of about the same length.
pub fn vary(name: &str, text: &str) -> String {
    match text.find('@').or_else(|| text.find("%40")) {
        _ if is_uuid(text) => "{uuid}".to_owned(),
        Some(at) => format!("{}{BASE}{{n}}{}", &text[..at], &text[at..]),
        None if is_id(name) && text.len() > 12 => {
            format!("{}{BASE}{{n}}", &text[..text.floor_char_boundary(text.len() - 7)])
        }
        None => format!("{}{BASE}{{n}}", text.trim_end_matches(|it: char| it.is_ascii_digit())),
    }
}

impl Uniqueness {
    /// In the order in which they are tried.
    pub const ALL: [Uniqueness; 5] =
        [Uniqueness::IdsAndTexts, Uniqueness::OwnIds, Uniqueness::None, Uniqueness::Most, Uniqueness::Path];

    /// Whether a field is changed. `subject` names the kind of input, and `is_own` is false in a part that may describe something else.
    fn changes(self, name: &str, text: Option<&str>, subject: &str, is_own: bool) -> bool {
        let own_words = format!("{OWN} {}", words(subject).join(" "));
        let is_own_id = is_own && is_id(name) && (words(name).len() == 1 || has_any(name, &own_words));
        let is_free = text.is_some_and(|it| !is_time(it)) && !has_any(name, FIXED);
        let is_text =
            is_free && is_own && !is_id(name) && (has_any(name, TEXTS) || text.is_some_and(|it| it.contains('@')));
        !text.is_some_and(|it| it.contains('{'))
            && match self {
                Uniqueness::IdsAndTexts => is_own_id || is_text,
                Uniqueness::OwnIds => is_own_id,
                Uniqueness::None | Uniqueness::Path => false,
                Uniqueness::Most => is_id(name) || is_free,
            }
    }

    pub fn in_form(self, form: &str, subject: &str, kept: &BTreeSet<String>) -> String {
        let pair = |pair: &str| match pair.split_once('=') {
            Some((name, text)) if !kept.contains(name) && self.changes(name, Some(text), subject, true) => {
                format!("{name}={}", vary(name, text))
            }
            _ => pair.to_owned(),
        };
        Vec::from_iter(form.split('&').map(pair)).join("&")
    }

    /// Changes the last segment of a URL without a query if that is an id, as in `PUT /orders/o-1`. It may name existing data.
    pub fn in_path(self, url: &str) -> String {
        let is_variable = |last: &str| last.contains(|it: char| it.is_ascii_digit()) && !last.contains('{');
        match url.rsplit_once('/').filter(|(start, last)| !start.ends_with('/') && is_variable(last)) {
            Some((start, last)) if self == Uniqueness::Path => {
                format!("{start}/{}", vary("id", last))
            }
            _ => url.to_owned(),
        }
    }

    pub fn in_body(self, body: &str, subject: &str) -> String {
        self.in_body_except(body, subject, &BTreeSet::new())
    }

    /// Replaces single values, and keeps the rest of the text and the fields with the names in `kept`.
    pub fn in_body_except(self, body: &str, subject: &str, kept: &BTreeSet<String>) -> String {
        // In a reading of a meter, `meter_id` is a key that many inputs share.
        let is_own_id = |name: &str| !is_key(name) && Uniqueness::OwnIds.changes(name, None, subject, true);
        let names: Vec<String> = leaves(body).into_iter().map(|leaf| leaf.name).collect();
        let mut kept = kept.clone();
        let has_kept = !kept.is_empty();
        if self != Uniqueness::Most && names.iter().any(|name| is_own_id(name)) {
            kept.extend(names.into_iter().filter(|name| is_key(name) && is_id(name)));
        }
        let kept = &kept;
        if is_xml(body) {
            return replace_leaves(body, |name, text| {
                let is_changed =
                    !kept.contains(name) && !name.starts_with("xmlns") && self.changes(name, Some(text), subject, true);
                if is_changed { Some(vary(name, text)) } else { None }
            });
        }
        let Some(json) = Json::parse(body) else {
            let is_plain = self == Uniqueness::IdsAndTexts && !body.is_empty() && !body.contains(['<', '\n', '"', '{']);
            return if is_plain && !has_kept { vary("", body) } else { body.to_owned() };
        };
        let mut changes =
            Changes { uniqueness: self, body, subject, kept, tokens: BTreeMap::new(), ids: BTreeMap::new() };
        changes.visit(&json, "", true);
        // Other fields may repeat an id, as a payment repeats that of its order.
        for (_, span) in json.field_spans() {
            if let Some(new) = changes.ids.get(&body[span.clone()]) {
                changes.tokens.entry(span.start).or_insert((span.end, new.clone()));
            }
        }
        let (mut text, mut copied) = (String::new(), 0);
        for (start, (end, new)) in changes.tokens {
            text.extend([&body[copied..start], &new]);
            copied = end;
        }
        text + &body[copied..]
    }
}

/// Collects the replacements in a body of JSON.
struct Changes<'a> {
    uniqueness: Uniqueness,
    body: &'a str,
    subject: &'a str,
    kept: &'a BTreeSet<String>,
    /// The end and the new text of each token, by its start.
    tokens: BTreeMap<usize, (usize, String)>,
    /// The new token for each old one that is an id.
    ids: BTreeMap<&'a str, String>,
}

impl Changes<'_> {
    fn visit(&mut self, json: &Json, name: &str, is_own: bool) {
        match json {
            Json::Object(fields) => {
                let own_parts = format!("{ENVELOPES} {}", words(self.subject).join(" "));
                let is_own = is_own && (name.is_empty() || has_any(name, &own_parts));
                fields.iter().for_each(|(name, it)| self.visit(it, name, is_own));
            }
            Json::Array(elements) => elements.iter().take(1).for_each(|it| self.visit(it, name, name.is_empty())),
            Json::Scalar(_) if self.kept.contains(name) => {}
            Json::Scalar(span) => {
                let token = &self.body[span.clone()];
                let new = match serde_json::from_str(token) {
                    Ok(Value::String(text)) if self.uniqueness.changes(name, Some(&text), self.subject, is_own) => {
                        let new = Value::from(vary(name, &text)).to_string();
                        self.ids.extend((is_id(name) && text.len() > 6).then(|| (token, new.clone())));
                        new
                    }
                    Ok(Value::Number(_)) if self.uniqueness.changes(name, None, self.subject, is_own) => {
                        format!("{BASE}{{n}}")
                    }
                    _ => return,
                };
                self.tokens.insert(span.start, (span.end, new));
            }
        }
    }
}
