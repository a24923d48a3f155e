//! Lays out the timeline's general lanes: event density, faults, phases, downtimes, operations and markers.
//! The submodules turn all lanes into rows of one form, and stack them.

mod general;
pub(crate) mod labels;
mod resources;
pub(crate) mod row;
pub(crate) mod rows;
pub(crate) mod stack;
#[cfg(test)]
mod tests;

use std::ops::Range;

use trace::{FaultTarget, Name, Phase, StopReason};

use super::View;
use super::spans::free_row;
use crate::model::{CaptionKind, Class, Model, Severity};

/// A column of the density lane.
#[derive(Clone, PartialEq, Debug)]
pub struct DensityColumn {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// Event counts by class, in the order of `Class::ALL`.
    pub counts: [u32; Class::COUNT],
    /// The highest severity in the column.
    pub worst: Severity,
    /// The indexes of the column's events.
    pub events: Range<usize>,
}

impl DensityColumn {
    /// The number of events in the column.
    pub fn total(&self) -> u32 {
        self.counts.iter().sum()
    }
}

/// Splits a view into equal columns. Returns the first event index of each, followed by the end of the last.
pub(super) fn bounds(model: &Model, view: &View, columns: usize) -> Vec<usize> {
    let range = view.range(model);
    let step = (view.to - view.from) / columns as f64;
    let inner = (1..columns).map(|column| view.first_at(model, view.from + step * column as f64));
    let mut bounds = Vec::with_capacity(columns + 1);
    bounds.push(range.start);
    bounds.extend(inner.map(|bound| bound.clamp(range.start, range.end)));
    bounds.push(range.end);
    bounds
}

/// Computes the exact counts and the worst severity of each column, at any zoom.
pub fn density(model: &Model, view: &View, columns: usize) -> Vec<DensityColumn> {
    let columns = columns.clamp(1, 8_192);
    let width = view.width / columns as f32;
    let bounds = bounds(model, view, columns);
    let counts = model.index().counts_between(&bounds);
    let columns = counts.into_iter().enumerate().map(|(column, counts)| {
        let events = bounds[column]..bounds[column + 1];
        let worst = model.index().worst(events.clone());
        DensityColumn { x: width * column as f32, width, counts, worst, events }
    });
    columns.collect()
}

/// A fault's bar.
#[derive(Clone, PartialEq, Debug)]
pub struct FaultBar {
    /// The fault's id in the plan.
    pub fault: Name,
    /// The fault's kind as written in a scenario.
    pub kind: Name,
    /// The fault's target, such as `broker-1 <-> broker-2`.
    pub target: FaultTarget,
    /// The index of the event that began the fault.
    pub index: usize,
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points. 0 for a fault without effect.
    pub width: f32,
    /// Whether the trace ends before the fault is healed.
    pub open: bool,
    /// The row, chosen so that bars do not overlap.
    pub row: usize,
}

/// Lays out the visible faults in as few rows as possible.
pub fn fault_bars(model: &Model, view: &View) -> Vec<FaultBar> {
    let mut rows: Vec<usize> = Vec::new();
    let mut bars = Vec::new();
    for fault in &model.outline().faults {
        // Rows come from the whole trace, so that a bar keeps its row when the view moves.
        let row = free_row(&mut rows, fault.index, fault.ended.map(|(index, _)| index));
        if let Some((x, width)) = view.clip(model, fault.index, fault.ended.map(|(index, _)| index)) {
            bars.push(FaultBar {
                fault: fault.fault,
                kind: fault.kind,
                target: fault.target,
                index: fault.index,
                x,
                width,
                open: fault.ended.is_none(),
                row,
            });
        }
    }
    bars
}

/// A phase of the run on the timeline.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct PhaseBand {
    /// Warm-up, chaos, settle or verify.
    pub phase: Phase,
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// The index of the event at which the period starts.
    pub index: usize,
}

