//! The lines of the user's files, and the errors and remarks about them.

use std::fmt;
use std::sync::Arc;

use serde::Serialize;

/// A line of a file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
pub struct Location {
    /// The path, as the user gave it.
    pub file: Arc<str>,
    /// The line, from 1.
    pub line: usize,
}

impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.file, self.line)
    }
}

/// An error or a remark about a line. It quotes no value that could be a secret.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, thiserror::Error)]
#[error("{location}: {text}{}", help.as_ref().map(|help| format!("\nhelp: {help}")).unwrap_or_default())]
pub struct Message {
    /// The line concerned.
    pub location: Location,
    /// The statement, without a full stop.
    pub text: String,
    /// The action that the user can take.
    pub help: Option<String>,
    /// The setting of durability, replication or timeouts that a run ignores, if the remark is about one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ignored_setting: Option<Box<str>>,
    /// The subject of a line without effect. It ends the id of its finding, which users store, so it must not change.
    #[serde(skip)]
    pub subject: Option<Box<str>>,
}

impl Message {
    /// The argument of [`Message::ignoring`] for a configuration that is not read, and so may have any setting.
    pub(crate) const UNREAD_SETTINGS: &str = "an unread configuration";
    /// The subject of a volume that is not mounted where the data is written.
    pub(crate) const UNUSED_VOLUME: &str = "this-volume-does-not-keep-the";

    /// A message without help.
    pub fn new(location: Location, text: impl Into<String>) -> Message {
        Message { location, text: text.into(), help: None, ignored_setting: None, subject: None }
    }

    /// Sets [`Message::subject`] to a name, with hyphens for its spaces.
    pub(crate) fn about(self, name: impl ToString) -> Message {
        let subject = name.to_string().split_whitespace().collect::<Vec<_>>().join("-");
        Message { subject: Some(subject.into()), ..self }
    }

    /// Sets [`Message::subject`] to the first six words of these parts, in lower case and without digits.
    pub(crate) fn about_words(self, parts: &[&str]) -> Message {
        let words = parts.iter().flat_map(|part| part.split(|it: char| !it.is_alphabetic()));
        self.about(words.filter(|word| !word.is_empty()).take(6).collect::<Vec<_>>().join("-").to_lowercase())
    }

    /// Marks the remark as being about a setting without which no run passes.
    pub fn ignoring(self, setting: &str) -> Message {
        Message { ignored_setting: Some(setting.into()), ..self }
    }

    /// As [`Message::ignoring`], if the name shows that the setting affects durability, replication or timeouts.
    pub fn about_setting(self, name: &str) -> Message {
        if plan::settings::affects_guarantees(name) { self.ignoring(name) } else { self }
    }

    /// The remark's entry in `expect.ignored_settings`.
    pub fn ignored_entry(&self) -> Option<String> {
        Some(format!("{} ({})", self.ignored_setting.as_ref()?, self.location))
    }

    /// The message in the form of those about a scenario.
    pub fn to_diagnostic(&self) -> plan::Diagnostic {
        plan::Diagnostic::of_line(&self.location.file, self.location.line, &self.text, self.help.as_deref())
    }

    /// Adds the action that the user can take.
    pub fn help(self, help: impl Into<String>) -> Message {
        Message { help: Some(help.into()), ..self }
    }
}
