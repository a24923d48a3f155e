//! Recognises the states in which real Kafka breaks a guarantee. A violation that such a state explains gets the cause's
//! name at the end of its signature, and `allow` takes that name.
//!
//! The table of allowances in crate `scenario` decides which signatures a cause can have, and in which releases. This
//! module decides whether a violation is within the cause's scope and duration.

mod assignments;
mod logs;
mod routing;
#[cfg(test)]
mod tests;

use judge::{ClientSpec, Context, KnownCause, KnownCauses, ViolationDraft};
use plan::{Effect, System};
use trace::{Event, EventId, EventKind, GroupState, Name, broker_id};

use self::assignments::Assignments;
pub(super) use self::logs::LogCauses;
use self::routing::Routing;
use super::{PartitionFold, World};

/// The evidence of the causes that do not belong to one partition.
#[derive(Default)]
pub(crate) struct Causes {
    /// The allowances whose anomaly the cluster's release does not have.
    pub absent: Vec<&'static str>,
    routing: Routing,
    assignments: Assignments,
}

impl World {
    /// Collects the evidence in an event that the oracles get, before it is applied.
    pub(super) fn observe_causes(&mut self, event: &Event) {
        if let EventKind::NodeStopped { .. } = event.kind {
            self.causes.routing.forget(event.node);
            self.partitions.iter_mut().for_each(|fold| fold.note_resignation(broker_id(event.node), event.id));
        }
        self.causes.routing.note_creator(event);
        self.causes.assignments.observe(event);
    }

    /// The cause of a violation of `oracle`, if it is a known one. Of several, one that the scenario allows is chosen.
    pub fn known_cause(&self, context: &Context, oracle: &str, draft: &ViolationDraft) -> Option<KnownCause> {
        let signature = format!("{oracle}/{}", draft.kind);
        let rules = System::Kafka.allowance_rules().iter().filter(|rule| !self.causes.absent.contains(&rule.slug));
        let causes = rules.filter_map(|rule| {
            let explain = |effect| Violation { world: self, context, draft, effect }.explain_by(rule.slug);
            Some(KnownCause { name: rule.slug, explanation: rule.effects_with(&signature).find_map(explain)? })
        });
        causes.min_by_key(|cause| !context.allow.contains(cause.name))
    }
}

impl KnownCauses for World {
    fn find(&self, context: &Context, oracle: &str, draft: &ViolationDraft) -> Option<KnownCause> {
        let cause = self.known_cause(context, oracle, draft);
        #[cfg(test)]
        crate::testing::assert_is_listed(oracle, draft, cause.as_ref());
        cause
    }
}

/// A violation, taken as one effect of a cause.
struct Violation<'a> {
    world: &'a World,
    context: &'a Context,
    draft: &'a ViolationDraft,
    effect: Effect,
}

