//! Paints the journeys of the messages that violate flows, as sequence diagrams whose rows lead to their times.

use egui::{Align2, Color32, Painter, Rect, RichText, Stroke, Ui, pos2, vec2};
use figures::journey::{Diagram, Shape, Tone, diagrams, label};
use trace::{Journey, JourneyRow, JourneyRowKind};

use crate::app::command::Command;
use crate::app::fonts;
use crate::layout::format_time;
use crate::model::At;
use crate::panels::{Scene, body, mark, small};
use crate::theme::thin;
use crate::typography::prose;

/// The width of the column of times.
const TIME_WIDTH: f32 = 58.0;
/// The distance between two lifelines. The names take two lines in turn, so each may be twice as wide.
const SPACING: f32 = 52.0;
/// The space before the first lifeline and after the last.
const MARGIN: f32 = 30.0;
/// The width that the labels need for two diagrams to be side by side.
const MIN_LABEL_WIDTH: f32 = 240.0;
/// The space above and below a label.
const PADDING: f32 = 2.5;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        for (index, journey) in scene.model.journeys().enumerate() {
            ui.push_id(index, |ui| show_journey(scene, ui, journey, commands));
            ui.add_space(16.0);
        }
    });
}

fn show_text(ui: &mut Ui, text: &str, size: f32, colour: Color32) {
    let text = fonts::readable(ui.ctx(), &prose(&state::one_line(text))).0.into_owned();
    ui.label(RichText::new(text).size(size).color(colour));
}

fn show_journey(scene: &Scene, ui: &mut Ui, journey: &Journey, commands: &mut Vec<Command>) {
    let tokens = scene.tokens;
    show_text(ui, &format!("Flow {}", journey.flow), 15.0, tokens.text);
    if let Some(mistake) = &journey.mistake {
        show_text(ui, &format!("Mistake: {}.", mistake.text), 14.0, tokens.violation_text);
        show_text(ui, &figures::remedy::describe(mistake), 12.5, tokens.text);
    }
    journey.caveats.iter().for_each(|caveat| show_text(ui, caveat, 12.5, tokens.muted));
    ui.add_space(6.0);
    let diagrams = diagrams(journey);
    let column_width = ui.available_width() / 2.0;
    let fits = diagrams.iter().all(|diagram| label_left(diagram) + MIN_LABEL_WIDTH <= column_width);
    let count = if fits { diagrams.len().max(1) } else { 1 };
    ui.columns(count, |columns| {
        for (index, diagram) in diagrams.iter().enumerate() {
            columns[index % count].push_id(index, |ui| show_diagram(scene, ui, diagram, commands));
        }
    });
}

/// The distance of a lifeline from the diagram's left edge.
fn lifeline_x(lifeline: usize) -> f32 {
    TIME_WIDTH + MARGIN + SPACING * lifeline as f32
}

fn label_left(diagram: &Diagram<'_>) -> f32 {
    lifeline_x(diagram.participants.len().saturating_sub(1)) + MARGIN
}

fn show_diagram(scene: &Scene, ui: &mut Ui, diagram: &Diagram<'_>, commands: &mut Vec<Command>) {
    let (tokens, width) = (scene.tokens, ui.available_width());
    show_text(ui, &diagram.title, 14.0, if diagram.has_failed { tokens.violation_text } else { tokens.text });
    ui.spacing_mut().item_spacing.y = 0.0;
    let (_, header) = ui.allocate_space(vec2(width, 32.0));
    let rail = Stroke::new(1.0, tokens.absent);
    for (index, name) in diagram.participants.iter().enumerate() {
        let top = header.min + vec2(lifeline_x(index), 2.0 + 13.0 * (index % 2) as f32);
        let name = ui.painter().text(top, Align2::CENTER_TOP, state::one_line(name), small(), tokens.text);
        ui.painter().vline(top.x, name.bottom()..=header.bottom(), rail);
    }
    let focus = scene.model.events().get(scene.view.focus.event).map(|event| event.id);
    for (index, (shape, row)) in diagram.rows.iter().enumerate() {
        let colour = match Tone::of(row) {
            Tone::Plain => tokens.text,
            Tone::Quiet => tokens.muted,
            Tone::Warning => tokens.waiting,
            Tone::Bad => tokens.violation_text,
        };
        let (time, text) = (format_time(row.at), fonts::readable(ui.ctx(), &prose(&label(row))).0.into_owned());
        let description = format!("journey at {time}: {text}");
        let galley = ui.painter().layout(text, body(), colour, (width - label_left(diagram) - 12.0).max(80.0));
        let (_, rect) = ui.allocate_space(vec2(width, galley.size().y + 2.0 * PADDING));
        let response = mark(ui, rect, index, &description).on_hover_cursor(egui::CursorIcon::PointingHand);
        if response.clicked() {
            // A ring trace may lack the event.
            commands.push(scene.model.index_of(row.event).map_or(Command::GoTo(At::Time(row.at)), Command::Event));
        }
        let painter = ui.painter();
        if focus == Some(row.event) {
            painter.rect_filled(rect, 3.0, tokens.selected);
        } else if response.hovered() {
            painter.rect_filled(rect, 3.0, thin(tokens.link, 0.1));
        }
        for lifeline in 0..diagram.participants.len() {
            painter.vline(rect.left() + lifeline_x(lifeline), rect.y_range(), rail);
        }
        painter.text(rect.min + vec2(TIME_WIDTH - 6.0, PADDING + 1.0), Align2::RIGHT_TOP, time, small(), tokens.muted);
        paint_shape(painter, rect.with_max_x(rect.left() + label_left(diagram)), *shape, row, colour);
        painter.galley(rect.min + vec2(label_left(diagram), PADDING), galley, colour);
    }
    ui.add_space(12.0);
}

fn paint_shape(painter: &Painter, rect: Rect, shape: Shape, row: &JourneyRow, colour: Color32) {
    let (y, stroke) = (rect.top() + PADDING + 7.0, Stroke::new(1.3, colour));
    let point = |lifeline: usize| pos2(rect.left() + lifeline_x(lifeline), y);
    let line = |ends: [egui::Pos2; 2]| match row.kind {
        JourneyRowKind::Response | JourneyRowKind::Fault => {
            painter.extend(egui::Shape::dashed_line(&ends, stroke, 4.0, 3.0))
        }
        _ => _ = painter.line_segment(ends, stroke),
    };
    match shape {
        Shape::Arrow(from, to) => {
            line([point(from), point(to)]);
            let back = if from < to { -8.0 } else { 8.0 };
            let head = vec![point(to), point(to) + vec2(back, -3.5), point(to) + vec2(back, 3.5)];
            painter.add(egui::Shape::convex_polygon(head, colour, Stroke::NONE));
        }
        Shape::Mark(lifeline) => _ = painter.circle_filled(point(lifeline), 3.5, colour),
        Shape::Rule => line([pos2(rect.left() + TIME_WIDTH, y), pos2(rect.right() - 8.0, y)]),
    }
}
