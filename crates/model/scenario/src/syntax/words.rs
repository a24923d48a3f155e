//! Splits a command line into words, as a POSIX shell does.

use plan::Problem;

/// Splits a command line at spaces. Quotes and backslashes have the meaning that they have in `sh`.
///
/// A line that needs more of a shell, such as a variable, a pipe or a pattern, becomes `sh -c LINE`. A single command
/// gets `exec` there, since a shell does not pass SIGTERM on to its child.
///
/// # Errors
/// If the line has no word, or a quote is not closed.
pub fn split_command(line: &str) -> Result<Vec<String>, Problem> {
    let unclosed = |quote| Problem::new(format!("the command has a {quote} that is not closed"));
    let (mut words, mut word, mut needs_shell) = (Vec::new(), None::<String>, false);
    let line = line.trim();
    // `command` is the rest of the line from the first word that assigns no variable.
    let (mut command, mut is_single, mut previous) = (None, true, ' ');
    let mut characters = line.chars();
    while let (rest, Some(character)) = (characters.as_str(), characters.next()) {
        if word.is_none() && !character.is_whitespace() && !is_assignment(rest) {
            command.get_or_insert(rest);
        }
        let is_redirection = character == '&' && matches!(previous, '<' | '>');
        // An expansion such as `${A:-b c}` can hide the end of an assignment.
        let hides_end =
            command.is_none() && character == '{' && rest.split('}').next().is_some_and(|it| it.contains(' '));
        is_single &= !hides_end && (is_redirection || !"|&;()`\n".contains(character));
        previous = character;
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
        _ if needs_shell => {
            let script = match command.filter(|command| is_single && !is_built_in(command)) {
                Some(command) => format!("{}exec {command}", &line[..line.len() - command.len()]),
                None => line.into(),
            };
            Ok(vec!["sh".into(), "-c".into(), script])
        }
        Some(program) if !program.is_empty() => Ok(words),
        _ => Err(Problem::new("the command is empty")),
    }
}

/// Whether the text begins with `NAME=`.
fn is_assignment(text: &str) -> bool {
    text.trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '_').starts_with('=')
}

/// Whether the shell itself runs the command, so that `exec` would not find it.
fn is_built_in(command: &str) -> bool {
    matches!(command.split_whitespace().next(), Some("exec" | "eval" | "command" | "source" | "time" | "." | "!"))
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
        for line in ["make && ./run", "./run | tee log", "./run &", "exec ./run *", ". ~/run", "A=${B:-c d} ./run"] {
            assert_eq!(split_command(line).expect("the line is valid"), ["sh", "-c", line]);
        }
    }

    #[test]
    fn a_single_command_replaces_its_shell() {
        for script in [
            "exec java -Da=b -cp lib/* Main",
            "A=1 B='c d' E=${F} exec ./run",
            "exec ./run > log 2>&1",
            "exec ./run \"$HOME\" 'a; b'",
            "exec ~/run",
        ] {
            assert_eq!(split_command(&script.replace("exec ", "")).expect("the line is valid"), ["sh", "-c", script]);
        }
    }

    #[test]
    fn an_empty_line_or_an_open_quote_is_an_error() {
        for line in ["", "  ", "''", "run 'a", "run \"a\\\""] {
            assert!(split_command(line).is_err(), "{line}");
        }
    }
}
