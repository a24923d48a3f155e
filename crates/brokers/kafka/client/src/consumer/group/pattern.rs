//! Matches topic names for subscriptions by pattern.

use regex_lite::Regex;
use trace::Name;

/// The entries of a subscription, each with the expression that it stands for. A topic must match one of them.
#[derive(Clone, Debug)]
pub(crate) struct Pattern(Vec<(String, Regex)>);

impl Pattern {
    /// A topic name in which `.*` matches any text: `mail.*` matches every topic that begins with `mail`. All other
    /// characters are literal.
    pub(crate) fn new(text: &str) -> Pattern {
        let parts: Vec<String> = text.split(".*").map(regex_lite::escape).collect();
        let regex = Regex::new(&format!("^{}$", parts.join(".*"))).expect("escaped text is a valid expression");
        Pattern(vec![(text.to_owned(), regex)])
    }

    /// A subscription of librdkafka. An entry that begins with `^` is a regular expression, which need not match to the
    /// end of the name. Any other entry is a topic's name.
    pub(crate) fn from_entries(entries: &[&str]) -> Result<Pattern, String> {
        let compile = |entry: &&str| {
            let regex = match entry.starts_with('^') {
                true => Regex::new(entry),
                false => Regex::new(&format!("^{}$", regex_lite::escape(entry))),
            };
            Ok(((*entry).to_owned(), regex.map_err(|error| error.to_string())?))
        };
        entries.iter().map(compile).collect::<Result<_, _>>().map(Pattern)
    }

    /// Internal topics never match (`exclude.internal.topics`).
    pub(crate) fn matches(&self, topic: &str) -> bool {
        !matches!(topic, "__consumer_offsets" | "__transaction_state" | "__share_group_state")
            && self.0.iter().any(|(_, regex)| regex.is_match(topic))
    }

    /// The entries that match none of `topics`.
    pub(crate) fn unmatched_entries(&self, topics: &[Name]) -> Vec<String> {
        let unmatched = self.0.iter().filter(|(_, regex)| !topics.iter().any(|topic| regex.is_match(topic.as_str())));
        unmatched.map(|(entry, _)| entry.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dot_star_matches_any_text_and_other_characters_are_literal() {
        for (pattern, topic, matches) in [
            ("mail.*", "mail", true),
            ("mail.*", "mail-urgent", true),
            ("mail.*", "email", false),
            (".*mail", "email", true),
            ("a.*b.*c", "a-b-c", true),
            ("a.*b.*c", "acb", false),
            ("aba.*aba", "aba", false),
            ("mail", "mails", false),
            ("a.b", "a-b", false),
            (".*", "__consumer_offsets", false),
        ] {
            assert_eq!(Pattern::new(pattern).matches(topic), matches, "{pattern} {topic}");
        }
    }

    #[test]
    fn a_list_matches_its_names_exactly_and_its_regular_expressions_as_prefixes() {
        let pattern = Pattern::from_entries(&[r"^orders\.(eu|us)", "a.b"]).unwrap();
        let topics = ["orders.eu", "orders.us-2", "orders.asia", "old-orders.eu", "a.b", "a-b", "a.bc"];
        assert_eq!(topics.map(|topic| pattern.matches(topic)), [true, true, false, false, true, false, false]);
        assert_eq!(pattern.unmatched_entries(&[Name::new("orders.eu")]), ["a.b"]);
        assert!(Pattern::from_entries(&["^orders("]).is_err());
    }
}
