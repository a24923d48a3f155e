//! Leader election and ISR changes for one partition under a ZooKeeper controller, without I/O.

use uuid::Uuid;
use wire::kafka::ErrorCode;

/// A partition's leader and ISR as stored in its state znode.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LeaderAndIsr {
    /// The leader's broker id, or -1.
    pub leader: i32,
    pub leader_epoch: i32,
    /// The in-sync replicas.
    pub isr: Vec<i32>,
    /// The epoch of the controller that elected the leader.
    pub controller_epoch: i32,
    /// The version of the state znode.
    pub partition_epoch: i32,
}

/// The new ISR that a leader requests with AlterPartition (KIP-497).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RequestedIsr {
    pub topic: Uuid,
    pub index: i32,
    /// The leader epoch known to the leader.
    pub leader_epoch: i32,
    pub isr: Vec<i32>,
    /// The partition epoch that the change is based on.
    pub partition_epoch: i32,
}

/// The leader id of a partition without a leader.
pub const NO_LEADER: i32 = -1;

impl LeaderAndIsr {
    /// The state in the next leader epoch, with this leader and ISR.
    fn next(&self, leader: i32, isr: Vec<i32>, controller_epoch: i32) -> LeaderAndIsr {
        LeaderAndIsr {
            leader,
            leader_epoch: self.leader_epoch + 1,
            isr,
            controller_epoch,
            partition_epoch: self.partition_epoch,
        }
    }
}

/// An election's result. The write is conditional on `next.partition_epoch` still being the znode's version.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Decision {
    pub next: LeaderAndIsr,
    /// Whether the leader comes from outside the ISR.
    pub unclean: bool,
}

impl Decision {
    fn clean(next: LeaderAndIsr) -> Decision {
        Decision { next, unclean: false }
    }
}

/// A new partition's state: the first live replica leads, and all live replicas are in the ISR. `None` if no replica is
/// alive.
pub fn initial_leader_and_isr(
    replicas: &[i32],
    controller_epoch: i32,
    live: impl Fn(i32) -> bool,
) -> Option<LeaderAndIsr> {
    let isr: Vec<i32> = replicas.iter().copied().filter(|id| live(*id)).collect();
    let leader = *isr.first()?;
    Some(LeaderAndIsr { leader, leader_epoch: 0, isr, controller_epoch, partition_epoch: 0 })
}

/// Elects a leader for an offline partition: the first live replica in the ISR. Failing that, an `unclean` election
/// takes the first live replica, which becomes the whole ISR.
pub fn elect_offline(
    replicas: &[i32],
    current: &LeaderAndIsr,
    controller_epoch: i32,
    unclean: bool,
    live: impl Fn(i32) -> bool,
) -> Option<Decision> {
    let in_sync = |id: &&i32| live(**id) && current.isr.contains(id);
    if let Some(leader) = replicas.iter().find(in_sync) {
        let isr = current.isr.iter().copied().filter(|id| live(*id)).collect();
        return Some(Decision::clean(current.next(*leader, isr, controller_epoch)));
    }
    let leader = *replicas.iter().find(|id| live(**id)).filter(|_| unclean)?;
    Some(Decision { next: current.next(leader, vec![leader], controller_epoch), unclean: true })
}

/// Elects the preferred replica if it is alive, in the ISR and not yet the leader.
pub fn elect_preferred(
    replicas: &[i32],
    current: &LeaderAndIsr,
    controller_epoch: i32,
    live: impl Fn(i32) -> bool,
) -> Option<Decision> {
    let preferred = *replicas.first()?;
    let eligible = live(preferred) && current.isr.contains(&preferred) && current.leader != preferred;
    eligible.then(|| Decision::clean(current.next(preferred, current.isr.clone(), controller_epoch)))
}

/// Moves leadership from a broker that is shutting down to the first other live replica in the ISR.
pub fn elect_for_controlled_shutdown(
    broker: i32,
    replicas: &[i32],
    current: &LeaderAndIsr,
    controller_epoch: i32,
    live: impl Fn(i32) -> bool,
) -> Option<Decision> {
    let successor = |id: &&i32| **id != broker && live(**id) && current.isr.contains(id);
    let leader = replicas.iter().find(successor)?;
    let isr = current.isr.iter().copied().filter(|id| *id != broker).collect();
    Some(Decision::clean(current.next(*leader, isr, controller_epoch)))
}

