//! Builds the timeline rows that only queue brokers have: alarms, depths, leaders, and ActiveMQ's primary and lock.

use trace::Name;

use super::lanes::{leader_lane, period_lane, shown_queues};
use crate::layout::timeline::row::{Bar, Chart, ROW_HEIGHT, Row, Section, Style, Target, node_labels};
use crate::layout::timeline::rows::Options;
use crate::layout::{PeriodLane, QueueLane, QueueLanes, View, grouped};
use crate::model::{Model, Period, Periods};

/// The height of a depth chart, in points.
const DEPTH_HEIGHT: f32 = 34.0;
/// With more queues than this, depth charts are low, and leaders that never change are folded away.
const MAX_TALL_CHARTS: usize = 4;

/// The rows of the full timeline. ActiveMQ's queues have no rows of leaders, since its primary serves them all.
pub fn full(model: &Model, options: &Options, lanes: &QueueLanes) -> Vec<Row> {
    let is_activemq = model.is_activemq();
    let mut rows = if is_activemq { primary_rows(&lanes.primary, &lanes.lock) } else { Vec::new() };
    for (resource, lane) in &lanes.alarms {
        let name = if is_activemq { state::limit_name(*resource).to_owned() } else { format!("{resource} alarm") };
        rows.push(warning_row(name, lane));
    }
    rows.extend(lanes.blocked.iter().map(|lane| warning_row(format!("blocked {}", model.terms().publishers), lane)));
    let is_crowded = lanes.queues.len() > MAX_TALL_CHARTS;
    for lane in &lanes.queues {
        rows.push(depth_row(lane, if is_crowded { ROW_HEIGHT + 3.0 } else { DEPTH_HEIGHT }));
        if !is_activemq {
            let row = leader_row(model, options, lane.queue, &lane.leaders);
            rows.push(Row { is_quiet: row.is_quiet && is_crowded, ..row });
        }
    }
    rows.extend((lanes.omitted > 0).then(|| Row::more(Section::Leaders, lanes.omitted, "queue")));
    let metadata = &model.queues().metadata_leaders;
    if !metadata.all().is_empty() {
        let bars = leader_bars("the metadata store", &lanes.metadata);
        rows.push(Row { is_quiet: is_unchanged(metadata), ..Row::new(Section::Control, "metadata leader", bars) });
    }
    rows
}

/// The leader rows of the overview, and the number of queues without one.
pub fn overview(model: &Model, view: &View, options: &Options) -> (Vec<Row>, usize) {
    let queues = model.queues();
    if model.is_activemq() {
        let [primary, lock] = [&queues.primaries, &queues.lock_holders].map(|it| period_lane(model, view, it, &[]));
        return (primary_rows(&primary, &lock), 0);
    }
    let names = shown_queues(model, options.queue);
    let row = |queue: &Name| leader_row(model, options, *queue, &leader_lane(model, view, &queues.all[queue]));
    (names.iter().map(row).collect(), queues.all.len() - names.len())
}

fn is_unchanged(periods: &Periods) -> bool {
    matches!(periods.all(), [] | [Period { to: None, .. }])
}

fn depth_row(lane: &QueueLane, height: f32) -> Row {
    let mut summary = format!("at most {}", grouped(lane.peak()));
    summary.extend((lane.dead_letters() > 0).then(|| format!(", {} dead-lettered", grouped(lane.dead_letters()))));
    let row = Row::new(Section::Leaders, format!("{} depth", lane.queue), Vec::new());
    Row { height, target: Some(Target::Queue(lane.queue)), chart: Chart::Depth(lane.clone()), summary, ..row }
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

/// ActiveMQ's primaries, and the holders of the store's lock.
fn primary_rows(primary: &PeriodLane, lock: &PeriodLane) -> Vec<Row> {
    let two = ["two primaries", "two brokers act as the primary"];
    let primary = role_bars(primary, "the primary is", ["no primary", "there is no primary"], two);
    let two = ["two holders", "the lock has two holders"];
    let lock = role_bars(lock, "the lock is held by", ["free", "the lock is free"], two);
    vec![Row::new(Section::Control, "primary", primary), Row::new(Section::Control, "store's lock", lock)]
}

/// `held` begins the description of a holder. The other texts are as in [`Bar::of_role`].
fn role_bars(lane: &PeriodLane, held: &str, gap: [&str; 2], overlap: [&str; 2]) -> Vec<Bar> {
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
