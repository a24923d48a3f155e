//! Tracks the partitions that the running members of share groups are assigned. Share consumers report no assignments, so these
//! come from the coordinator.

use sorted::Map;
use trace::{Event, EventKind, Name, Partition};

/// A member whose process runs.
struct Member {
    client: Name,
    assigned: Vec<Partition>,
}

/// A member's loss and gain of partitions at one event.
pub(crate) struct Reassignment {
    pub group: Name,
    pub member: Name,
    pub revoked: Vec<Partition>,
    pub assigned: Vec<Partition>,
}

/// The members of the scenario's share groups, by group and member id.
#[derive(Default)]
pub(crate) struct ShareAssignments {
    groups: Vec<Name>,
    members: Map<(Name, Name), Member>,
}

impl ShareAssignments {
    pub fn new(context: &judge::Context) -> ShareAssignments {
        ShareAssignments { groups: context.share_groups.keys().copied().collect(), members: Map::new() }
    }

    /// Applies an event, and returns the changes that it makes.
    pub fn observe(&mut self, event: &Event) -> Vec<Reassignment> {
        match &event.kind {
            EventKind::MemberJoined { group, member, client, .. } if self.groups.contains(group) => {
                self.members.entry((*group, *member)).or_insert(Member { client: *client, assigned: Vec::new() });
                Vec::new()
            }
            EventKind::MemberReconciled { group, member, assigned, .. } => {
                self.assign((*group, *member), assigned).into_iter().collect()
            }
            EventKind::MemberLeft { group, member, .. } => self.remove((*group, *member)).into_iter().collect(),
            EventKind::NodeStopped { .. } => {
                let stopped = self.members.iter().filter(|(_, member)| member.client == event.node);
                let stopped: Vec<(Name, Name)> = stopped.map(|(key, _)| *key).collect();
                stopped.into_iter().filter_map(|key| self.remove(key)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn assign(&mut self, (group, member): (Name, Name), assigned: &[Partition]) -> Option<Reassignment> {
        let mut revoked = std::mem::replace(&mut self.members.get_mut(&(group, member))?.assigned, assigned.to_vec());
        revoked.retain(|partition| !assigned.contains(partition));
        Some(Reassignment { group, member, revoked, assigned: assigned.to_vec() })
    }

    fn remove(&mut self, key: (Name, Name)) -> Option<Reassignment> {
        let change = self.assign(key, &[]);
        self.members.remove(&key);
        change
    }
}
