//! Extracts ids from items, and selects the inputs that pass a flow's `where`.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use plan::matching::{Field, Filter, Literal, Part};
use plan::{Flow, FlowKey};
use regex_lite::Regex;
use serde_json::Value;
use strings::percent_decode;

use crate::item::{End, Item};

/// An integer with more digits may not fit into 64 bits, and the JSON parser would round it.
const MAX_EXACT_DIGITS: usize = 18;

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
struct Text {
    bytes: Bytes,
    /// Whether JSON has the content as a number.
    is_number: bool,
}

impl Text {
    fn new(bytes: impl Into<Bytes>) -> Text {
        Text { bytes: bytes.into(), is_number: false }
    }

    fn equals(&self, Literal { text, is_number }: &Literal) -> bool {
        match self.is_number || *is_number {
            true => without_trailing_zeros(self.bytes.clone()) == without_trailing_zeros(text.clone().into()),
            false => self.bytes == *text,
        }
    }
}

/// A [`Part`] with its compiled pattern.
pub struct IdReader {
    pub(crate) part: Part,
    pattern: Option<Regex>,
    /// The ids that an item of the flow has as a number. If they are unknown, each text that may be one is read as one.
    numbers: Option<Arc<BTreeSet<Bytes>>>,
}

impl IdReader {
    /// The reader of a part of a validated plan.
    pub fn new(part: Part) -> IdReader {
        IdReader { pattern: part.pattern.as_deref().map(compile), part, numbers: None }
    }

    /// The reader of each end of a flow. The text `1.10` is the number 1.1 if an item has that, and otherwise differs from `1.1`.
    pub(crate) fn of_ends(flow: &Flow, inputs: &End, outputs: &[End]) -> Vec<IdReader> {
        let readers: Vec<IdReader> = (0..=outputs.len()).map(|end| IdReader::new(flow.part(end))).collect();
        let ends = std::iter::once(inputs).chain(outputs).zip(&readers);
        let ids = ends.flat_map(|(end, reader)| end.items.iter().flat_map(|item| reader.written_ids(item)).flatten());
        let numbers = Arc::new(ids.filter(|id| id.is_number).map(|id| without_trailing_zeros(id.bytes)).collect());
        readers.into_iter().map(|reader| IdReader { numbers: Some(Arc::clone(&numbers)), ..reader }).collect()
    }

    /// Whether the id of a caller's request is in its response.
    pub(crate) fn reads_response(&self) -> bool {
        is_of_response(&self.part.field)
    }

    /// The item's ids: one, or with `*` one for each element of the array.
    ///
    /// # Errors
    /// If the item has no such part.
    pub fn ids(&self, item: &Item) -> Result<Vec<Bytes>, NoId> {
        let id = |Text { bytes, .. }| {
            let number = without_trailing_zeros(bytes.clone());
            if self.numbers.as_ref().is_none_or(|numbers| numbers.contains(&number)) { number } else { bytes }
        };
        Ok(self.written_ids(item)?.into_iter().map(id).collect())
    }

    fn written_ids(&self, item: &Item) -> Result<Vec<Text>, NoId> {
        let texts: Vec<Text> =
            texts(item, &self.part.field)?.into_iter().collect::<Option<_>>().ok_or(NoId::NoField)?;
        let Some(pattern) = &self.pattern else { return Ok(texts) };
        let find = |text: &Text| {
            let text = String::from_utf8_lossy(&text.bytes);
            Some(Text::new(pattern.captures(&text)?.get(1)?.as_str().to_owned()))
        };
        Some(texts.iter().filter_map(find).collect::<Vec<_>>()).filter(|ids| !ids.is_empty()).ok_or(NoId::NoMatch)
    }

    /// The ids if they are outside the key and the value, where they distinguish items that are otherwise repeats.
    pub fn envelope_ids(&self, item: &Item) -> Option<Vec<Bytes>> {
        match self.part.field {
            Field::Content(_) => None,
            _ => Some(self.written_ids(item).ok()?.into_iter().map(|id| id.bytes).collect()),
        }
    }
}

/// The texts that an item has in a field, with numbers in one form. Empty if the field is absent or null.
pub fn values(item: &Item, field: &Field) -> Vec<Bytes> {
    texts(item, field).into_iter().flatten().flatten().map(|text| without_trailing_zeros(text.bytes)).collect()
}

/// A flow's `where` with its compiled patterns.
pub struct Selection<'a>(Vec<(&'a Filter, Option<Regex>)>);

