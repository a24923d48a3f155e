//! Draws an open trace: the bars, the tiled panels and the overlays.

use std::collections::BTreeMap;
use std::path::PathBuf;

use egui::{RichText, Ui};
use egui_tiles::UiResponse;
use results::shell_quote;
use trace::Name;

use crate::app::Settings;
use crate::app::apply;
use crate::app::beside::Beside;
use crate::app::command::Command;
use crate::app::editor::Editor;
use crate::app::fonts;
use crate::app::layouts::{self, Pane, Preset};
use crate::app::story::Story;
use crate::app::view::ViewState;
use crate::app::welcome::Opening;
use crate::layout::Thing;
use crate::model::{At, FocusLink, Follower, Likelihood, Model, OwnNotes};
use crate::panels::{self, Scene};
use crate::run::Running;

/// A narrower window shows one panel at a time. In points.
const MIN_TILED_WIDTH: f32 = 800.0;

/// An open trace.
pub(super) struct Session {
    pub model: Model,
    pub follower: Option<Follower>,
    /// The time on egui's clock at which the followed file last grew, in seconds.
    pub grew_at: Option<f64>,
    pub view: ViewState,
    pub story: Story,
    /// The trace's path. `None` for the bundled example.
    pub file: Option<PathBuf>,
    pub notes: OwnNotes,
    /// The result of `odradek likelihood`, if it was run.
    pub likelihood: Option<Likelihood>,
}

impl Session {
    /// The `odradek view` command that opens the current focus.
    pub fn view_command(&self) -> String {
        let event = self.model.events().get(self.view.focus.event).map(|event| At::Event(event.id));
        let at = event.map(|at| format!(" --at {at}"));
        let focus = match (self.view.focus.thing, self.view.focus.partition, self.view.focus.offset) {
            (Some(Thing::Node(node)), ..) => Some(FocusLink::Node(node)),
            (Some(Thing::Record(_)), Some(partition), Some(offset)) => Some(FocusLink::Offset(partition, offset)),
            (Some(Thing::Message(id)), ..) => Some(FocusLink::Node(Name::new(&self.model.message_name(id)))),
            (_, partition, _) => partition.map(FocusLink::Partition).or(self.view.focus.queue.map(FocusLink::Queue)),
        };
        let focus = focus.map(|focus| format!(" --focus {}", shell_quote(&focus.to_string())));
        let file = self.file.as_ref().map(|file| format!(" {}", shell_quote(&file.display().to_string())));
        ["odradek view".to_owned()].into_iter().chain(file).chain(at).chain(focus).collect()
    }

    /// Opens the note dialog for the focused event, or saves the note.
    pub fn handle_note(&mut self, command: Command) {
        let Some(event) = self.model.events().get(self.view.focus.event) else { return };
        match command {
            Command::Note(text) => self.view.notice = self.notes.set(event, &text).err(),
            _ => {
                let existing_text = self.notes.at(event).map(|note| note.text.clone());
                self.view.overlays.dialogs.note = Some(existing_text.unwrap_or_default());
            }
        }
    }

    /// Shows the notes in `language` if the installed fonts have its characters, and otherwise in English.
    fn set_language(&mut self, context: &egui::Context, language: &str) {
        let notes = self.model.plan().into_iter().flat_map(|plan| &plan.notes);
        let mut texts = notes.filter_map(|note| note.text.get(language));
        let lacks_font = language != "en" && texts.any(|text| fonts::readable(context, text).1);
        self.view.language = if lacks_font { "en" } else { language }.to_owned();
        self.view.language_without_font = lacks_font.then(|| language.to_owned());
    }

    /// Switches to Journey, or else to Investigate, at the violation or the program's failure that the headline names.
    pub fn show_why(&mut self) {
        let is_of_oracle = |index: &usize| self.model.outline().violations.iter().any(|item| item.index == *index);
        let failure = self.story.violation.filter(|index| !is_of_oracle(index));
        let has_unseen_journey = self.model.has_journeys() && self.view.preset != Preset::Journey;
        let preset = if has_unseen_journey { Preset::Journey } else { Preset::Triage };
        self.view.preset = if self.story.violation.is_some() { preset } else { self.view.preset };
        let leading = At::Violation(self.model.leading_violation().unwrap_or(0) + 1);
        apply::apply(&mut self.view, &self.model, failure.map_or(Command::GoTo(leading), Command::Event));
    }

    /// Builds the panels' input for this frame.
    pub fn scene(&mut self) -> (Scene<'_>, &Story) {
        let rows = self.view.rows(&self.model);
        let result = self.view.result(&self.model);
        let life = self.view.life(&self.model);
        let figures = self.view.figures(&self.model);
        let state = self.model.state_at(self.view.focus.event);
        let scene = Scene {
            model: &self.model,
            view: &self.view,
            channels: self.view.cached(&self.model, "channels", || self.model.channels(&state)),
            state,
            rows,
            result,
            life,
            figures,
            notes: &self.notes,
            likelihood: self.likelihood.as_ref(),
            tokens: self.view.tokens(),
        };
        (scene, &self.story)
    }

