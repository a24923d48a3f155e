//! Matches the names of topics and queues against patterns such as `orders-*`.

use plan::Problem;

pub(crate) fn is_pattern(text: &str) -> bool {
    text.contains('*')
}

/// Whether a name has these literal parts in this order, with any text between them.
pub(crate) fn has_parts(name: &str, parts: &[&str]) -> bool {
    let [first, middle @ .., last] = parts else { return parts == [name] };
    let Some(mut rest) = name.strip_prefix(first).and_then(|rest| rest.strip_suffix(last)) else { return false };
    for part in middle {
        let Some(found) = rest.find(part) else { return false };
        rest = &rest[found + part.len()..];
    }
    true
}

/// The names that match, of which there is at least one. The topics of Kafka and its tools begin with `_`, so a leading `*` skips those.
pub(crate) fn matching<'n>(pattern: &str, kind: &str, names: &[&'n str]) -> Result<Vec<&'n str>, Problem> {
    let parts: Vec<&str> = pattern.split('*').collect();
    let is_hidden = |name: &str| name.starts_with('_') && pattern.starts_with('*');
    let found: Vec<&str> = names.iter().copied().filter(|name| !is_hidden(name) && has_parts(name, &parts)).collect();
    if !found.is_empty() {
        return Ok(found);
    }
    let help = match names.first() {
        Some(name) => format!("`*` matches any text, except a leading `_`; the first {kind} is `{name}`"),
        None => format!("the scenario has no {kind}"),
    };
    Err(Problem::with_help(format!("no {kind} matches `{pattern}`"), help))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_matches_any_text_except_a_leading_underscore() {
        let names = ["mail", "mail-eu", "email", "_schemas", "__consumer_offsets"];
        let found = |pattern| matching(pattern, "topic", &names).unwrap_or_default();
        assert_eq!(found("*"), ["mail", "mail-eu", "email"]);
        assert_eq!(found("mail*"), ["mail", "mail-eu"]);
        assert_eq!(found("*ai*u"), ["mail-eu"]);
        assert_eq!(found("_s*"), ["_schemas"]);
        assert!(found("mail*l").is_empty());
    }
}
