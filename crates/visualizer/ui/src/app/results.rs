//! Shows the results of a sweep, and the way back to them from one of their runs.

use std::path::Path;

use egui::Ui;

use crate::app::App;
use crate::app::command::Command;
use crate::model::results::Results;
use crate::panels;

impl App {
    /// Closes the open trace, and shows the results in a folder.
    ///
    /// # Errors
    /// The reason why the folder has no results that can be read.
    pub fn show_results(&mut self, folder: &Path) -> Result<(), String> {
        self.results = Some(Results::read(folder)?);
        self.close_trace();
        Ok(())
    }

    /// Draws the bar above the results or above one of their runs, and the results unless a trace is open.
    pub(super) fn results_ui(&mut self, ui: &mut Ui, commands: &mut Vec<Command>) {
        let (Some(results), tokens) = (&self.results, self.settings.theme.tokens()) else { return };
        egui::Panel::top("results").show(ui, |ui| {
            ui.horizontal(|ui| {
                let (text, command) = match self.session {
                    Some(_) => ("Back to the findings", Command::Open(results.folder.clone())),
                    None => ("Scenarios", Command::Gallery),
                };
                commands.extend(ui.button(text).clicked().then_some(command));
                ui.colored_label(tokens.muted, results.folder.display().to_string());
                if self.session.is_none() {
                    self.running.iter().for_each(|running| panels::run::progress(ui, running, commands));
                    self.opening.iter().for_each(|opening| opening.progress(ui));
                    self.failure.iter().for_each(|failure| _ = ui.colored_label(tokens.violation_text, failure));
                }
            });
        });
        if self.session.is_none() {
            let frame = egui::Frame::NONE.fill(tokens.panel).inner_margin(egui::Margin::symmetric(24, 12));
            egui::CentralPanel::default()
                .frame(frame)
                .show(ui, |ui| panels::results::ui(results, tokens, ui, commands));
            panels::run::start(ui.ctx(), &mut self.welcome_dialogs.run, commands);
        }
    }
}

/// Whether a path is the folder of a table of crash points or of a sweep.
pub fn has_results(path: &Path) -> bool {
    Results::is_in(path)
}