    /// Runs one frame. `commands` collects those for this trace and the app, `beside_commands` those for the second
    /// trace.
    pub fn ui(
        &mut self,
        ui: &mut Ui,
        app: AppContext,
        commands: &mut Vec<Command>,
        beside_commands: &mut Vec<Command>,
    ) {
        let AppContext { settings, beside, editor, opening, running, failure } = app;
        self.set_language(ui.ctx(), &settings.language);
        let mut dialogs = std::mem::take(&mut self.view.overlays.dialogs);
        let is_dialog_open = dialogs.any() || self.view.overlays.help;
        let commands_before = commands.len();
        let preset = self.view.preset.or_default_for(&self.model);
        let (scene, story) = self.scene();
        if scene.view.lesson.is_none() {
            show_bars(&scene, if beside.is_some() { None } else { Some(story) }, ui, commands);
            if let Some(editor) = editor {
                panels::editor::ui(editor, Some(&scene), scene.tokens, ui, commands);
            }
            panels::lesson::offer(&scene, ui, commands);
            if !preset.is_for_watching() {
                egui::Panel::bottom("caption").show(ui, |ui| panels::shell::caption(&scene, ui));
            }
        }
        show_notices(&scene, ui.ctx(), (opening, running), failure, commands);
        // Suppress tooltips while a dialog is open.
        let delay = ui.style().interaction.tooltip_delay;
        if is_dialog_open {
            ui.style_mut().interaction.tooltip_delay = f32::MAX;
        }
        let rects = match (scene.view.lesson, beside) {
            (Some(number), beside) => {
                let experiment = beside.map(|beside| beside.session.scene().0);
                panels::lesson::ui(&scene, number, experiment.as_ref(), ui, commands);
                BTreeMap::new()
            }
            (None, Some(beside)) => beside.ui((&scene, story), ui, commands, beside_commands),
            (None, None) => {
                let tree = settings.layouts.entry(preset).or_insert_with(|| preset.tree());
                let mut rects = BTreeMap::new();
                let ground = egui::Frame::NONE.fill(scene.tokens.ground);
                egui::CentralPanel::default().frame(ground).show(ui, |ui| {
                    let mut panes = Panes { scene: &scene, commands, rects: &mut rects };
                    if ui.available_width() < MIN_TILED_WIDTH {
                        panes.show_one_of(&layouts::panes_of(tree), ui);
                    } else {
                        tree.ui(&mut panes, ui);
                    }
                });
                rects
            }
        };
        ui.style_mut().interaction.tooltip_delay = delay;
        panels::overlays::ui(&scene, ui.ctx(), &mut dialogs, commands);
        panels::tour::ui(&scene, ui.ctx(), commands);
        self.view.overlays.dialogs = dialogs;
        self.set_pane_rects(rects);
        if commands.len() == commands_before {
            self.view.filter.wants_keyboard = false;
        }
    }

    /// Records where the panels were painted.
    pub fn set_pane_rects(&mut self, rects: BTreeMap<Pane, egui::Rect>) {
        self.view.places = rects;
        if let Some(timeline) = self.view.places.get(&Pane::Timeline).or(self.view.places.get(&Pane::Overview)) {
            self.view.timeline.width = panels::timeline::width(*timeline);
        }
    }

    /// The run's display name, such as `mail, seed 1, eager`.
    pub fn name(&self) -> String {
        let variant = self.model.record().and_then(|record| record.variant.as_ref());
        let variant = variant.map_or(String::new(), |variant| format!(", {variant}"));
        format!("{}, seed {}{variant}", self.model.header().scenario, self.model.header().seed)
    }

    /// The display name with the run's folder, for two runs of the same name.
    pub fn name_and_file(&self) -> String {
        let folder = self.file.as_ref().and_then(|file| file.parent());
        folder.map_or(self.name(), |folder| format!("{}   {}", self.name(), folder.display()))
    }
}

/// The parts of the app that a session needs for a frame.
pub(super) struct AppContext<'a> {
    pub settings: &'a mut Settings,
    pub beside: Option<&'a mut Beside>,
    /// The editor, while it is open.
    pub editor: Option<&'a mut Editor>,
    pub opening: Option<&'a Opening>,
    pub running: Option<&'a Running>,
    pub failure: &'a mut Option<String>,
}

/// Paints the toolbar and the headline. A comparison has no `story`, because that describes only one of its runs.
fn show_bars(scene: &Scene, story: Option<&Story>, ui: &mut Ui, commands: &mut Vec<Command>) {
    let frame = egui::Frame::NONE.fill(scene.tokens.panel).inner_margin(egui::Margin::symmetric(8, 6));
    egui::Panel::top("bar").frame(frame).show(ui, |ui| {
        panels::shell::bar(scene, ui, commands);
        ui.add_space(2.0);
        ui.horizontal_top(|ui| match story {
            Some(story) => panels::shell::story(scene, story, ui, commands),
            None => panels::shell::run_name(scene, ui, commands),
        });
    });
}

