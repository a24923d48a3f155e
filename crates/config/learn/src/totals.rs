//! Finds the values that follow from many inputs: a sum, a count or the last value, for each shared key or for all.

use std::collections::{BTreeMap, BTreeSet};

use flows::inventory::{Entry, Inventory, Place, PlaceKind};
use plan::matching::Initial;
use plan::write::text;

use crate::ids::{self, Id, Reader, common_value, is_time};
use crate::names::{BOOKKEEPING, has_any, is_id, leaf};
use crate::places::exclusion;
use crate::stop::Stop;
use crate::way::Way;

/// The field that has the name of a hash's field, in the rows of a single hash of Redis.
pub const HASH_FIELD: &str = ".key";
/// The factors between units, such as euros and cents.
const FACTORS: [f64; 5] = [1.0, 100.0, 1000.0, 0.01, 0.001];

/// A field whose final value follows from the inputs.
#[derive(Clone)]
pub struct Total<'a> {
    pub place: &'a Place,
    pub field: &'a str,
    /// The index of the stop whose items are the inputs.
    pub from: usize,
    /// The shared key in those items, and its reader at the place. `None` if the value covers all inputs.
    pub key: Option<(&'a str, Reader)>,
    /// The value of [`HASH_FIELD`], if the rows are different totals.
    pub hash_field: Option<&'a str>,
    pub formula: Formula<'a>,
    /// The values before the first input, unless all are 0. The application itself may have written them.
    pub initial: Option<Initial>,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Formula<'a> {
    /// The sum of this field of the inputs, multiplied by the factor.
    Sum(&'a str, f64),
    /// This amount for each input.
    Count(f64),
    Last(&'a str),
}

/// The values of one field that a formula must give.
struct Groups<'a>(Vec<Group<'a>>);

/// The inputs with one key, and the values that they have left.
struct Group<'a> {
    key: Option<&'a String>,
    inputs: Vec<&'a Entry>,
    before: Vec<&'a String>,
    after: Vec<&'a String>,
}

impl<'a> Formula<'a> {
    /// The field of the inputs that the formula reads.
    pub fn source(self) -> Option<&'a str> {
        match self {
            Formula::Sum(source, _) | Formula::Last(source) => Some(source),
            Formula::Count(_) => None,
        }
    }

    pub fn to_toml(self, initial: Option<&Initial>) -> String {
        let initial = initial.map(|initial| format!(", initial = {}", initial.to_toml())).unwrap_or_default();
        match self {
            Formula::Sum(source, 1.0) => format!("{{ sum = {}{initial} }}", text(source)),
            Formula::Sum(source, factor) => format!("{{ sum = {}, factor = {factor}{initial} }}", text(source)),
            Formula::Count(amount) => format!("{{ count = {amount}{initial} }}"),
            Formula::Last(source) => format!("{{ last = {} }}", text(source)),
        }
    }

    /// The part of a way's line after the field's name.
    pub fn describe(self) -> String {
        match self {
            Formula::Sum(source, factor) => format!("{} {}", if factor < 0.0 { "-" } else { "+" }, leaf(source)),
            Formula::Count(amount) => format!("{amount:+}"),
            Formula::Last(source) => format!("= last {}", leaf(source)),
        }
    }
}

impl<'a> Total<'a> {
    /// The name of the field for a reader.
    pub fn name(&self) -> &'a str {
        self.hash_field.unwrap_or(leaf(self.field))
    }

    /// Whether the same formula holds in the way of another run.
    pub fn is_in(&self, way: &Way<'_>) -> bool {
        let is_same = |other: &Total<'_>| {
            (other.place, other.field, other.hash_field, other.formula)
                == (self.place, self.field, self.hash_field, self.formula)
        };
        way.totals.iter().any(is_same)
    }
}

/// Whether a field is a column, or in Redis a field of a key's value.
pub fn is_column(field: &str) -> bool {
    !field.trim_start_matches("value.").trim_start_matches('.').contains('.')
}

