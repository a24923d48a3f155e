//! What the metadata says of a partition, and what a replica becomes by it.

use wire::kafka::ErrorCode;

/// A partition's leader and replicas, as the controller decided them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Assignment {
    /// Epoch of the controller that decided it.
    pub controller_epoch: i32,
    /// The leader's broker id, or -1.
    pub leader: i32,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The in-sync replicas.
    pub isr: Vec<i32>,
    /// The version under which it is stored.
    pub partition_epoch: i32,
    /// All replicas, preferred leader first.
    pub replicas: Vec<i32>,
}

/// What a broker becomes by an assignment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Transition {
    /// The leader.
    Lead,
    /// A follower of this broker, or of no one (-1).
    Follow(i32),
}

/// What `local` becomes, given the leader epoch it has (-1 before the first).
///
/// # Errors
/// `STALE_CONTROLLER_EPOCH` if the epoch is not newer, as Kafka answers; `UNKNOWN_TOPIC_OR_PARTITION` if the broker is
/// no replica.
pub fn transition(local: i32, current_epoch: i32, asked: &Assignment) -> Result<Transition, ErrorCode> {
    if asked.leader_epoch <= current_epoch {
        return Err(ErrorCode::StaleControllerEpoch);
    }
    if !asked.replicas.contains(&local) {
        return Err(ErrorCode::UnknownTopicOrPartition);
    }
    Ok(if asked.leader == local { Transition::Lead } else { Transition::Follow(asked.leader) })
}

/// Compares the leader epoch that a request believes in (-1: it does not say) with the replica's own (KIP-320).
///
/// # Errors
/// `FENCED_LEADER_EPOCH` if the request is behind, `UNKNOWN_LEADER_EPOCH` if this replica is.
pub fn check_leader_epoch(asked: i32, current: i32) -> Result<(), ErrorCode> {
    match asked {
        -1 => Ok(()),
        asked if asked < current => Err(ErrorCode::FencedLeaderEpoch),
        asked if asked > current => Err(ErrorCode::UnknownLeaderEpoch),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_newer_leader_epoch_changes_a_replica() {
        let asked = |leader, leader_epoch, replicas: &[i32]| Assignment {
            leader,
            leader_epoch,
            replicas: replicas.to_vec(),
            ..Assignment::default()
        };
        let cases = [
            (asked(1, 0, &[1, 2]), -1, Ok(Transition::Lead)),
            (asked(2, 0, &[1, 2]), -1, Ok(Transition::Follow(2))),
            (asked(-1, 4, &[1, 2]), 3, Ok(Transition::Follow(-1))),
            (asked(1, 3, &[1, 2]), 3, Err(ErrorCode::StaleControllerEpoch)),
            (asked(1, 2, &[1, 2]), 3, Err(ErrorCode::StaleControllerEpoch)),
            (asked(2, 5, &[2, 3]), 3, Err(ErrorCode::UnknownTopicOrPartition)),
        ];
        for (assignment, current, expected) in cases {
            assert_eq!(transition(1, current, &assignment), expected, "{assignment:?} at epoch {current}");
        }
    }

    #[test]
    fn a_request_of_another_leader_epoch_is_fenced() {
        assert_eq!(check_leader_epoch(-1, 7), Ok(()));
        assert_eq!(check_leader_epoch(7, 7), Ok(()));
        assert_eq!(check_leader_epoch(6, 7), Err(ErrorCode::FencedLeaderEpoch));
        assert_eq!(check_leader_epoch(8, 7), Err(ErrorCode::UnknownLeaderEpoch));
    }
}
