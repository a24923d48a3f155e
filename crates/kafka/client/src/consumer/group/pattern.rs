//! Matches topic names for `subscribe_pattern`.

/// A topic name in which `.*` matches any text: `mail.*` matches every topic that begins with `mail`. No other regular
/// expression syntax is supported; all other characters are literal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Pattern(Vec<String>);

impl Pattern {
    pub(crate) fn new(text: &str) -> Pattern {
        Pattern(text.split(".*").map(str::to_owned).collect())
    }

    /// Internal topics never match (`exclude.internal.topics`).
    pub(crate) fn matches(&self, topic: &str) -> bool {
        if matches!(topic, "__consumer_offsets" | "__transaction_state") {
            return false;
        }
        let [first, middle @ .., last] = self.0.as_slice() else { return self.0[0] == topic };
        let Some(mut rest) = topic.strip_prefix(first.as_str()).and_then(|rest| rest.strip_suffix(last.as_str()))
        else {
            return false;
        };
        for part in middle {
            let Some(found) = rest.find(part.as_str()) else { return false };
            rest = &rest[found + part.len()..];
        }
        true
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
            (".*", "__consumer_offsets", false),
        ] {
            assert_eq!(Pattern::new(pattern).matches(topic), matches, "{pattern} {topic}");
        }
    }
}
