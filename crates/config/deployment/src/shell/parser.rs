//! Parses the commands of a shell script.

use super::syntax::{Command, Link, Redirect, Statement, Word};
use crate::shell::text::Text;

const MAX_DEPTH: usize = 24;
const CLOSERS: [&str; 8] = ["then", "elif", "else", "fi", "do", "done", "esac", "}"];
/// The characters that end a word.
pub(super) const SEPARATORS: &str = " \t\n;&|()<>";

/// The error is the offset of the text that is not understood.
pub(super) type Parsed<T> = Result<T, usize>;

pub(super) struct Parser<'a> {
    pub script: &'a Text,
    pub at: usize,
    pub end: usize,
    /// The end of the here-documents that begin after the current line.
    pub resume: Option<usize>,
    pub depth: usize,
}

impl<'a> Parser<'a> {
    pub fn new(script: &'a Text) -> Parser<'a> {
        Parser { script, at: 0, end: script.as_str().len(), resume: None, depth: 0 }
    }

    /// Parses all that is left.
    pub fn script(mut self) -> Parsed<Vec<Statement>> {
        let statements = self.list()?;
        if self.rest().is_empty() { Ok(statements) } else { Err(self.at) }
    }

    pub fn rest(&self) -> &'a str {
        &self.script.as_str()[self.at..self.end]
    }

    pub fn eat(&mut self, text: &str) -> bool {
        let is_next = self.rest().starts_with(text);
        self.at += if is_next { text.len() } else { 0 };
        is_next
    }

    pub fn expect(&mut self, text: &str) -> Parsed<()> {
        if self.eat(text) { Ok(()) } else { Err(self.at) }
    }

