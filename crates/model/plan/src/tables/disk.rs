//! The table `[disk]`.

use crate::keys::declare_keys;
use crate::{Duration, Latency};

declare_keys! {
    /// The properties of all disks, unless a fault overrides them.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Disk {}

    /// The keys of the table.
    pub mod keys {
        /// The latency of a sync. The example shows the defaults.
        SYNC("sync", example = r#"{ p50 = "2ms", p99 = "20ms" }"#):
            Latency = Latency { p50: Duration::from_millis(2), p99: Duration::from_millis(20) }, always => sync;
    }
}
