//! Splits a command into words as Bash would. No shell runs, so a variable or a substitution is an error.
//!
//! `shlex` would silently misread those, and also the `$'...'` that browsers write for "Copy as cURL".

use std::iter::Peekable;
use std::str::Chars;

use crate::ids::regex;

struct Lexer<'a> {
    rest: Peekable<Chars<'a>>,
    /// The bytes of the current word. `$'\xc3\xbc'` writes a character in parts.
    word: Vec<u8>,
}

/// The words of the first command of a pipeline, without the redirections of its output.
pub fn split(command: &str) -> Result<Vec<String>, String> {
    let mut lexer = Lexer { rest: command.chars().peekable(), word: Vec::new() };
    let (mut words, mut has_ended) = (Vec::new(), false);
    while let Some(&next) = lexer.rest.peek() {
        match next {
            '#' => while lexer.rest.next_if(|it| *it != '\n').is_some() {},
            ' ' | '\t' => _ = lexer.rest.next(),
            '\\' if lexer.rest.clone().nth(1) == Some('\n') => _ = lexer.rest.nth(1),
            '\n' | ';' => has_ended = lexer.rest.next().is_some() && !words.is_empty(),
            '|' if !has_ended => break,
            _ if has_ended => {
                let word = String::from_iter(lexer.rest.take_while(|it| !it.is_whitespace()));
                return Err(format!(
                    "`{word}` begins a second command\nhelp: give one command, and end each line that continues with `\\`"
                ));
            }
            '&' | '<' | '(' | ')' => return Err(unquoted(next)),
            '>' => {
                while lexer.rest.next_if(|it| "> &".contains(*it)).is_some() {}
                lexer.read_word()?;
            }
            _ => {
                let word = lexer.read_word()?;
                let is_descriptor = ["1", "2"].contains(&word.as_str()) && lexer.rest.peek() == Some(&'>');
                words.extend((!is_descriptor).then_some(word));
            }
        }
    }
    Ok(words)
}

fn unquoted(character: char) -> String {
    format!("the shell would interpret the unquoted `{character}`\nhelp: put the value in single quotes")
}

impl Lexer<'_> {
    fn push(&mut self, character: char) {
        self.word.extend(character.encode_utf8(&mut [0; 4]).bytes());
    }

    fn next_in_quotes(&mut self) -> Result<char, String> {
        self.rest.next().ok_or_else(|| "the command has an unclosed quote".to_owned())
    }

    fn read_word(&mut self) -> Result<String, String> {
        let (mut is_in_braces, mut has_list) = (false, false);
        while let Some(character) = self.rest.next_if(|it| !" \t\n;|&<>()".contains(*it)) {
            match character {
                '\\' => self.rest.next().filter(|it| *it != '\n').into_iter().for_each(|it| self.push(it)),
                '\'' => self.read_single_quotes(false)?,
                '"' => self.read_double_quotes()?,
                '$' if self.rest.next_if_eq(&'\'').is_some() => self.read_single_quotes(true)?,
                '$' if self.rest.next_if_eq(&'"').is_some() => self.read_double_quotes()?,
                '$' | '`' => self.read_expansion(character)?,
                '}' if has_list => return Err(unquoted('{')),
                _ => {
                    is_in_braces = character == '{' || is_in_braces && character != '}';
                    has_list |= is_in_braces && character == ',';
                    self.push(character);
                }
            }
        }
        String::from_utf8(std::mem::take(&mut self.word)).map_err(|_| "a value in $'...' is not UTF-8".to_owned())
    }

    fn read_single_quotes(&mut self, has_escapes: bool) -> Result<(), String> {
        loop {
            match self.next_in_quotes()? {
                '\'' => return Ok(()),
                '\\' if has_escapes => self.read_escape()?,
                other => self.push(other),
            }
        }
    }

    fn read_double_quotes(&mut self) -> Result<(), String> {
        loop {
            match self.next_in_quotes()? {
                '"' => return Ok(()),
                '\\' => match self.rest.next_if(|it| "$`\"\\\n".contains(*it)) {
                    Some('\n') => {}
                    escaped => self.push(escaped.unwrap_or('\\')),
                },
                start @ ('$' | '`') => self.read_expansion(start)?,
                other => self.push(other),
            }
        }
    }

    /// Reads the text after a backslash in `$'...'`.
    fn read_escape(&mut self) -> Result<(), String> {
        let is_octal = self.rest.peek().is_some_and(|it| it.is_digit(8));
        let letter = if is_octal { '0' } else { self.next_in_quotes()? };
        let (radix, length) = match letter {
            '0' => (8, 3),
            'x' => (16, 2),
            'u' => (16, 4),
            'U' => (16, 8),
            _ => (16, 0),
        };
        let digits = String::from_iter(std::iter::from_fn(|| self.rest.next_if(|it| it.is_digit(radix))).take(length));
        let code = u32::from_str_radix(&digits, radix).ok().filter(|it| *it > 0);
        let simple = "abefnrtv\\'\"?".find(letter).map(|index| b"\x07\x08\x1b\x0c\n\r\t\x0b\\'\"?"[index]);
        let byte = simple.or(code.filter(|_| length < 4).and_then(|it| u8::try_from(it).ok()));
        match (byte, code.and_then(char::from_u32)) {
            (Some(byte), _) => self.word.push(byte),
            (None, Some(character)) if length >= 4 => self.push(character),
            _ => {
                return Err(format!("the escape `\\{letter}{digits}` in $'...' is not supported"));
            }
        }
        Ok(())
    }

    /// Reads the text after `$` or a backquote.
    fn read_expansion(&mut self, start: char) -> Result<(), String> {
        let text = String::from_iter([start].into_iter().chain(self.rest.clone().take(60)));
        let expansion = regex(r"^(`[^`]*`?|\$\([^)]*\)?|\$\{[^}]*\}?|\$\w+|\$[-@*#?$!\[])");
        // `{{$uuid}}` is a variable of a sample, and not one of the shell.
        match expansion.find(&text).map(|it| it.as_str()).filter(|_| !self.word.ends_with(b"{{")) {
            None => self.push(start),
            Some(found @ ("$(uuidgen)" | "`uuidgen`")) => {
                self.rest.nth(found.len() - 2);
                self.word.extend(b"{uuid}");
            }
            Some(found) => {
                return Err(format!(
                    "`{found}` needs a shell\nhelp: write its value in its place, or use single quotes if the text is meant"
                ));
            }
        }
        Ok(())
    }
}
