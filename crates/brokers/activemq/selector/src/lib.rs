//! JMS message selectors, with the grammar and the evaluation of ActiveMQ Classic.

mod expression;
mod like;
mod parser;
#[cfg(test)]
mod tests;
mod token;

use std::collections::BTreeSet;

use thiserror::Error;

pub use crate::expression::Value;
use crate::expression::{Expression, Scope};

/// The maximum length of a selector in bytes.
pub const MAX_LENGTH: usize = 16 << 10;
/// The maximum nesting of parentheses and operators. A chain of `AND` or of `OR` counts once.
pub const MAX_DEPTH: usize = 48;

/// The prefix with which a selector compares strings with numbers and booleans.
const CONVERSION_PREFIX: &str = "convert_string_expressions:";

/// A condition on the headers and properties of a message, such as `region = 'eu' AND amount > 100`.
#[derive(Clone, Debug)]
pub struct Selector {
    text: String,
    condition: Expression,
}

/// A text that is not a selector.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("invalid selector at character {}: {problem}", position + 1)]
pub struct ParseError {
    /// The number of characters before the error.
    pub position: usize,
    /// The description of the error.
    pub problem: String,
}

impl ParseError {
    fn new(position: usize, problem: impl Into<String>) -> ParseError {
        ParseError { position, problem: problem.into() }
    }
}

impl Selector {
    /// Parses a selector.
    ///
    /// # Errors
    /// If the text is malformed, exceeds [`MAX_LENGTH`] or [`MAX_DEPTH`], or uses XPath or a function other than `REGEX`.
    pub fn parse(text: &str) -> Result<Selector, ParseError> {
        if text.len() > MAX_LENGTH {
            return Err(ParseError::new(
                0,
                format!("the selector has {} bytes, the limit is {MAX_LENGTH}", text.len()),
            ));
        }
        Ok(Selector { text: text.to_owned(), condition: parser::parse(token::tokenize(text)?)? })
    }

    /// The text from which the selector was parsed.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The names of the headers and properties that the selector reads.
    pub fn names(&self) -> BTreeSet<&str> {
        self.condition.names()
    }

    /// Evaluates the condition; `None` is SQL's unknown. `property` returns [`Value::Null`] for a missing name.
    pub fn evaluate(&self, property: &dyn Fn(&str) -> Value) -> Option<bool> {
        self.condition.truth(Scope { property, converts_strings: self.text.starts_with(CONVERSION_PREFIX) })
    }

    /// Whether the condition is true, and neither false nor unknown.
    pub fn matches(&self, property: &dyn Fn(&str) -> Value) -> bool {
        self.evaluate(property) == Some(true)
    }
}
