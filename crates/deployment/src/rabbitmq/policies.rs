//! Applies policies to queues, after `rabbit_policy` and the `capabilities` of each queue type.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::{Policy, Queue, QueueType};
use crate::reader::Reader;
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
const LIMITS: [&str; 6] =
    ["max-length", "max-length-bytes", "message-ttl", "expires", "delivery-limit", "consumer-timeout"];
/// The other keys that stand for an argument.
const CHOICES: [&str; 4] = ["overflow", "dead-letter-exchange", "dead-letter-routing-key", "dead-letter-strategy"];

/// Gives each queue the arguments of its policy and of its operator policy, and reports the policies without effect.
pub(super) fn apply(policies: &[Policy], queues: &mut [Queue], has_mirrors: bool, reader: &mut Reader<'_>) {
    let mut by_vhost: BTreeMap<(&str, bool), Vec<(usize, &Policy)>> = BTreeMap::new();
    let mut sorted: Vec<(usize, &Policy)> = policies.iter().enumerate().collect();
    sorted.sort_by_key(|(_, policy)| Reverse(policy.priority));
    for (index, policy) in sorted {
        by_vhost.entry((&policy.vhost, policy.is_operator)).or_default().push((index, policy));
    }
    // Each of these has at most one entry for a policy, by its index.
    let (mut applied, mut overridden, mut unsupported) = (BTreeSet::new(), BTreeMap::new(), BTreeMap::new());
    let mut tied = BTreeMap::new();
    for queue in queues {
        for is_operator in [false, true] {
            let mut winner: Option<&Policy> = None;
            let vhost = queue.vhost.clone();
            for &(index, policy) in by_vhost.get(&(vhost.as_str(), is_operator)).into_iter().flatten() {
                if !selects(policy, queue) {
                    continue;
                }
                if let Some(key) = unsupported_key(policy, queue) {
                    unsupported.entry(index).or_insert_with(|| unsupported_message(policy, key, queue));
                } else if let Some(winner) = winner {
                    if winner.priority == policy.priority {
                        tied.entry(index).or_insert_with(|| tie_message(policy, winner, queue));
                    } else if let Some(key) = lost_key(policy, queue, has_mirrors) {
                        overridden.entry(index).or_insert_with(|| overridden_message(policy, winner, key, queue));
                    }
                } else {
                    winner = Some(policy);
                    applied.insert(index);
                    merge(policy, queue, has_mirrors);
                }
            }
        }
    }
    for (index, policy) in policies.iter().enumerate() {
        let mirroring = policy.definition.get("ha-mode").and_then(|mode| mode.origin.location());
        match mirroring {
            Some(location) if !has_mirrors => reader.ineffective.push(
                Message::new(location.clone(), "ha-mode has no effect, because RabbitMQ 4.0 removed mirrored queues")
                    .help("remove the ha- keys, and declare the queues with \"x-queue-type\": \"quorum\""),
            ),
            _ if !applied.contains(&index) => reader.ineffective.extend(unsupported.remove(&index)),
            Some(location) if !mirrors_everywhere(policy) => reader.warnings.push(Message::new(
                location.clone(),
                "mirrors are simulated on all nodes and with automatic synchronisation, which is safer than this policy",
            )),
            _ => {}
        }
    }
    reader.ineffective.extend(overridden.into_values());
    reader.warnings.extend(tied.into_values());
}

fn selects(policy: &Policy, queue: &Queue) -> bool {
    let is_quorum = queue.kind.value == QueueType::Quorum;
    let has_type = match policy.apply_to.as_str() {
        "all" | "queues" => true,
        "quorum_queues" => is_quorum,
        "classic_queues" => !is_quorum,
        _ => false,
    };
    has_type && policy.pattern.matches(&queue.name)
}

fn unsupported_key<'a>(policy: &'a Policy, queue: &Queue) -> Option<&'a str> {
    policy.definition.entries.keys().map(String::as_str).find(|key| match queue.kind.value {
        QueueType::Quorum => key.starts_with("ha-") || NOT_FOR_QUORUM.contains(key),
        QueueType::Classic | QueueType::Mirrored => NOT_FOR_CLASSIC.contains(key),
    })
}

/// A simulated key of the policy for which the queue has no value.
fn lost_key<'a>(policy: &'a Policy, queue: &Queue, has_mirrors: bool) -> Option<&'a str> {
    policy.definition.entries.keys().map(String::as_str).find(|key| match *key {
        "ha-mode" => has_mirrors && queue.kind.value == QueueType::Classic,
        _ => (LIMITS.contains(key) || CHOICES.contains(key)) && queue.arguments.get(&format!("x-{key}")).is_none(),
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
    Message::new(policy.location.clone(), text).help(format!("remove {key}: one such key disables the whole policy"))
}

fn overridden_message(policy: &Policy, winner: &Policy, key: &str, queue: &Queue) -> Message {
    let (name, winner, label) = (&policy.name, &winner.name, &queue.label);
    let text = format!("the policy {name} has no effect on {label}, because the policy {winner} has a higher priority");
    Message::new(policy.location.clone(), text)
        .help(format!("policies are not merged, so {label} has no {key}; put all its keys into one policy"))
}

fn tie_message(policy: &Policy, winner: &Policy, queue: &Queue) -> Message {
    let (name, winner, label) = (&policy.name, &winner.name, &queue.label);
    let text = format!("the policies {winner} and {name} match {label} with the same priority; {winner} is simulated");
    Message::new(policy.location.clone(), text).help("give them different priorities: RabbitMQ applies either one")
}
