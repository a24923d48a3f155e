//! Renders the app to an image, without a window.

use std::path::Path;

use egui::{Pos2, RawInput, Rect, Vec2};

use crate::app::App;
use crate::raster::Rasteriser;

/// Frames to run until the layout is stable. Panels learn their sizes in the first frame, and text its wrapping in the
/// second.
const WARMUP_FRAMES: usize = 6;
/// The time between two frames. Long enough for egui's scrolling and fading to finish.
const FRAME_SECONDS: f64 = 0.5;

/// Writes an opaque 256-colour PNG with high compression, because these images are committed to repositories.
///
/// # Errors
/// If the file cannot be written.
pub fn save(picture: &image::RgbaImage, path: &Path) -> Result<(), png::EncodingError> {
    let (palette, indexes) = crate::palette::indexed(picture, crate::palette::MAX_COLOURS);
    let file = std::io::BufWriter::new(std::fs::File::create(path)?);
    let mut encoder = png::Encoder::new(file, picture.width(), picture.height());
    encoder.set_color(png::ColorType::Indexed);
    encoder.set_depth(png::BitDepth::Eight);
    encoder.set_palette(palette.concat());
    encoder.set_compression(png::Compression::High);
    // Filters do not help, because adjacent palette indexes are unrelated colours.
    encoder.set_filter(png::Filter::NoFilter);
    let mut writer = encoder.write_header()?;
    writer.write_image_data(&indexes)?;
    writer.finish()?;
    Ok(())
}

/// An off-screen render target.
pub struct Screen {
    context: egui::Context,
    rasteriser: Rasteriser,
    size: Vec2,
    scale: f32,
    /// Number of frames run so far.
    frames: u32,
}

impl Screen {
    /// Creates a screen of `width` by `height` points, with `scale` pixels per point.
    pub fn new(width: u32, height: u32, scale: f32) -> Screen {
        let context = egui::Context::default();
        crate::app::fonts::install(&context);
        context.set_pixels_per_point(scale);
        let size = Vec2::new(width as f32, height as f32);
        Screen { context, rasteriser: Rasteriser::new(), size, scale, frames: 0 }
    }

    /// Renders the app's current state.
    pub fn draw(&mut self, app: &mut App) -> image::RgbaImage {
        // The layout needs several frames for the first image, and changes little afterwards.
        let frames = if self.frames == 0 { WARMUP_FRAMES } else { 2 };
        let mut output = None;
        for _ in 0..frames {
            let input = RawInput {
                screen_rect: Some(Rect::from_min_size(Pos2::ZERO, self.size)),
                time: Some(f64::from(self.frames) * FRAME_SECONDS),
                ..RawInput::default()
            };
            self.frames += 1;
            let mut drawn = self.context.run_ui(input, |ui| app.ui(ui));
            self.rasteriser.update(&mut drawn.textures_delta);
            output = Some(drawn);
        }
        let output = output.expect("at least one frame");
        let size = [(self.size.x * self.scale) as usize, (self.size.y * self.scale) as usize];
        let ground = app.settings().theme.tokens().ground;
        self.rasteriser.paint(&self.context, &output, size, ground)
    }
}

/// Renders `app` once at `width` by `height` points, with `scale` pixels per point.
pub fn picture(app: &mut App, width: u32, height: u32, scale: f32) -> image::RgbaImage {
    Screen::new(width, height, scale).draw(app)
}
