//! Leader election and ISR changes for one partition in KRaft, like Kafka's `PartitionChangeBuilder`, with and without
//! eligible leader replicas (ELR, KIP-966).

use uuid::Uuid;
use wire::metadata::PartitionChange;

use super::image::{NO_LEADER, PartitionRegistration};
use crate::metadata::reassignment::Placement;

/// The type of an election.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Election {
    /// Keeps the current leader if possible.
    Online,
    /// Elects the first replica if possible.
    Preferred,
    /// Elects any live replica if none has all committed records.
    Unclean,
}

/// The inputs of an election besides the partition's state.
pub struct ElectionContext<'a> {
    /// Whether a broker may lead.
    pub may_lead: &'a dyn Fn(i32) -> bool,
    /// The effective `min.insync.replicas`.
    pub min_isr: usize,
    /// A broker that returned after an unclean shutdown, and may have lost records.
    pub unclean_stop: Option<i32>,
    /// Whether ELR is enabled. Without it the last ISR member stays in the ISR, and leads when it returns.
    pub has_elr: bool,
}

/// Builds the record that gives a partition this placement and ISR, or `None` if nothing changes. Completes a
/// reassignment if the ISR allows it.
pub fn build_change(
    (topic, index): (Uuid, i32),
    current: &PartitionRegistration,
    (placement, isr): (Placement, Vec<i32>),
    election: Election,
    context: &ElectionContext<'_>,
) -> Option<PartitionChange> {
    let (placement, mut isr) = placement.maybe_complete(&isr).unwrap_or((placement, isr));
    // A partition whose ISR became empty before ELR was disabled still needs its ELR to find a leader.
    let has_elr = context.has_elr || current.isr.is_empty();
    let mut eligible = if has_elr { eligible_replicas(current, &isr, context) } else { Vec::new() };
    let mut change = PartitionChange { index, topic, ..PartitionChange::default() };
    let (leader, unclean) = elect(current, &placement.replicas, &isr, &eligible, election, context);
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
        // Bumps the leader epoch, so that followers fetch in an epoch in which the removed replica no longer counts.
        change.leader = Some(leader);
    }
    change.removing = (placement.removing != before.removing).then_some(placement.removing);
    change.adding = (placement.adding != before.adding).then_some(placement.adding);
    change.replicas = (placement.replicas != before.replicas).then_some(placement.replicas);
    change.eligible = (eligible != current.eligible).then_some(eligible);
    let is_isr_empty = isr.is_empty();
    change.isr = (isr != current.isr).then_some(isr);
    if is_isr_empty && change.isr.is_some() && current.last_known != [current.leader] {
        change.last_known = Some(vec![current.leader]);
    } else if leader != NO_LEADER && !current.last_known.is_empty() {
        change.last_known = Some(Vec::new());
    }
    let no_change = PartitionChange { index, topic, ..PartitionChange::default() };
    (change != no_change).then_some(change)
}

/// Computes the ELR. While the ISR is below `min_isr`, the replicas that leave it still have all committed records.
fn eligible_replicas(current: &PartitionRegistration, isr: &[i32], context: &ElectionContext<'_>) -> Vec<i32> {
    if isr.len() >= context.min_isr {
        return Vec::new();
    }
    let before = current.eligible.iter().chain(&current.isr).copied();
    let mut eligible: Vec<i32> = before.filter(|id| !isr.contains(id) && context.unclean_stop != Some(*id)).collect();
    sorted::sort(&mut eligible);
    eligible.dedup();
    eligible
}