/// Paints the status message, the progress of a load or a run, and an error, if there are any.
fn show_notices(
    scene: &Scene,
    context: &egui::Context,
    (opening, running): (Option<&Opening>, Option<&Running>),
    failure: &mut Option<String>,
    commands: &mut Vec<Command>,
) {
    let has_text = scene.view.notice.is_some() || scene.view.language_without_font.is_some() || failure.is_some();
    if !has_text && opening.is_none() && running.is_none() {
        return;
    }
    panels::shell::floating(context, scene.tokens, |ui| {
        panels::shell::notices(scene, ui, commands);
        if let Some(opening) = opening {
            opening.progress(ui);
        }
        if let Some(running) = running {
            panels::run::progress(ui, running, commands);
        }
        if let Some(message) = failure {
            ui.label(RichText::new(format!("\u{26a0} {message}")).color(scene.tokens.violation_text));
            if ui.button("Dismiss").clicked() {
                *failure = None;
            }
        }
    });
}

/// Paints the panels for `egui_tiles`.
pub(super) struct Panes<'a, 'b> {
    pub scene: &'a Scene<'b>,
    pub commands: &'a mut Vec<Command>,
    pub rects: &'a mut BTreeMap<Pane, egui::Rect>,
}

impl Panes<'_, '_> {
    /// Paints a row of tabs, and the chosen panel below it.
    fn show_one_of(&mut self, panes: &[Pane], ui: &mut Ui) {
        let id = egui::Id::unique(("shown panel", self.scene.view.preset.name()));
        let chosen = ui.data(|data| data.get_temp(id)).filter(|pane| panes.contains(pane));
        let Some(mut chosen) = chosen.or(panes.first().copied()) else { return };
        ui.painter().rect_filled(ui.max_rect(), 0.0, self.scene.tokens.panel);
        egui::Frame::NONE.inner_margin(4).show(ui, |ui| {
            ui.horizontal_wrapped(|ui| {
                ui.spacing_mut().button_padding = egui::vec2(8.0, 6.0);
                for pane in panes {
                    ui.selectable_value(&mut chosen, *pane, pane.title_for(self.scene.model));
                }
            });
        });
        ui.data_mut(|data| data.insert_temp(id, chosen));
        self.rects.insert(chosen, ui.available_rect_before_wrap());
        self.show_contents(chosen, ui);
    }

    fn show_contents(&mut self, pane: Pane, ui: &mut Ui) {
        let inner = ui.available_rect_before_wrap().shrink2(egui::vec2(4.0, 2.0));
        ui.scope_builder(egui::UiBuilder::new().max_rect(inner).id_salt(pane.title()), |ui| {
            ui.set_clip_rect(inner.intersect(ui.clip_rect()));
            let (scene, commands) = (self.scene, &mut *self.commands);
            match pane {
                Pane::Outline => panels::outline::ui(scene, ui, commands),
                Pane::Explanation => panels::explanation::ui(scene, ui, commands),
                Pane::Grid => panels::grid::ui(scene, ui, commands),
                Pane::Charts => panels::charts::ui(scene, ui, commands),
                Pane::Logs => (scene.panels().contents)(scene, ui, commands),
                Pane::Timeline => panels::timeline::ui(scene, ui, commands),
                Pane::Events => panels::events::ui(scene, ui, commands),
                Pane::Result => panels::result::ui(scene, ui, commands),
                Pane::Inspector => panels::inspector::ui(scene, ui, commands),
                Pane::Map => panels::map::ui(scene, ui, commands),
                Pane::Story => panels::story::ui(scene, ui, commands),
                Pane::Overview => panels::timeline::overview(scene, ui, commands),
                Pane::Journey => panels::journey::ui(scene, ui, commands),
                Pane::Topics => panels::topics::ui(scene, ui, commands),
                Pane::Output => panels::output::ui(scene, ui, commands),
            }
        });
    }
}

impl egui_tiles::Behavior<Pane> for Panes<'_, '_> {
    fn pane_ui(&mut self, ui: &mut Ui, _: egui_tiles::TileId, pane: &mut Pane) -> UiResponse {
        let rect = ui.max_rect();
        self.rects.insert(*pane, rect);
        ui.painter().rect_filled(rect, 0.0, self.scene.tokens.panel);
        let heading = panels::heading(ui, pane.title_for(self.scene.model), "", self.scene.tokens);
        self.show_contents(*pane, ui);
        if heading.drag_started() { UiResponse::DragStarted } else { UiResponse::None }
    }

    fn tab_title_for_pane(&mut self, pane: &Pane) -> egui::WidgetText {
        pane.title_for(self.scene.model).into()
    }

    fn gap_width(&self, _: &egui::Style) -> f32 {
        3.0
    }
}
