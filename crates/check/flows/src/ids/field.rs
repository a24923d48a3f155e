//! Finds the texts that an item has in a field: its key, its value, a path into its JSON, a header or a segment of its URL.

use bytes::Bytes;
use plan::FlowKey;
use plan::matching::Field;
use regex_lite::Regex;
use serde_json::Value;
use strings::percent_decode;

use super::body::{LINE, parse_body, plain_text};
use super::json::{parse_json, without_trailing_zeros};
use crate::item::Item;

/// The reason why an item cannot be matched.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NoId {
    NoKey,
    NoValue,
    NotJson,
    NoField,
    NoHeader,
    NoSegment,
    NoMatch,
    NoResponse,
}

/// The content of a field.
#[derive(Clone)]
pub struct Text {
    pub bytes: Bytes,
    /// Whether JSON has the content as a number.
    pub is_number: bool,
}

impl Text {
    pub fn new(bytes: impl Into<Bytes>) -> Text {
        Text { bytes: bytes.into(), is_number: false }
    }
}

/// The texts that an item has in a field, with numbers in one form. Empty if the field is absent or null.
pub fn values(item: &Item, field: &Field) -> Vec<Bytes> {
    let texts = texts(item, field).unwrap_or_default();
    texts.into_iter().flatten().map(|text| without_trailing_zeros(text.bytes)).collect()
}

pub fn compile(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a validated scenario has valid patterns")
}

pub fn is_of_response(field: &Field) -> bool {
    matches!(field, Field::Content(FlowKey::Field(path)) if path.first().is_some_and(|name| name == "response"))
}

/// The texts in the field. An absent JSON field is `None`.
pub fn texts(item: &Item, field: &Field) -> Result<Vec<Option<Text>>, NoId> {
    if item.is_unanswered() && is_of_response(field) {
        return Err(NoId::NoResponse);
    }
    let text = match field {
        Field::Content(FlowKey::Key) => item.key.clone().ok_or(NoId::NoKey)?,
        Field::Content(FlowKey::Value) | Field::Anywhere => item.value.clone().ok_or(NoId::NoValue)?,
        Field::Content(FlowKey::Field(path)) => return json_texts(item, path),
        Field::Header(name) => header(item, name).ok_or(NoId::NoHeader)?,
        Field::Segment(position) => segment(item, *position).ok_or(NoId::NoSegment)?,
    };
    Ok(vec![Some(Text::new(text))])
}

fn json_texts(item: &Item, path: &[String]) -> Result<Vec<Option<Text>>, NoId> {
    let value = item.value.as_ref().ok_or(NoId::NoValue)?;
    let json = parse_body(value);
    if let Some((_, text)) = parameters(item, json.as_ref()).into_iter().find(|(name, _)| *name == path.join(".")) {
        return Ok(vec![Some(Text::new(text))]);
    }
    let is_index = |name: &String| name == Field::EACH || name.parse::<usize>().is_ok();
    let has_fields = |json: &Value| json.is_object() || (json.is_array() && path.first().is_some_and(is_index));
    if item.location.is_fact() && !json.as_ref().is_some_and(has_fields) {
        return Ok(vec![Some(Text::new(value.clone()))]);
    }
    let Some(json) = json else {
        let is_line = path == [LINE] && plain_text(value).is_some();
        return if is_line { Ok(vec![Some(Text::new(value.clone()))]) } else { Err(NoId::NotJson) };
    };
    let mut found = Vec::new();
    add_texts(&json, path, &mut found);
    // A fact in XML that lacks the field is compared as it is, like any other fact that is not JSON.
    if item.location.is_fact() && found.iter().all(Option::is_none) && parse_json(value).is_none() {
        return Ok(vec![Some(Text::new(value.clone()))]);
    }
    Ok(found)
}

/// The decoded names and values of a request whose id is a form, or a path with a query. `json` is the parsed id.
fn parameters(item: &Item, json: Option<&Value>) -> Vec<(String, String)> {
    let Some(form) = form_of(item, json) else { return Vec::new() };
    let decode = |text: &str| percent_decode(&text.replace('+', " "));
    let pairs = form.split('&').filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| (decode(name), decode(value))).collect()
}

fn form_of<'a>(item: &'a Item, json: Option<&'a Value>) -> Option<&'a str> {
    // Only a request has a URL.
    item.envelope.url.as_ref()?;
    let id = match json {
        None => str::from_utf8(item.value.as_deref()?).ok()?,
        // Beside a response in JSON, the id is the only other field.
        Some(Value::Object(fields)) if fields.len() == 2 && fields.contains_key("response") => {
            fields.get("body").or_else(|| fields.get("path"))?.as_str()?
        }
        Some(_) => return None,
    };
    if !id.starts_with('/') {
        return Some(id);
    }
    let (_, query) = id.split_once('?')?;
    Some(query)
}