/// Lays out the visible phases.
pub fn phases(model: &Model, view: &View) -> Vec<PhaseBand> {
    let all = &model.history().phases;
    let bands = all.iter().enumerate().filter_map(|(position, (index, phase))| {
        let (x, width) = view.clip(model, *index, all.get(position + 1).map(|(next, _)| *next))?;
        Some(PhaseBand { phase: *phase, x, width, index: *index })
    });
    bands.collect()
}

/// A period in which a process was down or paused.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Downed {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// The reason why the process stopped. `None` if it was only paused.
    pub reason: Option<StopReason>,
    /// The index of the event at which the period starts.
    pub index: usize,
}

/// A node's downtimes.
#[derive(Clone, PartialEq, Debug)]
pub struct NodeLane {
    /// The node's name.
    pub node: Name,
    /// The visible downtimes.
    pub down: Vec<Downed>,
}

/// Lays out the downtimes of all nodes, in the outline's order.
pub fn node_lanes(model: &Model, view: &View) -> Vec<NodeLane> {
    let lane = |item: &crate::model::NodeItem| {
        let all = model.history().downtimes.get(&item.name).map_or(&[][..], Vec::as_slice);
        let down = all.iter().filter_map(|span| {
            let (x, width) = view.clip(model, span.from, span.to)?;
            Some(Downed { x, width, reason: span.reason, index: span.from })
        });
        NodeLane { node: item.name, down: down.collect() }
    };
    model.outline().nodes.iter().map(lane).collect()
}

/// Counts these events, which are indexes in order, in each of the equally wide columns of the visible range.
fn counts_by_column(model: &Model, view: &View, columns: usize, events: &[u32]) -> Vec<usize> {
    let before = |bound: usize| events.partition_point(|index| (*index as usize) < bound);
    let bounds = bounds(model, view, columns.clamp(1, 8_192));
    bounds.windows(2).map(|pair| before(pair[1]).saturating_sub(before(pair[0]))).collect()
}

/// The outcomes of sent records in one column.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct OperationColumn {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// Records acknowledged.
    pub acked: u32,
    /// Records that were definitely not written.
    pub failed: u32,
    /// Records of unknown outcome.
    pub unknown: u32,
}

/// Counts the outcomes of client operations by column.
pub fn operations(model: &Model, view: &View, columns: usize) -> Vec<OperationColumn> {
    let columns = columns.clamp(1, 8_192);
    let width = view.width / columns as f32;
    let bounds = bounds(model, view, columns);
    let indexes = |outcome_index: usize| -> Vec<usize> {
        let all = &model.history().operations[outcome_index];
        bounds.iter().map(|bound| all.partition_point(|position| (*position as usize) < *bound)).collect()
    };
    let [acked, failed, unknown] = [indexes(0), indexes(1), indexes(2)];
    let count = |indexes: &[usize], column: usize| (indexes[column + 1] - indexes[column]) as u32;
    let column = |column: usize| OperationColumn {
        x: width * column as f32,
        width,
        acked: count(&acked, column),
        failed: count(&failed, column),
        unknown: count(&unknown, column),
    };
    (0..columns).map(column).collect()
}

/// A caption's position on the timeline.
#[derive(Clone, PartialEq, Debug)]
pub struct Marker {
    /// The position, in points.
    pub x: f32,
    /// The index of the marked event.
    pub index: usize,
    /// The kind of event that is marked.
    pub kind: CaptionKind,
    /// The caption's text.
    pub text: String,
}

/// Lays out the visible captions. A violation is marked where it was committed, not where it was detected.
pub fn markers(model: &Model, view: &View, language: &str) -> Vec<Marker> {
    let committing_event = |index: usize| {
        let item = model.outline().violations.iter().find(|item| item.index == index);
        item.and_then(|item| item.commits).unwrap_or(index)
    };
    let marker = |caption: crate::model::Caption| {
        let index =
            if caption.kind == CaptionKind::Violation { committing_event(caption.index) } else { caption.index };
        Marker { x: view.x_of(model, index), index, kind: caption.kind, text: caption.text }
    };
    let markers = model.captions(language).into_iter().map(marker);
    markers.filter(|marker| (0.0..=view.width).contains(&marker.x)).collect()
}
