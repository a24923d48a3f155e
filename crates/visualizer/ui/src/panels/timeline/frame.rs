//! Drawing helpers for all timeline lanes: coordinates, names, labels, blocks and gaps.

use egui::epaint::Mesh;
use egui::text::{LayoutJob, TextWrapping};
use egui::{Align2, Color32, Pos2, Rect, Ui, Vec2};

use crate::app::command::Command;
use crate::layout::Span;
use crate::panels::{hatch, mark, quad, small};
use crate::theme::{Tokens, thin};

/// The width of the name column, in points.
pub const GUTTER_WIDTH: f32 = 120.0;
/// The height of a lane.
pub const LANE_HEIGHT: f32 = 15.0;

/// A period of leadership or ownership on a lane.
pub struct Block {
    pub x: f32,
    pub width: f32,
    pub fill: Color32,
    /// A long and a short name for the leader or owner.
    pub labels: [String; 2],
}

/// The painter and coordinates that all lanes share.
pub struct Frame<'a> {
    pub ui: &'a Ui,
    pub painter: &'a egui::Painter,
    pub tokens: &'static Tokens,
    /// The area right of the name column.
    pub area: Rect,
    pub left: f32,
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
        let room = self.area.left() - self.left - 10.0;
        let mut job = LayoutJob::simple_singleline(text.to_owned(), small(), self.tokens.muted);
        job.wrap = TextWrapping::truncate_at_width(room);
        let galley = self.painter.layout_job(job);
        let at = Pos2::new(self.left + 6.0, top + (height - galley.size().y) / 2.0);
        let response = mark(self.ui, Rect::from_min_size(at, galley.size()), ("lane", text), &format!("lane {text}"));
        let clicked = response.clicked();
        if galley.elided {
            response.on_hover_text(text);
        }
        self.painter.galley(at, galley, self.tokens.muted);
        clicked
    }

    /// Paints the first candidate that fits into `rect`, centred on its own background.
    pub fn paint_label(&self, rect: Rect, candidates: &[&str], colour: Color32) {
        for label in candidates {
            let galley = self.painter.layout_no_wrap((*label).to_owned(), small(), colour);
            if galley.size().x + 6.0 <= rect.width() {
                let ground = Rect::from_center_size(rect.center(), galley.size() + Vec2::new(5.0, -2.0));
                self.painter.rect_filled(ground, 2.0, thin(self.tokens.panel, 0.9));
                self.painter.galley(rect.center() - galley.size() / 2.0, galley, colour);
                return;
            }
        }
    }

    /// Paints blocks, which must be sorted by start. Where two overlap, the earlier one gets the upper half.
    pub fn paint_blocks(&self, top: f32, blocks: &[Block], overlaps: &[Span]) {
        let height = LANE_HEIGHT - 3.0;
        let mut layer = Mesh::default();
        for block in blocks {
            quad(&mut layer, self.rect(block.x, block.width - 1.0, top + 1.0, height), block.fill);
        }
        for overlap in overlaps {
            let covers =
                |block: &&Block| block.x <= overlap.x + 1.0 && block.x + block.width >= overlap.x + overlap.width - 1.0;
            if let Some(earlier) = blocks.iter().find(covers) {
                quad(&mut layer, self.rect(overlap.x, overlap.width, top + 1.0, height / 2.0), earlier.fill);
            }
        }
        self.painter.add(layer);
        for block in blocks {
            // Put the label in the part that overlaps no other block.
            let (mut from, mut to) = (block.x, block.x + block.width);
            for overlap in overlaps {
                let end = overlap.x + overlap.width;
                if overlap.x <= from + 1.0 && end > from {
                    from = end;
                } else if overlap.x < to && end >= to - 1.0 {
                    to = overlap.x;
                }
            }
            if to > from {
                self.paint_block_label(self.rect(from, to - from - 1.0, top + 1.0, height), block.fill, &block.labels);
            }
        }
    }

    /// Paints the first candidate that fits at the left of a block of colour `fill`.
    fn paint_block_label(&self, rect: Rect, fill: Color32, candidates: &[String]) {
        for label in candidates {
            let galley = self.painter.layout_no_wrap(label.clone(), small(), Tokens::on(fill));
            if galley.size().x + 5.0 <= rect.width() {
                let at = rect.left_center() + Vec2::new(3.0, -galley.size().y / 2.0);
                self.painter.galley(at, galley, Tokens::on(fill));
                return;
            }
        }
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

    /// Paints small text at the right end of a lane.
    pub fn paint_end_label(&self, top: f32, height: f32, text: &str) {
        let at = Pos2::new(self.area.right() - 3.0, top + height / 2.0);
        self.painter.text(at, Align2::RIGHT_CENTER, text, small(), self.tokens.muted);
    }
}

/// Paints a period without a leader or owner: hatched, and labelled with its duration.
pub fn paint_gap(frame: &Frame, gap: &Span, top: f32, prefixes: &[&str], label: &str, commands: &mut Vec<Command>) {
    let rect = frame.rect(gap.x, gap.width, top + 1.0, LANE_HEIGHT - 3.0);
    let mut layer = Mesh::default();
    hatch(&mut layer, rect, 4.0, frame.tokens.waiting);
    frame.painter.add(layer);
    let lasted = format!("{:.1} s", gap.lasted as f64 / 1e9);
    let candidates: Vec<String> =
        prefixes.iter().map(|prefix| format!("{prefix} {lasted}").trim().to_owned()).collect();
    let candidates: Vec<&str> = candidates.iter().map(String::as_str).collect();
    frame.paint_label(rect, &candidates, frame.tokens.text);
    if mark(frame.ui, rect, ("gap", label, gap.index), label).on_hover_text(label).clicked() {
        commands.push(Command::Event(gap.index));
    }
}
