//! Finds the tables that follow another one, as a read model or a search index does. Many inputs change the same rows of both.

use std::collections::BTreeMap;

use flows::inventory::{Inventory, Place, PlaceKind};

use crate::ids::{self, common_value, is_time};
use crate::places::{exclusion, writes_rows};
use crate::totals::is_column;
use crate::values::is_circumstance;
use crate::way::Way;

/// A table whose rows end with the values of another's.
pub struct Replica<'a> {
    /// The table that is written first.
    pub source: &'a Place,
    pub copy: &'a Place,
    /// The column that identifies a row in both.
    pub key: &'a str,
    /// The other columns in which they agree.
    pub columns: Vec<&'a str>,
}

/// The pairs that agree at the end of both runs. Tables with a row for each input have flows instead.
pub fn find<'a>(way: &Way<'a>, run: &'a Inventory, later: &Inventory) -> Vec<Replica<'a>> {
    let mut tables: Vec<(usize, &Place)> = Vec::new();
    for place in run.places.iter().filter(|place| matches!(place.kind, PlaceKind::Rows(..))) {
        if let Some(first_write) = way.steps.iter().position(|step| writes_rows(step, place))
            && way.stop_at(place).is_none()
            && exclusion(place).is_none()
        {
            tables.push((first_write, place));
        }
    }
    tables.sort_by_key(|(first_write, _)| *first_write);

    let in_later = |place: &Place| later.places.iter().find(|other| *other == place);
    let mut replicas = Vec::new();
    for (index, (_, copy)) in tables.iter().enumerate() {
        if way.totals.iter().any(|total| total.place == *copy) {
            continue;
        }
        let Some(mut replica) = tables[..index].iter().find_map(|(_, source)| Replica::of(source, copy)) else {
            continue;
        };
        let Some((later_source, later_copy)) = in_later(replica.source).zip(in_later(copy)) else { continue };
        replica.columns.retain(|column| agree(later_source, later_copy, replica.key, column));
        // Values that further inputs leave as they are could agree by chance.
        let has_changed = |column: &&str| !agree(copy, later_copy, replica.key, column);
        if replica.columns.iter().any(has_changed) {
            replicas.push(replica);
        }
    }
    replicas
}

impl<'a> Replica<'a> {
    fn of(source: &'a Place, copy: &'a Place) -> Option<Replica<'a>> {
        let fields = ids::fields(&source.entries).into_iter().map(String::as_str);
        let fields: Vec<&str> = fields.filter(|field| is_column(field) && *field != "value").collect();
        let key = fields.iter().copied().find(|field| agree(source, copy, field, field))?;
        let is_copied = |column: &&str| {
            let is_a_time = common_value(&[&source.entries[0]], column).is_some_and(|value| is_time(value));
            *column != key && !is_a_time && !is_circumstance(column) && agree(source, copy, key, column)
        };
        Some(Replica { source, copy, key, columns: fields.into_iter().filter(is_copied).collect() })
    }
}

/// Whether both tables have the same keys, each in one row, and the same value of a column for each.
fn agree(one: &Place, other: &Place, key: &str, column: &str) -> bool {
    let values = by_key(one, key, column);
    values.is_some() && values == by_key(other, key, column)
}

fn by_key<'a>(table: &'a Place, key: &str, column: &str) -> Option<BTreeMap<&'a String, &'a String>> {
    let pairs = table.entries.iter().map(|row| common_value(&[row], key).zip(common_value(&[row], column)));
    let values: BTreeMap<&String, &String> = pairs.collect::<Option<_>>()?;
    if !values.is_empty() && values.len() == table.entries.len() { Some(values) } else { None }
}
