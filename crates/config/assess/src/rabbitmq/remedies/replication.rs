//! Proposes more copies of a queue.

use deployment::rabbitmq::{Changed, Cluster, Queue, QueueType};

use super::{Proposal, Target, argument_location, metrics, rollout};
use crate::queues::counted;
use crate::rabbitmq::queues;
use crate::subject::Remedy;

/// Makes a classic queue a durable quorum queue.
pub(super) fn quorum_queue(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let (cluster, first) = (target.cluster, target.first());
    let unroutable = format!("{} > 0", metrics::rate(cluster, "unroutable_dropped"));
    let (rule, predicate, metric) = match first.kind.value {
        QueueType::Quorum => return None,
        _ if first.auto_delete.value => ("transient-queue", "is deleted with its last consumer", unroutable),
        _ if !first.durable.value => ("transient-queue", "is transient", unroutable),
        QueueType::Classic => ("classic-queue", "is a classic queue with one copy", metrics::node_down(cluster)),
        QueueType::Mirrored => ("mirrored-queue", "is a mirrored classic queue", metrics::node_down(cluster)),
    };
    let mut caveats = Vec::new();
    if rule == "transient-queue" {
        caveats.push("Such a queue is often a choice; if its messages may be lost, accept this finding.".into());
    }
    if !cluster.is_before_4() && first.dead_letter_queue.is_none() && !first.holds_dead_letters {
        caveats.push("After 20 failed deliveries a message goes to the new queue, which someone has to read.".into());
    }
    let predicate = predicate.into();
    let proposal = Proposal { rule, predicate, location: None, caveats, metric, rollout: rollout::of_type };
    Some(target.remedy(proposal, convert))
}

/// A classic queue delivers a message that always fails without end. A quorum queue with a delivery limit drops it, and
/// so also needs a queue for dead letters.
fn convert(cluster: &mut Cluster, labels: &[String]) -> Vec<(String, Changed)> {
    let mut changes = vec![("a durable quorum queue".to_owned(), cluster.make_quorum(labels))];
    let drops_poison = |queue: &&Queue| {
        let has_limit = queue.number("x-delivery-limit").map_or(!cluster.is_before_4(), |limit| limit >= 0);
        has_limit && queue.dead_letter_queue.is_none() && !queue.holds_dead_letters
    };
    let dropping: Vec<String> =
        queues(cluster, labels).into_iter().filter(drops_poison).map(|it| it.label.clone()).collect();
    if !dropping.is_empty() {
        changes.push(("a dead-letter queue".into(), cluster.add_dead_letter_queues(&dropping)));
    }
    changes
}

pub(super) fn three_members(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let (cluster, first) = (target.cluster, target.first());
    let members = cluster.copies(first);
    if first.kind.value != QueueType::Quorum || members >= cluster.nodes.value.min(3) {
        return None;
    }
    let default_location = || cluster.settings.get("quorum_queue.initial_cluster_size")?.origin.location().cloned();
    let proposal = Proposal {
        rule: "quorum-members",
        predicate: format!("has {}, and so tolerates no failure", counted(members, "member")),
        location: argument_location(first, "x-quorum-initial-group-size").or_else(default_location),
        caveats: Vec::new(),
        metric: metrics::node_down(cluster),
        rollout: rollout::of_members,
    };
    Some(target.remedy(proposal, |cluster, labels| vec![("3 members".into(), cluster.set_group_size(labels, 3))]))
}
