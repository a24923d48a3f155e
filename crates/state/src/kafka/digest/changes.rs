//! Changes in words: of the controller, of partitions, of the brokers' own topics.

use trace::{BrokerList, Name, broker_id};

use crate::digest::track::Step;

/// What is stored of a partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Stored {
    pub leader: Option<i32>,
    pub epoch: i32,
    pub isr: BrokerList,
}

/// The controller, and its epoch.
pub(super) type Controller = Option<(Name, i32)>;

/// The value before, and the last one.
fn ends<T>(way: &[Step<T>]) -> (&T, &T) {
    (&way[0].now, &way[way.len() - 1].now)
}

/// How the controller changed. Where several brokers `raced` for the office, who won and how often is chance and is left out.
pub(super) fn controller(way: &[Step<Controller>], raced: bool) -> Option<String> {
    let (before, after) = ends(way);
    let id = |controller: &Controller| match controller {
        Some((name, _)) => broker_id(*name).map_or(name.to_string(), |id| id.to_string()),
        None => "none".into(),
    };
    if before == after {
        return None;
    }
    let Some((_, epoch)) = after else { return Some(format!("controller {} resigned", id(before))) };
    let epochs = before.map_or(format!("epoch {epoch}"), |(_, old)| format!("epoch {old} -> {epoch}"));
    let elections = way[1..].iter().filter(|step| step.now.is_some()).count();
    Some(match (raced, elections) {
        (true, 2..) => format!("controller {} -> another, more than once", id(before)),
        (true, _) => format!("controller {} -> another, {epochs}", id(before)),
        (false, _) => format!("controller {} -> {}, {epochs}", id(before), id(after)),
    })
}

/// How the leader and the ISR of a partition changed.
pub(super) fn partition(way: &[Step<Option<Stored>>]) -> Option<String> {
    let (old, new) = match ends(way) {
        (None, None) => return None,
        (None, Some(_)) => return Some("created".into()),
        (Some(_), None) => return Some("deleted".into()),
        (Some(_), Some(_)) if way.iter().any(|step| step.now.is_none()) => {
            return Some("deleted and created again".into());
        }
        (Some(old), Some(new)) => (old, new),
    };
    let mut words = Vec::new();
    let name = |leader: Option<i32>| leader.map_or("none".to_owned(), |id| id.to_string());
    if new.leader != old.leader {
        words.push(format!(
            "leader {} -> {}, epoch {} -> {}",
            name(old.leader),
            name(new.leader),
            old.epoch,
            new.epoch
        ));
    } else if new.epoch != old.epoch {
        words.push(format!("epoch {} -> {}", old.epoch, new.epoch));
    }
    words.extend(isr(old.isr, new.isr, way));
    (!words.is_empty()).then(|| words.join("; "))
}

/// How an ISR changed, also where it is the same in the end.
fn isr(old: BrokerList, new: BrokerList, way: &[Step<Option<Stored>>]) -> Option<String> {
    let isrs: Vec<BrokerList> = way.iter().filter_map(|step| step.now.map(|stored| stored.isr)).collect();
    let smallest = isrs.iter().copied().min_by_key(BrokerList::len).unwrap_or(new);
    if smallest.len() == old.len().min(new.len()) {
        return (old != new).then(|| format!("ISR {old} -> {new}"));
    }
    Some(match shrank(&isrs) {
        0 | 1 => format!("ISR {old} -> {smallest} -> {new}"),
        times => format!("ISR {old} -> {new}, shrank {times} times"),
    })
}

/// How often an ISR began to shrink.
fn shrank(isrs: &[BrokerList]) -> usize {
    let sizes = isrs.iter().map(BrokerList::len);
    let (mut times, mut shrinks, mut last) = (0, false, 0);
    for size in sizes {
        times += usize::from(size < last && !shrinks);
        shrinks = size < last || (size == last && shrinks);
        last = size;
    }
    times
}

/// What became of the partitions of one of the brokers' own topics, which has `size` of them: the gravest change, and how many had it.
/// Where only ISRs changed, nothing that a user would notice.
pub(super) fn internal(ways: &[&[Step<Option<Stored>>]], size: usize) -> Option<String> {
    type Change = fn(&Stored, &Stored) -> bool;
    const CHANGES: [(Change, &str); 3] = [
        (|old, new| old.leader.is_some() && new.leader.is_none(), "lost their leader"),
        (|old, new| old.leader.is_some() && old.leader != new.leader, "moved"),
        (|old, new| old.leader.is_none() && new.leader.is_some(), "have a leader again"),
    ];
    let created = ways.iter().filter(|way| matches!(ends(way), (None, Some(_)))).count();
    if created > 0 {
        return Some(format!("{created} of {size} partitions created"));
    }
    CHANGES.iter().find_map(|(change, what)| {
        let changed = |way: &&&[Step<Option<Stored>>]| matches!(ends(way), (Some(old), Some(new)) if change(old, new));
        let count = ways.iter().filter(changed).count();
        (count > 0).then(|| format!("{count} of {size} partitions {what}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn way(steps: &[(i32, i32, &[i32])]) -> Vec<Step<Option<Stored>>> {
        let stored = |(leader, epoch, isr): &(i32, i32, &[i32])| Stored {
            leader: (*leader > 0).then_some(*leader),
            epoch: *epoch,
            isr: BrokerList::new(isr.iter().copied()),
        };
        steps.iter().map(|step| Step { at: 0, now: Some(stored(step)) }).collect()
    }

    #[test]
    fn an_isr_that_shrank_for_a_while_is_told_with_its_smallest_or_with_a_count() {
        let once = way(&[(1, 0, &[1, 2, 3]), (1, 0, &[1, 3]), (1, 0, &[1]), (1, 0, &[1, 2, 3])]);
        assert_eq!(partition(&once).unwrap(), "ISR 1,2,3 -> 1 -> 1,2,3");
        let whole: &[i32] = &[1, 2, 3];
        let thrice = way(&[
            (1, 0, whole),
            (1, 0, &[2, 3]),
            (1, 0, whole),
            (1, 0, &[1, 3]),
            (1, 0, whole),
            (1, 0, &[1, 2]),
            (1, 0, whole),
        ]);
        assert_eq!(partition(&thrice).unwrap(), "ISR 1,2,3 -> 1,2,3, shrank 3 times");
    }

    #[test]
    fn of_an_internal_topic_the_gravest_change_is_counted() {
        let moved = way(&[(1, 0, &[1, 2, 3]), (2, 1, &[2, 3])]);
        let shrunk = way(&[(2, 0, &[1, 2, 3]), (2, 0, &[2, 3])]);
        assert_eq!(internal(&[&moved, &shrunk, &shrunk], 50).unwrap(), "1 of 50 partitions moved");
        assert_eq!(internal(&[&shrunk, &shrunk], 50), None);
    }

    #[test]
    fn who_wins_a_race_for_the_controllers_office_is_left_out() {
        let step = |id: i32, epoch| Step { at: 0, now: Some((trace::broker_name(id), epoch)) };
        let once = [step(1, 1), step(3, 2)];
        assert_eq!(controller(&once, false).unwrap(), "controller 1 -> 3, epoch 1 -> 2");
        assert_eq!(controller(&once, true).unwrap(), "controller 1 -> another, epoch 1 -> 2");
        assert_eq!(
            controller(&[step(1, 1), step(3, 2), step(2, 3)], true).unwrap(),
            "controller 1 -> another, more than once"
        );
    }
}
