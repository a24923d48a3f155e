//! Gives a sample values that differ between inputs. A value that may refer to existing data, such as a product's id, is changed last.

use plan::input::{Field, Fields};
use regex_lite::Captures;
use serde_json::Value;

use crate::ids::{is_time, is_uuid, regex};
use crate::names::{has_any, is_id, words};

/// The digits before `{n}`, which keep a number from equalling a counter.
pub const BASE: u32 = 7310;
/// The nesting above which JSON is written as a text, since the parser of TOML has a limit.
const MAX_DEPTH: usize = 8;
/// The words for the things whose ids belong to one input.
const OWN: &str = "event message request correlation transaction idempotency external order payment track tracking";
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

/// Parses JSON in which a placeholder may stand for a number. Such a number, and one that would be rounded, becomes a `$number`.
fn parse(template: &str) -> Option<Value> {
    let token = regex(r#""(?:[^"\\]|\\.)*"|(-?[\d.]*\{(?:n|millis|response\d*:[^{}"]*)\}|-?[\d.]{19,})"#);
    let wrap = |found: &Captures<'_>| found.get(1).map_or(found[0].to_owned(), |it| number(it.as_str()).to_string());
    serde_json::from_str(&token.replace_all(template, wrap)).ok().filter(|it: &Value| it.is_object() || it.is_array())
}

fn number(template: &str) -> Value {
    Value::from_iter([(Field::NUMBER_KEY, template)])
}

fn to_field(json: &Value) -> Field {
    match json {
        Value::Null => Field::Null,
        Value::Bool(value) => Field::Boolean(*value),
        Value::Number(number) => {
            number.as_i64().map_or(Field::Decimal(number.as_f64().unwrap_or_default()), Field::Integer)
        }
        Value::String(text) => Field::Text(text.clone()),
        Value::Array(elements) => Field::Array(elements.iter().map(to_field).collect()),
        Value::Object(_) if let Some(template) = json[Field::NUMBER_KEY].as_str() => Field::Number(template.to_owned()),
        Value::Object(fields) => Field::Table(Fields::from(indexmap::IndexMap::from_iter(
            fields.iter().map(|(name, it)| (name.clone(), to_field(it))),
        ))),
    }
}

fn depth(json: &Value) -> usize {
    let parts = json.as_array().into_iter().flatten().chain(json.as_object().into_iter().flat_map(|it| it.values()));
    parts.map(|part| 1 + depth(part)).max().unwrap_or(0)
}

/// The key `fields` for a JSON object, and otherwise the key with this name.
pub fn content_key(name: &str, template: &str) -> String {
    match parse(template).filter(|json| depth(json) <= MAX_DEPTH).as_ref().map(to_field) {
        Some(Field::Table(fields)) => format!("fields = {}\n", fields.to_toml()),
        _ => format!("{name} = {}\n", plan::write::text(template)),
    }
}

/// A template of the same kind as a text: a UUID, an address, or an id of about the same length.
fn vary(name: &str, text: &str) -> String {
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

    pub fn in_form(self, form: &str, subject: &str) -> String {
        let pair = |pair: &str| match pair.split_once('=') {
            Some((name, text)) if self.changes(name, Some(text), subject, true) => {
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
            Some((start, last)) if self == Uniqueness::Path => format!("{start}/{}", vary("id", last)),
            _ => url.to_owned(),
        }
    }

    pub fn in_body(self, body: &str, subject: &str) -> String {
        let Some(mut json) = parse(body) else {
            let is_plain = self == Uniqueness::IdsAndTexts && !body.is_empty() && !body.contains(['<', '\n', '"']);
            return if is_plain { vary("", body) } else { body.to_owned() };
        };
        let mut changed = Vec::new();
        self.in_json(&mut json, "", subject, true, &mut changed);
        // Other fields may repeat an id, as a payment repeats that of its order.
        let text = changed
            .iter()
            .fold(json.to_string(), |text, (old, new)| text.replace(&format!(":{old}"), &format!(":{new}")));
        regex(r#"\{"\$number":"([^"]*)"\}"#).replace_all(&text, "$1").into_owned()
    }

    fn in_json(self, json: &mut Value, name: &str, subject: &str, is_own: bool, changed: &mut Vec<(Value, Value)>) {
        let is_own_part =
            is_own && (name.is_empty() || has_any(name, &format!("{ENVELOPES} {}", words(subject).join(" "))));
        match json {
            Value::Object(fields) => {
                fields.iter_mut().for_each(|(name, it)| self.in_json(it, name, subject, is_own_part, changed))
            }
            Value::Array(elements) => {
                elements.iter_mut().take(1).for_each(|it| self.in_json(it, name, subject, name.is_empty(), changed))
            }
            Value::String(text) if name != Field::NUMBER_KEY && self.changes(name, Some(text), subject, is_own) => {
                let new = Value::from(vary(name, text));
                changed.extend((is_id(name) && text.len() > 6).then(|| (json.clone(), new.clone())));
                *json = new;
            }
            Value::Number(_) if self.changes(name, None, subject, is_own) => *json = number(&format!("{BASE}{{n}}")),
            _ => {}
        }
    }
}
