//! Builds the timeline rows that all queue brokers have: alarms and depths.

use trace::Name;

use crate::layout::timeline::row::{Bar, Chart, ROW_HEIGHT, Row, Section, Style, Target, node_labels};
use crate::layout::{PeriodLane, QueueLane, QueueLanes, grouped};
use crate::model::Model;

/// The height of a depth chart, in points.
const DEPTH_HEIGHT: f32 = 34.0;
/// With more queues than this, depth charts are low, and leaders that never change are folded away.
const MAX_TALL_CHARTS: usize = 4;

/// The rows of alarms and of blocked publishers. `alarm_name` names the alarm of a resource.
pub fn alarm_rows(model: &Model, lanes: &QueueLanes, alarm_name: fn(Name) -> String) -> Vec<Row> {
    let alarms = lanes.alarms.iter().map(|(resource, lane)| warning_row(alarm_name(*resource), lane));
    let blocked = lanes.blocked.iter().map(|lane| warning_row(format!("blocked {}", model.terms().publishers), lane));
    alarms.chain(blocked).collect()
}

/// Whether there are too many queues for tall charts, and for rows on which nothing changes.
pub fn is_crowded(lanes: &QueueLanes) -> bool {
    lanes.queues.len() > MAX_TALL_CHARTS
}

/// The row that counts the queues without rows, if there are any.
pub fn omitted_row(lanes: &QueueLanes) -> Option<Row> {
    (lanes.omitted > 0).then(|| Row::more(Section::Leaders, lanes.omitted, "queue"))
}

pub fn depth_row(lane: &QueueLane, is_crowded: bool) -> Row {
    let height = if is_crowded { ROW_HEIGHT + 3.0 } else { DEPTH_HEIGHT };
    let mut summary = format!("at most {}", grouped(lane.peak()));
    summary.extend((lane.dead_letters() > 0).then(|| format!(", {} dead-lettered", grouped(lane.dead_letters()))));
    let row = Row::new(Section::Leaders, format!("{} depth", lane.queue), Vec::new());
    Row { height, target: Some(Target::Queue(lane.queue)), chart: Chart::Depth(lane.clone()), summary, ..row }
}

/// `held` begins the description of a holder. The other texts are as in [`Bar::of_role`].
pub fn role_bars(lane: &PeriodLane, held: &str, gap: [&str; 2], overlap: [&str; 2]) -> Vec<Bar> {
    let holders = lane.blocks.iter().map(|(period, span)| {
        let mut description = format!("{held} {}", period.node);
        description.extend((period.term > 0).then(|| format!(" in term {}", period.term)));
        Bar::new(*span, Style::Role(period.node), node_labels(period.node), description)
    });
    Bar::of_role(holders.collect(), (&lane.gaps, gap), (&lane.overlaps, overlap))
}

fn warning_row(name: String, lane: &PeriodLane) -> Row {
    let bars = lane.blocks.iter().map(|(period, span)| {
        let label = format!("{} for {}", period.node, span.seconds());
        Bar::new(*span, Style::Degraded, [label.clone(), span.seconds()], format!("{name}: {label}"))
    });
    Row::new(Section::Alarms, &name, bars.collect())
}
