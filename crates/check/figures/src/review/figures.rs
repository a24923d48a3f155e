//! Compares the counts and waits of pairs of runs.
//!
//! Any change shifts the timing of a run, so a figure must differ clearly, and in most pairs, to be worse or better. Only a loss or a failure that the
//! base never has counts at once.

use ::outcome::{Conclusion, RunRecord};
use judge::Fate;

use super::{Judgement, Kind, Row};
use crate::outcome::MISSED;
use crate::text::grouped;

/// The ratio from which two values differ clearly.
const CLEAR_RATIO: f64 = 1.5;
/// The least clear difference of two waits, in seconds.
const CLEAR_SECONDS: f64 = 0.5;
/// The least clear difference of two counts, unless one is zero.
const CLEAR_COUNT: f64 = 5.0;
/// The ratio from which a figure gets a row.
const SHOWN_RATIO: f64 = 1.1;

/// The meaning of a figure. More is worse in all of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Measure {
    /// A count of which one is too many.
    Loss,
    /// A count of errors.
    Errors,
    /// A count of repetitions. Fewer are no improvement, since a service that loses work repeats none.
    Repeats,
    /// A wait in seconds.
    Wait,
}

/// The figures of one run, or of one table of crash points.
#[derive(Clone, Debug, Default)]
pub struct Figures {
    seed: u64,
    values: Vec<(String, Measure, f64)>,
}

impl Figures {
    /// The name of the figure that counts failed runs.
    pub const FAILED: &str = "runs that fail";
    const LOST: &str = "acknowledged and lost";

    /// The figures of a run.
    pub fn of(record: &RunRecord) -> Figures {
        let (mut figures, records) = (Figures { seed: record.seed, values: Vec::new() }, record.records);
        let mut count = |name: String, measure, count: u64| figures.values.push((name, measure, count as f64));
        let with_fate = |fates: &[Fate]| -> u64 {
            record.fates.iter().flat_map(|row| fates.iter().filter_map(|fate| row.fates.get(fate))).sum()
        };
        let conclusion = record.conclusion();
        count(Self::FAILED.into(), Measure::Loss, u64::from(conclusion >= Conclusion::Fail));
        count("incomplete runs".into(), Measure::Errors, u64::from(conclusion == Conclusion::Incomplete));
        count(Self::LOST.into(), Measure::Loss, records.lost);
        count("missed by a reader".into(), Measure::Loss, with_fate(&MISSED));
        count("failed or unanswered writes".into(), Measure::Errors, records.failed + records.unknown);
        count("stored twice".into(), Measure::Repeats, records.duplicated);
        count("stored out of order".into(), Measure::Errors, records.out_of_order);
        count("processed again".into(), Measure::Repeats, with_fate(&[Fate::ProcessedAgain]));
        for flow in &record.flows {
            count(format!("{}: without output", flow.flow), Measure::Loss, flow.without_output - flow.ended_otherwise);
            count(format!("{}: repeated", flow.flow), Measure::Repeats, flow.duplicates);
        }
        for (name, caller) in &record.callers {
            let refused: u64 = caller.refused.values().sum();
            count(format!("{name}: failed requests"), Measure::Errors, refused + caller.unanswered);
        }
        let writes = record.blocked_seconds.iter().map(|(topic, it)| (format!("longest wait to write {topic}"), *it));
        let callers =
            record.callers.iter().map(|(name, it)| (format!("{name}: longest wait"), it.longest_wait_seconds));
        let flows = record
            .flows
            .iter()
            .filter_map(|flow| Some((format!("{}: longest delay", flow.flow), flow.longest_delay_ms? as f64 / 1e3)));
        let reads = [("longest", record.send_to_poll_ms.max), ("median", record.send_to_poll_ms.p50)];
        let reads = reads.map(|(which, ms)| (format!("{which} time from send to read"), ms / 1e3));
        let waits = writes.chain(reads).chain(callers).chain(flows);
        figures.values.extend(waits.map(|(name, seconds)| (name, Measure::Wait, seconds)));
        figures
    }

    /// The figures of a table of crash points.
    pub fn of_table(has_failed: bool, failed_cells: usize, cells_with_repeats: usize) -> Figures {
        let values = [
            (Self::FAILED, Measure::Loss, usize::from(has_failed)),
            ("crash points that fail", Measure::Loss, failed_cells),
            ("crash points that repeat work", Measure::Repeats, cells_with_repeats),
        ];
        Figures { seed: 0, values: values.map(|(name, measure, count)| (name.into(), measure, count as f64)).into() }
    }

    fn value(&self, name: &str) -> Option<f64> {
        self.values.iter().find(|(it, ..)| it == name).map(|(.., value)| *value)
    }
}

