//! Defines the form in which a text is compared: without the ids, times and generated tokens that differ between equal inputs.

use std::collections::BTreeMap;
use std::fmt;

use crate::ids::FlatFields;

/// The fields of an item, by their masked names.
pub type MaskedFields = BTreeMap<String, MaskedText>;

/// A text whose varying parts are hidden. `Display` shows those as `<id>`, `<time>` and `<generated>`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct MaskedText(Vec<Part>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    /// Never empty, and never beside another.
    Text(String),
    Hidden(Hidden),
}

/// The kind of a hidden value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hidden {
    /// A value that only the item's input has.
    OwnId,
    Time,
    /// A generated token with the tables that have it, so that a reference to nothing shows.
    Generated(Vec<String>),
}

/// One character of a text, or one hidden value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Symbol<'a> {
    Character(char),
    Hidden(&'a Hidden),
}

impl MaskedText {
    pub fn push_text(&mut self, text: &str) {
        match self.0.last_mut() {
            Some(Part::Text(last)) => last.push_str(text),
            _ if text.is_empty() => {}
            _ => self.0.push(Part::Text(text.to_owned())),
        }
    }

    pub fn push_hidden(&mut self, hidden: Hidden) {
        self.0.push(Part::Hidden(hidden));
    }

    pub fn has_own_id(&self) -> bool {
        self.0.contains(&Part::Hidden(Hidden::OwnId))
    }

    /// Whether `other` is this text with any number or generated token in place of the input's id.
    pub fn equals_but_for_id(&self, other: &MaskedText) -> bool {
        let own = self.symbols();
        let others = other.symbols();
        let words = own.split_inclusive(Symbol::ends_word);
        let other_words = others.split_inclusive(Symbol::ends_word);
        let agree = |(word, other): (&[Symbol], &[Symbol])| {
            word == other || (word.contains(&Symbol::Hidden(&Hidden::OwnId)) && other.iter().any(Symbol::may_be_id))
        };
        words.clone().count() == other_words.clone().count() && words.zip(other_words).all(agree)
    }

    fn symbols(&self) -> Vec<Symbol<'_>> {
        let mut symbols = Vec::new();
        for part in &self.0 {
            match part {
                Part::Text(text) => symbols.extend(text.chars().map(Symbol::Character)),
                Part::Hidden(hidden) => symbols.push(Symbol::Hidden(hidden)),
            }
        }
        symbols
    }
}

impl Symbol<'_> {
    fn ends_word(&self) -> bool {
        matches!(self, Symbol::Character(character) if !character.is_alphanumeric() && !"-_".contains(*character))
    }

    fn may_be_id(&self) -> bool {
        match self {
            Symbol::Character(character) => character.is_ascii_digit(),
            Symbol::Hidden(hidden) => **hidden != Hidden::Time,
        }
    }
}

impl fmt::Display for MaskedText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for part in &self.0 {
            match part {
                Part::Text(text) => f.write_str(text)?,
                Part::Hidden(Hidden::OwnId) => f.write_str("<id>")?,
                Part::Hidden(Hidden::Time) => f.write_str("<time>")?,
                Part::Hidden(Hidden::Generated(tables)) => {
                    f.write_str("<generated")?;
                    tables.iter().try_for_each(|table| write!(f, ", in {table}"))?;
                    f.write_str(">")?;
                }
            }
        }
        Ok(())
    }
}

/// The fields as a reader sees them.
pub fn display_fields(fields: &MaskedFields) -> FlatFields {
    fields.iter().map(|(name, value)| (name.clone(), value.to_string())).collect()
}
