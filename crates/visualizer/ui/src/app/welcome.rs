//! Draws the welcome screen and the progress of a loading trace.

use std::path::PathBuf;

use egui::{RichText, Ui};

use crate::app::App;
use crate::app::command::Command;
use crate::model::Loading;
use crate::panels;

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
        let tokens = self.settings.theme.tokens();
        egui::CentralPanel::default().show(ui, |ui| {
            ui.vertical_centered(|ui| {
                ui.add_space(ui.available_height() * 0.3);
                ui.heading("Odradek");
                if let Some(opening) = &self.opening {
                    opening.progress(ui);
                    return;
                }
                match &self.failure {
                    Some(failure) => {
                        ui.label(RichText::new("\u{26a0} This trace cannot be opened.").color(tokens.violation_text));
                        ui.label(failure);
                    }
                    None => {
                        ui.label("Replay a recorded run, and see the cause.");
                    }
                }
                ui.add_space(8.0);
                if ui.button("Open\u{2026}").clicked() {
                    commands.push(Command::AskFile);
                }
                if ui.button("Open the bundled example").clicked() {
                    commands.push(Command::OpenExample);
                }
                if ui.button("Run a scenario\u{2026}").clicked() {
                    commands.push(Command::AskRun);
                }
                ui.label(RichText::new("or drop a trace on this window").color(tokens.muted));
                if let Some(running) = &self.running {
                    panels::run::progress(ui, running, commands);
                }
            });
        });
        panels::overlays::file_field(ui.ctx(), &mut self.welcome_dialogs.file, commands);
        panels::run::start(ui.ctx(), &mut self.welcome_dialogs.run, commands);
    }
}
