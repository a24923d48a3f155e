//! Converts the map's units and tones to points and colours.

use egui::{Align2, Color32, FontId, Painter, Pos2, Stroke, vec2};

use crate::layout::map::{Align, Label, Point, Rect, Tone};
use crate::theme::{Tokens, thin};

/// A painter that takes the map's units.
pub(super) struct Canvas {
    pub painter: Painter,
    pub origin: Pos2,
    /// Points per unit.
    pub scale: f32,
    pub tokens: &'static Tokens,
}

impl Canvas {
    pub fn pos(&self, at: Point) -> Pos2 {
        self.origin + vec2(at.x, at.y) * self.scale
    }

    /// The inverse of [`Canvas::pos`].
    pub fn point(&self, pos: Pos2) -> Point {
        let offset = (pos - self.origin) / self.scale;
        Point { x: offset.x, y: offset.y }
    }

    pub fn rect(&self, rect: Rect) -> egui::Rect {
        let corner = self.pos(Point { x: rect.left, y: rect.top });
        egui::Rect::from_min_size(corner, vec2(rect.width(), rect.height()) * self.scale)
    }

    pub fn stroke(&self, width: f32, colour: Color32) -> Stroke {
        Stroke::new(width * self.scale, colour)
    }

    pub fn colour(&self, tone: Tone) -> Color32 {
        match tone {
            Tone::Text => self.tokens.text,
            Tone::Muted => self.tokens.muted,
            Tone::Waiting => self.tokens.waiting,
            Tone::Fault => self.tokens.fault,
            Tone::Broker(name) => self.tokens.node(name),
            Tone::OnBroker(name) => Tokens::on(self.tokens.node(name)),
        }
    }

    /// An opaque mix of the pane's background with this share of `colour`.
    pub fn tint(&self, colour: Color32, share: f32) -> Color32 {
        self.tokens.panel.lerp_to_gamma(colour, share)
    }

    pub fn label(&self, label: &Label) {
        let (rect, colour) = (self.rect(label.rect), self.colour(label.tone));
        if label.is_backed {
            self.painter.rect_filled(rect.expand2(vec2(1.5, 0.5)), 3.0, thin(self.tokens.panel, 0.92));
        }
        let anchor = match label.align {
            Align::Left => Align2::LEFT_CENTER,
            Align::Centre => Align2::CENTER_CENTER,
            Align::Right => Align2::RIGHT_CENTER,
        };
        let font = FontId::proportional(label.size * self.scale);
        let galley = self.painter.layout_no_wrap(label.text.clone(), font, colour);
        let left = anchor.align_size_within_rect(galley.size(), rect).left();
        let ascent = galley.rows.first().and_then(|row| row.glyphs.first()).map_or(0.0, |glyph| glyph.pos.y);
        let at = Pos2::new(left, self.origin.y + label.baseline() * self.scale - ascent);
        // The font is light, so text on a colour is painted twice to keep its weight.
        if matches!(label.tone, Tone::OnBroker(_)) {
            self.painter.galley(at, galley.clone(), colour);
        }
        self.painter.galley(at, galley, colour);
    }

    /// Paints a diagonal cross that reaches this many units from its centre.
    pub fn cross(&self, at: Pos2, reach: f32, colour: Color32) {
        for arm in [vec2(reach, reach), vec2(reach, -reach)] {
            self.painter.line_segment([at - arm * self.scale, at + arm * self.scale], self.stroke(2.0, colour));
        }
    }
}
