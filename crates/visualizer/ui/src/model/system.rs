//! Finds the kind of broker that recorded a trace, and declares the indexing that depends on it.

use plan::{Plan, System, Terms};
use state::ClusterState;
use trace::Event;

use super::{Awaited, ChannelState, Loss, Model};
use crate::system::{Support, Texts};

/// The parts of the model that depend on the kind of broker.
pub(crate) struct Indexing {
    /// Whether an event, and the state after it, show that this broker recorded the trace.
    pub recognizes: fn(&Event, &ClusterState) -> bool,
    /// The cluster before the first event.
    pub initial_state: fn(&Plan) -> ClusterState,
    /// The nodes that store the data of several brokers.
    pub stores: &'static [&'static str],
    /// Indexes an event that the state already includes. Not called for a change that a new leader reports again.
    pub push: fn(&mut Model, index: usize, &Event),
    /// The user's partitions or queues that exist in a state, in order.
    pub channels: fn(&Model, &ClusterState) -> Vec<ChannelState>,
    /// The acknowledged records that are missing at the end, as far as the brokers' events show them.
    pub losses: fn(&Model) -> Vec<Loss>,
    /// The kind of a producer's waits.
    pub awaited_by_writers: Awaited,
    /// The kind of a reader's waits.
    pub awaited_by_readers: Awaited,
}

impl Model {
    /// Takes the system from the events if the trace has no plan, as that of a served cluster. Until a system recognizes
    /// an event, the trace has the default one.
    pub(super) fn detect_system(&mut self, event: &Event) {
        if self.plan.is_none() {
            let recognizes = |system: &System| (Support::of(*system).indexing.recognizes)(event, self.last_state());
            self.system = System::ALL.iter().copied().find(recognizes).unwrap_or(self.system);
        }
    }

    /// The kind of broker that recorded the trace.
    pub fn system(&self) -> System {
        self.system
    }

    pub(crate) fn support(&self) -> &'static Support {
        Support::of(self.system)
    }

    pub(crate) fn terms(&self) -> Terms {
        Terms::of(self.system)
    }

    pub(crate) fn texts(&self) -> &'static Texts {
        &self.support().texts
    }

    /// The word for the units of network traffic. With queues, `messages` means their contents.
    pub fn frames_noun(&self) -> &'static str {
        self.texts().frames
    }
}
