//! The patterns of `LIKE`.

#[derive(Clone, Copy, PartialEq, Debug)]
enum Part {
    Character(char),
    /// `_`
    AnyCharacter,
    /// `%`
    AnyText,
}

#[derive(Clone, Debug)]
pub struct Pattern(Vec<Part>);

impl Pattern {
    /// As in ActiveMQ, `escape` is an ordinary character unless a wildcard or another `escape` follows.
    pub fn new(text: &str, escape: Option<char>) -> Pattern {
        let (mut characters, mut parts) = (text.chars().peekable(), Vec::new());
        while let Some(character) = characters.next() {
            let escaped = characters.next_if(|next| Some(character) == escape && ['_', '%', character].contains(next));
            parts.push(match (escaped, character) {
                (None, '_') => Part::AnyCharacter,
                (None, '%') => Part::AnyText,
                _ => Part::Character(escaped.unwrap_or(character)),
            });
        }
        Pattern(parts)
    }

    /// Backtracks only to the latest `%`, so the time is at most the product of the two lengths.
    pub fn matches(&self, text: &str) -> bool {
        let text: Vec<char> = text.chars().collect();
        let (mut part, mut index, mut retry) = (0, 0, None);
        while index < text.len() {
            match self.0.get(part) {
                Some(Part::AnyText) => (part, retry) = (part + 1, Some((part, index + 1))),
                Some(Part::AnyCharacter) => (part, index) = (part + 1, index + 1),
                Some(Part::Character(expected)) if *expected == text[index] => (part, index) = (part + 1, index + 1),
                _ => match retry {
                    Some(earlier) => (part, index) = earlier,
                    None => return false,
                },
            }
        }
        self.0[part..].iter().all(|part| *part == Part::AnyText)
    }
}
