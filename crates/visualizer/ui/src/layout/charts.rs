//! Builds the series of the charts: lag, throughput, waits, and the counts above the map.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use trace::{Name, Partition};

use super::grouped;
use crate::model::{Condition, Counted, Model};

/// The most lines in one chart. Those with the highest peaks are kept.
const MAX_SERIES: usize = 6;
/// The most samples of a series that is computed from the events, and their least distance in ns.
const MAX_SAMPLES: u64 = 600;
const MIN_STEP: u64 = 250_000_000;
/// The least time over which a rate is averaged, in ns.
const RATE_WINDOW: u64 = 1_000_000_000;

/// The meaning of a line's colour.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Ink {
    /// The colour only tells the lines apart.
    Any,
    Problem(Condition),
    Loss,
}

/// A value that changes in steps. It is 0 before the first.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Series {
    pub name: String,
    pub ink: Ink,
    /// The time in ns, and the value from then on.
    steps: Vec<(u64, f64)>,
}

impl Series {
    fn new(name: impl ToString, steps: impl IntoIterator<Item = (u64, f64)>) -> Series {
        Series { name: name.to_string(), ink: Ink::Any, steps: steps.into_iter().collect() }
    }

    fn of_lag(name: impl ToString, samples: &[(u64, i64)]) -> Series {
        Series::new(name, samples.iter().map(|(at, lag)| (*at, *lag as f64)))
    }

    pub fn value_at(&self, time: u64) -> f64 {
        self.steps[..self.steps.partition_point(|(at, _)| *at <= time)].last().map_or(0.0, |(_, value)| *value)
    }

    /// The corners of the line from `from` to `to` (ns), in seconds. Each of `columns` shows its highest value.
    pub fn points(&self, (from, to): (u64, u64), columns: usize) -> Vec<[f64; 2]> {
        let time_of =
            |column: usize| from + (u128::from(to.saturating_sub(from)) * column as u128 / columns as u128) as u64;
        let index_after = |time: u64| self.steps.partition_point(|(at, _)| *at <= time);
        let mut points: Vec<[f64; 2]> = Vec::new();
        for column in 0..columns {
            let (start, end) = (time_of(column), time_of(column + 1));
            let inside = self.steps[index_after(start)..index_after(end)].iter().map(|(_, value)| *value);
            let (x, peak) = (start as f64 / 1e9, inside.fold(self.value_at(start), f64::max));
            match points.last().map(|[_, value]| *value) {
                None => points.push([x, peak]),
                Some(value) if value.total_cmp(&peak).is_ne() => points.extend([[x, value], [x, peak]]),
                Some(_) => {}
            }
        }
        points.extend(points.last().map(|[_, value]| [to as f64 / 1e9, *value]));
        points
    }

    fn peak(&self) -> u64 {
        self.steps.iter().map(|(_, value)| value.ceil() as u64).max().unwrap_or(0)
    }
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Chart {
    pub title: String,
    pub is_seconds: bool,
    pub series: Vec<Series>,
}

impl Chart {
    fn new(title: impl Into<String>, mut series: Vec<Series>) -> Chart {
        let mut title = title.into();
        if series.len() > MAX_SERIES {
            title += &format!(", the highest {MAX_SERIES} of {}", grouped(series.len() as u64));
            series.sort_by_cached_key(|it| Reverse(it.peak()));
            series.truncate(MAX_SERIES);
        }
        Chart { title, is_seconds: false, series }
    }

