//! Lists the texts of a TOML document, and replaces some of them in place.

use std::ops::Range;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A string of a document, or the key of one.
pub(super) struct Text {
    /// The keys that lead to the string. A table in an array has its name or its index. Empty for a key.
    pub path: Vec<String>,
    pub value: String,
    /// The string before this one in its array, such as the option of which it is the value.
    pub previous: String,
    /// The bytes of the literal in the document.
    span: Range<usize>,
}

/// The texts in the order of the document. A document that is not valid TOML has none; its reader reports the error.
pub(super) fn of_toml(document: &str) -> Vec<Text> {
    let mut texts = Vec::new();
    if let Ok(table) = DeTable::parse(document) {
        add_table(&mut texts, &mut Vec::new(), table.get_ref());
    }
    texts.sort_unstable_by_key(|text| text.span.start);
    texts
}

fn add_table(texts: &mut Vec<Text>, path: &mut Vec<String>, table: &DeTable<'_>) {
    for (key, value) in table {
        let name = key.get_ref().to_string();
        if value.get_ref().is_str() {
            texts.push(Text { path: Vec::new(), value: name.clone(), previous: String::new(), span: key.span() });
        }
        path.push(name);
        add_value(texts, path, value, "");
        path.pop();
    }
}

fn add_value(texts: &mut Vec<Text>, path: &mut Vec<String>, value: &Spanned<DeValue<'_>>, previous: &str) {
    match value.get_ref() {
        DeValue::String(string) => texts.push(Text {
            path: path.clone(),
            value: string.to_string(),
            previous: previous.to_owned(),
            span: value.span(),
        }),
        DeValue::Table(table) => add_table(texts, path, table),
        DeValue::Array(elements) => {
            let mut previous = "";
            for (index, element) in elements.iter().enumerate() {
                if let Some(table) = element.get_ref().as_table() {
                    let name = table.get("name").and_then(|name| name.get_ref().as_str());
                    path.push(name.map_or(index.to_string(), str::to_owned));
                    add_table(texts, path, table);
                    path.pop();
                } else {
                    add_value(texts, path, element, previous);
                }
                previous = element.get_ref().as_str().unwrap_or_default();
            }
        }
        _ => {}
    }
}

/// The document in which `replace` has given some texts a new value, and `replace_rest` has changed all between the texts, such as
/// comments.
pub(super) fn rewrite(
    document: &str,
    mut replace: impl FnMut(&Text) -> String,
    replace_rest: impl Fn(&str) -> String,
) -> String {
    let mut rewritten = String::with_capacity(document.len());
    let mut copied = 0;
    for text in of_toml(document) {
        rewritten += &replace_rest(&document[copied..text.span.start]);
        let value = replace(&text);
        if value == text.value {
            rewritten += &document[text.span.clone()];
        } else {
            rewritten += &crate::values::toml::text(&value);
        }
        copied = text.span.end;
    }
    rewritten + &replace_rest(&document[copied..])
}
