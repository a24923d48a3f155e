//! Holds the state of the gallery, and applies its actions.

use egui::Ui;

use crate::app::App;
use crate::app::beside::Beside;
use crate::app::command::Command;
use crate::app::files::{Entry, recent_entries};
use crate::app::session::Session;
use crate::panels;
use crate::panels::start::{Action, Gallery, Search};
use crate::run::{RunOptions, Variant};

/// The state of the gallery.
pub(super) struct GalleryState {
    search: Search,
    recent: Vec<Entry>,
    /// The traces that were open when the gallery was called.
    previous: Option<(Session, Option<Box<Beside>>)>,
    /// The scenario that was clicked before its variants were known.
    pub pending: Option<String>,
}

impl App {
    /// Shows the gallery of scenarios. The open trace is kept until another one opens.
    pub(in crate::app) fn show_gallery(&mut self) {
        if self.session.is_none() && self.start_state.has_shown_gallery() {
            return;
        }
        self.settings = self.settings();
        self.failure = None;
        // Scenario files may have changed since the last listing.
        self.start_state.scenarios = None;
        let mut previous = self.session.take().map(|session| (session, self.beside.take()));
        previous.iter_mut().for_each(|(session, _)| session.view.playing = false);
        let recent = recent_entries(&self.settings.recent);
        self.start_state.gallery = Some(GalleryState { search: Search::default(), recent, previous, pending: None });
    }

    /// Goes back to the trace that was open before the gallery, if there is one.
    pub(in crate::app) fn leave_gallery(&mut self) {
        let previous = self.start_state.gallery.as_mut().and_then(|gallery| gallery.previous.take());
        if let Some((mut session, beside)) = previous {
            session.view.theme = self.settings.theme;
            (self.session, self.beside, self.failure) = (Some(session), beside, None);
            self.sync_beside();
        }
    }

    /// Closes the gallery, and the trace that was open before it.
    pub(in crate::app) fn close_gallery(&mut self) {
        self.start_state.gallery = None;
    }

    /// Paints the gallery, with the progress of a run above it.
    pub(in crate::app) fn gallery_ui(&mut self, ui: &mut Ui, commands: &mut Vec<Command>) {
        self.show_gallery();
        let scenarios = self.scenarios();
        let Some(state) = &mut self.start_state.gallery else { return };
        let is_busy = self.running.is_some() || self.opening.is_some();
        let gallery = Gallery {
            scenarios: &scenarios,
            recent: &state.recent,
            previous: state.previous.as_ref().map(|(session, _)| session.model.header().scenario.as_str()),
            failure: self.failure.as_deref(),
            has_keyboard: !is_busy && !self.welcome_dialogs.any(),
            tokens: self.settings.theme.tokens(),
        };
        let action = panels::start::ui(&gallery, &mut state.search, ui);
        if is_busy {
            panels::start::progress(ui.ctx(), |ui| match (&self.running, &self.opening) {
                (Some(running), _) => panels::start::running(ui, running, commands),
                (None, opening) => opening.iter().for_each(|opening| opening.progress(ui)),
            });
        }
        match action {
            Some(Action::Run(scenario, None)) => state.pending = Some(scenario),
            Some(Action::Run(scenario, Some(variant))) => self.run_scenario(scenario, variant),
            Some(Action::Learn(language)) => {
                self.settings.language = language.to_owned();
                self.run_scenario(crate::app::lessons::SCENARIO.to_owned(), String::new());
            }
            Some(Action::Back) => self.leave_gallery(),
            Some(Action::Theme) => self.settings.theme = self.settings.theme.other(),
            Some(Action::Retry) => self.start_state.scenarios = None,
            Some(Action::Command(command)) => commands.push(command),
            None => return,
        }
        ui.ctx().request_repaint();
    }

    /// Drops the gallery's state once a trace is open, and starts a clicked scenario once its variants are known.
    pub(super) fn poll_gallery(&mut self, context: &egui::Context) {
        if self.session.is_some() {
            self.start_state.gallery = None;
        }
        let Some(scenario) = self.start_state.gallery.as_ref().and_then(|gallery| gallery.pending.clone()) else {
            return;
        };
        match self.scenarios().variants(&scenario) {
            Some(variants) => {
                let variant = Variant::preferred(&variants).map(|variant| variant.name.clone());
                self.run_scenario(scenario, variant.unwrap_or_default());
            }
            None => panels::start::poll_again(context),
        }
    }

    fn run_scenario(&mut self, scenario: String, variant: String) {
        self.start_state.gallery.iter_mut().for_each(|gallery| gallery.pending = None);
        self.failure = None;
        match (RunOptions { scenario, variant, ..RunOptions::default() }).job() {
            Ok(job) => self.start_run(job),
            Err(problem) => self.fail(problem),
        }
    }
}
