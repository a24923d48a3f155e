//! Matches topics against a subscription pattern: `.*` matches any text, and everything else is literal.

use plan::tables::kafka::topic::is_internal;

/// Whether `topic` matches `pattern`. Internal topics never match (`exclude.internal.topics`).
pub fn matches(pattern: &str, topic: &str) -> bool {
    if is_internal(topic) {
        return false;
    }
    let parts: Vec<&str> = pattern.split(".*").collect();
    let [first, middle @ .., last] = parts.as_slice() else { return pattern == topic };
    let Some(mut rest) = topic.strip_prefix(first).and_then(|rest| rest.strip_suffix(last)) else { return false };
    for part in middle {
        let Some(found) = rest.find(part) else { return false };
        rest = &rest[found + part.len()..];
    }
    true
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
