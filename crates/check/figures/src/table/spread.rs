//! Reduces the values of one figure in many runs to their median and their worst.

use std::collections::BTreeMap;

use serde::Serialize;

use super::run::non_negative;
use super::{Metric, Unit};

/// The values of one figure so far. The order in which they arrive does not matter.
#[derive(Clone, Debug, Default)]
pub(crate) struct Samples {
    /// The number of runs with each value, and the lowest of their seeds, by the bits of the value.
    by_value: BTreeMap<u64, (u64, u64)>,
}

impl Samples {
    pub fn add(&mut self, seed: u64, value: f64) {
        let (runs, lowest_seed) = self.by_value.entry(non_negative(value).to_bits()).or_insert((0, seed));
        *runs += 1;
        *lowest_seed = seed.min(*lowest_seed);
    }

    /// `None` without a value.
    pub fn spread(&self) -> Option<Spread> {
        let (worst, (_, worst_seed)) = self.by_value.last_key_value()?;
        let runs: u64 = self.by_value.values().map(|(runs, _)| runs).sum();
        let mut passed = 0;
        let (median, _) = self.by_value.iter().find(|(_, (with_value, _))| {
            passed += with_value;
            passed > runs / 2
        })?;
        let with_zero = self.by_value.get(&0).map_or(0, |(runs, _)| *runs);
        Some(Spread {
            median: f64::from_bits(*median),
            worst: f64::from_bits(*worst),
            worst_seed: *worst_seed,
            runs,
            runs_above_zero: runs - with_zero,
        })
    }
}

/// The distribution of one figure.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Spread {
    /// The middle value. Of an even number of runs, the higher of the two.
    pub median: f64,
    /// The highest value.
    pub worst: f64,
    /// The lowest seed with that value.
    pub worst_seed: u64,
    /// The number of runs that have the figure.
    pub runs: u64,
    /// The number of those in which it is not zero.
    pub runs_above_zero: u64,
}

impl Spread {
    /// The median, and the worst unless the first text says all, as `3 of 20` or the value of a single run do.
    pub fn texts(&self, metric: Metric) -> (String, Option<String>) {
        match metric.unit() {
            Unit::Runs => (format!("{} of {}", self.runs_above_zero, self.runs), None),
            _ if self.runs == 1 => (metric.format(self.worst), None),
            _ => (metric.format(self.median), Some(metric.format(self.worst))),
        }
    }

    /// For example `8.7 s / 15.0 s`.
    pub fn text(&self, metric: Metric) -> String {
        match self.texts(metric) {
            (median, Some(worst)) => format!("{median} / {worst}"),
            (only, None) => only,
        }
    }
}
