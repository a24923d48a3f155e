//! The table `[[reseed]]`.

use crate::Duration;
use crate::keys::declare_keys;

declare_keys! {
    /// Reseeds all random streams at a point in time. Until then, the run equals the one without the reseed.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub struct Reseed {}

    /// The keys of the table.
    pub mod keys {
        /// The time of the reseed, from the start of chaos.
        AT("at", example = r#""10s""#): Duration, required => at;
        /// The new seed; default: 1.
        SEED("seed", example = "2"): u64 = 1, always => seed;
        /// Whether faults still start after the reseed; default: true.
        FAULTS("faults", example = "false"): bool = true => faults;
    }
}
