//! Deprecated names of renamed items, kept so that existing programs compile.

use crate::batch::Compression;
use crate::kafka::versions::{ADD_PARTITIONS_MIN_BROKER_VERSION, Range};

/// Deprecated name of [`ADD_PARTITIONS_MIN_BROKER_VERSION`].
#[deprecated(since = "0.3.0", note = "renamed to `ADD_PARTITIONS_MIN_BROKER_VERSION`")]
pub const ADD_PARTITIONS_OF_LEADERS: i16 = ADD_PARTITIONS_MIN_BROKER_VERSION;

impl Compression {
    /// Deprecated name of [`Compression::from_name`].
    #[deprecated(since = "0.3.0", note = "renamed to `from_name`")]
    pub fn named(name: &str) -> Option<Self> {
        Self::from_name(name)
    }
}

impl Range {
    /// Deprecated name of [`Range::default_version`].
    #[deprecated(since = "0.3.0", note = "renamed to `default_version`")]
    pub const fn spoken(&self) -> i16 {
        self.default_version()
    }
}
