//! Describes a queue or a message for the inspector, and the queues for the result table.

use state::{ClusterState, QueueState};
use trace::{Name, Phase, RemovalReason};

use super::lanes::leader_lane;
use super::table::queue_row;
use crate::layout::subject::{fact, format_list, trouble};
use crate::layout::{Axis, ResultRow, Subject, Thing, View, grouped};
use crate::model::{Model, text_of};

/// The names of a service's counts, in the order of `ClientState`'s fields.
pub fn count_names(model: &Model, service: Option<Name>) -> [&'static str; 6] {
    let has_confirms = service.is_none_or(|service| !model.queues().unconfirmed.contains(&service));
    let terms = model.terms();
    let accepted = if has_confirms { terms.acknowledged } else { terms.unconfirmed };
    [terms.published, accepted, "failed", "of unknown outcome", terms.polled, "processed"]
}

pub fn describe_queue(model: &Model, state: &ClusterState, name: Name) -> Subject {
    let (title, leader) = (format!("{} {name}", state.destination_kind(name)), model.terms().leader);
    let Some((row, queue)) = queue_row(state, name).zip(state.queueing.queues.get(&name)) else {
        return Subject { title, facts: vec![fact(leader, "does not exist at this time")], ..Subject::default() };
    };
    let mut facts = (model.layouts().queue_facts)(state, name, queue);
    facts.extend([
        fact(leader, row.leader),
        fact("ready", grouped(row.ready)),
        fact("unacknowledged", grouped(row.unacked)),
        fact("consumers", format_list(queue.consumers.values().map(|consumer| consumer.client))),
    ]);
    let held = Some(("held dead letters", queue.held())).filter(|(_, count)| *count > 0);
    facts.extend(held.into_iter().chain(totals(queue)).map(|(name, count)| fact(name, grouped(count))));
    let declared = model.plan().and_then(|plan| plan.queueing().queue(name.as_str()));
    let policies = model.plan().zip(declared).map(|(plan, queue)| plan.policies_of(queue));
    facts.extend(policies.into_iter().flatten().map(|(kind, name)| fact(kind, name.to_owned())));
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
