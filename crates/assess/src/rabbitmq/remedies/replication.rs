//! Proposes more copies of a queue.

use deployment::rabbitmq::{Cluster, Queue, QueueType};

use super::{Proposal, Target, argument_location, set};
use crate::Change;
use crate::rabbitmq::counted;
use crate::subject::Remedy;

const GROUP_SIZE: &str = "x-quorum-initial-group-size";
const DEFAULT_GROUP_SIZE: &str = "quorum_queue.initial_cluster_size";

/// Makes a classic queue a durable quorum queue.
pub(super) fn quorum_queue(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let first = target.first();
    let (is_transient, is_auto_delete) = (!first.durable.value, first.auto_delete.value);
    let (rule, predicate, metric) = match first.kind.value {
        QueueType::Quorum => return None,
        _ if is_auto_delete => ("transient-queue", "is deleted with its last consumer", UNROUTABLE),
        _ if is_transient => ("transient-queue", "is transient", UNROUTABLE),
        QueueType::Classic => ("classic-queue", "is a classic queue with one copy", PEER_DOWN),
        QueueType::Mirrored => ("mirrored-queue", "is a mirrored classic queue", PEER_DOWN),
    };
    let edits = |queue: &Queue| queue.kind.site.as_ref().map(|site| site.edit("x-queue-type", "\"quorum\""));
    let mut changes = vec![target.change("x-queue-type=quorum", edits)];
    if first.origin.location().is_none() {
        // An assumed queue has the default type.
        let summary = "default_queue_type = quorum in rabbitmq.conf, or for the virtual host".into();
        let edit = target.cluster.settings.edit("default_queue_type", "quorum");
        changes =
            vec![Change { summary, edits: Vec::from_iter(edit.filter(|_| first.kind.origin.location().is_none())) }];
    }
    if is_transient {
        changes.push(target.change("durable=true", |it| it.durable.site.as_ref().map(|it| it.edit("", "true"))));
    }
    if is_auto_delete {
        changes
            .push(target.change("auto_delete=false", |it| it.auto_delete.site.as_ref().map(|it| it.edit("", "false"))));
    }
    let mut caveat = "A queue's type cannot be changed: drain it, delete it and declare it again.".to_owned();
    if is_transient || is_auto_delete {
        caveat.insert_str(0, "Such a queue is often a choice; if its messages may be lost, accept this finding. ");
    }
    if first.policy.is_some() {
        caveat += " A policy with a key for classic queues only, such as ha-mode, does not apply to a quorum queue.";
    }
    let proposal = Proposal { rule, predicate: predicate.into(), location: None, changes, caveat, metric };
    Some(target.remedy(proposal, |cluster, index| {
        let queue = &mut cluster.queues[index];
        (queue.kind.value, queue.durable.value, queue.auto_delete.value) = (QueueType::Quorum, true, false);
    }))
}

const UNROUTABLE: &str = "rate(rabbitmq_global_messages_unroutable_dropped_total[5m]) > 0";
const PEER_DOWN: &str = "rabbitmq_unreachable_cluster_peers_count > 0";

pub(super) fn three_members(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let (cluster, first) = (target.cluster, target.first());
    let members = cluster.copies(first);
    if first.kind.value != QueueType::Quorum || members >= cluster.nodes.value.min(3) {
        return None;
    }
    let default_location = || cluster.settings.get(DEFAULT_GROUP_SIZE)?.origin.location().cloned();
    let edits = |queue: &Queue| match queue.arguments.get(GROUP_SIZE) {
        Some(_) => queue.arguments.edit(GROUP_SIZE, "3"),
        None => cluster.settings.edit(DEFAULT_GROUP_SIZE, "3"),
    };
    let proposal = Proposal {
        rule: "quorum-members",
        predicate: format!("has {}, and so tolerates no failure", counted(members, "member")),
        location: argument_location(first, GROUP_SIZE).or_else(default_location),
        changes: vec![target.change("3 members", edits)],
        caveat: "An existing queue keeps its members until `rabbitmq-queues add_member` adds one.".into(),
        metric: PEER_DOWN,
    };
    Some(target.remedy(proposal, |cluster, index| set(&mut cluster.queues[index].arguments, GROUP_SIZE, "3")))
}
