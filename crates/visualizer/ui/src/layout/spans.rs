//! Positions intervals on the timeline, and finds their gaps and overlaps.

use super::View;
use crate::model::Model;

/// The visible part of an interval on a lane.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Span {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// The index of the event at which the period starts.
    pub index: usize,
    /// The full duration in ns, including any part that is not visible.
    pub lasted: u64,
}

impl Span {
    /// Positions the interval between two events, or returns `None` if it is not visible. Without `to`, it extends to
    /// the end of the trace.
    pub(super) fn of(model: &Model, view: &View, from: usize, to: Option<usize>) -> Option<Span> {
        let (x, width) = view.clip(model, from, to)?;
        let end = to.map_or(model.span().1, |to| model.at(to));
        Some(Span { x, width, index: from, lasted: end.saturating_sub(model.at(from)) })
    }

    /// The right edge, in points.
    pub(crate) fn end(&self) -> f32 {
        self.x + self.width
    }

    /// The duration, such as `7.1 s`.
    pub(crate) fn seconds(&self) -> String {
        format!("{:.1} s", self.lasted as f64 / 1e9)
    }
}

/// Yields `(from, to, count)` for each period, after the first start, that is covered by no interval or by several.
pub(super) fn gaps_and_overlaps(
    intervals: impl Iterator<Item = (usize, Option<usize>)>,
) -> impl Iterator<Item = (usize, Option<usize>, i32)> {
    let mut changes: Vec<(usize, i32)> = Vec::new();
    for (from, to) in intervals {
        changes.push((from, 1));
        changes.extend(to.map(|to| (to, -1)));
    }
    // Ends sort before starts at the same event, so that back-to-back intervals have neither a gap nor an overlap.
    changes.sort_unstable();
    let mut count = 0;
    (0..changes.len()).filter_map(move |index| {
        let (from, step) = changes[index];
        count += step;
        let next = changes.get(index + 1).map(|(next, _)| *next);
        (next != Some(from) && count != 1).then_some((from, next, count))
    })
}

/// Returns the first row that is free at `from`, and reserves it until `to`.
pub(super) fn free_row(rows: &mut Vec<usize>, from: usize, to: Option<usize>) -> usize {
    let row = rows.iter().position(|until| *until <= from).unwrap_or(rows.len());
    if row == rows.len() {
        rows.push(0);
    }
    rows[row] = to.unwrap_or(usize::MAX);
    row
}
