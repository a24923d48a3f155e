//! The panels and their shared drawing helpers. A panel reads the scene, paints and collects commands; it never changes
//! shared state.

pub(crate) mod activemq;
pub mod beside;
pub(crate) mod charts;
mod counts;
pub(crate) mod editor;
pub mod events;
pub(crate) mod explanation;
pub(crate) mod grid;
mod help;
pub mod inspector;
pub(crate) mod journey;
pub(crate) mod kafka;
mod legend;
pub(crate) mod lesson;
pub mod map;
mod note;
pub mod outline;
pub mod output;
pub mod overlays;
mod palette;
mod queue;
pub(crate) mod rabbitmq;
mod record;
pub mod result;
pub(crate) mod results;
pub mod run;
pub mod shell;
pub mod start;
pub(crate) mod story;
mod sweep;
mod system;
pub mod timeline;
mod toolbar;
pub(crate) mod topics;
pub(crate) mod tour;

use std::sync::Arc;

use egui::epaint::Mesh;
use egui::{Color32, FontId, Pos2, Rect, Response, Sense, Stroke, Ui, WidgetInfo, accesskit::Role};
use state::ClusterState;

use crate::app::view::ViewState;
use crate::layout::topics::Instant;
use crate::layout::{EventRows, RangeSummary, ResultTable};
use crate::model::{ChannelState, Life, Likelihood, Model, OwnNotes, Severity};
use crate::theme::Tokens;
use crate::typography::{Bold, size};

pub use kafka::logs;
pub use queue::table as queues;
pub(crate) use system::Panels;

/// The read-only input of all panels for one frame.
pub struct Scene<'a> {
    /// The indexed trace.
    pub model: &'a Model,
    /// The focus and the view options.
    pub view: &'a ViewState,
    /// The cluster right after the focused event.
    pub state: Arc<ClusterState>,
    /// The user's partitions or queues in that state.
    pub(crate) channels: Arc<Vec<ChannelState>>,
    /// The rows of the event list.
    pub rows: Arc<EventRows>,
    /// The run's verdict and totals.
    pub result: Arc<ResultTable>,
    /// The selected record's history, from its send to its readers or its loss.
    pub life: Option<Arc<Life>>,
    /// The statistics of the selected time range.
    pub figures: Option<Arc<RangeSummary>>,
    /// The user's own notes.
    pub notes: &'a OwnNotes,
    /// The result of `odradek likelihood`, if it was run.
    pub likelihood: Option<&'a Likelihood>,
    /// The current theme's colours.
    pub tokens: &'static Tokens,
}

impl Scene<'_> {
    /// See [`ViewState::cached`].
    pub(crate) fn cached<T: Send + Sync + 'static>(
        &self,
        inputs: impl egui::AsIdSalt,
        build: impl FnOnce() -> T,
    ) -> Arc<T> {
        self.view.cached(self.model, inputs, build)
    }

    /// The instant that is shown.
    pub(crate) fn instant(&self) -> Instant<'_> {
        Instant { model: self.model, state: &self.state, event: self.view.focus.event, time: self.view.now(self.model) }
    }
}

/// Makes a painted area clickable, and labels it for screen readers and tests.
pub fn mark(ui: &Ui, rect: Rect, salt: impl egui::AsIdSalt, label: &str) -> Response {
    let response = ui.interact(rect, ui.scope_id().with(salt), Sense::click());
    response.widget_info(|| WidgetInfo::labeled(Role::Button, true, label));
    response
}

/// Adds a rectangle to a layer.
pub fn quad(mesh: &mut Mesh, rect: Rect, colour: Color32) {
    if rect.is_positive() {
        mesh.add_colored_rect(rect, colour);
    }
}

/// Adds diagonal stripes over a rectangle to a layer, so that meaning does not depend on colour alone.
pub fn hatch(mesh: &mut Mesh, rect: Rect, gap: f32, colour: Color32) {
    let mut x = rect.left() - rect.height();
    while x < rect.right() {
        let slant = |from: f32| {
            let (low, high) =
                (from.clamp(rect.left(), rect.right()), (from + rect.height()).clamp(rect.left(), rect.right()));
            (Pos2::new(low, rect.bottom() - (low - from)), Pos2::new(high, rect.bottom() - (high - from)))
        };
        let ((a, b), (c, d)) = (slant(x), slant(x + 1.5));
        let first = mesh.vertices.len() as u32;
        for corner in [a, b, d, c] {
            mesh.colored_vertex(corner, colour);
        }
        mesh.add_triangle(first, first + 1, first + 2);
        mesh.add_triangle(first, first + 2, first + 3);
        x += gap;
    }
}

