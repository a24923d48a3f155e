//! Paints the parts that both timelines lay over their rows: the ruler, the grid, markers and the cursor. Also handles
//! the pointer.

use egui::epaint::Mesh;
use egui::{Align2, Pos2, Rect, Sense, Shape, Stroke, Ui, Vec2};

use super::bars::paint_bars;
use super::frame::Frame;
use crate::app::command::Command;
use crate::layout::timeline::row::{Row, Style};
use crate::layout::timeline::rows::Rows;
use crate::layout::{Axis, View, ticks};
use crate::model::CaptionKind;
use crate::panels::{Scene, quad, small};
use crate::theme::thin;

/// The height of the line of ticks, and of the line of phases below it.
const LINE_HEIGHT: f32 = 14.0;
/// The height of the ruler, in points.
pub const RULER_HEIGHT: f32 = 2.0 * LINE_HEIGHT + 1.0;

/// Moves the cursor on a click or drag in `area`, selects a time range with Shift, and zooms and pans.
pub fn handle_input(
    scene: &Scene,
    ui: &Ui,
    response: &egui::Response,
    view: &View,
    area: Rect,
    commands: &mut Vec<Command>,
) {
    let pointer = response.interact_pointer_pos().or(response.hover_pos());
    let Some(pointer) = pointer else { return };
    let inside = area.expand(4.0).contains(pointer);
    let origin = ui.input(|input| input.pointer.press_origin().filter(|_| input.modifiers.shift));
    if let Some(origin) = origin.filter(|_| response.dragged()) {
        let mut ends =
            [origin.x, pointer.x].map(|x| view.time_at_x(scene.model, (x - area.left()).clamp(0.0, view.width)));
        ends.sort_unstable();
        commands.push(Command::Select(Some((ends[0], ends[1])).filter(|(from, to)| from < to)));
    } else if (response.dragged() || response.clicked()) && inside {
        commands.push(Command::Scrub(view.index_at_x(scene.model, pointer.x - area.left())));
    }
    if !response.contains_pointer() {
        return;
    }
    let (zoom, scroll) = ui.input(|input| (input.zoom_delta(), input.smooth_scroll_delta));
    if zoom != 1.0 {
        commands.push(Command::Zoom(1.0 / f64::from(zoom)));
    }
    if scroll.x != 0.0 {
        commands.push(Command::Pan(-scroll.x / view.width));
    }
}

/// Paints the ruler at the top of the frame, and the grid and a tint during each fault below it.
pub fn paint_background(frame: &Frame, view: &View, rows: &Rows, commands: &mut Vec<Command>) {
    let (area, tokens) = (frame.area, frame.tokens);
    let below = area.top() + RULER_HEIGHT;
    let mut layer = Mesh::default();
    if !rows.phases.bars.is_empty() {
        quad(&mut layer, frame.rect(0.0, view.width, area.top() + LINE_HEIGHT, LINE_HEIGHT), tokens.raised);
    }
    for bar in rows.all.iter().flat_map(|row| &row.bars).filter(|bar| bar.style == Style::Fault) {
        quad(
            &mut layer,
            frame.rect(bar.span.x, bar.span.width, below, area.bottom() - below),
            thin(tokens.fault, 0.04),
        );
    }
    frame.painter.add(layer);
    for tick in ticks(view) {
        let x = area.left() + tick.x;
        frame.painter.vline(x, area.top() + 2.0..=area.top() + LINE_HEIGHT, Stroke::new(1.0, tokens.line));
        frame.painter.vline(x, below..=area.bottom(), Stroke::new(0.5, thin(tokens.line, 0.6)));
        let galley = frame.painter.layout_no_wrap(tick.label, small(), tokens.muted);
        let rect = Align2::LEFT_CENTER.anchor_size(Pos2::new(x + 6.0, area.top() + LINE_HEIGHT / 2.0), galley.size());
        if rect.right() <= area.right() {
            frame.painter.galley(rect.min, galley, tokens.muted);
        }
    }
    for phase in rows.phases.bars.iter().filter(|bar| bar.style == Style::Plain && bar.span.x > 0.0) {
        let range = area.top() + LINE_HEIGHT..=area.top() + 2.0 * LINE_HEIGHT;
        frame.painter.vline(area.left() + phase.span.x, range, Stroke::new(1.0, tokens.absent));
    }
    let ruler = Frame { font: small(), has_clickable_bars: false, ..*frame };
    ruler.paint_name(area.top(), LINE_HEIGHT, if view.axis == Axis::Time { "time" } else { "events in order" });
    if !rows.phases.bars.is_empty() {
        ruler.paint_name(area.top() + LINE_HEIGHT, LINE_HEIGHT, &rows.phases.name);
    }
    paint_bars(&ruler, &rows.phases, area.top() + LINE_HEIGHT, LINE_HEIGHT, commands);
}

