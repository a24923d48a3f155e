//! Paints the lines of the map.

use egui::{Color32, Pos2, Shape, Stroke};

use super::canvas::Canvas;
use crate::layout::map::{Path, Point, Wire, WireStyle};
use crate::theme::thin;

/// The distance between two dots of a flow, in units.
const DOT_SPACING: f64 = 30.0;
/// The speed of the dots, in units per simulated second.
const DOT_SPEED: f64 = 26.0;

impl Canvas {
    /// Paints a line. `seconds` is the playback time while dots should move along the flows.
    pub fn wire(&self, wire: &Wire, seconds: Option<f64>) {
        let points: Vec<Pos2> = wire.path.0.iter().map(|at| self.pos(*at)).collect();
        let colour = self.colour(wire.tone);
        let solid = |alpha: f32| {
            self.painter.line(points.clone(), self.stroke(wire.width, thin(colour, alpha)));
        };
        let dashed = |dash: f32, gap: f32| {
            let stroke = self.stroke(wire.width, colour);
            self.painter.extend(Shape::dashed_line(&points, stroke, dash * self.scale, gap * self.scale));
        };
        match wire.style {
            WireStyle::Flowing => {
                solid(0.6);
                self.arrowhead(&wire.path, 2.4 + wire.width * 0.55, colour);
                if let Some(seconds) = seconds {
                    self.dots(wire, seconds, colour);
                }
            }
            WireStyle::Idle => solid(0.35),
            WireStyle::Lock => solid(0.9),
            WireStyle::Stalled => dashed(6.0, 4.0),
            WireStyle::Broken => dashed(4.0, 3.0),
            WireStyle::Move => {
                dashed(2.0, 2.5);
                self.arrowhead(&wire.path, 3.8, colour);
            }
        }
    }

    fn arrowhead(&self, path: &Path, half_width: f32, colour: Color32) {
        let length = path.length();
        let (tip, base) = (self.pos(path.at(length)), self.pos(path.at(length - half_width * 1.7)));
        let across = (tip - base).normalized().rot90() * half_width * self.scale;
        self.painter.add(Shape::convex_polygon(vec![tip, base - across, base + across], colour, Stroke::NONE));
    }

    fn dots(&self, wire: &Wire, seconds: f64, colour: Color32) {
        let (first, length) = ((seconds * DOT_SPEED % DOT_SPACING) as f32, wire.path.length());
        let distances = (0u16..).map(|i| first + f32::from(i) * DOT_SPACING as f32);
        for distance in distances.take_while(|distance| *distance < length - 5.0) {
            self.painter.circle_filled(self.pos(wire.path.at(distance)), (wire.width / 2.0 + 0.9) * self.scale, colour);
        }
    }

    /// Paints the break in a line that is cut.
    pub fn cut(&self, at: Point) {
        self.painter.circle_filled(self.pos(at), 7.5 * self.scale, self.tokens.panel);
        self.cross(self.pos(at), 4.0, self.tokens.fault);
    }
}
