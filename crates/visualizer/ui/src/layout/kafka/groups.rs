//! Lays out the timeline lanes of consumer groups: generations and the owner of each partition.

use trace::{Name, Partition};

use crate::layout::spans::{free_row, gaps_and_overlaps};
use crate::layout::{Span, View};
use crate::model::{Generation, GroupHistory, Model};

/// A generation of a group, or the rebalance before the next one.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Rebalance {
    /// The position on the timeline, and the duration.
    pub span: Span,
    /// The generation, and whether it was stable.
    pub generation: Generation,
}

/// A period in which a client believed it owned a partition.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct OwnerBlock {
    /// The owner's node.
    pub client: Name,
    /// The client's index among all members that the group ever had, sorted by name.
    pub place: usize,
    /// 0, or higher if other clients believe they own the partition at the same time.
    pub row: usize,
    /// The position on the timeline, and the duration.
    pub span: Span,
}

/// The owners of a partition over time.
#[derive(Clone, PartialEq, Debug)]
pub struct OwnerLane {
    /// The topic and partition number.
    pub partition: Partition,
    /// The visible periods of ownership.
    pub blocks: Vec<OwnerBlock>,
    /// Periods without an owner, after the first assignment.
    pub gaps: Vec<Span>,
    /// Periods with several owners.
    pub overlaps: Vec<Span>,
}

/// The lanes of one consumer group.
#[derive(Clone, PartialEq, Debug)]
pub struct GroupLanes {
    /// The group id.
    pub group: Name,
    /// The visible generations and rebalances.
    pub generations: Vec<Rebalance>,
    /// One lane per partition, in order.
    pub partitions: Vec<OwnerLane>,
}

/// Lays out the lanes of all groups.
pub fn group_lanes(model: &Model, view: &View) -> Vec<GroupLanes> {
    let stopped = model.groups().stopped;
    let groups = model.groups().all.iter();
    groups.map(|(group, history)| lanes(model, view, *group, history, stopped)).collect()
}

fn lanes(model: &Model, view: &View, group: Name, history: &GroupHistory, stopped: Option<usize>) -> GroupLanes {
    let all = &history.generations;
    let generation = |(index, generation): (usize, &Generation)| {
        let end = all.get(index + 1).map(|next| next.from).or(stopped);
        Some(Rebalance { span: Span::of(model, view, generation.from, end)?, generation: *generation })
    };
    let mut members: Vec<Name> = history.owners.values().flatten().map(|owned| owned.client).collect();
    members.sort_unstable();
    members.dedup();
    let owners = history.owners.iter().map(|(partition, spans)| {
        let mut rows: Vec<usize> = Vec::new();
        let mut lane = OwnerLane { partition: *partition, blocks: Vec::new(), gaps: Vec::new(), overlaps: Vec::new() };
        for owned in spans {
            let to = owned.to.or(stopped);
            let row = free_row(&mut rows, owned.from, to);
            let place = members.binary_search(&owned.client).unwrap_or(0);
            let span = Span::of(model, view, owned.from, to);
            lane.blocks.extend(span.map(|span| OwnerBlock { client: owned.client, place, row, span }));
        }
        for (from, to, owners) in gaps_and_overlaps(spans.iter().map(|owned| (owned.from, owned.to.or(stopped)))) {
            if stopped.is_none_or(|stopped| from < stopped) {
                let list = if owners == 0 { &mut lane.gaps } else { &mut lane.overlaps };
                list.extend(Span::of(model, view, from, to.or(stopped)));
            }
        }
        lane
    });
    let partitions = owners.collect();
    GroupLanes { group, generations: all.iter().enumerate().filter_map(generation).collect(), partitions }
}
