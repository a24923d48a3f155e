//! Splits a `command` or an `entrypoint` that is a string, as compose does with go-shellwords. No shell runs.

/// Returns `None` if a quote is not closed. Unlike in a shell, `#` begins no comment, a backslash also escapes any character in double
/// quotes, and all from the first operator on is dropped.
pub(super) fn split(line: &str) -> Option<Vec<String>> {
    let (mut words, mut word, mut quote, mut characters) = (Vec::new(), None::<String>, None, line.chars());
    while let Some(character) = characters.next() {
        match (quote, character) {
            (None | Some('"'), '\\') => word.get_or_insert_default().push(characters.next()?),
            (None, ' ' | '\t' | '\r' | '\n') => words.extend(word.take()),
            (None, ';' | '&' | '|' | '<' | '>') => {
                // The number of a redirected descriptor is no word.
                word.take_if(|word| character == '>' && word.starts_with(|first: char| first.is_ascii_digit()));
                break;
            }
            (None, '"' | '\'') => (quote, _) = (Some(character), word.get_or_insert_default()),
            _ if quote == Some(character) => quote = None,
            _ => word.get_or_insert_default().push(character),
        }
    }
    quote.is_none().then(|| words.into_iter().chain(word).collect())
}