impl Violation<'_> {
    /// The explanation, if the violation is within the scope of this cause.
    fn explain_by(&self, cause: &str) -> Option<String> {
        match cause {
            "stray-log" => self.by_stray_log(),
            "new-disk-in-isr" => self.by_new_disk(),
            "fetch-of-deleted-topic" => self.by_fetch_of_deleted_topic(),
            "reused-leader-epoch" => self.by_reused_epoch(),
            "diverged-log" => self.by_unclean_election(),
            "old-address" => self.by_old_address(),
            "late-update-metadata" => self.by_late_metadata(),
            "superseded-registration" => self.by_superseded_registration(),
            "clock-went-back" => self.by_clock(),
            _ => None,
        }
    }

    fn by_superseded_registration(&self) -> Option<String> {
        let world = self.world;
        let is_superseded = |id: &i32| world.broker(*id).is_some_and(|node| node.alive && node.is_superseded);
        let brokers: Vec<i32> = world.brokers.keys().copied().filter(is_superseded).collect();
        let of_partitions = self.needed_partitions().find_map(|fold| self.needed_replica(fold, &brokers));
        let id = of_partitions.or(self.broker().filter(is_superseded))?;
        Some(format!("a late request of an earlier process has replaced the registration of broker {id}"))
    }

    fn partition(&self) -> Option<&PartitionFold> {
        self.world.partition(self.draft.partition?)
    }

    /// The broker that the violation is about.
    fn broker(&self) -> Option<i32> {
        broker_id(self.draft.participant?)
    }

    /// The violation's event and evidence.
    fn events(&self) -> impl Iterator<Item = EventId> {
        self.draft.evidence.iter().copied().chain([self.draft.event])
    }

    fn is_about_clients(&self) -> bool {
        matches!(self.effect, Effect::Writes | Effect::Reads)
    }

    /// The consumer group or share group that the violation is about, or that of its client.
    fn group(&self) -> Option<Name> {
        let subject = self.draft.participant?;
        self.context.memberships().find(|(client, group)| [*client, *group].contains(&subject)).map(|(_, group)| group)
    }

    /// The client that the violation is about, or all members of its group.
    fn clients(&self) -> impl Iterator<Item = Name> {
        let group = self.group();
        let members = self.context.memberships().filter(move |(_, of)| Some(*of) == group);
        members.map(|(client, _)| client).chain(self.draft.participant)
    }

    /// The violation's partition. A client also needs those of its coordinators and of its output, and a transaction
    /// needs all that it has written to. A rebalance waits for each member, whose commit may wait for any partition of its topics.
    fn needed_partitions(&self) -> impl Iterator<Item = &PartitionFold> {
        let clients = self.clients().filter(|_| self.is_about_clients());
        let specs: Vec<&ClientSpec> = clients.filter_map(|client| self.context.clients.get(&client)).collect();
        let group = self.group().filter(|_| self.is_about_clients());
        let offsets = group.and_then(|group| self.world.offsets_partition(group));
        let is_sharing = group.is_some_and(|group| self.context.share_groups.contains_key(&group));
        let state = group.and_then(|group| self.world.groups.get(&group)?.latest_state);
        let is_rebalancing = state == Some(GroupState::PreparingRebalance);
        // Events do not say which transactions a client waits for.
        let needs_transactions = specs.iter().any(|spec| spec.transactional || spec.read_committed);
        let is_of_coordinator = self.draft.kind.starts_with("recovery/transaction-not-completed");
        let topic = self.draft.partition.map(|partition| partition.topic);
        self.world.current().map(|(_, fold)| fold).filter(move |fold| {
            let own = fold.partition.topic;
            [self.draft.partition, offsets].contains(&Some(fold.partition))
                || is_of_coordinator
                || specs.iter().any(|spec| spec.output == Some(own) || (is_rebalancing && spec.topics.contains(&own)))
                || (needs_transactions && (Some(own) == topic || own.as_str() == "__transaction_state"))
                || (is_sharing && own.as_str() == "__share_group_state")
        })
    }

    /// One of the `unusable` replicas, if the violation follows from their taking no part in the partition.
    fn needed_replica(&self, fold: &PartitionFold, unusable: &[i32]) -> Option<i32> {
        let first = unusable.iter().copied().find(|broker| fold.assigned.contains(*broker))?;
        let Some(decided) = fold.decided.filter(|decided| decided.leader > 0) else { return Some(first) };
        if unusable.contains(&decided.leader) {
            return Some(decided.leader);
        }
        let is_healed = |id: &i32| self.context.core.as_ref().is_none_or(|it| it.contains(&trace::broker_name(*id)));
        let is_usable = |id: &i32| !unusable.contains(id) && self.world.broker(*id).is_some_and(|node| node.alive);
        let usable = || fold.assigned.iter().filter(is_usable).filter(is_healed);
        let min_insync = self.context.topics.get(&fold.partition.topic).map_or(1, |spec| spec.min_insync);
        let is_needed = match (self.effect, self.broker().filter(|broker| *broker != decided.leader)) {
            (Effect::Replication, Some(follower)) => unusable.contains(&follower),
            (Effect::Replication, None) => usable().all(|id| decided.isr.contains(id)),
            (Effect::Writes | Effect::Reads, _) => (usable().count() as i32) < min_insync,
            _ => !usable().any(|id| decided.isr.contains(id)),
        };
        is_needed.then_some(first)
    }
}
