//! Generates deterministic random numbers: the same inputs give the same numbers on every machine.

use crate::{Duration, Latency};

/// Seeds are below 2^53, so that every JSON parser represents them exactly.
pub const SEED_LIMIT: u64 = 1 << 53;

/// SplitMix64's finaliser (Steele, Lea, Flood 2014): spreads every input bit over all output bits.
#[inline]
pub(crate) fn mix(mut z: u64) -> u64 {
    z = z.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// Hashes a name with 64-bit FNV-1a.
pub(crate) fn hash_name(name: &str) -> u64 {
    strings::fnv::hash64(name.bytes())
}

/// The default schedule seed for a seed.
pub fn schedule_seed(seed: u64) -> u64 {
    mix(seed ^ hash_name("schedule")) % SEED_LIMIT
}

/// A named stream of random numbers, independent of streams with other names.
pub struct Stream(u64);

impl Stream {
    /// The stream of this name under a seed.
    pub fn new(seed: u64, name: &str) -> Stream {
        Stream(mix(mix(seed) ^ hash_name(name)))
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    /// A number below `bound`, which is not 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        assert!(bound > 0, "the bound must be positive");
        ((u128::from(self.next()) * u128::from(bound)) >> 64) as u64
    }

    /// A number from `low` to `high`, both included.
    pub fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.below((high - low).saturating_add(1))
    }

    /// Returns true with probability `1 / times`.
    pub fn one_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    /// Picks one element uniformly.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len() as u64) as usize]
    }

    /// A uniform number in (0, 1].
    fn unit_interval(&mut self) -> f64 {
        ((self.next() >> 11) + 1) as f64 / (1_u64 << 53) as f64
    }

    /// An exponentially distributed duration. Uses libm because the C library's results differ between machines.
    pub fn exponential(&mut self, mean: Duration) -> Duration {
        Duration::from_nanos((-libm::log(self.unit_interval()) * mean.nanos() as f64) as u64)
    }

    /// A log-uniform number: every order of magnitude between `low` and `high` is equally likely.
    pub fn log_uniform(&mut self, low: u64, high: u64) -> u64 {
        let (min, max) = (low.max(1) as f64, high.max(1) as f64);
        let drawn = min * libm::pow(max / min, self.unit_interval());
        (drawn as u64).clamp(low, high)
    }

    /// As [`Stream::log_uniform`], in whole milliseconds.
    pub fn duration(&mut self, low_ms: u64, high_ms: u64) -> Duration {
        Duration::from_millis(self.log_uniform(low_ms, high_ms))
    }

    /// Draws a latency whose median is between these milliseconds.
    pub fn latency(&mut self, low_ms: u64, high_ms: u64) -> Latency {
        let p50 = self.duration(low_ms, high_ms);
        Latency { p50, p99: Duration::from_nanos(p50.nanos() * self.between(1, 8)) }
    }
}
