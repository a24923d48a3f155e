//! Describes an input by the last thing that the services did for it, and by its output that has other values.

use plan::matching::ValueCheck;

use super::description::{Description, Detail};
use super::phrases::{quote, stored};
use crate::fate::{Case, LastEffect, Overwrite, Sign};
use crate::ids::values;
use crate::item::Stamp;
use crate::matching::Mismatch;

pub fn last_effect(description: &Description<'_>, case: &Case<'_>) -> Detail {
    let mismatches = &description.matching.comparison.groups[&case.id].mismatches;
    let mut clauses = Vec::new();
    let mut evidence = Vec::new();
    if let Some(mismatch) = mismatches.first() {
        clauses.push(mismatch_clause(mismatch));
        evidence.push(mismatch.output.stored);
    }
    if let Some(Overwrite { service, step, stamp, finished, .. }) = &case.overwrite {
        clauses.push(format!(
            "it had the usual row at {finished}, until {service} got it again and sent `{step}` at {stamp}"
        ));
        evidence.extend([*finished, *stamp]);
    } else if let Some(effect) = &case.last_effect {
        clauses.push(effect_clause(effect));
        evidence.push(effect.stamp);
    }
    // The stamp of a row is that of the final read, which explains nothing.
    let is_of_row = |stamp: Stamp| {
        mismatches.iter().any(|Mismatch { output, .. }| output.location.is_row() && output.stored == stamp)
    };
    evidence.retain(|stamp| !is_of_row(*stamp));
    let text =
        format!("The first, with {}, {}; {}", description.id(&case.id), stored(case.item), clauses.join(", and "));
    Detail { text, evidence }
}

/// For example `it is still in orders.wait, which it entered at 5.000 s`.
pub fn effect_clause(LastEffect { sign, place, stamp }: &LastEffect) -> String {
    match sign {
        Sign::StillStored => format!("it is still in {place}, which it entered at {stamp}"),
        Sign::OtherMessage(service) => {
            format!("at {stamp} {service} wrote a message to {place} that finished inputs do not have")
        }
        Sign::OtherRequest(service) => {
            format!("at {stamp} {service} sent a request `{place}` that finished inputs do not have")
        }
        Sign::LacksWrite(write) => format!("it lacks the `{write}` that finished inputs have"),
    }
}

/// For example ``its row has paid `20` instead of `10` ``.
fn mismatch_clause(mismatch: &Mismatch<'_>) -> String {
    let check = mismatch.failed[0];
    let field = check.field();
    let noun = if mismatch.output.location.is_row() { "row" } else { "output" };
    let Some(found) = values(mismatch.output, field).into_iter().next() else {
        return format!("its {noun} has no {field}");
    };
    let required = match (check, &mismatch.expected) {
        (ValueCheck::Contains(..), Some(text)) => format!("without {}", quote(text)),
        (ValueCheck::Same(_), Some(first)) => format!("in a repeat, and had {} at first", quote(first)),
        (_, Some(value)) => format!("instead of {}", quote(value)),
        (ValueCheck::Passes(filter), _) if !filter.one_of.is_empty() => {
            format!("instead of `{}`", filter.one_of.join("` or `"))
        }
        _ => format!("against the flow's {}", check.to_toml()),
    };
    format!("its {noun} has {field} {} {required}", quote(&found))
}
