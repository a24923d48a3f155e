//! Evaluates the conditions of a script.

use super::expansion::matches;
use super::syntax::{Link, Statement, Word};
use super::{Argument, Outcome, Shell};
use crate::Message;
use crate::shell::text::{Text, UNKNOWN};

/// The result of a command.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Status {
    Success,
    Failure,
    /// The result of a command that is no test. The command after `&&` is taken to run.
    #[default]
    Presumed,
    Unknown,
}

impl From<Option<bool>> for Status {
    fn from(holds: Option<bool>) -> Status {
        holds.map_or(Status::Unknown, |holds| if holds { Status::Success } else { Status::Failure })
    }
}

impl Status {
    pub fn holds(self) -> Option<bool> {
        matches!(self, Status::Success | Status::Failure).then_some(self == Status::Success)
    }

    /// The result of this command and the next one together.
    pub fn then(self, link: Link, next: Status) -> Status {
        match (self, link, next) {
            (Status::Failure, Link::And, _) | (Status::Success, Link::Or, _) => self,
            (Status::Presumed, Link::Or, _) | (Status::Presumed, Link::And, Status::Success) => self,
            (Status::Unknown, Link::And, Status::Success | Status::Presumed) => self,
            (Status::Unknown, Link::Or, Status::Failure) => self,
            _ => next,
        }
    }
}

impl Shell<'_> {
    /// Runs the first branch whose condition holds, and those before it whose condition is not known.
    pub(super) fn first_branch<T>(
        &mut self,
        branches: &[(Vec<T>, Vec<Statement>)],
        input: &Text,
        mut evaluate: impl FnMut(&mut Self, &[T]) -> Result<Option<bool>, Message>,
    ) -> Result<Outcome, Message> {
        let (mut result, mut is_reached) = (Outcome::default(), true);
        for (condition, body) in branches {
            let holds = evaluate(self, condition)?;
            let runs = holds.filter(|holds| is_reached || !holds);
            result.output.append(&self.when(runs, |shell| shell.list(body, input))?.output);
            is_reached &= holds.is_some();
            if holds == Some(true) {
                break;
            }
        }
        Ok(result)
    }

    pub(super) fn matches_any(&mut self, value: &str, patterns: &[Word]) -> Result<Option<bool>, Message> {
        self.budget.spend(patterns.len() * (value.len() + super::COMMAND_COST))?;
        Ok(any(self.arguments(patterns)?.iter().map(|pattern| matches(value, pattern.as_str()))))
    }

    /// Evaluates the arguments of `test`, `[` or `[[`.
    pub(super) fn test(&self, arguments: &[Argument]) -> Status {
        let words: Vec<&str> = arguments.iter().map(Argument::as_str).filter(|it| !matches!(*it, "]" | "]]")).collect();
        if words.iter().any(|word| word.starts_with('(')) {
            return Status::Unknown;
        }
        let all = |words: &[&str]| {
            let failures = words.split(|it| matches!(*it, "&&" | "-a")).map(|it| self.comparison(it).map(|it| !it));
            any(failures).map(|fails| !fails)
        };
        any(words.split(|it| matches!(*it, "||" | "-o")).map(all)).into()
    }

    fn comparison(&self, words: &[&str]) -> Option<bool> {
        let (is_negated, words) = words.strip_prefix(&["!"]).map_or((false, words), |rest| (true, rest));
        let holds = match *words {
            ["-f" | "-e" | "-r" | "-s", path] => self.files.exists(path)?,
            _ if words.iter().any(|word| word.contains(UNKNOWN)) => return None,
            ["-z", value] => value.is_empty(),
            ["-n", value] => !value.is_empty(),
            [value, "=" | "==", pattern] => matches(value, pattern)?,
            [value, "!=", pattern] => !matches(value, pattern)?,
            [left, operator, right] => {
                let order = left.parse::<i64>().ok()?.cmp(&right.parse().ok()?);
                match operator {
                    "-eq" => order.is_eq(),
                    "-ne" => order.is_ne(),
                    "-lt" => order.is_lt(),
                    "-le" => order.is_le(),
                    "-gt" => order.is_gt(),
                    "-ge" => order.is_ge(),
                    _ => return None,
                }
            }
            _ => return None,
        };
        Some(holds != is_negated)
    }
}

/// Whether one of several conditions holds; `None` if that is not known.
fn any(conditions: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    let results: Vec<Option<bool>> = conditions.collect();
    let holds = results.contains(&Some(true));
    (holds || !results.contains(&None)).then_some(holds)
}
