//! Follows the commands of a container as far as the files decide them. Nothing is run.
//!
//! A value that a command may or may not change, depending on a condition that is not known, becomes unknown.

mod budget;
mod calls;
mod conditions;
mod expansion;
mod files;
mod outline;
mod parser;
mod sed;
mod syntax;
pub(crate) mod text;
mod tools;
mod words;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

pub(crate) use self::budget::Budget;
use self::conditions::Status;
pub(crate) use self::files::Files;
pub(crate) use self::outline::written_commands;
use self::parser::Parser;
use self::syntax::{Command, Link, Redirect, Statement};
use crate::shell::text::{Position, Text, UNKNOWN};
use crate::{Location, Message, Sourced};

/// The maximum nesting of scripts, functions and blocks.
const MAX_DEPTH: usize = 40;
/// The share of the [`Budget`] that a command costs beyond its text.
const COMMAND_COST: usize = 50;

pub(crate) type Variables = BTreeMap<String, Sourced<String>>;

/// A word of a command, after expansion.
#[derive(Clone)]
pub(crate) struct Argument {
    pub text: Text,
    /// The word as it is written.
    pub raw: Rc<str>,
}

impl Argument {
    pub fn as_str(&self) -> &str {
        self.text.as_str()
    }

    pub fn position(&self) -> Position {
        self.text.position(0)
    }

    /// The name of the program, without its folder and `.sh`.
    pub fn program(&self) -> &str {
        self.as_str().rsplit('/').next().unwrap_or_default().trim_end_matches(".sh")
    }
}

/// A call of a program that is not followed.
pub(crate) struct Call {
    /// The program and its arguments.
    pub arguments: Vec<Argument>,
    /// The exported variables.
    pub variables: Rc<Variables>,
    pub is_certain: bool,
}

#[derive(Default)]
struct Outcome {
    status: Status,
    output: Text,
}

impl Outcome {
    fn of(status: Status) -> Outcome {
        Outcome { status, output: Text::default() }
    }
}

pub(crate) struct Shell<'a> {
    pub files: &'a mut dyn Files,
    pub calls: Vec<Call>,
    /// Every command that runs a program or a script file, whether or not it is followed.
    pub history: Vec<Vec<Argument>>,
    /// Whether `sh -c` is followed among the arguments of any program, as in `timeout 60 sh -c SCRIPT`.
    pub follows_any_wrapper: bool,
    /// The variables that the commands read.
    pub used_variables: BTreeSet<String>,
    /// The scripts that run and cannot be read.
    pub unread: Vec<Message>,
    budget: &'a Budget,
    /// The line of the container.
    location: Location,
    exported: Rc<Variables>,
    locals: Rc<Variables>,
    exports_all: bool,
    functions: BTreeMap<String, Rc<[Statement]>>,
    parameters: Vec<Argument>,
    is_certain: bool,
    /// Whether `exit` or `return` has ended the current script or function.
    has_returned: bool,
    depth: usize,
}