/// Removes the errors of adding fractions.
pub fn rounded(number: f64) -> f64 {
    (number * 1e6).round() / 1e6 + 0.0
}

fn number(text: &str) -> Option<f64> {
    text.parse::<f64>().ok().filter(|number| number.is_finite() && !is_time(text))
}

fn sum<'a>(values: impl IntoIterator<Item = &'a String>) -> Option<f64> {
    values.into_iter().map(|value| number(value)).sum()
}

/// Compares the places with those of the run without inputs. With several sources or histories, no change can be assigned to one message.
pub fn add_totals<'a>(ways: &mut [Way<'a>], before: &'a Inventory, after: &'a Inventory) {
    let [way] = ways else { return };
    if way.has_histories() {
        return;
    }
    for place in &after.places {
        let initial = before.entries_at(place);
        if may_have_totals(way, place, initial) {
            let totals = totals_at(way, place, initial);
            way.totals.extend(totals);
        }
    }
}

/// A table has totals if it has no row for each input. A message may have a running total.
fn may_have_totals(way: &Way<'_>, place: &Place, initial: &[Entry]) -> bool {
    let stop = way.stops[1..].iter().find(|stop| stop.place == place);
    match &place.kind {
        PlaceKind::Rows(_, table) => {
            // A counter that expires after a day still counts.
            let is_result = exclusion(place).is_none() || (table.expires && !has_any(&place.name, "cache cached lock"));
            let is_small = place.entries.len() < initial.len() + way.input_count() / 2 + 2;
            is_result && is_small && stop.is_none() && !has_any(&place.name, BOOKKEEPING)
        }
        PlaceKind::Messages => stop.is_some_and(|stop| stop.exclusion.is_none() && stop.count() == Some(1)),
        PlaceKind::Facts => false,
    }
}

fn totals_at<'a>(way: &Way<'a>, place: &'a Place, initial: &'a [Entry]) -> Vec<Total<'a>> {
    let mut totals = Vec::new();
    let is_value =
        |field: &&String| is_column(field) && !is_id(field) && !field.contains('(') && !has_any(field, BOOKKEEPING);
    for field in ids::fields(&place.entries).into_iter().filter(is_value) {
        let found = sources(way, place).into_iter().find_map(|from| {
            let unshared =
                Total { place, field, from, key: None, hash_field: None, formula: Formula::Count(1.0), initial: None };
            let keys = shared_keys(&way.stops[from], place);
            if keys.iter().any(|(_, reader)| reader.field == *field) {
                return Some(Vec::new());
            }
            let mut by_key = keys.into_iter().map(|key| Total { key: Some(key), ..unshared.clone() });
            if let Some(total) = by_key.find_map(|total| with_formula(way, total, initial)) {
                return Some(vec![total]);
            }
            let of_all = hash_fields(place).into_iter().map(|hash_field| Total { hash_field, ..unshared.clone() });
            let found: Vec<Total> = of_all.filter_map(|total| with_formula(way, total, initial)).collect();
            if found.is_empty() { None } else { Some(found) }
        });
        totals.extend(found.unwrap_or_default());
    }
    totals
}

/// The stops whose items may give a total, the best first. Rows on the same server must agree with it even if a request fails.
fn sources(way: &Way<'_>, place: &Place) -> Vec<usize> {
    let PlaceKind::Rows(server, _) = &place.kind else { return vec![0] };
    let has_one_row = |index: &usize| {
        let stop = &way.stops[*index];
        stop.has_rows() && stop.exclusion.is_none() && stop.count() == Some(1)
    };
    let is_beside = |index: &usize| matches!(&way.stops[*index].place.kind, PlaceKind::Rows(other, table) if other == server && !table.identifier.contains('*'));
    let (beside, others): (Vec<usize>, Vec<usize>) =
        (1..way.stops.len()).rev().filter(has_one_row).partition(is_beside);
    [beside, vec![0], others].concat()
}

