//! Checks a flow's `values`: the fields that each output must have.

use bytes::Bytes;
use plan::matching::{Field, ValueCheck};

use super::comparison::{Comparison, Group, Mismatch};
use crate::ids::{Selection, has_word, values};
use crate::item::Item;

/// The difference up to which two amounts are equal, since sums of fractions are not exact.
const TOLERANCE: f64 = 1e-6;

/// The result of one check of one output.
struct Tested {
    holds: bool,
    /// The value that the check requires, if it computes one.
    expected: Option<Bytes>,
}

/// Moves the outputs that fail a check to the mismatches of their groups. A row that is still as `init` has left it is no output
/// at all; returns the number of those.
pub fn separate<'a>(comparison: &mut Comparison<'a>, checks: &'a [ValueCheck], initial: &Comparison<'_>) -> usize {
    if checks.is_empty() {
        return 0;
    }
    let mut unchanged = 0;
    for (id, group) in comparison.groups.iter_mut().filter(|(_, group)| !group.inputs.is_empty()) {
        let initial_rows = initial.groups.get(id).map_or(&[][..], |rows| &rows.outputs);
        for output in std::mem::take(&mut group.outputs) {
            match find_mismatch(checks, output, group, initial_rows) {
                None => group.outputs.push(output),
                Some(_) if initial_rows.iter().any(|row| row.value == output.value) => unchanged += 1,
                Some(mismatch) => group.mismatches.push(mismatch),
            }
        }
    }
    unchanged
}

fn find_mismatch<'a>(
    checks: &'a [ValueCheck],
    output: &'a Item,
    group: &Group<'_>,
    initial_rows: &[&Item],
) -> Option<Mismatch<'a>> {
    let mut mismatch = None;
    for check in checks {
        let Tested { holds, expected } = test(check, output, group, initial_rows);
        if !holds {
            mismatch.get_or_insert(Mismatch { output, failed: Vec::new(), expected }).failed.push(check);
        }
    }
    mismatch
}

fn test(check: &ValueCheck, output: &Item, group: &Group<'_>, initial_rows: &[&Item]) -> Tested {
    let found = values(output, check.field());
    match check {
        ValueCheck::Passes(filter) => {
            let holds = Selection::new(std::slice::from_ref(filter)).selects(output) == Ok(true);
            Tested { holds, expected: None }
        }
        ValueCheck::Copy(_, source) => test_against_inputs(group, source, |input, sent| {
            let is_copy =
                |(sent, found)| sent == found || is_stored_as(input, sent, found) || is_stored_as(output, found, sent);
            sent.len() == found.len() && sent.iter().zip(&found).all(is_copy)
        }),
        ValueCheck::Contains(_, source) => {
            let is_found = |part: &Bytes| found.iter().any(|text| has_word(text, part));
            test_against_inputs(group, source, |_, sent| sent.iter().all(is_found))
        }
        ValueCheck::Change(field, amount) => {
            let start = initial_rows.first().and_then(|row| first_number(&values(row, field)));
            test_change(group, start.unwrap_or(0.0), *amount, first_number(&found))
        }
        ValueCheck::Same(field) => {
            // The group has the earlier outputs that passed. With several inputs, it is unknown which output repeats which.
            let first = if group.inputs.len() == 1 { group.outputs.first() } else { None };
            let expected = first.map(|first| values(first, field));
            Tested {
                holds: expected.as_ref().is_none_or(|first| *first == found),
                expected: expected.and_then(|first| first.into_iter().next()),
            }
        }
        ValueCheck::Present(_) => Tested { holds: !found.is_empty(), expected: None },
        _ => unreachable!("{check:?} has no test"),
    }
}

/// Any input of the group may be the output's own.
fn test_against_inputs(group: &Group<'_>, source: &Field, agrees: impl Fn(&Item, &[Bytes]) -> bool) -> Tested {
    let inputs = || group.inputs.iter().chain(&group.repeats);
    let holds = inputs().any(|input| agrees(input, &values(input, source)));
    Tested { holds, expected: inputs().flat_map(|input| values(input, source)).next() }
}

/// Whether `own` is a number that the item has in 32 bits, and that is the nearest such number to `other`.
fn is_stored_as(item: &Item, own: &Bytes, other: &Bytes) -> bool {
    let bits = |text: &Bytes| Some((first_number(std::slice::from_ref(text))? as f32).to_bits());
    bits(own).is_some_and(|own| item.envelope.float_bits.contains(&own) && bits(other) == Some(own))
}

/// Each required input must have added `amount`, and each optional one may have.
fn test_change(group: &Group<'_>, start: f64, amount: f64, found: Option<f64>) -> Tested {
    let value_after = |inputs: usize| start + amount * inputs as f64;
    let least = group.required().count().max(1);
    let is_found = |inputs| found.is_some_and(|found| (found - value_after(inputs)).abs() < TOLERANCE);
    Tested { holds: (least..=group.inputs.len()).any(is_found), expected: Some(value_after(least).to_string().into()) }
}

fn first_number(texts: &[Bytes]) -> Option<f64> {
    str::from_utf8(texts.first()?).ok()?.parse().ok()
}
