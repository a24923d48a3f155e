//! Folds the events that flows need on any cluster: the stops of services, and their dead letters.

use std::collections::BTreeMap;

use trace::{Abandonment, Event, EventKind, Name, Phase, StopReason};

use super::item::Stamp;
use crate::failing::RecordId;
use crate::service_rows::service_of;

/// The history of the services that work on flows.
#[derive(Default)]
pub struct History {
    /// The beginning of the final read.
    pub(super) verify: Option<Stamp>,
    /// The ends of processes before the final read.
    pub(super) stops: Vec<Stop>,
    /// The destination of each record that a consumer has dead-lettered, by service and [`RecordId::hash`].
    pub(super) dead_letters: BTreeMap<(&'static str, u64), (Name, Stamp)>,
}

/// The end of a node's process.
#[derive(Clone, Copy)]
pub struct Stop {
    pub node: Name,
    pub reason: StopReason,
    pub stamp: Stamp,
}

impl History {
    /// Folds in an event.
    pub fn observe(&mut self, event: &Event) {
        let stamp = Stamp::of(event);
        match event.kind {
            EventKind::PhaseBegan { phase: Phase::Verify } => self.verify = Some(stamp),
            EventKind::NodeStopped { reason } if self.verify.is_none() => {
                self.stops.push(Stop { node: event.node, reason, stamp });
            }
            EventKind::RecordAbandoned { producer, sequence, action: Abandonment::DeadLettered, to, .. } => {
                self.dead_letters.insert((service_of(event.node), RecordId::of(producer, sequence).hash), (to, stamp));
            }
            EventKind::MessageAbandoned { message, action: Abandonment::DeadLettered, to, .. } => {
                self.dead_letters.insert((service_of(event.node), message), (to, stamp));
            }
            _ => {}
        }
    }
}
