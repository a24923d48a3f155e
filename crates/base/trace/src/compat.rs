//! Deprecated names of renamed items, kept so that existing programs compile.

use crate::{EventKind, Name};

impl EventKind {
    /// Deprecated name of [`EventKind::is_client_event`].
    #[deprecated(since = "0.3.0", note = "renamed to `is_client_event`")]
    pub fn of_client(&self) -> bool {
        self.is_client_event()
    }

    /// Deprecated name of [`EventKind::is_coordinator_event`].
    #[deprecated(since = "0.3.0", note = "renamed to `is_coordinator_event`")]
    pub fn of_coordinator(&self) -> bool {
        self.is_coordinator_event()
    }
}

impl Name {
    /// Deprecated name of [`Name::OVERFLOW`].
    #[deprecated(since = "0.3.0", note = "renamed to `OVERFLOW`")]
    pub const BEYOND: &str = Name::OVERFLOW;

    /// Deprecated name of [`Name::bounded`].
    #[deprecated(since = "0.3.0", note = "renamed to `bounded`")]
    pub fn told(text: &str) -> Name {
        Name::bounded(text)
    }

    /// Deprecated name of [`Name::set_memory_limit`].
    #[deprecated(since = "0.3.0", note = "renamed to `set_memory_limit`")]
    pub fn bound_told(bytes: usize) {
        Name::set_memory_limit(bytes);
    }
}
