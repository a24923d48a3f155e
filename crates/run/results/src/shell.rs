//! Quotes the arguments of the commands that results suggest.

/// Quotes an argument for a POSIX shell.
pub fn shell_quote(argument: &str) -> String {
    if state::one_line(argument) == argument && !argument.contains('\t') {
        shell_escape::unix::escape(argument.into()).into_owned()
    } else {
        // Our output would escape these characters, so use the shell's `$'...'` escapes (POSIX.1-2024), which also keep
        // the command on one line.
        let escape = |c: char| match c {
            '\\' | '\'' | '#' | '!' => format!("\\{:03o}", u32::from(c)),
            c if state::is_unprintable(c) => c.to_string().bytes().map(|byte| format!("\\{byte:03o}")).collect(),
            c => c.to_string(),
        };
        format!("$'{}'", argument.chars().map(escape).collect::<String>())
    }
}

#[cfg(test)]
mod tests {
    use super::shell_quote;

    #[test]
    fn special_characters_are_quoted_for_the_shell() {
        assert_eq!(shell_quote("scenarios/mail.toml"), "scenarios/mail.toml");
        assert_eq!(shell_quote("topic.email.config={a = 1}"), "'topic.email.config={a = 1}'");
        assert_eq!(shell_quote("it's"), r"'it'\''s'");
        assert_eq!(shell_quote("it's\n##[x\u{9b}"), r"$'it\047s\012\043\043[x\302\233'");
    }
}
