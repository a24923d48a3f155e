//! Lists the subscriptions without a message and the declared outputs without a write, since the code behind them has not run.

use std::collections::{BTreeMap, BTreeSet};

use plan::FlowEnd;
use serde::{Deserialize, Serialize};
use steps::labels::stable_name;

use crate::collect::FinishedRun;

/// The beginnings of the names that belong to a broker.
const INTERNAL: [&str; 2] = ["__", "ActiveMQ.Advisory."];

/// A place that a run has left unused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unreached {
    /// The entry of `expect.unreached`, such as `queue refunds` or `request to payments`.
    pub label: String,
    /// The use that is missing.
    pub kind: UnreachedKind,
}

/// The use that an [`Unreached`] place lacks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnreachedKind {
    /// A subscription to the topic or queue with this name has got no message.
    Delivery(String),
    /// The scenario declares the topic, queue or stub, and nothing was written to it.
    Write,
}

impl Unreached {
    /// A sentence without its full stop.
    pub fn describe(&self) -> String {
        match self.kind {
            UnreachedKind::Delivery(_) => format!("{}: its subscriber got no message", self.label),
            UnreachedKind::Write => format!("{}: nothing was sent there", self.label),
        }
    }
}

/// The unused places of a run with programs, in the order of their labels. Generated names that differ only in their ids are one place.
pub fn unreached(run: &FinishedRun<'_>) -> Vec<Unreached> {
    let FinishedRun { plan, history, .. } = run;
    let label = |name: &str| plan.describe_end(&FlowEnd::Messages(stable_name(name).to_string()));
    let is_own = |name: &&str| !INTERNAL.iter().any(|beginning| name.starts_with(beginning));
    let mut kinds = BTreeMap::new();

    let written: BTreeSet<_> = run.all_messages.iter().filter_map(|message| message.item.location.place()).collect();
    let written: BTreeSet<String> = written.iter().map(|name| label(name.as_str())).collect();
    let topics = plan.topics().iter().map(|topic| topic.name.as_str());
    let declared = topics.chain(plan.queueing().queues.iter().map(|queue| queue.name.as_str()));
    for label in declared.filter(is_own).map(label).filter(|label| !written.contains(label)) {
        kinds.insert(label, UnreachedKind::Write);
    }
    for stub in &plan.stubs {
        let Some(fact) = stub.facts().next() else { continue };
        if run.facts.iter().all(|fact| fact.node.as_str() != stub.name) {
            kinds.insert(plan.describe_end(&FlowEnd::Facts(fact.to_owned())), UnreachedKind::Write);
        }
    }
    let delivered: BTreeSet<String> = history.delivered.iter().map(|name| label(name.as_str())).collect();
    for name in history.subscribed.iter().map(|name| name.as_str()).filter(is_own) {
        if !delivered.contains(&label(name)) {
            kinds.insert(label(name), UnreachedKind::Delivery(stable_name(name).to_string()));
        }
    }
    kinds.into_iter().map(|(label, kind)| Unreached { label, kind }).collect()
}
