//! Joins the flows of a plan to the ways of its inputs, and marks where a failed input left its way.

use plan::{Flow, Plan};
use trace::Journey;

/// The number of ways that are shown.
const MAX_WAYS: usize = 6;

/// One place on a way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stop {
    /// For example `topic orders`.
    pub label: String,
    /// The input that failed before this place, and its result, as in `o-17: no invoice`.
    pub failure: Option<String>,
}

/// The chains of flows in which each begins where the one before it ends. Those with a failure come first.
pub fn ways(plan: &Plan, journeys: &[&Journey]) -> Vec<Vec<Stop>> {
    let follows = |flow: &Flow, earlier: &Flow| earlier.destinations().any(|to| *to == flow.from);
    let stop = |flow: &&Flow| {
        let message = journeys.iter().find(|it| it.flow == flow.name()).and_then(|it| it.messages.first());
        let label = Vec::from_iter(flow.destinations().map(|to| plan.describe_end(to))).join(" or ");
        Stop { label, failure: message.map(|it| state::one_line(&format!("{}: {}", it.id, it.result)).into_owned()) }
    };
    let (mut ways, mut remaining) = (Vec::<Vec<Stop>>::new(), Vec::from_iter(&plan.expect.flows));
    while !remaining.is_empty() {
        let first = remaining.iter().position(|flow| !remaining.iter().any(|earlier| follows(flow, earlier)));
        let mut chain = vec![remaining.remove(first.unwrap_or(0))];
        while let Some(next) = remaining.iter().position(|flow| follows(flow, chain[chain.len() - 1])) {
            chain.push(remaining.remove(next));
        }
        let start = Stop { label: plan.describe_end(&chain[0].from), failure: None };
        ways.push([start].into_iter().chain(chain.iter().map(stop)).collect());
    }
    ways.sort_by_key(|way| way.iter().all(|stop| stop.failure.is_none()));
    ways.truncate(MAX_WAYS);
    ways
}
