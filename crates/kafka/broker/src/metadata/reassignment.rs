//! A partition's replicas move to other brokers (KIP-455): the new ones come first, and the old ones go when those are in sync.

use wire::kafka::ErrorCode;

use crate::request::ApiError;

/// Where a partition's replicas are, and where they go.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Placement {
    /// All replicas, preferred leader first. Those that go come last.
    pub replicas: Vec<i32>,
    /// Replicas that a reassignment brings.
    pub adding: Vec<i32>,
    /// Replicas that go when the reassignment is over.
    pub removing: Vec<i32>,
}

fn without(ids: &[i32], others: &[i32]) -> Vec<i32> {
    ids.iter().copied().filter(|id| !others.contains(id)).collect()
}

impl Placement {
    /// Replicas that stay where they are.
    pub fn new(replicas: Vec<i32>) -> Placement {
        Placement { replicas, ..Placement::default() }
    }

    /// Whether a reassignment is under way.
    pub fn is_moving(&self) -> bool {
        !self.adding.is_empty() || !self.removing.is_empty()
    }

    /// On the way to `target`; a reassignment that is under way is given up for it.
    pub fn towards(&self, target: &[i32]) -> Placement {
        let mut removing = without(&self.replicas, target);
        removing.sort_unstable();
        let replicas = [target, &removing].concat();
        let mut adding = without(&replicas, &without(&self.replicas, &self.adding));
        adding.sort_unstable();
        Placement { replicas, adding, removing }
    }

    /// As before the reassignment that is under way.
    pub fn reverted(&self) -> Placement {
        Placement::new(without(&self.replicas, &self.adding))
    }

    /// The replicas and the ISR after the reassignment, if it is over with this ISR: all that stay are in sync.
    pub fn settled(&self, isr: &[i32]) -> Option<(Placement, Vec<i32>)> {
        let (replicas, isr) = (without(&self.replicas, &self.removing), without(isr, &self.removing));
        let is_over = !replicas.is_empty() && replicas.iter().all(|id| isr.contains(id));
        (self.is_moving() && is_over).then(|| (Placement::new(replicas), isr))
    }
}

/// Where replicas are to be after an administrator's order: on the way to `target`, or back from a reassignment that is under way.
///
/// # Errors
/// `INVALID_REPLICA_ASSIGNMENT`, `NO_REASSIGNMENT_IN_PROGRESS`.
pub fn ordered(
    placement: &Placement,
    target: Option<&[i32]>,
    is_known: impl Fn(i32) -> bool,
) -> Result<Placement, ApiError> {
    match target {
        Some(target) => check(target, is_known).map(|()| placement.towards(target)),
        None if placement.is_moving() => Ok(placement.reverted()),
        None => Err(ApiError::new(ErrorCode::NoReassignmentInProgress, "no reassignment is under way")),
    }
}

fn check(target: &[i32], is_known: impl Fn(i32) -> bool) -> Result<(), ApiError> {
    let refused = |message: String| Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
    if target.is_empty() {
        return refused("the list of replicas is empty".into());
    }
    for (place, id) in target.iter().enumerate() {
        if target[..place].contains(id) {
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

    /// As Kafka 4.3.2 wrote it into its metadata log.
    #[test]
    fn the_new_replicas_come_first_and_the_old_ones_go_when_all_are_in_sync() {
        let moving = Placement::new(vec![1, 2]).towards(&[3, 1]);
        assert_eq!(moving, Placement { replicas: vec![3, 1, 2], adding: vec![3], removing: vec![2] });
        assert_eq!(moving.settled(&[1, 2]), None);
        assert_eq!(moving.settled(&[1, 2, 3]), Some((Placement::new(vec![3, 1]), vec![1, 3])));
        assert_eq!(moving.reverted(), Placement::new(vec![1, 2]));
    }

    #[test]
    fn another_order_needs_no_move_and_another_target_gives_up_the_first() {
        let turned = Placement::new(vec![1, 2]).towards(&[2, 1]);
        assert_eq!((turned.is_moving(), &turned.replicas[..]), (false, &[2, 1][..]));
        let second = Placement::new(vec![1, 2]).towards(&[3, 2]).towards(&[4, 2]);
        assert_eq!(second.settled(&[2, 4]).unwrap().0, Placement::new(vec![4, 2]));
        assert_eq!(second.reverted().replicas, [2, 1]);
    }

    #[test]
    fn a_target_names_brokers_that_there_are_and_each_once() {
        for (target, fits) in [(&[2, 1][..], true), (&[], false), (&[1, 1], false), (&[1, 9], false), (&[-1], false)] {
            assert_eq!(check(target, |id| (1..=3).contains(&id)).is_ok(), fits, "{target:?}");
        }
    }
}
