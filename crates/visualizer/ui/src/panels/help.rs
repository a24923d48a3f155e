//! Paints the help overlay: the keys and the legend, side by side.

use egui::{Align2, RichText, Ui, Vec2};

use crate::app::command::Command;
use crate::app::keys;
use crate::panels::overlays::framed;
use crate::panels::{Scene, crown, queue, small};

/// The width at which nothing wraps.
const WIDTH: f32 = 880.0;

/// Paints the help while it is open.
pub fn ui(scene: &Scene, context: &egui::Context, commands: &mut Vec<Command>) {
    if !scene.view.overlays.help {
        return;
    }
    let screen = context.content_rect();
    let area = egui::Area::new(egui::Id::unique("help")).order(egui::Order::Foreground);
    area.anchor(Align2::CENTER_CENTER, Vec2::ZERO).show(context, |ui| {
        framed(ui, WIDTH.min(screen.width() - 30.0), |ui| {
            ui.spacing_mut().item_spacing.y = 1.0;
            // Keep rows low, so that all fit into a small window.
            ui.spacing_mut().interact_size.y = 14.0;
            ui.horizontal(|ui| {
                ui.label(RichText::new("Keys and legend").strong());
                if ui.small_button("Close").clicked() {
                    commands.push(Command::Help);
                }
            });
            let height = (screen.height() - 60.0).min(keys::TABLE.len() as f32 * 15.0 + 24.0);
            egui::ScrollArea::both().max_height(height).min_scrolled_height(height).show(ui, |ui| {
                ui.horizontal_top(|ui| {
                    ui.vertical(|ui| show_keys(scene, ui));
                    ui.separator();
                    ui.vertical(|ui| {
                        ui.label(RichText::new("Legend").strong());
                        show_legend(scene, ui);
                    });
                });
            });
        });
    });
}

fn show_keys(scene: &Scene, ui: &mut Ui) {
    ui.label(RichText::new("Keys").strong());
    egui::Grid::new("keys").num_columns(2).spacing([8.0, 1.0]).show(ui, |ui| {
        for (keys, action) in keys::TABLE {
            let action = if scene.model.has_queues() {
                queue::help::key_action(scene.model, keys, action)
            } else {
                Some(*action)
            };
            let Some(action) = action else { continue };
            ui.label(RichText::new(*keys).font(egui::FontId::monospace(10.5)).color(scene.tokens.link));
            ui.label(RichText::new(action).font(small()));
            ui.end_row();
        }
    });
}

fn show_legend(scene: &Scene, ui: &mut Ui) {
    let tokens = scene.tokens;
    if scene.model.has_queues() {
        return show_signs(ui, &queue::help::legend(scene.model, tokens));
    }
    let (rect, _) = ui.allocate_exact_size(Vec2::new(300.0, 40.0), egui::Sense::hover());
    let painter = ui.painter_at(rect);
    for (x, filled, text) in [(10.0, true, "leads, or is controller"), (170.0, false, "preferred leader")] {
        let at = rect.left_top() + Vec2::new(x, 10.0);
        crown(&painter, at, 12.0, filled, tokens.text);
        painter.text(at + Vec2::new(12.0, 0.0), Align2::LEFT_CENTER, text, small(), tokens.text);
    }
    for (i, colour) in tokens.epochs.iter().enumerate() {
        let at = egui::Rect::from_min_size(rect.left_top() + Vec2::new(i as f32 * 26.0, 24.0), Vec2::new(24.0, 14.0));
        painter.rect_filled(at, 0.0, *colour);
        painter.text(at.center(), Align2::CENTER_CENTER, i, small(), crate::theme::Tokens::on(*colour));
    }
    let at = rect.left_top() + Vec2::new(138.0, 31.0);
    painter.text(at, Align2::LEFT_CENTER, "colours of leader epochs", small(), tokens.text);
    let rows: [(&str, egui::Color32, &str); 16] = [
        ("\u{26a0}", tokens.violation_text, "a violation: what an oracle found"),
        ("\u{26a1}", tokens.fault, "a fault; hatched while it lasts"),
        ("\u{25b2}", tokens.waiting, "out of sync, or a warning"),
        ("\u{2716}", tokens.fault, "down"),
        ("8.1 s", tokens.waiting, "hatched on the timeline: a service waits, or no one leads or owns a partition"),
        ("lag", tokens.waiting, "records that a group has still to process"),
        ("HW", tokens.text, "high watermark: triangle of a replica, dashed line of the leader"),
        ("LEO", tokens.text, "log end: bar at the end of a row"),
        ("\u{2260}", tokens.violation_text, "framed: differs from the leader at these offsets"),
        ("\u{270f}", tokens.link, "a note of yours"),
        ("///", tokens.absent, "below a row, struck through: records that were truncated"),
        ("skull", tokens.violation_text, "acknowledged, and lost"),
        ("\u{25b6}", tokens.good, "flag: processed up to here; hollow: position of a consumer"),
        ("\u{25b6}", tokens.kafka, "triangle on the map: a Kafka message; cross: lost; bar before it: held"),
        ("\u{25c6}", tokens.zookeeper, "diamond on the map: a ZooKeeper message"),
        ("| |", tokens.fault, "two bars across a dashed line: cut both ways; one bar: cut one way"),
    ];
    show_signs(ui, &rows);
}

fn show_signs(ui: &mut Ui, rows: &[(&str, egui::Color32, &str)]) {
    egui::Grid::new("legend").num_columns(2).spacing([8.0, 1.0]).show(ui, |ui| {
        for (sign, colour, meaning) in rows.iter().copied() {
            ui.label(RichText::new(sign).font(small()).color(colour));
            ui.label(RichText::new(meaning).font(small()));
            ui.end_row();
        }
    });
}
