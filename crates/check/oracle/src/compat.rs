//! Deprecated names of renamed items, kept so that existing programs compile.

use crate::{ClientSpec, Finding, Judge, LivenessExemption, TopicSpec};

/// Deprecated name of [`TopicSpec`].
#[deprecated(since = "0.3.0", note = "renamed to `TopicSpec`")]
pub type TopicFacts = TopicSpec;

/// Deprecated name of [`ClientSpec`].
#[deprecated(since = "0.3.0", note = "renamed to `ClientSpec`")]
pub type ClientFacts = ClientSpec;

/// Deprecated name of [`LivenessExemption`].
#[deprecated(since = "0.3.0", note = "renamed to `LivenessExemption`")]
pub type Excuse = LivenessExemption;

impl Judge {
    /// Deprecated name of [`Judge::exemptions`].
    #[deprecated(since = "0.3.0", note = "renamed to `exemptions`")]
    pub fn excuses(&self) -> impl Iterator<Item = &LivenessExemption> {
        self.exemptions()
    }

    /// The client, group, broker or retry topic that a finding of these oracles is about, if it is unchanged and has one.
    #[doc(hidden)]
    pub fn subject_of(&self, finding: &Finding) -> Option<trace::Name> {
        let (_, participant) = self.participants.iter().rfind(|(reported, _)| reported == finding)?;
        Some(*participant)
    }
}

impl Finding {
    /// Whether the finding concerns this topic or queue. A queue has no partition, so its oracles begin the summary with its name.
    #[deprecated(since = "0.5.0", note = "this depends on the wording of the summary; use `partition` or the evidence")]
    pub fn is_about(&self, place: &str) -> bool {
        match self.partition {
            Some(partition) => partition.topic.as_str() == place,
            None => self.summary.starts_with(&format!("{place}: ")),
        }
    }
}
