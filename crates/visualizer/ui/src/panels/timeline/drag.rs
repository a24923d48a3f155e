//! Moves a fault whose bar is dragged, or changes its length. The run is then repeated with that change.

use egui::{Align2, CursorIcon, Rect, Response, Sense, Stroke, StrokeKind, WidgetInfo, accesskit::Role};
use trace::Name;

use super::frame::Frame;
use crate::app::command::Command;
use crate::layout::format_time;
use crate::layout::timeline::row::Bar;
use crate::panels::small;
use crate::run::timing::{Handle, Timing};

/// The width of the handle at the end of a bar, in points.
const HANDLE_WIDTH: f32 = 7.0;

/// Makes the bar in `rect` draggable, and returns its response. `None` if it cannot be dragged here.
pub(super) fn interact(
    frame: &Frame,
    bar: &Bar,
    rect: Rect,
    id: egui::Id,
    commands: &mut Vec<Command>,
) -> Option<Response> {
    let (fault, scale) = bar.fault.zip(frame.nanos_per_point)?;
    let response = frame.ui.interact(rect, id, Sense::click_and_drag()).on_hover_cursor(CursorIcon::Grab);
    response.widget_info(|| WidgetInfo::labeled(Role::Button, true, bar.accessible_name()));
    follow(frame, fault, (Handle::Bar, &response), (rect, scale), commands);
    let is_end_visible = bar.span.end() < frame.area.width();
    if fault.1.length_key.is_some() && is_end_visible && rect.width() >= 2.0 * HANDLE_WIDTH {
        let handle = rect.with_min_x(rect.right() - HANDLE_WIDTH);
        let end =
            frame.ui.interact(handle, id.with("end"), Sense::drag()).on_hover_cursor(CursorIcon::ResizeHorizontal);
        end.widget_info(|| WidgetInfo::labeled(Role::Slider, true, format!("end of the fault {}", fault.0)));
        if response.hovered() || end.hovered() {
            frame.painter.vline(handle.center().x, handle.y_range().shrink(2.0), Stroke::new(2.0, frame.tokens.fault));
        }
        follow(frame, fault, (Handle::End, &end), (rect, scale), commands);
    }
    Some(response)
}

/// Outlines the new place of the bar during a drag, and asks for the change at its end. `scale` is in ns per point.
fn follow(
    frame: &Frame,
    (fault, timing): (Name, Timing),
    (handle, response): (Handle, &Response),
    (rect, scale): (Rect, f64),
    commands: &mut Vec<Command>,
) {
    if response.drag_stopped() {
        let new: Option<Timing> = frame.ui.data(|data| data.get_temp(response.id));
        frame.ui.data_mut(|data| data.remove::<Timing>(response.id));
        // Escape ends a drag while the button is still down.
        if frame.ui.input(|input| input.pointer.any_released()) {
            commands.extend(new.and_then(|new| timing.change_to(new)).map(|change| Command::MoveFault(fault, change)));
        }
        return;
    }
    let Some(distance) = response.total_drag_delta() else { return };
    let new = timing.dragged(handle, f64::from(distance.x) * scale);
    frame.ui.data_mut(|data| data.insert_temp(response.id, new));
    let points = |new: u64, old: u64| ((new as f64 - old as f64) / scale) as f32;
    let mut outline = rect.translate(egui::vec2(points(new.start, timing.start), 0.0));
    outline.max.x += points(new.length, timing.length);
    let text = match handle {
        Handle::Bar => format!("{} after the warm-up", format_time(new.start)),
        Handle::End => format!("for {}", format_time(new.length)),
    };
    let painter = frame.painter.clone().with_layer_id(egui::LayerId::new(egui::Order::Tooltip, response.id));
    painter.rect(outline, 2.0, frame.tokens.selected, Stroke::new(1.5, frame.tokens.link), StrokeKind::Inside);
    let left = outline.left_center() + egui::vec2(4.0, 0.0);
    painter.text(left, Align2::LEFT_CENTER, text, small(), frame.tokens.text);
}