/// Removes a broker from the ISR. The last member stays, so that only it can lead again (KAFKA-5083). `None` if nothing
/// changes.
pub fn remove_from_isr(broker: i32, current: &LeaderAndIsr, controller_epoch: i32) -> Option<Decision> {
    if !current.isr.contains(&broker) {
        return None;
    }
    let leader = if current.leader == broker { NO_LEADER } else { current.leader };
    let mut isr = current.isr.clone();
    if isr.len() > 1 {
        isr.retain(|id| *id != broker);
    }
    if isr == current.isr && leader == current.leader {
        return None;
    }
    Some(Decision::clean(current.next(leader, isr, controller_epoch)))
}

/// Restricts the leader and the ISR to the new `replicas` and bumps the leader epoch. `None` if none of them can lead.
pub fn elect_for_reassignment(
    replicas: &[i32],
    current: &LeaderAndIsr,
    controller_epoch: i32,
    live: impl Fn(i32) -> bool,
) -> Option<Decision> {
    let isr: Vec<i32> = current.isr.iter().copied().filter(|id| replicas.contains(id)).collect();
    let can_lead = |id: &&i32| live(**id) && isr.contains(id);
    let leader = *Some(&current.leader).filter(can_lead).or_else(|| replicas.iter().find(can_lead))?;
    Some(Decision::clean(current.next(leader, isr, controller_epoch)))
}

