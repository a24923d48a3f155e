//! Compares the leaders of queues and their delivery limits in the two runs.

use plan::{Plan, Queue, QueueType};
use sim::Outcome;
use trace::{Event, broker_id};

use super::LABELS;
use crate::brokers::queue::measure;
use crate::brokers::queue::rows::client_rows;
use crate::row::Row;

/// The delivery limit of a quorum queue without `x-delivery-limit`, since RabbitMQ 4.0.
const DEFAULT_DELIVERY_LIMIT: i64 = 20;

/// All rows of a plan.
pub fn rows(plan: &Plan, ours: &Outcome, theirs: &Outcome) -> Vec<Row> {
    let (queues, runs) = (&plan.queueing().queues, [&*ours.events, &*theirs.events]);
    let mut rows: Vec<Row> = queues.iter().map(|queue| leader_row(queue, runs)).collect();
    rows.extend(client_rows(plan, ours, theirs, &LABELS));
    rows.extend(queues.iter().filter_map(|queue| delivery_limit_row(plan, queue, runs)));
    rows
}

/// An election has a random winner, so the runs must share only the first leader, and whether there was another.
fn leader_row(queue: &Queue, runs: [&[Event]; 2]) -> Row {
    let ids = |events| {
        measure::leaders(events, &queue.name).iter().filter_map(|(node, _)| broker_id(*node)).collect::<Vec<_>>()
    };
    let [ours, theirs] = runs.map(ids);
    let agrees = ours.first() == theirs.first() && (ours.len() > 1) == (theirs.len() > 1);
    let format_cell = |ids: Vec<i32>| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(", ");
    Row { what: format!("leaders of {}", queue.name), ours: format_cell(ours), theirs: format_cell(theirs), agrees }
}

/// The deliveries of the most repeated message, if either run reached the queue's delivery limit. A limit has no tolerance.
fn delivery_limit_row(plan: &Plan, queue: &Queue, runs: [&[Event]; 2]) -> Option<Row> {
    let has_default = queue.queue_type == QueueType::Quorum && !plan.queueing().is_rabbitmq_3();
    let limit =
        u64::try_from(queue.integer("x-delivery-limit").or(has_default.then_some(DEFAULT_DELIVERY_LIMIT))?).ok()?;
    let [ours, theirs] = runs.map(|events| measure::most_deliveries(events, &queue.name));
    let what = format!("{}: most deliveries of a message", queue.name);
    (ours.max(theirs) > limit).then(|| Row {
        what,
        ours: ours.to_string(),
        theirs: theirs.to_string(),
        agrees: ours == theirs,
    })
}
