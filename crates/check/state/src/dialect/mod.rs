//! Recognises the system of a trace, and chooses its wording. Each broker's module defines its own [`Dialect`].

mod activemq;
mod kafka;
mod rabbitmq;

use plan::{Plan, System};
use trace::{Event, EventKind};

use crate::describe::{MessageNames, by_id};
use crate::fold::ClusterState;
use crate::obstacles::{Diagnosis, StopTimes};

/// The events by which a system is recognised, and its words for events.
pub(crate) struct Dialect {
    /// Whether no other system records this event.
    pub is_own_event: fn(&EventKind) -> bool,
    /// Describes an event in one line, without its time or node.
    pub describe: fn(&EventKind, MessageNames<'_>) -> String,
    /// The setting or key that lists the brokers to which a client first connects.
    pub address_setting: &'static str,
    /// All settings that the diagnosis of a wait can name.
    pub wait_settings: &'static [&'static str],
    /// Finds a broker that runs, and waits for others before it serves.
    pub diagnose_start: fn(&Plan, &ClusterState, &StopTimes) -> Option<Diagnosis>,
}

impl Dialect {
    pub fn of(system: System) -> &'static Dialect {
        match system {
            System::Kafka => &kafka::DIALECT,
            System::RabbitMq => &rabbitmq::DIALECT,
            System::ActiveMq => &activemq::DIALECT,
        }
    }
}

/// Describes an event in one line, without its time or node. RabbitMQ and ActiveMQ share most kinds of event, but not the words.
pub fn describe(system: System, kind: &EventKind) -> String {
    describe_with_names(system, kind, &by_id)
}

/// As [`describe`], with the name that `name_of` gives in place of the id of a queue's message.
pub fn describe_with_names(system: System, kind: &EventKind, name_of: &dyn Fn(u64) -> String) -> String {
    (Dialect::of(system).describe)(kind, name_of)
}

/// The system whose brokers recorded these events. Without brokers' events, ActiveMQ looks like RabbitMQ; the plan knows better.
pub fn system_of(events: &[Event]) -> System {
    let owner = |event: &Event| System::ALL.iter().copied().find(|it| (Dialect::of(*it).is_own_event)(&event.kind));
    let has_queue_events = || events.iter().any(|event| matches!(event.kind, trace::queue_events!()));
    let guess = || if has_queue_events() { System::RabbitMq } else { System::Kafka };
    events.iter().find_map(owner).unwrap_or_else(guess)
}
