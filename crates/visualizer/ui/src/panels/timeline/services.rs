//! Paints the timeline lanes of user services: activity, waits and lag.

use egui::epaint::Mesh;
use egui::{Stroke, StrokeKind};

use super::frame::{Block, Frame, LANE};
use crate::app::command::Command;
use crate::layout::{GroupLanes, Lanes, OwnerBlock, OwnerLane, ServiceLane, Span};
use crate::panels::{hatch, mark, quad};
use crate::theme::thin;

/// The limit on a group's partition lanes. Up to four more are shown if that covers all partitions.
const MAX_PARTITIONS: usize = 8;

/// Paints each service's sent and received records, and its waits.
pub fn paint_services(frame: &Frame, lanes: &[ServiceLane], mut top: f32, commands: &mut Vec<Command>) -> f32 {
    for lane in lanes {
        if frame.is_visible(top, LANE) {
            paint_service(frame, lane, top, commands);
        }
        top += LANE + 1.0;
    }
    top
}

fn paint_service(frame: &Frame, lane: &ServiceLane, top: f32, commands: &mut Vec<Command>) {
    if frame.paint_name(top, LANE, lane.service.as_str()) {
        commands.push(Command::Service(lane.service));
    }
    let peak = lane.activity.iter().map(|it| it.sent + it.got).max().unwrap_or(0).max(1) as f32;
    // A square root keeps normal traffic visible beside a backlog that is read at once.
    let columns = lane.activity.iter().map(|it| (it.x, it.width, ((it.sent + it.got) as f32 / peak).sqrt()));
    frame.paint_columns(top, LANE - 1.0, columns, thin(frame.tokens.good, 0.6));
    for (i, bar) in lane.waits.iter().enumerate() {
        let rect = frame.rect(bar.x, bar.width, top + 1.0, LANE - 3.0);
        let mut layer = Mesh::default();
        quad(&mut layer, rect, thin(frame.tokens.waiting, 0.25));
        hatch(&mut layer, rect, 5.0, thin(frame.tokens.waiting, 0.8));
        frame.painter.add(layer);
        let text = bar.label();
        let seconds = format!("{:.1} s", bar.longest() as f64 / 1e9);
        frame.paint_label(rect, &[&text, &seconds], frame.tokens.text);
        let label = format!("{}: {text}", lane.service);
        if mark(frame.ui, rect, ("wait", lane.service, i), &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(bar.index));
        }
    }
}

/// Paints each group's generations and partition owners.
pub fn paint_groups(frame: &Frame, lanes: &Lanes, mut top: f32, commands: &mut Vec<Command>) -> f32 {
    for group in &lanes.groups {
        paint_generations(frame, group, top, commands);
        top += LANE;
        let all = group.partitions.len();
        let shown = if all <= MAX_PARTITIONS + 4 { all } else { MAX_PARTITIONS };
        for lane in busiest(&group.partitions, shown) {
            if frame.is_visible(top, LANE) {
                paint_owners(frame, group, lane, top, commands);
            }
            top += LANE;
        }
        if shown < all {
            frame.paint_name(top, LANE, &format!("and {} more", all - shown));
            top += LANE;
        }
    }
    for lane in &lanes.lags {
        frame.paint_name(top, LANE, &format!("{} lag", lane.reader));
        let width = frame.area.width() / lane.columns.len().max(1) as f32;
        let share = |lag: i64| lag as f32 / lane.most.max(1) as f32;
        let columns = lane.columns.iter().enumerate().map(|(i, lag)| (i as f32 * width, width, share(*lag)));
        frame.paint_columns(top + 1.0, LANE - 2.0, columns, thin(frame.tokens.waiting, 0.7));
        frame.paint_end_label(top, LANE, &format!("at most {}", lane.most));
        top += LANE;
    }
    top
}

/// The `limit` partitions whose owner changed most often, in their original order.
fn busiest(partitions: &[OwnerLane], limit: usize) -> impl Iterator<Item = &OwnerLane> {
    let mut indexes: Vec<usize> = (0..partitions.len()).collect();
    indexes.sort_by_key(|index| std::cmp::Reverse(partitions[*index].blocks.len() + partitions[*index].gaps.len()));
    indexes.truncate(limit);
    indexes.sort_unstable();
    indexes.into_iter().map(|index| &partitions[index])
}