    pub fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        self.depth += 1;
        let result = if self.depth > MAX_DEPTH { Err(self.at) } else { parse(self) };
        self.depth -= 1;
        result
    }

    /// Skips blanks and a comment. A folded YAML scalar turns the line break after a backslash into a space.
    pub fn skip_blanks(&mut self) {
        while [" ", "\t", "\\\n", "\\ "].iter().any(|blank| self.eat(blank)) {}
        if self.rest().starts_with('#') {
            self.at += self.rest().find('\n').unwrap_or(self.rest().len());
        }
    }

    pub fn skip_lines(&mut self) {
        self.skip_blanks();
        while self.eat("\n") {
            self.at = self.resume.take().map_or(self.at, |resume| resume.clamp(self.at, self.end));
            self.skip_blanks();
        }
    }

    fn skip_separators(&mut self) {
        self.skip_lines();
        while !self.rest().starts_with(";;") && (self.eat(";") || self.eat("&")) {
            self.skip_lines();
        }
    }

    fn next_word(&self) -> &'a str {
        self.rest().split(|it| SEPARATORS.contains(it)).next().unwrap_or_default()
    }

    fn keyword(&mut self, keyword: &str) -> bool {
        self.skip_blanks();
        self.next_word() == keyword && self.eat(keyword)
    }

    pub fn list(&mut self) -> Parsed<Vec<Statement>> {
        let (mut statements, mut link) = (Vec::new(), Link::Next);
        loop {
            self.skip_separators();
            let rest = self.rest();
            if rest.is_empty() || rest.starts_with(')') || rest.starts_with(";;") || CLOSERS.contains(&self.next_word())
            {
                return Ok(statements);
            }
            let is_negated = self.keyword("!");
            let mut pipeline = vec![self.nested(Self::command)?];
            while !self.rest().starts_with("||") && self.eat("|") {
                self.skip_separators();
                pipeline.push(self.nested(Self::command)?);
            }
            statements.push(Statement { link, is_negated, pipeline });
            let links = [("&&", Link::And), ("||", Link::Or)];
            link = links.into_iter().find(|(text, _)| self.eat(text)).map_or(Link::Next, |(_, link)| link);
        }
    }

    fn list_until(&mut self, closer: &str) -> Parsed<Vec<Statement>> {
        let statements = self.list()?;
        self.expect(closer).map(|()| statements)
    }

    fn command(&mut self) -> Parsed<(Command, Vec<Redirect>)> {
        self.skip_blanks();
        let (start, compound) = (self.at, self.compound()?);
        let (mut words, mut redirects) = (Vec::new(), Vec::new());
        loop {
            self.skip_blanks();
            if self.redirect(&mut redirects)? {
                continue;
            }
            if compound.is_some() || self.next_word().is_empty() && !self.rest().starts_with("<(") {
                break;
            }
            words.push(self.word(SEPARATORS)?);
        }
        if self.at == start { Err(start) } else { Ok((compound.unwrap_or(Command::Simple(words)), redirects)) }
    }

    fn compound(&mut self) -> Parsed<Option<Command>> {
        let is_function = self.rest()[self.next_word().len()..].trim_start_matches(' ').starts_with("()")
            && !self.next_word().contains(['=', '$', '"', '\'']);
        Ok(Some(if self.keyword("if") {
            self.branches()?
        } else if self.keyword("case") {
            self.cases()?
        } else if self.keyword("for") {
            self.for_loop()?
        } else if self.keyword("while") || self.keyword("until") {
            let mut body = self.list_until("do")?;
            body.extend(self.list_until("done")?);
            Command::Loop(Vec::new(), body)
        } else if self.keyword("{") {
            Command::Group(self.list_until("}")?)
        } else if self.rest().starts_with("((") {
            Command::Loop(self.counters()?, Vec::new())
        } else if self.eat("(") {
            Command::Group(self.list_until(")")?)
        } else if self.next_word() == "[[" {
            let mut words: Vec<Word> = Vec::new();
            while words.last().is_none_or(|last| &*last.raw != "]]") {
                self.skip_lines();
                words.push(self.word(if self.next_word() == "]]" { SEPARATORS } else { " \t\n" })?);
            }
            Command::Simple(words)
        } else if self.keyword("function") || is_function {
            self.skip_blanks();
            let name = self.word(SEPARATORS)?.raw.to_string();
            self.skip_blanks();
            self.eat("()");
            self.skip_lines();
            let pipeline = vec![self.nested(Self::command)?];
            Command::Function(name, [Statement { link: Link::Next, is_negated: false, pipeline }].into())
        } else {
            return Ok(None);
        }))
    }

    fn branches(&mut self) -> Parsed<Command> {
        let mut branches = vec![(self.list_until("then")?, self.list()?)];
        while self.keyword("elif") {
            branches.push((self.list_until("then")?, self.list()?));
        }
        if self.keyword("else") {
            branches.push((Vec::new(), self.list()?));
        }
        self.expect("fi").map(|()| Command::If(branches))
    }

    fn cases(&mut self) -> Parsed<Command> {
        self.skip_blanks();
        let (subject, mut cases) = (self.word(SEPARATORS)?, Vec::new());
        self.skip_lines();
        self.expect("in")?;
        self.skip_lines();
        while !self.keyword("esac") {
            let mut patterns = Vec::new();
            self.eat("(");
            while patterns.is_empty() || self.eat("|") {
                self.skip_blanks();
                patterns.push(self.word(SEPARATORS)?);
                self.skip_blanks();
            }
            self.expect(")")?;
            cases.push((patterns, self.list()?));
            self.eat(";;");
            self.skip_lines();
        }
        Ok(Command::Case(subject, cases))
    }

    fn for_loop(&mut self) -> Parsed<Command> {
        self.skip_blanks();
        let is_counting = self.rest().starts_with("((");
        let names = if is_counting { self.counters()? } else { vec![self.word(SEPARATORS)?.raw.to_string()] };
        let words = if self.keyword("in") { Some(self.words()?) } else { None };
        self.skip_separators();
        self.expect("do")?;
        let body = self.list_until("done")?;
        Ok(match words {
            Some(words) => Command::For(names.concat(), words, body),
            None => Command::Loop(names, body),
        })
    }

    /// The words up to the end of the command.
    pub fn words(&mut self) -> Parsed<Vec<Word>> {
        let mut words = Vec::new();
        self.skip_blanks();
        while !self.next_word().is_empty() {
            words.push(self.word(SEPARATORS)?);
            self.skip_blanks();
        }
        Ok(words)
    }

    /// Skips `((...))`, and returns the variables that it assigns.
    fn counters(&mut self) -> Parsed<Vec<String>> {
        let (expression, _) = self.rest().split_once("))").ok_or(self.at)?;
        self.at += expression.len() + 2;
        let changes =
            |clause: &&str| ["=", "++", "--"].iter().any(|it| clause.contains(it)) && !clause.contains(['<', '>']);
        let first_name = |clause: &str| {
            clause
                .split(|it: char| !it.is_ascii_alphanumeric() && it != '_')
                .find(|it| !it.is_empty())
                .map(str::to_owned)
        };
        Ok(expression.split([';', ',']).filter(changes).filter_map(first_name).collect())
    }
}
