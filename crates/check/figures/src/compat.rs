//! Deprecated functions, kept so that existing programs compile.

use state::Digest;

use crate::story::{Entry, Kind, MAX_LISTED_VIOLATIONS};

/// Returns the digest's entries in time order. A digest has only text, so the kind of each is guessed from its first word.
#[deprecated(since = "0.5.0", note = "use `entries_of`, which takes the typed story")]
pub fn entries(digest: &Digest) -> Vec<Entry> {
    let mut entries = Vec::new();
    for chapter in &digest.chapters {
        let text = format!("{}{}", chapter.heading, chapter.detail);
        entries.push(Entry { at: chapter.at, kind: Kind::Heading, text });
        let (mut violations, mut unlisted) = (sorted::Map::<&str, usize>::new(), 0);
        for line in &chapter.lines {
            let kind = match line.text.split(' ').next() {
                Some("VIOLATION" | "FAILURE") => Kind::Violation,
                Some("note:") => Kind::Note,
                _ => Kind::Change,
            };
            if kind == Kind::Violation {
                let count = violations.entry(&line.text).or_default();
                *count += 1;
                if *count > MAX_LISTED_VIOLATIONS {
                    unlisted += 1;
                    continue;
                }
            }
            entries.push(Entry { at: line.at, kind, text: format!("{}{}", line.text, line.detail) });
        }
        if unlisted > 0
            && let Some(last) = chapter.lines.last()
        {
            let text = format!("... and {unlisted} more of these violations");
            entries.push(Entry { at: last.at, kind: Kind::Violation, text });
        }
    }
    entries
}
