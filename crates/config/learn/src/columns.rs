//! Finds the columns that end with one value, and the totals that each input moves by the same amount.

use flows::inventory::{Entry, Inventory, Place, PlaceKind};

use crate::ids::{self, common_value, is_time};
use crate::names::{has_any, is_id, leaf};
use crate::way::{Stop, Way, exclusion, writes_rows};

/// The words in the names of numbers that a fault may change without harm.
const BOOKKEEPING: &str = "id seq sequence next last version v revision offset position attempt retry hit time at";

/// A field that has the same value in the rows of all inputs.
pub struct FinalValue<'a> {
    pub field: &'a str,
    pub value: &'a str,
    /// The number of rows that belong to no input, and have another value.
    pub exceptions: usize,
}

/// The sum of a field in a table that has no rows for single inputs.
pub struct Total<'a> {
    pub place: &'a Place,
    pub field: &'a str,
    /// The sum without inputs.
    pub initial: f64,
    /// The change for each input.
    pub amount: f64,
}

/// Whether a field is a column, or in Redis a field of a key's value.
fn is_column(field: &str) -> bool {
    !field.trim_start_matches("value.").trim_start_matches('.').contains('.')
}

/// The states that the application gives its rows. A copy of the input's value is none, and neither is a count of attempts.
pub fn final_values<'a>(way: &Way<'_>, stop: &Stop<'a>) -> Vec<FinalValue<'a>> {
    let (rows, input) = (stop.entries.concat(), way.stops[0].entries[0][0]);
    let is_update = |name: &str| has_any(name, "update modify");
    let is_updated = |field| {
        way.steps
            .iter()
            .any(|it| writes_rows(it, stop.place) && is_update(&it.name) && it.content.contains(leaf(field)))
    };
    let final_value = |field: &'a String| {
        let value = common_value(&rows, field)
            .filter(|it| !it.is_empty() && it.chars().all(|it| it.is_alphanumeric() || " _-".contains(it)))?;
        let is_sent = input.fields.iter().any(|(name, values)| {
            !name.starts_with("response") && values.contains(value) && (value != "1" || leaf(name) == leaf(field))
        });
        let is_flag = value == "1" && !has_any(field, &format!("{BOOKKEEPING} count try delivery"));
        let is_state = has_any(field, "status state")
            || (is_updated(field) && (is_flag || !value.contains(|it: char| it.is_ascii_digit())));
        let exceptions = stop.place.entries.iter().filter(|row| common_value(&[row], field) != Some(value)).count();
        (is_state && !is_sent && !is_time(value)).then_some(FinalValue { field, value, exceptions })
    };
    ids::fields(rows.iter().copied())
        .into_iter()
        .filter(|it| stop.has_rows() && is_column(it))
        .filter_map(final_value)
        .collect()
}

fn sum(rows: &[Entry], field: &str) -> Option<f64> {
    let values = rows.iter().filter_map(|row| row.fields.get(field)).flatten();
    values.map(|value| value.parse::<f64>().ok().filter(|it| it.is_finite() && !is_time(value))).sum()
}

/// Removes the errors of adding fractions.
fn rounded(number: f64) -> f64 {
    (number * 1e6).round() / 1e6 + 0.0
}

/// Compares the sums with those of the run without inputs. With several kinds of input, no change can be assigned to one.
pub fn add_totals<'a>(ways: &mut [Way<'a>], before: &Inventory, after: &'a Inventory) {
    let [way] = ways else { return };
    let tables = after.places.iter().filter(|it| matches!(it.kind, PlaceKind::Rows(..)) && exclusion(it).is_none());
    for place in tables.filter(|place| !has_any(&place.name, BOOKKEEPING)) {
        let initial_rows = before.places.iter().find(|it| it.kind == place.kind).map_or(&[][..], |it| &it.entries);
        let total = |field: &'a String| {
            let (initial, last) = (rounded(sum(initial_rows, field)?), rounded(sum(&place.entries, field)?));
            let amount = rounded((last - initial) / way.input_count() as f64);
            // The first input may have created the row, with a value that later ones leave as it is.
            let is_copy =
                way.stops[0].entries[0][0].fields.values().flatten().any(|it| it.parse() == Ok(last - initial));
            (amount != 0.0 && !is_copy && rounded(amount * 100.0).fract() == 0.0 && !generates_ids(place, way, last))
                .then_some(Total { place, field, initial, amount })
        };
        if place.entries.len() < initial_rows.len() + way.input_count() / 2 {
            let fields = ids::fields(&place.entries)
                .into_iter()
                .filter(|it| is_column(it) && !is_id(it) && !has_any(it, BOOKKEEPING));
            let totals = Vec::from_iter(fields.filter_map(total));
            way.totals.extend(totals);
        }
    }
}

/// Whether a place is a single number that equals the id of the last input. Such a counter may skip values.
fn generates_ids(place: &Place, way: &Way<'_>, sum: f64) -> bool {
    matches!(&place.entries[..], [only] if only.fields.len() == 1)
        && way.ids.iter().any(|id| id.values.last() == Some(&sum.to_string()))
}
