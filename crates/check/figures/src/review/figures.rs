//! Judges the figures of pairs of runs.
//!
//! Any change shifts the timing of a run, so a figure must differ clearly, and in most pairs, to be worse or better. Only a loss or a failure that the
//! base never has counts at once.

use std::collections::BTreeSet;

use super::{Judgement, Kind, Row};
use crate::table::{Figure, Figures, Measure, Metric, Samples, Spread};
use crate::text::first_and_more;

/// The ratio from which two values differ clearly.
const CLEAR_RATIO: f64 = 1.5;
/// The least clear difference of two waits, in seconds.
const CLEAR_SECONDS: f64 = 0.5;
/// The least clear difference of two counts, unless one is zero.
const CLEAR_COUNT: f64 = 5.0;
/// The ratio from which a figure differs.
const SHOWN_RATIO: f64 = 1.1;
/// The least difference of two waits that counts at all, in seconds.
const SHOWN_SECONDS: f64 = 0.05;

/// The values of one figure in a pair of runs.
#[derive(Clone, Copy)]
struct Pair {
    seed: u64,
    base: f64,
    new: f64,
}

/// The runs of both sides.
#[derive(Clone, Copy)]
struct Runs<'a> {
    base: &'a [Figures],
    new: &'a [Figures],
}

impl Runs<'_> {
    /// The pairs in which both runs have a value.
    fn pairs(self, value: impl Fn(&Figures) -> Option<f64>) -> Vec<Pair> {
        let pair =
            |(base, new): (&Figures, &Figures)| Some(Pair { seed: new.seed, base: value(base)?, new: value(new)? });
        self.base.iter().zip(self.new).filter_map(pair).collect()
    }

    /// The pairs of the longest wait among these topics.
    fn waits(self, metric: Metric, topics: &[&str]) -> Vec<Pair> {
        self.pairs(|run| {
            let waits = run.by_topic.get(&metric)?;
            topics.iter().filter_map(|topic| waits.get(*topic).copied()).reduce(f64::max)
        })
    }
}

/// Returns a row for each figure that differs, and one for the losses, the most harmful first.
pub(super) fn rows(base: &[Figures], new: &[Figures]) -> Vec<Row> {
    let runs = Runs { base, new };
    let figures: BTreeSet<&Figure> = new.iter().flat_map(|run| run.values.keys()).collect();
    let mut rows = Vec::new();
    for figure in figures.into_iter().filter(|figure| figure.metric.measure() != Measure::Context) {
        let pairs = runs.pairs(|run| run.values.get(figure).copied());
        let Some(row) = row(figure.name(), figure.metric, &pairs) else { continue };
        let of_topics = topic_rows(runs, figure.metric, row.judgement);
        if row.judgement != Judgement::Same || figure.metric == Metric::Lost {
            rows.push(row);
        }
        rows.extend(of_topics);
    }
    rows
}

/// Returns a row for the topics whose wait has changed clearly, unless the longest wait of all, with its judgement `overall`, says the same.
///
/// Among many topics some differ by chance, so each doubling of their number needs one more seed.
fn topic_rows(runs: Runs<'_>, metric: Metric, overall: Judgement) -> Vec<Row> {
    let waits = runs.new.iter().filter_map(|run| run.by_topic.get(&metric));
    let topics: BTreeSet<&str> = waits.flat_map(|waits| waits.keys()).map(String::as_str).collect();
    if topics.len() < 2 || overall == Judgement::Worse {
        return Vec::new();
    }
    let needed_seeds = topics.len().ilog2() as usize;
    let (mut worse, mut better, mut undecided) = (Vec::new(), Vec::new(), Vec::new());
    for topic in topics.iter().copied() {
        let pairs = runs.waits(metric, &[topic]);
        let lead = lead(Measure::Wait, &pairs);
        if lead == 0 || 2 * lead.unsigned_abs() < pairs.len() {
            continue;
        }
        match (lead > 0, lead.unsigned_abs() >= needed_seeds) {
            (true, true) => worse.push(topic),
            (true, false) if lead.unsigned_abs() == pairs.len() => undecided.push(topic),
            (false, true) if overall != Judgement::Better => better.push(topic),
            _ => {}
        }
    }
    let too_few = format!("among {} topics, this may be chance; {needed_seeds} seeds or more can tell", topics.len());
    let groups = [
        (worse, Judgement::Worse, None),
        (undecided, Judgement::Different, Some(too_few)),
        (better, Judgement::Better, None),
    ];
    let row = |(topics, judgement, note): (Vec<&str>, Judgement, Option<String>)| {
        let name = format!("{} {}", metric.name(), first_and_more(&topics));
        Some(Row { judgement, note, ..row(name, metric, &runs.waits(metric, &topics))? })
    };
    groups.into_iter().filter_map(row).collect()
}