fn paint_generations(frame: &Frame, group: &GroupLanes, top: f32, commands: &mut Vec<Command>) {
    if frame.paint_name(top, LANE, &format!("group {}", group.group)) {
        commands.push(Command::Group(group.group));
    }
    for it in &group.generations {
        let rect = frame.rect(it.span.x, it.span.width - 1.0, top + 1.0, LANE - 3.0);
        let (number, members) = (it.generation.number, it.generation.members);
        let mut layer = Mesh::default();
        let label = if it.generation.stable {
            quad(&mut layer, rect, thin(frame.tokens.absent, 0.25));
            format!("generation {number}, {members} members")
        } else {
            hatch(&mut layer, rect, 4.0, frame.tokens.waiting);
            format!("rebalance, {:.1} s", it.span.lasted as f64 / 1e9)
        };
        frame.painter.add(layer);
        let short = if it.generation.stable { number.to_string() } else { String::new() };
        frame.paint_label(rect, &[&label, &short], frame.tokens.text);
        let label = format!("group {}: {label}", group.group);
        if mark(frame.ui, rect, ("generation", group.group, it.span.index), &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(it.span.index));
        }
    }
}

fn paint_owners(frame: &Frame, group: &GroupLanes, lane: &OwnerLane, top: f32, commands: &mut Vec<Command>) {
    if frame.paint_name(top, LANE, &format!("{} owner", lane.partition)) {
        commands.push(Command::Partition(lane.partition));
    }
    for gap in &lane.gaps {
        let label = format!("{} without an owner for {:.1} s", lane.partition, seconds(gap));
        paint_gap(frame, gap, top, &["no owner", ""], &label, commands);
    }
    let block = |block: &OwnerBlock| {
        let name = block.client.as_str();
        let number = name.rsplit_once('-').map_or(name, |(_, number)| number);
        let (x, width) = (block.span.x, block.span.width);
        Block { x, width, fill: frame.tokens.epoch(block.place as i32), labels: [name.to_owned(), number.to_owned()] }
    };
    frame.paint_blocks(top, &lane.blocks.iter().map(block).collect::<Vec<_>>(), &lane.overlaps);
    for block in &lane.blocks {
        let rect = frame.rect(block.span.x, block.span.width - 1.0, top + 1.0, LANE - 3.0);
        let label = format!("{} owned by {} in group {}", lane.partition, block.client, group.group);
        let salt = ("owner", group.group, lane.partition, block.span.index);
        if mark(frame.ui, rect, salt, &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(block.span.index));
        }
    }
    for overlap in &lane.overlaps {
        let rect = frame.rect(overlap.x, overlap.width, top, LANE - 1.0);
        let stroke = Stroke::new(1.5, frame.tokens.waiting);
        frame.painter.rect_stroke(rect, 0.0, stroke, StrokeKind::Inside);
        let label = format!("{} has two owners for {:.1} s", lane.partition, seconds(overlap));
        frame.paint_label(rect, &["two owners", "two"], frame.tokens.text);
        mark(frame.ui, rect, ("two owners", lane.partition, overlap.index), &label).on_hover_text(&label);
    }
}

fn seconds(span: &Span) -> f64 {
    span.lasted as f64 / 1e9
}

/// Paints a period without a leader or owner: hatched, and labelled with its duration.
pub fn paint_gap(frame: &Frame, gap: &Span, top: f32, prefixes: &[&str], label: &str, commands: &mut Vec<Command>) {
    let rect = frame.rect(gap.x, gap.width, top + 1.0, LANE - 3.0);
    let mut layer = Mesh::default();
    hatch(&mut layer, rect, 4.0, frame.tokens.waiting);
    frame.painter.add(layer);
    let lasted = format!("{:.1} s", seconds(gap));
    let candidates: Vec<String> =
        prefixes.iter().map(|prefixes| format!("{prefixes} {lasted}").trim().to_owned()).collect();
    let candidates: Vec<&str> = candidates.iter().map(String::as_str).collect();
    frame.paint_label(rect, &candidates, frame.tokens.text);
    if mark(frame.ui, rect, ("gap", label, gap.index), label).on_hover_text(label).clicked() {
        commands.push(Command::Event(gap.index));
    }
}
