//! Draws the screen shown while no trace is open, and the progress of a loading trace.

use std::path::PathBuf;

use egui::{Key, Modifiers, RichText, Ui};

use crate::app::App;
use crate::app::command::Command;
use crate::model::Loading;
use crate::panels;
use crate::typography::{Bold, size};

/// A trace that is loading.
pub(super) struct Opening {
    pub path: PathBuf,
    pub loading: Loading,
    /// Whether the trace opens beside the current one.
    pub beside: bool,
}

impl Opening {
    /// Shows a progress bar and a cancel button.
    pub fn progress(&self, ui: &mut Ui) {
        let progress = self.loading.progress();
        ui.label(format!("Opening {}", self.path.display()));
        let events = crate::layout::grouped(progress.events);
        ui.add(egui::ProgressBar::new(progress.fraction()).desired_width(320.0).text(format!("{events} events")));
        if ui.button("Cancel").clicked() {
            self.loading.cancel();
        }
    }
}

impl App {
    /// Draws the screen shown while no trace is open.
    pub(super) fn show_welcome(&mut self, ui: &mut Ui, commands: &mut Vec<Command>) {
        for (key, command) in [(Key::O, Command::AskFile), (Key::R, Command::AskRun)] {
            if ui.input_mut(|input| input.consume_key(Modifiers::COMMAND, key)) {
                commands.push(command);
            }
        }
        if self.welcome_dialogs.any() && ui.input_mut(|input| input.consume_key(Modifiers::NONE, Key::Escape)) {
            self.welcome_dialogs = Default::default();
        }
        // A trace named on the command line opens, or fails to, without the gallery behind it.
        if self.start_state.has_shown_gallery() || (self.opening.is_none() && self.failure.is_none()) {
            self.gallery_ui(ui, commands);
        } else {
            self.show_opening(ui, commands);
        }
        panels::overlays::file_field(ui.ctx(), &mut self.welcome_dialogs.file, commands);
        panels::run::start(ui.ctx(), &mut self.welcome_dialogs.run, commands);
    }

    /// Draws the editor, and beside it the text of its scenario until that has run.
    pub(super) fn show_new_scenario(&mut self, ui: &mut Ui, commands: &mut Vec<Command>) {
        let (Some(editor), tokens) = (&mut self.editor, self.settings.theme.tokens()) else { return };
        panels::editor::ui(editor, None, tokens, ui, commands);
        let frame = egui::Frame::NONE.fill(tokens.ground).inner_margin(24.0);
        egui::CentralPanel::default().frame(frame).show(ui, |ui| {
            self.running.iter().for_each(|running| panels::run::progress(ui, running, commands));
            self.opening.iter().for_each(|opening| opening.progress(ui));
            self.failure.iter().for_each(|failure| _ = ui.colored_label(tokens.violation_text, failure));
            panels::editor::show_text(editor, tokens, ui);
        });
    }

    /// Draws the progress of the trace that is loading, or else the reason why it cannot be opened.
    pub(super) fn show_opening(&self, ui: &mut Ui, commands: &mut Vec<Command>) {
        egui::CentralPanel::default().show(ui, |ui| {
            ui.vertical_centered(|ui| {
                ui.add_space(ui.available_height() * 0.3);
                ui.label(RichText::new("Odradek").size(size::TITLE).bold());
                if let Some(opening) = &self.opening {
                    return opening.progress(ui);
                }
                let colour = self.settings.theme.tokens().violation_text;
                ui.label(RichText::new("\u{26a0} This trace cannot be opened.").color(colour));
                ui.label(self.failure.as_deref().unwrap_or_default());
                ui.add_space(8.0);
                for (text, command) in [
                    ("Scenarios", Command::Gallery),
                    ("Open\u{2026}", Command::AskFile),
                    ("Open the bundled example", Command::OpenExample),
                ] {
                    if self.is_on_desktop() && ui.button(text).clicked() {
                        commands.push(command);
                    }
                }
            });
        });
    }
}