/// Adds the values at the path, each without its quotes, so that `"17"` matches `17`. Adds `None` for an absent one.
fn add_texts(json: &Value, path: &[String], found: &mut Vec<Option<Text>>) {
    match (path.split_first(), json) {
        (_, Value::Null) => found.push(None),
        (None, Value::String(text)) => found.push(Some(Text::new(text.clone()))),
        (None, other) => found.push(Some(Text { bytes: other.to_string().into(), is_number: other.is_number() })),
        // A column or an envelope often holds JSON as a text.
        (Some(_), Value::String(text)) => match parse_json(text.as_bytes()) {
            Some(inner) if !inner.is_string() => add_texts(&inner, path, found),
            _ => found.push(None),
        },
        (Some((name, rest)), Value::Array(elements)) if name == Field::EACH => {
            for element in elements {
                add_texts(element, rest, found);
            }
        }
        (Some(_), _) => match child(json, path) {
            Some((value, rest)) => add_texts(value, rest, found),
            None => found.push(None),
        },
    }
}

/// The value that the beginning of a path names, and the rest of the path. A name may have dots, as `app.version` does. The shortest
/// name that exists is taken.
fn child<'a, 'p>(json: &'a Value, path: &'p [String]) -> Option<(&'a Value, &'p [String])> {
    if let Value::Array(elements) = json {
        return Some((elements.get(path[0].parse::<usize>().ok()?)?, &path[1..]));
    }
    (1..=path.len()).find_map(|length| Some((json.get(path[..length].join("."))?, &path[length..])))
}

/// The last header with the name. A fact without headers of its own may have them in its field `headers`.
fn header(item: &Item, name: &str) -> Option<Bytes> {
    if let Some((_, value)) = item.envelope.headers.iter().rfind(|(header, _)| header.eq_ignore_ascii_case(name)) {
        return Some(value.clone());
    }
    if !item.location.is_fact() {
        return None;
    }
    let json = parse_json(item.value.as_ref()?)?;
    let headers = json.get("headers")?.as_object()?;
    let (_, value) = headers.iter().find(|(header, _)| header.eq_ignore_ascii_case(name))?;
    Some(value.as_str()?.to_owned().into())
}

/// The decoded segment of the request's path, or of a value that is a URL or a path.
fn segment(item: &Item, position: i32) -> Option<Bytes> {
    let url = match &item.envelope.url {
        Some(url) => url.as_str(),
        None => str::from_utf8(item.value.as_ref()?).ok()?,
    };
    let mut segments = path_of(url)?.split('/').filter(|segment| !segment.is_empty());
    let index = position.unsigned_abs() as usize - 1;
    let segment = if position > 0 { segments.nth(index) } else { segments.nth_back(index) };
    Some(percent_decode(segment?).into())
}

/// The path of a URL, without its first slash.
fn path_of(url: &str) -> Option<&str> {
    let url = url.split(['?', '#']).next()?;
    if let Some(path) = url.strip_prefix('/') {
        return Some(path);
    }
    let (_, after_scheme) = url.split_once("://")?;
    let (_, path) = after_scheme.split_once('/')?;
    Some(path)
}

/// Every `by` that selects a field of the item's value. Only the first element of an array is included.
pub fn fields(item: &Item) -> Vec<FlowKey> {
    let json = item.value.as_deref().and_then(parse_body);
    let mut fields = Vec::new();
    for (name, _) in parameters(item, json.as_ref()) {
        fields.push(FlowKey::Field(name.split('.').map(str::to_owned).collect()));
    }
    if let Some(json) = &json {
        add_fields(json, Vec::new(), &mut fields);
    }
    fields
}

fn add_fields(json: &Value, path: Vec<String>, fields: &mut Vec<FlowKey>) {
    let child = |name: &str| [path.as_slice(), &[name.to_owned()]].concat();
    match json {
        Value::Object(object) => {
            for (name, value) in object {
                add_fields(value, child(name), fields);
            }
        }
        Value::Array(elements) => {
            if let Some(first) = elements.first() {
                add_fields(first, child("0"), fields);
            }
        }
        _ if path.is_empty() => {}
        _ => fields.push(FlowKey::Field(path)),
    }
}
