//! Lists the pending work of a queue broker's clients, and finds what is in its way.

use plan::Plan;
use trace::{Name, NodeName};

use super::{Activity, Key, Work};
use crate::Table;
use crate::fold::ClusterState;
use crate::obstacles::Diagnosis;

pub(crate) fn list_activities(plan: &Plan, state: &ClusterState, activities: &mut Vec<Activity>) {
    if state.queueing.queues.is_empty() {
        return;
    }
    let mut first_readers: Table<&str, &str> = Table::default();
    for consumer in &plan.consumers {
        for queue in &consumer.topics {
            first_readers.entry(queue).or_insert(&consumer.name);
        }
    }
    let has_unconfirmed_publisher = plan.producers.iter().flat_map(|it| &it.publisher).any(|it| !it.confirms);
    for (name, queue) in state.queueing.queues.iter().filter(|(_, queue)| !queue.deleted) {
        let key =
            |subject: &str, work, node| Key { subject: Name::new(subject), work, target: *name, partition: None, node };
        for (node, blocked) in &queue.blocked {
            if let waited @ 1.. = blocked.current_duration(state.at) {
                activities.push(Activity::since(
                    key(NodeName::of(*node).group(), Work::Write, Some(*node)),
                    state.at - waited,
                ));
            }
        }
        for (id, consumer) in &queue.consumers {
            let mut held = queue.copy().into_iter().flat_map(|copy| &copy.unacked).filter(|(_, holder)| *holder == id);
            if let Some((oldest, _)) = held.next() {
                let key = key(NodeName::of(consumer.client).group(), Work::Hold, Some(consumer.client));
                activities.push(Activity { held: 1 + held.count() as u64, ..Activity::new(key, *oldest) });
            }
        }
        if let Some((node, _)) = queue.blocked.iter().find(|(_, blocked)| blocked.pending() > 0) {
            let key = key(NodeName::of(*node).group(), Work::Send, None);
            let mut sending = Activity::sending(key, queue.confirmed);
            queue.blocked.values().for_each(|blocked| sending.add_writes(blocked, state.at));
            activities.push(sending);
        }
        let subscribed = || queue.consumers.values().next().map(|it| NodeName::of(it.client).group());
        let Some(reader) = first_readers.get(name.as_str()).copied().or_else(subscribed) else { continue };
        // Messages wait in front of a queue that is unavailable, and a publisher without confirms does not notice.
        if queue.depth() > 0 || (has_unconfirmed_publisher && state.diagnose_queue(*name).is_some()) {
            // A message that expires or is dropped for the queue's length is no progress of the reader.
            let done = queue.settled;
            activities.push(Activity::new(key(reader, Work::Read, None), done));
            activities
                .push(Activity { arrived: queue.enqueued, ..Activity::new(key(reader, Work::Process, None), done) });
        } else if queue.blocked.values().any(|blocked| blocked.pending() > 0) {
            activities
                .push(Activity { awaits_writes: true, ..Activity::new(key(reader, Work::Read, None), queue.settled) });
        }
    }
}

/// Whether the consumers of a queue are known to want its pending messages, and are not merely at work.
pub(crate) fn wants_messages(key: &Key, plan: &Plan, state: &ClusterState) -> bool {
    let Some(queue) = state.queueing.queues.get(&key.target).filter(|queue| queue.settled > 0) else { return false };
    let is_publisher_blocked = queue.blocked.values().any(|blocked| blocked.outage(state.at).is_some());
    is_publisher_blocked || queue.consumers.is_empty() || diagnose(key, plan, state).is_some()
}

pub(crate) fn diagnose(key: &Key, plan: &Plan, state: &ClusterState) -> Option<Diagnosis> {
    let of_queue = state.diagnose_queue(key.target);
    if key.work == Work::Write {
        return of_queue.or_else(|| state.diagnose_alarm());
    }
    if key.work == Work::Send {
        let obstacle = state.obstacle_of_queue(key.target)?;
        return Some(Diagnosis::new(obstacle.event, obstacle.words));
    }
    let queue = state.queue(key.target.as_str())?;
    let of_consumers = || {
        let mut nodes = queue.consumers.values().flat_map(|it| [it.client, it.broker]);
        let diagnosis = nodes.find_map(|node| state.diagnose_node(node));
        let planned = plan.first_nodes(key.subject.as_str());
        let unsubscribed = || planned.iter().find_map(|node| state.diagnose_node(Name::new(node)));
        diagnosis.or_else(|| queue.consumers.is_empty().then(unsubscribed).flatten())
    };
    // A consumer that publishes on its connection cannot acknowledge while the broker does not read that.
    let of_alarm = || {
        let node =
            key.node.filter(|node| state.queueing.publishers.get(node).is_some_and(|it| it.blocked.pending() > 0))?;
        let alarm = state.diagnose_alarm()?;
        Some(Diagnosis { words: format!("{node} publishes on the same connection, and {}", alarm.words), ..alarm })
    };
    of_queue.or_else(|| if key.work == Work::Hold { of_alarm() } else { of_consumers() })
}
