//! The `range` assignor: splits each topic into contiguous ranges. If it does not divide evenly, the first members get
//! one extra partition.

use super::{AssignmentInput, IndexedPartition, MemberPartitions};

pub(super) fn assign(input: &AssignmentInput) -> MemberPartitions {
    let mut assigned = input.empty_assignment();
    for (topic, it) in input.topics.iter().enumerate() {
        let members = it.subscribers.len() as i32;
        let (each, extra) = (it.partitions / members, it.partitions % members);
        let mut next = 0;
        for (rank, member) in it.subscribers.iter().enumerate() {
            let end = next + each + i32::from((rank as i32) < extra);
            assigned[*member].extend((next..end).map(|index| IndexedPartition { topic, index }));
            next = end;
        }
    }
    assigned
}
