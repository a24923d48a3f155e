//! The `simple` assignor of share groups. A partition is shared only if there are more members than partitions.

use sorted::{Map, Set};
use uuid::Uuid;

/// Partitions by topic id and index.
pub type Assignment = Set<(Uuid, i32)>;

/// Spreads `partitions` over the members, given their `current` assignments, and moves as few as possible. Each
/// partition gets up to `ceil(members / partitions)` members, and each member at least one partition.
pub fn assign(partitions: &Assignment, current: &[&Assignment]) -> Vec<Assignment> {
    let mut assigned = vec![Assignment::new(); current.len()];
    if partitions.is_empty() || current.is_empty() {
        return assigned;
    }
    let sharing = current.len().div_ceil(partitions.len());
    let slots = sharing * partitions.len();
    let kept = |member: usize| current[member].iter().filter(|it| partitions.contains(*it));
    // The slots that do not divide evenly go to the members that have the most already.
    let mut order: Vec<usize> = (0..current.len()).collect();
    sorted::sort_by_key(&mut order, |member| std::cmp::Reverse(kept(*member).count()));
    let mut quotas = vec![slots / current.len(); current.len()];
    order.iter().take(slots % current.len()).for_each(|member| quotas[*member] += 1);
    let mut holders: Map<(Uuid, i32), usize> = partitions.iter().map(|partition| (*partition, 0)).collect();
    for member in order {
        for partition in kept(member) {
            let count = holders.entry(*partition).or_default();
            if *count < sharing && assigned[member].len() < quotas[member] {
                assigned[member].insert(*partition);
                *count += 1;
            }
        }
    }
    for level in 0..sharing {
        for (partition, count) in holders.iter_mut().filter(|(_, count)| **count <= level) {
            let has_room =
                |member: &usize| assigned[*member].len() < quotas[*member] && !assigned[*member].contains(partition);
            if let Some(member) = (0..current.len()).filter(has_room).min_by_key(|member| assigned[*member].len()) {
                assigned[member].insert(*partition);
                *count += 1;
            }
        }
    }
    assigned
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds the members one by one.
    fn grow(members: usize, partitions: i32) -> (Assignment, Vec<Assignment>) {
        let partitions: Assignment = (0..partitions).map(|index| (Uuid::nil(), index)).collect();
        let mut assigned = Vec::new();
        for _ in 0..members {
            assigned.push(Assignment::new());
            assigned = assign(&partitions, &assigned.iter().collect::<Vec<_>>());
        }
        (partitions, assigned)
    }

    /// The expected sizes are those of Kafka 4.3.2.
    #[test]
    fn partitions_are_shared_only_among_more_members_than_partitions() {
        for (members, partitions, expected) in
            [(6, 2, vec![1; 6]), (5, 2, vec![1, 1, 1, 1, 2]), (4, 6, vec![1, 1, 2, 2])]
        {
            let mut sizes: Vec<usize> = grow(members, partitions).1.iter().map(|it| it.len()).collect();
            sizes.sort_unstable();
            assert_eq!(sizes, expected);
        }
    }

    #[test]
    fn every_partition_has_a_member_and_every_member_a_partition() {
        for (members, count) in (1..9).flat_map(|members| (1..7).map(move |count| (members, count))) {
            let (partitions, assigned) = grow(members, count);
            assert!(assigned.iter().all(|it| !it.is_empty()));
            assert_eq!(assigned.iter().flat_map(|it| it.iter().copied()).collect::<Assignment>(), partitions);
        }
    }
}
