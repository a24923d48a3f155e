//! Checks a flow's `aggregates`: the sums, counts and last values that follow from all inputs with one id.
//!
//! The later steps compare the numbers of inputs and outputs. So each group gets one output for each input that its value accounts for.

use std::collections::BTreeMap;

use bytes::Bytes;
use plan::Flow;
use plan::matching::{Aggregate, Field, ValueCheck};

use super::comparison::{Comparison, Deviation, Group, Mismatch};
use crate::ids::values;
use crate::item::{Item, Progress};

/// Amounts are whole numbers of this unit, since sums of fractions are not exact.
const UNITS_PER_ONE: f64 = 1e6;
/// The number of different sums above which the search for a subset ends.
const MAX_SUMS: usize = 20_000;

/// The meaning of one aggregate's value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Account {
    /// The value includes all finished inputs, and so many unfinished ones.
    Complete { unfinished: usize },
    /// The value lacks so many finished inputs.
    Lacks(usize),
    /// The value includes so many inputs twice.
    Repeats(usize),
    /// No choice of inputs gives the value.
    Wrong,
}

/// The part that an input has in its aggregate.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Finished,
    /// The input is required, but its service has not finished it, and so may not have counted it.
    Unfinished,
    Optional,
}

fn role(input: &Item) -> Role {
    match input.progress {
        Progress::Done(_) | Progress::Unknown => Role::Finished,
        Progress::Optional => Role::Optional,
        _ => Role::Unfinished,
    }
}

/// Replaces the outputs of each group. `initial` has the rows before the run. Without `compares_values`, all finished inputs count.
pub fn apply<'a>(comparison: &mut Comparison<'a>, flow: &'a Flow, initial: &Comparison<'_>, compares_values: bool) {
    comparison.groups.retain(|_, group| !group.inputs.is_empty());
    for (id, group) in &mut comparison.groups {
        let initial_rows = initial.groups.get(id).map_or(&[][..], |rows| &rows.outputs);
        let mut account = Account::Complete { unfinished: 0 };
        if compares_values {
            (account, group.deviation) = check_all(flow, id, group, initial_rows);
        }
        replace_outputs(group, account);
    }
}

/// The account of the first aggregate that deviates, or else the one with the fewest unfinished inputs.
fn check_all<'a>(
    flow: &'a Flow,
    id: &[u8],
    group: &Group<'_>,
    initial_rows: &[&Item],
) -> (Account, Option<Deviation<'a>>) {
    let mut fewest = usize::MAX;
    for check in &flow.values {
        let ValueCheck::Aggregate(field, aggregate) = check else { continue };
        let (account, found, expected) = match aggregate {
            Aggregate::Last(source) => check_last(group, field, source),
            _ => {
                let declared = flow.initial_value(field).map(|initial| to_units(initial.of(id)));
                let start = sum_of(initial_rows, field, 1.0).or(declared);
                check_sum(group, field, aggregate, start.unwrap_or(0))
            }
        };
        match account {
            Account::Complete { unfinished } => fewest = fewest.min(unfinished),
            _ => return (account, Some(Deviation { check, found, expected })),
        }
    }
    (Account::Complete { unfinished: fewest }, None)
}

fn replace_outputs(group: &mut Group<'_>, account: Account) {
    let finished = group.inputs.iter().filter(|input| role(input) == Role::Finished).count();
    let count = match account {
        Account::Complete { unfinished } => finished + unfinished,
        Account::Lacks(count) => finished - count,
        Account::Repeats(count) => group.inputs.len() + count,
        Account::Wrong => group.required().count().max(1),
    };
    // Amounts that add up to zero need no output.
    let output = group.outputs.last().copied().unwrap_or(group.inputs[0]);
    group.outputs = vec![output; count];
    if account == Account::Wrong
        && let Some(deviation) = &group.deviation
    {
        group.mismatches.push(Mismatch { output, failed: vec![deviation.check], expected: None });
    }
}

/// Returns the account, the value that was found, and the one that the required inputs give.
fn check_last(group: &Group<'_>, field: &Field, source: &Field) -> (Account, Option<String>, String) {
    let text =
        |item: &Item, field| values(item, field).first().map(|value| String::from_utf8_lossy(value).into_owned());
    let found = group.outputs.last().and_then(|output| text(output, field));
    let expected = group.required().last().and_then(|input| text(input, source)).unwrap_or_default();
    let mut unfinished = group.inputs.iter().filter(|input| role(input) == Role::Unfinished).count();
    for input in group.inputs.iter().rev() {
        if text(input, source) == found {
            return (Account::Complete { unfinished }, found, expected);
        }
        match role(input) {
            Role::Finished if group.outputs.is_empty() => return (Account::Lacks(1), found, expected),
            Role::Finished => return (Account::Wrong, found, expected),
            Role::Unfinished => unfinished -= 1,
            Role::Optional => {}
        }
    }
    (Account::Complete { unfinished: 0 }, found, expected)
}

