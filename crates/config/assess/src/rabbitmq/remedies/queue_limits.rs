//! Proposes changes of the limits at which a queue drops or refuses messages.

use deployment::rabbitmq::{Cluster, Queue, QueueType};

use super::{Proposal, Target, argument_location, metrics, rollout};
use crate::subject::Remedy;

const LENGTHS: [&str; 2] = ["x-max-length", "x-max-length-bytes"];

/// The changes that keep the messages that a limit of time or length drops.
pub(super) fn against_loss(target: &Target<'_>) -> Vec<Remedy<Cluster>> {
    let first = target.first();
    let has = |argument: &&str| first.arguments.get(argument).is_some();
    let mut remedies = Vec::from_iter(remove(target, "queue-expiry", &["x-expires"], "is deleted when it is not used"));
    if LENGTHS.iter().chain(&["x-message-ttl"]).any(has) {
        remedies.extend(dead_letters(target));
    }
    remedies.extend(LENGTHS.into_iter().find(has).and_then(|length| reject_publish(target, length)));
    remedies.extend(remove(target, "message-ttl", &["x-message-ttl"], "lets unread messages expire"));
    remedies
}

/// A queue that refuses messages when it is full works as intended, so the change is optional.
pub(super) fn against_rejection(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let remedy = || remove(target, "length-limit", &LENGTHS, "refuses messages when it is full");
    Some(Remedy { is_optional: true, ..rejects(target.first()).then(remedy)?? })
}

fn rejects(queue: &Queue) -> bool {
    match queue.arguments.value("x-overflow") {
        Some("reject-publish") => true,
        Some("reject-publish-dlx") => queue.kind.value != QueueType::Quorum,
        _ => false,
    }
}

/// Gives each queue a queue for its dead letters.
pub(super) fn dead_letters(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let first = target.first();
    if first.dead_letter_queue.is_some() || first.holds_dead_letters {
        return None;
    }
    let reasons = "{maxlen,expired,rejected,delivery_limit}";
    let proposal = Proposal {
        rule: "no-dead-letters",
        predicate: "has no dead-letter queue, so it drops the messages that are rejected or exceed a limit".into(),
        location: argument_location(first, "x-dead-letter-exchange"),
        caveats: vec!["The new queue has no limit, so someone has to read it.".into()],
        metric: metrics::dead_lettered(target.cluster, reasons, " with dead_letter_strategy=\"disabled\""),
        rollout: match LENGTHS.iter().chain(&["x-message-ttl"]).any(|it| first.arguments.get(it).is_some()) {
            true => |target, changed| rollout::without_bound(rollout::of_dead_letters(target, changed)),
            false => rollout::of_dead_letters,
        },
    };
    Some(target.remedy(proposal, |cluster, labels| {
        vec![("a dead-letter queue".into(), cluster.add_dead_letter_queues(labels))]
    }))
}

fn reject_publish(target: &Target<'_>, length: &'static str) -> Option<Remedy<Cluster>> {
    let proposal = Proposal {
        rule: "drop-head",
        predicate: "drops its oldest messages when it is full".into(),
        location: argument_location(target.first(), length),
        caveats: vec!["Publishers get a nack while the queue is full, and have to keep their messages.".into()],
        metric: metrics::dead_lettered(target.cluster, "maxlen", ""),
        rollout: rollout::of_arguments,
    };
    (!rejects(target.first())).then(|| {
        target.remedy(proposal, |cluster, labels| {
            vec![("overflow=reject-publish".into(), cluster.reject_when_full(labels))]
        })
    })
}

/// Removes those of `arguments` that the queues have.
fn remove(
    target: &Target<'_>,
    rule: &'static str,
    arguments: &'static [&'static str],
    predicate: &str,
) -> Option<Remedy<Cluster>> {
    let first = target.first();
    let present: Vec<&str> = arguments.iter().copied().filter(|it| first.arguments.get(it).is_some()).collect();
    let caveat = "A limit that outlasts the longest absence of the consumers helps too. Without one, an unread queue \
                  grows until the disk alarm blocks all publishers.";
    let proposal = Proposal {
        rule,
        predicate: predicate.into(),
        location: argument_location(first, present.first()?),
        caveats: vec![caveat.into()],
        metric: metrics::BACKLOG.into(),
        rollout: |target, changed| rollout::without_bound(rollout::of_arguments(target, changed)),
    };
    let keys: Vec<&str> = present.iter().map(|argument| argument.trim_start_matches("x-")).collect();
    let summary = format!("no {}", keys.join(" and no "));
    Some(
        target.remedy(proposal, move |cluster, labels| {
            vec![(summary.clone(), cluster.remove_arguments(labels, arguments))]
        }),
    )
}
