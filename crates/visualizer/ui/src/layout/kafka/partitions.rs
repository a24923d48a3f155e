//! Lays out the timeline lanes of partitions: their leaders and their ISRs.

use trace::{BrokerList, Partition};

use crate::layout::spans::{free_row, gaps_and_overlaps};
use crate::layout::{Span, View};
use crate::model::Model;

/// A period in which a broker believed it led a partition.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct LeaderBlock {
    /// The broker id.
    pub broker: i32,
    /// The leader epoch.
    pub epoch: i32,
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// 0, or higher if other brokers believe they lead at the same time.
    pub row: usize,
    /// The index of the event at which the period starts.
    pub index: usize,
}

/// The leaders of a partition over time.
#[derive(Clone, PartialEq, Debug)]
pub struct LeaderLane {
    /// The topic and partition number.
    pub partition: Partition,
    /// The visible periods of leadership.
    pub blocks: Vec<LeaderBlock>,
    /// Periods in which no broker believed it led, after the first leader.
    pub gaps: Vec<Span>,
    /// Periods in which several brokers believed they led (split brain).
    pub overlaps: Vec<Span>,
}

/// Lays out the leader lanes of these partitions.
pub fn leader_lanes(model: &Model, view: &View, partitions: &[Partition]) -> Vec<LeaderLane> {
    partitions.iter().map(|partition| leader_lane(model, view, *partition)).collect()
}

fn leader_lane(model: &Model, view: &View, partition: Partition) -> LeaderLane {
    let mut lane = LeaderLane { partition, blocks: Vec::new(), gaps: Vec::new(), overlaps: Vec::new() };
    let Some(spans) = model.history().leaders.get(&partition) else { return lane };
    let mut rows: Vec<usize> = Vec::new();
    for span in spans {
        let row = free_row(&mut rows, span.from, span.to);
        if let Some((x, width)) = view.clip(model, span.from, span.to) {
            lane.blocks.push(LeaderBlock { broker: span.broker, epoch: span.epoch, x, width, row, index: span.from });
        }
    }
    for (from, to, leaders) in gaps_and_overlaps(spans.iter().map(|span| (span.from, span.to))) {
        let list = if leaders == 0 { &mut lane.gaps } else { &mut lane.overlaps };
        list.extend(Span::of(model, view, from, to));
    }
    lane
}

/// A period with one stored ISR.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct IsrSegment {
    /// Left edge, in points.
    pub x: f32,
    /// Width, in points.
    pub width: f32,
    /// The in-sync replicas.
    pub isr: BrokerList,
    /// The index of the event that stored the ISR.
    pub index: usize,
}

/// A partition's ISR over time.
#[derive(Clone, PartialEq, Debug)]
pub struct IsrLane {
    /// The topic and partition number.
    pub partition: Partition,
    /// The size of the largest ISR, which is drawn at the lane's full height.
    pub replication: usize,
    /// The visible segments.
    pub steps: Vec<IsrSegment>,
}

/// Lays out the ISR lanes of these partitions.
pub fn isr_lanes(model: &Model, view: &View, partitions: &[Partition]) -> Vec<IsrLane> {
    let lane = |partition: &Partition| {
        let all = model.history().isr.get(partition).map_or(&[][..], Vec::as_slice);
        let segment = |(position, step): (usize, &crate::model::IsrStep)| {
            let end = all.get(position + 1).map(|next| next.index);
            let (x, width) = view.clip(model, step.index, end)?;
            Some(IsrSegment { x, width, isr: step.isr, index: step.index })
        };
        let replication = all.iter().map(|step| step.isr.len()).max().unwrap_or(0);
        IsrLane { partition: *partition, replication, steps: all.iter().enumerate().filter_map(segment).collect() }
    };
    partitions.iter().map(lane).collect()
}
