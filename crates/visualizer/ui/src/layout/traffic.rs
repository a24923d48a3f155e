//! Lays out the space-time diagram of the frames between nodes.

use plan::FaultType;
use trace::{EventKind, FaultTarget, Name};

use super::View;
use super::timeline::bounds;
use crate::model::{Fate, Model};

/// The width of a column of aggregated frames, in points.
const COLUMN_WIDTH: f32 = 3.0;

/// A frame between two lanes.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Arrow {
    /// The sender's lane.
    pub from: usize,
    /// The receiver's lane.
    pub to: usize,
    /// The x at which the frame was sent.
    pub x0: f32,
    /// The x at which the frame was delivered or dropped, or the right edge if the trace has neither.
    pub x1: f32,
    /// The API's name, such as `Fetch`.
    pub api: Name,
    /// Whether the frame is a response.
    pub response: bool,
    /// Whether the frame was delivered, dropped or held.
    pub fate: Fate,
    /// The index of the `FrameSent` event.
    pub index: usize,
}

/// A node's frames in one column. Replaces arrows when there are too many to draw.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Burst {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// Frames that the node sent.
    pub sent: u32,
    /// Frames from the node that were dropped.
    pub lost: u32,
}

/// A period in which a fault cuts a node off.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CutOff {
    /// The node's lane.
    pub lane: usize,
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
}

/// The space-time diagram of the visible frames.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct SpaceTime {
    /// The arrows, unless there are too many.
    pub arrows: Vec<Arrow>,
    /// Each lane's columns, if there are too many frames for arrows.
    pub folded: Vec<Vec<Burst>>,
    /// The periods in which nodes were cut off.
    pub cuts: Vec<CutOff>,
    /// Frames sent from lane to lane: `traffic[from][to]`.
    pub traffic: Vec<Vec<u32>>,
}

/// Lays out the visible frames between these lanes. More than `limit` frames are aggregated into columns.
pub fn messages(model: &Model, view: &View, lanes: &[Name], limit: usize) -> SpaceTime {
    let (range, tallies) = (view.range(model), model.tallies());
    let link = |from: &Name, to: &Name| tallies.link(*from, *to, &range);
    let row = |from: &Name| lanes.iter().map(|to| link(from, to).len() as u32).collect::<Vec<u32>>();
    let traffic: Vec<Vec<u32>> = lanes.iter().map(row).collect();
    let count: usize = traffic.iter().flatten().map(|count| *count as usize).sum();
    let cuts = cuts(model, view, lanes);
    if count > limit {
        let columns = ((view.width / COLUMN_WIDTH) as usize).clamp(1, 4_096);
        let bounds = bounds(model, view, columns);
        let folded = lanes.iter().map(|node| bursts(tallies.bursts(*node, &bounds), view.width / columns as f32));
        return SpaceTime { arrows: Vec::new(), folded: folded.collect(), cuts, traffic };
    }
    let pairs = lanes.iter().enumerate().flat_map(|from| lanes.iter().enumerate().map(move |to| (from, to)));
    let mut sent: Vec<(u32, usize, usize)> = pairs
        .flat_map(|((from, sender), (to, receiver))| link(sender, receiver).iter().map(move |at| (*at, from, to)))
        .collect();
    sent.sort_unstable();
    let arrows = sent.into_iter().filter_map(|(index, from, to)| arrow(model, view, index as usize, from, to));
    SpaceTime { arrows: arrows.collect(), folded: Vec::new(), cuts, traffic }
}

fn arrow(model: &Model, view: &View, index: usize, from: usize, to: usize) -> Option<Arrow> {
    let EventKind::FrameSent(frame) = &model.events()[index].kind else { return None };
    let fate = model.fate_of(index);
    Some(Arrow {
        from,
        to,
        x0: view.x_of(model, index),
        x1: fate.map_or(view.width, |(end, _)| view.x_of(model, end)),
        api: frame.api,
        response: frame.response,
        fate: fate.map_or(Fate::Unknown, |(_, fate)| fate),
        index,
    })
}

/// Converts the non-empty columns to bursts.
fn bursts(counts: Vec<(u32, u32)>, width: f32) -> Vec<Burst> {
    let columns = counts.into_iter().enumerate().filter(|(_, counts)| *counts != (0, 0));
    columns.map(|(column, (sent, lost))| Burst { x: width * column as f32, width, sent, lost }).collect()
}

/// Finds the periods in which faults cut these nodes off.
fn cuts(model: &Model, view: &View, lanes: &[Name]) -> Vec<CutOff> {
    let faults = model.outline().faults.iter();
    let link_faults = faults.filter(|fault| FaultType::parse(fault.kind.as_str()).is_some_and(FaultType::cuts_links));
    let mut cuts = Vec::new();
    for fault in link_faults {
        let Some((x, width)) = view.clip(model, fault.index, fault.ended.map(|(index, _)| index)) else { continue };
        let lane_of = |node: Name| lanes.iter().position(|lane| *lane == node);
        let nodes = marked_nodes(fault.target);
        cuts.extend(nodes.into_iter().filter_map(lane_of).map(|lane| CutOff { lane, x, width }));
    }
    cuts
}

/// The nodes whose lanes show a fault: the first side of `->`. The nodes next to `<->` or `<-` are not marked.
fn marked_nodes(target: FaultTarget) -> Vec<Name> {
    let FaultTarget::Links { from, arrow, to } = target else { return target.nodes().collect() };
    let mut nodes: Vec<Name> = from.iter().collect();
    if arrow != trace::Arrow::Outbound {
        nodes.pop();
    }
    if arrow == trace::Arrow::Inbound {
        nodes.extend(to.iter().skip(1));
    }
    nodes
}
