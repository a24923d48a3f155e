//! Paints every partition or queue as a row of records, and the selected record below them.

pub(super) mod row;

use egui::{Align, Layout, RichText, Ui, UiBuilder, vec2};

use self::row::RowStyle;
use crate::app::command::Command;
use crate::app::fonts;
use crate::layout::Thing;
use crate::layout::topics::{Heading, Line, Phrase};
use crate::model::text_of;
use crate::panels::{Scene, queue, record};
use crate::typography::{Bold, size};

/// The height of every line, in points.
pub(super) const LINE_HEIGHT: f32 = 48.0;

/// Paints the panel.
pub(crate) fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (model, at, contents) = (scene.model, scene.instant(), &scene.model.layouts().contents);
    show_selection(scene, ui, commands);
    egui::Panel::bottom(ui.scope_id().with("legend")).frame(egui::Frame::NONE).show_separator_line(false).show(
        ui,
        |ui| {
            ui.horizontal(|ui| {
                ui.add_space(8.0);
                row::legend(scene, contents.legend, size::SMALL, ui);
                let hint = format!("Click a {} to see it.", model.terms().record);
                ui.label(RichText::new(hint).small().color(scene.tokens.muted));
            });
        },
    );
    let lines = scene.cached("lines of records", || (contents.lines)(at));
    if lines.is_empty() {
        ui.weak(format!("No {} exists at this time.", model.terms().partition));
    }
    ui.spacing_mut().item_spacing.y = 0.0;
    egui::ScrollArea::vertical().auto_shrink(false).show_rows(ui, LINE_HEIGHT, lines.len(), |ui, visible| {
        for index in visible {
            let (_, rect) = ui.allocate_space(vec2(ui.available_width(), LINE_HEIGHT));
            let rect = rect.shrink2(vec2(8.0, 0.0));
            let mut ui = ui.new_child(UiBuilder::new().max_rect(rect).id_salt(index));
            match lines[index] {
                Line::Heading(source, reader) => {
                    let heading = scene.cached(("heading", index), || (contents.heading)(at, source, reader));
                    show_heading(scene, Heading::clone(&heading), &mut ui, commands);
                }
                Line::Row(channel, reader) => {
                    let row = (contents.row)(at, channel, reader, RowStyle::PANEL.room(rect.width()));
                    row::paint(scene, &row, RowStyle::PANEL, &ui, commands);
                }
            }
        }
    });
}

fn show_heading(scene: &Scene, heading: Heading, ui: &mut Ui, commands: &mut Vec<Command>) {
    let colour = |phrase: &Phrase, normal| if phrase.is_trouble { scene.tokens.waiting } else { normal };
    ui.add_space(6.0);
    ui.horizontal(|ui| {
        ui.with_layout(Layout::right_to_left(Align::Center), |ui| {
            for (text, experiment) in heading.experiments.into_iter().rev() {
                let command = Command::Try(experiment);
                let tip = "Run again with this change, and compare";
                if scene.view.offers(&command) && ui.button(text).on_hover_text(tip).clicked() {
                    commands.push(command);
                }
            }
            ui.with_layout(Layout::left_to_right(Align::Center), |ui| {
                ui.add_space(4.0);
                ui.add(egui::Label::new(RichText::new(heading.title).size(size::LARGE).bold()).truncate());
                let reader = RichText::new(&heading.reader.text).color(colour(&heading.reader, scene.tokens.text));
                ui.add(egui::Label::new(reader).truncate());
            });
        });
    });
    let mut members = egui::text::LayoutJob::default();
    for (index, member) in heading.members.iter().enumerate() {
        let format =
            egui::TextFormat::simple(egui::FontId::proportional(size::SMALL), colour(member, scene.tokens.muted));
        members.append(&format!("{}{}", if index == 0 { " " } else { "    " }, member.text), 0.0, format);
    }
    ui.add(egui::Label::new(members).truncate());
}

/// Shows the content and the history of the selected record or message.
fn show_selection(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let model = scene.model;
    let (name, sent) = match scene.view.focus.thing {
        Some(Thing::Record(record)) => (record.to_string(), model.records().sent(record)),
        Some(Thing::Message(id)) => (format!("message {}", model.message_name(id)), model.queues().published(id)),
        _ => return,
    };
    let height = (ui.available_height() / 3.0).min(190.0);
    egui::Panel::bottom(ui.scope_id().with("record")).exact_size(height).show(ui, |ui| {
        ui.add_space(4.0);
        ui.horizontal(|ui| {
            ui.label(RichText::new(name).size(size::LARGE));
            if ui.link("close").clicked() {
                commands.push(Command::Event(scene.view.focus.event));
            }
        });
        egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
            if let Some(text) = sent.and_then(|index| text_of(&model.events()[index])) {
                for (label, value) in
                    [("key", &text.key), ("value", &text.value)].into_iter().filter(|(_, it)| !it.is_empty())
                {
                    ui.label(RichText::new(format!("{label:<6}{}", fonts::readable(ui.ctx(), value).0)).monospace());
                }
            }
            match &scene.life {
                Some(life) => record::show_life(scene, life, ui, commands),
                None => queue::message::show_history(scene, ui, commands),
            }
        });
    });
}
