//! Keeps the history that conditions need and `ClusterState` does not hold.

use sorted::Map;
use state::ClusterState;
use trace::{Event, EventId, EventKind, Name, Partition};

use crate::event_counts::EventCounts;
use crate::kafka::client_errors::ClientErrors;
use crate::kafka::marks::Marks;
use crate::kafka::open_transactions::OpenTransactions;
use crate::kafka::skipped_offsets::SkippedOffsets;
use crate::load::LoadHistory;
use crate::queue::client_errors::QueueClientErrors;
use crate::queue::reached_limits::ReachedLimits;
use crate::takeovers::Takeovers;

/// Marks, skipped offsets and errors, accumulated since the start of the run.
#[derive(Default)]
pub struct ConditionHistory {
    pub marks: Marks,
    pub load: LoadHistory,
    pub takeovers: Takeovers,
    pub event_counts: EventCounts,
    pub skipped_offsets: SkippedOffsets,
    pub open_transactions: OpenTransactions,
    pub client_errors: ClientErrors,
    pub queue_client_errors: QueueClientErrors,
    pub reached_limits: ReachedLimits,
    /// Records that a client gave up on, by client, partition and error.
    failed: Map<(Name, Partition, Name), u64>,
    /// Writes that brokers rejected, by partition and error.
    refused: Map<(Partition, Name), u64>,
    /// The `FatalError` of each node that has not started since.
    fatal_errors: Map<Name, EventId>,
}

impl ConditionHistory {
    pub fn new(plan: &scenario::Plan) -> ConditionHistory {
        ConditionHistory { event_counts: EventCounts::new(plan), ..ConditionHistory::default() }
    }

    /// Applies an event. `before` is the cluster state before that event.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        self.marks.observe(event, before);
        self.load.observe(event, before);
        self.takeovers.observe(event, before);
        self.skipped_offsets.observe(event);
        self.open_transactions.observe(event);
        self.client_errors.observe(event, before);
        match &event.kind {
            EventKind::RecordFailed { partition, error, .. } | EventKind::RecordUnknown { partition, error, .. } => {
                *self.failed.entry((event.node, *partition, *error)).or_default() += 1;
            }
            EventKind::ProduceRefused { partition, error } => {
                *self.refused.entry((*partition, *error)).or_default() += 1;
            }
            trace::queue_events!() => {
                self.queue_client_errors.observe(event, before);
                self.reached_limits.observe(&event.kind);
            }
            EventKind::FatalError { .. } => drop(self.fatal_errors.insert(event.node, event.id)),
            EventKind::NodeStarted { .. } => drop(self.fatal_errors.remove(&event.node)),
            _ => {}
        }
    }

    /// The `FatalError` with which the node's latest process ended, if it did.
    pub fn fatal_error(&self, node: Name) -> Option<EventId> {
        self.fatal_errors.get(&node).copied()
    }

    /// Counts the records that clients gave up on, for the clients, partitions and errors that satisfy `is_match`.
    pub fn failed(&self, is_match: impl Fn(&Name, &Partition, &Name) -> bool) -> u64 {
        let counts = self.failed.iter().filter(|((client, partition, error), _)| is_match(client, partition, error));
        counts.map(|(_, count)| count).sum()
    }

    /// Counts the writes that brokers refused, for the partitions and errors that satisfy `is_match`.
    pub fn refused(&self, is_match: impl Fn(&Partition, &Name) -> bool) -> u64 {
        let counts = self.refused.iter().filter(|((partition, error), _)| is_match(partition, error));
        counts.map(|(_, count)| count).sum()
    }
}