/// `None` without a pair.
fn row(name: String, metric: Metric, pairs: &[Pair]) -> Option<Row> {
    let measure = metric.measure();
    let spreads = [spread(pairs, |pair| pair.base)?, spread(pairs, |pair| pair.new)?];
    let [base, new] = match measure {
        Measure::Wait => spreads.map(|spread| spread.median),
        _ => [pairs.iter().map(|pair| pair.base).sum(), pairs.iter().map(|pair| pair.new).sum()],
    };
    let lead = lead(measure, pairs);
    let is_decisive = 2 * lead.unsigned_abs() >= pairs.len();
    let is_loss = measure == Measure::Loss;
    let is_worse = (is_decisive && lead > 0) || (is_loss && base == 0.0 && new > 0.0);
    let is_better = (is_decisive && lead < 0) || (is_loss && new == 0.0 && base > 0.0);
    let judgement = if is_worse {
        Judgement::Worse
    } else if is_better && measure != Measure::Repeats {
        Judgement::Better
    } else if (base - new).abs() >= SHOWN_SECONDS && (is_loss || base.max(new) > SHOWN_RATIO * base.min(new)) {
        Judgement::Different
    } else {
        Judgement::Same
    };
    let rise = |pair: &&Pair| if new >= base { pair.new - pair.base } else { pair.base - pair.new };
    let example = pairs.iter().rev().max_by(|one, other| rise(one).total_cmp(&rise(other)))?;
    let seed = if pairs.len() > 1 && judgement != Judgement::Same { Some(example.seed) } else { None };
    let values = spreads.map(|spread| spread.text(metric));
    Some(Row { judgement, seed, ..Row::new(Kind::Figure, name, values) })
}

fn spread(pairs: &[Pair], side: fn(&Pair) -> f64) -> Option<Spread> {
    let mut samples = Samples::default();
    pairs.iter().for_each(|pair| samples.add(pair.seed, side(pair)));
    samples.spread()
}

/// The number of pairs that are clearly worse, less the number that are clearly better.
fn lead(measure: Measure, pairs: &[Pair]) -> isize {
    let of_pair =
        |it: &Pair| isize::from(exceeds(measure, it.new, it.base)) - isize::from(exceeds(measure, it.base, it.new));
    pairs.iter().map(of_pair).sum()
}

/// Whether `more` is clearly above `less`.
fn exceeds(measure: Measure, more: f64, less: f64) -> bool {
    let margin = match measure {
        Measure::Wait => CLEAR_SECONDS,
        _ if less == 0.0 => 1.0,
        _ => CLEAR_COUNT,
    };
    more >= less * CLEAR_RATIO && more - less >= margin
}

#[cfg(test)]
mod tests {
    use ::outcome::{RunRecord, Verdict};

    use super::*;

    fn judge(metric: Metric, values: &[(f64, f64)]) -> (Judgement, Option<u64>) {
        let pairs: Vec<Pair> = (1..).zip(values).map(|(seed, &(base, new))| Pair { seed, base, new }).collect();
        let row = row("figure".into(), metric, &pairs).unwrap();
        (row.judgement, row.seed)
    }

    /// The rows that are not the same if, in each seed, the first of 40 topics wait so long, and the others 30 s.
    fn judge_topics(seeds: u64, base: &[f64], new: &[f64]) -> Vec<String> {
        let runs = |waits: &[f64]| {
            let waits = (0..40).map(|index| (format!("t{index}"), waits.get(index).copied().unwrap_or(30.0)));
            let record = RunRecord { verdict: Verdict::Pass, blocked_seconds: waits.collect(), ..RunRecord::default() };
            (1..=seeds).map(|seed| Figures::of(&RunRecord { seed, ..record.clone() })).collect::<Vec<_>>()
        };
        let rows = rows(&runs(base), &runs(new)).into_iter().filter(|row| row.judgement != Judgement::Same);
        rows.map(|row| format!("{} {}: {}", row.label(), row.name, row.values[1])).collect()
    }

    #[test]
    fn a_loss_in_one_seed_is_worse_and_a_longer_wait_in_one_seed_is_not() {
        let values = [(0.0, 0.0), (0.0, 0.0), (0.0, 9.0), (0.0, 0.0)];
        assert_eq!(judge(Metric::Lost, &values), (Judgement::Worse, Some(3)));
        assert_eq!(judge(Metric::WriteWait, &values), (Judgement::Same, None));
    }

    #[test]
    fn waits_are_worse_if_most_double_and_not_if_they_only_swap_seeds() {
        assert_eq!(judge(Metric::WriteWait, &[(4.0, 9.0), (5.0, 11.0), (5.0, 5.0)]), (Judgement::Worse, Some(2)));
        assert_eq!(judge(Metric::WriteWait, &[(4.0, 9.0), (9.0, 4.0), (5.0, 5.1)]).0, Judgement::Same);
    }

    #[test]
    fn fewer_repeats_are_only_different() {
        assert_eq!(judge(Metric::StoredTwice, &[(40.0, 0.0)]).0, Judgement::Different);
        assert_eq!(judge(Metric::FailedWrites, &[(40.0, 0.0)]).0, Judgement::Better);
    }

    #[test]
    fn a_longer_wait_of_all_topics_is_one_row() {
        assert_eq!(judge_topics(3, &[], &[60.0; 40]), ["WORSE longest wait to write: 60.0 s / 60.0 s"]);
    }

    #[test]
    fn longer_waits_below_the_longest_are_worse_with_enough_seeds_and_shown_with_fewer() {
        let row = "longest wait to write t0 and 1 more: 20.0 s / 20.0 s";
        assert_eq!(judge_topics(5, &[1.0, 1.0], &[9.0, 20.0]), [format!("WORSE {row}")]);
        assert_eq!(judge_topics(3, &[1.0, 1.0], &[9.0, 20.0]), [format!("differs {row}")]);
    }
}