/// The fields in which some items of a stop agree and others differ, each with the reader that finds all its values at the place.
fn shared_keys<'a>(from: &Stop<'a>, place: &Place) -> Vec<(&'a str, Reader)> {
    let mut keys = Vec::new();
    for field in varied_fields(from) {
        let values = BTreeSet::from_iter(from.entries.iter().filter_map(|entries| common_value(entries, field)));
        let is_amount = !is_id(field) && values.iter().all(|value| number(value).is_some());
        if !is_amount {
            let id = Id::with_values(&from.label, field, values.into_iter().cloned().collect());
            keys.extend(id.find_path_in(place).map(|reader| (field, reader)));
        }
    }
    keys
}

/// The fields that all items of a stop have, with several values that repeat.
fn varied_fields<'a>(from: &Stop<'a>) -> Vec<&'a str> {
    let is_varied = |field: &&String| {
        let values: Option<BTreeSet<_>> = from.entries.iter().map(|entries| common_value(entries, field)).collect();
        values.is_some_and(|values| {
            values.len() > 1 && 2 * values.len() <= from.entries.len() && !values.iter().any(|value| is_time(value))
        })
    };
    let fields = ids::fields(from.entries[0].iter().copied()).into_iter().filter(is_varied);
    fields
        .map(String::as_str)
        .filter(|field| !field.starts_with("response") && !field.contains('*') && *field != "value")
        .collect()
}

/// The names of a single hash's fields. One `None` for any other place, and if the names have digits, as periods do.
fn hash_fields(place: &Place) -> Vec<Option<&str>> {
    let is_hash = matches!(&place.kind, PlaceKind::Rows(_, table) if table.query.starts_with("HGETALL "));
    let names: Vec<&str> =
        place.entries.iter().filter_map(|row| common_value(&[row], HASH_FIELD)).map(String::as_str).collect();
    if !is_hash || names.iter().any(|name| name.contains(|character: char| character.is_ascii_digit())) {
        return vec![None];
    }
    names.into_iter().filter(|name| !is_id(name) && !has_any(name, BOOKKEEPING)).map(Some).collect()
}

/// The total with the first formula that gives all its values.
fn with_formula<'a>(way: &Way<'a>, total: Total<'a>, initial: &'a [Entry]) -> Option<Total<'a>> {
    let from = &way.stops[total.from];
    let groups = Groups::of(&total, from, initial)?;
    let mut fields = varied_fields(from);
    fields.retain(|field| total.key.as_ref().is_none_or(|(key, _)| key != field) && *field != "key");
    // A row keeps a field of its input in every state, but has a field such as `paid` only in the last.
    let input_fields = varied_fields(&way.stops[0]);
    let is_of_input = |field: &str| input_fields.iter().any(|own| leaf(own) == leaf(field));
    fields.sort_by_key(|field| (leaf(field) != total.name(), !is_of_input(field)));
    let has_rows = matches!(total.place.kind, PlaceKind::Rows(..));
    // Only a queue, and the records with one key, have an order that a service can keep.
    let is_ordered = total.from == 0
        && from.place.kind == PlaceKind::Messages
        && (!way.has_partitions || groups.0.iter().all(|group| common_value(&group.inputs, "key").is_some()));
    let sum = fields.iter().find_map(|source| Some(Formula::Sum(source, groups.factor(source)?)));
    let last = fields
        .iter()
        .find(|source| has_rows && is_ordered && groups.are_last(source))
        .map(|source| Formula::Last(source));
    let count = if generates_ids(total.place, way) { None } else { groups.amount().map(Formula::Count) };
    let formula = sum.or(last).or(count)?;
    let initial = if matches!(formula, Formula::Last(_)) { None } else { groups.initial() };
    Some(Total { formula, initial, ..total })
}

