//! The `sticky` assignor. Members keep their partitions, and unowned ones go to the least loaded subscriber. Partitions
//! then move one at a time from the most loaded members while that improves the balance. No partition moves twice or
//! needlessly.

use std::collections::BTreeMap;

use super::{AssignmentInput, IndexedPartition, MemberPartitions};

pub(super) fn assign(input: &AssignmentInput, trust_stale_claims: bool) -> MemberPartitions {
    let mut assigned = valid_claims(input, trust_stale_claims);
    let mut is_assigned: Vec<Vec<bool>> =
        input.topics.iter().map(|topic| vec![false; topic.partitions as usize]).collect();
    for indexed in assigned.iter().flatten() {
        is_assigned[indexed.topic][indexed.index as usize] = true;
    }
    for indexed in input.all_partitions() {
        if !is_assigned[indexed.topic][indexed.index as usize] {
            let receiver = least_loaded(input, &assigned, indexed.topic);
            assigned[receiver].push(indexed);
        }
    }
    while move_one_partition(input, &mut assigned) {}
    assigned
}

/// Returns the partitions that each member keeps. Of two claims to a partition the later generation wins, and two from
/// the same generation are both dropped (KAFKA-12984, KAFKA-13419, KAFKA-14639).
fn valid_claims(input: &AssignmentInput, trust_stale_claims: bool) -> MemberPartitions {
    let mut assigned = input.empty_assignment();
    let mut latest_claims: BTreeMap<IndexedPartition, (i32, Option<usize>)> = BTreeMap::new();
    for (member_index, member) in input.members.iter().enumerate() {
        for claimed in member.owned.iter().filter_map(|partition| input.index_of(member_index, *partition)) {
            if trust_stale_claims {
                assigned[member_index].push(claimed);
                continue;
            }
            let best = latest_claims.entry(claimed).or_insert((member.generation, Some(member_index)));
            if member.generation > best.0 {
                *best = (member.generation, Some(member_index));
            } else if member.generation == best.0 && best.1 != Some(member_index) {
                best.1 = None;
            }
        }
    }
    for (claimed, (_, owner)) in latest_claims {
        if let Some(owner) = owner {
            assigned[owner].push(claimed);
        }
    }
    assigned
}

/// Returns the topic's subscriber with the fewest partitions.
fn least_loaded(input: &AssignmentInput, assigned: &MemberPartitions, topic: usize) -> usize {
    let subscribers = &input.topics[topic].subscribers;
    *subscribers.iter().min_by_key(|member| assigned[**member].len()).expect("every topic in the input has subscribers")
}

/// Moves one partition from the most loaded member that can spare one to the least loaded subscriber. Returns false if
/// no move improves the balance.
fn move_one_partition(input: &AssignmentInput, assigned: &mut MemberPartitions) -> bool {
    let mut donors: Vec<usize> = (0..assigned.len()).collect();
    donors.sort_by_key(|member| std::cmp::Reverse(assigned[*member].len()));
    for donor in donors {
        let mut best: Option<(usize, usize, usize)> = None;
        let mut previous_topic = None;
        for (position, partition) in assigned[donor].iter().enumerate().rev() {
            // Adjacent partitions usually share a topic, and thus the least loaded subscriber.
            if previous_topic.replace(partition.topic) == Some(partition.topic) {
                continue;
            }
            let receiver = least_loaded(input, assigned, partition.topic);
            let load = assigned[receiver].len();
            if load + 1 < assigned[donor].len() && best.is_none_or(|(lowest_load, ..)| load < lowest_load) {
                best = Some((load, position, receiver));
            }
        }
        if let Some((_, position, receiver)) = best {
            let moved = assigned[donor].remove(position);
            assigned[receiver].push(moved);
            return true;
        }
    }
    false
}
