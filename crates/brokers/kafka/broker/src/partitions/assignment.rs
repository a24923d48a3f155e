//! A partition's leader and replicas from the metadata, and the role change that they cause for a replica.

use wire::kafka::ErrorCode;

/// A partition's leader and replicas, as the controller decided them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Assignment {
    /// The epoch of the controller that made the assignment.
    pub controller_epoch: i32,
    /// The leader's broker id, or -1.
    pub leader: i32,
    pub leader_epoch: i32,
    pub isr: Vec<i32>,
    /// The version of the stored partition state.
    pub partition_epoch: i32,
    /// All replicas, preferred leader first.
    pub replicas: Vec<i32>,
}

/// The role that an assignment gives a replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Transition {
    Lead,
    /// Follow the broker with this id; -1 if there is no leader.
    Follow(i32),
}

/// The new role of the replica on broker `local`, whose leader epoch is `current_epoch` (-1 before its first
/// assignment).
///
/// # Errors
/// `STALE_CONTROLLER_EPOCH`, as in Kafka, if the leader epoch is not newer; `UNKNOWN_TOPIC_OR_PARTITION` if the broker
/// is not a replica.
pub fn transition(local: i32, current_epoch: i32, assignment: &Assignment) -> Result<Transition, ErrorCode> {
    if assignment.leader_epoch <= current_epoch {
        return Err(ErrorCode::StaleControllerEpoch);
    }
    if !assignment.replicas.contains(&local) {
        return Err(ErrorCode::UnknownTopicOrPartition);
    }
    Ok(if assignment.leader == local { Transition::Lead } else { Transition::Follow(assignment.leader) })
}

/// Compares a request's leader epoch (-1 if it has none) with the replica's (KIP-320).
///
/// # Errors
/// `FENCED_LEADER_EPOCH` if the request is behind, `UNKNOWN_LEADER_EPOCH` if this replica is.
pub fn check_leader_epoch(requested: i32, current: i32) -> Result<(), ErrorCode> {
    match requested {
        -1 => Ok(()),
        requested if requested < current => Err(ErrorCode::FencedLeaderEpoch),
        requested if requested > current => Err(ErrorCode::UnknownLeaderEpoch),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_newer_leader_epoch_changes_a_replica() {
        let assigned = |leader, leader_epoch, replicas: &[i32]| Assignment {
            leader,
            leader_epoch,
            replicas: replicas.to_vec(),
            ..Assignment::default()
        };
        let cases = [
            (assigned(1, 0, &[1, 2]), -1, Ok(Transition::Lead)),
            (assigned(2, 0, &[1, 2]), -1, Ok(Transition::Follow(2))),
            (assigned(-1, 4, &[1, 2]), 3, Ok(Transition::Follow(-1))),
            (assigned(1, 3, &[1, 2]), 3, Err(ErrorCode::StaleControllerEpoch)),
            (assigned(1, 2, &[1, 2]), 3, Err(ErrorCode::StaleControllerEpoch)),
            (assigned(2, 5, &[2, 3]), 3, Err(ErrorCode::UnknownTopicOrPartition)),
        ];
        for (assignment, current, expected) in cases {
            assert_eq!(transition(1, current, &assignment), expected, "{assignment:?} at epoch {current}");
        }
    }

    #[test]
    fn a_request_with_another_leader_epoch_is_rejected() {
        assert_eq!(check_leader_epoch(-1, 7), Ok(()));
        assert_eq!(check_leader_epoch(7, 7), Ok(()));
        assert_eq!(check_leader_epoch(6, 7), Err(ErrorCode::FencedLeaderEpoch));
        assert_eq!(check_leader_epoch(8, 7), Err(ErrorCode::UnknownLeaderEpoch));
    }
}
