//! Applies policies to queues, after `rabbit_policy` and the `capabilities` of each queue type.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{Policy, Queue, QueueType, arguments};
use crate::part::Remarks;
use crate::{Message, Origin, Sourced};

/// A policy with one of these keys, or with a key of mirroring, does not apply to a quorum queue at all.
const NOT_FOR_QUORUM: [&str; 6] = [
    "max-priority",
    "queue-mode",
    "queue-master-locator",
    "max-age",
    "stream-max-segment-size-bytes",
    "initial-cluster-size",
];
/// A policy with one of these keys does not apply to a classic queue at all.
const NOT_FOR_CLASSIC: [&str; 8] = [
    "delivery-limit",
    "dead-letter-strategy",
    "max-in-memory-length",
    "max-in-memory-bytes",
    "target-group-size",
    "max-age",
    "stream-max-segment-size-bytes",
    "initial-cluster-size",
];
/// The keys for which the lowest of all values counts.
pub(super) const LIMITS: [&str; 6] =
    ["max-length", "max-length-bytes", "message-ttl", "expires", "delivery-limit", "consumer-timeout"];
/// The other keys that stand for an argument.
const CHOICES: [&str; 4] = ["overflow", "dead-letter-exchange", "dead-letter-routing-key", "dead-letter-strategy"];

/// Finds the policies whose pattern matches a name.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Index {
    /// In the order of the files.
    pub all: Vec<Arc<Policy>>,
    /// The indexes by virtual host, and by the name if the pattern matches only one.
    by_pattern: BTreeMap<(String, Option<String>), Vec<usize>>,
    names: BTreeSet<String>,
}

impl Index {
    /// Of two policies with one name, the first counts.
    pub fn new(policies: &[Policy]) -> Index {
        let mut seen = BTreeSet::new();
        let all: Vec<_> = policies.iter().filter(|it| seen.insert(it.id())).cloned().map(Arc::new).collect();
        let mut by_pattern: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (index, policy) in all.iter().enumerate() {
            by_pattern.entry((policy.vhost.clone(), policy.pattern.name().map(str::to_owned))).or_default().push(index);
        }
        Index { names: all.iter().map(|policy| policy.name.clone()).collect(), all, by_pattern }
    }

    /// The matching policies, from the highest priority.
    pub fn matching(&self, vhost: &str, name: &str) -> Vec<Arc<Policy>> {
        let keys = [None, Some(name.to_owned())].map(|name| (vhost.to_owned(), name));
        let mut indexes: Vec<usize> =
            keys.iter().filter_map(|key| self.by_pattern.get(key)).flatten().copied().collect();
        indexes.retain(|index| self.all[*index].pattern.matches(name));
        indexes.sort_by_key(|index| (Reverse(self.all[*index].priority), *index));
        indexes.into_iter().map(|index| self.all[index].clone()).collect()
    }

    /// Replaces or deletes a policy.
    pub fn replace(&mut self, old: &Policy, new: Option<Arc<Policy>>) {
        let Some(index) = self.all.iter().position(|policy| policy.id() == old.id()) else { return };
        match new {
            Some(new) => self.all[index] = new,
            None => self.by_pattern.values_mut().for_each(|indexes| indexes.retain(|it| *it != index)),
        }
    }

    pub fn has_name(&self, name: &str) -> bool {
        self.names.contains(name)
    }
}

/// Whether a key of a policy stands for a simulated argument.
pub(super) fn is_argument(key: &str) -> bool {
    LIMITS.contains(&key) || CHOICES.contains(&key)
}

/// The policy, or the operator policy, that applies to a queue.
pub(super) fn winner(queue: &Queue, is_operator: bool) -> Option<Arc<Policy>> {
    let applies = |policy: &&Arc<Policy>| {
        policy.is_operator == is_operator && selects(policy, queue) && unsupported_key(policy, queue).is_none()
    };
    queue.policies.0.iter().find(applies).cloned()
}

/// Sets a queue's type and effective arguments from its declaration, its policy and its operator policy.
pub(super) fn apply(queue: &mut Queue, has_mirrors: bool) {
    (queue.kind, queue.arguments) = (queue.declaration.kind.clone(), queue.declaration.arguments.clone());
    queue.arguments.entries.retain(|name, _| !arguments::NOT_FOR_QUORUM.contains(&name.as_str()));
    queue.policy = None;
    for is_operator in [false, true] {
        if let Some(policy) = winner(queue, is_operator) {
            merge(&policy, queue, has_mirrors);
        }
    }
}

