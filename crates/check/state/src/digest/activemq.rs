//! Collects ActiveMQ's changes during one chapter of the digest, and renders them as lines.

use std::collections::BTreeSet;

use sorted::Map;
use trace::{DeadLetter, Event, EventKind, Name, PublishFailure, RemovalReason, broker_id};

use crate::describe::activemq::{deletion_label, limit_label, removal_label};
use crate::digest::changes::Granularity;
use crate::digest::summary;
use crate::digest::timeline::{Step, Timeline, collapse};
use crate::fold::ClusterState;
use crate::story::Statement;

/// The changes to the primary, the lock, messages and clients since the chapter began.
#[derive(Default)]
pub(crate) struct ActiveMqChanges {
    primary: Timeline<Option<Name>>,
    /// The queue and id of the duplicates that a client has suppressed, until the broker removes them.
    suppressed: BTreeSet<(Name, u64)>,
    /// The time of the first occurrence, or of the last one for a cleared limit, and the number of occurrences.
    incidents: Map<Incident, (u64, u64)>,
}

/// An occurrence that gets one line in a chapter, however often it repeats.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Incident {
    LeaseExpired { holder: Name },
    TwoPrimaries { earlier: Name },
    SteppedDown { broker: Name },
    Limit { broker: Name, resource: Name, is_cleared: bool },
    Deleted { queue: Name, reason: Name },
    Removed { queue: Name, reason: RemovalReason, is_dead_letter: bool },
    Unrouted { topic: Name },
    SendFailed { client: Name, reason: PublishFailure },
    SuppressedByBroker { destination: Name },
    SuppressedByClient { queue: Name, is_dead_letter: bool },
    Redelivered { queue: Name },
}

impl ActiveMqChanges {
    /// Records an event that `state` already reflects.
    #[inline(never)]
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        self.primary.set(event.at, state.primary());
        if let Some(incident) = self.incident_of(event, state) {
            let (at, count) = self.incidents.entry(incident).or_insert((event.at, 0));
            *count += 1;
            // With the first time, a limit that was reached again and then cleared would seem to last.
            if matches!(incident, Incident::Limit { is_cleared: true, .. }) {
                *at = event.at;
            }
        }
    }

    fn incident_of(&mut self, event: &Event, state: &ClusterState) -> Option<Incident> {
        let (node, store) = (event.node, &state.queueing.store);
        Some(match event.kind {
            EventKind::StoreLockChanged { holder, reason, .. } if reason.as_str() == "lease-expired" => {
                Incident::LeaseExpired { holder }
            }
            EventKind::PrimaryChanged { is_primary: true } => {
                Incident::TwoPrimaries { earlier: *store.primaries.iter().rev().nth(1)? }
            }
            // A broker that still holds the lock is about to exit, which has its own line.
            EventKind::PrimaryChanged { is_primary: false } if store.lock_holder != Some(node) => {
                Incident::SteppedDown { broker: node }
            }
            EventKind::AlarmChanged { resource, active } => {
                Incident::Limit { broker: node, resource, is_cleared: !active }
            }
            EventKind::QueueDeleted { queue, reason, .. } => Incident::Deleted { queue, reason },
            EventKind::DuplicateSuppressed { queue, .. } if broker_id(node).is_some() => {
                Incident::SuppressedByBroker { destination: queue }
            }
            EventKind::DuplicateSuppressed { queue, message, .. } => {
                self.suppressed.insert((queue, message));
                return None;
            }
            EventKind::MessageRemoved { queue, message, reason, dead_letter, .. } if reason != RemovalReason::Acked => {
                let is_dead_letter = dead_letter != DeadLetter::No;
                match self.suppressed.remove(&(queue, message)) {
                    true => Incident::SuppressedByClient { queue, is_dead_letter },
                    false => Incident::Removed { queue, reason, is_dead_letter },
                }
            }
            EventKind::MessageRefused { queue, reason, .. } if reason.as_str() == "unroutable" => {
                Incident::Unrouted { topic: queue }
            }
            EventKind::PublishFailed { reason, .. } => Incident::SendFailed { client: node, reason },
            EventKind::MessageReceived { queue, redelivered: true, .. } => Incident::Redelivered { queue },
            _ => return None,
        })
    }

    /// Starts a new chapter from the current values.
    pub fn start_chapter(&mut self) {
        self.primary.start_chapter();
        self.incidents.clear();
    }

    /// The chapter's lines with their times, ordered by kind of change.
    pub fn render(&self, granularity: Granularity) -> Vec<(u64, Statement)> {
        let is_timed = granularity == Granularity::Timed;
        let steps = self.primary.steps();
        let of_primary = match is_timed {
            true => collapse(steps[1..].iter().map(|it| (it.at, describe_step(it))).collect(), || describe_net(steps)),
            false => describe_net(steps).map(|line| (0, line)).into_iter().collect(),
        };
        let mut lines: Vec<_> = of_primary.into_iter().map(|(at, text)| (at, Statement::Change(text))).collect();
        let incidents = self.incidents.iter().filter(|(it, _)| is_timed || !it.depends_on_schedule());
        lines.extend(summary::of_incidents(incidents.map(|(it, seen)| (it.statement(), *seen)), is_timed));
        lines
    }

    /// The role of a fault's target for the heading, such as ` (primary)`.
    pub fn role(target: Name, state: &ClusterState) -> String {
        match broker_id(target) {
            Some(_) if state.primary() == Some(target) => " (primary)".into(),
            Some(_) if state.standbys().contains(&target) => " (standby)".into(),
            _ => String::new(),
        }
    }
}

