//! Deprecated names of renamed items, kept so that existing programs compile.

use crate::{FaultForm, Key, TableForm};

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
