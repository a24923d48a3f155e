//! Paints the editor's timeline, on which faults are dragged, and the menu that adds one.

use egui::containers::menu::MenuButton;
use egui::{Align2, CursorIcon, Rect, Response, Sense, Stroke, Ui, WidgetInfo, accesskit::Role, pos2, vec2};
use plan::{Duration, Plan};

use crate::app::runs::fault_targets;
use crate::layout::forms::Form;
use crate::layout::{Axis, View, ticks};
use crate::panels::{Scene, small};
use crate::run::draft::document::Edit;
use crate::run::timing::{Handle, Timing};
use crate::run::{Targets, fault_time, offered_faults};
use crate::theme::{Tokens, thin};
use crate::typography::prose;

const ROW_HEIGHT: f32 = 20.0;
const RULER_HEIGHT: f32 = 15.0;
/// The least width of a bar, and the width of the handle at its end.
const HANDLE_WIDTH: f32 = 8.0;
/// The time after the warm-up of a fault that is added while the open run shows no possible moment.
const FIRST_TIME: Duration = Duration::from_secs(5);

/// Returns the time and the TOML of the chosen fault. It hits the selection of the open run, at its moment.
pub(super) fn add_menu(plan: &Plan, scene: Option<&Scene>, ui: &mut Ui) -> Option<(Duration, String)> {
    let mut chosen = None;
    let (button, _) = MenuButton::new("Add a fault \u{25be}").ui(ui, |ui| {
        egui::ScrollArea::vertical().max_height(420.0).show(ui, |ui| {
            for form in offered_faults(plan).into_iter().map(|kind| kind.form()) {
                if ui.button(form.name).on_hover_text(prose(form.meaning)).clicked() {
                    chosen = Some(form);
                }
            }
        });
    });
    button.widget_info(|| WidgetInfo::labeled(Role::Button, true, "Add a fault"));
    let form = chosen?;
    let targets =
        scene.map_or_else(|| Targets::of(plan, None, None), |it| fault_targets(it.view.focus, it.model, plan));
    let at = scene.and_then(|scene| fault_time(scene.model, scene.view.focus.event).ok());
    Some((at.unwrap_or(FIRST_TIME), targets.template(form)))
}

/// Paints a bar for each fault that has a time. Dragging moves a bar, or at its end changes its length.
pub(super) fn timeline(
    faults: &[Form],
    plan: &Plan,
    scene: Option<&Scene>,
    tokens: &Tokens,
    ui: &mut Ui,
    edits: &mut Vec<Edit>,
) {
    let timed = Vec::from_iter(faults.iter().filter_map(|form| Some((form, form.start()?.nanos()))));
    if timed.is_empty() {
        return;
    }
    let (_, area) = ui.allocate_space(vec2(ui.available_width(), RULER_HEIGHT + ROW_HEIGHT * timed.len() as f32));
    let (warmup, chaos) = (plan.phases.chaos_starts().nanos(), plan.phases.chaos.nanos().max(1));
    // The ruler has the times of the run, as all other panels do.
    let view = View { axis: Axis::Time, from: warmup as f64, to: warmup as f64 + chaos as f64, width: area.width() };
    let x_of = |after: u64| area.left() + view.x(warmup as f64 + after.min(chaos) as f64);
    let nanos_per_point = chaos as f64 / f64::from(area.width());
    let painter = ui.painter_at(area);
    painter.rect_filled(area.with_min_y(area.top() + RULER_HEIGHT), 2.0, tokens.ground);
    for tick in ticks(&View { width: view.width * 2.0, ..view }) {
        let x = area.left() + tick.x / 2.0;
        painter.vline(x, area.y_range(), Stroke::new(1.0, thin(tokens.line, 0.7)));
        painter.text(pos2(x + 3.0, area.top()), Align2::LEFT_TOP, tick.label, small(), tokens.muted);
    }
    for (row, (form, start)) in timed.into_iter().enumerate() {
        let length = form.length();
        let end = length.map_or(start, |(_, length)| length.map_or(chaos, |it| start.saturating_add(it.nanos())));
        let left = x_of(start).min(area.right() - 2.0 * HANDLE_WIDTH);
        let top = area.top() + RULER_HEIGHT + ROW_HEIGHT * row as f32;
        let bar =
            Rect::from_x_y_ranges(left..=x_of(end).max(left + 2.0 * HANDLE_WIDTH), top + 2.0..=top + ROW_HEIGHT - 2.0);
        painter.rect(
            bar,
            3.0,
            tokens.tinted_bar(tokens.fault).0,
            Stroke::new(1.0, tokens.fault),
            egui::StrokeKind::Inside,
        );
        let title = painter.layout_no_wrap(form.title.clone(), small(), tokens.text);
        let title_left = (bar.left() + 5.0).min(area.right() - title.size().x - HANDLE_WIDTH);
        painter.galley(pos2(title_left, bar.center().y - title.size().y / 2.0), title, tokens.text);
        let length_key = length.map(|(key, _)| key);
        let timing = Timing { start, length: end.saturating_sub(start), length_key, chaos };
        let mut follow = |handle: Handle, rect: Rect| {
            let (label, cursor) = match handle {
                Handle::Bar => (format!("Move {}", form.title), CursorIcon::Grab),
                Handle::End => (format!("End of {}", form.title), CursorIcon::ResizeHorizontal),
            };
            let response = ui.interact(rect, ui.scope_id().with((row, handle)), Sense::drag()).on_hover_cursor(cursor);
            response.widget_info(|| WidgetInfo::labeled(Role::Slider, true, &label));
            let Some((first, distance)) = dragged_from(ui, &response, timing) else { return };
            let dragged = first.dragged(handle, f64::from(distance) * nanos_per_point);
            // A fault without a duration gets shorter as it moves, which must not give it one.
            let new = if handle == Handle::Bar { Timing { start: dragged.start, ..timing } } else { dragged };
            let change = timing.change_to(new);
            edits.extend(change.map(|it| Edit::Set(form.path.key(it.key), it.value.to_string().into())));
        };
        follow(Handle::Bar, bar);
        if length_key.is_some() {
            let handle = bar.with_min_x(bar.right() - HANDLE_WIDTH);
            painter.vline(handle.center().x, handle.y_range().shrink(4.0), Stroke::new(1.5, tokens.fault));
            follow(Handle::End, handle);
        }
    }
    let now = scene.and_then(|scene| scene.view.now(scene.model).checked_sub(warmup)).filter(|now| *now <= chaos);
    now.into_iter().for_each(|now| _ = painter.vline(x_of(now), area.y_range(), Stroke::new(1.0, tokens.cursor)));
}

/// During a drag, returns the timing with which it began and its distance in points. The draft follows each frame.
fn dragged_from(ui: &Ui, response: &Response, timing: Timing) -> Option<(Timing, f32)> {
    if response.drag_started() {
        ui.data_mut(|data| data.insert_temp(response.id, timing));
    }
    let distance = response.total_drag_delta()?.x;
    let first: Timing = ui.data(|data| data.get_temp(response.id))?;
    (distance != 0.0).then_some((first, distance))
}
