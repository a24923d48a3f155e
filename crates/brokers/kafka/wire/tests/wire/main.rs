//! Builds all integration tests as one binary, so that they share the counting allocator.

mod admin_samples;
mod allocation;
mod batches;
mod client_quirks;
mod group_samples;
mod hostile_batches;
mod hostile_frames;
mod jute;
mod jute_samples;
mod legacy;
mod quorum_samples;
mod round_trip;
mod samples;
mod share_samples;
mod shared_records;
mod transaction_samples;

use proptest::prelude::ProptestConfig;
use proptest::test_runner::RngSeed;

/// Uses a fixed seed, so that failures are reproducible.
fn cases(cases: u32) -> ProptestConfig {
    ProptestConfig { cases, rng_seed: RngSeed::Fixed(0x0d_7a_de_c5), failure_persistence: None, ..Default::default() }
}
