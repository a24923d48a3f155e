//! Paints the full timeline: a fixed ruler above all lanes, of which the quiet ones are folded behind one line.

mod axis;
mod bars;
mod drag;
pub(super) mod frame;
mod likelihood;
mod memory;
mod messages;
mod overview;
pub(super) mod record;
mod row;

use egui::epaint::Mesh;
use egui::{Align2, Id, Pos2, Rect, Sense, Ui, Vec2};
use figures::text::counted;

use self::axis::{RULER_HEIGHT, handle_input, paint_background, paint_foreground};
use self::frame::{Frame, LANE_HEIGHT, MIN_GUTTER_WIDTH, RIGHT_MARGIN, drag_scale, lane_area};
use self::memory::Pair;
use self::row::paint_row;
use crate::app::command::Command;
use crate::layout::timeline::rows::{Rows, cluster_nodes, program_nodes};
use crate::layout::timeline::stack::Slot;
use crate::layout::{DensityColumn, View};
use crate::model::Severity;
use crate::panels::{Scene, body, mark, quad, queue, severity_colour, small};
use crate::theme::thin;

pub use messages::traffic;
pub use overview::overview;
pub(crate) use overview::overview_of_both;

const DENSITY_HEIGHT: f32 = 18.0;

/// Paints the panel.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    show_hidden_nodes(scene, ui, commands);
    let (model, rect) = (scene.model, ui.available_rect_before_wrap());
    let nodes = [cluster_nodes(model, &scene.view.hidden), program_nodes(model, &scene.view.hidden)].concat();
    let longest = nodes.iter().max_by_key(|node| node.as_str().len()).map(|node| messages::lane_name(scene, *node));
    let mut pair = Pair::recall(ui, "full");
    let area = lane_area(ui, rect, &small(), pair.names().chain(longest.as_deref()));
    let view = View { width: area.width(), ..scene.view.timeline };
    let lanes = scene.view.lanes(model, view);
    let rows = pair.rows(scene, ui, view, |options| {
        Rows::full(model, &view, options, &lanes, &scene.view.queue_lanes(model, view))
    });

    let header = Vec2::new(rect.width().max(0.0), RULER_HEIGHT + DENSITY_HEIGHT);
    let (_, response) = ui.allocate_exact_size(header, Sense::click_and_drag());
    handle_input(scene, ui, &response, &view, area, commands);
    let painter = ui.painter_at(rect);
    let frame = new_frame(scene, ui, &painter, area, rect.left());
    paint_background(&frame, &view, &rows, commands);
    paint_density(&frame, &lanes.density, rect.top() + RULER_HEIGHT);
    paint_notes(scene, &frame, &view, commands);

    let mut extra_height = 0.0;
    scroll(ui, pair.other.is_some(), |ui, rect, response| {
        handle_input(scene, ui, response, &view, area, commands);
        let painter = ui.painter_at(rect);
        let frame = new_frame(scene, ui, &painter, Rect::from_x_y_ranges(area.x_range(), rect.y_range()), rect.left());
        let mut top = likelihood::ui(scene, &frame, &view, rect.top(), commands);
        top = record::ui(scene, &frame, &view, top, commands);
        top = queue::message::paint_lane(scene, &frame, &view, top, commands);
        extra_height = (top - rect.top()).round();
        top = rect.top() + extra_height.max(pair.other.as_ref().map_or(0.0, |other| other.extra_height));
        top = paint_rows(&frame, pair.slots(&rows), top, commands);
        messages::ui(scene, &frame, &view, &nodes, top + 4.0) + 4.0
    });
    paint_foreground(scene, &new_frame(scene, ui, &painter, area, rect.left()), &view, &rows.phases);
    pair.store(ui, extra_height);
}

fn show_hidden_nodes(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let names = Vec::from_iter(scene.view.hidden.iter().map(|name| name.as_str()));
    if !names.is_empty() && ui.link(format!("hidden: {}", names.join(", "))).on_hover_text("Show them again").clicked()
    {
        commands.push(Command::ShowAll);
    }
}

fn new_frame<'a>(scene: &Scene, ui: &'a Ui, painter: &'a egui::Painter, area: Rect, left: f32) -> Frame<'a> {
    let nanos_per_point = drag_scale(scene, ui, area);
    Frame { ui, painter, tokens: scene.tokens, area, left, font: small(), has_clickable_bars: true, nanos_per_point }
}

