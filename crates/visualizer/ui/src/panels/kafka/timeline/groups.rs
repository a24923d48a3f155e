//! Paints the timeline lanes of consumer groups: generations and the owner of each partition.

use egui::epaint::Mesh;
use egui::{Stroke, StrokeKind};

use crate::app::command::Command;
use crate::layout::{GroupLanes, OwnerBlock, OwnerLane, Span};
use crate::panels::timeline::frame::{Block, Frame, LANE_HEIGHT, paint_gap};
use crate::panels::{hatch, mark, quad};
use crate::theme::thin;

/// The limit on a group's partition lanes. Up to four more are shown if that covers all partitions.
const MAX_PARTITIONS: usize = 8;

/// Paints each group's generations and partition owners.
pub fn paint_groups(frame: &Frame, groups: &[GroupLanes], mut top: f32, commands: &mut Vec<Command>) -> f32 {
    for group in groups {
        paint_generations(frame, group, top, commands);
        top += LANE_HEIGHT;
        let all = group.partitions.len();
        let shown = if all <= MAX_PARTITIONS + 4 { all } else { MAX_PARTITIONS };
        for lane in busiest(&group.partitions, shown) {
            if frame.is_visible(top, LANE_HEIGHT) {
                paint_owners(frame, group, lane, top, commands);
            }
            top += LANE_HEIGHT;
        }
        if shown < all {
            frame.paint_name(top, LANE_HEIGHT, &format!("and {} more", all - shown));
            top += LANE_HEIGHT;
        }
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
    if frame.paint_name(top, LANE_HEIGHT, &format!("group {}", group.group)) {
        commands.push(Command::Group(group.group));
    }
    for it in &group.generations {
        let rect = frame.rect(it.span.x, it.span.width - 1.0, top + 1.0, LANE_HEIGHT - 3.0);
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
    if frame.paint_name(top, LANE_HEIGHT, &format!("{} owner", lane.partition)) {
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
        let rect = frame.rect(block.span.x, block.span.width - 1.0, top + 1.0, LANE_HEIGHT - 3.0);
        let label = format!("{} owned by {} in group {}", lane.partition, block.client, group.group);
        let salt = ("owner", group.group, lane.partition, block.span.index);
        if mark(frame.ui, rect, salt, &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(block.span.index));
        }
    }
    for overlap in &lane.overlaps {
        let rect = frame.rect(overlap.x, overlap.width, top, LANE_HEIGHT - 1.0);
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
