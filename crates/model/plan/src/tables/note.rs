//! The table `[[note]]`.

use std::collections::BTreeMap;

use crate::keys::declare_keys;
use crate::{Duration, Trigger};

declare_keys! {
    /// A comment from the scenario's author, shown when its trigger fires.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Note {
        /// The time or condition at which the note is shown.
        pub trigger: Trigger = Trigger::At(Duration::ZERO),
    }

    /// The keys of the table, besides those of a trigger.
    pub mod keys {
        /// The text by language code; `en` is required.
        TEXT("text", example = r#"{ en = "Only the leader is left in sync." }"#):
            BTreeMap<String, String>, required => text;
    }
}
