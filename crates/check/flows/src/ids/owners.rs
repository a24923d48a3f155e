//! Finds the inputs to which a text belongs, by the values that only one input has.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex_lite::Regex;

use super::field::compile;
use super::flat::FlatFields;

/// The length from which a number is unlikely to equal another by chance.
const MIN_NUMBER_DIGITS: usize = 5;
const MIN_TEXT_BYTES: usize = 3;
const MAX_VALUE_BYTES: usize = 300;

/// A date, a time of day, or a number of seconds or smaller units since 1970.
static TIME: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        r"\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d([.,]\d+)?)?(Z|[+-]\d\d(:?\d\d)?)?)?|\d\d:\d\d:\d\d([.,]\d+)?|\b1[5-9]\d{8}(\d{3}){0,3}(\.\d+)?\b",
    )
});

/// The values that tell the inputs of one run apart.
#[derive(Default)]
pub struct Owners {
    /// The index of the input that has each value. `None` if several have it.
    inputs: BTreeMap<String, Option<usize>>,
    /// The lengths of those values.
    lengths: BTreeSet<usize>,
}

/// A part of a text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Piece<'a> {
    Text(&'a str),
    Time,
    /// A value of the input with this index.
    Own(usize),
}

impl Owners {
    /// Exactly these values, each as that of the input with its index.
    pub fn of_values(values: &[String]) -> Owners {
        let mut owners = Owners::default();
        values.iter().enumerate().for_each(|(input, value)| owners.insert(input, value));
        owners
    }

    /// Whether a value is neither a time, nor so short that a text may have it by chance.
    pub fn can_recognise(value: &str) -> bool {
        let is_number = value.parse::<f64>().is_ok();
        let min_length = if is_number { MIN_NUMBER_DIGITS } else { MIN_TEXT_BYTES };
        (min_length..=MAX_VALUE_BYTES).contains(&value.len()) && !TIME.is_match(value)
    }

    /// Adds a value that no other input should have, unless it is too short to be recognised. Its long number is added too, since
    /// services change the letter case and the prefixes of ids.
    pub fn add(&mut self, input: usize, value: &str) {
        if !Owners::can_recognise(value) {
            return;
        }
        self.insert(input, value);
        let mut numbers = value.split(|character: char| !character.is_ascii_digit()).filter(|run| !run.is_empty());
        if let (Some(number), None) = (numbers.next(), numbers.next())
            && number.len() >= MIN_NUMBER_DIGITS
        {
            self.insert(input, number);
        }
    }

    fn insert(&mut self, input: usize, value: &str) {
        let owner = self.inputs.entry(value.to_owned()).or_insert(Some(input));
        if *owner != Some(input) {
            *owner = None;
        }
        self.lengths.insert(value.len());
    }

    /// The inputs whose values are in these fields.
    pub fn of(&self, fields: &FlatFields) -> BTreeSet<usize> {
        let pieces = fields.iter().flat_map(|(name, value)| [name, value]).flat_map(|text| self.split(text));
        pieces.filter_map(|piece| if let Piece::Own(input) = piece { Some(input) } else { None }).collect()
    }

    /// Splits a text at its times and at the values of inputs.
    pub fn split<'a>(&self, text: &'a str) -> Vec<Piece<'a>> {
        let mut pieces = Vec::new();
        let mut done = 0;
        if text.bytes().any(|byte| byte.is_ascii_digit()) {
            for time in TIME.find_iter(text) {
                self.split_at_values(&text[done..time.start()], &mut pieces);
                pieces.push(Piece::Time);
                done = time.end();
            }
        }
        self.split_at_values(&text[done..], &mut pieces);
        pieces
    }

    fn split_at_values<'a>(&self, text: &'a str, pieces: &mut Vec<Piece<'a>>) {
        let mut done = 0;
        for (start, _) in text.char_indices() {
            if start < done || !is_boundary(text, start) {
                continue;
            }
            if let Some((end, input)) = self.longest_value_at(text, start) {
                pieces.extend([Piece::Text(&text[done..start]), Piece::Own(input)]);
                done = end;
            }
        }
        pieces.push(Piece::Text(&text[done..]));
    }

    /// The end of the value, and its input.
    fn longest_value_at(&self, text: &str, start: usize) -> Option<(usize, usize)> {
        self.lengths.iter().rev().find_map(|length| {
            let end = start + length;
            let value = text.get(start..end)?;
            let input = (*self.inputs.get(value)?)?;
            let is_number = value.bytes().all(|byte| byte.is_ascii_digit());
            let is_whole = is_boundary(text, end) && !(is_number && has_digits_beside(text, start, end));
            if is_whole { Some((end, input)) } else { None }
        })
    }
}

/// Whether the position is not between two digits or two letters.
fn is_boundary(text: &str, position: usize) -> bool {
    let bytes = text.as_bytes();
    let (Some(before), Some(after)) = (bytes[..position].last(), bytes.get(position)) else { return true };
    !(before.is_ascii_digit() && after.is_ascii_digit() || before.is_ascii_alphabetic() && after.is_ascii_alphabetic())
}

/// Whether the word around a number has further digits, as a hash does.
fn has_digits_beside(text: &str, start: usize, end: usize) -> bool {
    let before = text[..start].bytes().rev().take_while(u8::is_ascii_alphanumeric);
    let after = text[end..].bytes().take_while(u8::is_ascii_alphanumeric);
    before.chain(after).any(|byte| byte.is_ascii_digit())
}

/// The names of the fields in which all these inputs that have them differ. The response to a request may be missing.
pub fn unique_fields<'a>(inputs: impl Iterator<Item = &'a FlatFields>) -> BTreeSet<String> {
    let mut values: BTreeMap<&String, Vec<&String>> = BTreeMap::new();
    for (name, value) in inputs.flatten() {
        values.entry(name).or_default().push(value);
    }
    let is_unique = |values: &[&String]| values.len() > 1 && BTreeSet::from_iter(values).len() == values.len();
    values.into_iter().filter(|(_, values)| is_unique(values)).map(|(name, _)| name.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn owners_of(text: &str) -> Vec<usize> {
        let mut owners = Owners::default();
        for (input, value) in ["o-1", "o-17", "Ann73102@example.org", "3"].into_iter().enumerate() {
            owners.add(input, value);
        }
        owners.of(&FlatFields::from([("text".to_owned(), text.to_owned())])).into_iter().collect()
    }

    #[test]
    fn a_value_is_found_as_a_whole_word_and_by_its_long_number() {
        assert_eq!(owners_of("lock:o-1"), [0]);
        assert_eq!(owners_of("charge-o-17"), [1]);
        assert_eq!(owners_of("to ann73102@example.org, for o-1"), [0, 2]);
    }

    #[test]
    fn short_numbers_and_the_digits_of_hashes_and_times_belong_to_no_input() {
        for text in ["3", "o-170", "photo-1", "9f73102ab4", "12:00:00.73102"] {
            assert!(owners_of(text).is_empty(), "{text}");
        }
    }
}
