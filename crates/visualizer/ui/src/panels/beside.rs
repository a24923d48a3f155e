//! Paints the comparison of two traces: their review, their first difference, and their differences at the focus.

use egui::{RichText, Ui};
use figures::review::{Judgement, Kind, Review};
use state::Change;

use crate::app::command::Command;
use crate::app::fonts;
use crate::layout::format_time;
use crate::layout::moments::Moment;
use crate::model::{At, Divergence, Model};
use crate::panels::{Scene, mark};
use crate::theme::thin;
use crate::typography::{Bold, prose, size};

const ROW_HEIGHT: f32 = 18.0;

/// Describes the first difference, with a link to it.
pub fn first_difference(
    scene: &Scene,
    other: &Model,
    divergence: Option<&Divergence>,
    ui: &mut Ui,
    commands: &mut Vec<Command>,
) {
    let names = ["run 1", "run 2"].map(str::to_owned);
    let description = divergence.map(|divergence| divergence.describe([scene.model, other], &names));
    summary(scene, description.as_ref(), ui, commands);
}

/// Paints the headline and the detail of the first difference. `None` means that the traces are equal.
pub(crate) fn summary(scene: &Scene, description: Option<&[String; 2]>, ui: &mut Ui, commands: &mut Vec<Command>) {
    ui.add_space(2.0);
    ui.with_layout(egui::Layout::right_to_left(egui::Align::Min), |ui| {
        if ui.button("Close the second trace").clicked() {
            commands.push(Command::CloseBeside);
        }
        if ui.button("Keep only the second").on_hover_text("Close the first trace, and show the second alone").clicked()
        {
            commands.push(Command::KeepBeside);
        }
        ui.vertical(|ui| {
            ui.horizontal_wrapped(|ui| {
                let Some([headline, detail]) = description else {
                    ui.label("Both traces are equal.");
                    return;
                };
                let link = ui.link(RichText::new(format!("\u{2260} {headline}")).color(scene.tokens.link));
                if link.on_hover_text("Go to the first difference").clicked() {
                    commands.push(Command::FirstDifference);
                }
                ui.label(fonts::readable(ui.ctx(), &prose(detail)).0.as_ref());
            });
        });
    });
    ui.add_space(2.0);
}

/// Paints the name, the title and the result of one run.
pub(crate) fn run_heading(scene: &Scene, name: &str, title: &str, result: &str, ui: &mut Ui) {
    egui::Frame::NONE.inner_margin(egui::Margin::symmetric(8, 4)).show(ui, |ui| {
        ui.horizontal_wrapped(|ui| {
            ui.label(RichText::new(name).size(size::LARGE).bold());
            ui.label(RichText::new(title).color(scene.tokens.muted));
        });
        ui.label(fonts::readable(ui.ctx(), &prose(result)).0);
    });
}

/// Paints the settings, guarantees and figures in which the two runs differ. A click on a row goes to its moment, or else
/// to the first difference.
pub(crate) fn review(
    scene: &Scene,
    (review, moments): (&Review, &[Option<Moment>]),
    names: &[String; 2],
    ui: &mut Ui,
    commands: &mut Vec<Command>,
) {
    /// Further rows scroll.
    const MAX_HEIGHT: f32 = 7.0 * ROW_HEIGHT;
    if review.judgement() == Judgement::Same {
        return;
    }
    let (tokens, width) = (scene.tokens, ui.available_width());
    let cells = |ui: &mut Ui, cells: [&str; 5], colour| {
        ui.horizontal(|ui| {
            ui.set_height(ROW_HEIGHT);
            // A cell also takes the room of the empty ones after it.
            let widths = [66.0, 0.22 * width, 0.07 * width, 0.07 * width, (0.64 * width - 116.0).max(0.0)];
            let last = cells.iter().rposition(|cell| !cell.is_empty()).unwrap_or(0);
            for (index, cell) in cells.into_iter().enumerate().take(last + 1) {
                let size =
                    egui::vec2(if index == last { widths[index..].iter().sum() } else { widths[index] }, ROW_HEIGHT);
                ui.allocate_ui_with_layout(size, egui::Layout::left_to_right(egui::Align::Center), |ui| {
                    ui.set_width(size.x);
                    ui.add(
                        egui::Label::new(RichText::new(fonts::readable(ui.ctx(), &prose(cell)).0).color(colour))
                            .truncate()
                            .selectable(false),
                    );
                });
            }
        })
        .response
        .rect
    };
    egui::ScrollArea::vertical().max_height(MAX_HEIGHT).min_scrolled_height(MAX_HEIGHT).show(ui, |ui| {
        ui.spacing_mut().item_spacing.y = 0.0;
        cells(ui, ["", "", &names[0], &names[1], &review.caption().unwrap_or_default()], tokens.muted);
        for (index, (row, moment)) in review.rows.iter().zip(moments).enumerate() {
            let colour = match (row.judgement, row.kind) {
                (Judgement::Worse, _) => tokens.violation_text,
                (_, Kind::Warning) => tokens.waiting,
                (Judgement::Same, _) => tokens.muted,
                _ => tokens.text,
            };
            let note = moment.as_ref().map(|moment| moment.text.as_str()).or(row.note.as_deref()).unwrap_or_default();
            let rect = cells(ui, [row.label(), &row.name, &row.values[0], &row.values[1], note], colour);
            let response = mark(ui, rect, index, &format!("go to the moment of {}", row.name));
            if response.hovered() {
                ui.painter().rect_filled(rect, 2.0, thin(tokens.link, 0.1));
            }
            let response = if note.is_empty() { response } else { response.on_hover_text(note) };
            if response.on_hover_cursor(egui::CursorIcon::PointingHand).clicked() {
                commands.push(moment.as_ref().map_or(Command::FirstDifference, |moment| {
                    let selection = moment.channel.map(Command::select);
                    Command::Together([Command::GoTo(At::Time(moment.at))].into_iter().chain(selection).collect())
                }));
            }
        }
    });
    ui.add_space(2.0);
}

/// Lists the differences at the focus.
pub fn differences(scene: &Scene, names: &[String; 2], changes: &[Change], ui: &mut Ui) {
    let time = format_time(scene.model.at(scene.view.focus.event));
    let count = match changes.len() {
        0 => format!("Nothing differs at {time}."),
        1 => format!("One value differs at {time}:"),
        count => format!("{count} values differ at {time}:"),
    };
    let width = ui.available_width();
    let row = |ui: &mut Ui, cells: [&str; 4], colours: [egui::Color32; 4]| {
        ui.horizontal(|ui| {
            for ((text, colour), share) in cells.into_iter().zip(colours).zip([0.2, 0.14, 0.31, 0.31]) {
                let label = egui::Label::new(RichText::new(text).color(colour).size(size::BODY)).truncate();
                ui.allocate_ui_with_layout(
                    egui::vec2(width * share, ROW_HEIGHT),
                    egui::Layout::left_to_right(egui::Align::Center),
                    |ui| {
                        ui.set_width(width * share);
                        ui.add(label);
                    },
                );
            }
        });
    };
    let tokens = scene.tokens;
    ui.spacing_mut().item_spacing.y = 0.0;
    row(ui, [&count, "", &names[0], &names[1]], [tokens.text, tokens.muted, tokens.muted, tokens.muted]);
    egui::ScrollArea::vertical().auto_shrink(false).show_rows(ui, ROW_HEIGHT, changes.len(), |ui, rows| {
        for change in &changes[rows] {
            let cells = [change.subject.as_str(), change.field, &change.before, &change.after];
            row(ui, cells, [tokens.text, tokens.muted, tokens.text, tokens.text]);
        }
    });
}
