//! Paints the timeline lanes of user services: activity, waits and lag.

use egui::epaint::Mesh;

use super::frame::{Frame, LANE_HEIGHT};
use crate::app::command::Command;
use crate::layout::{LagLane, ServiceLane};
use crate::panels::{hatch, mark, quad};
use crate::theme::thin;

/// Paints each service's sent and received records, and its waits.
pub fn paint_services(frame: &Frame, lanes: &[ServiceLane], mut top: f32, commands: &mut Vec<Command>) -> f32 {
    for lane in lanes {
        if frame.is_visible(top, LANE_HEIGHT) {
            paint_service(frame, lane, top, commands);
        }
        top += LANE_HEIGHT + 1.0;
    }
    top
}

fn paint_service(frame: &Frame, lane: &ServiceLane, top: f32, commands: &mut Vec<Command>) {
    if frame.paint_name(top, LANE_HEIGHT, lane.service.as_str()) {
        commands.push(Command::Service(lane.service));
    }
    let peak = lane.activity.iter().map(|it| it.sent + it.got).max().unwrap_or(0).max(1) as f32;
    // A square root keeps normal traffic visible beside a backlog that is read at once.
    let columns = lane.activity.iter().map(|it| (it.x, it.width, ((it.sent + it.got) as f32 / peak).sqrt()));
    frame.paint_columns(top, LANE_HEIGHT - 1.0, columns, thin(frame.tokens.good, 0.6));
    for (i, bar) in lane.waits.iter().enumerate() {
        let rect = frame.rect(bar.x, bar.width, top + 1.0, LANE_HEIGHT - 3.0);
        let mut layer = Mesh::default();
        quad(&mut layer, rect, thin(frame.tokens.waiting, 0.25));
        hatch(&mut layer, rect, 5.0, thin(frame.tokens.waiting, 0.8));
        frame.painter.add(layer);
        let text = bar.label();
        let seconds = format!("{:.1} s", bar.longest() as f64 / 1e9);
        frame.paint_label(rect, &[&text, &seconds], frame.tokens.text);
        let label = format!("{}: {text}", lane.service);
        if mark(frame.ui, rect, ("wait", lane.service, i), &label).on_hover_text(&label).clicked() {
            commands.push(Command::Event(bar.index));
        }
    }
}

/// Paints each reader's lag.
pub fn paint_lags(frame: &Frame, lanes: &[LagLane], mut top: f32) -> f32 {
    for lane in lanes {
        frame.paint_name(top, LANE_HEIGHT, &format!("{} lag", lane.reader));
        let width = frame.area.width() / lane.columns.len().max(1) as f32;
        let share = |lag: i64| lag as f32 / lane.most.max(1) as f32;
        let columns = lane.columns.iter().enumerate().map(|(i, lag)| (i as f32 * width, width, share(*lag)));
        frame.paint_columns(top + 1.0, LANE_HEIGHT - 2.0, columns, thin(frame.tokens.waiting, 0.7));
        frame.paint_end_label(top, LANE_HEIGHT, &format!("at most {}", lane.most));
        top += LANE_HEIGHT;
    }
    top
}
