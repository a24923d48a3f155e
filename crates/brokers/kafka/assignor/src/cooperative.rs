//! The `cooperative-sticky` assignor: leaves a partition unassigned while another member still owns it. The owner
//! revokes it and rejoins, and the next generation assigns it to the new owner (KIP-429).

use std::collections::BTreeMap;

use trace::Partition;

use super::{AssignmentInput, MemberPartitions};

pub(super) fn remove_transferring(input: &AssignmentInput, assigned: &mut MemberPartitions) {
    let mut owners: BTreeMap<Partition, Vec<usize>> = BTreeMap::new();
    for (member_index, member) in input.members.iter().enumerate() {
        // Include stale claims: the member may still be consuming the partition.
        member.owned.iter().for_each(|partition| owners.entry(*partition).or_default().push(member_index));
    }
    for (member_index, partitions) in assigned.iter_mut().enumerate() {
        partitions.retain(|indexed| {
            owners.get(&input.partition(*indexed)).is_none_or(|owners| owners.contains(&member_index))
        });
    }
}
