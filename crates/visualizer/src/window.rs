//! Runs the app in a native window.

pub use visualizer_ui::no_window::advice;

use visualizer_ui::app::{App, Settings};

const SETTINGS_KEY: &str = "settings";
/// `assets/icon.svg` at 256 by 256 pixels.
const ICON: &[u8] = include_bytes!("../assets/icon.png");

/// Adapts the app to `eframe::App`.
struct Window {
    app: App,
}

impl eframe::App for Window {
    fn ui(&mut self, ui: &mut egui::Ui, _: &mut eframe::Frame) {
        self.app.ui(ui);
    }

    fn save(&mut self, storage: &mut dyn eframe::Storage) {
        match serde_json::to_string(&self.app.settings()) {
            Ok(settings) => storage.set_string(SETTINGS_KEY, settings),
            Err(error) => eprintln!("odradek-visualizer: cannot save the settings: {error}"),
        }
    }
}

/// Opens the window and runs until it is closed. `create_app` receives the saved settings.
///
/// # Errors
/// If no window can be opened. The message tells the user what is missing.
pub fn run(create_app: impl FnOnce(Settings) -> App + 'static) -> Result<(), String> {
    let viewport = egui::ViewportBuilder::default()
        .with_title("Odradek")
        .with_app_id("odradek-visualizer")
        .with_icon(eframe::icon_data::from_png_bytes(ICON).expect("the icon is a valid PNG"))
        .with_inner_size([1600.0, 900.0])
        .with_min_inner_size([640.0, 400.0])
        .with_drag_and_drop(true);
    let options = eframe::NativeOptions { viewport, ..Default::default() };
    let result = eframe::run_native(
        "odradek-visualizer",
        options,
        Box::new(move |creation| {
            visualizer_ui::app::fonts::install(&creation.egui_ctx);
            // Settings saved by an older build may not parse. Use the defaults then.
            let saved = creation.storage.and_then(|storage| storage.get_string(SETTINGS_KEY));
            let settings = saved.and_then(|saved| serde_json::from_str(&saved).ok()).unwrap_or_default();
            Ok(Box::new(Window { app: create_app(settings) }))
        }),
    );
    result.map_err(|error| advice(&error.to_string()))
}
