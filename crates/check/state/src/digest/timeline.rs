//! Records how a value changes during a chapter, and groups changes that are close in time into bursts.

use std::ops::RangeInclusive;

use crate::story::{Statement, UNCHANGED};

/// Changes within this window form a burst and share a line, such as an election and its immediate effects.
const BURST_NS: u64 = 1_000_000_000;

/// The most lines that one subject gets in a chapter. More are collapsed into one line with their count.
const MAX_LINES: usize = 6;

/// The content of a line that may stand for many.
pub(crate) trait Collapsible {
    /// The summary of changes that cancel each other out.
    fn unchanged() -> Self;

    /// Adds the suffix with the number of the changes.
    fn add_repeats(&mut self, suffix: &str);
}

impl Collapsible for String {
    fn unchanged() -> String {
        UNCHANGED.to_owned()
    }

    fn add_repeats(&mut self, suffix: &str) {
        self.push_str(suffix);
    }
}

impl Collapsible for Statement {
    fn unchanged() -> Statement {
        Statement::Change(UNCHANGED.to_owned())
    }

    fn add_repeats(&mut self, suffix: &str) {
        Statement::add_repeats(self, suffix);
    }
}

/// A value and the time at which it was set.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Step<T> {
    /// Nanoseconds.
    pub at: u64,
    pub value: T,
}

/// The value at the start of a chapter, followed by each change since.
#[derive(Clone, Debug)]
pub(crate) struct Timeline<T>(Vec<Step<T>>);

impl<T: Default> Default for Timeline<T> {
    fn default() -> Timeline<T> {
        Timeline(vec![Step { at: 0, value: T::default() }])
    }
}

impl<T: PartialEq> Timeline<T> {
    pub fn current(&self) -> &T {
        &self.0.last().expect("a timeline always has an initial value").value
    }

    /// Adds a step if `value` differs from the current one.
    pub fn set(&mut self, at: u64, value: T) {
        if *self.current() != value {
            self.0.push(Step { at, value });
        }
    }

    /// Drops all steps but the last.
    pub fn start_chapter(&mut self) {
        self.0.drain(..self.0.len() - 1);
    }

    /// All steps. The first is the value at the start of the chapter.
    pub fn steps(&self) -> &[Step<T>] {
        &self.0
    }

    /// The steps within a period, after the value that precedes it.
    pub fn within(&self, period: &RangeInclusive<u64>) -> &[Step<T>] {
        let changes = &self.0[1..];
        let from = changes.partition_point(|step| step.at < *period.start());
        &self.0[from..=changes.partition_point(|step| step.at <= *period.end())]
    }

    /// Splits the steps into bursts, each with its start time. Each slice begins with the value before the burst.
    pub fn bursts(&self) -> Vec<(u64, &[Step<T>])> {
        let mut bursts = Vec::new();
        let mut from = 1;
        while let Some(first) = self.0.get(from) {
            let to = from + self.0[from..].partition_point(|step| is_same_burst(first.at, step.at));
            bursts.push((first.at, &self.0[from - 1..to]));
            from = to;
        }
        bursts
    }

    /// Renders each burst, or the whole timeline as one line if there are more than [`MAX_LINES`].
    pub fn render_timed<L: Collapsible>(&self, render: impl Fn(&[Step<T>]) -> Option<L>) -> Vec<(u64, L)> {
        let parts = self.bursts().into_iter().filter_map(|(at, history)| Some((at, render(history)?))).collect();
        collapse(parts, || render(self.steps()))
    }
}

/// Whether time `at` belongs to the burst that began at `first`.
pub(crate) fn is_same_burst(first: u64, at: u64) -> bool {
    at.saturating_sub(first) < BURST_NS
}

/// Replaces more than [`MAX_LINES`] lines by one with `summary`, their count and the time of the last.
pub(crate) fn collapse<L: Collapsible>(parts: Vec<(u64, L)>, summary: impl FnOnce() -> Option<L>) -> Vec<(u64, L)> {
    let (Some((first, _)), Some((last, _))) = (parts.first(), parts.last()) else { return parts };
    if parts.len() <= MAX_LINES {
        return parts;
    }
    let mut summary = summary().unwrap_or_else(L::unchanged);
    summary.add_repeats(&format!(" ({} in all, the last at {:.3}s)", parts.len(), *last as f64 / 1e9));
    vec![(*first, summary)]
}

/// The periods in which some of the timelines changes at least once in each burst.
pub(crate) fn busy_periods<'a, T: 'a>(timelines: impl Iterator<Item = &'a Timeline<T>>) -> Vec<RangeInclusive<u64>> {
    let mut times: Vec<u64> = timelines.flat_map(|timeline| &timeline.0[1..]).map(|step| step.at).collect();
    sorted::sort(&mut times);
    times.chunk_by(|one, next| is_same_burst(*one, *next)).map(|times| times[0]..=times[times.len() - 1]).collect()
}

/// Sorts items by time and groups them into bursts.
pub(crate) fn group_by_burst<T>(mut items: Vec<(u64, T)>) -> Vec<(u64, Vec<T>)> {
    sorted::sort_by_key(&mut items, |(at, _)| *at);
    let mut bursts: Vec<(u64, Vec<T>)> = Vec::new();
    for (at, item) in items {
        match bursts.last_mut() {
            Some((first, burst_items)) if is_same_burst(*first, at) => burst_items.push(item),
            _ => bursts.push((at, vec![item])),
        }
    }
    bursts
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn timeline(seconds: &[u64]) -> Timeline<u64> {
        let mut timeline = Timeline::default();
        seconds.iter().for_each(|second| timeline.set(second * SECOND, second + 1));
        timeline
    }

    fn render(history: &[Step<u64>]) -> Option<String> {
        Some(format!("{} -> {}", history[0].value, history[history.len() - 1].value))
    }

    #[test]
    fn changes_far_apart_get_separate_lines() {
        let lines = timeline(&[15, 25, 35]).render_timed(render);
        let expected = [(15, "0 -> 16"), (25, "16 -> 26"), (35, "26 -> 36")];
        assert_eq!(lines, expected.map(|(second, line)| (second * SECOND, line.to_owned())));
    }

    #[test]
    fn changes_in_one_burst_share_a_line() {
        let mut timeline = timeline(&[15]);
        timeline.set(15 * SECOND + 1, 7);
        assert_eq!(timeline.render_timed(render), [(15 * SECOND, "0 -> 7".to_owned())]);
    }

    #[test]
    fn many_changes_collapse_into_a_line_with_count_and_last_time() {
        let lines = timeline(&[10, 20, 30, 40, 50, 60, 70]).render_timed(render);
        assert_eq!(lines, [(10 * SECOND, "0 -> 71 (7 in all, the last at 70.000s)".to_owned())]);
    }

    #[test]
    fn a_new_chapter_starts_from_the_last_value() {
        let mut timeline = timeline(&[15]);
        timeline.start_chapter();
        assert!(timeline.render_timed(render).is_empty());
        timeline.set(20 * SECOND, 3);
        assert_eq!(timeline.render_timed(render), [(20 * SECOND, "16 -> 3".to_owned())]);
    }
}
