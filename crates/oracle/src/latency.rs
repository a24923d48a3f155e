//! Exact percentiles of how long things took.

use std::ops::RangeInclusive;

use serde::Serialize;

/// How long something took, in nanoseconds of simulated time. Percentiles are exact (nearest rank).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Latency {
    /// How many were measured.
    pub count: u64,
    /// Half were at most this.
    pub p50: u64,
    /// 99 in 100 were at most this.
    pub p99: u64,
    /// The longest.
    pub max: u64,
}

/// Samples are counted in buckets of about equal relative width, and only two buckets are searched.
const BUCKETS: usize = 1 << 10;

/// The buckets begin at a microsecond, and there are 32 per power of two: the first bits of a floating-point number.
const LEAST: u64 = 1 << 10;
const SHIFT: u32 = 47;

#[inline]
fn bucket(sample: u64) -> usize {
    let bits = |sample: u64| ((sample as i64 as f64).to_bits() >> SHIFT) as usize;
    bits(sample.clamp(LEAST, (LEAST << 32) - 1)).wrapping_sub(bits(LEAST)) % BUCKETS
}

/// The samples that fall into a bucket.
fn bounds(bucket: usize) -> RangeInclusive<u64> {
    let least = |bucket: usize| f64::from_bits((LEAST as f64).to_bits() + ((bucket as u64) << SHIFT)) as u64;
    let most = if bucket + 1 == BUCKETS { u64::MAX } else { least(bucket + 1) - 1 };
    if bucket == 0 { 0..=most } else { least(bucket)..=most }
}

impl Latency {
    /// Of the samples of all these parts, which are not copied.
    pub(crate) fn of(parts: &[&[u64]]) -> Latency {
        let count: usize = parts.iter().map(|part| part.len()).sum();
        if count == 0 {
            return Latency::default();
        }
        let mut sizes = [0_usize; BUCKETS];
        for part in parts {
            part.iter().for_each(|sample| sizes[bucket(*sample)] += 1);
        }
        let [(half, p50), (nearly_all, p99)] =
            [50, 99].map(|percent| find(&sizes, (count * percent).div_ceil(100) - 1));
        let (mut middle, mut top) = (Vec::<u64>::with_capacity(sizes[half]), Vec::<u64>::new());
        let (half, nearly_all) = (bounds(half), *bounds(nearly_all).start());
        let width = half.end() - half.start();
        for part in parts {
            middle.extend(part.iter().filter(|sample| sample.wrapping_sub(*half.start()) <= width));
            top.extend(part.iter().filter(|sample| **sample >= nearly_all));
        }
        let (p50, p99) = (*middle.select_nth_unstable(p50).1, *top.select_nth_unstable(p99).1);
        Latency { count: count as u64, p50, p99, max: top.into_iter().fold(p99, u64::max) }
    }
}

/// The bucket of the sample that has so many before it, and how many of those are in that bucket.
fn find(sizes: &[usize], mut rank: usize) -> (usize, usize) {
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
    fn percentiles_are_of_the_nearest_rank() {
        let samples: Vec<u64> = (1..=200).rev().collect();
        assert_eq!(Latency::of(&[&samples]), Latency { count: 200, p50: 100, p99: 198, max: 200 });
        assert_eq!(Latency::of(&[&[]]), Latency::default());
    }

    proptest! {
        #[test]
        fn percentiles_are_those_of_the_sorted_samples_of_all_parts(
            mut samples in prop::collection::vec((any::<u64>(), 0..64).prop_map(|(bits, less)| bits >> less), 1..400),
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
