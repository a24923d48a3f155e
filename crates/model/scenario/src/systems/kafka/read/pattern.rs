//! Matches topics against a subscription pattern: `.*` matches any text, and everything else is literal.

use plan::patterns::has_parts;
use plan::tables::kafka::topic::is_internal;

/// Whether `topic` matches `pattern`. Internal topics never match (`exclude.internal.topics`).
pub fn matches(pattern: &str, topic: &str) -> bool {
    !is_internal(topic) && has_parts(topic, &Vec::from_iter(pattern.split(".*")))
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn only_dot_star_is_a_wildcard() {
        for (pattern, topic) in
            [("mail", "mail"), ("mail.*", "mail-eu"), (".*", "sms"), ("a.*b.*c", "a1b2c"), ("a.*a", "aa")]
        {
            assert!(matches(pattern, topic), "{pattern} {topic}");
        }
        for (pattern, topic) in
            [("mail", "mails"), ("mail.*", "email"), ("a.*a", "a"), ("a.*b.*c", "acb"), (".*", "__consumer_offsets")]
        {
            assert!(!matches(pattern, topic), "{pattern} {topic}");
        }
    }
}
