//! Defines the errors of one value or input, before they get a location.

use std::fmt;

/// An error or warning without a location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The description, as a sentence without a full stop.
    pub message: String,
    /// A suggested fix.
    pub help: Option<String>,
}

impl Problem {
    /// Creates a problem without a suggested fix.
    pub fn new(message: impl Into<String>) -> Self {
        Problem { message: message.into(), help: None }
    }

    /// Creates a problem with a suggested fix.
    pub fn with_help(message: impl Into<String>, help: impl Into<String>) -> Self {
        Problem { message: message.into(), help: Some(help.into()) }
    }

    /// Replaces the description, and keeps the help.
    pub fn map_message(self, change: impl FnOnce(String) -> String) -> Problem {
        Problem { message: change(self.message), ..self }
    }
}

/// Writes the description, and a line with the help.
impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        self.help.iter().try_for_each(|help| write!(f, "\nhelp: {help}"))
    }
}

impl std::error::Error for Problem {}

impl From<String> for Problem {
    fn from(message: String) -> Problem {
        Problem::new(message)
    }
}

impl From<&str> for Problem {
    fn from(message: &str) -> Problem {
        Problem::new(message)
    }
}

/// The reason why a plan cannot be run, which shows only when the run has begun.
#[derive(Clone, Debug)]
pub struct InputError {
    /// The service or the server that is concerned, unless the message names its subject.
    pub service: Option<String>,
    /// The reason and its remedy.
    pub problem: Problem,
}

impl InputError {
    /// An error whose message names its subject.
    pub fn new(message: String, help: &str) -> InputError {
        InputError { service: None, problem: Problem::with_help(message, help) }
    }

    /// Replaces the reason, and keeps the help.
    pub fn map_message(self, change: impl FnOnce(String) -> String) -> InputError {
        InputError { problem: self.problem.map_message(change), ..self }
    }

    /// The reason and the help, as a part of a sentence.
    pub fn in_one_line(&self) -> String {
        let Problem { message, help } = &self.problem;
        help.as_ref().map_or_else(|| message.clone(), |help| format!("{message}; {help}"))
    }

    /// The whole error. `noun` is `service` or `server`.
    pub fn describe(&self, noun: &str) -> String {
        self.service.as_ref().map(|name| format!("{noun} `{name}`: ")).unwrap_or_default() + &self.problem.to_string()
    }
}

impl From<Problem> for InputError {
    fn from(problem: Problem) -> InputError {
        InputError { service: None, problem }
    }
}

impl From<String> for InputError {
    fn from(message: String) -> InputError {
        Problem::new(message).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_output_that_looks_like_help_stays_in_the_message() {
        let output = "migrate ended with status 1:\nhelp: run `migrate --force`";
        assert_eq!(InputError::from(output.to_owned()).problem, Problem::new(output));
        assert_eq!(Problem::with_help("no port", "set `port`").to_string(), "no port\nhelp: set `port`");
    }
}
