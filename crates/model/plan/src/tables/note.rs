//! The table `[[note]]`.

use std::collections::BTreeMap;

use crate::Trigger;
use crate::keys::declare_keys;

/// A comment from the scenario's author, shown when its trigger fires.
#[derive(Clone, Debug, PartialEq)]
pub struct Note {
    /// The time or condition at which the note is shown.
    pub trigger: Trigger,
    /// The text by language code; always includes `en`.
    pub text: BTreeMap<String, String>,
}

declare_keys! {
    /// The keys of the table, besides those of a trigger.
    pub mod keys {
        /// The text by language code; `en` is required.
        TEXT("text", example = r#"{ en = "Only the leader is left in sync." }"#): BTreeMap<String, String>;
    }
}
