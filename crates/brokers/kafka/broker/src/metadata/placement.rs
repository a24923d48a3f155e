//! Assigns the replicas of new partitions to brokers.

use sorted::{Map, Set};

/// The replication factor exceeds the number of brokers, or the factor or the partition count is 0.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PlacementError;

/// Assigns replicas like Kafka's `AdminUtils`, preferred leader first. First replicas go round robin from `start`. The
/// others follow at a distance that begins with `shift` and grows by one each round. The caller draws `start` and
/// `shift` at random.
///
/// # Errors
/// If `factor` is 0 or exceeds the number of `brokers`, or there is no partition.
pub fn assign_replicas(
    brokers: &[i32],
    partitions: usize,
    factor: usize,
    start: usize,
    shift: usize,
) -> Result<Vec<Vec<i32>>, PlacementError> {
    let count = brokers.len();
    if factor == 0 || factor > count || partitions == 0 {
        return Err(PlacementError);
    }
    let replicas = |partition: usize| {
        let first = (partition + start % count) % count;
        let shift = shift % count.max(2) + partition / count;
        let follower = |index: usize| brokers[(first + 1 + (shift + index) % (count - 1)) % count];
        std::iter::once(brokers[first]).chain((0..factor - 1).map(follower)).collect()
    };
    Ok((0..partitions).map(replicas).collect())
}

/// Orders brokers by taking one from each rack in turn, so that neighbours are in different racks where possible.
fn rack_alternated(racks: &Map<i32, &str>) -> Vec<i32> {
    let mut by_rack: Map<&str, Vec<i32>> = Map::new();
    for (broker, rack) in racks {
        by_rack.entry(rack).or_default().push(*broker);
    }
    let longest = by_rack.values().map(Vec::len).max().unwrap_or(0);
    (0..longest).flat_map(|index| by_rack.values().filter_map(move |brokers| brokers.get(index).copied())).collect()
}

/// Like [`assign_replicas`], for brokers that all have a rack. No rack gets a second replica of a partition while
/// another has none (KIP-36).
///
/// # Errors
/// As [`assign_replicas`].
pub fn assign_replicas_rack_aware(
    racks: &Map<i32, &str>,
    partitions: usize,
    factor: usize,
    start: usize,
    shift: usize,
) -> Result<Vec<Vec<i32>>, PlacementError> {
    let brokers = rack_alternated(racks);
    let (count, rack_count) = (brokers.len(), racks.values().collect::<Set<_>>().len());
    if factor == 0 || factor > count || partitions == 0 {
        return Err(PlacementError);
    }
    let replicas = |partition: usize| {
        let first = (partition + start % count) % count;
        let shift = (shift % count + partition / count) * rack_count;
        let mut chosen = vec![brokers[first]];
        let mut used_racks = Set::from([racks[&brokers[first]]]);
        let mut index = 0;
        while chosen.len() < factor {
            let next = brokers[(first + 1 + (shift + index) % (count - 1)) % count];
            index += 1;
            let rack = racks[&next];
            if (used_racks.len() == rack_count || !used_racks.contains(rack)) && !chosen.contains(&next) {
                used_racks.insert(rack);
                chosen.push(next);
            }
        }
        chosen
    };
    Ok((0..partitions).map(replicas).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_go_round_robin_as_in_kafkas_own_example() {
        // From AdminUtils' documentation: 5 brokers, 10 partitions, 3 replicas, start 0, shift 0.
        let placed = assign_replicas(&[0, 1, 2, 3, 4], 10, 3, 0, 0).unwrap();
        let expected = [
            [0, 1, 2],
            [1, 2, 3],
            [2, 3, 4],
            [3, 4, 0],
            [4, 0, 1],
            [0, 2, 3],
            [1, 3, 4],
            [2, 4, 0],
            [3, 0, 1],
            [4, 1, 2],
        ];
        assert_eq!(placed, expected);
    }

    #[test]
    fn no_partition_has_two_replicas_on_one_broker_and_leaders_are_spread() {
        for (brokers, factor) in [(1, 1), (2, 2), (3, 2), (3, 3), (5, 3), (8, 8)] {
            let ids: Vec<i32> = (1..=brokers).collect();
            for start in 0..7 {
                let placed = assign_replicas(&ids, 2 * ids.len(), factor, start, start * 5).unwrap();
                for replicas in &placed {
                    assert_eq!(Set::from_iter(replicas).len(), factor);
                }
                for id in &ids {
                    assert_eq!(placed.iter().filter(|replicas| replicas[0] == *id).count(), 2);
                }
            }
        }
    }

    #[test]
    fn a_rack_has_a_second_replica_only_when_all_racks_have_one() {
        let racks = Map::from([(0, "a"), (1, "a"), (2, "b"), (3, "b"), (4, "c"), (5, "c")]);
        assert_eq!(rack_alternated(&racks), [0, 2, 4, 1, 3, 5]);
        for (factor, start, shift) in (1..=6).flat_map(|factor| (0..36).map(move |n| (factor, n / 6, n % 6))) {
            for replicas in assign_replicas_rack_aware(&racks, 12, factor, start, shift).unwrap() {
                assert_eq!(Set::from_iter(&replicas).len(), factor, "distinct brokers");
                let used_racks: Set<&str> = replicas.iter().take(3).map(|id| racks[id]).collect();
                assert_eq!(used_racks.len(), factor.min(3), "{replicas:?}");
            }
        }
        assert_eq!(assign_replicas_rack_aware(&racks, 1, 7, 0, 0), Err(PlacementError));
    }

    #[test]
    fn too_few_brokers_are_refused() {
        assert_eq!(assign_replicas(&[1, 2], 1, 3, 0, 0), Err(PlacementError));
        assert_eq!(assign_replicas(&[], 1, 1, 0, 0), Err(PlacementError));
        assert_eq!(assign_replicas(&[1], 1, 0, 0, 0), Err(PlacementError));
        assert_eq!(assign_replicas(&[1], 0, 1, 0, 0), Err(PlacementError));
    }
}
