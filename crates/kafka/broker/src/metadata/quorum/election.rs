//! Leader election and ISR changes of one partition: KRaft's rules, with and without eligible leader replicas (KIP-966).

use uuid::Uuid;
use wire::metadata::PartitionChange;

use super::image::{NO_LEADER, Stored};
use crate::metadata::reassignment::Placement;

/// Whom an election prefers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Election {
    /// The leader stays if it can.
    Online,
    /// The first replica leads if it can.
    Preferred,
    /// Without a replica that has all, any other may lead.
    Unclean,
}

/// What is known about a partition's replicas.
pub struct Circumstances<'a> {
    /// Whether a broker may lead.
    pub may_lead: &'a dyn Fn(i32) -> bool,
    /// How many replicas must be in sync before a write counts.
    pub min_isr: usize,
    /// A broker that came back after an unclean stop: what it has is not known.
    pub unclean_stop: Option<i32>,
    /// Whether the cluster has eligible leader replicas. Without them the last member of an ISR stays in it, and leads when it returns.
    pub has_elr: bool,
}

/// What changes when a partition is to be placed so and its ISR is to be `isr`; none if nothing does. A reassignment that is over with that
/// ISR ends.
pub fn change(
    (topic, index): (Uuid, i32),
    current: &Stored,
    (placement, isr): (Placement, Vec<i32>),
    election: Election,
    circumstances: &Circumstances<'_>,
) -> Option<PartitionChange> {
    let (placement, mut isr) = placement.settled(&isr).unwrap_or((placement, isr));
    // A partition whose ISR became empty before the feature was switched off still needs it to find a leader.
    let has_elr = circumstances.has_elr || current.isr.is_empty();
    let mut eligible = if has_elr { eligible(current, &isr, circumstances) } else { Vec::new() };
    let mut change = PartitionChange { index, topic, ..PartitionChange::default() };
    let (leader, unclean) = elect(current, &placement.replicas, &isr, &eligible, election, circumstances);
    if leader != current.leader {
        change.leader = Some(leader);
        if eligible.contains(&leader) {
            isr = vec![leader];
            eligible.retain(|id| *id != leader);
        }
        if unclean {
            isr = vec![leader];
            eligible.clear();
            change.recovering = (!current.recovering).then_some(true);
        }
    }
    if isr.is_empty() && !has_elr {
        isr.clone_from(&current.isr);
    }
    let before = &current.placement;
    if before.replicas.iter().any(|id| !placement.replicas.contains(id)) {
        // The others fetch from the leader in an epoch in which it does not count the one that has gone.
        change.leader = Some(leader);
    }
    change.removing = (placement.removing != before.removing).then_some(placement.removing);
    change.adding = (placement.adding != before.adding).then_some(placement.adding);
    change.replicas = (placement.replicas != before.replicas).then_some(placement.replicas);
    change.eligible = (eligible != current.eligible).then_some(eligible);
    let lost_all = isr.is_empty();
    change.isr = (isr != current.isr).then_some(isr);
    if lost_all && change.isr.is_some() && current.last_known != [current.leader] {
        change.last_known = Some(vec![current.leader]);
    } else if leader != NO_LEADER && !current.last_known.is_empty() {
        change.last_known = Some(Vec::new());
    }
    let nothing = PartitionChange { index, topic, ..PartitionChange::default() };
    (change != nothing).then_some(change)
}

/// While fewer replicas are in sync than a write needs, each replica that was in sync last keeps all that is committed.
fn eligible(current: &Stored, isr: &[i32], circumstances: &Circumstances<'_>) -> Vec<i32> {
    if isr.len() >= circumstances.min_isr {
        return Vec::new();
    }
    let before = current.eligible.iter().chain(&current.isr).copied();
    let mut eligible: Vec<i32> =
        before.filter(|id| !isr.contains(id) && circumstances.unclean_stop != Some(*id)).collect();
    eligible.sort_unstable();
    eligible.dedup();
    eligible
}

