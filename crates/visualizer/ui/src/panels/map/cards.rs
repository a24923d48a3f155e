//! Paints the cards, chips, crowns and piles of the map.

use egui::epaint::Mesh;
use egui::{Color32, Pos2, Shape, Stroke, StrokeKind, vec2};
use trace::Name;

use super::canvas::Canvas;
use crate::layout::map::content::{ChipRole, Status};
use crate::layout::map::{Card, ChipShape, Crown, Pile, Point, Subject};
use crate::panels::{crown, hatch};
use crate::theme::{Tokens, thin};

const CARD_RADIUS: f32 = 6.0;
const CHIP_RADIUS: f32 = 4.0;
const CROWN_SIZE: f32 = 13.0;

impl Canvas {
    pub fn card(&self, card: &Card, is_selected: bool) {
        let (tokens, rect) = (self.tokens, self.rect(card.rect));
        let own = if let Subject::Broker(name) = card.subject { Some(tokens.node(name)) } else { None };
        let (fill, edge) = match (card.status, own) {
            (Status::Down, _) => (self.tint(tokens.fault, 0.06), self.stroke(1.5, tokens.fault)),
            (Status::Absent, _) => (tokens.panel, self.stroke(1.0, tokens.line)),
            (Status::Paused, _) => (self.tint(tokens.waiting, 0.08), self.stroke(1.5, tokens.waiting)),
            _ if card.is_waiting => (self.tint(tokens.waiting, 0.08), self.stroke(1.5, tokens.waiting)),
            (_, Some(colour)) if card.role == Some(ChipRole::Leader) => (colour, Stroke::NONE),
            (_, Some(colour)) if card.role.is_some() => (self.tint(colour, 0.2), self.stroke(1.8, colour)),
            (_, Some(colour)) => (self.tint(colour, 0.08), self.stroke(1.0, self.tint(colour, 0.6))),
            _ if card.subject == Subject::Group => (tokens.panel, self.stroke(1.0, tokens.line)),
            _ => (self.tint(tokens.raised, 0.8), self.stroke(1.0, tokens.line)),
        };
        let radius = self.scale * if card.subject == Subject::Exchange { 14.0 } else { CARD_RADIUS };
        self.painter.rect(rect, radius, fill, edge, StrokeKind::Inside);
        match card.status {
            Status::Down => {
                let mut stripes = Mesh::default();
                hatch(&mut stripes, rect.shrink(2.0), 9.0 * self.scale, thin(tokens.fault, 0.13));
                self.painter.add(stripes);
            }
            Status::Isolated => self.dashed_frame(rect.expand(3.0 * self.scale), self.stroke(1.8, tokens.fault)),
            _ => {}
        }
        if is_selected {
            self.painter.rect_stroke(rect, radius, self.stroke(1.2, tokens.text), StrokeKind::Outside);
        }
        if let Some(at) = card.icon {
            self.status_icon(self.pos(at), card.status, own.unwrap_or(tokens.absent));
        }
    }

    fn dashed_frame(&self, rect: egui::Rect, stroke: Stroke) {
        let corners = [rect.left_top(), rect.right_top(), rect.right_bottom(), rect.left_bottom(), rect.left_top()];
        self.painter.extend(Shape::dashed_line(&corners, stroke, 6.0 * self.scale, 4.0 * self.scale));
    }

    fn status_icon(&self, at: Pos2, status: Status, colour: Color32) {
        let (tokens, radius) = (self.tokens, 4.0 * self.scale);
        match status {
            Status::Up => {
                self.painter.circle_filled(at, radius, colour);
            }
            Status::Absent => {
                self.painter.circle_stroke(at, radius, self.stroke(1.0, tokens.absent));
            }
            Status::Down => self.cross(at, 4.0, tokens.fault),
            Status::Isolated => {
                let (stroke, slash) = (self.stroke(1.5, tokens.fault), vec2(0.8, -0.8) * radius);
                self.painter.circle_stroke(at, radius * 1.1, stroke);
                self.painter.line_segment([at - slash, at + slash], stroke);
            }
            Status::Paused => {
                for x in [-0.6, 0.6] {
                    let ends = [-1.1, 1.1].map(|y| at + vec2(x, y) * radius);
                    self.painter.line_segment(ends, self.stroke(2.4, tokens.waiting));
                }
            }
        }
    }

    pub fn chip(&self, chip: &ChipShape) {
        let (tokens, rect, colour) = (self.tokens, self.rect(chip.rect), self.tokens.node(chip.broker));
        let (fill, edge) = match chip.role {
            ChipRole::Leader => (colour, Stroke::NONE),
            ChipRole::StaleLeader => (self.tint(tokens.waiting, 0.1), self.stroke(1.2, tokens.waiting)),
            ChipRole::Offline => (thin(tokens.panel, 0.75), Stroke::NONE),
            _ => (tokens.panel, Stroke::NONE),
        };
        let is_outlined = chip.is_selected && edge == Stroke::NONE;
        let edge = if is_outlined { self.stroke(1.2, self.tint(tokens.text, 0.6)) } else { edge };
        self.painter.rect(rect, CHIP_RADIUS * self.scale, fill, edge, StrokeKind::Inside);
        let ink = match chip.role {
            ChipRole::Leader => Tokens::on(colour),
            ChipRole::StaleLeader => tokens.waiting,
            _ => colour,
        };
        if chip.crown != Crown::None && chip.rect.width() >= 24.0 {
            let (at, size) = (self.pos(chip.crown_centre()), CROWN_SIZE * self.scale);
            crown(&self.painter, at, size, chip.crown == Crown::Filled, ink);
        }
    }

    /// Paints the crown on its way to `broker`.
    pub fn moving_crown(&self, at: Point, broker: Name) {
        let (at, colour) = (self.pos(at), self.tokens.node(broker));
        self.painter.circle_filled(at, 19.0 * self.scale, thin(colour, 0.25));
        self.painter.circle(at, 13.5 * self.scale, colour, self.stroke(1.5, self.tokens.text));
        crown(&self.painter, at, 16.0 * self.scale, true, Tokens::on(colour));
    }

    pub fn pile(&self, pile: &Pile) {
        let (panel, colour) = (self.tokens.panel, self.colour(pile.tone));
        if let Some(tray) = pile.tray {
            let edge = self.stroke(1.0, self.tint(colour, 0.45));
            self.painter.rect(self.rect(tray), CHIP_RADIUS * self.scale, panel, edge, StrokeKind::Inside);
        }
        for one in &pile.boxes {
            self.painter.rect(self.rect(*one), 1.0, colour, self.stroke(1.0, panel), StrokeKind::Outside);
        }
    }
}
