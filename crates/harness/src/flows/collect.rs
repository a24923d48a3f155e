//! Collects the items at the ends of a flow from the facts and the components.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use plan::{Consumer, Flow, FlowEnd, Plan};
use state::Router;
use trace::Name;

use super::contents::Contents;
use super::history::History;
use super::item::{End, Item, Location, Progress, Stamp};
use crate::component::Fold;
use crate::failing::FailingRecords;
use crate::user_services::Fact;

/// Everything that a finished run knows about the ends of its flows.
pub struct Sources<'a> {
    /// The plan that was run.
    pub plan: &'a Plan,
    /// The stops of services, and their dead letters.
    pub history: &'a History,
    /// The components' folds, which know the topics and queues.
    pub folds: &'a [Box<dyn Fold>],
    /// The keys and values.
    pub contents: &'a Contents,
    /// The copies of the records on which consumers failed.
    pub failing: &'a FailingRecords,
    /// The facts that services and stubs reported.
    pub facts: &'a [Fact],
    /// The scenario's own routing of messages.
    pub router: &'a Router,
    /// Whether services kept running during the final read.
    pub services_keep_running: bool,
}

/// The end of a flow at which an item is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// The flow's `from`.
    Input,
    /// The flow's `to`.
    Output,
}

/// The consumers whose commits or acknowledgements show that an input is finished. Empty if the outputs come from a service further on.
pub fn workers<'a>(plan: &'a Plan, flow: &Flow) -> Vec<&'a Consumer> {
    let FlowEnd::Messages(from) = &flow.from else { return Vec::new() };
    let is_declared_writer = |consumer: &&Consumer| match &flow.to {
        FlowEnd::Messages(to) => consumer.output.as_ref().is_some_and(|output| output.to == *to),
        FlowEnd::Facts(name) => plan.program(&consumer.name).is_some_and(|it| it.facts.contains_key(name)),
    };
    let readers = plan.consumers.iter().filter(|consumer| consumer.topics.contains(from));
    if plan.consumers.iter().any(|consumer| is_declared_writer(&consumer)) {
        return readers.filter(is_declared_writer).collect();
    }
    let programs: Vec<_> = readers.clone().filter(|consumer| plan.program(&consumer.name).is_some()).collect();
    if programs.is_empty() { readers.collect() } else { programs }
}

impl Sources<'_> {
    /// The items at one end of the flow.
    pub(super) fn end(&self, flow: &Flow, side: Side) -> End {
        let mut end = match if side == Side::Input { &flow.from } else { &flow.to } {
            FlowEnd::Facts(name) => self.facts(name),
            FlowEnd::Messages(name) => {
                let end = self.folds.iter().find_map(|fold| fold.flow_end(self, Name::new(name), flow, side));
                end.expect("only a scenario with a cluster can name a topic or a queue")
            }
        };
        // The final read reaches the topics at different times, so it may have an item's output and not the item.
        if let Some(verify) = self.history.verify.filter(|_| self.services_keep_running) {
            end.items.retain(|item| item.stored < verify);
        }
        sorted::sort_by_key(&mut end.items, |item| item.stored);
        end
    }

    fn facts(&self, name: &str) -> End {
        let mut seen = BTreeSet::new();
        let mut end = End::default();
        for fact in self.facts.iter().filter(|fact| fact.what.as_str() == name) {
            let id = Some(Bytes::from(fact.id.clone()));
            end.items.push(Item {
                key: id.clone(),
                value: id,
                location: Location::Fact(fact.node),
                stored: Stamp { event: fact.event, at: fact.at },
                progress: if seen.insert(&fact.id) { Progress::Unknown } else { Progress::Optional },
            });
        }
        end
    }

    /// Returns a function that finds, by its hash, an input that a worker has dead-lettered, at once or after retry stages.
    pub fn dead_letters(&self, flow: &Flow) -> impl Fn(u64) -> Option<Progress> {
        let (workers, mut by_original) = (workers(self.plan, flow), BTreeMap::new());
        for (&(service, hash), &(to, stamp)) in &self.history.dead_letters {
            if workers.iter().any(|worker| worker.name == service) {
                by_original.insert(self.failing.original_hash(hash), Progress::DeadLettered(to, stamp));
            }
        }
        move |hash| by_original.get(&self.failing.original_hash(hash)).copied()
    }
}
