//! Describes the changes of a consumer group.

use sorted::Set;
use trace::Name;

use crate::digest::changes::Granularity;
use crate::digest::summary::{self, Counted};
use crate::digest::timeline::Step;
use crate::fold::kafka::ConsumerGroup;

/// The parts of a group that the digest compares.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct GroupSummary {
    pub coordinator: Name,
    generations: u64,
    /// The nodes that run the members.
    members: Set<Name>,
}

impl ConsumerGroup {
    pub(super) fn summary(&self) -> GroupSummary {
        let members = self.members.values().map(|member| member.client).collect();
        GroupSummary { coordinator: self.coordinator, generations: self.generations, members }
    }
}

/// Describes how a group changed. `summaries` are in time order, and the first is the state before the change.
pub(super) fn render_change(summaries: &[&Option<GroupSummary>]) -> Option<String> {
    let names =
        |members: &mut dyn Iterator<Item = &Name>| members.map(|name| name.as_str()).collect::<Vec<_>>().join(", ");
    let after = summaries.last()?.as_ref()?;
    let Some(before) = summaries.first()? else {
        let members = names(&mut after.members.iter());
        return Some(if members.is_empty() { "created".to_owned() } else { format!("created by {members}") });
    };
    let mut parts = Vec::new();
    let coordinators = summaries.iter().filter_map(|summary| Some(summary.as_ref()?.coordinator)).collect::<Vec<_>>();
    match coordinators.windows(2).filter(|pair| pair[0] != pair[1]).count() {
        0 => {}
        1 => parts.push(format!("coordinator {} -> {}", before.coordinator, after.coordinator)),
        times => parts.push(format!("coordinator changed {times} times, now {}", after.coordinator)),
    }
    if after.members != before.members {
        for (from, other, verb) in [(before, after, "left"), (after, before, "joined")] {
            let members = names(&mut from.members.iter().filter(|member| !other.members.contains(member)));
            parts.extend((!members.is_empty()).then(|| format!("{members} {verb}")));
        }
    } else if after.generations != before.generations {
        parts.push("rebalanced".to_owned());
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// Describes the changes of many groups. The digest has no counts, since the schedule decides which members time out.
pub(super) fn count_changes(histories: &[&[Step<Option<GroupSummary>>]], granularity: Granularity) -> Option<String> {
    type History<'a> = &'a [Step<Option<GroupSummary>>];
    fn has_changed<T: PartialEq>(history: History<'_>, part: fn(&GroupSummary) -> T) -> bool {
        let parts: Vec<T> = history.iter().filter_map(|step| step.value.as_ref()).map(part).collect();
        parts.windows(2).any(|pair| pair[0] != pair[1])
    }
    let kinds: [Counted<History<'_>>; 3] = [
        (|it| it.len() > 1 && it[0].value.is_none(), "group is created", "groups are created"),
        (|it| has_changed(it, |it| it.coordinator), "group gets another coordinator", "groups get another coordinator"),
        (|it| has_changed(it, |it| (it.generations, it.members.clone())), "group rebalances", "groups rebalance"),
    ];
    if granularity == Granularity::Timed {
        return summary::count(histories, &kinds);
    }
    let seen = kinds.iter().filter(|(applies, ..)| histories.iter().any(applies));
    let parts: Vec<String> = seen.map(|(.., plural)| format!("some {plural}")).collect();
    if parts.is_empty() { None } else { Some(parts.join("; ")) }
}
