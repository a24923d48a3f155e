//! Finds and words the events that change a partition, a queue, or a client's access to one.

use figures::text::broker_ids;
use trace::{Event, EventKind, Partition, Subject, broker_name};

/// Whether the event changes the leader or the replicas of this partition or queue, or shows that it refuses writes.
pub(super) fn is_change_of(place: Subject, event: &Event) -> bool {
    use EventKind as K;
    match event.kind {
        K::BecameLeader { partition, .. }
        | K::IsrChanged { partition, .. }
        | K::ProduceRefused { partition, .. }
        | K::LeadershipDecided { partition, leader: ..0, .. } => place == Subject::Partition(partition),
        K::QueueLeaderStarted { queue, .. } | K::QueueLeaderStopped { queue } | K::QueueDeleted { queue, .. } => {
            place == Subject::Queue(queue)
        }
        _ => false,
    }
}

/// Whether the event changes a leader or an ISR.
pub(super) fn changes_roles(event: &Event) -> bool {
    use EventKind as K;
    matches!(
        event.kind,
        K::LeadershipDecided { .. }
            | K::BecameLeader { .. }
            | K::IsrChanged { .. }
            | K::QueueLeaderStarted { .. }
            | K::QueueLeaderStopped { .. }
    )
}

/// Whether a client's event ends or begins its writing, to this place or to all.
pub(super) fn interrupts_writer(event: &Event) -> bool {
    match event.kind {
        EventKind::RequestTimedOut { api, .. } => api.as_str() == "Produce",
        EventKind::NodeStarted { incarnation } => incarnation > 0,
        EventKind::PublisherBlocked { .. } | EventKind::ClientFailed { .. } => true,
        _ => false,
    }
}

/// Whether a client's event ends or disturbs its reading of this place.
pub(super) fn interrupts_reader(place: Subject, event: &Event) -> bool {
    use EventKind as K;
    match &event.kind {
        K::PartitionsRevoked { partitions, .. } => place.partition().is_some_and(|own| partitions.contains(&own)),
        K::CommitFailed { partition, .. } | K::FetchStopped { partition, .. } => {
            place == Subject::Partition(*partition)
        }
        K::SubscriptionEnded { queue, .. } => place == Subject::Queue(*queue),
        K::NodeStarted { incarnation } => *incarnation > 0,
        K::ClientFailed { .. } => true,
        _ => false,
    }
}

/// Whether a client's event begins its reading of this place.
pub(super) fn starts_reader(place: Subject, event: &Event) -> bool {
    match &event.kind {
        EventKind::PartitionsAssigned { partitions, .. } => {
            place.partition().is_some_and(|own| partitions.contains(&own))
        }
        EventKind::SubscriptionStarted { queue, .. } => place == Subject::Queue(*queue),
        _ => false,
    }
}

/// Whether the node of this event was also the partition's previous leader.
fn has_led_before(events: &[Event], event: &Event, partition: Partition) -> bool {
    let earlier = &events[..events.partition_point(|other| other.id < event.id)];
    let previous = earlier
        .iter()
        .rfind(|it| matches!(it.kind, EventKind::BecameLeader { partition: own, .. } if own == partition));
    previous.is_some_and(|previous| previous.node == event.node)
}

/// The event as a sentence. `None` for an event that changes nothing of the above.
pub(super) fn describe(events: &[Event], event: &Event) -> Option<String> {
    use EventKind as K;
    let node = event.node;
    Some(match &event.kind {
        K::BecameLeader { partition, isr, .. } if has_led_before(events, event, *partition) => {
            format!("{node} leads {partition} in a new epoch, with the ISR {}", broker_ids(*isr))
        }
        K::BecameLeader { partition, isr, .. } => {
            format!("{node} becomes the leader of {partition}, with the ISR {}", broker_ids(*isr))
        }
        K::LeadershipDecided { partition, leader: ..0, .. } => format!("{partition} is left without a leader"),
        K::LeadershipDecided { partition, leader, isr, .. } => {
            format!("{partition} gets the leader {} and the ISR {}", broker_name(*leader), broker_ids(*isr))
        }
        K::IsrChanged { partition, isr, .. } => format!("the ISR of {partition} becomes {}", broker_ids(*isr)),
        K::ProduceRefused { partition, error } => format!("{node} rejects a write to {partition}: {error}"),
        K::Truncated { partition, to, .. } => format!("{node} truncates its log of {partition} to {to}"),
        K::QueueLeaderStarted { queue, .. } => format!("{node} begins to serve {queue}"),
        K::QueueLeaderStopped { queue } => format!("{node} no longer serves {queue}"),
        K::QueueDeleted { queue, reason, .. } => format!("{node} deletes {queue}: {reason}"),
        K::RequestTimedOut { api, peer, .. } => format!("{node} gets no response to a {api} request from {peer}"),
        K::ConnectionClosed { peer, .. } => format!("the connection of {node} to {peer} ends"),
        K::PublisherBlocked { blocked: true } => format!("{node} is blocked by its broker"),
        K::PublisherBlocked { blocked: false } => format!("{node} is no longer blocked"),
        K::ClientFailed { error } => format!("the client of {node} fails with {error}"),
        K::PartitionsAssigned { group, .. } => format!("{node} is assigned the partition in group {group}"),
        K::PartitionsRevoked { group, lost: true, .. } => format!("{node} loses its partitions in group {group}"),
        K::PartitionsRevoked { group, .. } => format!("{node} gives up the partition in group {group}"),
        K::CommitFailed { offset, error, .. } => format!("{node} cannot commit offset {offset}: {error}"),
        K::FetchStopped { partition, error, .. } => format!("{node} stops fetching {partition}: {error}"),
        K::SubscriptionStarted { queue, broker } => format!("{node} consumes {queue} through {broker}"),
        K::SubscriptionEnded { queue, reason } => format!("{node} no longer consumes {queue}: {reason}"),
        K::NodeStarted { incarnation: 1.. } => format!("{node} starts again"),
        K::NodeStopped { .. } => format!("{node} stops"),
        K::UnsyncedLost { .. } => format!("{node} loses writes that were not synced to disk"),
        _ => return None,
    })
}
