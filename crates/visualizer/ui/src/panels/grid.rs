//! Paints all partitions or queues as a grid, coloured by their health or by their leader.

use egui::epaint::Mesh;
use egui::{Align2, Color32, Rect, RichText, Sense, Stroke, StrokeKind, Ui, WidgetInfo, accesskit::Role, vec2};

use super::{Scene, quad, small};
use crate::app::command::Command;
use crate::layout::counts::{Item, condition_label};
use crate::layout::grid::Grid;
use crate::layout::map::elide;
use crate::model::{Channel, ChannelState, Condition};
use crate::theme::Tokens;
use crate::typography::size;

const NAME_WIDTH: f32 = 76.0;

/// Paints the panel.
pub(crate) fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let id = egui::Id::unique("the grid shows leaders");
    let mut by_leader: bool = ui.data(|data| data.get_temp(id)).unwrap_or(false);
    ui.horizontal_wrapped(|ui| {
        ui.selectable_value(&mut by_leader, false, "by health");
        ui.selectable_value(&mut by_leader, true, format!("by {}", scene.model.terms().leader));
        show_legend(scene, by_leader, ui);
    });
    ui.data_mut(|data| data.insert_temp(id, by_leader));
    let channels = &scene.channels[..];
    let Some(first) = channels.first() else {
        ui.weak(format!("No {} exists at this time.", scene.model.terms().partition));
        return;
    };
    let indent = if matches!(first.channel, Channel::Partition(_)) { NAME_WIDTH } else { 4.0 };
    let grid = Grid::new(channels, ui.available_width() - indent - 8.0, ui.available_height());
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        let (rect, response) = ui.allocate_exact_size(vec2(ui.available_width(), grid.height), Sense::click());
        response
            .widget_info(|| WidgetInfo::labeled(Role::Grid, true, "The grid; the counts above the map list its cells"));
        let origin = rect.min + vec2(indent, 0.0);
        let pointed = response.hover_pos().and_then(|pos| grid.channel_at(pos.x - origin.x, pos.y - origin.y));
        paint(scene, &grid, origin, by_leader, pointed, ui);
        let Some(pointed) = pointed.map(|index| channels[index]) else { return };
        if response.on_hover_ui_at_pointer(|ui| describe(scene, pointed, ui)).clicked() {
            commands.push(Command::select(pointed.channel));
        }
    });
}

fn paint(scene: &Scene, grid: &Grid, origin: egui::Pos2, by_leader: bool, pointed: Option<usize>, ui: &Ui) {
    let (tokens, painter) = (scene.tokens, ui.painter());
    let side = grid.pitch - if grid.pitch > 12.0 { 2.0 } else { 1.0 };
    let (mut layer, mut marked, selected) = (Mesh::default(), Vec::new(), scene.view.focus.channel());
    for block in &grid.blocks {
        let at = origin + vec2(4.0 - NAME_WIDTH, block.top);
        let name = block.topic.filter(|_| ui.clip_rect().expand(size::SMALL).contains(at));
        if let Some(name) = name.and_then(|topic| elide(topic.as_str(), size::SMALL, NAME_WIDTH - 8.0)) {
            painter.text(at, Align2::LEFT_TOP, name, small(), tokens.muted);
        }
        for index in block.channels.clone() {
            let (channel, corner) = (&scene.channels[index], grid.corner(block, index));
            let cell = Rect::from_min_size(origin + egui::Vec2::from(corner), egui::Vec2::splat(side));
            match channel.leader.filter(|_| by_leader) {
                Some(leader) => quad(&mut layer, cell, tokens.node(leader)),
                None => add_cell(&mut layer, cell, channel.condition(), tokens),
            }
            if pointed == Some(index) || selected == Some(channel.channel) {
                marked.push(cell);
            }
        }
    }
    painter.add(layer);
    for cell in marked {
        painter.rect_stroke(cell, 0.0, Stroke::new(1.5, tokens.cursor), StrokeKind::Outside);
    }
}

/// Each condition has its own shape, so that its meaning does not depend on colour alone.
fn add_cell(layer: &mut Mesh, cell: Rect, condition: Condition, tokens: &Tokens) {
    let (calm, colour) = (tokens.tinted_bar(tokens.good).0, colour_of(condition, tokens));
    match condition {
        Condition::Healthy => quad(layer, cell, calm),
        Condition::Degraded => {
            quad(layer, cell, calm);
            quad(layer, cell.with_min_y(cell.bottom() - (cell.height() * 0.35).round()), colour);
        }
        Condition::BelowMinimum => quad(layer, cell, colour),
        Condition::Leaderless => {
            quad(layer, cell, colour);
            quad(layer, cell.shrink((cell.width() * 0.25).round()), tokens.ground);
        }
    }
}

pub(super) fn colour_of(condition: Condition, tokens: &Tokens) -> Color32 {
    match condition {
        Condition::Healthy => tokens.muted,
        Condition::Degraded => tokens.waiting,
        Condition::BelowMinimum | Condition::Leaderless => tokens.fault,
    }
}

fn show_legend(scene: &Scene, by_leader: bool, ui: &mut Ui) {
    let problems = &Condition::PROBLEMS[..if by_leader { 1 } else { Condition::PROBLEMS.len() }];
    for problem in problems.iter().rev() {
        let Some(label) = scene.model.problem_label(*problem) else { continue };
        let galley = ui.painter().layout_no_wrap(label.to_owned(), small(), scene.tokens.muted);
        let (_, rect) = ui.allocate_space(galley.size() + vec2(14.0, 0.0));
        let mut layer = Mesh::default();
        add_cell(&mut layer, Rect::from_min_size(rect.min + vec2(0.0, 1.0), vec2(10.0, 10.0)), *problem, scene.tokens);
        ui.painter().add(layer);
        ui.painter().galley(rect.min + vec2(14.0, 0.0), galley, scene.tokens.muted);
    }
}

fn describe(scene: &Scene, channel: ChannelState, ui: &mut Ui) {
    ui.set_max_width(ui.spacing().tooltip_width);
    ui.label(format!("{}: {}", channel.channel, condition_label(scene.model, channel.condition())));
    if let Some(leader) = channel.leader {
        ui.label(RichText::new(format!("{} {leader}", scene.model.terms().leader)).color(scene.tokens.node(leader)));
    }
    Item::Channel(channel).reason(scene.instant()).into_iter().for_each(|reason| _ = ui.weak(reason));
}
