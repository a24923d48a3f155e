//! Paints the timeline: stacks all lanes, and draws the ruler, markers and cursor over them.

mod cluster;
pub(super) mod frame;
mod likelihood;
mod messages;
mod programs;
pub(super) mod record;
mod services;

use egui::epaint::Mesh;
use egui::{Align2, Pos2, Rect, Sense, Shape, Stroke, Ui, Vec2};
use trace::Name;

use self::frame::{Frame, GUTTER_WIDTH};
use crate::app::command::Command;
use crate::layout::{Axis, DensityColumn, View, fault_bars, markers, phases, ticks};
use crate::model::{CaptionKind, Class, NodeRole, Severity};
use crate::panels::kafka::timeline as kafka;
use crate::panels::{Scene, mark, quad, queue, severity_colour, small};
use crate::theme::thin;

pub use messages::traffic;

const RULER_HEIGHT: f32 = 16.0;
const DENSITY_HEIGHT: f32 = 26.0;

/// Paints the short timeline of the layout Watch: faults, services and leaders.
pub fn overview(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    self::ui(scene, ui, commands);
}

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let width = (ui.available_width() - GUTTER_WIDTH - 10.0).max(40.0);
    let view = View { width, ..scene.view.timeline };
    let partitions = kafka::partitions::partitions_with_lanes(scene);
    let bars = fault_bars(scene.model, &view);
    let nodes = shown_nodes(scene);
    let program_nodes = scene.model.programs().nodes.iter().map(|(node, _)| *node);
    let program_nodes: Vec<Name> = program_nodes.filter(|node| !scene.view.hidden.contains(node)).collect();
    let cached = scene.view.lanes(scene.model, view);
    let height_id = ui.scope_id().with("height of all lanes");
    let lanes: f32 = ui.data(|data| data.get_temp(height_id)).unwrap_or(0.0);
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        let height = lanes.max(ui.available_height());
        let (rect, response) = ui.allocate_exact_size(Vec2::new(ui.available_width(), height), Sense::click_and_drag());
        let area = Rect::from_min_size(rect.min + Vec2::new(GUTTER_WIDTH, 0.0), Vec2::new(width, height));
        let painter = ui.painter_at(rect);
        let frame = Frame { ui, painter: &painter, tokens: scene.tokens, area, left: rect.left() };
        handle_input(scene, ui, &response, &view, area, commands);
        paint_ruler(scene, &frame, &view);
        paint_fault_tint(&frame, &bars, rect.top() + RULER_HEIGHT);
        let mut top = paint_density(&frame, &cached.density, rect.top() + RULER_HEIGHT);
        top = likelihood::ui(scene, &frame, &view, top, commands);
        top = record::ui(scene, &frame, &view, top, commands);
        top = queue::message::paint_lane(scene, &frame, &view, top, commands);
        top = cluster::paint_faults(scene, &frame, &bars, top, commands);
        top = programs::ui(scene, &frame, &view, &program_nodes, top, commands);
        top = services::paint_services(&frame, &cached.services, top, commands);
        top = kafka::groups::paint_groups(&frame, &cached.groups, top, commands);
        top = services::paint_lags(&frame, &cached.lags, top);
        top = kafka::transactions::ui(&frame, &cached.transactions, top, commands);
        top = kafka::controllers::ui(scene, &frame, &view, top, commands);
        top = kafka::partitions::paint_leaders(scene, &frame, &view, &partitions, top, commands);
        if scene.model.has_queues() {
            top = queue::timeline::ui(scene, &frame, &view, top, commands);
        }
        top = cluster::paint_nodes(scene, &frame, &view, &nodes, top + 2.0);
        top = kafka::partitions::paint_isr(scene, &frame, &view, &partitions, top + 2.0);
        top = cluster::paint_operations(&frame, &cached.operations, top);
        top = messages::ui(scene, &frame, &view, &[nodes, program_nodes].concat(), top + 4.0);
        paint_markers(scene, ui, &frame, &view, rect.top(), commands);
        paint_notes(scene, &frame, &view, commands);
        paint_divergence(scene, &frame, &view);
        paint_selected_time(scene, &frame, &view);
        paint_cursor(scene, &frame, &view);
        // The total height is known only after painting, so allocate it in the next frame.
        let used_height = top + 4.0 - rect.top();
        if used_height != lanes {
            ui.data_mut(|data| data.insert_temp(height_id, used_height));
            ui.ctx().request_repaint();
        }
    });
}

