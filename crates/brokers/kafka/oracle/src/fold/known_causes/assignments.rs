//! The cause `clock-went-back`: a group's next assignment waits for a wall-clock time.

use trace::{Event, EventKind, GroupState, Name, Partition};

use super::Violation;
use crate::sparse::Table;

/// The target assignment of each group whose coordinator computes one.
#[derive(Default)]
pub(super) struct Assignments(Table<Name, Target>);

struct Target {
    /// The broker whose clock gave the assignment its time, and the broker that compares that time with its own clock.
    assigner: Name,
    coordinator: Name,
    epoch: i32,
    /// The group's epoch, which is above `epoch` while a share group needs a new assignment.
    group_epoch: i32,
    partitions: Table<Name, Box<[Partition]>>,
}

impl Assignments {
    pub fn observe(&mut self, event: &Event) {
        let node = event.node;
        match &event.kind {
            EventKind::TargetAssigned { group, member, epoch, partitions } => {
                let target = self.0.entry(*group).or_insert_with(|| Target {
                    assigner: node,
                    coordinator: node,
                    epoch: 0,
                    group_epoch: 0,
                    partitions: Table::default(),
                });
                (target.assigner, target.epoch) = (node, *epoch);
                target.partitions.insert(*member, partitions.clone());
            }
            EventKind::GroupStateChanged { group, generation, .. } => {
                let Some(target) = self.0.get_mut(group) else { return };
                (target.coordinator, target.group_epoch) = (node, *generation);
            }
            EventKind::MemberLeft { group, member, .. } => {
                let Some(target) = self.0.get_mut(group) else { return };
                target.partitions.swap_remove(member);
            }
            _ => {}
        }
    }
}

impl Violation<'_> {
    pub(super) fn by_clock(&self) -> Option<String> {
        let (world, group) = (self.world, self.group()?);
        let (target, state) = (world.causes.assignments.0.get(&group)?, world.groups.get(&group)?);
        let is_waiting = match self.context.share_groups.contains_key(&group) {
            true => target.group_epoch > target.epoch,
            false => state.latest_state == Some(GroupState::Assigning),
        };
        let has_moved_clock = |broker: &Name| world.node(*broker).is_some_and(|node| node.has_moved_clock);
        let is_assigned = target.partitions.values().flatten().any(|it| Some(*it) == self.draft.partition);
        // A target from before a topic was created again has the id of the deleted topic.
        let is_unowned = !is_assigned || self.partition().is_some_and(|fold| fold.recreated.is_some());
        (is_waiting && is_unowned && [target.assigner, target.coordinator].iter().any(has_moved_clock))
            .then(|| format!("group {group} waits for the wall-clock time of its next assignment"))
    }
}
