//! Builds RabbitMQ's timeline rows, which include the leaders of each queue and of the metadata store.

use trace::Name;

use crate::layout::queue::lanes::{leader_lane, shown_queues};
use crate::layout::queue::rows::{alarm_rows, depth_row, is_crowded, omitted_row, role_bars};
use crate::layout::timeline::row::{Bar, Row, Section, Target};
use crate::layout::timeline::rows::Options;
use crate::layout::{PeriodLane, QueueLanes, View};
use crate::model::{Model, Period, Periods};

/// The rows of the full timeline.
pub(super) fn full(model: &Model, options: &Options, lanes: &QueueLanes) -> Vec<Row> {
    let mut rows = alarm_rows(model, lanes, |resource| format!("{resource} alarm"));
    let is_crowded = is_crowded(lanes);
    for lane in &lanes.queues {
        let leaders = leader_row(model, options, lane.queue, &lane.leaders);
        rows.extend([depth_row(lane, is_crowded), Row { is_quiet: leaders.is_quiet && is_crowded, ..leaders }]);
    }
    rows.extend(omitted_row(lanes));
    let metadata = &model.queues().metadata_leaders;
    if !metadata.all().is_empty() {
        let bars = leader_bars("the metadata store", &lanes.metadata);
        rows.push(Row { is_quiet: is_unchanged(metadata), ..Row::new(Section::Control, "metadata leader", bars) });
    }
    rows
}

/// The leader rows of the overview, and the number of queues without one.
pub(super) fn overview(model: &Model, view: &View, options: &Options) -> (Vec<Row>, usize) {
    let (queues, names) = (model.queues(), shown_queues(model, options.queue));
    let row = |queue: &Name| leader_row(model, options, *queue, &leader_lane(model, view, &queues.all[queue]));
    (names.iter().map(row).collect(), queues.all.len() - names.len())
}

fn is_unchanged(periods: &Periods) -> bool {
    matches!(periods.all(), [] | [Period { to: None, .. }])
}

fn leader_row(model: &Model, options: &Options, queue: Name, lane: &PeriodLane) -> Row {
    Row {
        target: Some(Target::Queue(queue)),
        is_quiet: is_unchanged(&model.queues().all[&queue].leaders),
        is_selected: options.queue == Some(queue),
        ..Row::new(Section::Leaders, format!("{queue} leader"), leader_bars(queue.as_str(), lane))
    }
}

fn leader_bars(subject: &str, lane: &PeriodLane) -> Vec<Bar> {
    let [with, without, two] = ["led by", "without a leader", "has two leaders"].map(|it| format!("{subject} {it}"));
    role_bars(lane, &with, ["no leader", &without], ["two leaders", &two])
}
