//! The tables `[[variant]]` and `[control]`, which change other keys.

use crate::keys::{Custom, declare_keys};

declare_keys! {
    /// The keys that only `[[variant]]` has.
    pub mod keys {
        /// The variant's name.
        NAME("name", example = r#""acks-1""#): String;
        /// Whether this variant runs alone if none is named, as if the file had no variants. `--variant` and
        /// `--all-variants` run the others. A sweep of seeds takes all. Default: false.
        DEFAULT("default", example = "true"): bool;
    }

    /// The keys of both tables.
    pub mod changes {
        /// The changes: paths and values, as in `--set`.
        SET("set", example = r#"{ "producer.order-service.config.acks" = "1" }"#): Custom;
    }
}