impl<'a> Selection<'a> {
    pub fn new(filters: &'a [Filter]) -> Selection<'a> {
        Selection(filters.iter().map(|filter| (filter, filter.pattern.as_deref().map(compile))).collect())
    }

    /// Whether the input passes all filters. An absent field passes only `not`, and a response that was lost passes any test.
    ///
    /// # Errors
    /// If a filter needs JSON that the input lacks, and no other filter excludes the input.
    pub fn selects(&self, input: &Item) -> Result<bool, NoId> {
        let mut result = Ok(true);
        for (filter, pattern) in &self.0 {
            match texts(input, &filter.field) {
                Err(NoId::NotJson) => result = Err(NoId::NotJson),
                Err(NoId::NoResponse) => {}
                texts if passes(filter, pattern.as_ref(), texts.iter().flatten().flatten()) => {}
                _ => return Ok(false),
            }
        }
        result
    }
}

/// One of the texts must pass the tests, and none may be excluded.
fn passes<'a>(filter: &Filter, pattern: Option<&Regex>, mut texts: impl Iterator<Item = &'a Text> + Clone) -> bool {
    let Filter { one_of, not, min, max, .. } = filter;
    let is_in = |values: &[String], text: &Text| values.iter().any(|value| text.equals(&filter.literal(value)));
    let is_permitted = |content: &Text| {
        let text = String::from_utf8_lossy(&content.bytes);
        let number = text.parse::<f64>().ok();
        (one_of.is_empty() || is_in(one_of, content))
            && pattern.is_none_or(|pattern| pattern.is_match(&text))
            && min.is_none_or(|min| number.is_some_and(|number| number >= min))
            && max.is_none_or(|max| number.is_some_and(|number| number <= max))
    };
    let needs_value = !one_of.is_empty() || pattern.is_some() || min.is_some() || max.is_some();
    !texts.clone().any(|text| is_in(not, text)) && (!needs_value || texts.any(is_permitted))
}

fn compile(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a validated scenario has valid patterns")
}

fn is_of_response(field: &Field) -> bool {
    matches!(field, Field::Content(FlowKey::Field(path)) if path.first().is_some_and(|name| name == "response"))
}

/// The texts in the field. An absent JSON field is `None`.
fn texts(item: &Item, field: &Field) -> Result<Vec<Option<Text>>, NoId> {
    let text = match field {
        _ if item.is_unanswered() && is_of_response(field) => Err(NoId::NoResponse),
        Field::Content(FlowKey::Key) => item.key.clone().ok_or(NoId::NoKey),
        Field::Content(FlowKey::Value) => item.value.clone().ok_or(NoId::NoValue),
        Field::Content(FlowKey::Field(path)) => return json_texts(item, path),
        Field::Header(name) => header(item, name).ok_or(NoId::NoHeader),
        Field::Segment(position) => segment(item, *position).ok_or(NoId::NoSegment),
    };
    Ok(vec![Some(Text::new(text?))])
}

fn json_texts(item: &Item, path: &[String]) -> Result<Vec<Option<Text>>, NoId> {
    let value = item.value.as_ref().ok_or(NoId::NoValue)?;
    let json = parse(value);
    if let Some((_, text)) = parameters(item, json.as_ref()).into_iter().find(|(name, _)| *name == path.join(".")) {
        return Ok(vec![Some(Text::new(text))]);
    }
    let is_index = |name: &String| name == Field::EACH || name.parse::<usize>().is_ok();
    let has_fields = |json: &Value| json.is_object() || json.is_array() && path.first().is_some_and(is_index);
    if item.location.is_fact() && !json.as_ref().is_some_and(has_fields) {
        return Ok(vec![Some(Text::new(value.clone()))]);
    }
    let mut found = Vec::new();
    add_texts(&json.ok_or(NoId::NotJson)?, path, &mut found);
    Ok(found)
}

/// The decoded names and values of a request whose id is a form, or a path with a query. `json` is the parsed id.
fn parameters(item: &Item, json: Option<&Value>) -> Vec<(String, String)> {
    let id = match json {
        _ if item.envelope.url.is_none() => None,
        None => item.value.as_deref().and_then(|id| str::from_utf8(id).ok()),
        // Beside a response in JSON, the id is the only other field.
        Some(Value::Object(fields)) if fields.len() == 2 && fields.contains_key("response") => {
            fields.get("body").or_else(|| fields.get("path")).and_then(Value::as_str)
        }
        Some(_) => None,
    };
    let form = id.and_then(|id| if id.starts_with('/') { Some(id.split_once('?')?.1) } else { Some(id) });
    let decode = |text: &str| percent_decode(&text.replace('+', " "));
    let pairs = form.unwrap_or_default().split('&').filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| (decode(name), decode(value))).collect()
}

