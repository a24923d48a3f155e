//! Lists the differences in the queues of two states.

use trace::Detector;

use crate::describe::queue::role_label;
use crate::difference::Changes;
use crate::fold::ClusterState;
use crate::fold::queue::{BrokerView, PerBroker, QueueState, RaftGroup};

/// A broker's labels for the fields that queue brokers name differently.
struct FieldLabels {
    confirmed: &'static str,
    exchanges: &'static str,
    bindings: &'static str,
    alarms: &'static str,
}

static LABELS: PerBroker<FieldLabels> = PerBroker {
    rabbitmq: FieldLabels { confirmed: "confirmed", exchanges: "exchanges", bindings: "bindings", alarms: "alarms" },
    activemq: FieldLabels {
        confirmed: "accepted",
        exchanges: "topics",
        bindings: "subscriptions",
        alarms: "limits reached",
    },
};

/// Compares queues, routes, Raft groups and the brokers' views, in that order.
pub(crate) fn compare_state(changes: &mut Changes, before: &ClusterState, after: &ClusterState) {
    super::activemq::compare_state(changes, before, after);
    let (before, after) = (&before.queueing, &after.queueing);
    let labels = LABELS.of(after);
    let (no_queue, no_view) = (QueueState::default(), BrokerView::default());
    changes.for_each_key(&before.queues, &after.queues, |name, out, old, new| {
        compare_queue(
            out,
            &format!("queue {name}"),
            old.unwrap_or(&no_queue),
            new.unwrap_or(&no_queue),
            labels.confirmed,
        );
    });
    let (old, new) = (&before.router.topology, &after.router.topology);
    changes.compare_counts("cluster", labels.exchanges, old.exchanges.len(), new.exchanges.len());
    changes.compare_counts("cluster", labels.bindings, old.bindings.len(), new.bindings.len());
    changes.for_each_key(&before.raft, &after.raft, |_, out, old, new| {
        let Some(name) = new.or(old).map(|group| group.name) else { return };
        let empty = RaftGroup::new(name);
        compare_group(out, old.unwrap_or(&empty), new.unwrap_or(&empty));
    });
    changes.for_each_key(&before.brokers, &after.brokers, |name, out, old, new| {
        let (old, new) = (old.unwrap_or(&no_view), new.unwrap_or(&no_view));
        for (field, detector) in [("suspects", Detector::Raft), ("declared down", Detector::NetTick)] {
            let peers = |view: &BrokerView| {
                let peers = view.unreachable.iter().filter(|(_, by)| *by == detector);
                Some(peers.map(|(peer, _)| peer.as_str()).collect::<Vec<_>>().join(", "))
            };
            out.compare(name, field, peers(old), peers(new));
        }
        let alarms = |view: &BrokerView| Some(view.alarms.iter().map(|it| it.as_str()).collect::<Vec<_>>().join(", "));
        out.compare(name, labels.alarms, alarms(old), alarms(new));
        let paused = |view: &BrokerView| view.is_paused_as_minority.then_some("yes");
        out.compare(name, "paused as a minority", paused(old), paused(new));
    });
}

fn compare_queue(out: &mut Changes, subject: &str, old: &QueueState, new: &QueueState, confirmed: &'static str) {
    let queue_type = |queue: &QueueState| queue.queue_type.filter(|_| !queue.deleted);
    out.compare(subject, "type", queue_type(old), queue_type(new));
    out.compare(subject, "members", Some(old.members), Some(new.members));
    out.compare(subject, "leader", old.leader, new.leader);
    let counts = |it: &QueueState| {
        [
            ("term", it.term),
            ("ready", it.ready()),
            ("unacknowledged", it.unacked()),
            ("held dead letters", it.held()),
            ("dead letters", it.dead_letters),
            ("consumers", it.consumers.len() as u64),
            (confirmed, it.confirmed),
            ("delivered", it.delivered),
            ("redelivered", it.redelivered),
        ]
    };
    for ((field, old), (_, new)) in counts(old).into_iter().zip(counts(new)) {
        out.compare(subject, field, Some(old), Some(new));
    }
}

fn compare_group(changes: &mut Changes, before: &RaftGroup, after: &RaftGroup) {
    changes.for_each_key(&before.members, &after.members, |node, out, old, new| {
        let subject = format!("{} on {node}", after.name);
        out.compare(&subject, "role", old.map(|it| role_label(it.role)), new.map(|it| role_label(it.role)));
        out.compare(&subject, "term", old.map(|it| it.term), new.map(|it| it.term));
        out.compare(&subject, "applied index", old.map(|it| it.applied), new.map(|it| it.applied));
    });
}
