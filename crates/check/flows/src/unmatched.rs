//! Decides whether inputs whose ids are unknown explain the outputs that match no input.
//!
//! If the service generates the ids and reports them in its responses, each attempt whose response was lost may have left such
//! an output. Only the numbers can be compared.

use std::collections::BTreeMap;

use bytes::Bytes;
use plan::matching::Per;
use plan::{Flow, Times};

use crate::compare::{Comparison, Entry};
use crate::item::End;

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
    let Some(unreported) = inputs.unreported.filter(|_| count > 0) else { return Unmatched::Permitted };
    let mut requests: BTreeMap<_, Attempts> = BTreeMap::new();
    for (input, reader) in selected.iter().filter(|(_, reader)| reader.reads_response()) {
        let identity = inputs.identity(input).filter(|_| flow.per == Per::Input).ok_or(input.stored);
        let attempts = requests.entry(identity).or_default();
        attempts.uncertain += inputs.uncertain_attempts(input);
        let matched = reader.ids(input).into_iter().flatten().find(|id| !comparison.groups[id].outputs.is_empty());
        attempts.matched_id = attempts.matched_id.take().or(matched);
    }
    requests.retain(|_, it| it.uncertain > 0);
    let attempts = unreported + requests.values().map(|it| it.uncertain).sum::<usize>();
    // If inputs with one id outnumber its outputs, any of them may be without one.
    let mut assumed = BTreeMap::new();
    let mut may_lack_output = |id: &Bytes| {
        let (group, count) = (&comparison.groups[id], assumed.entry(id.clone()).or_insert(0));
        *count += 1;
        group.outputs.len() + *count <= group.inputs.len()
    };
    let without_output = requests.values().filter(|it| it.matched_id.as_ref().is_none_or(&mut may_lack_output));
    let without_output = unreported + without_output.count();
    let ids_per_input = selected.iter().flat_map(|(input, reader)| reader.ids(input)).map(|ids| ids.len()).max();
    let needed = count.div_ceil(ids_per_input.unwrap_or(1).max(1));
    let may_repeat = requests.values().any(|it| it.matched_id.is_some() || it.uncertain.min(needed) > 1);
    if needed > attempts {
        Unmatched::Unexpected
    } else if !may_repeat || flow.times == Times::AtLeastOnce || flow.per == Per::Id {
        Unmatched::Permitted
    } else if needed > without_output {
        Unmatched::Retried
    } else {
        Unmatched::Ambiguous
    }
}