/// Shows a scroll area whose content `paint` draws into a rectangle, returning its bottom. Paired timelines scroll
/// together.
fn scroll(ui: &mut Ui, is_paired: bool, paint: impl FnOnce(&Ui, Rect, &egui::Response) -> f32) {
    let (height_id, offset_id) = (ui.scope_id().with("height of all lanes"), Id::unique("offset of both timelines"));
    let height: f32 = ui.data(|data| data.get_temp(height_id)).unwrap_or(0.0);
    let shared: f32 = ui.data(|data| data.get_temp(offset_id)).unwrap_or(0.0);
    let area = egui::ScrollArea::vertical().auto_shrink(false);
    let area = if is_paired { area.vertical_scroll_offset(shared) } else { area };
    let output = area.show(ui, |ui| {
        let size = Vec2::new(ui.available_width(), height.max(ui.available_height()));
        let (rect, response) = ui.allocate_exact_size(size, Sense::click_and_drag());
        (paint(ui, rect, &response) - rect.top()).round()
    });
    // The total height is known only after painting, so allocate it in the next frame.
    if output.inner != height {
        ui.data_mut(|data| data.insert_temp(height_id, output.inner));
        ui.ctx().request_repaint();
    }
    // Only the timeline under the pointer leads, because the shorter one would otherwise pull the other back.
    if is_paired && output.state.clamped_offset().y != shared && ui.rect_contains_pointer(ui.max_rect()) {
        ui.data_mut(|data| data.insert_temp(offset_id, output.state.clamped_offset().y));
        ui.ctx().request_repaint();
    }
}

/// Paints the rows on which something happens, and below them a line that unfolds the others.
fn paint_rows(frame: &Frame, slots: Vec<Slot>, top: f32, commands: &mut Vec<Command>) -> f32 {
    let (quiet, shown): (Vec<Slot>, Vec<Slot>) = slots.into_iter().partition(|it| it.is_quiet && !it.is_selected);
    let mut paint =
        |slots: &[Slot], top: f32| slots.iter().fold(top, |top, slot| paint_row(frame, slot, top, commands));
    let top = paint(&shown, top);
    if quiet.is_empty() {
        return top;
    }
    let id = Id::unique("quiet lanes are shown");
    let is_open: bool = frame.ui.data(|data| data.get_temp(id)).unwrap_or(false);
    let label = format!("{} {}", if is_open { "hide" } else { "show" }, counted(quiet.len() as u64, "quiet lane"));
    let rect = frame.paint_line(top + 2.0, LANE_HEIGHT, &label, frame.tokens.link);
    let response = mark(frame.ui, rect, "fold", &label).on_hover_cursor(egui::CursorIcon::PointingHand);
    let response = response.on_hover_ui(|ui| {
        let names: Vec<&str> = quiet.iter().map(|slot| slot.row.name.as_str()).collect();
        ui.set_max_width(ui.spacing().tooltip_width);
        ui.label(format!("Nothing changes or fails on these lanes: {}", names.join(", ")));
    });
    if response.clicked() {
        frame.ui.data_mut(|data| data.insert_temp(id, !is_open));
        frame.ui.ctx().request_repaint();
    }
    paint(if is_open { &quiet } else { &[] }, top + 2.0 + LANE_HEIGHT)
}

/// Paints the number of events upwards, and below it the worst severity from warnings on.
fn paint_density(frame: &Frame, columns: &[DensityColumn], top: f32) {
    frame.paint_name(top, DENSITY_HEIGHT, "events, severity");
    // A square root keeps quiet columns visible beside busy ones.
    let peak = columns.iter().map(DensityColumn::total).max().unwrap_or(0).max(1) as f32;
    let shares = columns.iter().map(|column| (column.x, column.width, (column.total() as f32 / peak).sqrt()));
    let base = top + DENSITY_HEIGHT - 4.0;
    frame.paint_columns(top + 1.0, base - top - 1.0, shares, thin(frame.tokens.good, 0.5));
    let mut layer = Mesh::default();
    for column in columns.iter().filter(|column| column.worst >= Severity::Warning) {
        let rect = match column.worst {
            Severity::Violation => frame.rect(column.x, column.width.max(3.0), top, DENSITY_HEIGHT),
            _ => frame.rect(column.x, column.width, base, 4.0),
        };
        quad(&mut layer, rect, severity_colour(frame.tokens, column.worst));
    }
    frame.painter.add(layer);
}

/// Marks the user's notes with pencils below the ruler.
fn paint_notes(scene: &Scene, frame: &Frame, view: &View, commands: &mut Vec<Command>) {
    for (index, note) in scene.notes.all(scene.model) {
        let x = view.x_of(scene.model, index);
        if !(0.0..=view.width).contains(&x) {
            continue;
        }
        let at = Pos2::new(frame.area.left() + x, frame.area.top() + RULER_HEIGHT + 7.0);
        let rect = Rect::from_center_size(at, Vec2::splat(13.0));
        frame.painter.rect_filled(rect, 2.0, frame.tokens.panel);
        frame.painter.text(at, Align2::CENTER_CENTER, "\u{270f}", body(), frame.tokens.link);
        let response = mark(frame.ui, rect, ("own note", index), &format!("your note: {}", note.text));
        let (text, _) = crate::app::fonts::readable(frame.ui.ctx(), &note.text);
        if response.on_hover_text(text.as_ref()).clicked() {
            commands.push(Command::Event(index));
        }
    }
}

/// The width of the lanes in a timeline panel that occupies `rect`, if their names are short.
pub fn width(rect: Rect) -> f32 {
    (rect.width() - 8.0 - MIN_GUTTER_WIDTH - RIGHT_MARGIN).max(40.0)
}
