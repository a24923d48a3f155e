//! The application: holds the open trace and its view state, runs each frame and applies commands.

pub mod apply;
mod beside;
pub mod command;
mod desktop;
pub(crate) mod editor;
pub mod files;
pub mod focus;
pub mod fonts;
mod instant_cache;
pub(crate) mod kafka;
pub mod keys;
pub mod layouts;
pub(crate) mod lessons;
pub(crate) mod narrative;
mod pace;
mod playback;
pub(crate) mod queue;
mod recordings;
mod results;
pub mod runs;
mod session;
mod settings;
mod start;
pub mod story;
mod system;
pub mod tour;
pub mod view;
mod welcome;

pub use lessons::experiment_plans;
pub use results::has_results;
pub use settings::{Settings, ZOOMS};
pub(crate) use system::Navigation;

use std::path::{Path, PathBuf};

use egui::Ui;

use crate::app::beside::Beside;
use crate::app::command::Command;
use crate::app::editor::Editor;
use crate::app::layouts::Preset;
use crate::app::recordings::Recordings;
use crate::app::session::{AppContext, Session};
use crate::app::settings::step_zoom;
use crate::app::start::StartState;
use crate::app::story::Story;
use crate::app::view::{Dialogs, ViewState};
use crate::app::welcome::Opening;
use crate::layout::Thing;
use crate::model::{At, FocusLink, Follower, Likelihood, Model, OwnNotes, load};
use crate::run::{RunOptions, Running, program};
use crate::theme::{self, Theme};

/// The initial position and selection, from `--at` and `--focus`.
#[derive(Clone, Copy, Default, Debug)]
pub struct Start {
    /// The point in the run to open at.
    pub at: Option<At>,
    /// The node, partition or offset to select.
    pub focus: Option<FocusLink>,
}

impl Start {
    /// Moves `view` to the link's target. An event is shown in the layout Events, and a violation or a record in
    /// Investigate, unless the violation has a journey.
    fn apply(self, view: &mut ViewState, model: &Model) {
        if let Some(at) = self.at {
            if !matches!(at, At::Time(_)) {
                // Nothing is selected yet, so select the event's node and partition.
                view.preset = match at {
                    At::Violation(number) if number <= model.journeys().count() => Preset::Journey,
                    At::Violation(_) => Preset::Triage,
                    _ => Preset::Events,
                };
                view.follows = true;
            }
            apply::apply(view, model, Command::GoTo(at));
            view.follows = false;
        }
        match self.focus {
            Some(FocusLink::Partition(partition)) => apply::apply(view, model, Command::Partition(partition)),
            Some(FocusLink::Offset(partition, offset)) => {
                view.preset = Preset::Triage;
                apply::apply(view, model, Command::Offset(partition, offset, None));
            }
            Some(FocusLink::Node(name)) => apply::select_by_name(view, model, name),
            Some(FocusLink::Queue(queue)) => apply::apply(view, model, Command::Queue(queue)),
            None => {}
        }
        if matches!(view.focus.thing, Some(Thing::Message(_))) {
            view.preset = Preset::Triage;
        }
        view.history = Default::default();
    }
}

/// The application, independent of a window.
pub struct App {
    settings: Settings,
    session: Option<Session>,
    /// `Some` in a browser, where they take the place of files.
    recordings: Option<Recordings>,
    /// The table or the sweep that is open, or from which the open trace comes.
    results: Option<crate::model::results::Results>,
    /// A second trace to compare with.
    beside: Option<Box<Beside>>,
    /// The scenario that is being changed. It keeps its changes while it is closed.
    editor: Option<Editor>,
    opening: Option<Opening>,
    /// The trace to open for comparison once the first one has loaded.
    pending_beside: Option<PathBuf>,
    /// The error shown on the welcome screen or above the panels.
    failure: Option<String>,
    start: Start,
    /// The layout in which the next trace opens, from `--layout`.
    start_layout: Option<Preset>,
    start_state: StartState,
    /// The dialogs of the welcome screen. An open trace has its own.
    welcome_dialogs: Dialogs,
    /// The running `odradek` process.
    running: Option<Running>,
    /// The options of the last sweep, which prefill the run dialog.
    last_options: RunOptions,
    /// The path of the `odradek` program.
    program: PathBuf,
    /// The theme and reduced-motion setting last applied to egui.
    applied_style: Option<(Theme, bool)>,
    /// The zoom last applied to egui, in percent.
    applied_zoom: u16,
    /// Text to copy to the clipboard at the end of the frame.
    pending_clipboard_text: Option<String>,
    /// Whether GIF rendering controls the playback clock.
    is_rendering_gif: bool,
}

