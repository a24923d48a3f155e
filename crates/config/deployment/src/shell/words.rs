//! Parses the words and redirections of a shell script.

use super::parser::{Parsed, Parser, SEPARATORS};
use super::syntax::{Part, Redirect, Word};
use crate::shell::text::Text;

/// The operators of `${name...}` that are evaluated. A longer one precedes its prefix.
const OPERATORS: [&str; 10] = [":-", ":=", ":?", "-", "=", "?", "##", "#", "%%", "%"];

/// The length of the variable's name with which a text begins.
pub(super) fn name_length(text: &str) -> usize {
    text.find(|it: char| !it.is_ascii_alphanumeric() && it != '_').unwrap_or(text.len())
}

impl Parser<'_> {
    /// A word that is not empty, up to one of the characters in `ends`.
    pub fn word(&mut self, ends: &str) -> Parsed<Word> {
        let start = self.at;
        let mut parts = if self.eat("<(") { self.output().map(|_| vec![Part::Unknown])? } else { Vec::new() };
        parts.extend(self.parts(ends, false)?);
        if self.script.as_str()[start..self.at].ends_with('=') && self.eat("(") {
            let mut items = Vec::new();
            while !self.eat(")") {
                let before = self.at;
                items.extend(self.nested(Self::words)?);
                self.skip_lines();
                if self.at == before {
                    return Err(before);
                }
            }
            parts.push(Part::Array(items));
        }
        if self.at == start { Err(start) } else { Ok(self.word_from(start, parts)) }
    }

    fn word_from(&self, start: usize, parts: Vec<Part>) -> Word {
        Word { parts, raw: self.script.as_str()[start..self.at].into(), position: self.script.position(start) }
    }

    /// Moves the next bytes to the text with which `parts` end.
    fn take(&mut self, length: usize, parts: &mut Vec<Part>) {
        if !matches!(parts.last(), Some(Part::Text(_))) {
            parts.push(Part::Text(Text::default()));
        }
        if let Some(Part::Text(text)) = parts.last_mut() {
            text.push_range(self.script, self.at..self.at + length);
        }
        self.at += length;
    }

    fn parts(&mut self, ends: &str, is_quoted: bool) -> Parsed<Vec<Part>> {
        let mut parts = Vec::new();
        while let Some(first) = self.rest().chars().next().filter(|it| !ends.contains(*it)) {
            let after = &self.rest()[first.len_utf8()..];
            match (first, after.chars().next()) {
                ('\\', Some('\n')) => self.at += 2,
                ('\\', Some(' ')) if !is_quoted && ends.contains(' ') => break,
                ('\\', Some(escaped)) if !is_quoted || "$`\"\\".contains(escaped) => {
                    self.at += 1;
                    self.take(escaped.len_utf8(), &mut parts);
                }
                ('\'', _) if !is_quoted => {
                    self.at += 1;
                    self.take(after.find('\'').ok_or(self.at)?, &mut parts);
                    self.at += 1;
                }
                ('$', Some('\'')) if !is_quoted => {
                    let (content, _) = after[1..].split_once('\'').ok_or(self.at)?;
                    let text = content.replace("\\n", "\n").replace("\\t", "\t").replace("\\001", "\u{1}");
                    parts.push(Part::Text(Text::new(&text, &self.script.position(self.at))));
                    self.at += content.len() + 3;
                }
                ('"', _) if !is_quoted => {
                    self.at += 1;
                    // The empty text keeps a quoted variable from being split into words.
                    self.take(0, &mut parts);
                    parts.extend(self.parts("\"", true)?);
                    self.expect("\"")?;
                }
                ('`', _) => {
                    let (at, end) = (self.at + 1, self.at + 1 + after.find('`').ok_or(self.at)?);
                    parts.push(Part::Output(Parser { at, end, resume: None, ..*self }.script()?.into()));
                    self.at = end + 1;
                }
                ('$', Some(next)) if next.is_ascii_alphanumeric() || "_{(@*#?$!".contains(next) => {
                    self.at += 1;
                    parts.push(self.nested(Self::expansion)?);
                }
                _ => {
                    let length = after.find(|it| ends.contains(it) || "\\'\"`$".contains(it)).unwrap_or(after.len());
                    self.take(first.len_utf8() + length, &mut parts);
                }
            }
        }
        Ok(parts)
    }

    /// Parses the expansion that follows a dollar sign.
    fn expansion(&mut self) -> Parsed<Part> {
        if self.eat("((") {
            return self.arithmetic();
        }
        if self.eat("(") {
            return self.output();
        }
        let has_braces = self.eat("{");
        let length = name_length(self.rest()).max(usize::from(self.rest().starts_with(['@', '*', '#', '?', '$', '!'])));
        let name = self.rest()[..length].to_owned();
        self.at += length;
        if !has_braces || self.eat("}") {
            return Ok(Part::Parameter { name, operator: "", argument: Vec::new() });
        }
        let operator = OPERATORS.into_iter().find(|operator| self.eat(operator));
        let argument = self.parts("}", false)?;
        self.expect("}")?;
        Ok(operator.map_or(Part::Unknown, |operator| Part::Parameter { name, operator, argument }))
    }

    fn output(&mut self) -> Parsed<Part> {
        let statements = self.list()?;
        self.expect(")").map(|()| Part::Output(statements.into()))
    }

    fn arithmetic(&mut self) -> Parsed<Part> {
        let (mut parts, mut open) = (Vec::new(), 0_usize);
        loop {
            parts.extend(self.parts("()", true)?);
            if open == 0 && self.eat("))") {
                return Ok(Part::Arithmetic(parts));
            }
            match self.rest().chars().next() {
                Some('(') => open += 1,
                Some(_) if open > 0 => open -= 1,
                _ => return Err(self.at),
            }
            self.take(1, &mut parts);
        }
    }

    /// Parses a redirection, if one is next. Those of other streams than input and output are dropped.
    pub fn redirect(&mut self, redirects: &mut Vec<Redirect>) -> Parsed<bool> {
        let rest = self.rest();
        let after = rest.strip_prefix(|it: char| it.is_ascii_digit() || it == '&').unwrap_or(rest);
        let operators = ["<<<", "<<-", "<<", ">>", ">&", "<&", ">|", ">", "<"];
        let Some(operator) = operators.into_iter().find(|it| after.starts_with(it) && !after.starts_with("<(")) else {
            return Ok(false);
        };
        let is_standard = !rest.starts_with(|it| ('2'..='9').contains(&it));
        self.at += rest.len() - after.len() + operator.len();
        self.skip_blanks();
        let target = self.word(SEPARATORS)?;
        redirects.extend(match operator {
            "<<" | "<<-" => Some(Redirect::Inline(self.here_document(&target.raw)?)),
            "<<<" => Some(Redirect::Inline(target)),
            "<" => Some(Redirect::Read(target)),
            ">>" if is_standard => Some(Redirect::Append(target)),
            ">" | ">|" if is_standard => Some(Redirect::Write(target)),
            _ => None,
        });
        Ok(true)
    }

    fn here_document(&mut self, delimiter: &str) -> Parsed<Word> {
        let name = delimiter.trim_matches(['"', '\'', '\\']);
        let start = self.resume.or(self.rest().find('\n').map(|length| self.at + length + 1)).ok_or(self.at)?;
        let mut lines = self.script.as_str()[start..self.end].split_inclusive('\n');
        let (mut end, mut resume) = (start, start);
        for line in &mut lines {
            resume += line.len();
            if line.trim() == name {
                break;
            }
            end = resume;
        }
        self.resume = Some(resume);
        Parser { at: start, end, resume: None, ..*self }.document(name == delimiter)
    }

    /// Parses all that is left as one word, in which quotes have no meaning.
    pub fn document(mut self, is_expanded: bool) -> Parsed<Word> {
        let start = self.at;
        let mut parts = if is_expanded { self.parts("", true)? } else { Vec::new() };
        self.take(self.rest().len(), &mut parts);
        Ok(self.word_from(start, parts))
    }
}
