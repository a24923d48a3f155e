//! Counts the abstract states and transitions that a sweep reached, and how many of them only its last runs reached.
//!
//! A result line lists a state only if no lower seed of its scenario is known to reach it. That keeps the results small,
//! and still gives the lowest seed of every state, in whatever order the runs finish and however they are sharded.

use std::collections::BTreeMap;

use results::sweep::{StateIds, StateSummary};
use sorted::Map;
use strings::fnv;

/// The summary reports the states that are new in the last of this many equal parts of the runs.
const PARTS: usize = 4;

/// Shortens a state's id. Among 10,000 states of an area, two collide with a probability of about 1 %.
pub fn shorten(id: u64) -> u32 {
    let hash = fnv::hash64(id.to_le_bytes());
    (hash ^ hash >> 32) as u32
}

/// The lowest seed that is known to reach each state, by the index of the scenario and the state's id.
#[derive(Default)]
pub struct LowestSeeds(BTreeMap<(usize, u64), u64>);

impl LowestSeeds {
    /// Adds a run, and returns the states that its result line must list.
    pub fn add(&mut self, scenario: usize, seed: u64, coverage: &harness::coverage::Coverage) -> StateIds {
        let mut listed = StateIds::new();
        for state in &coverage.states {
            let lowest = self.0.entry((scenario, state.id)).or_insert(u64::MAX);
            if seed < *lowest {
                *lowest = seed;
                listed.entry(state.area.clone()).or_default().push(shorten(state.id));
            }
        }
        listed
    }
}

/// The states of all runs so far.
#[derive(Default, Debug)]
pub struct StateCounts {
    /// By area, the lowest seed of each state. `None` for a state that the corpus had before the sweep.
    areas: Map<String, BTreeMap<u32, Option<u64>>>,
    /// The seed of each run that recorded its states.
    seeds: Vec<u64>,
}

impl StateCounts {
    /// Counts a run that recorded its states.
    pub fn add_run(&mut self, seed: u64) {
        self.seeds.push(seed);
    }

    /// Adds the states of a seed, or with `None` those of a corpus. Adding them again changes nothing.
    pub fn add_states(&mut self, seed: Option<u64>, states: &StateIds) {
        for (area, ids) in states {
            let area = self.areas.entry(area.clone()).or_default();
            for id in ids {
                let lowest = area.entry(*id).or_insert(seed);
                *lowest = seed.min(*lowest);
            }
        }
    }

    /// Summarizes a sweep of `runs` runs, which include those that did not record their states.
    pub fn summary(&self, runs: u64) -> StateSummary {
        let mut seeds = self.seeds.clone();
        seeds.sort_unstable();
        let last_begin = seeds.get(seeds.len() - seeds.len() / PARTS).filter(|seed| **seed > seeds[0]).copied();
        let is_last = |seed: Option<u64>| last_begin.is_some() && seed >= last_begin;
        let lowest_seeds = || self.areas.values().flat_map(BTreeMap::values);
        StateSummary {
            states: lowest_seeds().count() as u64,
            areas: self.areas.iter().map(|(area, states)| (area.clone(), states.len() as u64)).collect(),
            from_corpus: lowest_seeds().filter(|seed| seed.is_none()).count() as u64,
            last_runs: seeds.iter().filter(|seed| is_last(Some(**seed))).count() as u64,
            new_in_last_runs: lowest_seeds().filter(|seed| is_last(**seed)).count() as u64,
            runs: seeds.len() as u64,
            unknown_runs: runs.saturating_sub(seeds.len() as u64),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds the runs of one shard. Each seed reaches a common state, and one that it shares with one neighbour.
    fn add_shard(counts: &mut StateCounts, seeds: impl Iterator<Item = u64>) -> usize {
        let (mut lowest, mut listed) = (LowestSeeds::default(), 0);
        for seed in seeds {
            let state = |(area, id): (&str, u64)| harness::coverage::ReachedState { area: area.into(), id, at_ms: 0 };
            let coverage =
                harness::coverage::Coverage { states: [("group", 99), ("quorum", seed.min(7) / 2)].map(state).into() };
            let states = lowest.add(0, seed, &coverage);
            listed += states.values().map(Vec::len).sum::<usize>();
            counts.add_run(seed);
            counts.add_states(Some(seed), &states);
        }
        listed
    }

    fn lines(seeds: u64, runs: u64) -> Vec<String> {
        let mut counts = StateCounts::default();
        add_shard(&mut counts, 0..seeds);
        counts.summary(runs).lines()
    }

    #[test]
    fn order_and_shards_do_not_change_the_summary_and_ordered_runs_list_each_state_once() {
        let [mut whole, mut reversed, mut sharded] = [(); 3].map(|()| StateCounts::default());
        assert_eq!(add_shard(&mut whole, 0..8), 5);
        add_shard(&mut reversed, (0..8).rev());
        add_shard(&mut sharded, (1..8).step_by(2));
        add_shard(&mut sharded, (0..8).step_by(2));
        assert_eq!([reversed.summary(8), sharded.summary(8)], [whole.summary(8), whole.summary(8)]);
    }

    #[test]
    fn the_text_says_whether_the_last_quarter_found_new_states() {
        let still_finding = "still finding new states: 1 (20.0 %) in the last 2 of 8 runs";
        assert_eq!(lines(8, 8), ["covered 5 states: group 1, quorum 4", still_finding]);
        assert_eq!(lines(12, 12)[1], "no new states in the last 3 of 12 runs");
        assert!(lines(3, 3)[1].starts_with("too few seeds"));
        assert!(lines(8, 10)[0].contains("not counted: 2 runs"));
        assert!(lines(0, 4)[0].starts_with("coverage is unknown") && lines(0, 0).is_empty());
    }

    #[test]
    fn a_state_of_the_corpus_is_never_new() {
        let mut counts = StateCounts::default();
        add_shard(&mut counts, 0..8);
        counts.add_states(None, &[("quorum".to_owned(), vec![shorten(3)])].into_iter().collect());
        let summary = counts.summary(8);
        assert_eq!((summary.states, summary.from_corpus, summary.new_in_last_runs), (5, 1, 0));
    }
}
