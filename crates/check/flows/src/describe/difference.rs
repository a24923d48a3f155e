//! Describes the inputs whose effects differ from those in the reference.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use plan::Reference;

use super::phrases::{count, quote, verb};
use crate::ids::FlatFields;
use crate::item::Stamp;
use crate::reference::{Change, Difference};

/// The number of one input's differences that a sentence lists.
const MAX_LISTED: usize = 3;

/// Describes the differences at one place by a headline and a detail. `compared` is the number of all inputs, and `arrival` that of
/// the first that differs.
pub fn differences(all: &[&Difference], compared: usize, arrival: Stamp) -> (String, String) {
    let first = all[0];
    let place = &first.place;
    let inputs = BTreeSet::from_iter(all.iter().map(|difference| difference.input)).len();
    let of_first = all.iter().filter(|difference| difference.input == first.input).take(MAX_LISTED);
    let clauses: Vec<String> = of_first.map(|difference| clause(difference)).collect();
    let (name, id) = &first.id;
    let entry = match &first.change {
        Change::Value { field, .. } | Change::NewIdempotencyKey(field) => Reference::entry_for(place, field),
        Change::Missing(_) | Change::Extra(_) => place.clone(),
    };
    let (compared, differ) = (count(compared, "input"), verb(inputs, "differs", "differ"));
    let headline = format!("{inputs} of {compared} {differ} from the undisturbed run in {place}");
    let detail = format!(
        "The first, with {name} {}, arrived at {arrival}; {}. If that may vary, add \"{entry}\" to `except` of the reference",
        quote(id.as_bytes()),
        clauses.join(", and "),
    );
    (headline, detail)
}

fn noun(difference: &Difference) -> &'static str {
    if difference.is_in_rows { "row" } else { "output" }
}

fn clause(difference: &Difference) -> String {
    let noun = noun(difference);
    let shown = |value: &Option<String>| value.as_ref().map_or("nothing".to_owned(), |text| quote(text.as_bytes()));
    match &difference.change {
        Change::Missing(fields) => format!("it lacks the {noun} {}", summary(fields)),
        Change::Extra(fields) => format!("it has a further {noun} {}", summary(fields)),
        Change::Value { field, expected, found, is_repeat } => {
            let item = if *is_repeat { "a repeat of its" } else { "its" };
            format!("{item} {noun} has {} in `{field}` instead of {}", shown(found), shown(expected))
        }
        Change::NewIdempotencyKey(field) => {
            format!("a repeat of its {noun} has another `{field}`, so the receiver takes it for a new one")
        }
    }
}

fn summary(fields: &FlatFields) -> String {
    let pairs: Vec<String> = fields.iter().map(|(name, value)| format!("{name}={value}")).collect();
    quote(pairs.join(" ").as_bytes())
}

/// Names a difference without the values that vary between inputs, so that an accepted finding can record it.
pub fn behaviour_of(difference: &Difference) -> String {
    let noun = noun(difference);
    let names = |fields: &FlatFields| fields.keys().cloned().collect::<Vec<_>>().join(", ");
    let change = match &difference.change {
        Change::Missing(fields) => format!("no {noun} with {}", names(fields)),
        Change::Extra(fields) => format!("a further {noun} with {}", names(fields)),
        Change::Value { field, expected, found, .. } => {
            format!("{field} is {}", describe_value(expected.as_deref(), found.as_deref()))
        }
        Change::NewIdempotencyKey(field) => format!("a repeat has another {field}"),
    };
    format!("{}: {change}", difference.place)
}

fn describe_value(expected: Option<&str>, found: Option<&str>) -> String {
    let Some(found) = found else { return "missing".to_owned() };
    let number = |text: &str| text.parse::<f64>().ok();
    match number(found).zip(expected.and_then(number)).and_then(|(found, expected)| found.partial_cmp(&expected)) {
        Some(Ordering::Greater) => "higher".to_owned(),
        Some(_) => "lower".to_owned(),
        None if found.contains(|character: char| character.is_ascii_digit()) => "another".to_owned(),
        None => quote(found.as_bytes()),
    }
}
