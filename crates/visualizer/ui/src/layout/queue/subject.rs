//! Describes a queue, a message or a queue broker's node for the inspector, and the queues for the result table.

use state::{ClusterState, QueueState};
use trace::{Name, Phase, RemovalReason, broker_id};

use super::cluster::warnings;
use super::lanes::leader_lane;
use super::table::{MemberRole, members, queue_row};
use crate::layout::subject::{fact, format_list, trouble};
use crate::layout::{Axis, ResultRow, Subject, Thing, View, grouped};
use crate::model::{Model, text_of};

/// The names of a service's counts, in the order of `ClientState`'s fields. `None` in a trace of Kafka.
pub fn count_names(model: &Model, service: Option<Name>) -> Option<[&'static str; 6]> {
    let has_confirms = service.is_none_or(|service| !model.queues().unconfirmed.contains(&service));
    let terms = model.terms();
    let accepted = if has_confirms { terms.confirmed } else { terms.unconfirmed };
    model.has_queues().then_some([terms.published, accepted, "failed", "of unknown outcome", "received", "processed"])
}

/// Lists a broker's roles and problems, or the queues that a client consumes.
pub fn node_facts(state: &ClusterState, node: Name) -> Vec<(String, String)> {
    let queues = |has: &dyn Fn(&QueueState) -> bool| -> Vec<Name> {
        state.queueing.queues.iter().filter(|(_, queue)| has(queue)).map(|(name, _)| *name).collect()
    };
    let with_role = |role| queues(&|queue| members(state, queue).contains(&(node, role)));
    let view = state.queueing.brokers.get(&node);
    let mut unreachable: Vec<Name> = view.iter().flat_map(|view| &view.unreachable).map(|(peer, _)| *peer).collect();
    unreachable.dedup();
    let mut facts = Vec::new();
    facts.extend((state.metadata_leader() == Some(node)).then(|| fact("role", "the metadata leader")));
    facts.extend(broker_id(node).map(|_| fact("leads", format_list(with_role(MemberRole::Leader).iter()))));
    for (name, list) in [
        ("also leads", with_role(MemberRole::RivalLeader)),
        ("follows", with_role(MemberRole::Follower)),
        ("considers down", unreachable),
        ("consumes", queues(&|queue| queue.consumers.values().any(|consumer| consumer.client == node))),
    ] {
        facts.extend((!list.is_empty()).then(|| fact(name, format_list(list.iter()))));
    }
    facts.extend(warnings(state, node).into_iter().map(|warning| fact("problem", warning)));
    let is_blocked = state.queueing.publishers.get(&node).is_some_and(|it| it.is_blocked_by_alarm);
    facts.extend(is_blocked.then(|| fact("connection", "blocked by an alarm")));
    facts
}

pub fn describe_queue(model: &Model, state: &ClusterState, name: Name) -> Subject {
    let (title, leader) = (format!("{} {name}", state.destination_kind(name)), model.terms().leader);
    let Some((row, queue)) = queue_row(state, name).zip(state.queueing.queues.get(&name)) else {
        return Subject { title, facts: vec![fact(leader, "does not exist at this time")], ..Subject::default() };
    };
    let durability = if queue.durable { "durable" } else { "transient" };
    let mut facts: Vec<_> = match model.is_activemq() {
        true => state.topic_of(name).iter().map(|topic| fact("topic", *topic)).collect(),
        false => queue.queue_type.iter().map(|it| fact("type", format!("{it}, {durability}"))).collect(),
    };
    facts.extend([
        fact(leader, row.leader),
        fact("ready", grouped(row.ready)),
        fact("unacknowledged", grouped(row.unacked)),
        fact("consumers", format_list(queue.consumers.values().map(|consumer| consumer.client))),
    ]);
    let held = Some(("held dead letters", queue.held())).filter(|(_, count)| *count > 0);
    facts.extend(held.into_iter().chain(totals(queue)).map(|(name, count)| fact(name, grouped(count))));
    let declared = model.plan().and_then(|plan| plan.queueing.queue(name.as_str()));
    facts.extend(declared.iter().flat_map(|it| &it.arguments).map(|(name, value)| fact(name, value.to_string())));
    Subject { title, trouble: trouble(model, row.problem.and_then(|_| state.obstacle_of_queue(name))), facts }
}

pub fn describe_message(model: &Model, message: u64) -> Subject {
    let text = model.queues().published(message).and_then(|index| text_of(&model.events()[index]));
    let facts = text.map(|text| fact("body", &text.value)).into_iter().collect();
    Subject { title: format!("message {}", model.message_name(message)), trouble: None, facts }
}

/// The counts since the start of the run, omitting zeros.
fn totals(queue: &QueueState) -> impl Iterator<Item = (&'static str, u64)> {
    let acknowledged = queue.removed.get(&RemovalReason::Acked).copied().unwrap_or(0);
    let dropped = (queue.removed.values().sum::<u64>() - acknowledged).saturating_sub(queue.dead_letters);
    let totals = [
        ("enqueued", queue.enqueued),
        ("acknowledged", acknowledged),
        ("redelivered", queue.redelivered),
        ("dead-lettered", queue.dead_letters),
        ("dropped", dropped),
    ];
    totals.into_iter().filter(|(_, count)| *count > 0)
}

/// One row for each queue, with its counts before the final read empties it.
pub fn result_rows(model: &Model) -> Vec<ResultRow> {
    if !model.has_queues() {
        return Vec::new();
    }
    let verify = model.history().phases.iter().find(|(_, phase)| *phase == Phase::Verify);
    let state = model.state_after(verify.map_or(model.len(), |(index, _)| *index));
    let whole = View::whole(model, Axis::Time, 1.0);
    let row = |(name, queue): (&Name, &QueueState)| {
        let counts = totals(queue).chain([("left", queue.depth())]);
        let did: Vec<String> = counts.map(|(label, count)| format!("{label} {}", grouped(count))).collect();
        let gaps = leader_lane(model, &whole, model.queues().all.get(name)?).gaps;
        let longest = gaps.iter().map(|gap| gap.lasted).max();
        let waited = longest
            .map_or(String::new(), |lasted| format!("no {} for {:.1} s", model.terms().leader, lasted as f64 / 1e9));
        Some(ResultRow {
            thing: Thing::Queue(*name),
            name: format!("{} {name}", state.destination_kind(*name)),
            did: did.join(", "),
            waited,
        })
    };
    state.queueing.queues.iter().filter_map(row).collect()
}
