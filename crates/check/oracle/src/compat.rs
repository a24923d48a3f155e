//! Deprecated names of renamed items, kept so that existing programs compile.

use crate::{ClientSpec, Judge, LivenessExemption, TopicSpec};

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
}