/// The values of one figure in a pair of runs.
#[derive(Clone, Copy)]
struct Pair {
    seed: u64,
    base: f64,
    new: f64,
}

/// Returns a row for each figure that differs, and one for the losses.
pub(super) fn rows(base: &[Figures], new: &[Figures]) -> Vec<Row> {
    let mut known = sorted::Set::new();
    let figures = new.iter().flat_map(|run| &run.values).filter(|(name, ..)| known.insert(name));
    let row = |(name, measure, _): &(String, Measure, f64)| {
        let pair = |(base, new): (&Figures, &Figures)| {
            Some(Pair { seed: new.seed, base: base.value(name)?, new: new.value(name)? })
        };
        let pairs: Vec<Pair> = base.iter().zip(new).filter_map(pair).collect();
        let row = (!pairs.is_empty()).then(|| row(name, *measure, &pairs))?;
        (row.judgement != Judgement::Same || name == Figures::LOST).then_some(row)
    };
    let mut rows: Vec<Row> = figures.filter_map(row).collect();
    sorted::sort_by_key(&mut rows, |row| std::cmp::Reverse(row.judgement));
    rows
}

fn row(name: &str, measure: Measure, pairs: &[Pair]) -> Row {
    let [base, new] = [|it: &Pair| it.base, |it: &Pair| it.new].map(|side| summarize(measure, pairs.iter().map(side)));
    let count = |is_counted: &dyn Fn(&Pair) -> bool| pairs.iter().filter(|pair| is_counted(pair)).count();
    let (worse, better) =
        (count(&|it| exceeds(measure, it.new, it.base)), count(&|it| exceeds(measure, it.base, it.new)));
    let outweighs = |some: usize, others: usize| 2 * some.saturating_sub(others) >= pairs.len();
    let is_loss = measure == Measure::Loss;
    let values = [base, new].map(|it| if measure == Measure::Wait { format!("{it:.1} s") } else { grouped(it as u64) });
    let judgement = if outweighs(worse, better) || (is_loss && base == 0.0 && new > 0.0) {
        Judgement::Worse
    } else if (outweighs(better, worse) || (is_loss && new == 0.0 && base > 0.0)) && measure != Measure::Repeats {
        Judgement::Better
    } else if values[0] != values[1] && (is_loss || base.max(new) > SHOWN_RATIO * base.min(new)) {
        Judgement::Different
    } else {
        Judgement::Same
    };
    let rise = |pair: &&Pair| if new >= base { pair.new - pair.base } else { pair.base - pair.new };
    let example = pairs.iter().rev().max_by(|one, other| rise(one).total_cmp(&rise(other)));
    let seed = example.filter(|_| pairs.len() > 1 && judgement != Judgement::Same).map(|pair| pair.seed);
    Row { judgement, seed, ..Row::new(Kind::Figure, name.to_owned(), values) }
}

/// The sum of counts, or the median of waits.
fn summarize(measure: Measure, values: impl Iterator<Item = f64>) -> f64 {
    if measure != Measure::Wait {
        return values.sum();
    }
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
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
    use super::*;

    fn judge(measure: Measure, values: &[(f64, f64)]) -> (Judgement, Option<u64>) {
        let pairs: Vec<Pair> = (1..).zip(values).map(|(seed, &(base, new))| Pair { seed, base, new }).collect();
        let row = row("figure", measure, &pairs);
        (row.judgement, row.seed)
    }

    #[test]
    fn a_loss_in_one_seed_is_worse_and_a_longer_wait_in_one_seed_is_not() {
        let values = [(0.0, 0.0), (0.0, 0.0), (0.0, 9.0), (0.0, 0.0)];
        assert_eq!(judge(Measure::Loss, &values), (Judgement::Worse, Some(3)));
        assert_eq!(judge(Measure::Wait, &values), (Judgement::Same, None));
    }

    #[test]
    fn waits_are_worse_if_most_double_and_not_if_they_only_swap_seeds() {
        assert_eq!(judge(Measure::Wait, &[(4.0, 9.0), (5.0, 11.0), (5.0, 5.0)]), (Judgement::Worse, Some(2)));
        assert_eq!(judge(Measure::Wait, &[(4.0, 9.0), (9.0, 4.0), (5.0, 5.1)]).0, Judgement::Same);
    }

    #[test]
    fn fewer_repeats_are_only_different() {
        assert_eq!(judge(Measure::Repeats, &[(40.0, 0.0)]).0, Judgement::Different);
        assert_eq!(judge(Measure::Errors, &[(40.0, 0.0)]).0, Judgement::Better);
    }
}
