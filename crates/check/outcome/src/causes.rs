//! Defines the cause of a flow's violation: the first difference of an input's steps, and the lines of code that make them.

use serde::{Deserialize, Serialize};
use trace::Mistake;

/// The reason why some inputs of one run have failed.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Cause {
    /// The service, the mistake and the step, as in `billing/acknowledging-first/fetch-from-orders`. Equal causes have equal names.
    pub name: String,
    /// The service that has failed. Empty if no step shows it.
    pub service: String,
    /// The step that is missing or repeated. Empty if there is none, as for an input that was never delivered.
    pub step: String,
    /// The known mistake that the steps prove.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mistake: Option<Mistake>,
    /// The known bug of a client library whose symptom the requests have. It never decides the name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub library_bug: Option<LibraryBug>,
    /// For a service that has stopped working, the error that it has printed and its last failed request, as sentences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub diagnosis: Option<String>,
    /// The error that a service has printed during the steps of the input, as a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub printed_error: Option<String>,
    /// The line of the user's project that has the setting behind the mistake, or at which its default applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setting: Option<SettingLine>,
    /// The name of another cause of which this one is only an effect, if a table has that one too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explained_by: Option<String>,
    /// The steps of the first such input.
    pub difference: Difference,
    /// The steps that matter, in the order in which the service makes them.
    pub marks: Vec<Mark>,
}

/// A known bug of a client library.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LibraryBug {
    /// For example `librdkafka-5586`.
    pub id: String,
    /// The library with the version that the program uses, such as `librdkafka 2.3.0`.
    pub library: String,
    /// The wrong behaviour, as the rest of a sentence that begins with the library.
    pub symptom: String,
    /// The change to a service that avoids the bug, as a sentence.
    pub workaround: String,
    /// The address of the public report, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report: Option<String>,
    /// The service that uses the library.
    #[serde(default)]
    pub service: String,
    /// The workaround as a change of the plan. `None` if it cannot be tried on an unmodified program.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<Workaround>,
    /// The result of the run with that change.
    #[serde(default)]
    pub status: BugStatus,
}

/// A key of a program that stands for a workaround in its code, with its value.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Workaround {
    /// A setting of librdkafka, as `NAME=VALUE`.
    Librdkafka(String),
    /// The name of a step.
    RestartAfterError(String),
}

/// The knowledge of whether a library's bug has caused a failure.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BugStatus {
    /// The same run lacks the harm with the workaround.
    Shown,
    /// The same run has the harm with the workaround too.
    RuledOut,
    /// The workaround was not tried, or its run has decided nothing.
    #[default]
    #[serde(other)]
    Possible,
}

/// The place of a client's setting in the user's files.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SettingLine {
    /// The line.
    pub line: SourceLine,
    /// Whether the line configures the client without the setting, so that the library's default applies.
    pub is_default: bool,
    /// Whether the line is the call that gives the client an offset to commit. The program then has the right setting already.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_call: bool,
}

/// The steps of an input that failed, aligned with those of one that succeeded.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Difference {
    /// The id of the input that failed.
    pub failed: String,
    /// The event that stored that input. Two flows may follow one input by different ids.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored_by: Option<trace::EventId>,
    /// The id of the input that succeeded, if any did.
    pub succeeded: Option<String>,
    /// In the order of time.
    pub rows: Vec<DifferenceRow>,
}

/// A step, a fault, or several steps that are folded.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct DifferenceRow {
    /// The relation of the two inputs.
    pub kind: DifferenceKind,
    /// For example `billing: Produce to invoices`, or `3 steps as usual`.
    pub label: String,
    /// For example `failed (status 503), 3 times`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub remark: String,
    /// The beginning of the statement or the body, for the step that is missing or repeated.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub request: String,
    /// The index of the step among the cause's marks, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<usize>,
}

/// The kind of a [`DifferenceRow`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DifferenceKind {
    /// The step that is missing or repeated.
    Decisive,
    /// A step that only the input that succeeded has.
    Absent,
    /// A step that only the input that failed has, or that has failed.
    Added,
    /// A fault, or the end of a process.
    Fault,
    /// A step that both inputs have.
    #[default]
    #[serde(other)]
    Equal,
}

