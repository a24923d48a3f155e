//! Reads typed values from JSON. An error never quotes a value.

use super::{is_template, template_error};
use crate::syntax::yaml::{self, Node, Value};
use crate::{Input, Message, Origin, Sourced};

/// Parses a file with one JSON object.
pub(super) fn parse(input: &Input) -> Result<Node, Message> {
    let documents =
        yaml::parse(input).map_err(|error| match input.text.lines().zip(1..).find(|(line, _)| is_template(line)) {
            Some((_, number)) => template_error(input.at(number)),
            None => Message { text: error.text.replace("YAML", "JSON"), ..error },
        })?;
    documents.into_iter().next().ok_or_else(|| Message::new(input.at(1), "invalid JSON: the file has no object"))
}

/// The error for a value of the wrong type.
pub(super) fn invalid(node: &Node, key: &str, expected: &str) -> Message {
    if node.text().is_some_and(is_template) {
        return template_error(node.location.clone());
    }
    Message::new(node.location.clone(), format!("\"{key}\" must be {expected}"))
}

/// The value of a key, unless it is missing or `null`.
pub(super) fn get<'a>(object: &'a Node, key: &str) -> Option<&'a Node> {
    object.get(key).filter(|node| node.value != Value::Null)
}

/// The items of an optional list.
pub(super) fn list<'a>(object: &'a Node, key: &str) -> Result<&'a [Node], Message> {
    match get(object, key) {
        Some(node) if !matches!(node.value, Value::List(_)) => Err(invalid(node, key, "a list")),
        node => Ok(node.map(Node::items).unwrap_or_default()),
    }
}

/// An optional scalar that `convert` accepts, without a site.
pub(super) fn scalar<T>(
    object: &Node,
    key: &str,
    expected: &str,
    convert: impl Fn(&str) -> Option<T>,
) -> Result<Option<Sourced<T>>, Message> {
    let Some(node) = get(object, key) else { return Ok(None) };
    let value = node.text().filter(|text| !is_template(text)).and_then(convert);
    let value = value.ok_or_else(|| invalid(node, key, expected))?;
    Ok(Some(Sourced { value, origin: Origin::Line(node.location.clone()), site: None }))
}

/// An optional text.
pub(super) fn text(object: &Node, key: &str) -> Result<Option<Sourced<String>>, Message> {
    scalar(object, key, "a text", |text| Some(text.to_owned()))
}

/// A text with a default.
pub(super) fn text_or(object: &Node, key: &str, default: &str) -> Result<String, Message> {
    Ok(text(object, key)?.map_or_else(|| default.to_owned(), |text| text.value))
}

/// A text that must be present.
pub(super) fn required(object: &Node, key: &str) -> Result<String, Message> {
    text(object, key)?.map(|text| text.value).ok_or_else(|| invalid(object, key, "given in this entry"))
}