/// Returns the same as [`check_last`]. The rows of a group are added up, and of its messages the last one counts.
fn check_sum(
    group: &Group<'_>,
    field: &Field,
    aggregate: &Aggregate,
    start: i128,
) -> (Account, Option<String>, String) {
    let has_messages = group.outputs.iter().any(|output| !output.location.is_row());
    let outputs = if has_messages { &group.outputs[group.outputs.len() - 1..] } else { &group.outputs[..] };
    let found = sum_of(outputs, field, 1.0);
    let amount = |input: &Item| match aggregate {
        Aggregate::Sum(source, factor) => sum_of(&[input], source, *factor).unwrap_or(0),
        Aggregate::Count(amount) => to_units(*amount),
        _ => unreachable!("{aggregate:?} is no sum"),
    };
    let amounts: Vec<(Role, i128)> = group.inputs.iter().map(|input| (role(input), amount(input))).collect();
    let required: i128 = amounts.iter().filter(|(role, _)| *role != Role::Optional).map(|(_, amount)| amount).sum();

    let mut account = account_for(found.unwrap_or(0) - start, &amounts);
    // A running total in a message, or one of rows in a table, does not show that an input is lost or repeated.
    let has_rows_as_inputs = group.inputs[0].location.is_row();
    if (has_messages || has_rows_as_inputs) && !matches!(account, Account::Complete { .. }) {
        account = Account::Wrong;
    }
    (account, found.map(to_text), to_text(start + required))
}

/// Explains a change of a sum by the amounts of its inputs.
fn account_for(change: i128, amounts: &[(Role, i128)]) -> Account {
    let (finished, open): (Vec<_>, Vec<_>) = amounts.iter().partition(|(role, _)| *role == Role::Finished);
    let rest = change - finished.iter().map(|(_, amount)| amount).sum::<i128>();
    let open = open.iter().map(|(role, amount)| (*amount, i64::from(*role == Role::Unfinished)));
    if let Some(unfinished) = best_subset(open, rest) {
        return Account::Complete { unfinished: unfinished as usize };
    }
    if let Some(score) = best_subset(finished.iter().map(|(_, amount)| (*amount, -1)), -rest) {
        return Account::Lacks(score.unsigned_abs() as usize);
    }
    // The first use of an open input is no repeat.
    let first_uses = amounts.iter().filter(|(role, _)| *role != Role::Finished).map(|(_, amount)| (*amount, 0));
    let repeats = amounts.iter().chain(amounts).map(|(_, amount)| (*amount, -1));
    match best_subset(first_uses.chain(repeats), rest) {
        Some(score) if score < 0 => Account::Repeats(score.unsigned_abs() as usize),
        _ => Account::Wrong,
    }
}

/// Among the subsets of these amounts that add up to `target`, the highest sum of their scores.
fn best_subset(amounts: impl Iterator<Item = (i128, i64)>, target: i128) -> Option<i64> {
    let amounts: Vec<(i128, i64)> = amounts.collect();
    let has_one_sign = amounts.iter().all(|(amount, _)| *amount >= 0) || amounts.iter().all(|(amount, _)| *amount <= 0);
    // The whole set and the empty one are the usual answers, and must be found however many sums there are.
    let whole = amounts.iter().fold((0, 0), |(sum, score), amount| (sum + amount.0, score + amount.1));
    let mut scores = BTreeMap::from([(0, 0)]);
    for (amount, score) in amounts {
        let extended: Vec<(i128, i64)> = scores.iter().map(|(sum, best)| (sum + amount, best + score)).collect();
        for (sum, score) in extended {
            if scores.len() < MAX_SUMS && (!has_one_sign || sum.abs() <= target.abs()) {
                let best = scores.entry(sum).or_insert(score);
                *best = score.max(*best);
            }
        }
    }
    let of_whole = if whole.0 == target { Some(whole.1) } else { None };
    scores.get(&target).copied().max(of_whole)
}

/// `None` if no item has a number in the field.
fn sum_of(items: &[&Item], field: &Field, factor: f64) -> Option<i128> {
    let number = |text: Bytes| str::from_utf8(&text).ok()?.parse::<f64>().ok().filter(|number| number.abs() < 1e24);
    let numbers = items.iter().flat_map(|item| values(item, field)).filter_map(number);
    numbers.map(|number| to_units(number * factor)).reduce(|sum, units| sum + units)
}

fn to_units(number: f64) -> i128 {
    (number * UNITS_PER_ONE).round().clamp(-1e30, 1e30) as i128
}

fn to_text(units: i128) -> String {
    (units as f64 / UNITS_PER_ONE).to_string()
}