/// Returns the leader, and whether the election is unclean.
fn elect(
    current: &PartitionRegistration,
    replicas: &[i32],
    isr: &[i32],
    eligible: &[i32],
    election: Election,
    context: &ElectionContext<'_>,
) -> (i32, bool) {
    let may_lead = context.may_lead;
    let has_committed_records = |id: i32| isr.contains(&id) || (isr.is_empty() && eligible.contains(&id));
    let is_electable = |id: &i32| has_committed_records(*id) && may_lead(*id);
    let first = replicas.first().copied().filter(|_| election == Election::Preferred);
    let clean = first.filter(is_electable).or(Some(current.leader).filter(is_electable));
    if let Some(leader) = clean.or_else(|| replicas.iter().copied().find(is_electable)) {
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

    fn registration(leader: i32, isr: &[i32], eligible: &[i32], last_known: &[i32]) -> PartitionRegistration {
        PartitionRegistration {
            placement: Placement::new(vec![1, 2, 3]),
            isr: isr.to_vec(),
            eligible: eligible.to_vec(),
            last_known: last_known.to_vec(),
            leader,
            ..PartitionRegistration::default()
        }
    }

    /// The partition after its ISR is set to `isr`, with ELR, `min_isr` 2 and these `live` brokers.
    fn decide_with_elr(
        current: &PartitionRegistration,
        isr: &[i32],
        live: &[i32],
        unclean_stop: Option<i32>,
    ) -> PartitionRegistration {
        decide(current, isr, live, unclean_stop, true)
    }

    fn decide(
        current: &PartitionRegistration,
        isr: &[i32],
        live: &[i32],
        unclean_stop: Option<i32>,
        has_elr: bool,
    ) -> PartitionRegistration {
        let may_lead = |id| live.contains(&id) && unclean_stop != Some(id);
        let context = ElectionContext { may_lead: &may_lead, min_isr: 2, unclean_stop, has_elr };
        let target = (current.placement.clone(), isr.to_vec());
        let change = build_change((Uuid::nil(), 0), current, target, Election::Online, &context);
        change.map_or(current.clone(), |change| current.merge(&change))
    }

    fn summarize(state: &PartitionRegistration) -> (i32, &[i32], &[i32], &[i32]) {
        (state.leader, &state.isr, &state.eligible, &state.last_known)
    }

    /// As observed on Kafka 4.3.2 (situation 11a): the brokers are killed one by one and then restarted.
    #[test]
    fn after_all_brokers_crash_only_the_last_known_leader_is_elected() {
        let all = registration(1, &[1, 2, 3], &[], &[]);
        let one_dead = decide_with_elr(&all, &[2, 3], &[2, 3], None);
        assert_eq!(summarize(&one_dead), (2, &[2, 3][..], &[][..], &[][..]));
        let two_dead = decide_with_elr(&one_dead, &[3], &[3], None);
        assert_eq!(summarize(&two_dead), (3, &[3][..], &[2][..], &[][..]));
        let none_left = decide_with_elr(&two_dead, &[], &[], None);
        assert_eq!(summarize(&none_left), (-1, &[][..], &[2, 3][..], &[3][..]));
        let two_back = decide_with_elr(&none_left, &[], &[1], Some(2));
        assert_eq!(summarize(&two_back), (-1, &[][..], &[3][..], &[3][..]));
        let three_back = decide_with_elr(&two_back, &[], &[1, 2], Some(3));
        assert_eq!(summarize(&three_back), (-1, &[][..], &[][..], &[3][..]));
        let unfenced = decide_with_elr(&three_back, &[], &[1, 2, 3], None);
        assert_eq!(summarize(&unfenced), (3, &[3][..], &[][..], &[][..]));
        assert!(unfenced.recovering, "the leader may lack committed records");
    }

    /// As observed on Kafka 4.3.2 (situation 11b): the brokers shut down cleanly one by one and then restart.
    #[test]
    fn after_a_clean_stop_an_eligible_replica_leads_as_an_ordinary_leader() {
        let none_left = registration(-1, &[], &[2, 3], &[3]);
        let one_back = decide_with_elr(&none_left, &[], &[1], None);
        assert_eq!(summarize(&one_back), (-1, &[][..], &[2, 3][..], &[3][..]));
        let two_back = decide_with_elr(&one_back, &[], &[1, 2], None);
        assert_eq!(summarize(&two_back), (2, &[2][..], &[3][..], &[][..]));
        assert!(!two_back.recovering);
        assert_eq!(summarize(&decide_with_elr(&two_back, &[2, 1], &[1, 2], None)), (2, &[2, 1][..], &[][..], &[][..]));
    }

    #[test]
    fn without_elr_the_last_member_stays_in_the_isr_and_leads_even_after_an_unclean_stop() {
        let two_dead = decide(&registration(2, &[2, 3], &[], &[]), &[3], &[3], None, false);
        assert_eq!(summarize(&two_dead), (3, &[3][..], &[][..], &[][..]));
        let none_left = decide(&two_dead, &[], &[], None, false);
        assert_eq!(summarize(&none_left), (-1, &[3][..], &[][..], &[][..]));
        let registered = decide(&none_left, &[], &[1, 2], Some(3), false);
        assert_eq!(registered, none_left);
        let unfenced = decide(&registered, &[3], &[1, 2, 3], None, false);
        assert_eq!((summarize(&unfenced), unfenced.recovering), ((3, &[3][..], &[][..], &[][..]), false));
    }

    #[test]
    fn an_empty_isr_from_before_elr_was_switched_off_still_gets_a_leader() {
        let elected = decide(&registration(-1, &[], &[2, 3], &[3]), &[], &[2], None, false);
        assert_eq!((elected.leader, elected.isr), (2, vec![2]));
    }

    #[test]
    fn the_leader_epoch_is_bumped_by_a_new_leader_but_not_by_an_isr_shrink() {
        let all = registration(1, &[1, 2, 3], &[], &[]);
        let shrunk = decide_with_elr(&all, &[1, 3], &[1, 3], None);
        assert_eq!((shrunk.leader, shrunk.leader_epoch, shrunk.partition_epoch), (1, 0, 1));
        let moved = decide_with_elr(&shrunk, &[3], &[3], None);
        assert_eq!((moved.leader, moved.leader_epoch, moved.partition_epoch), (3, 1, 2));
    }

    #[test]
    fn an_unclean_election_takes_any_replica_but_a_preferred_one_requires_the_isr() {
        let may_lead = |id| id != 1;
        let context = ElectionContext { may_lead: &may_lead, min_isr: 1, unclean_stop: None, has_elr: true };
        let lost = registration(-1, &[], &[1], &[1]);
        let target = (lost.placement.clone(), Vec::new());
        let changed = build_change((Uuid::nil(), 0), &lost, target, Election::Unclean, &context).unwrap();
        assert_eq!((changed.leader, changed.isr, changed.recovering), (Some(2), Some(vec![2]), Some(true)));
        let any = |_| true;
        let context = ElectionContext { may_lead: &any, ..context };
        let preferred = |isr: &[i32]| {
            let current = registration(2, isr, &[], &[]);
            let target = (current.placement.clone(), isr.to_vec());
            build_change((Uuid::nil(), 0), &current, target, Election::Preferred, &context)
                .and_then(|change| change.leader)
        };
        assert_eq!((preferred(&[1, 2]), preferred(&[2, 3])), (Some(1), None));
    }

    /// The expected records are those that Kafka 4.3.2 wrote for a reassignment from 1,2 to 3,1.
    #[test]
    fn the_isr_change_that_completes_a_reassignment_bumps_the_leader_epoch() {
        let any = |_| true;
        let context = ElectionContext { may_lead: &any, min_isr: 1, unclean_stop: None, has_elr: true };
        let before =
            PartitionRegistration { placement: Placement::new(vec![1, 2]), ..registration(1, &[1, 2], &[], &[]) };
        let change_to = |current: &PartitionRegistration, placement: Placement, isr: &[i32]| {
            build_change((Uuid::nil(), 0), current, (placement, isr.to_vec()), Election::Online, &context).unwrap()
        };
        let start_change = change_to(&before, before.placement.reassign_to(&[3, 1]), &[1, 2]);
        assert_eq!(
            (start_change.leader, start_change.isr.clone(), start_change.replicas.clone()),
            (None, None, Some(vec![3, 1, 2]))
        );
        let moving = before.merge(&start_change);
        let completion_change = change_to(&moving, moving.placement.clone(), &[1, 2, 3]);
        assert_eq!(
            (completion_change.leader, completion_change.isr.clone(), completion_change.replicas.clone()),
            (Some(1), Some(vec![1, 3]), Some(vec![3, 1]))
        );
        assert_eq!(moving.merge(&completion_change).placement, Placement::new(vec![3, 1]));
    }
}
