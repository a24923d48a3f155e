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

/// The settings that open traces in the layout Events, which has most panels.
pub fn investigating() -> Settings {
    Settings { preset: Preset::Events, ..Settings::default() }
}

/// Opens the bundled example in Events, or at the tour's first step.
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

/// The program `odradek`, for the tests that need real runs.
pub fn real_program() -> std::path::PathBuf {
    std::env::var_os("ODRADEK").expect("ODRADEK names the program; run `.ci/slow-tests --app`").into()
}

/// Runs `odradek` in `folder`, and returns what it printed. A failed run is no error.
pub fn odradek(folder: &std::path::Path, arguments: &[&str]) -> String {
    let output = std::process::Command::new(real_program()).args(arguments).current_dir(folder).output().unwrap();
    assert!(matches!(output.status.code(), Some(0 | 1)), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Runs `odradek run` with these arguments into `folder/run`, and loads the trace.
pub fn new_trace(folder: &std::path::Path, arguments: &[&str]) -> Model {
    odradek(folder, &[&["run", "--out", "run"], arguments].concat());
    load(&folder.join("run/trace.jsonl.zst")).wait().unwrap().model
}

/// Opens a trace in a layout.
pub fn open_in(model: Model, preset: Preset) -> Harness<'static, App> {
    let mut app = App::new(Settings { preset, tour_seen: true, ..Settings::default() }, Start::default());
    app.show(model, None);
    harness(app)
}

/// Opens a run in which a leader and then a mail server crash, in Events.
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
