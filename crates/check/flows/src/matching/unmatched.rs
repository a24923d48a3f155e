//! Decides whether inputs whose ids are unknown explain the outputs that match no input.
//!
//! If the service generates the ids and reports them in its responses, each attempt whose response was lost may have left such
//! an output. Only the numbers can be compared.

use std::collections::BTreeMap;

use bytes::Bytes;
use plan::matching::Per;
use plan::{Flow, Times};

use super::comparison::{Comparison, Entry};
use crate::item::{End, Stamp};

/// The explanation of the outputs that match no input.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unmatched {
    /// Each may belong to an input whose id is unknown, and that would not violate the flow.
    Permitted,
    /// Each may belong to such an input, but may as well be a duplicate that a retry has caused.
    Ambiguous,
    /// Only retries can explain their number, so one is a duplicate.
    Retried,
    /// Nothing explains their number.
    Unexpected,
}

/// The value that requests share if they are one input.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum InputKey<'a> {
    Identity(&'a Bytes),
    /// A request that counts by itself.
    Request(Stamp),
}

/// The attempts of the requests that are one input.
#[derive(Default)]
struct Attempts {
    /// The attempts whose responses were lost.
    uncertain: usize,
    /// The first id in their responses that an output has.
    matched_id: Option<Bytes>,
}

/// `count` is the number of ids that only outputs have. `selected` has the inputs that pass `where`.
pub fn explain(
    count: usize,
    flow: &Flow,
    inputs: &End,
    selected: &[Entry<'_>],
    comparison: &Comparison<'_>,
) -> Unmatched {
    if count == 0 {
        return Unmatched::Permitted;
    }
    let Some(unreported) = inputs.unreported else { return Unmatched::Permitted };
    let uncertain = uncertain_inputs(flow, inputs, selected, comparison);
    let uncertain_attempts: usize = uncertain.iter().map(|attempts| attempts.uncertain).sum();
    let needed = count.div_ceil(most_ids_of_one_input(selected));
    let may_repeat =
        uncertain.iter().any(|attempts| attempts.matched_id.is_some() || attempts.uncertain.min(needed) > 1);
    if needed > unreported + uncertain_attempts {
        Unmatched::Unexpected
    } else if !may_repeat || flow.times == Times::AtLeastOnce || flow.per == Per::Id {
        Unmatched::Permitted
    } else if needed > unreported + count_possibly_without_output(&uncertain, comparison) {
        Unmatched::Retried
    } else {
        Unmatched::Ambiguous
    }
}

/// The attempts of each input that has lost a response with its id.
fn uncertain_inputs(flow: &Flow, inputs: &End, selected: &[Entry<'_>], comparison: &Comparison<'_>) -> Vec<Attempts> {
    let mut by_input: BTreeMap<InputKey, Attempts> = BTreeMap::new();
    for (request, reader) in selected.iter().filter(|(_, reader)| reader.reads_response()) {
        let key = match inputs.identity(request) {
            Some(identity) if flow.per == Per::Input => InputKey::Identity(identity),
            _ => InputKey::Request(request.stored),
        };
        let attempts = by_input.entry(key).or_default();
        attempts.uncertain += inputs.uncertain_attempts(request);
        if attempts.matched_id.is_none() {
            let ids = reader.ids(request).unwrap_or_default();
            attempts.matched_id = ids.into_iter().find(|id| !comparison.groups[id].outputs.is_empty());
        }
    }
    by_input.into_values().filter(|attempts| attempts.uncertain > 0).collect()
}

/// If inputs with one id outnumber its outputs, any of them may be without one.
fn count_possibly_without_output(inputs: &[Attempts], comparison: &Comparison<'_>) -> usize {
    let mut assumed_by_id = BTreeMap::new();
    let mut count = 0;
    for attempts in inputs {
        let Some(id) = &attempts.matched_id else {
            count += 1;
            continue;
        };
        let group = &comparison.groups[id];
        let assumed = assumed_by_id.entry(id).or_insert(0);
        *assumed += 1;
        if group.outputs.len() + *assumed <= group.inputs.len() {
            count += 1;
        }
    }
    count
}

/// At least 1.
fn most_ids_of_one_input(inputs: &[Entry<'_>]) -> usize {
    inputs.iter().map(|(input, reader)| reader.ids(input).map_or(0, |ids| ids.len())).fold(1, usize::max)
}
