//! Folds one coordinator's view of a group with the consumer protocol (KIP-848): each member's epoch and partitions.

use trace::{EventId, Name, Partition};

use crate::sparse::Table;

/// A member's last stored epoch and assignment.
#[derive(Clone, Debug)]
pub(crate) struct ReconciledMember {
    /// 0 until the first assignment; -2 for a static member that has left.
    pub epoch: i32,
    /// The assigned and the revoking partitions, each with the epoch since which the member has it. The epoch is 0 if
    /// the coordinator loaded or converted the group since then.
    pub partitions: Table<Partition, i32>,
    pub is_revoking: bool,
    pub event: EventId,
}

/// The members of a consumer group, by member id. A coordinator reports a change once it is replicated, so its memory
/// may be ahead of this view.
#[derive(Clone, Default, Debug)]
pub(crate) struct MemberEpochs(Table<Name, ReconciledMember>);

impl MemberEpochs {
    pub fn get(&self, member: Name) -> Option<&ReconciledMember> {
        self.0.get(&member)
    }

    pub fn iter(&self) -> impl Iterator<Item = (Name, &ReconciledMember)> {
        self.0.iter().map(|(id, member)| (*id, member))
    }

    pub(super) fn join(&mut self, member: Name, event: EventId) {
        self.0.insert(member, ReconciledMember { epoch: 0, partitions: Table::default(), is_revoking: false, event });
    }

    pub(super) fn leave(&mut self, member: Name) {
        self.0.swap_remove(&member);
    }

    pub(super) fn reconcile(
        &mut self,
        (member, epoch): (Name, i32),
        assigned: &[Partition],
        revoking: &[Partition],
        event: EventId,
    ) {
        let before = self.0.get(&member);
        let since = |partition| before.map_or(0, |it| it.partitions.get(partition).copied().unwrap_or(epoch));
        let partitions = assigned.iter().chain(revoking).map(|partition| (*partition, since(partition))).collect();
        self.0.insert(member, ReconciledMember { epoch, partitions, is_revoking: !revoking.is_empty(), event });
    }
}
