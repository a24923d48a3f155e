//! Records all that is unusual about each failed input, so that accepting one behaviour does not accept another.

use std::collections::{BTreeMap, BTreeSet};

use outcome::Behaviour;

use super::reference;
use super::result::FlowResult;
use crate::describe;
use crate::reference::Compared;

/// The inputs that lack an output of a flow, or have a wrong one.
pub fn inputs_with_fate(results: &[FlowResult], compared: &Compared) -> BTreeSet<usize> {
    let cases = results.iter().flat_map(|result| &result.cases).filter(|case| case.has_fate);
    cases.flat_map(|case| compared.owners.of(&case.item)).collect()
}

/// Gives each violation the behaviours of its inputs. Without a reference, a behaviour has only the traits of one case.
pub fn record(results: &mut [FlowResult], compared: Option<&Compared>) {
    let is_violated = |signature: &String| {
        results.iter().flat_map(|result| &result.findings).any(|finding| finding.signature == *signature)
    };
    // The signatures and the traits of each input, and then those of the cases that belong to none.
    let mut of_inputs: BTreeMap<usize, (BTreeSet<String>, Behaviour)> = BTreeMap::new();
    let mut others = Vec::new();
    for case in results.iter().flat_map(|result| &result.cases).filter(|case| is_violated(&case.signature)) {
        let inputs = compared.map(|compared| compared.owners.of(&case.item)).unwrap_or_default();
        if inputs.is_empty() {
            others.push((BTreeSet::from([case.signature.clone()]), case.traits.clone()));
        }
        for input in inputs {
            let (signatures, traits) = of_inputs.entry(input).or_default();
            signatures.insert(case.signature.clone());
            traits.extend(case.traits.iter().cloned());
        }
    }
    for difference in compared.iter().flat_map(|compared| &compared.differences) {
        let (signatures, traits) = of_inputs.entry(difference.input).or_default();
        signatures.insert(reference::signature(difference));
        traits.insert(describe::behaviour_of(difference));
    }
    let all: Vec<_> = of_inputs.into_values().chain(others).collect();
    for result in results {
        let Some(record) = &mut result.record else { continue };
        for signature in result.findings.iter().map(|finding| &finding.signature) {
            let behaviours = all.iter().filter(|(signatures, _)| signatures.contains(signature));
            record.behaviours.insert(signature.clone(), behaviours.map(|(_, traits)| traits.clone()).collect());
        }
    }
}
