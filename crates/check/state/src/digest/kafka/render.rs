//! Describes changes of the controller, of partitions and of internal topics.

use trace::{BrokerList, Name, broker_id};

use crate::digest::timeline::Step;
use crate::story::{IsrChange, PartitionChange};

/// A partition's stored leader, leader epoch and ISR.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct LeaderAndIsr {
    pub leader: Option<i32>,
    pub epoch: i32,
    pub isr: BrokerList,
}

/// The controller and its epoch.
pub(super) type Controller = Option<(Name, i32)>;

fn first_and_last<T>(history: &[Step<T>]) -> (&T, &T) {
    (&history[0].value, &history[history.len() - 1].value)
}

/// Describes a change of controller. If brokers raced for the role, the winner and the number of elections depend on
/// the schedule and are omitted.
pub(super) fn controller(history: &[Step<Controller>], was_race: bool) -> Option<String> {
    let (before, after) = first_and_last(history);
    let id = |controller: &Controller| match controller {
        Some((name, _)) => broker_id(*name).map_or(name.to_string(), |id| id.to_string()),
        None => "none".into(),
    };
    if before == after {
        return None;
    }
    // "quorum leader controller-2" would read as a mistake.
    let is_own_node = before.iter().chain(after).any(|(name, _)| broker_id(*name).is_none());
    let role = if is_own_node { "quorum leader" } else { "controller" };
    let Some((_, epoch)) = after else { return Some(format!("{role} {} resigned", id(before))) };
    let epochs = before.map_or(format!("epoch {epoch}"), |(_, old)| format!("epoch {old} -> {epoch}"));
    let elections = history[1..].iter().filter(|step| step.value.is_some()).count();
    Some(match (was_race, elections) {
        (true, 2..) => format!("{role} {} -> another, more than once", id(before)),
        (true, _) => format!("{role} {} -> another, {epochs}", id(before)),
        (false, _) => format!("{role} {} -> {}, {epochs}", id(before), id(after)),
    })
}

/// Describes the changes of a partition's leader and ISR.
pub(super) fn partition(history: &[Step<Option<LeaderAndIsr>>]) -> Option<PartitionChange> {
    let (old, new) = match first_and_last(history) {
        (None, None) => return None,
        (None, Some(_)) => return Some(PartitionChange::Created),
        (Some(_), None) => return Some(PartitionChange::Deleted),
        (Some(_), Some(_)) if history.iter().any(|step| step.value.is_none()) => {
            return Some(PartitionChange::Recreated);
        }
        (Some(old), Some(new)) => (old, new),
    };
    let isr = isr(old.isr, new.isr, history);
    let epochs = [old.epoch, new.epoch];
    if new.leader != old.leader {
        Some(PartitionChange::Updated { leader: Some([old.leader, new.leader]), epoch: Some(epochs), isr })
    } else if new.epoch != old.epoch {
        Some(PartitionChange::Updated { leader: None, epoch: Some(epochs), isr })
    } else if isr.is_some() {
        Some(PartitionChange::Updated { leader: None, epoch: None, isr })
    } else {
        None
    }
}

/// Describes the changes of an ISR, even if it ends as it began.
fn isr(old: BrokerList, new: BrokerList, history: &[Step<Option<LeaderAndIsr>>]) -> Option<IsrChange> {
    let isrs: Vec<BrokerList> = history.iter().filter_map(|step| step.value.map(|stored| stored.isr)).collect();
    let smallest = isrs.iter().copied().min_by_key(BrokerList::len).unwrap_or(new);
    let mut change = IsrChange { old, new, smallest: None, shrinks: None };
    if smallest.len() != old.len().min(new.len()) {
        match count_shrinks(&isrs) {
            0 | 1 => change.smallest = Some(smallest),
            times => change.shrinks = Some(times),
        }
    } else if old == new {
        return None;
    }
    Some(change)
}

/// Counts how often an ISR started to shrink. Consecutive shrinks count once.
fn count_shrinks(isrs: &[BrokerList]) -> usize {
    let sizes = isrs.iter().map(BrokerList::len);
    let (mut times, mut is_shrinking, mut last) = (0, false, 0);
    for size in sizes {
        times += usize::from(size < last && !is_shrinking);
        is_shrinking = size < last || (size == last && is_shrinking);
        last = size;
    }
    times
}

