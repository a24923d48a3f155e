//! Builds ActiveMQ's timeline rows. Its queues have no rows of leaders, since the primary serves them all.

use crate::layout::queue::lanes::period_lane;
use crate::layout::queue::rows::{alarm_rows, depth_row, is_crowded, omitted_row, role_bars};
use crate::layout::timeline::row::{Row, Section};
use crate::layout::{PeriodLane, QueueLanes, View};
use crate::model::Model;

/// The rows of the full timeline.
pub(super) fn full(model: &Model, lanes: &QueueLanes) -> Vec<Row> {
    let mut rows = primary_rows(&lanes.primary, &lanes.lock);
    rows.extend(alarm_rows(model, lanes, |resource| state::limit_name(resource).to_owned()));
    rows.extend(lanes.queues.iter().map(|lane| depth_row(lane, is_crowded(lanes))));
    rows.extend(omitted_row(lanes));
    rows
}

/// The rows of the overview.
pub(super) fn overview(model: &Model, view: &View) -> Vec<Row> {
    let queues = model.queues();
    let [primary, lock] = [&queues.primaries, &queues.lock_holders].map(|it| period_lane(model, view, it, &[]));
    primary_rows(&primary, &lock)
}

/// The primaries, and the holders of the store's lock.
fn primary_rows(primary: &PeriodLane, lock: &PeriodLane) -> Vec<Row> {
    let two = ["two primaries", "two brokers act as the primary"];
    let primary = role_bars(primary, "the primary is", ["no primary", "there is no primary"], two);
    let two = ["two holders", "the lock has two holders"];
    let lock = role_bars(lock, "the lock is held by", ["free", "the lock is free"], two);
    vec![Row::new(Section::Control, "primary", primary), Row::new(Section::Control, "store's lock", lock)]
}
