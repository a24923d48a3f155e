//! The `roundrobin` assignor: gives each partition, in order, to the next member that subscribes to its topic.

use super::{AssignmentInput, MemberPartitions};

pub(super) fn assign(input: &AssignmentInput) -> MemberPartitions {
    let mut assigned = input.empty_assignment();
    let mut next = 0;
    for indexed in input.all_partitions() {
        let subscribers = &input.topics[indexed.topic].subscribers;
        let member = subscribers.iter().find(|member| **member >= next).unwrap_or(&subscribers[0]);
        assigned[*member].push(indexed);
        next = (member + 1) % input.members.len();
    }
    assigned
}
