//! Why a partition may stay without an owner in a group whose members all live: the only ground on which its lag is excused.
//!
//! A cooperative rebalance moves a partition in two steps (KIP-429): first its owner gives it up, then that one joins again, so that the
//! next generation can give it to the new owner. A static member that is restarted between the two comes back into the generation
//! that withheld the partition, owns nothing to give up, and its return begins no rebalance (KIP-345). No one reads the partition
//! until something else does. KIP-814 mends the like for a leader that comes back, not this.
//!
//! The leader of a group also has it rebalance when a topic gets partitions. A static leader that is restarted first takes the topics that
//! it finds for those that the assignment was made of (`ConsumerCoordinator.onLeaderElected` with `skipAssignment`).

use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, GroupState, Name, Partition};

/// The last generation of each group.
#[derive(Default)]
pub(super) struct Withheld(Map<Name, Generation>);

#[derive(Default)]
struct Generation {
    owned: Set<Partition>,
    /// When its members had all joined.
    begun: Option<EventId>,
    /// The group's leader, under each id that it had.
    leaders: Set<Name>,
    /// Static members that came back under another id, and when they did last.
    replaced: Map<Name, EventId>,
    /// Who had each partition last, in this generation or before.
    last_owner: Map<Partition, Name>,
}

impl Withheld {
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::GroupStateChanged { group, state: GroupState::CompletingRebalance, .. } => {
                let known = self.0.entry(*group).or_default();
                let last_owner = std::mem::take(&mut known.last_owner);
                *known = Generation { last_owner, begun: Some(event.id), ..Generation::default() };
            }
            EventKind::GroupJoined { group, member, leads: true, .. } => {
                self.0.entry(*group).or_default().leaders.insert(*member);
            }
            EventKind::MemberAssigned { group, member, partitions, .. } => {
                let known = self.0.entry(*group).or_default();
                known.owned.extend(partitions.iter().copied());
                known.last_owner.extend(partitions.iter().map(|partition| (*partition, *member)));
            }
            EventKind::MemberLeft { group, member, reason, .. } if reason.as_str() == "replaced" => {
                self.0.entry(*group).or_default().replaced.insert(*member, event.id);
            }
            _ => {}
        }
    }

    /// The proof that no one in `group` can read `partition`, which was `created` again at this event; none if someone should.
    pub fn excuse(&self, group: Name, partition: Partition, created: Option<EventId>) -> Option<String> {
        let Generation { owned, begun, leaders, replaced, last_owner } = self.0.get(&group)?;
        if owned.contains(&partition) {
            return None;
        }
        if last_owner.get(&partition).is_some_and(|owner| replaced.contains_key(owner)) {
            let why = "its former one, a static member, was restarted before it could give it up";
            return Some(format!("{partition} has no owner in group {group}: {why}"));
        }
        let is_new = created.is_some() && created > *begun;
        let missed = is_new && leaders.iter().any(|leader| replaced.get(leader) > created.as_ref());
        let why =
            "its topic was created again, and the group's leader, a static member, was restarted before it noticed";
        missed.then(|| format!("{partition} has no owner in group {group}: {why}"))
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    /// Static member `a-1` is to give `email/0` up for `b`, and nobody has it meanwhile. A second record waits there.
    fn withheld() -> Story {
        let mut story = Story::grouped("liveness");
        story.sent(0).commit(1).acked(0, 0).served_offset("a", -1).initial("a", 0).polled(0, 0);
        story.joins("a-1", "i").joins("b", "").generation(2, &[("a-1", &[0]), ("b", &[])]);
        story.generation(3, &[("a-1", &[]), ("b", &[])]).sent(1).commit(1).acked(1, 1);
        story
    }

    /// What every oracle finds at the end, where a reader gets `records`.
    fn found(story: &mut Story, records: &[(i64, u64)]) -> Vec<String> {
        let findings = story.settle().wait(31).verify().read(records).findings();
        findings.into_iter().map(|finding| finding.signature).collect()
    }

    #[test]
    fn a_partition_without_an_owner_is_excused_only_if_its_static_owner_was_restarted() {
        assert_eq!(found(&mut withheld(), &[(0, 0), (1, 1)]), ["liveness/lag", "unseen/acked"]);
        assert!(found(withheld().leaves("a-1", "replaced").joins("a-2", "i"), &[(0, 0), (1, 1)]).is_empty());
    }

    #[test]
    fn a_new_topic_has_no_owner_if_the_static_leader_of_the_group_was_restarted_before_it_noticed() {
        let missed = |restarts: bool, first: bool| {
            let mut story = Story::grouped("liveness");
            story.joins("a-1", "i").generation(2, &[("a-1", &[])]);
            story.leads_group("a-1", 2);
            if restarts && first {
                story.leaves("a-1", "replaced").joins("a-2", "i");
            }
            story.delete_topic().recreate().commit(1);
            if restarts && !first {
                story.leaves("a-1", "replaced").joins("a-2", "i");
            }
            story.settle().wait(31).verify();
            story
        };
        missed(true, false).quiet();
        missed(true, true).fires(&["lag"]);
        missed(false, false).fires(&["lag"]);
    }

    #[test]
    fn a_partition_that_one_group_cannot_read_may_lose_nothing_all_the_same() {
        let found = found(withheld().leaves("a-1", "replaced").joins("a-2", "i"), &[(0, 0)]);
        assert!(found.iter().any(|signature| signature.starts_with("lost-write/")), "{found:?}");
    }
}
