//! Lays out the timeline lane of the active controller.

use state::ClusterState;
use trace::Name;

use crate::layout::spans::gaps_and_overlaps;
use crate::layout::{Span, View};
use crate::model::{ControllerSpan, Model};

/// Whether a node is the active controller: it was elected last and is running.
pub fn is_controller(state: &ClusterState, node: Name) -> bool {
    state.controller.is_some_and(|(name, _)| name == node) && state.nodes.get(&node).is_none_or(|process| process.up)
}

/// The lane of the active controller.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct ControllerLane {
    /// Each controller's term with its position.
    pub blocks: Vec<(ControllerSpan, Span)>,
    /// Periods without an active controller, after the first election.
    pub gaps: Vec<Span>,
    /// Periods in which several nodes believed they were the active controller.
    pub overlaps: Vec<Span>,
}

/// Lays out the visible part of the controller lane.
pub fn controller_lane(model: &Model, view: &View) -> ControllerLane {
    let spans = &model.history().controllers;
    let block = |span: &ControllerSpan| Some((*span, Span::of(model, view, span.from, span.to)?));
    let mut lane = ControllerLane { blocks: spans.iter().filter_map(block).collect(), ..ControllerLane::default() };
    for (from, to, controllers) in gaps_and_overlaps(spans.iter().map(|span| (span.from, span.to))) {
        let list = if controllers == 0 { &mut lane.gaps } else { &mut lane.overlaps };
        list.extend(Span::of(model, view, from, to));
    }
    lane
}
