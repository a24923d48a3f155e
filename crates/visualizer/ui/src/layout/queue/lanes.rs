//! Lays out the timeline lanes of queues: depths, leaders, alarms and blocked publishers.

use trace::Name;

use crate::layout::spans::gaps_and_overlaps;
use crate::layout::timeline::bounds;
use crate::layout::{Span, View};
use crate::model::{Depth, Model, Period, Periods, QueueHistory};

/// The limit on queues with lanes. The selected queue gets lanes too.
const MAX_QUEUES: usize = 16;
/// In points.
const COLUMN_WIDTH: f32 = 2.0;

/// The timeline lanes of a queue broker.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct QueueLanes {
    /// The leaders of the metadata store.
    pub metadata: PeriodLane,
    /// The brokers that acted as ActiveMQ's primary.
    pub primary: PeriodLane,
    /// The brokers that held the lock of ActiveMQ's store.
    pub lock: PeriodLane,
    /// The brokers' alarms by resource.
    pub alarms: Vec<(Name, PeriodLane)>,
    /// The publishers that an alarm blocks. `None` if the run has none.
    pub blocked: Option<PeriodLane>,
    /// The queues that get lanes.
    pub queues: Vec<QueueLane>,
    /// The number of queues without lanes.
    pub omitted: usize,
}

/// The lanes of one queue.
#[derive(Clone, PartialEq, Debug)]
pub struct QueueLane {
    /// The queue's name.
    pub queue: Name,
    /// The equally wide columns of the depth chart.
    pub columns: Vec<DepthColumn>,
    /// The brokers that served the queue.
    pub leaders: PeriodLane,
}

/// One column of a depth chart. It shows the queue at its deepest, so that a short peak is visible at any zoom.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DepthColumn {
    /// The messages that waited for a consumer.
    pub ready: u64,
    /// The messages that consumers held.
    pub unacked: u64,
    /// The messages that were dead-lettered during the column.
    pub dead_letters: u64,
}

/// The visible periods of one lane.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct PeriodLane {
    /// Each period with its position.
    pub blocks: Vec<(Period, Span)>,
    /// The times without a period, after the first one.
    pub gaps: Vec<Span>,
    /// The times with several periods.
    pub overlaps: Vec<Span>,
}

impl QueueLane {
    /// The greatest visible depth.
    pub fn peak(&self) -> u64 {
        self.columns.iter().map(|column| column.ready + column.unacked).max().unwrap_or(0)
    }

    /// The number of messages that were dead-lettered in the visible range.
    pub fn dead_letters(&self) -> u64 {
        self.columns.iter().map(|column| column.dead_letters).sum()
    }
}

/// Lays out the lanes for a visible range.
pub fn queue_lanes(model: &Model, view: &View, selected: Option<Name>) -> QueueLanes {
    let queues = model.queues();
    let names = shown_queues(model, selected);
    let bounds = bounds(model, view, ((view.width / COLUMN_WIDTH) as usize).clamp(1, 8_192));
    let lane = |queue: &Name| {
        let history = &queues.all[queue];
        let columns = bounds.windows(2).map(|pair| depth_column(&history.depths, pair[0], pair[1]));
        QueueLane { queue: *queue, columns: columns.collect(), leaders: leader_lane(model, view, history) }
    };
    let periods = |periods: &Periods| period_lane(model, view, periods, &[]);
    QueueLanes {
        metadata: periods(&queues.metadata_leaders),
        primary: periods(&queues.primaries),
        lock: periods(&queues.lock_holders),
        alarms: queues.alarms.iter().map(|(resource, alarms)| (*resource, periods(alarms))).collect(),
        blocked: Some(&queues.blocked_publishers).filter(|blocked| !blocked.all().is_empty()).map(periods),
        queues: names.iter().map(lane).collect(),
        omitted: queues.all.len() - names.len(),
    }
}

/// The queues that get lanes: those whose leader changed come first, and the selected one is never left out.
pub fn shown_queues(model: &Model, selected: Option<Name>) -> Vec<Name> {
    let mut names = model.queues().by_need();
    let rest = names.split_off(names.len().min(MAX_QUEUES));
    selected.filter(|name| rest.contains(name)).into_iter().chain(names).collect()
}

/// The column of the events `from..to`.
fn depth_column(depths: &[Depth], from: usize, to: usize) -> DepthColumn {
    let [first, end] = [from, to.max(from)].map(|bound| depths.partition_point(|depth| depth.index < bound));
    let (before, within) = (depths[..first].last().copied().unwrap_or_default(), &depths[first..end]);
    // Every message is ready for an instant before it is delivered, so a tie goes to the unacknowledged state.
    let deepest =
        within.iter().chain([&before]).max_by_key(|it| (it.ready + it.unacked, it.unacked)).unwrap_or(&before);
    let dead_letters = within.last().map_or(0, |last| last.dead_letters.saturating_sub(before.dead_letters));
    DepthColumn { ready: deepest.ready, unacked: deepest.unacked, dead_letters }
}

pub fn leader_lane(model: &Model, view: &View, history: &QueueHistory) -> PeriodLane {
    let leaders = (model.layouts().queue_leaders)(model.queues(), history);
    period_lane(model, view, leaders, &history.deletions)
}

/// A gap ends at the first of `deletions` in it, because a deleted queue does not lack a leader.
pub fn period_lane(model: &Model, view: &View, periods: &Periods, deletions: &[usize]) -> PeriodLane {
    let block = |period: &Period| Some((*period, Span::of(model, view, period.from, period.to)?));
    let mut lane = PeriodLane { blocks: periods.all().iter().filter_map(block).collect(), ..PeriodLane::default() };
    for (from, to, count) in gaps_and_overlaps(periods.all().iter().map(|period| (period.from, period.to))) {
        let deletion = deletions.get(deletions.partition_point(|deletion| *deletion < from)).copied();
        let span = Span::of(model, view, from, to.into_iter().chain(deletion).min());
        if count == 0 { &mut lane.gaps } else { &mut lane.overlaps }.extend(span.filter(|span| span.lasted > 0));
    }
    lane
}
