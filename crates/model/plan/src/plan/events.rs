//! Defines the kinds of protocol event that `events(KIND)` counts. Each system has its table in `systems/`.

use crate::values::random::Stream;
use crate::{Argument, Comparison, Condition, Duration, FaultType, Operator, Plan, Selector, System, Target};

/// A kind of protocol event, after which a fault can fire.
#[derive(Debug)]
pub struct EventForm {
    /// The argument of `events`.
    pub name: &'static str,
    /// The description in `odradek explain`.
    pub meaning: &'static str,
    /// The nodes that emit the event.
    pub emitter: Role,
    /// The origin of the event.
    pub cause: Cause,
    /// The number of these events in one round of the protocol; 0 if the plan cannot have any.
    pub count: fn(&Plan) -> u64,
}

/// The part that a node has in a run. It decides which faults can act on the node, and which limit of `max_down` applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A broker.
    Broker,
    /// A member of the ZooKeeper ensemble or of KRaft's quorum.
    MetadataNode,
    /// Kafka's active controller: a metadata node with KRaft, and a broker with ZooKeeper.
    Controller,
    /// A broker or a metadata node.
    Machine,
    /// ActiveMQ's shared store.
    Store,
    /// A built-in client, or a user's service.
    Client,
    /// A program or a stub.
    Program,
}

/// Draws a node, and returns it with the time after which the cluster notices its loss.
pub type DrawNode = fn(&Plan, &mut Stream) -> (Selector, Duration);

/// The reason why an event or a request occurs. `[chaos]` adds the fault that it needs.
#[derive(Clone, Copy, Debug)]
pub enum Cause {
    /// The normal work of the cluster and its clients.
    Traffic,
    /// A node is lost for so long that the others notice.
    Failover(DrawNode),
    /// A node is cut off from the cluster, and goes on working for its clients until the others have replaced it.
    Split(DrawNode),
    /// A node is killed, and starts again soon.
    Restart(DrawNode),
    /// A node shuts down in order, and starts again soon.
    Shutdown(DrawNode),
    /// A fault of this kind, with any target.
    Fault(FaultType),
    /// Any of these causes.
    AnyOf(&'static [Cause]),
}

pub(crate) const fn event(
    name: &'static str,
    emitter: Role,
    cause: Cause,
    count: fn(&Plan) -> u64,
    meaning: &'static str,
) -> EventForm {
    EventForm { name, meaning, emitter, cause, count }
}

/// `count` if the plan can have the event, and else 0.
pub(crate) fn count_if(can_occur: bool, count: u64) -> u64 {
    if can_occur { count } else { 0 }
}

/// The events of programs and stubs, with every kind of broker.
#[rustfmt::skip] // one row per line
static OF_PROGRAMS: &[EventForm] = &[
    event("fact", Role::Program, Cause::Traffic, |plan| count_if(reports_facts(plan), 4), "A program, a stub or a user's service reported a fact."),
    event("http-request", Role::Program, Cause::Traffic, |plan| count_if(!plan.stubs.is_empty(), 4), "A stub received a request."),
    event("output", Role::Program, Cause::Traffic, |plan| count_if(plan.programs().any(|it| !it.facts.is_empty()), 4), "A program printed a line."),
];

/// The kind of event at which a `hold` has caught its frame.
pub const FRAME_HELD: &str = "frame-held";

/// The events of the network. `at_events` does not draw them, because they belong to the faults of `holds`.
static OF_NETWORK: &[EventForm] =
    &[event(FRAME_HELD, Role::Machine, Cause::Traffic, |_| 0, "A node sent the frame that a `hold` waits for.")];

fn reports_facts(plan: &Plan) -> bool {
    !plan.stubs.is_empty()
        || !plan.callers.is_empty()
        || plan.all_programs().any(|program| !program.facts.is_empty() || !program.files.is_empty())
}

impl System {
    /// The kinds of event that `events(KIND)` can count: those of the system, of the network and of programs.
    pub fn events(self) -> impl Iterator<Item = &'static EventForm> {
        self.catalogue().events.iter().chain(OF_NETWORK).chain(OF_PROGRAMS)
    }
}

impl Comparison {
    /// The kind of event that the comparison counts, and the time after the start of chaos from which it counts.
    pub fn counted_events(&self) -> Option<(&str, Duration)> {
        match &self.target {
            Target::Events(kind, since) => Some((kind, *since)),
            _ => None,
        }
    }
}

impl Condition {
    /// The condition `events(KIND, SINCE) >= COUNT`.
    pub fn events_at_least(system: System, kind: &str, since: Duration, count: i64) -> Condition {
        let function = system.catalogue().functions.iter().find(|function| function.argument == Argument::Event);
        Condition::Compare(Comparison {
            function: function.expect("every catalogue has a function for events"),
            target: Target::Events(kind.to_owned(), since),
            operator: Operator::GreaterOrEqual,
            value: count,
        })
    }

    /// The kind, the start and the count, if the condition has the form of [`Condition::events_at_least`].
    pub fn as_events_at_least(&self) -> Option<(&str, Duration, i64)> {
        let Condition::Compare(comparison @ Comparison { operator: Operator::GreaterOrEqual, .. }) = self else {
            return None;
        };
        comparison.counted_events().map(|(kind, since)| (kind, since, comparison.value))
    }

    /// Whether any comparison counts events.
    pub fn counts_events(&self) -> bool {
        self.comparisons().iter().any(|comparison| comparison.counted_events().is_some())
    }
}
