//! Matches names against the pattern of a policy.

use regex_lite::Regex;

/// A regular expression. RabbitMQ uses PCRE; of its look-around, the two usual ways to exclude names are supported.
#[derive(Clone, Debug)]
pub(crate) struct Pattern {
    required: Regex,
    excluded: Option<Regex>,
}

impl Pattern {
    /// Returns `None` for a pattern that is invalid or not supported.
    pub fn parse(text: &str) -> Option<Pattern> {
        let excluding = |excluded: &str, required: &str| {
            Some(Pattern { required: Regex::new(required).ok()?, excluded: Some(Regex::new(excluded).ok()?) })
        };
        if let Some(excluded) = text.strip_prefix("^((?!").and_then(|rest| rest.strip_suffix(").)*$")) {
            return excluding(excluded, "");
        }
        let Some(rest) = text.strip_prefix("^(?!") else {
            return Some(Pattern { required: Regex::new(text).ok()?, excluded: None });
        };
        // The look-ahead ends at the first parenthesis before which the text is a valid expression.
        let (end, _) = rest.match_indices(')').take(32).find(|(end, _)| Regex::new(&rest[..*end]).is_ok())?;
        excluding(&format!("^(?:{})", &rest[..end]), &format!("^{}", &rest[end + 1..]))
    }

    pub fn matches(&self, name: &str) -> bool {
        self.required.is_match(name) && !self.excluded.as_ref().is_some_and(|excluded| excluded.is_match(name))
    }
}
