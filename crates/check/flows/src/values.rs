//! Checks a flow's `values`: the fields that each output must have.

use bytes::Bytes;
use plan::matching::ValueCheck;

use crate::compare::{Comparison, Group};
use crate::describe::quote;
use crate::item::Item;
use crate::part::{Selection, values};

/// The difference up to which two amounts are equal, since sums of fractions are not exact.
const TOLERANCE: f64 = 1e-6;

/// An output that fails a check.
pub struct Mismatch<'a> {
    pub output: &'a Item,
    /// Never empty.
    pub failed: Vec<&'a ValueCheck>,
    /// The value that the first check requires, if that depends on the input.
    expected: Option<Bytes>,
}

impl Mismatch<'_> {
    /// Whether the output is a row that only lacks its final state, and has no wrong amount or copy.
    pub fn is_unfinished_row(&self) -> bool {
        let is_state = |check: &&ValueCheck| matches!(check, ValueCheck::Passes(filter) if filter.numbers.is_empty());
        let is_absent = |check: &&ValueCheck| values(self.output, check.field()).is_empty();
        self.output.location.is_row() && self.failed.iter().all(|check| is_state(check) || is_absent(check))
    }

    /// For example ``its row has paid `20` instead of `10` ``.
    pub fn describe(&self) -> String {
        let (check, noun) = (self.failed[0], if self.output.location.is_row() { "row" } else { "output" });
        let (field, found) = (check.field(), values(self.output, check.field()));
        let required = match (check, &self.expected) {
            _ if found.is_empty() => return format!("its {noun} has no {field}"),
            (ValueCheck::Contains(..), Some(text)) => format!("without {}", quote(text)),
            (_, Some(value)) => format!("instead of {}", quote(value)),
            (ValueCheck::Passes(filter), _) if !filter.one_of.is_empty() => {
                format!("instead of `{}`", filter.one_of.join("` or `"))
            }
            _ => format!("against the flow's {}", check.to_toml()),
        };
        format!("its {noun} has {field} {} {required}", quote(&found[0]))
    }
}

/// Moves the outputs that fail a check to the mismatches of their groups. A row that is still as `init` has left it is no output
/// at all; returns the number of those.
pub fn separate<'a>(comparison: &mut Comparison<'a>, checks: &'a [ValueCheck], initial: &Comparison<'_>) -> usize {
    let mut unchanged = 0;
    for (id, group) in comparison.groups.iter_mut().filter(|(_, it)| !checks.is_empty() && !it.inputs.is_empty()) {
        let before = initial.groups.get(id).map_or(&[][..], |rows| &rows.outputs);
        for output in std::mem::take(&mut group.outputs) {
            let failures = checks.iter().filter_map(|check| Some((check, test(check, output, group, before).err()?)));
            let (failed, expected): (Vec<_>, Vec<_>) = failures.unzip();
            match expected.into_iter().next() {
                None => group.outputs.push(output),
                Some(_) if before.iter().any(|row| row.value == output.value) => unchanged += 1,
                Some(expected) => group.mismatches.push(Mismatch { output, failed, expected }),
            }
        }
    }
    unchanged
}

/// Any input of the group may be the output's own. The error has the expected value, if the check computes one.
fn test(check: &ValueCheck, output: &Item, group: &Group<'_>, before: &[&Item]) -> Result<(), Option<Bytes>> {
    let found = values(output, check.field());
    let compare = |source, agrees: &dyn Fn(&[Bytes]) -> bool| {
        let mut sent = group.inputs.iter().chain(&group.repeats).map(|input| values(input, source));
        let first = sent.clone().flatten().next();
        (sent.any(|sent| agrees(&sent)), first)
    };
    let (holds, expected) = match check {
        ValueCheck::Passes(filter) => (Selection::new(std::slice::from_ref(filter)).selects(output) == Ok(true), None),
        ValueCheck::Copy(_, source) => compare(source, &|sent| sent == found),
        ValueCheck::Contains(_, source) => compare(source, &|sent| {
            sent.iter().all(|part| found.iter().any(|text| crate::journey::has_word(text, part)))
        }),
        ValueCheck::Change(field, amount) => {
            let number = |texts: Vec<Bytes>| str::from_utf8(texts.first()?).ok()?.parse::<f64>().ok();
            let start = before.first().and_then(|row| number(values(row, field))).unwrap_or(0.0);
            let after = |inputs: usize| start + amount * inputs as f64;
            let (least, found) = (group.required().count().max(1), number(found));
            let is_found = |inputs| found.is_some_and(|found| (found - after(inputs)).abs() < TOLERANCE);
            ((least..=group.inputs.len()).any(is_found), Some(after(least).to_string().into()))
        }
        ValueCheck::Present(_) => (!found.is_empty(), None),
        _ => unreachable!("{check:?} has no test"),
    };
    if holds { Ok(()) } else { Err(expected) }
}