/// Reports the policies without effect.
pub(super) fn report(index: &Index, queues: &[Queue], has_mirrors: bool, remarks: &mut Remarks<'_>) {
    // Each of these has at most one entry for a policy.
    let (mut applied, mut overridden, mut unsupported) = (BTreeSet::new(), BTreeMap::new(), BTreeMap::new());
    let mut tied = BTreeMap::new();
    for queue in queues {
        let winners = [false, true].map(|is_operator| winner(queue, is_operator));
        for policy in queue.policies.0.iter().filter(|policy| selects(policy, queue)) {
            let id = policy.id();
            if let Some(key) = unsupported_key(policy, queue) {
                unsupported.entry(id).or_insert_with(|| unsupported_message(policy, key, queue));
            } else if let Some(winner) = winners[usize::from(policy.is_operator)].as_ref().filter(|it| it.id() != id) {
                if winner.priority == policy.priority {
                    tied.entry(id).or_insert_with(|| tie_message(policy, winner, queue));
                } else if let Some(key) = lost_key(policy, queue, has_mirrors) {
                    overridden.entry(id).or_insert_with(|| overridden_message(policy, winner, key, queue));
                }
            } else {
                applied.insert(id);
            }
        }
    }
    for policy in &index.all {
        let mirroring = policy.definition.get("ha-mode").and_then(|mode| mode.origin.location());
        match mirroring {
            Some(location) if !has_mirrors => remarks.ineffective.push(
                Message::new(location.clone(), "ha-mode has no effect, because RabbitMQ 4.0 removed mirrored queues")
                    .about("ha-mode-has-no-effect-because")
                    .help("remove the ha- keys, and declare the queues with \"x-queue-type\": \"quorum\""),
            ),
            _ if !applied.contains(&policy.id()) => remarks.ineffective.extend(unsupported.remove(&policy.id())),
            Some(location) if !mirrors_everywhere(policy) => remarks.warnings.push(Message::new(
                location.clone(),
                "mirrors are simulated on all nodes and with automatic synchronisation, which is safer than this policy",
            ).ignoring("ha-mode")),
            _ => {}
        }
    }
    remarks.ineffective.extend(overridden.into_values());
    remarks.warnings.extend(tied.into_values());
}

fn selects(policy: &Policy, queue: &Queue) -> bool {
    let is_quorum = queue.kind.value == QueueType::Quorum;
    match policy.apply_to.as_str() {
        "all" | "queues" => true,
        "quorum_queues" => is_quorum,
        "classic_queues" => !is_quorum,
        _ => false,
    }
}

fn unsupported_key<'a>(policy: &'a Policy, queue: &Queue) -> Option<&'a str> {
    policy.definition.entries.keys().map(String::as_str).find(|key| match queue.kind.value {
        QueueType::Quorum => key.starts_with("ha-") || NOT_FOR_QUORUM.contains(key),
        QueueType::Classic | QueueType::Mirrored => NOT_FOR_CLASSIC.contains(key),
    })
}

/// A simulated key of the policy for which the queue has no value. A queue for dead letters is exempt on purpose.
fn lost_key<'a>(policy: &'a Policy, queue: &Queue, has_mirrors: bool) -> Option<&'a str> {
    policy.definition.entries.keys().map(String::as_str).find(|key| match *key {
        "ha-mode" => has_mirrors && queue.kind.value == QueueType::Classic,
        _ if queue.holds_dead_letters => false,
        _ => is_argument(key) && queue.arguments.get(&format!("x-{key}")).is_none(),
    })
}

fn mirrors_everywhere(policy: &Policy) -> bool {
    policy.definition.value("ha-mode") == Some("all") && policy.definition.value("ha-sync-mode") == Some("automatic")
}

fn merge(policy: &Policy, queue: &mut Queue, has_mirrors: bool) {
    if !policy.is_operator {
        let origin = Origin::Line(policy.location.clone());
        queue.policy = Some(Sourced { value: policy.name.clone(), origin, site: None });
    }
    for (key, entry) in &policy.definition.entries {
        let argument = format!("x-{key}");
        let replaces = if LIMITS.contains(&key.as_str()) {
            // A negative delivery limit means none.
            let rank = |number: i64| u64::try_from(number).unwrap_or(u64::MAX);
            queue.number(&argument).is_none_or(|own| entry.value.parse().is_ok_and(|new| rank(new) < rank(own)))
        } else if CHOICES.contains(&key.as_str()) {
            queue.arguments.get(&argument).is_none() || key == "overflow" && queue.kind.value == QueueType::Quorum
        } else {
            false
        };
        if replaces {
            queue.arguments.insert(argument, entry.clone());
        }
    }
    if let Some(mode) = policy.definition.get("ha-mode").filter(|_| has_mirrors) {
        let has_one_copy = mode.value == "exactly" && policy.definition.value("ha-params") == Some("1");
        queue.kind.value = if has_one_copy { QueueType::Classic } else { QueueType::Mirrored };
        queue.kind.origin = mode.origin.clone();
    }
}

fn unsupported_message(policy: &Policy, key: &str, queue: &Queue) -> Message {
    let (name, kind, label) = (&policy.name, queue.kind.value.name(), &queue.label);
    let text = format!("the policy {name} has no effect on {label}, because a {kind} queue does not support {key}");
    Message::new(policy.location.clone(), text)
        .about_words(&["the policy", name, "has no effect on"])
        .help(format!("remove {key}: one such key disables the whole policy"))
}

fn overridden_message(policy: &Policy, winner: &Policy, key: &str, queue: &Queue) -> Message {
    let (name, winner, label) = (&policy.name, &winner.name, &queue.label);
    let text = format!("the policy {name} has no effect on {label}, because the policy {winner} has a higher priority");
    Message::new(policy.location.clone(), text)
        .about_words(&["the policy", name, "has no effect on"])
        .help(format!("policies are not merged, so {label} has no {key}; put all its keys into one policy"))
}

fn tie_message(policy: &Policy, winner: &Policy, queue: &Queue) -> Message {
    let (name, winner, label) = (&policy.name, &winner.name, &queue.label);
    let text = format!("the policies {winner} and {name} match {label} with the same priority; {winner} is simulated");
    Message::new(policy.location.clone(), text).help("give them different priorities: RabbitMQ applies either one")
}
