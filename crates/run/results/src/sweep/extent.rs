//! Describes the runs that a sweep covers. Every result line records this, so that a merge knows how many runs to
//! expect.

use serde::{Deserialize, Serialize};
use sorted::Map;

use crate::Key;

/// The scenarios and seeds of a whole sweep, across all shards. Every scenario runs with every seed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub struct Extent {
    /// Each scenario or variant, identified by `runner::resume::key_of_scenario` of its plan for seed 0.
    pub scenarios: Vec<Key>,
    /// The first seed, and the one after the last.
    pub seeds: (u64, u64),
}

/// Counts the distinct runs of these sweeps.
pub fn runs<'a>(extents: impl IntoIterator<Item = &'a Extent>) -> u64 {
    let mut seeds: Map<Key, Vec<(u64, u64)>> = Map::new();
    for extent in extents {
        for scenario in &extent.scenarios {
            seeds.entry(*scenario).or_default().push(extent.seeds);
        }
    }
    seeds.into_values().map(count_distinct_seeds).sum()
}

/// Counts the seeds in the union of these ranges.
fn count_distinct_seeds(mut ranges: Vec<(u64, u64)>) -> u64 {
    ranges.sort_unstable();
    let (mut count, mut counted_to) = (0, 0);
    for (from, to) in ranges {
        count += to.saturating_sub(from.max(counted_to));
        counted_to = counted_to.max(to);
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_shared_by_several_sweeps_count_once() {
        let extent = |scenarios: &[&str], from, to| Extent {
            scenarios: scenarios.iter().map(|name| Key::hash([name, "", ""])).collect(),
            seeds: (from, to),
        };
        let small = extent(&["a"], 0, 4);
        assert_eq!(runs([&small, &small]), 4, "two shards of one sweep");
        assert_eq!(runs([&small, &extent(&["b"], 0, 4)]), 8, "another scenario");
        assert_eq!(runs([&small, &extent(&["a"], 9, 12)]), 7, "other seeds");
        assert_eq!(runs([&extent(&["a", "b"], 2, 8), &small]), 14, "overlapping sweeps");
        assert_eq!(runs([]), 0);
    }
}