/// Describes the most serious change in an internal topic with `size` partitions, and how many partitions had it.
/// `None` if only ISRs changed, which users do not notice. Without a size, the partitions are not counted.
pub(super) fn internal(histories: &[&[Step<Option<LeaderAndIsr>>]], size: Option<usize>) -> Option<String> {
    let share = |count: usize| size.map_or("some".to_owned(), |size| format!("{count} of {size}"));
    type Change = fn(&LeaderAndIsr, &LeaderAndIsr) -> bool;
    const CHANGES: [(Change, &str); 3] = [
        (|old, new| old.leader.is_some() && new.leader.is_none(), "lost their leader"),
        (|old, new| old.leader.is_some() && old.leader != new.leader, "moved"),
        (|old, new| old.leader.is_none() && new.leader.is_some(), "have a leader again"),
    ];
    let created = histories.iter().filter(|history| matches!(first_and_last(history), (None, Some(_)))).count();
    if created > 0 {
        return Some(format!("{} partitions created", share(created)));
    }
    CHANGES.iter().find_map(|(change, label)| {
        let changed = |history: &&&[Step<Option<LeaderAndIsr>>]| matches!(first_and_last(history), (Some(old), Some(new)) if change(old, new));
        let count = histories.iter().filter(changed).count();
        (count > 0).then(|| format!("{} partitions {label}", share(count)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history(steps: &[(i32, i32, &[i32])]) -> Vec<Step<Option<LeaderAndIsr>>> {
        let stored = |(leader, epoch, isr): &(i32, i32, &[i32])| LeaderAndIsr {
            leader: (*leader > 0).then_some(*leader),
            epoch: *epoch,
            isr: BrokerList::new(isr.iter().copied()),
        };
        steps.iter().map(|step| Step { at: 0, value: Some(stored(step)) }).collect()
    }

    #[test]
    fn a_temporary_isr_shrink_shows_the_smallest_isr_or_a_count() {
        let once = history(&[(1, 0, &[1, 2, 3]), (1, 0, &[1, 3]), (1, 0, &[1]), (1, 0, &[1, 2, 3])]);
        assert_eq!(partition(&once).unwrap().to_string(), "ISR 1,2,3 -> 1 -> 1,2,3");
        let full_isr: &[i32] = &[1, 2, 3];
        let thrice = history(&[
            (1, 0, full_isr),
            (1, 0, &[2, 3]),
            (1, 0, full_isr),
            (1, 0, &[1, 3]),
            (1, 0, full_isr),
            (1, 0, &[1, 2]),
            (1, 0, full_isr),
        ]);
        assert_eq!(partition(&thrice).unwrap().to_string(), "ISR 1,2,3 -> 1,2,3, shrank 3 times");
    }

    #[test]
    fn an_internal_topic_shows_only_its_most_serious_change() {
        let moved = history(&[(1, 0, &[1, 2, 3]), (2, 1, &[2, 3])]);
        let shrunk = history(&[(2, 0, &[1, 2, 3]), (2, 0, &[2, 3])]);
        assert_eq!(internal(&[&moved, &shrunk, &shrunk], Some(50)).unwrap(), "1 of 50 partitions moved");
        assert_eq!(internal(&[&shrunk, &shrunk], Some(50)), None);
    }

    #[test]
    fn the_winner_of_a_controller_race_is_omitted() {
        let step = |id: i32, epoch| Step { at: 0, value: Some((trace::broker_name(id), epoch)) };
        let once = [step(1, 1), step(3, 2)];
        assert_eq!(controller(&once, false).unwrap(), "controller 1 -> 3, epoch 1 -> 2");
        assert_eq!(controller(&once, true).unwrap(), "controller 1 -> another, epoch 1 -> 2");
        assert_eq!(
            controller(&[step(1, 1), step(3, 2), step(2, 3)], true).unwrap(),
            "controller 1 -> another, more than once"
        );
    }
}
