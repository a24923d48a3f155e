//! Evaluates a consumer's JMS selector on the headers that a scenario's producers set.

use std::collections::{BTreeMap, BTreeSet};

use activemq_selector::{Selector, Value};

use crate::Problem;

/// A condition on the headers of a message, such as `region = 'eu'`.
#[derive(Clone, Debug)]
pub struct MessageSelector(Selector);

impl MessageSelector {
    /// Parses a JMS selector.
    pub fn parse(text: &str) -> Result<MessageSelector, Problem> {
        let invalid = |error: activemq_selector::ParseError| {
            Problem::with_help(error.to_string(), "write a condition on `headers`, such as \"region = 'eu'\"")
        };
        let selector = MessageSelector(Selector::parse(text).map_err(invalid)?);
        // The oracles compute each message's route from its headers alone.
        if let Some(name) = selector.names().into_iter().find(|name| name.starts_with("JMS")) {
            let help = "set a header of your own with `headers` in [[producer]], and select by it";
            return Err(Problem::with_help(format!("a selector in a scenario cannot use `{name}`"), help));
        }
        Ok(selector)
    }

    /// The selector as written.
    pub fn text(&self) -> &str {
        self.0.text()
    }

    /// Whether a message with these headers, which are all strings, matches.
    pub fn matches(&self, headers: &BTreeMap<String, String>) -> bool {
        self.0.matches(&|name| headers.get(name).cloned().map_or(Value::Null, Value::Text))
    }

    /// The names of the headers that the selector reads.
    pub fn names(&self) -> BTreeSet<&str> {
        self.0.names()
    }
}

impl PartialEq for MessageSelector {
    fn eq(&self, other: &Self) -> bool {
        self.text() == other.text()
    }
}