impl App {
    /// Creates an app with no trace open.
    pub fn new(settings: Settings, start: Start) -> App {
        App {
            settings,
            session: None,
            recordings: None,
            results: None,
            beside: None,
            opening: None,
            pending_beside: None,
            failure: None,
            start,
            start_layout: None,
            start_state: StartState::default(),
            welcome_dialogs: Dialogs::default(),
            running: None,
            editor: None,
            last_options: RunOptions::default(),
            program: program(),
            applied_style: None,
            applied_zoom: 100,
            pending_clipboard_text: None,
            is_rendering_gif: false,
        }
    }

    /// Overrides the path of the program that runs scenarios.
    pub fn run_with(&mut self, program: PathBuf) {
        self.program = program;
    }

    /// Opens the next trace in this layout, without changing the saved one.
    pub fn start_in(&mut self, preset: Preset) {
        self.start_layout = Some(preset);
    }

    fn new_session(&self, model: Model, follower: Option<Follower>) -> Session {
        let mut view = ViewState::open(&model, self.settings.theme);
        view.preset = self.settings.preset;
        view.reduced_motion = self.settings.reduced_motion;
        view.language = self.settings.language.clone();
        view.is_on_desktop = self.is_on_desktop();
        let story = Story::of(&model);
        Session {
            model,
            follower,
            grew_at: None,
            view,
            story,
            file: None,
            notes: OwnNotes::default(),
            likelihood: None,
        }
    }

    /// Shows `model` beside the open trace. `file` is its path, if it has one.
    pub fn show_beside(&mut self, model: Model, file: Option<PathBuf>) {
        let mut second = self.new_session(model, None);
        second.file = file;
        if let Some(first) = &mut self.session {
            self.beside = Some(Box::new(Beside::new(first, second)));
        }
    }

    /// Replaces the open trace with `model`.
    pub fn show(&mut self, model: Model, follower: Option<Follower>) {
        let mut session = self.new_session(model, follower);
        let is_live = session.may_be_live();
        let (view, model) = (&mut session.view, &session.model);
        let start = std::mem::take(&mut self.start);
        if is_live && start.at.is_none() {
            apply::apply(view, model, Command::Last);
        }
        if model.has_journeys() {
            view.preset = Preset::Journey;
        }
        start.apply(view, model);
        view.preset = self.start_layout.take().unwrap_or(view.preset);
        self.failure = model.verdict_problem().map(str::to_owned);
        self.welcome_dialogs = Dialogs::default();
        self.beside = None;
        self.session = Some(session);
        self.close_editor_of_other_run();
    }

    /// Sets the path of the open trace, and loads the notes and likelihood stored next to it.
    pub fn set_trace_path(&mut self, path: &Path) {
        if let Some(session) = &mut self.session {
            session.notes = OwnNotes::beside(path);
            session.likelihood = Likelihood::beside(path);
            session.view.notice = session.notes.problem().map(str::to_owned);
            session.file = Some(path.to_owned());
        }
    }

    /// Shows the bundled example.
    pub fn show_example(&mut self) {
        self.show(Model::example(), None);
    }

    /// Whether the lesson or its experiment shows at this moment what its text says. `None` outside the lessons.
    pub fn lesson_matches_its_text(&self) -> Option<bool> {
        let (first, second) = (self.session.as_ref()?, self.beside.as_ref().map(|beside| &beside.session));
        let (lesson, shown) = (&lessons::LESSONS[first.view.lesson?], second.unwrap_or(first));
        let requirement = if second.is_some() { lesson.result_shows } else { lesson.shows };
        Some(requirement(&lessons::Picture::at(&shown.model, shown.view.now(&shown.model))))
    }

    /// The index of the lesson that is shown.
    pub fn lesson(&self) -> Option<usize> {
        self.view()?.lesson
    }

    /// Switches to the layout Watch, and plays the open trace from its beginning. A trace with lessons plays up to the first.
    pub fn play_from_start(&mut self) {
        for command in [Command::Layout(Preset::Watch), Command::First, Command::Play] {
            self.run(command);
        }
        if let Some(session) = &mut self.session {
            // The trace opened with its violation's node selected.
            session.view.focus.node = None;
            if lessons::times(&session.model).is_some() {
                lessons::begin(&mut session.view, &session.model, Some(0));
            }
        }
    }

