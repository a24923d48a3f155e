//! Holds what the sentences about one flow are made from.

use plan::{Flow, FlowEnd};

use super::phrases::labelled;
use crate::fate::{Inversion, Timeline};
use crate::history::{FaultSpan, Stop};
use crate::item::{Item, Stamp};
use crate::matching::Matching;

/// A service's stop is named with a case if it is at most this far from the input or its commit, in nanoseconds.
pub const MAX_STOP_DISTANCE: u64 = 30_000_000_000;

/// A flow with its items.
pub struct Description<'a> {
    pub flow: &'a Flow,
    pub matching: &'a Matching<'a>,
    /// The names of the services that read the inputs and write the outputs.
    pub service: String,
    /// The stops of those services, and of servers.
    pub stops: &'a [Stop],
    pub faults: &'a [FaultSpan],
    /// The flow's ends that are queries.
    pub queries: &'a [&'a FlowEnd],
    /// A clause about the work that still waited in the brokers at the end.
    pub backlog: Option<&'a str>,
    /// A clause about a request of those services that a broker has refused, such as a login.
    pub refusal: Option<&'a str>,
    /// Sentences about a program that has stopped working.
    pub standstill: Option<&'a str>,
    /// Whether that program's latest connection is open.
    pub is_connected: bool,
    pub timeline: &'a Timeline,
    pub inversions: &'a [Inversion<'a>],
}

/// Sentences without the last full stop, and the events that prove them.
pub struct Detail {
    pub text: String,
    pub evidence: Vec<Stamp>,
}

impl Detail {
    pub fn new(text: String, evidence: &[Stamp]) -> Detail {
        Detail { text, evidence: evidence.to_vec() }
    }
}

impl Description<'_> {
    /// The number of inputs that need an output.
    pub(super) fn input_count(&self) -> usize {
        self.matching.comparison.required_count()
    }

    /// The number of outputs without the rows of `init`. An output with several ids counts once for each.
    pub(super) fn output_count(&self) -> usize {
        let Matching { outputs, comparison, uncounted, .. } = self.matching;
        let with_id: usize = outputs.iter().map(|(output, reader)| reader.ids(output).map_or(0, |ids| ids.len())).sum();
        with_id + comparison.outputs_without_id.len() - uncounted.initial_rows
    }

    /// The inputs that `where` selects.
    pub(super) fn inputs(&self) -> impl Iterator<Item = &Item> {
        self.matching.selected.iter().map(|(input, _)| *input)
    }

    /// Names an id of the flow's inputs, as in ``key `customer-3` ``.
    pub(super) fn id(&self, id: &[u8]) -> String {
        labelled(&self.flow.part(0), id)
    }
}