/// Paints a crown: filled for a leader, outlined for a preferred leader.
pub fn crown(painter: &egui::Painter, centre: Pos2, size: f32, filled: bool, colour: Color32) {
    let at = |x: f32, y: f32| centre + egui::vec2(x * size, y * size);
    let outline = vec![
        at(-0.5, 0.35),
        at(-0.5, -0.35),
        at(-0.22, 0.02),
        at(0.0, -0.45),
        at(0.22, 0.02),
        at(0.5, -0.35),
        at(0.5, 0.35),
    ];
    if filled {
        // The shape is concave, so paint it in convex pieces.
        for piece in [[0, 1, 2, 0], [0, 2, 3, 4], [0, 4, 6, 0], [4, 5, 6, 4]] {
            let corners = piece.map(|corner| outline[corner]).to_vec();
            painter.add(egui::Shape::convex_polygon(corners, colour, Stroke::NONE));
        }
    } else {
        painter.add(egui::Shape::closed_line(outline, Stroke::new(1.0, colour)));
    }
}

/// The glyph of a severity, so that meaning does not depend on colour alone.
pub fn severity_glyph(severity: Severity) -> &'static str {
    match severity {
        Severity::Violation => "\u{26a0}",
        Severity::Error => "\u{2716}",
        Severity::Warning => "\u{25b2}",
        Severity::Notice => "\u{25cf}",
        Severity::Normal | Severity::Trace => "\u{00b7}",
    }
}

/// The colour of a severity's mark.
pub fn severity_colour(tokens: &Tokens, severity: Severity) -> Color32 {
    match severity {
        Severity::Violation => tokens.violation,
        Severity::Error => tokens.fault,
        Severity::Warning => tokens.waiting,
        Severity::Notice => tokens.kafka,
        Severity::Normal | Severity::Trace => tokens.absent,
    }
}

/// The font of small labels.
pub fn small() -> FontId {
    FontId::proportional(size::SMALL)
}

/// The font of text in lanes and rows.
pub fn body() -> FontId {
    FontId::proportional(size::BODY)
}

/// Paints a panel's heading, which is also the handle for dragging the panel.
pub fn heading(ui: &mut Ui, title: &str, detail: &str, tokens: &Tokens) -> Response {
    let (rect, response) = ui.allocate_exact_size(egui::vec2(ui.available_width(), 20.0), Sense::drag());
    response.widget_info(|| WidgetInfo::labeled(Role::Heading, true, title));
    let painter = ui.painter_at(rect);
    let left = rect.left_center() + egui::vec2(8.0, 1.0);
    let title = egui::WidgetText::from(egui::RichText::new(title).bold().color(tokens.muted));
    let galley = title.into_galley(ui, Some(egui::TextWrapMode::Extend), f32::INFINITY, body());
    let end = left.x + galley.size().x;
    painter.galley(left - egui::vec2(0.0, galley.size().y / 2.0), galley, tokens.muted);
    let at = Pos2::new(end + 10.0, left.y);
    let detail = whole_words(ui, detail, &body(), rect.right() - 6.0 - at.x);
    painter.text(at, egui::Align2::LEFT_CENTER, detail, body(), tokens.text);
    response.on_hover_cursor(egui::CursorIcon::Grab)
}

/// Shortens `text` to `width` by leaving out words at its end. Empty if not even the first word fits.
pub(crate) fn whole_words(ui: &Ui, text: &str, font: &FontId, width: f32) -> String {
    let fits = |text: &str| ui.painter().layout_no_wrap(text.into(), font.clone(), Color32::WHITE).size().x <= width;
    if fits(text) {
        return text.to_owned();
    }
    let shortened = |end: usize| format!("{} \u{2026}", text[..end].trim_end_matches([' ', ',', ';', ':']));
    let ends: Vec<usize> = text.match_indices(' ').map(|(end, _)| end).collect();
    let fitting = ends.partition_point(|end| fits(&shortened(*end)));
    fitting.checked_sub(1).map_or(String::new(), |last| shortened(ends[last]))
}

/// Adds a clickable row, with the text `right` at its right end.
pub fn line(ui: &mut Ui, selected: bool, text: egui::RichText, right: &str, label: &str) -> Response {
    let muted = ui.visuals().weak_text_color.unwrap_or(ui.visuals().text_color());
    let width = ui.available_width();
    let mut button = egui::Button::selectable(selected, text).truncate().min_size(egui::vec2(width, 18.0));
    if !right.is_empty() {
        button = button.right_text(egui::RichText::new(right).small().color(muted));
    }
    let response = ui.add(button);
    response.widget_info(|| WidgetInfo::selected(Role::Button, true, selected, label));
    response
}
