//! Splits a command line into words, as a POSIX shell does.

use plan::Problem;

/// Splits a command line at spaces. Quotes and backslashes have the meaning that they have in `sh`.
///
/// A line that needs more of a shell, such as a variable, a pipe or a pattern, becomes `sh -c LINE`. A single command
/// gets `exec` there, since a shell does not pass SIGTERM on to its child.
///
/// # Errors
/// If the line has no word, a quote is not closed, or a backslash ends it.
pub fn split_command(line: &str) -> Result<Vec<String>, Problem> {
    let line = line.trim();
    if let Some(script) = shell_script(line)? {
        return Ok(vec!["sh".into(), "-c".into(), script]);
    }
    let words = shlex::split(line).ok_or_else(|| Problem::new("the command ends with a backslash"))?;
    if words.first().is_none_or(String::is_empty) {
        return Err(Problem::new("the command is empty"));
    }
    Ok(words)
}

/// The script for `sh -c`; `None` if the line has only words.
fn shell_script(line: &str) -> Result<Option<String>, Problem> {
    let mut needs_shell = false;
    let mut is_single = true;
    let mut is_first_word = true;
    let mut begins_word = true;
    // The rest of the line from the first word that assigns no variable.
    let mut command = None;
    let mut quote = None;
    let mut characters = line.char_indices();
    while let Some((index, character)) = characters.next() {
        let (before, rest) = line.split_at(index);
        if begins_word && !character.is_whitespace() && !is_assignment(rest) {
            command.get_or_insert(rest);
        }
        match (quote, character) {
            (None | Some('"'), '\\') => needs_shell |= matches!(characters.next(), Some((_, '\n'))),
            (None, '\'' | '"') => quote = Some(character),
            (Some('"'), '$' | '`') => needs_shell = true,
            (Some(_), _) => _ = quote.take_if(|quote| *quote == character),
            (None, '&') if before.ends_with(['<', '>']) => needs_shell = true,
            (None, '|' | '&' | ';' | '(' | ')' | '`' | '\n') => (needs_shell, is_single) = (true, false),
            (None, '<' | '>' | '$' | '*' | '?') => needs_shell = true,
            (None, '~' | '#') => needs_shell |= begins_word,
            (None, '=') => needs_shell |= is_first_word,
            // An expansion such as `${A:-b c}` can hide the end of an assignment.
            (None, '{') if command.is_none() => is_single &= !rest.split('}').next().unwrap_or(rest).contains(' '),
            (None, _) => {}
        }
        begins_word = quote.is_none() && matches!(character, ' ' | '\t');
        is_first_word &= !begins_word;
    }
    if let Some(quote) = quote {
        return Err(Problem::new(format!("the command has a {quote} that is not closed")));
    }
    if !needs_shell {
        return Ok(None);
    }
    Ok(Some(match command.filter(|command| is_single && !is_built_in(command)) {
        Some(command) => format!("{}exec {command}", &line[..line.len() - command.len()]),
        None => line.into(),
    }))
}

/// Whether the text begins with `NAME=`.
fn is_assignment(text: &str) -> bool {
    text.trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '_').starts_with('=')
}

/// Whether the shell itself runs the command, so that `exec` would not find it.
fn is_built_in(command: &str) -> bool {
    matches!(command.split_whitespace().next(), Some("exec" | "eval" | "command" | "source" | "time" | "." | "!"))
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
            "exec ./run \\\n  --port=1",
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
