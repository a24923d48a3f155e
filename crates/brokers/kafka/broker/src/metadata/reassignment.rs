//! Partition reassignment (KIP-455): adds the new replicas, and removes the old ones once the new ones are in sync.

use wire::kafka::ErrorCode;

use crate::request::ApiError;

/// A partition's replicas and its reassignment in progress, like Kafka's `ReplicaAssignment`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Placement {
    /// All replicas, preferred leader first and those being removed last.
    pub replicas: Vec<i32>,
    /// Replicas that the reassignment adds.
    pub adding: Vec<i32>,
    /// Replicas to remove when the reassignment completes.
    pub removing: Vec<i32>,
}

fn without(ids: &[i32], others: &[i32]) -> Vec<i32> {
    ids.iter().copied().filter(|id| !others.contains(id)).collect()
}

impl Placement {
    /// A placement without a reassignment.
    pub fn new(replicas: Vec<i32>) -> Placement {
        Placement { replicas, ..Placement::default() }
    }

    pub fn is_reassigning(&self) -> bool {
        !self.adding.is_empty() || !self.removing.is_empty()
    }

    /// Starts a reassignment to `target`, replacing any that is in progress.
    pub fn reassign_to(&self, target: &[i32]) -> Placement {
        let mut removing = without(&self.replicas, target);
        sorted::sort(&mut removing);
        let replicas = [target, &removing].concat();
        let mut adding = without(&replicas, &without(&self.replicas, &self.adding));
        sorted::sort(&mut adding);
        Placement { replicas, adding, removing }
    }

    /// The placement without the replicas that the reassignment was adding.
    pub fn cancel_reassignment(&self) -> Placement {
        Placement::new(without(&self.replicas, &self.adding))
    }

    /// The final placement and ISR if the reassignment can complete, which requires all target replicas to be in `isr`.
    pub fn maybe_complete(&self, isr: &[i32]) -> Option<(Placement, Vec<i32>)> {
        let (replicas, isr) = (without(&self.replicas, &self.removing), without(isr, &self.removing));
        let is_complete = !replicas.is_empty() && replicas.iter().all(|id| isr.contains(id));
        (self.is_reassigning() && is_complete).then(|| (Placement::new(replicas), isr))
    }
}

/// Starts a reassignment to `target`, or cancels the one in progress if `target` is `None`.
///
/// # Errors
/// `INVALID_REPLICA_ASSIGNMENT`, `NO_REASSIGNMENT_IN_PROGRESS`.
pub fn alter_reassignment(
    placement: &Placement,
    target: Option<&[i32]>,
    is_known: impl Fn(i32) -> bool,
) -> Result<Placement, ApiError> {
    match target {
        Some(target) => validate_target(target, is_known).map(|()| placement.reassign_to(target)),
        None if placement.is_reassigning() => Ok(placement.cancel_reassignment()),
        None => Err(ApiError::new(ErrorCode::NoReassignmentInProgress, "no reassignment is under way")),
    }
}

fn validate_target(target: &[i32], is_known: impl Fn(i32) -> bool) -> Result<(), ApiError> {
    let refused = |message: String| Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
    if target.is_empty() {
        return refused("the list of replicas is empty".into());
    }
    for (index, id) in target.iter().enumerate() {
        if target[..index].contains(id) {
            return refused(format!("broker {id} is named twice"));
        }
        if !is_known(*id) {
            return refused(format!("there is no broker {id}"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values are from the metadata log of Kafka 4.3.2.
    #[test]
    fn old_replicas_are_removed_once_all_target_replicas_are_in_sync() {
        let moving = Placement::new(vec![1, 2]).reassign_to(&[3, 1]);
        assert_eq!(moving, Placement { replicas: vec![3, 1, 2], adding: vec![3], removing: vec![2] });
        assert_eq!(moving.maybe_complete(&[1, 2]), None);
        assert_eq!(moving.maybe_complete(&[1, 2, 3]), Some((Placement::new(vec![3, 1]), vec![1, 3])));
        assert_eq!(moving.cancel_reassignment(), Placement::new(vec![1, 2]));
    }

    #[test]
    fn reordering_needs_no_reassignment_and_a_new_target_replaces_the_old_one() {
        let reordered = Placement::new(vec![1, 2]).reassign_to(&[2, 1]);
        assert_eq!((reordered.is_reassigning(), &reordered.replicas[..]), (false, &[2, 1][..]));
        let second = Placement::new(vec![1, 2]).reassign_to(&[3, 2]).reassign_to(&[4, 2]);
        assert_eq!(second.maybe_complete(&[2, 4]).unwrap().0, Placement::new(vec![4, 2]));
        assert_eq!(second.cancel_reassignment().replicas, [2, 1]);
    }

    #[test]
    fn an_empty_target_or_one_with_unknown_or_duplicate_brokers_is_rejected() {
        for (target, is_valid) in
            [(&[2, 1][..], true), (&[], false), (&[1, 1], false), (&[1, 9], false), (&[-1], false)]
        {
            assert_eq!(validate_target(target, |id| (1..=3).contains(&id)).is_ok(), is_valid, "{target:?}");
        }
    }
}