impl DifferenceKind {
    /// Explains the [symbols](DifferenceKind::symbol).
    pub const LEGEND: &str = "= in both, ! the decisive step, - missing, + only in the failed input, ~ a fault";

    /// The character that begins the row.
    pub fn symbol(self) -> char {
        match self {
            DifferenceKind::Equal => '=',
            DifferenceKind::Decisive => '!',
            DifferenceKind::Absent => '-',
            DifferenceKind::Added => '+',
            DifferenceKind::Fault => '~',
        }
    }
}

impl Difference {
    /// Whether both concern the same input.
    pub fn has_input_of(&self, other: &Difference) -> bool {
        self.failed == other.failed || self.stored_by.is_some() && self.stored_by == other.stored_by
    }

    /// For example `the steps of o-7, beside those of o-6, which succeeded`.
    pub fn title(&self) -> String {
        match &self.succeeded {
            Some(other) => format!("the steps of {}, against those of {other}, which succeeded", self.failed),
            None => format!("the steps of {}; no input succeeded", self.failed),
        }
    }
}

/// A step whose line of code explains a failure.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Mark {
    /// The service that makes the step.
    pub service: String,
    /// The step's name. Empty for [`Action::Wait`].
    pub step: String,
    /// The kind of step.
    pub action: Action,
    /// The step's result for the input that failed, such as `took effect` or `killed here`.
    pub result: String,
    /// The position of the step among all steps of the run, and its time in nanoseconds. It may be that of the input that succeeded.
    pub position: (usize, u64),
    /// Whether the service makes other steps of this kind, so that a thread in a call such as `flush` may wait for one of those.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_similar_steps: bool,
    /// For [`Action::Wait`], the arrival of an input that succeeded. A thread that waits at the same place then is only idle.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub idle_at: Option<trace::EventId>,
    /// `None` until a further run has looked at the program.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<Code>,
}

/// The kind of call that makes a step.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Action {
    /// An acknowledgement, a rejection or an offset commit.
    Acknowledge,
    /// A message to a broker.
    Publish,
    /// A statement or a commit.
    Statement,
    /// A request to a stub or another program.
    Request,
    /// No step: the service waits at the end of the run.
    Wait,
    /// A response, or a printed fact.
    #[default]
    #[serde(other)]
    Other,
}

/// The user's code at a [`Mark`].
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Code {
    /// The user's own frames of each thread that matters, the innermost first.
    pub stacks: Vec<Vec<SourceLine>>,
    /// Whether the lines only resemble the step.
    pub is_guess: bool,
    /// The reason why there is no line, or only a guess.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
}

/// A line of the user's code.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SourceLine {
    /// Relative to the current folder if the file is below it. If the file is not found, the path that the runtime gives.
    pub file: String,
    /// From 1.
    pub line: u32,
    /// Empty if it is unknown.
    pub function: String,
    /// Without its indentation. Empty if the file is not found.
    pub text: String,
}

impl Mark {
    /// The result of a step that was made once too often.
    pub const REPEATED: &str = "repeated";

    /// The beginning of the result of a step that got an error.
    pub const FAILED: &str = "failed";

    /// The place at which a service waits at the end of the run.
    pub fn of_wait(service: &str) -> Mark {
        Mark { service: service.to_owned(), action: Action::Wait, result: "waits here".to_owned(), ..Mark::default() }
    }
}

impl Cause {
    /// Joins the parts of a name, each in lower case and with hyphens.
    pub fn name_of(parts: &[&str]) -> String {
        let slug = |part: &&str| {
            let words = part.split(|it: char| !it.is_alphanumeric()).filter(|word| !word.is_empty());
            words.collect::<Vec<_>>().join("-").to_lowercase()
        };
        parts.iter().map(slug).filter(|it| !it.is_empty()).collect::<Vec<_>>().join("/")
    }

    /// Whether the steps prove a known mistake.
    pub fn is_identified(&self) -> bool {
        self.mistake.is_some()
    }

    /// The library's bug, if it has this status.
    pub fn bug_that_is(&self, status: BugStatus) -> Option<&LibraryBug> {
        self.library_bug.as_ref().filter(|bug| bug.status == status)
    }
}
