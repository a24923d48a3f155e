//! Searches contents of any format for ids, and compares them by their words.

use std::collections::BTreeSet;

use crate::item::Item;

/// Whether `text` has `id` as a whole word. `o-1` is in `lock:o-1` and `mail-o-1`, but not in `o-17` or `o-1-2`. SQL's `$1` is no id.
/// In binary data, an id is also whole after its length, as Protobuf and Avro write it.
pub fn has_word(text: &[u8], id: &[u8]) -> bool {
    let Some(first) = id.first() else { return false };
    let mut windows = text.windows(id.len()).enumerate();
    windows.any(|(start, window)| window[0] == *first && window == id && is_whole_at(text, start, id))
}

fn is_whole_at(text: &[u8], start: usize, id: &[u8]) -> bool {
    if let Some(&before) = text[..start].last() {
        if is_length_of(before, id) && is_binary(text) {
            return true;
        }
        if joins_before(before, id) {
            return false;
        }
    }
    !joins_after(&text[start + id.len()..])
}

fn is_length_of(byte: u8, id: &[u8]) -> bool {
    [id.len(), 2 * id.len()].contains(&usize::from(byte)) && !is_number(id) && !byte.is_ascii_whitespace()
}

fn is_binary(text: &[u8]) -> bool {
    text.iter().any(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace())
}

/// Whether the byte before an id makes it the end of a longer word.
fn joins_before(byte: u8, id: &[u8]) -> bool {
    byte.is_ascii_alphanumeric() || (is_joiner(byte) && id[0].is_ascii_digit()) || (byte == b'$' && is_number(id))
}

/// Whether the bytes after an id make it the beginning of a longer word.
fn joins_after(rest: &[u8]) -> bool {
    match rest {
        [next, ..] if next.is_ascii_alphanumeric() => true,
        [next, digit, ..] => is_joiner(*next) && digit.is_ascii_digit(),
        _ => false,
    }
}

fn is_joiner(byte: u8) -> bool {
    matches!(byte, b'-' | b'_' | b'.')
}

fn is_number(id: &[u8]) -> bool {
    id.iter().all(u8::is_ascii_digit)
}

/// The id of a message, with the names of the JSON fields in which its flow has ids.
#[derive(Clone, Copy)]
pub struct Id<'a> {
    pub text: &'a [u8],
    pub fields: &'a [String],
}

impl Id<'_> {
    pub fn is_number(self) -> bool {
        is_number(self.text)
    }

    /// Whether the content has the id. A number may also be an amount or a byte of a binary key, so the flow's fields decide if
    /// the content has them.
    pub fn is_in(self, content: &[u8]) -> bool {
        if !has_word(content, self.text) {
            return false;
        }
        if !self.is_number() {
            return true;
        }
        let text = String::from_utf8_lossy(content);
        let values: Vec<&str> = self.fields.iter().flat_map(|field| json_values(&text, field)).collect();
        if !values.is_empty() {
            return values.iter().any(|value| has_word(value.as_bytes(), self.text));
        }
        let is_binary_key = |line: &[u8]| self.text.len() == 1 && line.ends_with(&[0, self.text[0]]);
        content.split(|byte| *byte == b'\n').any(|line| !is_binary_key(line) && has_word(line, self.text))
    }

    /// Whether the item's key or value has the id.
    pub fn is_in_key_or_value(self, item: &Item) -> bool {
        item.key.iter().chain(&item.value).any(|content| self.is_in(content))
    }
}

/// The values of a JSON field, up to the next comma or the end of an array. The content of a step may be cut off, or have other
/// bytes around its JSON.
fn json_values<'t>(text: &'t str, field: &str) -> Vec<&'t str> {
    text.split(&format!("\"{field}\"")).skip(1).filter_map(value_after_name).collect()
}

fn value_after_name(rest: &str) -> Option<&str> {
    let value = rest.trim_start().strip_prefix(':')?.trim_start();
    if value.starts_with('[') { value.split(']').next() } else { value.split([',', '}']).next() }
}

/// The words of a content that have no digit, and so are the same for all inputs of one kind.
pub fn words(content: &[u8]) -> impl Iterator<Item = &[u8]> {
    let words = content.split(|byte| !byte.is_ascii_alphanumeric() && !b"-_".contains(byte));
    words.filter(|word| !word.is_empty() && !word.iter().any(u8::is_ascii_digit))
}

/// The [`words`] of an item's value.
pub fn words_of(item: &Item) -> BTreeSet<&[u8]> {
    words(item.value.as_deref().unwrap_or_default()).collect()
}

/// Whether an item has all the words of an earlier one with the same id. A copy may add an error, and count its attempts.
pub fn is_copy(item: &Item, earlier: &Item) -> bool {
    words_of(item).is_superset(&words_of(earlier))
}