impl<'a> Shell<'a> {
    pub fn new(files: &'a mut dyn Files, exported: Rc<Variables>, location: Location, budget: &'a Budget) -> Shell<'a> {
        Shell {
            files,
            calls: Vec::new(),
            history: Vec::new(),
            follows_any_wrapper: false,
            used_variables: BTreeSet::new(),
            unread: Vec::new(),
            budget,
            location,
            exported,
            locals: Rc::default(),
            exports_all: false,
            functions: BTreeMap::new(),
            parameters: Vec::new(),
            is_certain: true,
            has_returned: false,
            depth: 0,
        }
    }

    /// Follows the command of a container.
    pub fn run(&mut self, arguments: &[Argument]) -> Result<(), Message> {
        self.call(arguments, &Text::default()).map(drop)
    }

    fn value(&self, name: &str) -> Option<&str> {
        self.exported.get(name).or(self.locals.get(name)).map(|variable| variable.value.as_str())
    }

    fn location_of(&self, position: &Position) -> Location {
        position.origin.location().unwrap_or(&self.location).clone()
    }

    fn run_script(&mut self, script: &Text) -> Result<Outcome, Message> {
        self.budget.spend(script.as_str().len())?;
        self.unread.extend(script.gaps.iter().cloned());
        match Parser::new(script).script() {
            Ok(statements) => self.list(&statements, &Text::default()),
            Err(offset) => {
                let location = self.location_of(&script.position(offset));
                self.unread.push(Message::new(location, "the shell syntax in this line is not understood"));
                Ok(Outcome::of(Status::Unknown))
            }
        }
    }

    /// Runs commands whose variables do not outlive them.
    fn subshell<T>(&mut self, run: impl FnOnce(&mut Self) -> Result<T, Message>) -> Result<T, Message> {
        self.budget.spend(self.exported.len() + self.locals.len())?;
        let saved = (self.exported.clone(), self.locals.clone(), self.exports_all, self.has_returned);
        let result = run(self);
        (self.exported, self.locals, self.exports_all, self.has_returned) = saved;
        result
    }

    /// Runs commands if a condition holds or is not known.
    fn when(
        &mut self,
        holds: Option<bool>,
        run: impl FnOnce(&mut Self) -> Result<Outcome, Message>,
    ) -> Result<Outcome, Message> {
        if holds == Some(false) {
            return Ok(Outcome::default());
        }
        let was_certain = self.is_certain;
        self.is_certain &= holds.is_some();
        let outcome = run(self)?;
        self.is_certain = was_certain;
        Ok(if holds.is_some() { outcome } else { Outcome { output: doubted(&outcome.output), ..outcome } })
    }

    fn list(&mut self, statements: &[Statement], input: &Text) -> Result<Outcome, Message> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            let text = format!("its scripts nest deeper than the limit of {MAX_DEPTH} levels");
            return Err(Message::new(self.location.clone(), text));
        }
        let mut result = Outcome::of(Status::Success);
        for statement in statements {
            let runs = match (statement.link, result.status) {
                _ if self.has_returned => break,
                (Link::Next, _) | (Link::And, Status::Presumed) => Some(true),
                (Link::And, status) => status.holds(),
                (Link::Or, status) => status.holds().map(|holds| !holds),
            };
            let outcome = self.when(runs, |shell| shell.pipeline(statement, input))?;
            self.budget.spend(outcome.output.as_str().len())?;
            result.output.append(&outcome.output);
            result.status = result.status.then(statement.link, outcome.status);
        }
        self.depth -= 1;
        Ok(result)
    }

    fn pipeline(&mut self, statement: &Statement, input: &Text) -> Result<Outcome, Message> {
        let mut last: Option<Outcome> = None;
        for (command, redirects) in &statement.pipeline {
            self.budget.spend(COMMAND_COST)?;
            let mut piped = last.map(|it| it.output);
            for redirect in redirects {
                match redirect {
                    Redirect::Inline(word) => piped = Some(self.expand(word)?),
                    Redirect::Read(word) => piped = Some(self.expand(word).and_then(|path| self.read(&path))?),
                    Redirect::Write(_) | Redirect::Append(_) => {}
                }
            }
            let mut outcome = self.command(command, piped.as_ref().unwrap_or(input))?;
            for redirect in redirects {
                if let Redirect::Write(word) | Redirect::Append(word) = redirect {
                    let path = self.expand(word)?;
                    self.write(&path, std::mem::take(&mut outcome.output), matches!(redirect, Redirect::Append(_)))?;
                }
            }
            last = Some(outcome);
        }
        let Outcome { status, output } = last.unwrap_or_default();
        Ok(Outcome { status: if statement.is_negated { status.holds().map(|it| !it).into() } else { status }, output })
    }

    fn command(&mut self, command: &Command, input: &Text) -> Result<Outcome, Message> {
        match command {
            Command::Simple(words) => self.arguments(words).and_then(|arguments| self.call(&arguments, input)),
            Command::Group(body) => self.list(body, input),
            Command::If(branches) => {
                self.first_branch(branches, input, |shell, condition| Ok(shell.list(condition, input)?.status.holds()))
            }
            Command::Case(subject, cases) => {
                let subject = self.expand(subject)?;
                self.first_branch(cases, input, |shell, patterns| shell.matches_any(subject.as_str(), patterns))
            }
            Command::For(name, words, body) => {
                let mut result = Outcome::default();
                for item in self.arguments(words)? {
                    let is_known = !item.as_str().contains([UNKNOWN, '*', '{']);
                    self.set(name, if is_known { item.as_str().to_owned() } else { UNKNOWN.to_string() });
                    result.output.append(&self.when(is_known.then_some(true), |shell| shell.list(body, input))?.output);
                }
                Ok(result)
            }
            Command::Loop(counters, body) => {
                counters.iter().for_each(|name| self.set(name, UNKNOWN.to_string()));
                let output = self.when(None, |shell| shell.list(body, input))?.output;
                Ok(Outcome { status: if body.is_empty() { Status::Unknown } else { Status::Presumed }, output })
            }
            Command::Function(name, body) => {
                self.functions.insert(name.clone(), body.clone());
                Ok(Outcome::of(Status::Success))
            }
        }
    }
}

/// The text of a command that may not run: the value of each `name=value` becomes unknown.
fn doubted(text: &Text) -> Text {
    let mut result = Text::default();
    for (line, position) in text.lines() {
        let name = line.split_inclusive('=').next().filter(|it| it.ends_with('=') || it.trim().is_empty());
        let value = if line.trim().is_empty() { String::new() } else { format!("{UNKNOWN}\n") };
        result.push(&format!("{}{value}", name.unwrap_or_default()), &position);
    }
    result.gaps.clone_from(&text.gaps);
    result
}