/// Validates an AlterPartition change and returns the state to store. `None` if an earlier attempt already stored it.
///
/// # Errors
/// `NOT_CONTROLLER` if the leader knows a later epoch, `FENCED_LEADER_EPOCH` if it no longer leads,
/// `INVALID_UPDATE_VERSION` if its partition epoch is stale, `INELIGIBLE_REPLICA` if a new member is not alive
/// (KIP-841).
pub fn alter_isr(
    broker: i32,
    requested: &RequestedIsr,
    current: &LeaderAndIsr,
    live: impl Fn(i32) -> bool,
) -> Result<Option<LeaderAndIsr>, ErrorCode> {
    if requested.leader_epoch > current.leader_epoch {
        return Err(ErrorCode::NotController);
    }
    if requested.leader_epoch < current.leader_epoch || current.leader != broker {
        return Err(ErrorCode::FencedLeaderEpoch);
    }
    if requested.isr == current.isr {
        return Ok(None);
    }
    if requested.partition_epoch != current.partition_epoch {
        return Err(ErrorCode::InvalidUpdateVersion);
    }
    if !requested.isr.iter().all(|id| current.isr.contains(id) || live(*id)) {
        return Err(ErrorCode::IneligibleReplica);
    }
    Ok(Some(LeaderAndIsr { isr: requested.isr.clone(), ..current.clone() }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn leader_and_isr(leader: i32, isr: &[i32]) -> LeaderAndIsr {
        LeaderAndIsr { leader, leader_epoch: 4, isr: isr.to_vec(), controller_epoch: 1, partition_epoch: 9 }
    }

    fn live_among(live: &[i32]) -> impl Fn(i32) -> bool + '_ {
        |id| live.contains(&id)
    }

    /// Checks a decision's epochs and returns its leader, its ISR and whether it is unclean.
    fn summarize(decision: Option<Decision>) -> Option<(i32, Vec<i32>, bool)> {
        let decision = decision?;
        assert_eq!(
            (decision.next.leader_epoch, decision.next.controller_epoch),
            (5, 2),
            "a decision bumps the leader epoch"
        );
        assert_eq!(decision.next.partition_epoch, 9, "stored on condition of the version it came from");
        Some((decision.next.leader, decision.next.isr, decision.unclean))
    }

    #[test]
    fn an_offline_partition_is_led_by_the_first_live_replica_in_sync() {
        // (replicas, isr, live, unclean allowed, expected)
        type Case = (&'static [i32], &'static [i32], &'static [i32], bool, Option<(i32, Vec<i32>, bool)>);
        let cases: &[Case] = &[
            (&[1, 2, 3], &[1, 2, 3], &[2, 3], false, Some((2, vec![2, 3], false))),
            (&[3, 2, 1], &[1, 2, 3], &[1, 2], false, Some((2, vec![1, 2], false))),
            (&[1, 2, 3], &[1, 3], &[2, 3], false, Some((3, vec![3], false))),
            (&[1, 2, 3], &[1], &[2, 3], false, None),
            (&[1, 2, 3], &[1], &[2, 3], true, Some((2, vec![2], true))),
            (&[1, 2, 3], &[1, 3], &[2, 3], true, Some((3, vec![3], false))),
            (&[1, 2, 3], &[1], &[], true, None),
        ];
        for (replicas, isr, live, unclean, expected) in cases {
            let decision = elect_offline(replicas, &leader_and_isr(1, isr), 2, *unclean, live_among(live));
            assert_eq!(summarize(decision), *expected, "{replicas:?} isr {isr:?} live {live:?}");
        }
    }

    #[test]
    fn a_new_partition_is_led_by_its_first_live_replica() {
        let first = initial_leader_and_isr(&[1, 2, 3], 2, live_among(&[2, 3])).unwrap();
        assert_eq!((first.leader, first.leader_epoch, first.isr), (2, 0, vec![2, 3]));
        assert_eq!(initial_leader_and_isr(&[1], 2, live_among(&[2])), None);
    }

    #[test]
    fn the_last_member_stays_in_the_isr() {
        let cases = [
            (1, leader_and_isr(1, &[1, 2, 3]), Some((-1, vec![2, 3], false))),
            (2, leader_and_isr(1, &[1, 2, 3]), Some((1, vec![1, 3], false))),
            (1, leader_and_isr(1, &[1]), Some((-1, vec![1], false))),
            (1, leader_and_isr(-1, &[1]), None),
            (2, leader_and_isr(1, &[1]), None),
        ];
        for (broker, current, expected) in cases {
            assert_eq!(summarize(remove_from_isr(broker, &current, 2)), expected, "{broker} from {current:?}");
        }
    }

    #[test]
    fn an_isr_change_is_accepted_only_with_current_epochs() {
        let alter = |leader_epoch, isr: &[i32], partition_epoch| {
            let requested =
                RequestedIsr { topic: Uuid::nil(), index: 0, leader_epoch, isr: isr.to_vec(), partition_epoch };
            alter_isr(1, &requested, &leader_and_isr(1, &[1, 2]), live_among(&[1, 2, 3]))
                .map(|next| next.map(|next| next.isr))
        };
        assert_eq!(alter(4, &[1], 9), Ok(Some(vec![1])));
        assert_eq!(alter(4, &[1, 2, 3], 9), Ok(Some(vec![1, 2, 3])));
        assert_eq!(alter(4, &[1, 2], 8), Ok(None), "a retry after a lost response");
        assert_eq!(alter(4, &[1], 8), Err(ErrorCode::InvalidUpdateVersion));
        assert_eq!(alter(3, &[1], 9), Err(ErrorCode::FencedLeaderEpoch));
        assert_eq!(alter(5, &[1], 9), Err(ErrorCode::NotController));
        assert_eq!(alter(4, &[1, 2, 4], 9), Err(ErrorCode::IneligibleReplica));
    }

    #[test]
    fn the_preferred_replica_is_elected_only_if_alive_and_in_sync() {
        let replicas = [1, 2, 3];
        type Case = (LeaderAndIsr, &'static [i32], Option<(i32, Vec<i32>, bool)>);
        let cases: &[Case] = &[
            (leader_and_isr(2, &[2, 1]), &[1, 2], Some((1, vec![2, 1], false))),
            (leader_and_isr(2, &[2, 3]), &[1, 2, 3], None),
            (leader_and_isr(2, &[2, 1]), &[2], None),
            (leader_and_isr(1, &[1]), &[1], None),
        ];
        for (current, live, expected) in cases {
            assert_eq!(summarize(elect_preferred(&replicas, current, 2, live_among(live))), *expected, "{current:?}");
        }
    }

    #[test]
    fn controlled_shutdown_moves_leadership_only_within_the_isr() {
        let replicas = [1, 2, 3];
        let elect_successor = |isr: &[i32], live: &[i32]| {
            summarize(elect_for_controlled_shutdown(1, &replicas, &leader_and_isr(1, isr), 2, live_among(live)))
        };
        assert_eq!(elect_successor(&[1, 2, 3], &[1, 2, 3]), Some((2, vec![2, 3], false)));
        assert_eq!(elect_successor(&[1, 3], &[1, 2, 3]), Some((3, vec![3], false)));
        assert_eq!(elect_successor(&[1], &[1, 2, 3]), None, "no clean successor");
    }

    #[test]
    fn reassigning_the_leader_away_elects_an_in_sync_replica() {
        let current = leader_and_isr(1, &[1, 2, 3]);
        let elect_among = |replicas: &[i32]| {
            elect_for_reassignment(replicas, &current, 3, |id| id != 2).map(|it| (it.next.leader, it.next.isr))
        };
        assert_eq!(elect_among(&[4, 1, 2]), Some((1, vec![1, 2])), "an eligible leader stays");
        assert_eq!(elect_among(&[2, 3]), Some((3, vec![2, 3])));
        assert_eq!(elect_among(&[4, 2]), None, "no replica can lead");
    }
}
