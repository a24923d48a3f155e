//! Passes the topics and queues that the components know to crate `flows`.

use std::collections::BTreeMap;

pub use flows::reference::Effects;
pub use flows::{
    Contents, End, Envelope, FlowResult, Headers, History, IdReader, Item, Location, Message, MessageState,
    PartitionContents, Progress, Publish, Side, Stamp, StoredRecord, ends, inventory, workers,
};
use flows::{Fact, FinishedRun};
use plan::{Flow, Plan};
use state::Router;

use super::Fold;
use crate::services::failing::FailingRecords;

/// The parts of a finished run from which a [`Fold`] collects the end of a flow.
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

impl Sources<'_> {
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

    /// Calls `read` with these sources and the steps of the programs.
    pub(crate) fn with_steps<T>(&self, steps: &steps::Log, read: impl FnOnce(&FinishedRun<'_>) -> T) -> T {
        let Sources { plan, history, folds, contents, facts, services_keep_running, .. } = *self;
        let messages = &|name, flow: &Flow, side| {
            let end = folds.iter().find_map(|fold| fold.flow_end(self, name, flow, side));
            end.expect("only a scenario with a cluster can name a topic or a queue")
        };
        let backlog = folds.iter().find_map(|fold| fold.backlog());
        let with_programs = folds.iter().filter(|_| plan.has_programs());
        let all_messages = with_programs.flat_map(|fold| fold.messages(self)).collect();
        read(&FinishedRun {
            plan,
            history,
            contents,
            facts,
            messages,
            all_messages,
            backlog,
            steps,
            services_keep_running,
        })
    }
}

/// Judges the plan's flows after the final read.
pub fn check(sources: &Sources<'_>) -> Vec<FlowResult> {
    sources.with_steps(&steps::Log::default(), |run| flows::check(run, None))
}
