//! Keeps the parts of a case that outlast its flow's items.

use outcome::Behaviour;

use crate::fate::{Anomaly, Case};
use crate::ids::{FlatFields, flatten};
use crate::matching::Comparison;

/// One case of a flow.
pub struct CaseTraits {
    pub signature: String,
    /// The content of the case's item. Empty for an aggregate, whose cases belong to no particular input.
    pub item: FlatFields,
    /// The signature, the fields with wrong values, and the last effect.
    pub traits: Behaviour,
    /// Whether the input lacks its output or has a wrong one, which explains its other differences.
    pub has_fate: bool,
}

impl CaseTraits {
    pub fn new(signature: String, case: &Case<'_>, comparison: &Comparison<'_>, is_aggregate: bool) -> CaseTraits {
        let group = &comparison.groups[&case.id];
        let failed_checks = group.mismatches.iter().flat_map(|mismatch| mismatch.failed.iter().copied());
        let failed_checks = failed_checks.chain(group.deviation.iter().map(|deviation| deviation.check));
        let mut traits = Behaviour::from([signature.clone()]);
        traits.extend(failed_checks.map(|check| format!("{signature}: {}", check.field())));
        if let Some(effect) = &case.last_effect {
            traits.insert(format!("{signature}: ends at {}", steps::labels::stable_name(&effect.place)));
        }
        let item = if is_aggregate { FlatFields::new() } else { flatten(case.item) };
        CaseTraits {
            signature,
            item,
            traits,
            has_fate: case.anomaly.fate().is_some() || case.anomaly == Anomaly::Unexpected,
        }
    }
}
