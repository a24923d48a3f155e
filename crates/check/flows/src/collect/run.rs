//! Defines the sources from which items are collected.

use plan::{Flow, FlowEnd, Plan};
use trace::Name;

use crate::history::{Contents, Fact, History};
use crate::item::{End, Message};

/// Everything that a finished run knows about the ends of its flows.
pub struct FinishedRun<'a> {
    /// The plan that was run.
    pub plan: &'a Plan,
    /// The faults, the stops of services, and the requests of callers.
    pub history: &'a History,
    /// The keys and values.
    pub contents: &'a Contents,
    /// The facts that services and stubs reported.
    pub facts: &'a [Fact],
    /// Returns the items of a topic or queue.
    pub messages: &'a dyn Fn(Name, &Flow, Side) -> End,
    /// The messages of all topics and queues. Empty in a run without programs.
    pub all_messages: Vec<Message>,
    /// A description of the messages that still wait in a queue.
    pub backlog: Option<String>,
    /// The steps of programs, from which journeys are traced.
    pub steps: &'a steps::Log,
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

impl FinishedRun<'_> {
    /// The time at which a built-in producer last sent to the flow's `from`, in nanoseconds.
    pub(crate) fn last_sent(&self, flow: &Flow) -> Option<u64> {
        let FlowEnd::Messages(from) = &flow.from else { return None };
        let is_source = |node: Name| {
            let service = judge::service_of(node);
            self.plan.program(service).is_none()
                && self.plan.producers.iter().any(|producer| producer.name == service && producer.topic == *from)
        };
        self.history.last_sent.iter().filter(|(node, _)| is_source(**node)).map(|(_, at)| *at).max()
    }

    pub(crate) fn is_query(&self, end: &FlowEnd) -> bool {
        matches!(end, FlowEnd::Facts(name) if self.server_of(name).is_some())
    }

    /// The server on which the query with this name has run.
    pub(super) fn server_of(&self, query: &str) -> Option<Name> {
        let (_, server) = self.history.queries.iter().find(|(name, _)| name.as_str() == query)?;
        Some(*server)
    }
}
