//! Finds the totals that each input moves by the same amount.

use flows::inventory::{Entry, Inventory, Place, PlaceKind};

use crate::ids::{self, is_time};
use crate::names::{BOOKKEEPING, has_any, is_id};
use crate::way::{Way, exclusion};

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
pub fn is_column(field: &str) -> bool {
    !field.trim_start_matches("value.").trim_start_matches('.').contains('.')
}

fn sum(rows: &[Entry], field: &str) -> Option<f64> {
    let values = rows.iter().filter_map(|row| row.fields.get(field)).flatten();
    values.map(|value| value.parse::<f64>().ok().filter(|it| it.is_finite() && !is_time(value))).sum()
}

/// Removes the errors of adding fractions.
pub fn rounded(number: f64) -> f64 {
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
