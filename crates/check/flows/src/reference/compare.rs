//! Finds the differences between the effects of an input and those of its equal in the reference.

use std::collections::{BTreeMap, BTreeSet};

use super::effects::{Effects, Kind};
use super::masking::{InputEffects, Masked, OWN_ID, Rules};
use crate::ids::{FlatFields, Owners};

/// The result of [`compare`].
pub struct Compared {
    /// The indexes of the inputs that have effects, and an equal in the reference.
    pub inputs: BTreeSet<usize>,
    /// The number of inputs with effects that have no equal there.
    pub without_equal: usize,
    /// In the order of their inputs.
    pub differences: Vec<Difference>,
    /// The places of the reference that the run could not read.
    pub unread: Vec<String>,
    /// Each place at which an input of the reference has an item that is compared.
    pub places: BTreeSet<String>,
    pub(crate) owners: Owners,
}

/// One way in which the effects of an input differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The index of the input.
    pub input: usize,
    /// The name and the value of its id.
    pub id: (String, String),
    /// The label of the place.
    pub place: String,
    /// Whether the place is a table.
    pub is_in_rows: bool,
    /// The difference itself.
    pub change: Change,
}

/// The kind of a [`Difference`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// The input lacks an item with these fields.
    Missing(FlatFields),
    /// The input has a further item with these fields.
    Extra(FlatFields),
    /// A field has another value. Ids, times and generated tokens are hidden, and `None` is an absent field.
    Value {
        /// The field's name.
        field: String,
        /// The value in the reference.
        expected: Option<String>,
        /// The value in the run.
        found: Option<String>,
        /// Whether the input has the expected item too.
        is_repeat: bool,
    },
    /// Two items that are otherwise equal differ in this field, by which their receiver recognises a repeat.
    NewIdempotencyKey(String),
}

/// Compares each input of a run with the one at its position in the reference if that is equal, and otherwise with the first equal one.
///
/// Items are compared as sets, since flows count repeats. An input without any effect is left to the flows too.
pub fn compare(reference: &Effects, run: &Effects, except: &[String]) -> Compared {
    let rules = Rules::new(reference, except);
    let expected = rules.assign(reference);
    let found = rules.assign(run);
    let classes: Vec<_> = (0..reference.inputs.len()).map(|input| rules.class_of(reference, input)).collect();
    let is_unread =
        |place: &str| run.unread.iter().chain(&reference.unread).any(|label| place.starts_with(label.as_str()));
    let places =
        expected.inputs.iter().flat_map(|input| input.items.keys()).filter(|place| rules.compares_place(place));
    let places: BTreeSet<String> = places.map(|place| (*place).to_owned()).collect();
    let mut compared = Compared {
        inputs: BTreeSet::new(),
        without_equal: 0,
        differences: Vec::new(),
        unread: places.iter().filter(|place| is_unread(place)).cloned().collect(),
        places,
        owners: Owners::default(),
    };
    for (input, effects) in found.inputs.iter().enumerate().filter(|(input, effects)| has_effects(run, *input, effects))
    {
        let class = rules.class_of(run, input);
        let is_equal = |other: &usize| classes.get(*other) == Some(&class) && reference.inputs[*other].is_accepted;
        let Some(equal) = std::iter::once(input).chain(0..classes.len()).find(is_equal) else {
            compared.without_equal += 1;
            continue;
        };
        compared.inputs.insert(input);
        let wanted = &expected.inputs[equal];
        let id = rules.id_of(run, input).map(|(name, value)| (name.clone(), value.clone())).unwrap_or_default();
        for place in BTreeSet::from_iter(wanted.items.keys().chain(effects.items.keys()).copied()) {
            let is_shared = wanted.shared_places.contains(place) || effects.shared_places.contains(place);
            if is_shared || is_unread(place) || !rules.compares_place(place) || is_detour(reference, run, place) {
                continue;
            }
            let kind = run.places.get(place).or(reference.places.get(place)).expect("one run has the place").kind;
            for change in changes(items_at(wanted, place), items_at(effects, place), kind) {
                if rules.has_returned_ids(&run.inputs[input].source) && is_unknown_id(&change) {
                    continue;
                }
                if is_consumed(run, place) && is_retry(&change, items_at(wanted, place)) {
                    continue;
                }
                let place = place.to_owned();
                compared.differences.push(Difference {
                    input,
                    id: id.clone(),
                    place,
                    is_in_rows: kind == Kind::Rows,
                    change,
                });
            }
        }
    }
    Compared { owners: found.owners, ..compared }
}

