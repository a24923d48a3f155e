//! The coordinates and row heights that all parts of the replica logs share.

use egui::{Align2, Color32, FontId, Painter, Pos2, Rangef, Rect, Ui};

use crate::layout::{LogView, ReplicaLogs};
use crate::panels::Scene;

pub(super) const RULER_HEIGHT: f32 = 14.0;
/// The height of the line with a replica's name, role and offsets.
pub(super) const HEADER_HEIGHT: f32 = 16.0;

/// The heights of the parts of a replica's row below its header, in points.
#[derive(Clone, Copy)]
pub(super) struct Heights {
    /// The line that names the leader epochs. Zero in a low panel.
    pub epochs: f32,
    pub cells: f32,
    /// The strip with the high watermark and the truncated records.
    pub footer: f32,
}

impl Heights {
    /// Shares `available` points among `rows` rows, beside the ruler and the `reserved` points of the readers.
    pub fn fit(available: f32, rows: usize, reserved: f32) -> Heights {
        let room = ((available - RULER_HEIGHT - reserved) / rows.max(1) as f32).floor() - HEADER_HEIGHT;
        let (epochs, footer) = if room >= 46.0 { (12.0, 10.0) } else { (0.0, 5.0) };
        let cells = (room - epochs - footer).clamp(12.0, 52.0);
        Heights { epochs, cells, footer: (room - epochs - cells).clamp(footer, 28.0) }
    }

    pub fn row(self) -> f32 {
        HEADER_HEIGHT + self.epochs + self.cells + self.footer
    }
}

/// The painter, the layout and the coordinates of the panel.
pub(super) struct Frame<'a> {
    pub scene: &'a Scene<'a>,
    pub ui: &'a Ui,
    pub painter: Painter,
    pub logs: &'a ReplicaLogs,
    pub area: Rect,
    pub view: LogView,
    pub heights: Heights,
    /// The offset that the user selected.
    pub selected: Option<i64>,
}

impl Frame<'_> {
    pub fn x(&self, offset: i64) -> f32 {
        self.area.left() + self.view.x(offset)
    }

    pub fn is_visible(&self, x: f32) -> bool {
        self.area.x_range().expand(1.0).contains(x)
    }

    /// The visible part of the offsets `from..to` between two heights. Not positive if none of them is visible.
    pub fn span(&self, from: i64, to: i64, y: Rangef) -> Rect {
        Rect::from_x_y_ranges(self.x(from)..=self.x(to), y).intersect(self.area)
    }

    /// The colour of the broker that led an epoch, or a neutral one if the trace does not name that broker.
    pub fn epoch_colour(&self, epoch: i32) -> Color32 {
        let leader = self.scene.model.leader_of_epoch(self.view.partition, epoch);
        leader.map_or(self.scene.tokens.absent, |id| self.scene.tokens.broker(id))
    }

    /// Paints the first of `texts` that is at most `room` points wide, and returns its rectangle.
    pub fn first_that_fits(
        &self,
        (at, anchor): (Pos2, Align2),
        room: f32,
        texts: &[&str],
        font: FontId,
        colour: Color32,
    ) -> Option<Rect> {
        let mut galleys = texts.iter().map(|text| self.painter.layout_no_wrap((*text).into(), font.clone(), colour));
        let galley = galleys.find(|galley| galley.size().x <= room)?;
        let rect = anchor.anchor_size(at, galley.size());
        self.painter.galley(rect.min, galley, colour);
        Some(rect)
    }
}

/// The font of the text in cells and above them.
pub(super) fn tiny() -> FontId {
    FontId::proportional(9.5)
}
