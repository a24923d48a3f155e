//! Defines the errors of one value or input, before they get a location.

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
    pub fn map_message(mut self, change: impl FnOnce(String) -> String) -> InputError {
        self.problem.message = change(self.problem.message);
        self
    }

    /// The reason and the help, as a part of a sentence.
    pub fn in_one_line(&self) -> String {
        let Problem { message, help } = &self.problem;
        help.as_ref().map_or_else(|| message.clone(), |help| format!("{message}; {help}"))
    }

    /// The reason, and a line with the help.
    pub fn without_subject(&self) -> String {
        let help = self.problem.help.as_ref().map(|help| format!("\nhelp: {help}")).unwrap_or_default();
        format!("{}{help}", self.problem.message)
    }

    /// The whole error. `noun` is `service` or `server`.
    pub fn describe(&self, noun: &str) -> String {
        self.service.as_ref().map(|name| format!("{noun} `{name}`: ")).unwrap_or_default() + &self.without_subject()
    }
}

impl From<String> for InputError {
    /// Reads an error of a crate whose errors are texts, which may end in a line with the help.
    fn from(text: String) -> InputError {
        match text.split_once("\nhelp: ") {
            Some((message, help)) => InputError::new(message.to_owned(), help),
            None => InputError { service: None, problem: Problem::new(text) },
        }
    }
}
