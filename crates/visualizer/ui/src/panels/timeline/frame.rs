//! Drawing helpers for all timeline lanes: coordinates, names and columns.

use egui::epaint::Mesh;
use egui::text::{LayoutJob, TextWrapping};
use egui::{Color32, FontId, Pos2, Rect, Response, Sense, Ui, WidgetInfo, accesskit::Role};

use crate::layout::Axis;
use crate::panels::{Scene, mark, quad};
use crate::theme::Tokens;

pub use crate::layout::timeline::row::ROW_HEIGHT as LANE_HEIGHT;

/// The least width of the name column, in points.
pub const MIN_GUTTER_WIDTH: f32 = 110.0;
/// The room right of the lanes, for the scroll bar.
pub const RIGHT_MARGIN: f32 = 10.0;
/// The room left and right of a name.
const NAME_MARGIN: f32 = 6.0;

/// The painter and coordinates that all lanes share.
pub struct Frame<'a> {
    pub ui: &'a Ui,
    pub painter: &'a egui::Painter,
    pub tokens: &'static Tokens,
    /// The area right of the name column.
    pub area: Rect,
    pub left: f32,
    /// The font of names and labels.
    pub font: FontId,
    /// Whether a click on a bar goes to the bar's start. Otherwise it moves the cursor to the pointer.
    pub has_clickable_bars: bool,
    /// The scale at which faults are dragged. `None` where they cannot be.
    pub nanos_per_point: Option<f64>,
}

/// The value of [`Frame::nanos_per_point`]. A drag with Shift selects time, and a browser cannot repeat a run.
pub fn drag_scale(scene: &Scene, ui: &Ui, area: Rect) -> Option<f64> {
    let view = scene.view.timeline;
    if !scene.view.is_on_desktop || view.axis != Axis::Time || ui.input(|input| input.modifiers.shift) {
        return None;
    }
    Some((view.to - view.from) / f64::from(area.width()))
}

/// The part of `rect` right of a name column in which `names` fit, unless they need more than a third of it.
pub fn lane_area<'a>(ui: &Ui, rect: Rect, font: &FontId, names: impl Iterator<Item = &'a str>) -> Rect {
    let widths = names.map(|name| ui.painter().layout_no_wrap(name.to_owned(), font.clone(), Color32::WHITE).size().x);
    let needed = widths.fold(0.0, f32::max).ceil() + 2.0 * NAME_MARGIN + 1.0;
    let left = rect.left() + needed.min(rect.width() / 3.0).max(MIN_GUTTER_WIDTH);
    Rect::from_x_y_ranges(left..=(rect.right() - RIGHT_MARGIN).max(left + 40.0), rect.y_range())
}

impl Frame<'_> {
    /// A rectangle on a lane, at least one point wide and clipped to the area.
    pub fn rect(&self, x: f32, width: f32, top: f32, height: f32) -> Rect {
        let left = (self.area.left() + x).max(self.area.left());
        let right = (self.area.left() + x + width.max(1.0)).min(self.area.right());
        Rect::from_min_max(Pos2::new(left, top), Pos2::new(right, top + height))
    }

    /// Whether a lane is in the clip rectangle. Other lanes need not be painted.
    pub fn is_visible(&self, top: f32, height: f32) -> bool {
        let clip = self.painter.clip_rect();
        top + height >= clip.top() && top <= clip.bottom()
    }

    /// Paints a lane's name and returns whether it was clicked. A long name is truncated and gets a tooltip.
    pub fn paint_name(&self, top: f32, height: f32, text: &str) -> bool {
        self.paint_name_in(self.tokens.muted, top, height, text)
    }

    /// Like [`Frame::paint_name`], in another colour.
    pub fn paint_name_in(&self, colour: Color32, top: f32, height: f32, text: &str) -> bool {
        let mut job = LayoutJob::simple_singleline(text.to_owned(), self.font.clone(), colour);
        job.wrap = TextWrapping::truncate_at_width(self.area.left() - self.left - 2.0 * NAME_MARGIN);
        let galley = self.painter.layout_job(job);
        let at = Pos2::new(self.left + NAME_MARGIN, top + (height - galley.size().y) / 2.0);
        let salt = ("lane", text, (top - self.area.top()) as i32);
        let response = mark(self.ui, Rect::from_min_size(at, galley.size()), salt, &format!("lane {text}"));
        let clicked = response.clicked();
        if galley.elided {
            response.on_hover_text(text);
        }
        self.painter.galley(at, galley, colour);
        clicked
    }

    /// Paints a line of text from the left edge across all columns. It is truncated at the right edge.
    pub fn paint_line(&self, top: f32, height: f32, text: &str, colour: Color32) -> Rect {
        let mut job = LayoutJob::simple_singleline(text.to_owned(), crate::panels::small(), colour);
        job.wrap = TextWrapping::truncate_at_width(self.area.right() - self.left - NAME_MARGIN);
        let galley = self.painter.layout_job(job);
        let at = Pos2::new(self.left + NAME_MARGIN, top + (height - galley.size().y) / 2.0);
        let rect = Rect::from_min_size(at, galley.size());
        self.painter.galley(at, galley, colour);
        rect
    }

    /// Labels a painted area for screen readers and tests, without taking its clicks.
    pub fn describe(&self, rect: Rect, salt: impl egui::AsIdSalt, label: &str) -> Response {
        let response = self.ui.interact(rect, self.ui.scope_id().with(salt), Sense::hover());
        response.widget_info(|| WidgetInfo::labeled(Role::Label, true, label));
        response
    }

    /// Paints a bar chart. Each column is its x, its width and its fraction of `height`.
    pub fn paint_columns(
        &self,
        top: f32,
        height: f32,
        columns: impl Iterator<Item = (f32, f32, f32)>,
        colour: Color32,
    ) {
        let mut layer = Mesh::default();
        for (x, width, share) in columns.filter(|(_, _, share)| *share > 0.0) {
            let bar_height = (share * height).max(1.0);
            quad(&mut layer, self.rect(x, width, top + height - bar_height, bar_height), colour);
        }
        self.painter.add(layer);
    }
}
