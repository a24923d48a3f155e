//! Paints the map.

mod canvas;
mod cards;
mod input;
mod ways;
mod wires;

use egui::Ui;

use crate::app::command::Command;
use crate::layout::map::{MapOptions, map_at};
use crate::panels::Scene;
use crate::run::{fork_time, is_postponed};
use canvas::Canvas;
use input::Offer;

/// In a narrower window, the map has this width and scrolls sideways. In points.
const MIN_WIDTH: f32 = 560.0;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    super::counts::ui(scene, ui, commands);
    ways::ui(scene, ui);
    if ui.ctx().content_rect().width() >= MIN_WIDTH {
        return show_map(scene, ui, commands);
    }
    egui::ScrollArea::horizontal().show(ui, |ui| {
        ui.set_width(MIN_WIDTH);
        show_map(scene, ui, commands);
    });
}

fn show_map(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (rect, _) = ui.allocate_exact_size(ui.available_size().max(egui::Vec2::ZERO), egui::Sense::hover());
    let (model, view, focus) = (scene.model, scene.view, scene.view.focus);
    let fork_time = fork_time(model, focus.event);
    let options = MapOptions {
        size: (rect.width(), rect.height()),
        time: view.now(model),
        selected: focus.channel(),
        reduced_motion: view.reduced_motion,
        can_inject: view.is_on_desktop && fork_time.is_ok(),
    };
    let inputs = ("map", format!("{options:?}"));
    let map = scene.cached(inputs, || map_at(model, &scene.state, focus.event, &options));
    let canvas = Canvas { painter: ui.painter_at(rect), origin: rect.min, scale: map.scale, tokens: scene.tokens };
    let seconds = (view.playing && !view.reduced_motion).then_some(view.clock / 1e9);

    map.zones.iter().for_each(|zone| _ = canvas.painter.rect_filled(canvas.rect(*zone), 8.0, scene.tokens.raised));
    map.wires.iter().for_each(|wire| canvas.wire(wire, seconds));
    map.cards.iter().for_each(|card| canvas.card(card, card.node().is_some() && card.node() == focus.node));
    map.chips.iter().for_each(|chip| canvas.chip(chip));
    map.piles.iter().for_each(|pile| canvas.pile(pile));
    map.wires.iter().filter_map(|wire| wire.cross).for_each(|at| canvas.cut(at));
    map.labels.iter().for_each(|label| canvas.label(label));
    map.crowns.iter().for_each(|(at, broker)| canvas.moving_crown(*at, *broker));
    let offer = match fork_time {
        _ if !view.is_on_desktop => Offer::Nothing,
        Ok(time) if !is_postponed(time, model.at(focus.event)) => Offer::Faults("at this moment"),
        Ok(_) => Offer::Faults("at the end of the warm-up"),
        Err(reason) if model.plan().is_some() => Offer::Refusal(reason),
        Err(_) => Offer::Nothing,
    };
    input::handle(scene, ui, &canvas, &map, &offer, commands);
}
