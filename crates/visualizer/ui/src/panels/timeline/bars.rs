//! Paints the bars of a row and their labels.

use egui::epaint::Mesh;
use egui::{Align2, Color32, Pos2, Rect, Stroke, StrokeKind, Vec2};

use super::frame::Frame;
use crate::app::command::Command;
use crate::layout::timeline::labels::{Label, place_labels};
use crate::layout::timeline::row::{Bar, Row, Style};
use crate::model::CaptionKind;
use crate::panels::{body, hatch, mark, quad, severity_colour, severity_glyph};
use crate::theme::{Tokens, thin};
use crate::typography::prose;

/// Paints the bars of `row` between `top` and `top + height`.
pub fn paint_bars(frame: &Frame, row: &Row, top: f32, height: f32, commands: &mut Vec<Command>) {
    // The last point of a bar stays empty, to separate it from the next one.
    let rect_of = |bar: &Bar| match glyph(frame.tokens, bar.style) {
        Some(_) => {
            Rect::from_min_size(Pos2::new(frame.area.left() + bar.span.x, top), Vec2::new(bar.span.width, height))
        }
        None => frame.rect(bar.span.x, bar.span.width - 1.0, top, height),
    };
    let mut layer = Mesh::default();
    row.bars.iter().for_each(|bar| add_bar(&mut layer, frame.tokens, bar.style, rect_of(bar)));
    frame.painter.add(layer);
    let measure = |text: &str| frame.painter.layout_no_wrap(text.into(), frame.font.clone(), Color32::WHITE).size().x;
    for label in place_labels(&row.bars, frame.area.width(), measure) {
        paint_label(frame, &label, top, height);
    }
    for (position, bar) in row.bars.iter().enumerate() {
        let (rect, glyph) = (rect_of(bar), glyph(frame.tokens, bar.style));
        if let Some((glyph, colour)) = glyph {
            frame.painter.text(rect.center(), Align2::CENTER_CENTER, glyph, body(), colour);
        } else if matches!(bar.style, Style::Contested(_)) {
            frame.painter.rect_stroke(rect, 0.0, Stroke::new(1.5, frame.tokens.waiting), StrokeKind::Middle);
        }
        let salt = ("bar", &row.name, (top - frame.area.top()) as i32, position);
        let draggable = super::drag::interact(frame, bar, rect, frame.ui.scope_id().with(salt), commands);
        let is_draggable = draggable.is_some();
        let response = match draggable {
            Some(response) => response,
            None if frame.has_clickable_bars || glyph.is_some() => mark(frame.ui, rect, salt, &bar.accessible_name()),
            None => frame.describe(rect, salt, &bar.accessible_name()),
        };
        let response = response.on_hover_ui_at_pointer(|ui| {
            ui.set_max_width(ui.spacing().tooltip_width);
            ui.label(crate::app::fonts::readable(ui.ctx(), &prose(&bar.description)).0.as_ref());
            if is_draggable {
                ui.weak("Drag the bar to repeat the run with the fault at another time.");
            }
        });
        commands.extend(response.clicked().then_some(Command::Event(bar.span.index)));
    }
}

fn glyph(tokens: &Tokens, style: Style) -> Option<(&'static str, Color32)> {
    match style {
        Style::Caption(CaptionKind::Violation) => Some(("\u{26a0}", tokens.violation_text)),
        Style::Caption(_) => Some(("\u{25bc}", tokens.muted)),
        Style::Problem(severity) => Some((severity_glyph(severity), severity_colour(tokens, severity))),
        Style::Divergence => Some(("\u{2260}", tokens.link)),
        _ => None,
    }
}

/// The fill of a bar and the colour of its label.
fn colours(tokens: &Tokens, style: Style) -> (Color32, Color32) {
    match style {
        Style::Role(node) => match trace::broker_id(node) {
            Some(id) => tokens.bar(tokens.broker(id)),
            None => tokens.tinted_bar(tokens.good),
        },
        Style::Neutral(tone) => tokens.tinted_bar(tokens.epoch(tone as i32)),
        Style::Waiting | Style::Degraded => tokens.tinted_bar(tokens.waiting),
        Style::Fault | Style::Down => tokens.tinted_bar(tokens.fault),
        Style::Aborted => tokens.bar(tokens.fault),
        Style::Contested(_) | Style::Problem(_) => (tokens.panel, tokens.text),
        Style::Caption(_) | Style::Divergence => (tokens.raised, tokens.text),
        Style::Plain => (Color32::TRANSPARENT, tokens.muted),
    }
}

fn add_bar(layer: &mut Mesh, tokens: &Tokens, style: Style, rect: Rect) {
    if let Style::Contested(first) = style {
        // The later holder's bar is on top, so the first holder gets the upper half back.
        let upper = rect.with_max_y(rect.center().y);
        return first.into_iter().for_each(|node| quad(layer, upper, colours(tokens, Style::Role(node)).0));
    }
    quad(layer, rect, colours(tokens, style).0);
    let strip = |width: f32| rect.with_max_x((rect.left() + width).min(rect.right()));
    match style {
        Style::Waiting => hatch(layer, rect, 5.0, thin(tokens.waiting, 0.85)),
        Style::Down => hatch(layer, rect, 5.0, thin(tokens.fault, 0.85)),
        Style::Degraded => quad(layer, strip(2.0), tokens.waiting),
        Style::Fault => {
            hatch(layer, rect, 7.0, thin(tokens.fault, 0.35));
            quad(layer, strip(2.0), tokens.fault);
        }
        _ => {}
    }
}

fn paint_label(frame: &Frame, label: &Label, top: f32, height: f32) {
    let (tokens, style) = (frame.tokens, label.bar.style);
    let (fill, colour) = match style {
        Style::Aborted if label.is_outside => (tokens.panel, tokens.fault),
        Style::Caption(_) => (Color32::TRANSPARENT, tokens.violation_text),
        _ if label.is_outside => (Color32::TRANSPARENT, tokens.text),
        _ => colours(tokens, style),
    };
    let galley = frame.painter.layout_no_wrap(label.text.to_owned(), frame.font.clone(), colour);
    let indent = if matches!(style, Style::Fault | Style::Degraded) && !label.is_outside { 2.0 } else { 0.0 };
    let at = Pos2::new(frame.area.left() + label.x + indent, top + (height - galley.size().y) / 2.0);
    // The label's own background hides hatching and other bars.
    let ground = match style {
        Style::Fault => Some(frame.rect(label.x - 1.0, label.width + 4.0, top, height)),
        Style::Aborted if label.is_outside => {
            Some(frame.rect(label.x - 3.0, label.width + 6.0, top + 1.5, height - 3.0))
        }
        Style::Waiting | Style::Down | Style::Contested(_) => {
            let text_height = galley.size().y.min(height);
            Some(frame.rect(label.x - 2.0, label.width + 4.0, top + (height - text_height) / 2.0, text_height))
        }
        _ => None,
    };
    if let Some(ground) = ground {
        frame.painter.rect_filled(ground, 0.0, fill);
    }
    frame.painter.galley(at, galley, colour);
}
