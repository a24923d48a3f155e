//! Lists the changes between the items that two equal inputs have at one place.

use std::collections::{BTreeMap, BTreeSet};

use super::effects::Kind;
use super::masked::{MaskedFields, MaskedText, display_fields};
use super::masking::Masked;
use crate::ids::FlatFields;

/// The kind of a [`Difference`](super::Difference).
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

/// The properties of a place and an input that decide which items are equal.
#[derive(Clone, Copy)]
pub struct Matcher {
    pub kind: Kind,
    /// Whether the input's id may be unknown, since the service returns it in a response that may have been lost.
    pub may_lack_id: bool,
    /// Whether readers have finished every message of the input at the place, so that a further one may be a retry.
    pub is_consumed: bool,
}

impl Matcher {
    /// Items are compared as sets, since flows count repeats.
    pub fn changes(self, expected: &[Masked<'_>], found: &[Masked<'_>]) -> Vec<Change> {
        let wanted: BTreeSet<&MaskedFields> = expected.iter().map(|item| &item.fields).collect();
        let present: BTreeSet<&MaskedFields> = found.iter().map(|item| &item.fields).collect();
        let mut missing: Vec<&MaskedFields> = wanted.difference(&present).copied().collect();
        let mut changes = Vec::new();
        for extra in present.difference(&wanted) {
            let likeness = |other: &MaskedFields| count_equal_fields(other, extra);
            if let Some(index) = (0..missing.len()).max_by_key(|index| likeness(missing[*index])) {
                changes.extend(self.value_changes(missing.remove(index), extra, false));
            } else if let Some(first) = wanted.iter().max_by_key(|other| likeness(other))
                && self.kind != Kind::Rows
                && first.keys().eq(extra.keys())
            {
                changes.extend(self.value_changes(first, extra, true));
            } else if !self.is_retry(extra, &wanted) {
                changes.push(Change::Extra(display_fields(extra)));
            }
        }
        changes.extend(missing.into_iter().map(|fields| Change::Missing(display_fields(fields))));
        if self.kind != Kind::Rows && found.len() > expected.len() {
            changes.extend(changed_keys(found).into_iter().map(Change::NewIdempotencyKey));
        }
        changes
    }

    /// Whether a further message is an expected one with more fields, as when a service puts it back with the time of its retry.
    fn is_retry(self, extra: &MaskedFields, wanted: &BTreeSet<&MaskedFields>) -> bool {
        self.is_consumed && wanted.iter().any(|fields| count_equal_fields(fields, extra) == fields.len())
    }

    fn are_equal(self, expected: Option<&MaskedText>, found: Option<&MaskedText>) -> bool {
        match (expected, found) {
            (Some(expected), Some(found)) if self.may_lack_id => expected.equals_but_for_id(found),
            _ => expected == found,
        }
    }

    fn value_changes(self, expected: &MaskedFields, found: &MaskedFields, is_repeat: bool) -> Vec<Change> {
        let names: BTreeSet<&String> = expected.keys().chain(found.keys()).collect();
        let differing = names.into_iter().filter(|name| !self.are_equal(expected.get(*name), found.get(*name)));
        let change = |name: &String| Change::Value {
            field: name.clone(),
            expected: expected.get(name).map(MaskedText::to_string),
            found: found.get(name).map(MaskedText::to_string),
            is_repeat,
        };
        differing.map(change).collect()
    }
}

fn count_equal_fields(one: &MaskedFields, other: &MaskedFields) -> usize {
    one.iter().filter(|(name, value)| other.get(*name) == Some(value)).count()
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
