//! Deprecated names of renamed items, kept so that existing programs compile.

use crate::{Cluster, FaultForm, FaultKind, Key, MetadataNodes, Plan, Setting, TableForm, Takes, Topic};

/// Deprecated name of [`MetadataNodes`].
#[deprecated(since = "0.3.0", note = "renamed to `MetadataNodes`")]
pub type Keepers = MetadataNodes;

impl Cluster {
    /// Deprecated name of [`Self::metadata_nodes`].
    #[deprecated(since = "0.3.0", note = "renamed to `metadata_nodes`")]
    pub fn keepers(&self) -> MetadataNodes {
        self.metadata_nodes()
    }
}

impl FaultKind {
    /// Deprecated name of [`Self::describe_action`].
    #[deprecated(since = "0.3.0", note = "renamed to `describe_action`")]
    pub fn order(&self) -> Option<String> {
        self.describe_action()
    }
}

impl Plan {
    /// Deprecated name of [`Self::max_partitions`].
    #[deprecated(since = "0.3.0", note = "renamed to `max_partitions`")]
    pub fn most_partitions(&self, topic: &Topic) -> u32 {
        self.max_partitions(topic)
    }
}

impl Setting {
    /// Deprecated name of [`Self::max`].
    #[deprecated(since = "0.3.0", note = "renamed to `max`")]
    pub fn most(&self) -> i64 {
        self.max()
    }
}

impl Takes {
    /// Deprecated name of [`Self::description`].
    #[deprecated(since = "0.3.0", note = "renamed to `description`")]
    pub fn words(self) -> &'static str {
        self.description()
    }
}

impl FaultForm {
    /// Always true.
    #[deprecated(since = "0.3.0", note = "every kind of fault is implemented")]
    pub fn implemented(&self) -> bool {
        true
    }
}

impl Key {
    /// Always true.
    #[deprecated(since = "0.3.0", note = "every key is implemented")]
    pub fn implemented(&self) -> bool {
        true
    }
}

impl TableForm {
    /// Always true.
    #[deprecated(since = "0.3.0", note = "every table is implemented")]
    pub fn implemented(&self) -> bool {
        true
    }
}
