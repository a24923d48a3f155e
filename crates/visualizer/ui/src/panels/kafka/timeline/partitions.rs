//! Paints the timeline lanes of partitions: their leaders and their ISRs.

use egui::epaint::Mesh;
use egui::{Stroke, StrokeKind};
use state::is_internal;
use trace::Partition;

use crate::app::command::Command;
use crate::layout::{LeaderBlock, LeaderLane, View, isr_lanes, leader_lanes, partitions_by_need};
use crate::panels::timeline::frame::{Block, Frame, LANE_HEIGHT, paint_gap};
use crate::panels::{Scene, mark, quad};
use crate::theme::thin;

/// The limit on partitions with lanes. Pinned ones and those whose leader or ISR changed come first.
const MAX_PARTITIONS: usize = 16;

/// The partitions that get lanes. Those of internal topics get one only if pinned or selected.
pub fn partitions_with_lanes(scene: &Scene) -> Vec<Partition> {
    let selected = scene.view.focus.partition;
    let mut all = partitions_by_need(scene.model, &scene.view.pinned);
    let has_lane = |partition: &&Partition| !is_internal(partition.topic) || scene.view.pinned.contains(partition);
    let shown = MAX_PARTITIONS.min(all.iter().filter(has_lane).count());
    let overflow = all.split_off(shown);
    match selected.filter(|selected| overflow.contains(selected)) {
        Some(selected) => std::iter::once(selected).chain(all).collect(),
        None => all,
    }
}

/// Paints each partition's leaders and their epochs.
pub fn paint_leaders(
    scene: &Scene,
    frame: &Frame,
    view: &View,
    partitions: &[Partition],
    mut top: f32,
    commands: &mut Vec<Command>,
) -> f32 {
    for lane in leader_lanes(scene.model, view, partitions) {
        if frame.is_visible(top, LANE_HEIGHT) {
            if frame.paint_name(top, LANE_HEIGHT, &lane_name(scene, &lane.partition, "leader")) {
                commands.push(Command::Partition(lane.partition));
            }
            paint_leader_lane(frame, &lane, top, commands);
        }
        top += LANE_HEIGHT;
    }
    top
}

fn paint_leader_lane(frame: &Frame, lane: &LeaderLane, top: f32, commands: &mut Vec<Command>) {
    for gap in &lane.gaps {
        let label = format!("{} without a leader for {:.1} s", lane.partition, gap.lasted as f64 / 1e9);
        paint_gap(frame, gap, top, &["no leader", ""], &label, commands);
    }
    let block = |block: &LeaderBlock| Block {
        x: block.x,
        width: block.width,
        fill: frame.tokens.epoch(block.epoch),
        labels: [format!("broker-{} e{}", block.broker, block.epoch), block.broker.to_string()],
    };
    frame.paint_blocks(top, &lane.blocks.iter().map(block).collect::<Vec<_>>(), &lane.overlaps);
    for block in &lane.blocks {
        let rect = frame.rect(block.x, block.width - 1.0, top + 1.0, LANE_HEIGHT - 3.0);
        let label = format!("{} led by broker-{} in epoch {}", lane.partition, block.broker, block.epoch);
        let salt = ("leader", lane.partition, block.index);
        if mark(frame.ui, rect, salt, &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(block.index));
        }
    }
    for overlap in &lane.overlaps {
        let rect = frame.rect(overlap.x, overlap.width, top, LANE_HEIGHT - 1.0);
        frame.painter.rect_stroke(rect, 0.0, Stroke::new(1.5, frame.tokens.violation), StrokeKind::Inside);
        let labels = format!("\u{26a0} two leaders {:.1} s", overlap.lasted as f64 / 1e9);
        frame.paint_label(rect, &[&labels, "\u{26a0} two leaders", "\u{26a0}"], frame.tokens.violation_text);
        let label = format!("{} has two leaders for {:.1} s", lane.partition, overlap.lasted as f64 / 1e9);
        mark(frame.ui, rect, ("two leaders", lane.partition, overlap.index), &label).on_hover_text(&label);
    }
}

fn lane_name(scene: &Scene, partition: &Partition, suffix: &str) -> String {
    let pinned = if scene.view.pinned.contains(partition) { "\u{2022} " } else { "" };
    format!("{pinned}{partition} {suffix}")
}

/// Paints each partition's ISR as steps whose height is the number of in-sync replicas.
pub fn paint_isr(scene: &Scene, frame: &Frame, view: &View, partitions: &[Partition], top: f32) -> f32 {
    for (i, lane) in isr_lanes(scene.model, view, partitions).iter().enumerate() {
        let y = top + i as f32 * LANE_HEIGHT;
        if !frame.is_visible(y, LANE_HEIGHT) {
            continue;
        }
        frame.paint_name(y, LANE_HEIGHT, &lane_name(scene, &lane.partition, "ISR"));
        let full_height = LANE_HEIGHT - 3.0;
        let mut layer = Mesh::default();
        for step in &lane.steps {
            let share = step.isr.len() as f32 / lane.replication.max(1) as f32;
            let height = (full_height * share).max(1.0);
            let is_fully_replicated = step.isr.len() >= lane.replication;
            let colour = if is_fully_replicated { frame.tokens.good } else { frame.tokens.waiting };
            let rect = frame.rect(step.x, step.width - 1.0, y + 1.0 + full_height - height, height);
            quad(&mut layer, rect, thin(colour, if is_fully_replicated { 0.45 } else { 0.85 }));
        }
        frame.painter.add(layer);
        for (k, step) in lane.steps.iter().enumerate() {
            let rect = frame.rect(step.x, step.width - 1.0, y + 1.0, full_height);
            frame.paint_label(rect, &[&step.isr.sorted().to_string()], frame.tokens.text);
            let label = format!("{} ISR {}", lane.partition, step.isr.sorted());
            mark(frame.ui, rect, ("isr", lane.partition, k), &label).on_hover_text(label);
        }
    }
    top + partitions.len() as f32 * LANE_HEIGHT
}
