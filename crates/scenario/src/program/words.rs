//! Splits a command line into words, as a POSIX shell does.

use crate::Problem;

/// Splits a command line at spaces. Quotes and backslashes have the meaning that they have in `sh`.
///
/// A line that needs more of a shell, such as a variable, a pipe or a pattern, becomes `sh -c LINE`.
///
/// # Errors
/// If the line has no word, or a quote is not closed.
pub fn split_command(line: &str) -> Result<Vec<String>, Problem> {
    let unclosed = |quote| Problem::new(format!("the command has a {quote} that is not closed"));
    let (mut words, mut word, mut needs_shell) = (Vec::new(), None::<String>, false);
    let mut characters = line.trim().chars();
    while let Some(character) = characters.next() {
        match character {
            ' ' | '\t' => words.extend(word.take()),
            '\\' => word.get_or_insert_default().push(characters.next().unwrap_or('\\')),
            '\'' | '"' => {
                let word = word.get_or_insert_default();
                needs_shell |= read_quoted(&mut characters, character, word).ok_or_else(|| unclosed(character))?;
            }
            _ => {
                let starts_word = word.is_none() && matches!(character, '~' | '#');
                let assigns_variable = character == '=' && words.is_empty();
                needs_shell |= starts_word || assigns_variable || "|&;<>()$`*?\n".contains(character);
                word.get_or_insert_default().push(character);
            }
        }
    }
    words.extend(word);
    match words.first() {
        _ if needs_shell => Ok(vec!["sh".into(), "-c".into(), line.trim().into()]),
        Some(program) if !program.is_empty() => Ok(words),
        _ => Err(Problem::new("the command is empty")),
    }
}

/// Appends the text up to the closing quote to `word`. Returns whether a shell would expand a part of it, or `None` if
/// the quote is not closed.
fn read_quoted(characters: &mut std::str::Chars<'_>, quote: char, word: &mut String) -> Option<bool> {
    let mut expands = false;
    loop {
        match characters.next()? {
            character if character == quote => return Some(expands),
            '\\' if quote == '"' => {
                let escaped = characters.next()?;
                word.extend((!"\"\\$`".contains(escaped)).then_some('\\').into_iter().chain([escaped]));
            }
            character => {
                expands |= quote == '"' && matches!(character, '$' | '`');
                word.push(character);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::split_command;

    #[test]
    fn quotes_and_backslashes_keep_a_word_together() {
        let words = split_command(r#" java  -Da='b $c' "d \"e\" \n" f\ g '' "#).expect("the line is valid");
        assert_eq!(words, ["java", "-Da=b $c", r#"d "e" \n"#, "f g", ""]);
    }

    #[test]
    fn a_line_that_needs_a_shell_is_given_to_sh() {
        for line in ["A=1 ./run", "make && ./run", "./run > log", "./run \"$HOME\"", "java -jar *.jar", "~/run"] {
            assert_eq!(split_command(line).expect("the line is valid"), ["sh", "-c", line]);
        }
    }

    #[test]
    fn an_empty_line_or_an_open_quote_is_an_error() {
        for line in ["", "  ", "''", "run 'a", "run \"a\\\""] {
            assert!(split_command(line).is_err(), "{line}");
        }
    }
}