fn shown_nodes(scene: &Scene) -> Vec<Name> {
    let nodes = scene.model.outline().nodes.iter();
    let cluster_nodes = nodes.filter(|node| node.role != NodeRole::Client);
    cluster_nodes.map(|node| node.name).filter(|name| !scene.view.hidden.contains(name)).collect()
}

fn handle_input(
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
    if !response.hovered() {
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

fn paint_ruler(scene: &Scene, frame: &Frame, view: &View) {
    for tick in ticks(view) {
        let x = frame.area.left() + tick.x;
        frame.painter.vline(x, frame.area.y_range(), Stroke::new(0.5, thin(frame.tokens.line, 0.6)));
        if tick.x > view.width - 26.0 {
            continue;
        }
        let at = Pos2::new(x + 2.0, frame.area.top() + 7.0);
        frame.painter.text(at, Align2::LEFT_CENTER, tick.label, small(), frame.tokens.muted);
    }
    let title = if view.axis == Axis::Time { "time" } else { "events in order" };
    frame.paint_name(frame.area.top(), RULER_HEIGHT, title);
    for band in phases(scene.model, view) {
        let x = frame.area.left() + band.x;
        if band.x > 0.0 {
            frame.painter.extend(Shape::dashed_line(
                &[Pos2::new(x, frame.area.top()), Pos2::new(x, frame.area.bottom())],
                Stroke::new(1.0, frame.tokens.absent),
                2.0,
                3.0,
            ));
        }
        if band.width > 48.0 {
            let at = Pos2::new(frame.area.left() + band.x + band.width / 2.0, frame.area.top() + RULER_HEIGHT + 5.0);
            let name = format!("{:?}", band.phase).to_lowercase();
            frame.painter.text(at, Align2::CENTER_CENTER, name, small(), frame.tokens.muted);
        }
    }
}

/// Tints the background of all lanes during each fault.
fn paint_fault_tint(frame: &Frame, bars: &[crate::layout::FaultBar], top: f32) {
    let mut layer = Mesh::default();
    for bar in bars {
        quad(&mut layer, frame.rect(bar.x, bar.width, top, frame.area.bottom() - top), thin(frame.tokens.fault, 0.05));
    }
    frame.painter.add(layer);
}

fn paint_density(frame: &Frame, columns: &[DensityColumn], top: f32) -> f32 {
    frame.paint_name(top, DENSITY_HEIGHT, "events, severity");
    let total = |counts: &[u32; Class::COUNT]| counts.iter().map(|count| f64::from(*count)).sum::<f64>();
    // A square root keeps quiet columns visible beside busy ones.
    let peak = columns.iter().map(|column| total(&column.counts)).fold(1.0, f64::max).sqrt();
    let mut layer = Mesh::default();
    let bottom = top + DENSITY_HEIGHT - 4.0;
    for column in columns {
        let share = (total(&column.counts).sqrt() / peak) as f32;
        if share > 0.0 {
            let height = (share * (DENSITY_HEIGHT - 12.0)).max(1.0);
            quad(
                &mut layer,
                frame.rect(column.x, column.width, bottom - height, height),
                thin(frame.tokens.kafka, 0.75),
            );
            if column.worst >= Severity::Warning {
                let marker_height = if column.worst >= Severity::Violation { DENSITY_HEIGHT - 4.0 } else { 4.0 };
                let width = if column.worst >= Severity::Violation { column.width.max(3.0) } else { column.width };
                quad(
                    &mut layer,
                    frame.rect(
                        column.x,
                        width,
                        bottom - marker_height.max(4.0) + if marker_height < 5.0 { 4.0 } else { 0.0 },
                        marker_height,
                    ),
                    severity_colour(frame.tokens, column.worst),
                );
            }
        }
    }
    frame.painter.add(layer);
    top + DENSITY_HEIGHT
}

/// Marks violations and the scenario's notes below the ruler.
fn paint_markers(scene: &Scene, ui: &Ui, frame: &Frame, view: &View, top: f32, commands: &mut Vec<Command>) {
    for marker in markers(scene.model, view, &scene.view.language) {
        let x = frame.area.left() + marker.x;
        if !frame.area.x_range().contains(x) {
            continue;
        }
        let (glyph, colour) = match marker.kind {
            CaptionKind::Violation => ("\u{26a0}", frame.tokens.violation_text),
            CaptionKind::Note => ("\u{25bc}", frame.tokens.link),
            _ => continue,
        };
        if marker.kind == CaptionKind::Violation {
            frame.painter.vline(x, top + RULER_HEIGHT..=frame.area.bottom(), Stroke::new(1.5, frame.tokens.violation));
        }
        let rect = Rect::from_center_size(Pos2::new(x, top + RULER_HEIGHT + 6.0), Vec2::splat(13.0));
        frame.painter.rect_filled(rect, 2.0, frame.tokens.panel);
        frame.painter.text(rect.center(), Align2::CENTER_CENTER, glyph, crate::panels::body(), colour);
        let label = format!("{:?}: {}", marker.kind, marker.text);
        let response = mark(ui, rect, ("marker", marker.index), &label).on_hover_text(&marker.text);
        if response.clicked() {
            commands.push(Command::Event(marker.index));
        }
    }
}

/// Marks the user's notes with pencils below the ruler.
fn paint_notes(scene: &Scene, frame: &Frame, view: &View, commands: &mut Vec<Command>) {
    for (index, note) in scene.notes.all(scene.model) {
        let x = view.x_of(scene.model, index);
        if !(0.0..=view.width).contains(&x) {
            continue;
        }
        let at = Pos2::new(frame.area.left() + x, frame.area.top() + RULER_HEIGHT + 20.0);
        let rect = Rect::from_center_size(at, Vec2::splat(13.0));
        frame.painter.rect_filled(rect, 2.0, frame.tokens.panel);
        frame.painter.text(at, Align2::CENTER_CENTER, "\u{270f}", crate::panels::body(), frame.tokens.link);
        let response = mark(frame.ui, rect, ("own note", index), &format!("your note: {}", note.text));
        let (text, _) = crate::app::fonts::readable(frame.ui.ctx(), &note.text);
        if response.on_hover_text(text.as_ref()).clicked() {
            commands.push(Command::Event(index));
        }
    }
}

/// Marks the first difference from the trace beside this one.
fn paint_divergence(scene: &Scene, frame: &Frame, view: &View) {
    let Some(x) = scene.view.parts_at.map(|event| view.x_of(scene.model, event)) else { return };
    if !(0.0..=view.width).contains(&x) {
        return;
    }
    let x = frame.area.left() + x;
    let ends = [Pos2::new(x, frame.area.top()), Pos2::new(x, frame.area.bottom())];
    frame.painter.extend(Shape::dashed_line(&ends, Stroke::new(1.5, frame.tokens.link), 6.0, 3.0));
    let rect = Rect::from_min_size(Pos2::new(x + 2.0, frame.area.top() + RULER_HEIGHT + 13.0), Vec2::splat(13.0));
    frame.painter.rect_filled(rect, 2.0, frame.tokens.panel);
    frame.painter.text(rect.center(), Align2::CENTER_CENTER, "\u{2260}", crate::panels::body(), frame.tokens.link);
    let response = frame.ui.interact(rect, frame.ui.scope_id().with("parting"), Sense::hover());
    let label = "from here on the two traces differ";
    response.widget_info(|| egui::WidgetInfo::labeled(egui::accesskit::Role::Label, true, label));
    response.on_hover_text(label);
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

/// The width of the lanes in a timeline panel that occupies `rect`.
pub fn width(rect: Rect) -> f32 {
    (rect.width() - 8.0 - GUTTER_WIDTH - 10.0).max(40.0)
}
