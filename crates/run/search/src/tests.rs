//! Tests the search with invented results in place of runs.

use super::*;

const SCENARIO: &str = "schema = 1\nname = \"s\"\nintent = \"i\"\n[cluster]\nbrokers = 3\nzookeepers = 1\n\
                        [phases]\nchaos = \"20s\"\n[chaos]\nweights = { crash = 1, pause = 1 }\n";

fn parse(text: &str) -> Scenario {
    Scenario::parse("s.toml", text, &Default::default()).unwrap_or_else(|error| panic!("{error}"))
}

/// The result of a passing run that reaches each state after as many seconds as its id.
fn passed(events: u64, ids: &[u64]) -> Observation {
    Observation::new(events, true, ids.iter().map(|id| ("area", *id, id * 1_000)))
}

/// Runs a whole search, and returns its lineages.
fn lineages(mut search: Search<'_>, run: impl Fn(&Lineage) -> Observation) -> Vec<Lineage> {
    let mut lineages = Vec::new();
    while let Some(round) = Some(search.next_round().unwrap()).filter(|round| !round.is_empty()) {
        for candidate in round {
            search.record(&candidate, &run(&candidate.lineage));
            lineages.push(candidate.lineage);
        }
    }
    lineages
}

fn continuations_of(lineages: &[Lineage], seed: u64) -> Vec<&Lineage> {
    lineages.iter().filter(|lineage| lineage.seed == seed && !lineage.steps.is_empty()).collect()
}

#[test]
fn a_plan_is_kept_only_if_it_passes_and_reaches_a_new_state() {
    let scenario = parse(SCENARIO);
    let mut search = Search::new(vec![&scenario], 0..4, (0, 1));
    let failed = Observation { has_passed: false, ..passed(9, &[2]) };
    let results = [passed(9, &[1]), passed(1, &[1]), failed, passed(9, &[1, 2])];
    let round = search.next_round().unwrap();
    let kept: Vec<bool> = round.iter().zip(&results).map(|(it, result)| search.record(it, result)).collect();
    assert_eq!((kept, search.states()), (vec![true, false, false, true], 2));
    assert!(search.next_round().unwrap().is_empty());
}

#[test]
fn the_second_round_mixes_fresh_seeds_with_continuations_at_the_rare_state() {
    let scenario = parse(SCENARIO);
    let run = |lineage: &Lineage| passed(9, if lineage.seed == 5 { &[1, 2, 3, 7] } else { &[1, 2, 3] });
    let search = || lineages(Search::new(vec![&scenario], 0..64, (0, 1)), run);
    let all = search();
    assert_eq!(all, search(), "the same seeds give the same search");
    assert_eq!(all[..ROUND], (0..ROUND as u64).map(Lineage::fresh).collect::<Vec<_>>());
    let fresh = all[ROUND..].iter().filter(|lineage| lineage.steps.is_empty()).count();
    let rare = continuations_of(&all, 5);
    assert!((8..24).contains(&fresh) && rare.len() * 3 > (ROUND - fresh) * 2, "{all:?}");
    assert!(rare.iter().all(|lineage| lineage.steps[0].at_ms == 7_000));
}

#[test]
fn of_two_equally_rare_states_the_one_with_fewer_events_is_continued_more_often() {
    let scenario = parse(SCENARIO);
    let mut search = Search::new(vec![&scenario], 10..42, (0, 1));
    search.restore(0, &Lineage::fresh(1), &passed(100_000, &[1]));
    search.restore(0, &Lineage::fresh(2), &passed(1_000, &[2]));
    let all = lineages(search, |_| passed(9, &[]));
    assert!(continuations_of(&all, 2).len() > 2 * continuations_of(&all, 1).len(), "{all:?}");
}

#[test]
fn plans_to_repeat_run_first_and_no_earlier_plan_is_proposed_as_new() {
    let scenario = parse(SCENARIO);
    let mut search = Search::new(vec![&scenario], 0..8, (0, 1));
    (0..8).for_each(|seed| search.restore(0, &Lineage::fresh(seed), &passed(9, &[seed])));
    search.repeat(0, Lineage::fresh(99));
    let all = lineages(search, |_| passed(9, &[]));
    assert_eq!(all[0], Lineage::fresh(99));
    assert!(all.len() == 8 && all[1..].iter().all(|lineage| lineage.steps.len() == 1), "{all:?}");
}

#[test]
fn shards_of_a_scenario_without_chaos_run_each_seed_once() {
    let scenario = parse(SCENARIO.split("[chaos]").next().unwrap());
    let shard = |index| lineages(Search::new(vec![&scenario], 3..83, (index, 2)), |it| passed(9, &[it.seed]));
    let mut all = [shard(0), shard(1)].concat();
    all.sort();
    assert_eq!(all, (3..83).map(Lineage::fresh).collect::<Vec<_>>());
}

#[test]
fn a_lineage_is_read_back_from_json_unless_it_is_too_long() {
    let read = |text: &str| serde_json::from_str::<Lineage>(&format!("\"{text}\""));
    assert_eq!(serde_json::to_string(&read("7,81@12ms,90@0ms").unwrap()).unwrap(), "\"7,81@12ms,90@0ms\"");
    assert!(read("").is_err() && read(&format!("7{}", ",1@1ms".repeat(17))).is_err());
}
