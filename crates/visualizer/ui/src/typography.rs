//! Defines the sizes and the weights of text. The typeface is Inter, which `app::fonts` installs.

use egui::RichText;

/// The scale of font sizes, in points.
pub(crate) mod size {
    /// Labels of lanes, times and remarks.
    pub const SMALL: f32 = 11.0;
    /// Ordinary text.
    pub const BODY: f32 = 12.5;
    /// Headings in a panel, and results.
    pub const LARGE: f32 = 15.0;
    /// The title of a screen, and the text of a lesson.
    pub const TITLE: f32 = 18.0;
    /// The title of the gallery.
    pub const DISPLAY: f32 = 25.0;
}

/// One of Odradek's sentences without the backticks that mark code in a terminal. Not for the contents of records.
pub(crate) fn prose(text: &str) -> String {
    text.replace('`', "")
}

/// Adds the bold weight to [`RichText`], whose `strong` only changes the colour.
pub(crate) trait Bold {
    fn bold(self) -> Self;
}

impl Bold for RichText {
    fn bold(self) -> RichText {
        self.strong().variation("wght", 640.0)
    }
}
