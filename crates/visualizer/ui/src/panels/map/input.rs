//! Makes the map's shapes clickable, and gives them tooltips, context menus and labels for screen readers.

use egui::{Response, Ui, Vec2};
use trace::Name;

use super::canvas::Canvas;
use crate::app::command::Command;
use crate::layout::counts::describe_longest_wait;
use crate::layout::map::content::Status;
use crate::layout::map::{Card, MapLayout, Subject};
use crate::model::service_of;
use crate::panels::{Scene, mark};
use crate::run::QuickFault;

/// The pointer hits a line within this many units.
const REACH: f32 = 6.0;

/// The content of the context menus.
pub(super) enum Offer {
    /// Faults can be added. The text says when they would begin.
    Faults(&'static str),
    /// The reason why no fault can be added.
    Refusal(String),
    /// The trace has no plan, or the app cannot start runs, so there are no menus.
    Nothing,
}

impl Offer {
    fn menu(&self, response: &Response, add_faults: impl FnOnce(&mut Ui)) {
        match self {
            Offer::Faults(when) => response.context_menu(|ui| {
                ui.style_mut().wrap_mode = Some(egui::TextWrapMode::Extend);
                ui.weak(format!("Run again, and {when}:"));
                add_faults(ui);
            }),
            Offer::Refusal(reason) => response.context_menu(|ui| {
                ui.weak(reason);
            }),
            Offer::Nothing => None,
        };
    }
}

/// Adds the shapes as widgets. A later widget covers an earlier one.
pub(super) fn handle(
    scene: &Scene,
    ui: &Ui,
    canvas: &Canvas,
    map: &MapLayout,
    offer: &Offer,
    commands: &mut Vec<Command>,
) {
    handle_wires(ui, canvas, map, offer, commands);
    for (i, card) in map.cards.iter().enumerate() {
        let response = mark(ui, canvas.rect(card.rect), ("card", i), &card.description);
        if response.clicked() {
            commands.extend(match card.subject {
                Subject::Broker(node) | Subject::Node(node) => Some(Command::Node(node)),
                Subject::Service(service) => Some(Command::Service(service)),
                Subject::Exchange | Subject::Group => None,
            });
        }
        node_menu(&response, map, card, offer, commands);
        response.on_hover_ui(|ui| {
            ui.label(&card.description);
            let service = match card.subject {
                Subject::Node(node) => service_of(node),
                Subject::Service(service) => Some(service),
                _ => None,
            };
            if card.is_waiting
                && let Some(reason) = service.and_then(|it| describe_longest_wait(scene.instant(), Some(it)))
            {
                ui.colored_label(scene.tokens.waiting, reason);
            }
        });
    }
    for (i, chip) in map.chips.iter().enumerate() {
        let response = mark(ui, canvas.rect(chip.rect), ("chip", i), &chip.description);
        if response.clicked() {
            commands.push(chip.channel.map_or(Command::Node(chip.broker), Command::select));
        }
        if let Some(card) = map.cards.iter().find(|card| card.node() == Some(chip.broker)) {
            node_menu(&response, map, card, offer, commands);
        }
        response.on_hover_ui(|ui| {
            ui.label(&chip.description);
            // The first line repeats the description.
            for line in chip.details.iter().skip(1) {
                ui.weak(line);
            }
        });
    }
}

/// Gives each line a small widget: under the pointer for the nearest line, and at its middle for the others.
fn handle_wires(ui: &Ui, canvas: &Canvas, map: &MapLayout, offer: &Offer, commands: &mut Vec<Command>) {
    let pointer = ui.ctx().pointer_latest_pos().filter(|pos| canvas.rect(map.bounds).contains(*pos));
    let nearest = pointer.and_then(|pos| {
        let distances = map.wires.iter().map(|wire| wire.path.distance(canvas.point(pos))).enumerate();
        let (index, _) = distances.filter(|(_, distance)| *distance < REACH).min_by(|a, b| a.1.total_cmp(&b.1))?;
        Some((index, pos))
    });
    let others = map.wires.iter().enumerate().filter(|(i, _)| nearest.is_none_or(|(index, _)| index != *i));
    for (i, pos) in others.map(|(i, wire)| (i, canvas.pos(wire.path.along(0.5)))).chain(nearest) {
        let wire = &map.wires[i];
        let description = format!("{}: {}", wire.name, wire.state);
        // The id does not depend on the index, so that an open menu stays with its line during playback.
        let namesakes = map.wires[..i].iter().filter(|other| other.name == wire.name).count();
        let area = egui::Rect::from_center_size(pos, Vec2::splat(2.0 * REACH));
        let response = mark(ui, area, ("wire", &wire.name, namesakes), &description);
        if let Some((one, other)) = wire.nodes.filter(|_| wire.cross.is_none()) {
            offer.menu(&response, |ui| {
                fault_button(
                    ui,
                    format!("Cut the link between {one} and {other}"),
                    QuickFault::Cut(one, other),
                    commands,
                );
            });
        }
        response.on_hover_text(description);
    }
}

fn node_menu(response: &Response, map: &MapLayout, card: &Card, offer: &Offer, commands: &mut Vec<Command>) {
    let Some(node) = card.node() else { return };
    if matches!(card.status, Status::Down | Status::Absent) && matches!(offer, Offer::Faults(_)) {
        return Offer::Refusal(format!("{node} is not running at this moment.")).menu(response, |_| {});
    }
    offer.menu(response, |ui| {
        fault_button(ui, format!("Crash {node}"), QuickFault::Crash(node), commands);
        fault_button(ui, format!("Pause {node}"), QuickFault::Pause(node), commands);
        fault_button(ui, format!("Cut off {node}"), QuickFault::Isolate(node), commands);
        // Links without a flow have no line to click on.
        ui.menu_button("Cut its link to", |ui| {
            let others: Vec<Name> = map.cards.iter().filter_map(Card::node).filter(|other| *other != node).collect();
            egui::ScrollArea::vertical().max_height(320.0).show(ui, |ui| {
                for other in others {
                    fault_button(ui, other.to_string(), QuickFault::Cut(node, other), commands);
                }
            });
        });
    });
}

fn fault_button(ui: &mut Ui, text: String, fault: QuickFault, commands: &mut Vec<Command>) {
    if ui.button(text).clicked() {
        commands.push(Command::Inject(fault));
        ui.close();
    }
}