/// A request that has failed must have all its effects or none. It may have asked a stub before, which a flow judges.
fn has_effects(run: &Effects, input: usize, effects: &InputEffects<'_>) -> bool {
    let is_lasting = |place: &&str| run.inputs[input].is_accepted || run.places[*place].kind != Kind::Requests;
    effects.items.keys().any(is_lasting)
}

/// Whether a field only has a number or a generated token in place of the input's id.
fn is_unknown_id(change: &Change) -> bool {
    let Change::Value { expected: Some(expected), found: Some(found), .. } = change else { return false };
    let texts: Vec<String> = expected.split(OWN_ID).map(regex_lite::escape).collect();
    let pattern = format!("^{}$", texts.join(r"(?:[\w-]*(?:<id>|<generated[^>]*>|\d)[\w-]*)"));
    regex_lite::Regex::new(&pattern).is_ok_and(|pattern| pattern.is_match(found))
}

/// Whether a topic or queue has only carried retries: programs write to it only after a failure, and have read everything.
fn is_detour(reference: &Effects, run: &Effects, place: &str) -> bool {
    !reference.places.contains_key(place) && is_consumed(run, place)
}

fn is_consumed(run: &Effects, place: &str) -> bool {
    run.places.get(place).is_some_and(|place| place.is_consumed)
}

/// Whether a further message is an expected one with more fields, as when a service puts it back with the time of its retry.
fn is_retry(change: &Change, expected: &[Masked<'_>]) -> bool {
    let Change::Extra(extra) = change else { return false };
    expected.iter().any(|item| item.fields.iter().all(|(name, value)| extra.get(name) == Some(value)))
}

fn items_at<'a, 'e>(effects: &'a InputEffects<'e>, place: &str) -> &'a [Masked<'e>] {
    effects.items.get(place).map_or(&[], Vec::as_slice)
}

fn changes(expected: &[Masked<'_>], found: &[Masked<'_>], kind: Kind) -> Vec<Change> {
    let wanted: BTreeSet<&FlatFields> = expected.iter().map(|item| &item.fields).collect();
    let present: BTreeSet<&FlatFields> = found.iter().map(|item| &item.fields).collect();
    let mut missing: Vec<&FlatFields> = wanted.difference(&present).copied().collect();
    let mut changes = Vec::new();
    for extra in present.difference(&wanted) {
        let likeness =
            |other: &FlatFields| other.iter().filter(|(name, value)| extra.get(*name) == Some(value)).count();
        if let Some(index) = (0..missing.len()).max_by_key(|index| likeness(missing[*index])) {
            changes.extend(value_changes(missing.remove(index), extra, false));
        } else if let Some(first) = wanted.iter().max_by_key(|other| likeness(other))
            && kind != Kind::Rows
            && first.keys().eq(extra.keys())
        {
            changes.extend(value_changes(first, extra, true));
        } else {
            changes.push(Change::Extra((*extra).clone()));
        }
    }
    changes.extend(missing.into_iter().cloned().map(Change::Missing));
    if kind != Kind::Rows && found.len() > expected.len() {
        changes.extend(changed_keys(found).into_iter().map(Change::NewIdempotencyKey));
    }
    changes
}

fn value_changes(expected: &FlatFields, found: &FlatFields, is_repeat: bool) -> Vec<Change> {
    let names: BTreeSet<&String> = expected.keys().chain(found.keys()).collect();
    let differing = names.into_iter().filter(|name| expected.get(*name) != found.get(*name));
    let change = |name: &String| Change::Value {
        field: name.clone(),
        expected: expected.get(name).cloned(),
        found: found.get(name).cloned(),
        is_repeat,
    };
    differing.map(change).collect()
}

/// A repeat must keep its idempotency key, even if that is generated.
fn changed_keys(items: &[Masked<'_>]) -> BTreeSet<String> {
    let mut first_values = BTreeMap::new();
    let mut changed = BTreeSet::new();
    for item in items {
        let is_key = |name: &str| name.to_lowercase().contains("idempot") && item.fields.contains_key(name);
        for (name, value) in item.original.iter().filter(|(name, _)| is_key(name)) {
            if *first_values.entry((&item.fields, name)).or_insert(value) != value {
                changed.insert(name.clone());
            }
        }
    }
    changed
}