/// The leader, and whether it may lack committed records.
fn elect(
    current: &Stored,
    replicas: &[i32],
    isr: &[i32],
    eligible: &[i32],
    election: Election,
    circumstances: &Circumstances<'_>,
) -> (i32, bool) {
    let may_lead = circumstances.may_lead;
    let has_all = |id: i32| isr.contains(&id) || (isr.is_empty() && eligible.contains(&id));
    let can = |id: &i32| has_all(*id) && may_lead(*id);
    let first = replicas.first().copied().filter(|_| election == Election::Preferred);
    let clean = first.filter(can).or(Some(current.leader).filter(can));
    if let Some(leader) = clean.or_else(|| replicas.iter().copied().find(can)) {
        return (leader, false);
    }
    if let [last] = current.last_known[..]
        && isr.is_empty()
        && eligible.is_empty()
        && may_lead(last)
    {
        return (last, true);
    }
    let any = replicas.iter().copied().find(|id| election == Election::Unclean && may_lead(*id));
    any.map_or((NO_LEADER, false), |leader| (leader, true))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(leader: i32, isr: &[i32], eligible: &[i32], last_known: &[i32]) -> Stored {
        Stored {
            placement: Placement::new(vec![1, 2, 3]),
            isr: isr.to_vec(),
            eligible: eligible.to_vec(),
            last_known: last_known.to_vec(),
            leader,
            ..Stored::default()
        }
    }

    /// The partition after its ISR was wanted to be `isr` while these brokers may lead, with two replicas needed.
    fn after(current: &Stored, isr: &[i32], live: &[i32], unclean_stop: Option<i32>) -> Stored {
        decide(current, isr, live, unclean_stop, true)
    }

    fn decide(current: &Stored, isr: &[i32], live: &[i32], unclean_stop: Option<i32>, has_elr: bool) -> Stored {
        let may_lead = |id| live.contains(&id) && unclean_stop != Some(id);
        let circumstances = Circumstances { may_lead: &may_lead, min_isr: 2, unclean_stop, has_elr };
        let wanted = (current.placement.clone(), isr.to_vec());
        let change = change((Uuid::nil(), 0), current, wanted, Election::Online, &circumstances);
        change.map_or(current.clone(), |change| current.changed(&change))
    }

    fn told(stored: &Stored) -> (i32, &[i32], &[i32], &[i32]) {
        (stored.leader, &stored.isr, &stored.eligible, &stored.last_known)
    }

    /// As a cluster of Kafka 4.3.2 did it: brokers killed one after the other, then started again (situation 11a of what was seen).
    #[test]
    fn three_brokers_that_die_in_turn_leave_the_last_leader_known_and_only_that_one_may_begin_again() {
        let all = stored(1, &[1, 2, 3], &[], &[]);
        let one_dead = after(&all, &[2, 3], &[2, 3], None);
        assert_eq!(told(&one_dead), (2, &[2, 3][..], &[][..], &[][..]));
        let two_dead = after(&one_dead, &[3], &[3], None);
        assert_eq!(told(&two_dead), (3, &[3][..], &[2][..], &[][..]));
        let none_left = after(&two_dead, &[], &[], None);
        assert_eq!(told(&none_left), (-1, &[][..], &[2, 3][..], &[3][..]));
        let two_back = after(&none_left, &[], &[1], Some(2));
        assert_eq!(told(&two_back), (-1, &[][..], &[3][..], &[3][..]));
        let three_back = after(&two_back, &[], &[1, 2], Some(3));
        assert_eq!(told(&three_back), (-1, &[][..], &[][..], &[3][..]));
        let unfenced = after(&three_back, &[], &[1, 2, 3], None);
        assert_eq!(told(&unfenced), (3, &[3][..], &[][..], &[][..]));
        assert!(unfenced.recovering, "it may lack what the others had");
    }

    /// Situation 11b: the same with clean stops.
    #[test]
    fn after_a_clean_stop_an_eligible_replica_leads_as_an_ordinary_leader() {
        let none_left = stored(-1, &[], &[2, 3], &[3]);
        let one_back = after(&none_left, &[], &[1], None);
        assert_eq!(told(&one_back), (-1, &[][..], &[2, 3][..], &[3][..]));
        let two_back = after(&one_back, &[], &[1, 2], None);
        assert_eq!(told(&two_back), (2, &[2][..], &[3][..], &[][..]));
        assert!(!two_back.recovering);
        assert_eq!(told(&after(&two_back, &[2, 1], &[1, 2], None)), (2, &[2, 1][..], &[][..], &[][..]));
    }

    #[test]
    fn without_elr_the_last_member_stays_in_the_isr_and_leads_even_after_an_unclean_stop() {
        let two_dead = decide(&stored(2, &[2, 3], &[], &[]), &[3], &[3], None, false);
        assert_eq!(told(&two_dead), (3, &[3][..], &[][..], &[][..]));
        let none_left = decide(&two_dead, &[], &[], None, false);
        assert_eq!(told(&none_left), (-1, &[3][..], &[][..], &[][..]));
        let registered = decide(&none_left, &[], &[1, 2], Some(3), false);
        assert_eq!(registered, none_left);
        let unfenced = decide(&registered, &[3], &[1, 2, 3], None, false);
        assert_eq!((told(&unfenced), unfenced.recovering), ((3, &[3][..], &[][..], &[][..]), false));
    }

    #[test]
    fn an_empty_isr_from_before_elr_was_switched_off_still_gets_a_leader() {
        let elected = decide(&stored(-1, &[], &[2, 3], &[3]), &[], &[2], None, false);
        assert_eq!((elected.leader, elected.isr), (2, vec![2]));
    }

    #[test]
    fn a_leader_that_is_alive_stays_and_the_epoch_rises_only_with_a_leader() {
        let all = stored(1, &[1, 2, 3], &[], &[]);
        let shrunk = after(&all, &[1, 3], &[1, 3], None);
        assert_eq!((shrunk.leader, shrunk.leader_epoch, shrunk.partition_epoch), (1, 0, 1));
        let moved = after(&shrunk, &[3], &[3], None);
        assert_eq!((moved.leader, moved.leader_epoch, moved.partition_epoch), (3, 1, 2));
    }

    #[test]
    fn an_unclean_election_takes_any_replica_and_the_preferred_one_returns_only_in_sync() {
        let may_lead = |id| id != 1;
        let circumstances = Circumstances { may_lead: &may_lead, min_isr: 1, unclean_stop: None, has_elr: true };
        let lost = stored(-1, &[], &[1], &[1]);
        let wanted = (lost.placement.clone(), Vec::new());
        let changed = change((Uuid::nil(), 0), &lost, wanted, Election::Unclean, &circumstances).unwrap();
        assert_eq!((changed.leader, changed.isr, changed.recovering), (Some(2), Some(vec![2]), Some(true)));
        let any = |_| true;
        let circumstances = Circumstances { may_lead: &any, ..circumstances };
        let preferred = |isr: &[i32]| {
            let current = stored(2, isr, &[], &[]);
            let wanted = (current.placement.clone(), isr.to_vec());
            change((Uuid::nil(), 0), &current, wanted, Election::Preferred, &circumstances)
                .and_then(|change| change.leader)
        };
        assert_eq!((preferred(&[1, 2]), preferred(&[2, 3])), (Some(1), None));
    }

    /// As Kafka 4.3.2 wrote it when replicas 1,2 became 3,1.
    #[test]
    fn a_reassignment_ends_with_the_isr_change_that_completes_it_and_begins_a_leader_epoch() {
        let any = |_| true;
        let circumstances = Circumstances { may_lead: &any, min_isr: 1, unclean_stop: None, has_elr: true };
        let before = Stored { placement: Placement::new(vec![1, 2]), ..stored(1, &[1, 2], &[], &[]) };
        let to = |current: &Stored, placement: Placement, isr: &[i32]| {
            change((Uuid::nil(), 0), current, (placement, isr.to_vec()), Election::Online, &circumstances).unwrap()
        };
        let begins = to(&before, before.placement.towards(&[3, 1]), &[1, 2]);
        assert_eq!((begins.leader, begins.isr.clone(), begins.replicas.clone()), (None, None, Some(vec![3, 1, 2])));
        let moving = before.changed(&begins);
        let ends = to(&moving, moving.placement.clone(), &[1, 2, 3]);
        assert_eq!(
            (ends.leader, ends.isr.clone(), ends.replicas.clone()),
            (Some(1), Some(vec![1, 3]), Some(vec![3, 1]))
        );
        assert_eq!(moving.changed(&ends).placement, Placement::new(vec![3, 1]));
    }
}
