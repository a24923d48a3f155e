//! Removes the repeats within a batch, such as `{"orders": [...]}`, whose bounds depend on the timing.

use std::collections::{BTreeMap, BTreeSet};

use super::masked::MaskedFields;

/// Keeps the first of the equal elements of a batch. A list is a batch if the item has its input's id there and nowhere else.
pub fn remove_repeats(fields: &mut MaskedFields) {
    let with_id = fields.iter().filter(|(_, value)| value.has_own_id());
    let lists: BTreeSet<Option<&str>> = with_id.map(|(name, _)| Some(Element::of(name)?.list)).collect();
    let [Some(list)] = Vec::from_iter(lists)[..] else { return };

    let mut elements: BTreeMap<usize, Vec<_>> = BTreeMap::new();
    for (name, value) in fields.iter() {
        if let Some(element) = Element::of(name).filter(|element| element.list == list) {
            elements.entry(element.index).or_default().push((element.field, value));
        }
    }
    let mut seen = BTreeSet::new();
    let repeats: BTreeSet<usize> =
        elements.iter().filter(|(_, values)| !seen.insert(*values)).map(|it| *it.0).collect();
    let list = list.to_owned();
    fields.retain(|name, _| !Element::of(name).is_some_and(|it| it.list == list && repeats.contains(&it.index)));
}

/// The parts of a name such as `orders.1.id`, around its first index.
struct Element<'a> {
    list: &'a str,
    index: usize,
    field: &'a str,
}

impl Element<'_> {
    fn of(name: &str) -> Option<Element<'_>> {
        let mut start = 0;
        for part in name.split('.') {
            let end = start + part.len();
            if let Ok(index) = part.parse() {
                return Some(Element { list: &name[..start], index, field: &name[end..] });
            }
            start = end + 1;
        }
        None
    }
}
