//! Runs the app in a test harness without a window or GPU. Snapshots use the CPU rasteriser.

use egui_kittest::kittest::Queryable;
use egui_kittest::{Harness, TestRenderer};
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::model::{Model, load};
use visualizer_ui::raster::Rasteriser;
use visualizer_ui::theme::Theme;

/// Adapts the rasteriser to egui_kittest.
pub struct Renderer(Rasteriser);

impl TestRenderer for Renderer {
    fn handle_delta(&mut self, delta: &mut egui::TexturesDelta) {
        self.0.update(delta);
    }

    fn render(&mut self, context: &egui::Context, output: &egui::FullOutput) -> Result<image::RgbaImage, String> {
        let size = context.content_rect().size() * output.pixels_per_point;
        Ok(self.0.paint(context, output, [size.x as usize, size.y as usize], egui::Color32::BLACK))
    }
}

/// The settings that open traces in the layout Investigate.
pub fn investigating() -> Settings {
    Settings { preset: Preset::Triage, ..Settings::default() }
}

/// Opens the bundled example in Investigate, or at the tour's first step.
pub fn example(tour_seen: bool, theme: Theme) -> Harness<'static, App> {
    let mut app = App::new(Settings { theme, ..investigating() }, Start::default());
    app.show_example();
    if !tour_seen {
        app.run(Command::TourNext);
    }
    harness(app)
}

/// Loads the trace in `tests/data/NAME`.
pub fn stored_trace(name: &str) -> Model {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/data/{name}/trace.jsonl.zst"));
    load(&path).wait().expect("failed to load the trace").model
}

/// Opens a run in which a leader and then a mail server crash, in Investigate.
pub fn mail() -> Harness<'static, App> {
    let mut app = App::new(investigating(), Start::default());
    app.show(stored_trace("mail"), None);
    harness(app)
}

/// Wraps `app` in a harness and runs its first frames.
pub fn harness(app: App) -> Harness<'static, App> {
    let builder = Harness::builder().with_size(egui::vec2(1400.0, 800.0)).with_max_steps(30);
    // Use no system font, so that snapshots are the same on every machine.
    let builder = builder.with_context_setup(visualizer_ui::app::fonts::install_builtin);
    let builder = builder.renderer(Renderer(Rasteriser::new()));
    let mut harness = builder.build_ui_state(|ui, app: &mut App| app.ui(ui), app);
    // The theme has switched blinking on again, which would make a picture depend on the frames that a test has waited.
    harness.ctx.all_styles_mut(|style| style.visuals.text_cursor.blink = false);
    harness.run_ok();
    harness
}

/// The open trace.
pub fn model<'a>(harness: &'a Harness<'_, App>) -> &'a Model {
    harness.state().model().expect("a trace is open")
}

/// The index of the focused event.
pub fn focus(harness: &Harness<App>) -> usize {
    harness.state().view().expect("a trace is open").focus.event
}

/// Applies a command as a panel would, and runs frames until the UI is idle.
pub fn run(harness: &mut Harness<App>, command: Command) {
    harness.state_mut().run(command);
    harness.run_ok();
}

/// Moves to a time such as `12s`.
pub fn go_to(harness: &mut Harness<App>, time: &str) {
    run(harness, Command::GoTo(time.parse().unwrap()));
}

/// Whether any label contains this text.
pub fn has_label(harness: &Harness<App>, part: &str) -> bool {
    harness.query_all_by_label_contains(part).next().is_some()
}
