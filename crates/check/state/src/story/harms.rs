//! Defines the long waits of a run and the fates of its records as data, from which a result takes its harm and its cause.

use serde::{Deserialize, Serialize};

use super::Statement;

/// A time in which a client made no progress, or too little.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Wait {
    /// The beginning, in nanoseconds.
    pub at: u64,
    /// The length of the wait.
    pub seconds: u64,
    /// The service or the consumer group that waits.
    pub client: String,
    /// The client as the story names it, such as `group billing`.
    pub label: String,
    /// The topic or the queue.
    pub place: String,
    /// The topic's partitions that waited this long.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub partitions: Vec<i32>,
    /// Whether the client waits to write.
    pub is_write: bool,
    /// The rest of a sentence that begins with the label, such as `waits 21 s to write to orders/0`.
    pub effect: String,
    /// The obstacle that was observed for the longest time.
    pub cause: Option<String>,
    /// The limit or the option that defines the obstacle. Never a timeout.
    pub setting: Option<WaitSetting>,
}

/// A setting that a [`Wait`] names.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct WaitSetting {
    /// The broker's name for the setting, or the key of a scenario.
    pub name: String,
    /// `None` if the plan does not have the value, as for a program.
    pub value: Option<String>,
}

impl Wait {
    /// The end, in nanoseconds.
    pub fn end(&self) -> u64 {
        self.at + self.seconds * 1_000_000_000
    }

    /// The time in which both this wait and one of another run keep the same client from the same work, in nanoseconds.
    pub fn overlap(&self, other: &Wait) -> u64 {
        if (&self.client, &self.place, self.is_write) != (&other.client, &other.place, other.is_write) {
            return 0;
        }
        self.end().min(other.end()).saturating_sub(self.at.max(other.at))
    }

    /// The obstacle, followed by the setting in parentheses.
    fn describe_cause(&self) -> Option<String> {
        let cause = self.cause.as_ref()?;
        Some(match &self.setting {
            Some(WaitSetting { name, value: Some(value) }) => format!("{cause} ({name}={value})"),
            Some(WaitSetting { name, value: None }) => format!("{cause} ({name})"),
            None => cause.clone(),
        })
    }

    pub(crate) fn to_statement(&self) -> Statement {
        let cause = self.describe_cause().map(|cause| format!(": {cause}")).unwrap_or_default();
        Statement::change_of(&self.label, format!("{}{cause}", self.effect))
    }
}

/// The acknowledged records of one topic that a reader has missed or repeated for one reason.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FateSummary {
    /// The consumer group or the consumer.
    pub reader: String,
    /// The topic or the queue.
    pub place: String,
    /// The label of the fate, such as `skipped`.
    pub fate: String,
    /// Whether the reader never finished the records.
    pub is_missed: bool,
    /// The number of records with this fate and this cause.
    pub count: u64,
    /// The number of all acknowledged records of the topic.
    pub total: u64,
    /// The explanation, with the responsible setting.
    pub cause: Option<String>,
}

/// The settings that a wait on this kind of broker can name. A test changes each of them.
pub fn wait_settings(system: plan::System) -> &'static [&'static str] {
    crate::dialect::Dialect::of(system).wait_settings
}
