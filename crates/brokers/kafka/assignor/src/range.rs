//! The `range` assignor: splits each topic into contiguous ranges. If it does not divide evenly, the first members get
//! one extra partition.

use super::{AssignmentInput, IndexedPartition, MemberPartitions};

pub(super) fn assign(input: &AssignmentInput) -> MemberPartitions {
    let mut assigned = input.empty_assignment();
    for (topic, topic_info) in input.topics.iter().enumerate() {
        let members = topic_info.subscribers.len() as i32;
        let (per_member, extra) = (topic_info.partitions / members, topic_info.partitions % members);
        let mut next = 0;
        for (rank, member) in topic_info.subscribers.iter().enumerate() {
            let end = next + per_member + i32::from((rank as i32) < extra);
            assigned[*member].extend((next..end).map(|index| IndexedPartition { topic, index }));
            next = end;
        }
    }
    assigned
}
