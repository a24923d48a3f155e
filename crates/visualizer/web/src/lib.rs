//! Runs the app in a canvas of a web page. `page.js` passes it the page's traces.
#![cfg(target_arch = "wasm32")]

use std::cell::RefCell;
use std::rc::Rc;

use visualizer_ui::app::command::Command;
use visualizer_ui::app::{App, Settings, fonts};
use visualizer_ui::theme::Theme;
use wasm_bindgen::prelude::*;

struct State {
    app: App,
    /// `None` until the canvas is set up.
    context: Option<egui::Context>,
    /// The number of frames that have shown a trace.
    frames: u32,
    /// The index of the lesson to begin once the trace is loaded.
    pending_lesson: Option<usize>,
}

/// The app, shared by the page's script and eframe.
#[wasm_bindgen]
#[derive(Clone)]
pub struct Viewer(Rc<RefCell<State>>);

#[wasm_bindgen]
impl Viewer {
    /// With `autoplay`, a run without a failure plays as soon as it is open. `language` is that of notes and lessons.
    #[wasm_bindgen(constructor)]
    pub fn new(is_dark: bool, reduced_motion: bool, autoplay: bool, language: String) -> Viewer {
        let theme = if is_dark { Theme::Dark } else { Theme::Light };
        let app = App::for_recordings(Settings { theme, reduced_motion, language, ..Settings::default() }, autoplay);
        Viewer(Rc::new(RefCell::new(State { app, context: None, frames: 0, pending_lesson: None })))
    }

    /// Stores a trace under a name, with the text of its `verdict.json`.
    pub fn add(&self, name: &str, trace: &[u8], verdict: Option<String>) {
        self.0.borrow_mut().app.add_recording(name, trace, verdict);
    }

    /// Pauses the playback.
    pub fn pause(&self) {
        let app = &mut self.0.borrow_mut().app;
        if app.view().is_some_and(|view| view.playing) {
            app.run(Command::Play);
        }
    }

    /// Begins to load the trace with this name, and then the lesson with this index.
    pub fn open(&self, name: &str, lesson: Option<usize>) {
        let state = &mut *self.0.borrow_mut();
        state.app.run(Command::Open(name.into()));
        state.pending_lesson = lesson;
        if let Some(context) = &state.context {
            context.request_repaint();
        }
    }

    /// Draws into `canvas` from now on.
    ///
    /// # Errors
    /// If the browser has no WebGL.
    pub async fn start(&self, canvas: web_sys::HtmlCanvasElement) -> Result<(), JsValue> {
        let viewer = self.clone();
        let create: eframe::AppCreator = Box::new(|creation| {
            fonts::install_builtin(&creation.egui_ctx);
            viewer.0.borrow_mut().context = Some(creation.egui_ctx.clone());
            Ok(Box::new(viewer))
        });
        eframe::WebRunner::new().start(canvas, eframe::WebOptions::default(), create).await
    }

    /// Describes the open trace and the view as JSON, for the page's address and for tests.
    pub fn status(&self) -> String {
        let state = self.0.borrow();
        let model = state.app.model();
        let view = state.app.view();
        let status = serde_json::json!({
            "frames": state.frames,
            "scenario": model.map(|model| &model.header().scenario),
            "events": model.map(visualizer_ui::model::Model::len),
            "seconds": view.map(|view| view.clock / 1e9),
            "playing": view.map(|view| view.playing),
            "layout": view.map(|view| view.preset.name()),
            "panels": view.map(|view| view.places.len()),
            "violation": view.and_then(|view| view.focus.violation),
            "language": view.map(|view| &view.language),
            "lesson": state.app.lesson().map(|index| index + 1),
            "has_dialog": view.map(|view| view.overlays.dialogs.any()),
            "message": state.app.message(),
        });
        status.to_string()
    }
}

impl eframe::App for Viewer {
    fn ui(&mut self, ui: &mut egui::Ui, _: &mut eframe::Frame) {
        let state = &mut *self.0.borrow_mut();
        state.app.ui(ui);
        let is_loaded = state.app.model().is_some();
        state.frames += u32::from(is_loaded);
        if let Some(lesson) = state.pending_lesson.take_if(|_| is_loaded) {
            state.app.run(Command::Lesson(Some(lesson)));
        }
    }
}
