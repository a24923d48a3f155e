//! The kinds of line in a story, and their wording in the terminal and in the digest.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{PartitionChange, PartitionSet, StoryLine};

/// The content of one line of the story. `Display` writes [`Statement::text`] and then [`Statement::detail`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Statement {
    /// The heading of the time before the first fault.
    BeforeFaults,
    /// The heading of a fault's start.
    FaultBegan(FaultHeading),
    /// The heading of a fault's end.
    FaultHealed {
        /// As [`FaultHeading::number`].
        number: usize,
    },
    /// The heading of settle.
    Settle {
        /// The nodes that are healed, if they are only a live core.
        core: Option<Vec<String>>,
    },
    /// The heading of the violations that were found after settle.
    FinalChecks,
    /// A change that no renderer needs to tell from others.
    Change(String),
    /// A change of a queue, a topic, a group or a client, whose name is set apart.
    ChangeOf {
        /// The name.
        subject: String,
        /// The change.
        text: String,
    },
    /// A sentence that begins with the name of a program's node or of a partition.
    Sentence {
        /// The name.
        subject: String,
        /// The rest of the sentence.
        predicate: String,
    },
    /// The same change of one or more partitions.
    Partitions {
        /// The partitions.
        partitions: PartitionSet,
        /// The change.
        change: PartitionChange,
        /// A suffix with the number of changes, if the line stands for many.
        repeats: String,
    },
    /// A queue or the metadata store got another leader, or lost it.
    QueueLeader {
        /// The name of the queue, or `metadata store`.
        subject: String,
        /// The earlier leader.
        old: Option<String>,
        /// The later leader.
        new: Option<String>,
        /// A suffix with the number of changes, if the line stands for many.
        repeats: String,
    },
    /// Many changes, counted. The terminal's `--verbose` and a click in the app show them.
    Summary {
        /// For example `167 leaders move; 16 partitions fall below min ISR`.
        text: String,
        /// The changes, in time order.
        details: Vec<StoryLine>,
    },
    /// A warning about a program.
    ProgramWarning {
        /// The program's node.
        node: String,
        /// The kind of warning, as in `ProgramWarned`.
        problem: String,
        /// The rest of the sentence after the node's name.
        predicate: String,
    },
    /// A failure of a program that is no violation. The verdict has its message.
    ProgramFailure {
        /// The kind of failure, as in `ProgramFailed`.
        problem: String,
    },
    /// A note of the scenario.
    Note {
        /// The note's index in the plan.
        index: u32,
        /// The note on one line.
        text: String,
    },
    /// A failed check.
    Violation {
        /// The oracle's slug.
        oracle: String,
        /// The violation in one sentence.
        summary: String,
    },
    /// Stands for the violations that a screen leaves out.
    UnlistedViolations {
        /// Their number.
        count: usize,
    },
}

/// The start of a fault.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct FaultHeading {
    /// The faults are counted from 1, in the order in which they first began.
    pub number: usize,
    /// The kind of fault and its target, such as `crash broker-1`.
    pub action: String,
    /// A suffix with the target's roles, such as ` (leads email/0)`. Empty if it has none.
    pub roles: String,
    /// A suffix with the step of a program at which the fault began. Empty for a fault with another trigger.
    pub step: String,
    /// The same without the last write of a commit.
    #[serde(default)]
    pub short_step: String,
    /// A suffix with the roles that depend on the schedule, which the digest leaves out.
    pub elected_roles: String,
}

impl FaultHeading {
    /// The fault without its number and its remarks, for a line that refers to it.
    pub fn label(&self) -> String {
        if !self.roles.is_empty() {
            return self.action.clone();
        }
        format!("{}{}", self.action, self.short_step)
    }
}

impl Statement {
    /// The part of the line that both the story and the digest show.
    pub fn text(&self) -> String {
        match self {
            Statement::BeforeFaults => "before any fault".to_owned(),
            Statement::FaultBegan(FaultHeading { number, action, roles, step, .. }) => {
                format!("#{number} {action}{roles}{step}")
            }
            Statement::FaultHealed { number } => format!("#{number} healed"),
            Statement::Settle { core: None } => "settle: everything healed and restarted".to_owned(),
            Statement::Settle { core: Some(nodes) } => {
                format!("settle: only {} healed, other faults stay", nodes.join(", "))
            }
            Statement::FinalChecks => "checks at the end".to_owned(),
            Statement::Change(text) | Statement::Summary { text, .. } => text.clone(),
            Statement::ChangeOf { subject, text } => format!("{subject}  {text}"),
            Statement::Sentence { subject, predicate } => format!("{subject} {predicate}"),
            Statement::Partitions { partitions, change, repeats } => format!("{}  {change}{repeats}", partitions.label),
            Statement::QueueLeader { subject, old, new, repeats } => {
                let old = old.as_deref().unwrap_or("none");
                let new = new.as_deref().unwrap_or("none");
                format!("{subject}  leader {old} -> {new}{repeats}")
            }
            Statement::ProgramWarning { node, predicate, .. } => format!("{node} {predicate}"),
            Statement::ProgramFailure { problem } => format!("FAILURE of a program: {problem}"),
            Statement::Note { text, .. } => format!("note: {text}"),
            Statement::Violation { oracle, .. } => format!("VIOLATION {oracle}"),
            Statement::UnlistedViolations { count } => format!("... and {count} more of these violations"),
        }
    }

    /// The suffix that depends on the schedule, and that only the story shows.
    pub fn detail(&self) -> String {
        match self {
            Statement::FaultBegan(fault) => fault.elected_roles.clone(),
            Statement::Violation { summary, .. } => format!(": {summary}"),
            _ => String::new(),
        }
    }

    /// The lines that a summary stands for. Empty for any other statement.
    pub fn details(&self) -> &[StoryLine] {
        match self {
            Statement::Summary { details, .. } => details,
            _ => &[],
        }
    }

    /// The statement itself, and those that it stands for.
    pub fn with_details(&self) -> impl Iterator<Item = &Statement> {
        std::iter::once(self).chain(self.details().iter().map(|line| &line.statement))
    }

    pub(crate) fn change_of(subject: impl fmt::Display, text: impl Into<String>) -> Statement {
        Statement::ChangeOf { subject: subject.to_string(), text: text.into() }
    }

    /// Adds a suffix about its repetitions to a change. Other statements are never repeated.
    pub(crate) fn add_repeats(&mut self, suffix: &str) {
        match self {
            Statement::Change(end)
            | Statement::Summary { text: end, .. }
            | Statement::ChangeOf { text: end, .. }
            | Statement::Sentence { predicate: end, .. }
            | Statement::Partitions { repeats: end, .. }
            | Statement::QueueLeader { repeats: end, .. } => end.push_str(suffix),
            _ => {}
        }
    }
}

impl fmt::Display for Statement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.text(), self.detail())
    }
}
