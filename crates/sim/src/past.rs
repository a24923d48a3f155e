//! What happened so far that conditions ask for and the folded state does not keep.

use sorted::Map;
use state::ClusterState;
use trace::{Event, EventKind, Name, Partition};

use crate::kafka::cause::ClientErrors;
use crate::kafka::hidden::Hidden;
use crate::kafka::marks::Marks;

/// The past of a run.
#[derive(Default)]
pub struct Past {
    /// Marks that it reached.
    pub marks: Marks,
    /// Offsets without records for readers.
    pub hidden: Hidden,
    /// Errors that stopped clients.
    pub client_errors: ClientErrors,
    /// Records that a client gave up on, by client, partition and error.
    failed: Map<(Name, Partition, Name), u64>,
    /// Writes that brokers answered with an error, by partition and error.
    refused: Map<(Partition, Name), u64>,
}

impl Past {
    /// Takes one event in; `before` is the state without it.
    pub fn observe(&mut self, event: &Event, before: &ClusterState) {
        self.marks.observe(event, before);
        self.hidden.observe(event);
        self.client_errors.observe(event, before);
        match &event.kind {
            EventKind::RecordFailed { partition, error, .. } | EventKind::RecordUnknown { partition, error, .. } => {
                *self.failed.entry((event.node, *partition, *error)).or_default() += 1;
            }
            EventKind::ProduceRefused { partition, error } => {
                *self.refused.entry((*partition, *error)).or_default() += 1;
            }
            _ => {}
        }
    }

    /// How many records clients gave up on, of those that `wanted` takes.
    pub fn failed(&self, wanted: impl Fn(&Name, &Partition, &Name) -> bool) -> u64 {
        let counts = self.failed.iter().filter(|((client, partition, error), _)| wanted(client, partition, error));
        counts.map(|(_, count)| count).sum()
    }

    /// How many writes brokers refused, of those that `wanted` takes.
    pub fn refused(&self, wanted: impl Fn(&Partition, &Name) -> bool) -> u64 {
        let counts = self.refused.iter().filter(|((partition, error), _)| wanted(partition, error));
        counts.map(|(_, count)| count).sum()
    }
}