impl<'a> Groups<'a> {
    /// `None` if a key has no value.
    fn of(total: &Total<'a>, from: &Stop<'a>, initial: &'a [Entry]) -> Option<Groups<'a>> {
        let mut inputs: BTreeMap<Option<&String>, Vec<&Entry>> = BTreeMap::new();
        for entries in &from.entries {
            let key = total.key.as_ref().and_then(|(field, _)| common_value(entries, field));
            inputs.entry(key).or_default().push(entries[0]);
        }
        let mut groups = Vec::new();
        for (key, inputs) in inputs {
            let is_own = |entry: &&Entry| {
                let has_key =
                    total.key.iter().zip(key).all(|((_, reader), key)| reader.read(entry).contains(&key.as_str()));
                has_key
                    && total
                        .hash_field
                        .is_none_or(|name| common_value(&[entry], HASH_FIELD).is_some_and(|own| own == name))
            };
            let values = |entries: &'a [Entry]| -> Vec<&'a String> {
                entries.iter().filter(is_own).filter_map(|entry| entry.fields.get(total.field)).flatten().collect()
            };
            let mut group = Group { key, inputs, before: values(initial), after: values(&total.place.entries) };
            if total.place.kind == PlaceKind::Messages {
                group.before.clear();
                group.after = vec![group.after.pop()?];
            }
            if group.after.is_empty() {
                return None;
            }
            groups.push(group);
        }
        Some(Groups(groups))
    }

    /// `None` if all groups begin at 0.
    fn initial(&self) -> Option<Initial> {
        let starts: Vec<f64> = self.0.iter().map(|group| sum(group.before.iter().copied())).collect::<Option<_>>()?;
        let first = *starts.first()?;
        if starts.iter().any(|start| *start != first) {
            let ids = self.0.iter().map(|group| group.key.cloned().unwrap_or_default());
            return Some(Initial::ById(ids.zip(starts).collect()));
        }
        if first == 0.0 { None } else { Some(Initial::Same(first)) }
    }

    /// The one ratio of each group's change to the quantity that `of_inputs` gives.
    fn ratio(&self, of_inputs: impl Fn(&Group<'_>) -> Option<f64>) -> Option<f64> {
        let change = |group: &Group<'_>| Some(sum(group.after.iter().copied())? - sum(group.before.iter().copied())?);
        let first = self.0.first()?;
        let ratio = rounded(change(first)? / of_inputs(first)?);
        let holds = |group: &Group<'_>| {
            of_inputs(group)
                .zip(change(group))
                .is_some_and(|(quantity, change)| rounded(quantity * ratio - change) == 0.0)
        };
        if ratio != 0.0 && ratio.is_finite() && self.0.iter().all(holds) { Some(ratio) } else { None }
    }

    /// A single sum fits any factor, so it must have a usual one, or a whole one such as a price.
    fn factor(&self, source: &str) -> Option<f64> {
        let factor = self.ratio(|group| sum(group.inputs.iter().filter_map(|input| common_value(&[input], source))))?;
        if self.0.len() > 1 || FACTORS.contains(&factor.abs()) || rounded(factor * 100.0).fract() == 0.0 {
            Some(factor)
        } else {
            None
        }
    }

    fn amount(&self) -> Option<f64> {
        let amount = self.ratio(|group| Some(group.inputs.len() as f64))?;
        // The first input may have created the row, with a value that later ones leave as it is.
        let is_copy = |group: &Group<'_>| {
            group.inputs.len() > 1 && group.inputs[0].fields.values().flatten().any(|value| group.after == [value])
        };
        if rounded(amount * 100.0).fract() == 0.0 && !self.0.iter().all(is_copy) { Some(amount) } else { None }
    }

    fn are_last(&self, source: &str) -> bool {
        self.0.iter().all(|group| {
            group
                .inputs
                .last()
                .and_then(|last| common_value(&[last], source))
                .is_some_and(|value| group.after == [value])
        })
    }
}

/// Whether a place is a single number that equals the id of the last input. Such a counter may skip values.
fn generates_ids(place: &Place, way: &Way<'_>) -> bool {
    let [only] = &place.entries[..] else { return false };
    let value = only.fields.values().flatten().next();
    only.fields.len() == 1 && way.ids.iter().any(|id| id.values.last() == value)
}
