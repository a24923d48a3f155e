//! The keys that every `[[fault]]` has. `fault/kinds.rs` declares the parameters of each kind.

use crate::keys::{Custom, declare_keys};
use crate::{Condition, Duration};

declare_keys! {
    /// The moment of a fault or a note.
    pub mod trigger {
        /// The time at which the fault fires, from the start of chaos.
        AT("at", example = r#""5s""#): Duration;
        /// Instead of `at`: fires once, when this condition becomes true during chaos.
        WHEN("when", example = r#""isr(orders/0) == 1""#): Condition;
        /// The delay after `when` became true.
        AFTER("after", example = r#""200ms""#): Duration = Duration::ZERO, always;
    }

    /// The other keys of a fault.
    pub mod keys {
        /// The name of the fault in conditions, and of its random stream; default: KIND-1, KIND-2 and so on.
        ID("id", example = r#""cut""#): String;
        /// Instead of `when`: fires at a step of a program. Steps count from `at`, which defaults to 0s.
        STEP("step", example = r#"{ service = "billing", before = "basic.ack" }"#): Custom;
        /// The kind of fault.
        KIND("kind", example = r#""crash""#): String;
        /// With an original broker: the release with which the fault's nodes start again, as in `original.release`.
        UPGRADE_TO("upgrade_to", example = r#""4.3.2""#): String;
        /// Whether a run may pass even if the fault never fired or hit nothing; default: false.
        OPTIONAL("optional", example = "true"): bool = false;
        /// With `optional`: the maximum number of brokers, ensemble members, servers or (for `kill-client` and for
        /// services) clients that may be down at once. A fault that would exceed it is postponed, and finally skipped.
        MAX_DOWN("max_down", example = "1"): u32;
    }
}