fn describe_step(step: &Step<Option<Name>>) -> String {
    step.value
        .map_or("there is no primary".into(), |broker| format!("{broker} has the store's lock, and is the primary"))
}

/// The digest does not name the broker that got the lock.
fn describe_net(history: &[Step<Option<Name>>]) -> Option<String> {
    let [first, .., last] = history else { return None };
    Some(match (first.value, last.value) {
        (None, None) => return None,
        (Some(_), None) => "there is no primary".into(),
        (None, Some(_)) => "there is a primary again".into(),
        (old, new) if old == new => "the same broker is the primary again".into(),
        _ => "another broker is the primary".into(),
    })
}

impl Incident {
    /// Whether the incident needs a message in flight at the instant of a fault, or a race between clients that reconnect.
    fn depends_on_schedule(self) -> bool {
        matches!(
            self,
            Incident::Unrouted { .. }
                | Incident::SendFailed { reason: PublishFailure::ConnectionLost, .. }
                | Incident::SuppressedByBroker { .. }
                | Incident::SuppressedByClient { .. }
                | Incident::Redelivered { .. }
        )
    }

    fn statement(self) -> Statement {
        let fate = |is_dead_letter| if is_dead_letter { "moved to ActiveMQ.DLQ" } else { "dropped" };
        match self {
            Incident::LeaseExpired { holder } => {
                Statement::Change(format!("the store took its lock back from {holder}: the lease expired"))
            }
            Incident::TwoPrimaries { earlier } => {
                Statement::Change(format!("{earlier} still acts as the primary, without the lock"))
            }
            Incident::SteppedDown { broker } => {
                Statement::Change(format!("{broker} found its lock lost, and is a standby again"))
            }
            Incident::Limit { broker, resource, is_cleared: false } => {
                Statement::Change(format!("{broker} reached {}, which stops producers", limit_label(resource)))
            }
            Incident::Limit { broker, resource, is_cleared: true } => {
                Statement::Change(format!("{broker} is below {} again", limit_label(resource)))
            }
            Incident::Deleted { queue, reason } => {
                Statement::change_of(queue, format!("deleted: {}", deletion_label(reason)))
            }
            Incident::Removed { queue, reason, is_dead_letter } => {
                Statement::change_of(queue, format!("messages {}: {}", fate(is_dead_letter), removal_label(reason)))
            }
            Incident::Unrouted { topic } => Statement::change_of(topic, "messages reached no queue or subscription"),
            Incident::SendFailed { client, reason } => {
                let outcome = match reason {
                    PublishFailure::Nacked | PublishFailure::Returned => "rejected by the broker",
                    PublishFailure::ConnectionLost => "left without a response by a lost connection",
                    PublishFailure::BufferFull => "refused by its full buffer",
                };
                Statement::change_of(client, format!("sends {outcome}"))
            }
            Incident::SuppressedByBroker { destination } => {
                Statement::change_of(destination, "duplicates suppressed by the broker")
            }
            Incident::SuppressedByClient { queue, is_dead_letter } => Statement::change_of(
                queue,
                format!("redeliveries taken for duplicates by the client, and {}", fate(is_dead_letter)),
            ),
            Incident::Redelivered { queue } => Statement::change_of(queue, "messages redelivered"),
        }
    }
}
