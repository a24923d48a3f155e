//! Reads the JSON of a sample, and keeps its order and its notation. A placeholder may stand for a number.

use std::ops::Range;

use plan::input::Field;
use serde_json::Value;

use super::template::is_placeholder;
use crate::ids::regex;

/// A value in a text.
pub enum Json {
    Object(Vec<(String, Json)>),
    Array(Vec<Json>),
    /// The span of a string with its quotes, of a number, or of a literal.
    Scalar(Range<usize>),
}

/// The length of the token with which the text begins, in bytes.
fn token_length(text: &str) -> usize {
    let (bytes, mut end) = (text.as_bytes(), 0);
    if bytes[0] == b'"' {
        end = 1;
        while bytes.get(end).is_some_and(|it| *it != b'"') {
            end += 1 + usize::from(bytes[end] == b'\\');
        }
        return bytes.len().min(end + 1);
    }
    while let Some(&byte) = bytes.get(end) {
        let closing = (byte == b'{').then(|| text[end + 1..].find(['{', '}', '"'])).flatten();
        match closing.map(|it| end + it + 2).filter(|after| is_placeholder(&text[end..*after])) {
            Some(after) => end = after,
            None if b"{}[],:\" \t\r\n".contains(&byte) => break,
            None => end += 1,
        }
    }
    end.max(1)
}

fn tokens(text: &str) -> Vec<Range<usize>> {
    let (mut tokens, mut start) = (Vec::new(), 0);
    while let Some(space) = text[start..].find(|it| !" \t\r\n".contains(it)) {
        tokens.push(start + space..start + space + token_length(&text[start + space..]));
        start = tokens[tokens.len() - 1].end;
    }
    tokens
}

/// Refuses a body that begins as JSON does, and is neither one value nor one on each line.
pub fn check(body: &str) -> Result<(), String> {
    if !regex(r#"^\s*(\[\s*)*\{\s*(["']|\w+\s*:\s)|^\s*\[\s*""#).is_match(body) {
        return Ok(());
    }
    // Each placeholder keeps its length, so that an error has the right column.
    let mut plain = body.to_owned();
    for token in tokens(body) {
        let text = &body[token.clone()];
        if text.len() > 1 && text.contains('{') && !text.starts_with('"') {
            plain.replace_range(token, &format!("{:1$}", "0", text.len()));
        }
    }
    match serde_json::Deserializer::from_str(&plain).into_iter::<Value>().find_map(Result::err) {
        Some(error) => {
            Err(format!("the sample's body is not valid JSON: {error}\nhelp: correct the body at that position"))
        }
        None => Ok(()),
    }
}

impl Json {
    /// `None` unless the text is an object or an array.
    pub fn parse(text: &str) -> Option<Json> {
        let tokens = tokens(text);
        let is_template = |token: &str| token.len() > 1 && token.contains('{') && Field::is_number_template(token);
        let plain = tokens.iter().map(|it| &text[it.clone()]).map(|it| if is_template(it) { "0" } else { it });
        // This check also limits the nesting.
        let value: Value = serde_json::from_str(&Vec::from_iter(plain).join(" ")).ok()?;
        let mut tokens = tokens.into_iter().filter(|it| ![",", ":"].contains(&&text[it.clone()]));
        Json::read(text, &mut tokens).filter(|_| value.is_object() || value.is_array())
    }

    /// `None` at the end of an object or an array.
    fn read(text: &str, tokens: &mut dyn Iterator<Item = Range<usize>>) -> Option<Json> {
        let token = tokens.next()?;
        let entry = |tokens: &mut dyn Iterator<Item = Range<usize>>| {
            Some((serde_json::from_str(&text[tokens.next()?]).ok()?, Json::read(text, tokens)?))
        };
        Some(match &text[token.clone()] {
            "{" => Json::Object(std::iter::from_fn(|| entry(tokens)).collect()),
            "[" => Json::Array(std::iter::from_fn(|| Json::read(text, tokens)).collect()),
            "]" => return None,
            _ => Json::Scalar(token),
        })
    }

    /// The name and the span of each field whose value is no object or array.
    pub fn field_spans(&self) -> Vec<(&str, Range<usize>)> {
        let mut spans = Vec::new();
        match self {
            Json::Object(fields) => {
                for (name, value) in fields {
                    match value {
                        Json::Scalar(span) => spans.push((name.as_str(), span.clone())),
                        _ => spans.extend(value.field_spans()),
                    }
                }
            }
            Json::Array(elements) => spans.extend(elements.iter().flat_map(Json::field_spans)),
            Json::Scalar(_) => {}
        }
        spans
    }
}
