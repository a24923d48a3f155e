//! Defines the result of one flow.

use std::collections::BTreeSet;

use bytes::Bytes;
use judge::Finding;
use outcome::FlowRecord;
use outcome::causes::Cause;
use trace::{Journey, Name};

use super::held::HeldInput;
use super::traits::CaseTraits;
use crate::fate::{Detours, Timeline};

/// The result of one flow.
#[derive(Default)]
pub struct FlowResult {
    /// For example `orders to invoices`.
    pub name: String,
    /// One violation for each kind of anomaly.
    pub findings: Vec<Finding>,
    /// The journeys of the violations, by signature.
    pub journeys: Vec<(String, Journey)>,
    /// The reason why the flow could not be judged, or only in part.
    pub vacuity: Option<String>,
    /// The flow with its counts, if it holds.
    pub success: Option<String>,
    /// `None` if nothing could be compared.
    pub record: Option<FlowRecord>,
    /// The times of the inputs and their outputs.
    pub timeline: Timeline,
    /// Sentences about the flow's program, if it has stopped working.
    pub standstill: Option<String>,
    pub(super) held_input: Option<HeldInput>,
    pub(super) detours: Detours,
    /// The rows among the outputs that have other values than the flow requires.
    pub(super) mismatched_rows: BTreeSet<Bytes>,
    pub(super) cases: Vec<CaseTraits>,
    pub(super) checks: u64,
    pub(super) violations: u64,
    pub(super) allowed: u64,
}

impl FlowResult {
    pub(super) fn vacuous(name: &str, reason: String) -> FlowResult {
        FlowResult { name: name.to_owned(), vacuity: Some(reason), ..FlowResult::default() }
    }

    /// Adds a violation that a later check has found.
    pub fn add_violation(&mut self, finding: Finding) {
        self.findings.push(finding);
        self.violations += 1;
        self.success = None;
    }

    /// Whether an input in this topic or queue, or without one in any, has its output and is not finished.
    pub fn has_held_input_in(&self, place: Option<Name>) -> bool {
        self.held_input.as_ref().is_some_and(|held| place.is_none() || held.place == place)
    }

    /// Makes that input the example of the violation with this signature.
    pub fn explain_with_held_input(&mut self, signature: &str) {
        if let Some(HeldInput { cause, journey, .. }) = &self.held_input
            && self.journeys.iter().all(|(explained, _)| explained != signature)
        {
            self.add_causes(signature, vec![cause.clone()], journey.clone());
        }
    }

    /// The first cause is that of the journey.
    pub(super) fn add_causes(&mut self, signature: &str, causes: Vec<Cause>, journey: Journey) {
        let record = self.record_mut();
        if let Some(mistake) = &journey.mistake {
            record.mistakes.insert(signature.to_owned(), mistake.clone());
        }
        record.causes.insert(signature.to_owned(), causes);
        self.journeys.push((signature.to_owned(), journey));
    }

    pub(super) fn record_mut(&mut self) -> &mut FlowRecord {
        self.record.as_mut().expect("a flow with an input has its counts")
    }

    /// Keeps an earlier reason, which is the more basic one.
    pub fn add_vacuity(&mut self, reason: String) {
        self.vacuity.get_or_insert(reason);
        self.success = None;
    }
}