/// Paints the lines of violations and of the first difference from another run, the selected time and the cursor.
pub fn paint_foreground(scene: &Scene, frame: &Frame, view: &View, phases: &Row) {
    let ends =
        |x: f32| [frame.area.top() + RULER_HEIGHT, frame.area.bottom()].map(|y| Pos2::new(frame.area.left() + x, y));
    for glyph in phases.bars.iter().filter(|bar| bar.style == Style::Caption(CaptionKind::Violation)) {
        let x = glyph.span.x + glyph.span.width / 2.0;
        frame.painter.line_segment(ends(x), Stroke::new(1.5, frame.tokens.violation));
    }
    let divergence = scene.view.parts_at.map(|event| view.x_of(scene.model, event));
    if let Some(x) = divergence.filter(|x| (0.0..=view.width).contains(x)) {
        frame.painter.extend(Shape::dashed_line(&ends(x), Stroke::new(1.5, frame.tokens.link), 6.0, 3.0));
    }
    paint_selected_time(scene, frame, view);
    paint_cursor(scene, frame, view);
}

/// Paints the selected time range as a band over all lanes, with a bar on the ruler.
fn paint_selected_time(scene: &Scene, frame: &Frame, view: &View) {
    let Some(figures) = &scene.figures else { return };
    let (from, to) = figures.range;
    let [from, to] = [from, to].map(|time| view.x_at_time(scene.model, time).clamp(0.0, view.width));
    let band = frame.rect(from, to - from, frame.area.top(), frame.area.height());
    frame.painter.rect_filled(band, 0.0, thin(frame.tokens.link, 0.10));
    for x in [band.left(), band.right()] {
        frame.painter.vline(x, frame.area.y_range(), Stroke::new(1.0, frame.tokens.link));
    }
    let handle = Rect::from_min_size(band.min, Vec2::new(band.width(), 4.0));
    frame.painter.rect_filled(handle, 0.0, frame.tokens.link);
    let response = frame.ui.interact(handle, frame.ui.scope_id().with("selected time"), Sense::hover());
    let label = format!("selected: {}", figures.title);
    response.widget_info(|| egui::WidgetInfo::labeled(egui::accesskit::Role::Label, true, &label));
    response.on_hover_text(label);
}

fn paint_cursor(scene: &Scene, frame: &Frame, view: &View) {
    let x = match view.axis {
        Axis::Time if scene.view.playing => view.x_at_time(scene.model, scene.view.clock as u64),
        _ => view.x_of(scene.model, scene.view.focus.event),
    };
    if (0.0..=view.width).contains(&x) {
        let x = frame.area.left() + x;
        frame.painter.vline(x, frame.area.y_range(), Stroke::new(1.2, frame.tokens.cursor));
        let tip = vec![
            Pos2::new(x - 5.0, frame.area.top()),
            Pos2::new(x + 5.0, frame.area.top()),
            Pos2::new(x, frame.area.top() + 7.0),
        ];
        frame.painter.add(Shape::convex_polygon(tip, frame.tokens.cursor, Stroke::NONE));
    }
}
