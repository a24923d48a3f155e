//! Finds the single values in a sample, so that one can be replaced while all other bytes stay.

use std::ops::Range;

use super::json::Json;
use crate::ids::regex;

/// A named value without parts.
pub struct Leaf {
    pub name: String,
    /// Without the quotes of a string.
    pub span: Range<usize>,
}

/// The values of a body in JSON or XML, of a form, or of a query, in their order.
pub fn leaves(body: &str) -> Vec<Leaf> {
    if let Some(json) = Json::parse(body) {
        let leaf = |(name, span): (&str, Range<usize>)| {
            let quote = usize::from(body[span.clone()].starts_with('"'));
            Leaf { name: name.to_owned(), span: span.start + quote..span.end - quote }
        };
        return json.field_spans().into_iter().map(leaf).collect();
    }
    if is_xml(body) {
        let mut found = matches(body, r"<(?:[\w.-]+:)?([\w.-]+)(?:\s[^<>]*)?>\s*([^<>]*[^<>\s])\s*</");
        found.extend(matches(body, r#"\s([\w.-]+)="([^"<>]+)""#));
        found.sort_by_key(|leaf| leaf.span.start);
        // An element's text may look like an attribute.
        found.dedup_by(|inner, outer| inner.span.start < outer.span.end);
        return found;
    }
    if body.contains(char::is_whitespace) { Vec::new() } else { matches(body, r"(?:^|[?&])([\w.-]+)=([^&]+)") }
}

pub fn is_xml(body: &str) -> bool {
    body.trim_start().starts_with('<')
}

fn matches(body: &str, pattern: &str) -> Vec<Leaf> {
    let leaf = |found: regex_lite::Captures<'_>| Some(Leaf { name: found[1].to_owned(), span: found.get(2)?.range() });
    regex(pattern).captures_iter(body).filter_map(leaf).collect()
}

/// Replaces each value for which `new` returns a text. That gets the value's name and its text.
pub fn replace_leaves(body: &str, mut new: impl FnMut(&str, &str) -> Option<String>) -> String {
    let mut replaced = String::new();
    let mut copied = 0;
    for Leaf { name, span } in leaves(body) {
        if let Some(text) = new(&name, &body[span.clone()]) {
            replaced.extend([&body[copied..span.start], &text]);
            copied = span.end;
        }
    }
    replaced + &body[copied..]
}