    pub fn format(&self, value: f64) -> String {
        if self.is_seconds { format!("{value:.1} s") } else { grouped(value.round() as u64) }
    }
}

/// The charts of a run. A chart without a series is left out.
pub(crate) fn charts(model: &Model, selected: Option<Partition>) -> Vec<Chart> {
    let mut charts = vec![
        lag(model),
        partition_lag(model, selected),
        depth(model),
        throughput(model),
        waits(model),
        counts(model),
        losses(model),
    ];
    charts.retain(|chart| !chart.series.is_empty());
    charts
}

/// The times at which a series is sampled, and their distance in ns.
fn sample_times(model: &Model) -> (impl Iterator<Item = u64> + Clone, u64) {
    let (start, end) = model.span();
    let step = (end.saturating_sub(start) / MAX_SAMPLES).max(MIN_STEP);
    ((0..=end.saturating_sub(start) / step).map(move |index| start + index * step), step)
}

fn lag(model: &Model) -> Chart {
    let readers = model.services().readers.iter();
    Chart::new("Lag", readers.map(|(name, reader)| Series::of_lag(name, &reader.lag)).collect())
}

/// The lag in the selected partition, and in those whose lag gets highest.
fn partition_lag(model: &Model, selected: Option<Partition>) -> Chart {
    let readers = &model.services().readers;
    let all = readers.iter().flat_map(|(name, reader)| reader.partition_lags.iter().map(move |it| (name, it.0, it.1)));
    let mut all = Vec::from_iter(all);
    all.sort_by_cached_key(|(_, partition, samples)| {
        (Some(**partition) != selected, Reverse(samples.iter().map(|(_, lag)| *lag).max()))
    });
    let title =
        if all.len() > MAX_SERIES { "Lag of the selected partition and the highest" } else { "Lag by partition" };
    all.truncate(MAX_SERIES);
    all.sort_by_key(|(reader, partition, _)| (**partition, **reader));
    let series = all.into_iter().map(|(reader, partition, samples)| {
        let has_others = readers.iter().any(|(other, it)| other != reader && it.partition_lags.contains_key(partition));
        Series::of_lag(if has_others { format!("{partition} ({reader})") } else { partition.to_string() }, samples)
    });
    Chart::new(title, series.collect())
}

fn depth(model: &Model) -> Chart {
    let series = model.queues().all.iter().map(|(name, queue)| {
        Series::new(name, queue.depths.iter().map(|it| (model.at(it.index), (it.ready + it.unacked) as f64)))
    });
    Chart::new("Messages ready or unacknowledged", series.filter(|it| it.peak() > 0).collect())
}

fn throughput(model: &Model) -> Chart {
    let (times, step) = sample_times(model);
    let window = step.max(RATE_WINDOW);
    let rate = |counted: Counted, time: u64| {
        let events = model.first_after(time.saturating_sub(window))..model.first_after(time);
        model.tallies().count(counted, &events) as f64 * 1e9 / window as f64
    };
    let stages = [(model.terms().acknowledged, Counted::Acknowledged), ("processed", Counted::Processed)];
    let series = stages.map(|(name, counted)| Series::new(name, times.clone().map(|time| (time, rate(counted, time)))));
    Chart::new("Throughput per second", series.into_iter().filter(|it| it.peak() > 0).collect())
}

/// The time for which each service's longest wait in progress has lasted.
fn waits(model: &Model) -> Chart {
    let mut steps: BTreeMap<Name, Vec<(u64, f64)>> = model.services().work.keys().map(|it| (*it, Vec::new())).collect();
    for time in sample_times(model).0 {
        steps.values_mut().for_each(|steps| steps.push((time, 0.0)));
        for (service, wait) in model.waits_at(time) {
            if let Some((_, longest)) = steps.get_mut(&service).and_then(|steps| steps.last_mut()) {
                *longest = longest.max(time.saturating_sub(wait.from) as f64 / 1e9);
            }
        }
    }
    let series = steps.into_iter().map(|(service, steps)| Series::new(service, steps));
    Chart { is_seconds: true, ..Chart::new("Waits", series.collect()) }
}

fn counts(model: &Model) -> Chart {
    let samples = model.channel_count_samples();
    let mut series = Vec::new();
    for problem in Condition::PROBLEMS {
        if model.traffic().channels.is_empty() {
            break;
        }
        let Some(label) = model.problem_label(problem) else { continue };
        let steps = samples.iter().map(|(at, counts)| (*at, counts.get(problem) as f64));
        series.push(Series { ink: Ink::Problem(problem), ..Series::new(label, steps) });
    }
    Chart::new(model.terms().queues, series)
}

/// The lost records over time, if the run loses some and their times are known.
fn losses(model: &Model) -> Chart {
    let timed = model.losses().filter(|losses| losses.are_timed && losses.total > 0);
    let series = timed.map(|losses| {
        let steps = (1..).zip(&losses.records).filter_map(|(count, loss)| Some((loss.at?, f64::from(count))));
        Series { ink: Ink::Loss, ..Series::new("lost", steps) }
    });
    Chart::new("Losses", Vec::from_iter(series))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_peak_stays_visible_in_a_few_columns() {
        let series =
            Series::new("lag", (0..10_000).map(|index| (index * 1_000_000, if index == 4_321 { 9.0 } else { 1.0 })));
        let points = series.points((0, 10_000_000_000), 10);
        assert!(points.len() < 45 && points.iter().any(|[_, value]| *value == 9.0), "{points:?}");
        assert_eq!((series.value_at(4_321_500_000), series.value_at(4_322_000_000)), (9.0, 1.0));
    }

    #[test]
    fn the_charts_of_the_example_end_with_the_losses_of_its_verdict() {
        let model = Model::example();
        let charts = charts(&model, None);
        let lost = &charts.iter().find(|chart| chart.title == "Losses").unwrap().series[0];
        assert_eq!([lost.value_at(20_000_000_000), lost.value_at(model.span().1)], [0.0, 507.0]);
    }
}
