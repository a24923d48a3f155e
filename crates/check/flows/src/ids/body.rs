//! Turns a body into items, and an item into named fields. A body may be JSON, XML, an array of objects, or lines.

use bytes::Bytes;
use serde_json::{Map, Value};

use super::json::parse_json;

/// The field that has the name of an XML document's root element.
const ROOT: &str = "#root";
/// The field that has the text of an XML element with attributes.
const TEXT: &str = "#text";
/// The nesting above which XML is not read.
const MAX_DEPTH: usize = 64;
/// The name by which a flow reads a line that is neither JSON nor XML.
pub const LINE: &str = "line";

/// The fields of a body in JSON or XML.
pub fn parse_body(body: &[u8]) -> Option<Value> {
    parse_json(body).or_else(|| parse_xml(body))
}

/// The items of a batch: the elements of an array of objects, or the lines of a text that is not one document. `None` for any other body.
pub fn split_batch(body: &Bytes) -> Option<Vec<Bytes>> {
    match parse_body(body) {
        Some(Value::Array(elements)) if !elements.is_empty() && elements.iter().all(Value::is_object) => {
            Some(elements.iter().map(|element| element.to_string().into()).collect())
        }
        Some(_) => None,
        None => {
            let lines = plain_text(body)?.lines().filter(|line| !line.trim().is_empty());
            let lines: Vec<Bytes> = lines.map(|line| body.slice_ref(line.as_bytes())).collect();
            if lines.is_empty() { None } else { Some(lines) }
        }
    }
}

/// `None` for binary data.
pub fn plain_text(body: &[u8]) -> Option<&str> {
    let is_binary = |character: char| character.is_control() && !character.is_whitespace();
    str::from_utf8(body).ok().filter(|text| !text.contains(is_binary))
}

/// Paths begin below the root element, as they do below the braces of a JSON object.
fn parse_xml(body: &[u8]) -> Option<Value> {
    let text = str::from_utf8(body).ok()?.trim_start_matches('\u{feff}').trim();
    if !text.starts_with('<') || xml_depth(text) > MAX_DEPTH {
        return None;
    }
    let document = roxmltree::Document::parse(text).ok()?;
    let root = document.root_element();
    let mut fields = match element_to_json(root) {
        Value::Object(fields) => fields,
        text => Map::from_iter([(TEXT.to_owned(), text)]),
    };
    fields.insert(ROOT.to_owned(), root.tag_name().name().into());
    Some(Value::Object(fields))
}

/// An upper bound of the nesting, since the parser calls itself for each level.
fn xml_depth(text: &str) -> usize {
    let mut depth: usize = 0;
    let mut deepest = 0;
    for after_bracket in text.split('<').skip(1) {
        let tag = after_bracket.split('>').next().unwrap_or_default();
        if tag.starts_with('/') {
            depth = depth.saturating_sub(1);
        } else if !tag.ends_with('/') && !tag.starts_with(['?', '!']) {
            depth += 1;
            deepest = deepest.max(depth);
        }
    }
    deepest
}

/// An attribute becomes the field `@NAME`, and elements with one name become an array. Prefixes of namespaces are left out.
fn element_to_json(element: roxmltree::Node<'_, '_>) -> Value {
    let mut fields = Map::new();
    for attribute in element.attributes() {
        fields.insert(format!("@{}", attribute.name()), attribute.value().into());
    }
    for child in element.children().filter(roxmltree::Node::is_element) {
        let value = element_to_json(child);
        match fields.get_mut(child.tag_name().name()) {
            None => _ = fields.insert(child.tag_name().name().to_owned(), value),
            Some(Value::Array(earlier)) => earlier.push(value),
            Some(first) => *first = Value::Array(vec![first.take(), value]),
        }
    }
    let text = element.text().unwrap_or_default().trim();
    if fields.is_empty() {
        return text.into();
    }
    if !text.is_empty() {
        fields.insert(TEXT.to_owned(), text.into());
    }
    Value::Object(fields)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn items(body: &'static str) -> Option<Vec<Bytes>> {
        split_batch(&Bytes::from(body))
    }

    #[test]
    fn lines_and_arrays_of_objects_are_batches_and_a_document_with_line_breaks_is_not() {
        assert_eq!(items("{\"a\":1}\r\n\r\n{\"a\":2}\n").unwrap(), [r#"{"a":1}"#, r#"{"a":2}"#]);
        assert_eq!(items(r#"[{"a": 1}, {"a": 2}]"#).unwrap(), [r#"{"a":1}"#, r#"{"a":2}"#]);
        assert_eq!(items("a,1\nb,2").unwrap(), ["a,1", "b,2"]);
        for single in ["{\n\"a\": 1\n}", "<a>\n<b/>\n</a>", "[1, 2]", "\u{1}\n\u{2}", ""] {
            assert_eq!(items(single), None, "{single}");
        }
    }

    #[test]
    fn xml_has_its_elements_and_attributes_as_fields() {
        let xml =
            r#"<?xml version="1.0"?><p:debit xmlns:p="u" id="7"><ref> t-1 </ref><n c="x">1</n><n>2</n></p:debit>"#;
        let fields = json!({ "#root": "debit", "@id": "7", "ref": "t-1", "n": [{ "@c": "x", "#text": "1" }, "2"] });
        assert_eq!(parse_body(xml.as_bytes()), Some(fields));
    }

    #[test]
    fn xml_that_is_nested_too_deeply_is_no_document() {
        let xml = "<a>".repeat(100_000) + &"</a>".repeat(100_000);
        assert_eq!(parse_body(xml.as_bytes()), None);
    }
}