/// Adds the values at the path, each without its quotes, so that `"17"` matches `17`. Adds `None` for an absent one.
fn add_texts(json: &Value, path: &[String], found: &mut Vec<Option<Text>>) {
    match (path.split_first(), json) {
        (_, Value::Null) => found.push(None),
        (None, Value::String(text)) => found.push(Some(Text::new(text.clone()))),
        (None, other) => found.push(Some(Text { bytes: other.to_string().into(), is_number: other.is_number() })),
        // A column or an envelope often holds JSON as a text.
        (Some(_), Value::String(text)) => {
            add_texts(&parse(text.as_bytes()).filter(|it| !it.is_string()).unwrap_or_default(), path, found);
        }
        (Some((name, rest)), Value::Array(elements)) if name == Field::EACH => {
            elements.iter().for_each(|element| add_texts(element, rest, found));
        }
        (Some((name, rest)), _) => {
            let element = || json.get(name.parse::<usize>().ok()?);
            add_texts(json.get(name).or_else(element).unwrap_or(&Value::Null), rest, found);
        }
    }
}

/// Parses JSON, and keeps the digits of long integers by reading them as strings.
pub fn parse(json: &[u8]) -> Option<Value> {
    let (mut text, mut rest, mut is_in_string) = (Vec::with_capacity(json.len()), json, false);
    while let Some(first) = rest.first() {
        let length = match first {
            b'\\' => rest.len().min(2),
            b'-' | b'0'..=b'9' if !is_in_string => rest.iter().take_while(|it| b"+-.eE0123456789".contains(it)).count(),
            _ => 1,
        };
        let token = rest.split_off(..length)?;
        is_in_string ^= token == b"\"";
        let is_long = length > MAX_EXACT_DIGITS && token[1..].iter().all(u8::is_ascii_digit);
        let quote = is_long.then_some(b'"');
        text.extend(quote.iter().chain(token).chain(&quote));
    }
    serde_json::from_slice(&text).ok()
}

/// Makes a column's `12.50` equal to JSON's `12.5`, and `12.0` to `12`. Returns any other text as it is.
pub fn without_trailing_zeros(text: Bytes) -> Bytes {
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_decimal = |text: &&str| {
        let parts = text.strip_prefix('-').unwrap_or(text).split_once('.');
        parts.is_some_and(|(whole, fraction)| is_digits(whole) && is_digits(fraction))
    };
    let decimal = str::from_utf8(&text).ok().filter(is_decimal);
    text.slice(..decimal.map_or(text.len(), |it| it.trim_end_matches('0').trim_end_matches('.').len()))
}

/// The last header with the name. A fact without headers of its own may have them in its field `headers`.
fn header(item: &Item, name: &str) -> Option<Bytes> {
    if let Some((_, value)) = item.envelope.headers.iter().rfind(|(it, _)| it.eq_ignore_ascii_case(name)) {
        return Some(value.clone());
    }
    let json = parse(item.value.as_ref().filter(|_| item.location.is_fact())?)?;
    let (_, value) = json.get("headers")?.as_object()?.iter().find(|(it, _)| it.eq_ignore_ascii_case(name))?;
    Some(value.as_str()?.to_owned().into())
}

/// The decoded segment of the request's path, or of a value that is a URL or a path.
fn segment(item: &Item, position: i32) -> Option<Bytes> {
    let url = item.envelope.url.as_deref().or_else(|| str::from_utf8(item.value.as_ref()?).ok())?;
    let url = url.split(['?', '#']).next()?;
    let path = url.strip_prefix('/').or_else(|| Some(url.split_once("://")?.1.split_once('/')?.1))?;
    let (mut segments, index) = (path.split('/').filter(|it| !it.is_empty()), position.unsigned_abs() as usize - 1);
    let segment = if position > 0 { segments.nth(index) } else { segments.nth_back(index) };
    Some(percent_decode(segment?).into())
}

/// Every `by` that selects a field of the item's value. Only the first element of an array is included.
pub fn fields(item: &Item) -> Vec<FlowKey> {
    let json = item.value.as_deref().and_then(parse);
    let field = |(name, _): (String, _)| FlowKey::Field(name.split('.').map(str::to_owned).collect());
    let mut fields = parameters(item, json.as_ref()).into_iter().map(field).collect();
    json.iter().for_each(|json| add_fields(json, Vec::new(), &mut fields));
    fields
}

fn add_fields(json: &Value, path: Vec<String>, fields: &mut Vec<FlowKey>) {
    let child = |name: &str| [path.as_slice(), &[name.to_owned()]].concat();
    match json {
        Value::Object(object) => object.iter().for_each(|(name, value)| add_fields(value, child(name), fields)),
        Value::Array(elements) => elements.iter().take(1).for_each(|value| add_fields(value, child("0"), fields)),
        _ if path.is_empty() => {}
        _ => fields.push(FlowKey::Field(path)),
    }
}