    /// Shows `time` (ns) as during playback, with messages in flight between two events.
    pub fn show_time(&mut self, time: u64) {
        self.is_rendering_gif = true;
        if let Some(session) = &mut self.session {
            apply::show_time(&mut session.view, &session.model, time);
        }
    }

    /// Starts loading a trace file, or the trace in a run directory. Shows the results in the folder of a sweep.
    pub fn open(&mut self, path: &Path) {
        if self.is_on_desktop() && has_results(path) {
            return self.show_results(path).unwrap_or_else(|message| self.fail(message));
        }
        self.results.take_if(|results| !path.starts_with(&results.folder));
        self.load(path, false);
    }

    /// Starts loading two traces to show side by side.
    pub fn open_both(&mut self, first: &Path, second: &Path) {
        self.open(first);
        self.pending_beside = Some(second.to_owned());
    }

    fn load(&mut self, path: &Path, beside: bool) {
        if !self.is_on_desktop() {
            return self.load_recording(path, beside);
        }
        let path = trace_in(path);
        self.opening = Some(Opening { loading: load(&path), path, beside });
    }

    /// Shows an error on the welcome screen or above the panels.
    pub fn fail(&mut self, message: String) {
        self.failure = Some(message);
    }

    /// The error that is shown, if any.
    pub fn message(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Closes the open traces, and stops loading one.
    fn close_trace(&mut self) {
        self.settings = self.settings();
        self.session = None;
        self.beside = None;
        self.opening = None;
        self.failure = None;
    }

    /// The settings to persist.
    pub fn settings(&self) -> Settings {
        let mut settings = self.settings.clone();
        if let Some(session) = &self.session {
            settings.theme = session.view.theme;
        }
        settings
    }

    /// The view, while a trace is open.
    pub fn view(&self) -> Option<&ViewState> {
        self.session.as_ref().map(|session| &session.view)
    }

    /// The trace, while one is open.
    pub fn model(&self) -> Option<&Model> {
        self.session.as_ref().map(|session| &session.model)
    }

    /// Applies a command from a key, a panel or a test.
    pub fn run(&mut self, command: Command) {
        match command {
            command if command.needs_desktop() => {
                if self.is_on_desktop() {
                    self.run_on_desktop(command);
                }
            }
            Command::Open(path) => self.open(&path),
            Command::OpenBeside(path) => self.load(&path, self.session.is_some()),
            Command::CloseBeside => {
                self.beside = None;
                self.session.iter_mut().for_each(|session| session.view.parts_at = None);
            }
            Command::KeepBeside => {
                if let Some(beside) = self.beside.take() {
                    self.session = Some(beside.session);
                    self.run(Command::CloseBeside);
                }
            }
            Command::Layout(preset) => {
                self.settings.preset = preset;
                if let Some(session) = &mut self.session {
                    session.view.preset = preset;
                    session.view.lesson = None;
                }
            }
            Command::ResetLayouts => self.settings.layouts.clear(),
            Command::Enlarge(steps) => self.settings.zoom = step_zoom(self.settings.zoom, steps),
            Command::ReduceMotion => {
                self.settings.reduced_motion = !self.settings.reduced_motion;
                if let Some(session) = &mut self.session {
                    session.view.reduced_motion = self.settings.reduced_motion;
                }
            }
            // A comparison has no list of events.
            Command::Search if self.beside.is_some() => self.run(Command::FindRecord(String::new())),
            Command::Lesson(lesson) => {
                // An experiment belongs to its lesson, also while it is being run or loaded.
                self.running = None;
                self.opening.take_if(|opening| opening.beside);
                self.run(Command::CloseBeside);
                if let Some(session) = &mut self.session {
                    lessons::begin(&mut session.view, &session.model, lesson);
                }
            }
            Command::ShowWhy => {
                self.run(Command::CloseBeside);
                self.session.iter_mut().for_each(Session::show_why);
            }
            command => {
                self.settings.tour_seen |= command == Command::TourNext;
                if let Command::Language(language) = &command {
                    self.settings.language.clone_from(language);
                }
                if let Some(session) = &mut self.session {
                    apply::apply(&mut session.view, &session.model, command);
                    self.settings.theme = session.view.theme;
                }
            }
        }
        self.sync_beside();
    }

    fn dialogs(&mut self) -> &mut Dialogs {
        self.session.as_mut().map_or(&mut self.welcome_dialogs, |session| &mut session.view.overlays.dialogs)
    }

    /// Syncs the second trace's view with the first one's.
    fn sync_beside(&mut self) {
        if let (Some(first), Some(beside)) = (&self.session, &mut self.beside) {
            beside::sync_view(first, &mut beside.session);
        }
    }

    /// Runs one frame.
    pub fn ui(&mut self, ui: &mut Ui) {
        if self.is_on_desktop() {
            self.poll_job(ui.ctx());
        }
        self.poll_background(ui.ctx());
        let style = (self.settings.theme, self.settings.reduced_motion);
        if self.applied_style != Some(style) {
            self.applied_style = Some(style);
            theme::apply(ui.ctx(), self.settings.theme, self.settings.reduced_motion);
            // The app handles the zoom keys itself, because its steps are bounded and persisted.
            ui.ctx().options_mut(|options| options.zoom_with_keyboard = false);
            // This `Ui` was styled before the theme changed. Restyle it and repaint.
            ui.set_style(ui.ctx().global_style());
            ui.ctx().request_repaint();
        }
        if self.applied_zoom != self.settings.zoom {
            self.applied_zoom = self.settings.zoom;
            ui.ctx().set_zoom_factor(f32::from(self.applied_zoom) / 100.0);
        }
        let (mut commands, mut beside_commands): (Vec<Command>, Vec<Command>) = Default::default();
        if self.is_on_desktop() {
            for file in ui.input(|input| input.raw.dropped_files.clone()) {
                commands.push(Command::Open(file.path().to_owned()));
            }
            self.results_ui(ui, &mut commands);
        }
        let is_on_desktop = self.is_on_desktop();
        match &mut self.session {
            Some(session) => {
                commands.extend(keys::commands(ui.ctx(), &session.view));
                let app = AppContext {
                    settings: &mut self.settings,
                    beside: self.beside.as_deref_mut(),
                    editor: self.editor.as_mut().filter(|editor| editor.is_open),
                    opening: self.opening.as_ref(),
                    running: self.running.as_ref(),
                    failure: &mut self.failure,
                };
                session.ui(ui, app, &mut commands, &mut beside_commands);
            }
            None if self.results.is_some() => {}
            None if is_on_desktop && self.editor.as_ref().is_some_and(|it| it.is_open) => {
                self.show_new_scenario(ui, &mut commands)
            }
            None if is_on_desktop => self.show_welcome(ui, &mut commands),
            None => self.show_opening(ui, &mut commands),
        }
        commands.into_iter().for_each(|command| self.run(command));
        if let (Some(beside), Some(first)) = (&mut self.beside, &mut self.session) {
            beside.run(first, beside_commands);
        }
        if let Some(text) = self.pending_clipboard_text.take() {
            ui.ctx().copy_text(text);
        }
    }

    /// Picks up a finished load and new events of a growing trace, and advances playback.
    fn poll_background(&mut self, context: &egui::Context) {
        let is_on_desktop = self.is_on_desktop();
        if let Some(opening) = &mut self.opening {
            match opening.loading.poll() {
                None if is_on_desktop => context.request_repaint_after(std::time::Duration::from_millis(30)),
                // A recording loads only while it is polled.
                None => context.request_repaint(),
                Some(Ok(loaded)) => {
                    let Some(Opening { path, beside, .. }) = self.opening.take() else { return };
                    if is_on_desktop {
                        self.show_file(loaded, path, beside);
                    } else {
                        self.show_recording(loaded.model, beside);
                    }
                }
                Some(Err(error)) => {
                    self.failure = Some(error.to_string());
                    self.opening = None;
                }
            }
        }
        let Some(session) = &mut self.session else { return };
        if let Err(error) = session.follow_file(context) {
            self.failure = Some(error.to_string());
        }
        if session.view.playing && !self.is_rendering_gif {
            session.play(context, self.beside.as_ref().map(|beside| &beside.session));
            self.sync_beside();
        }
    }
}

/// Returns the trace file if `path` is a run directory, and otherwise `path` itself.
pub fn trace_in(path: &Path) -> PathBuf {
    let names = ["trace.jsonl.zst", "trace.jsonl"];
    let find_trace_file = || names.iter().map(|name| path.join(name)).find(|file| file.is_file());
    if path.is_dir() { find_trace_file().unwrap_or_else(|| path.to_owned()) } else { path.to_owned() }
}
