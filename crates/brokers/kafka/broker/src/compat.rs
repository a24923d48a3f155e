//! Deprecated names of renamed items, kept so that existing programs compile.

use std::collections::BTreeMap;

use crate::config::{CONTROLLER_ID_BASE, Settings, TopicSettings};

/// Deprecated name of [`CONTROLLER_ID_BASE`].
#[deprecated(since = "0.3.0", note = "renamed to `CONTROLLER_ID_BASE`")]
pub const BEFORE_CONTROLLERS: i32 = CONTROLLER_ID_BASE;

impl Settings {
    /// Deprecated name of [`Settings::with_overrides`].
    #[deprecated(since = "0.3.0", note = "renamed to `with_overrides`")]
    #[must_use]
    pub fn under(&self, changed: &BTreeMap<String, String>) -> Settings {
        self.with_overrides(changed)
    }

    /// Deprecated name of [`Settings::uses_alter_partition`].
    #[deprecated(since = "0.3.0", note = "renamed to `uses_alter_partition`")]
    pub fn asks_controller_for_isr(&self) -> bool {
        self.uses_alter_partition()
    }
}

impl TopicSettings {
    /// Deprecated name of [`TopicSettings::uses_log_append_time`].
    #[deprecated(since = "0.3.0", note = "renamed to `uses_log_append_time`")]
    pub fn stamps_at_append(&self) -> bool {
        self.uses_log_append_time()
    }
}
