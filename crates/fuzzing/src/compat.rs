//! Deprecated names of renamed items, kept so that existing programs compile.

/// Deprecated name of [`mutation`](crate::mutation).
#[deprecated(since = "0.3.0", note = "renamed to `mutation`")]
pub mod change {
    /// Deprecated name of [`SplitMix64`].
    pub use crate::mutation::SplitMix64 as Numbers;
    use crate::mutation::{SplitMix64, mutate};

    /// Deprecated name of [`mutate`].
    #[deprecated(since = "0.3.0", note = "renamed to `mutate`")]
    pub fn changed(seeds: &[Vec<u8>], rng: &mut SplitMix64) -> Vec<u8> {
        mutate(seeds, rng)
    }
}
