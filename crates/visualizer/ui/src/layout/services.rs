//! Lays out the timeline lanes of user services: records sent and received, waits, and lag.

use trace::{Name, Partition};

use super::View;
use super::timeline::bounds;
use crate::model::{Awaited, Channel, Model, Wait, service_of};

/// A service's activity in one column.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Activity {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// The number of records sent.
    pub sent: u32,
    /// The number of records polled.
    pub got: u32,
}

/// Overlapping waits of one kind, on one or more partitions.
#[derive(Clone, PartialEq, Debug)]
pub struct WaitBar {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// The index of the event at which the period starts.
    pub index: usize,
    /// Whether the service waited for acknowledgements or for records.
    pub awaited: Awaited,
    /// The merged waits, sorted by start.
    pub waits: Vec<Wait>,
}

impl WaitBar {
    /// A label such as `nothing read from email/0 for 8.0 s`.
    pub fn label(&self) -> String {
        describe_waits(&self.waits)
    }

    /// The duration of the longest wait, in ns.
    pub fn longest(&self) -> u64 {
        self.waits.iter().map(Wait::lasted).max().unwrap_or(0)
    }
}

/// Describes waits of one kind by their partitions and the longest duration.
pub fn describe_waits(waits: &[Wait]) -> String {
    let Some(longest) = waits.iter().max_by_key(|wait| wait.lasted()) else { return String::new() };
    let prefix = match longest.awaited {
        Awaited::Acknowledgement => "no acknowledgement from",
        Awaited::Confirm => "no confirm from",
        Awaited::Acceptance => "no message accepted by",
        Awaited::Records | Awaited::Messages => "nothing read from",
    };
    let is_queue = matches!(longest.awaited, Awaited::Confirm | Awaited::Acceptance | Awaited::Messages);
    let name = |partition: &Partition| if is_queue { partition.topic.to_string() } else { partition.to_string() };
    let plural = if is_queue { "queues" } else { "partitions" };
    let mut partitions: Vec<Partition> = waits.iter().map(|wait| wait.partition).collect();
    partitions.sort_unstable();
    partitions.dedup();
    let seconds = longest.lasted() as f64 / 1e9;
    match partitions.as_slice() {
        [one] if waits.len() == 1 => format!("{prefix} {} for {seconds:.1} s", name(one)),
        [one] => format!("{prefix} {} for up to {seconds:.1} s", name(one)),
        many => format!("{prefix} {} {plural} for up to {seconds:.1} s", many.len()),
    }
}

/// The lane of one service.
#[derive(Clone, PartialEq, Debug)]
pub struct ServiceLane {
    /// The service's name.
    pub service: Name,
    /// One entry per column.
    pub activity: Vec<Activity>,
    /// The visible waits.
    pub waits: Vec<WaitBar>,
}

/// Lays out the lanes of all services, sorted by name.
pub fn service_lanes(model: &Model, view: &View, columns: usize) -> Vec<ServiceLane> {
    let columns = columns.clamp(1, 8_192);
    let bounds = bounds(model, view, columns);
    let width = view.width / columns as f32;
    let lane = |(service, work): (&Name, &crate::model::Work)| {
        let indexes = |all: &[u32]| -> Vec<usize> {
            bounds.iter().map(|bound| all.partition_point(|index| (*index as usize) < *bound)).collect()
        };
        let (sent, got) = (indexes(&work.sent), indexes(&work.got));
        let activity = (0..columns).map(|column| Activity {
            x: width * column as f32,
            width,
            sent: (sent[column + 1] - sent[column]) as u32,
            got: (got[column + 1] - got[column]) as u32,
        });
        let mut waits = model.waits(*service);
        waits.retain(|wait| !is_owner_busy(model, *service, wait));
        ServiceLane { service: *service, activity: activity.collect(), waits: bars(model, view, &waits) }
    };
    model.services().work.iter().map(lane).collect()
}

/// Whether the reader of a partition spent most of a wait on earlier records, so that it did not ask for more.
fn is_owner_busy(model: &Model, service: Name, wait: &Wait) -> bool {
    let reads = |node: Name| model.traffic().reads.get(&(node, Channel::Partition(wait.partition)));
    let mut nodes = model.activity().busy.iter().filter(|(node, _)| service_of(**node) == Some(service));
    wait.awaited == Awaited::Records
        && nodes.any(|(node, periods)| {
            let overlapping = periods[periods.partition_point(|it| it.to <= wait.from)..].iter();
            let overlaps = overlapping.take_while(|it| it.from < wait.to);
            let busy: u64 = overlaps.map(|it| it.to.min(wait.to).saturating_sub(it.from.max(wait.from))).sum();
            2 * busy >= wait.lasted()
                && reads(*node).is_some_and(|route| route.is_open.at(model.index_at(wait.from)) == Some(true))
        })
}

/// Merges overlapping waits of the same kind into bars.
fn bars(model: &Model, view: &View, waits: &[Wait]) -> Vec<WaitBar> {
    let mut bars = Vec::new();
    for awaited in
        [Awaited::Acknowledgement, Awaited::Records, Awaited::Confirm, Awaited::Acceptance, Awaited::Messages]
    {
        let mut merged: Vec<(u64, Vec<Wait>)> = Vec::new();
        for wait in waits.iter().filter(|wait| wait.awaited == awaited) {
            match merged.last_mut().filter(|(until, _)| wait.from < *until) {
                Some((until, overlapping)) => {
                    *until = wait.to.max(*until);
                    overlapping.push(*wait);
                }
                None => merged.push((wait.to, vec![*wait])),
            }
        }
        bars.extend(merged.into_iter().filter_map(|(until, waits)| {
            let from = waits.first()?.from;
            let (x, end) = (view.x_at_time(model, from).max(0.0), view.x_at_time(model, until).min(view.width));
            let index = model.index_at(from);
            (end > x).then_some(WaitBar { x, width: end - x, index, awaited, waits })
        }));
    }
    bars
}

/// A reader's lag over time, as [`Model::total_lag`] gives it.
#[derive(Clone, PartialEq, Debug)]
pub struct LagLane {
    /// The group, or the consumer if it has no group.
    pub reader: Name,
    /// The maximum lag in the visible range.
    pub most: i64,
    /// The maximum lag in each of the equally wide columns.
    pub columns: Vec<i64>,
}

/// Lays out the lag of all readers, sorted by name.
pub fn lag_lanes(model: &Model, view: &View, columns: usize) -> Vec<LagLane> {
    let bounds: Vec<u64> =
        bounds(model, view, columns.clamp(1, 8_192)).into_iter().map(|bound| model.at(bound)).collect();
    let lane = |(name, reader): (&Name, &crate::model::Reader)| {
        let samples: Vec<usize> = bounds.iter().map(|time| reader.lag.partition_point(|(at, _)| at <= time)).collect();
        let columns = samples.windows(2).map(|pair| {
            // Include the sample that was current at the start of the column.
            let range = pair[0].saturating_sub(1)..pair[1];
            reader.lag[range].iter().map(|(_, lag)| *lag).max().unwrap_or(0)
        });
        let columns: Vec<i64> = columns.collect();
        LagLane { reader: *name, most: columns.iter().copied().max().unwrap_or(0), columns }
    };
    model.services().readers.iter().map(lane).collect()
}
