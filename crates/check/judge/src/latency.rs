//! Computes exact percentiles of latency samples.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

/// A latency distribution, in nanoseconds of simulated time. Percentiles are exact (nearest rank).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Latency {
    /// The number of samples.
    pub count: u64,
    /// The median.
    pub p50: u64,
    /// The 99th percentile.
    pub p99: u64,
    /// The largest sample.
    pub max: u64,
}

/// Samples are counted in buckets of about equal relative width, and only two buckets are searched.
const BUCKETS: usize = 1 << 10;

/// Buckets start at about a microsecond, with 32 per power of two: the index is the leading bits of an `f64`.
const MIN_SAMPLE: u64 = 1 << 10;
const SHIFT: u32 = 47;

#[inline]
fn bucket(sample: u64) -> usize {
    let bits = |sample: u64| ((sample as i64 as f64).to_bits() >> SHIFT) as usize;
    bits(sample.clamp(MIN_SAMPLE, (MIN_SAMPLE << 32) - 1)).wrapping_sub(bits(MIN_SAMPLE)) % BUCKETS
}

/// The range of samples that fall into a bucket.
fn bounds(bucket: usize) -> RangeInclusive<u64> {
    let lower = |bucket: usize| f64::from_bits((MIN_SAMPLE as f64).to_bits() + ((bucket as u64) << SHIFT)) as u64;
    let upper = if bucket + 1 == BUCKETS { u64::MAX } else { lower(bucket + 1) - 1 };
    if bucket == 0 { 0..=upper } else { lower(bucket)..=upper }
}

impl Latency {
    /// Computes the percentiles over all `parts` without concatenating them.
    pub fn of(parts: &[&[u64]]) -> Latency {
        let count: usize = parts.iter().map(|part| part.len()).sum();
        if count == 0 {
            return Latency::default();
        }
        let mut sizes = [0_usize; BUCKETS];
        for part in parts {
            part.iter().for_each(|sample| sizes[bucket(*sample)] += 1);
        }
        let [(median_bucket, p50), (p99_bucket, p99)] =
            [50, 99].map(|percent| locate_rank(&sizes, (count * percent).div_ceil(100) - 1));
        let (mut median_samples, mut tail_samples) =
            (Vec::<u64>::with_capacity(sizes[median_bucket]), Vec::<u64>::new());
        let (median_bucket, p99_bucket) = (bounds(median_bucket), *bounds(p99_bucket).start());
        let width = median_bucket.end() - median_bucket.start();
        for part in parts {
            median_samples.extend(part.iter().filter(|sample| sample.wrapping_sub(*median_bucket.start()) <= width));
            tail_samples.extend(part.iter().filter(|sample| **sample >= p99_bucket));
        }
        let (p50, p99) = (*median_samples.select_nth_unstable(p50).1, *tail_samples.select_nth_unstable(p99).1);
        Latency { count: count as u64, p50, p99, max: tail_samples.into_iter().fold(p99, u64::max) }
    }
}

/// Returns the bucket of the sample with this zero-based rank, and its rank within that bucket.
fn locate_rank(sizes: &[usize], mut rank: usize) -> (usize, usize) {
    let mut bucket = 0;
    while rank >= sizes[bucket] {
        rank -= sizes[bucket];
        bucket += 1;
    }
    (bucket, rank)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn percentiles_use_the_nearest_rank() {
        let samples: Vec<u64> = (1..=200).rev().collect();
        assert_eq!(Latency::of(&[&samples]), Latency { count: 200, p50: 100, p99: 198, max: 200 });
        assert_eq!(Latency::of(&[&[]]), Latency::default());
    }

    proptest! {
        #[test]
        fn percentiles_match_the_sorted_samples_of_all_parts(
            mut samples in prop::collection::vec((any::<u64>(), 0..64).prop_map(|(bits, shift)| bits >> shift), 1..400),
            first in any::<prop::sample::Index>(),
        ) {
            let (one, other) = samples.split_at(first.index(samples.len()));
            let found = Latency::of(&[one, other]);
            samples.sort_unstable();
            let at = |percent: usize| samples[(samples.len() * percent).div_ceil(100) - 1];
            prop_assert_eq!(found, Latency { count: samples.len() as u64, p50: at(50), p99: at(99), max: at(100) });
        }
    }
}
