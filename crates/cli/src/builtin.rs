//! Looks up the scenarios that are built into the program.

include!(concat!(env!("OUT_DIR"), "/builtin.rs"));

/// Returns the text of the scenario with this name, such as `mail` or `hazards/min-insync-one`.
pub fn text(name: &str) -> Option<&'static str> {
    BUILTIN.iter().find(|(known, _)| *known == name).map(|(_, text)| *text)
}

/// Returns the name and text of every built-in scenario.
pub fn all() -> impl Iterator<Item = (&'static str, &'static str)> {
    BUILTIN.iter().copied()
}

/// Suggests scenario names for a misspelled `name`, the most similar first.
pub fn similar_names(name: &str) -> Vec<&'static str> {
    const MAX_SUGGESTIONS: usize = 4;
    let word = name.trim_start_matches("scenarios/").trim_end_matches(".toml");
    let similarity = |known: &str| {
        let last = known.rsplit('/').next().unwrap_or(known);
        let score = strsim::jaro_winkler(word, known).max(strsim::jaro_winkler(word, last));
        if word.len() >= 3 && known.contains(word) { 1.0 } else { score }
    };
    let mut suggestions: Vec<(f64, &str)> =
        all().map(|(known, _)| (similarity(known), known)).filter(|(score, _)| *score > 0.85).collect();
    suggestions.sort_by(|(left, a), (right, b)| {
        right.total_cmp(left).then(a.contains('/').cmp(&b.contains('/'))).then(a.cmp(b))
    });
    suggestions.into_iter().take(MAX_SUGGESTIONS).map(|(_, known)| known).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelled_name_gets_similar_suggestions() {
        assert_eq!(similar_names("mial"), ["mail", "activemq/mail", "rabbitmq/mail"]);
        let with_mail = ["mail", "mail-on-three-brokers", "activemq/mail", "rabbitmq/mail"];
        assert_eq!(similar_names("scenarios/mail.toml"), with_mail);
        assert_eq!(similar_names("min-insync"), ["hazards/min-insync-one"]);
        assert_eq!(similar_names("no-such-thing-at-all"), [""; 0]);
        assert!(text("mail").is_some_and(|text| text.contains("name   = \"mail\"")) && text("mial").is_none());
    }
}
