//! Collects the operations on a YAML or JSON file into one change for each value.

use std::collections::{BTreeMap, BTreeSet};

use super::fragment::{Action, Fragment};
use super::keyed::Keyed;
use super::layout::{Id, Kind, Layout};
use super::{OVERLAP, Refusal, WRONG_TYPE};

const INHERITED: Refusal = "the value comes from an anchor, which other values may share";

/// The change of a value that is in the file.
#[derive(Clone, Debug)]
pub(super) enum Change {
    Replace(Fragment),
    /// The value gets the entries, items or lines of the fragment.
    Extend(Fragment),
    Remove,
}

#[derive(Clone, Default)]
pub(super) struct Changes {
    pub by_value: BTreeMap<Id, Change>,
    /// The [identities](Fragment::identity) of the items of each list that is extended.
    items: BTreeMap<Id, BTreeSet<String>>,
}

impl Changes {
    pub fn is_removed(&self, id: Id) -> bool {
        matches!(self.by_value.get(&id), Some(Change::Remove))
    }

    /// Whether a value is part of one that is replaced or removed.
    pub fn is_discarded(&self, layout: &Layout<'_>, id: Id) -> bool {
        layout.ancestors(id).any(|it| matches!(self.by_value.get(&it), Some(Change::Replace(_) | Change::Remove)))
    }

    /// Whether a map has a key, or gets it.
    pub fn has_key(&self, layout: &Layout<'_>, map: Id, key: &str) -> bool {
        let is_added = matches!(self.by_value.get(&map), Some(Change::Extend(Fragment::Map(it))) if it.contains(key));
        is_added || !layout.own(map, key).is_empty() || layout.inherits(map, key)
    }

    /// Records an action on the value below `path`.
    pub fn apply(&mut self, layout: &Layout<'_>, id: Id, path: &[String], action: &Action) -> Result<(), Refusal> {
        let value = &layout.values[id];
        let is_alias = matches!(value.kind, Kind::Alias(_));
        // An own key hides an inherited one as a whole, and cannot remove it.
        let hides_value = |key| !matches!((path, action), ([_], Action::Set(_))) && layout.inherits(id, key);
        let change = match (self.by_value.get_mut(&id), path, action) {
            (Some(Change::Extend(_)), [], Action::Set(_) | Action::Remove) => return Err(OVERLAP),
            (_, [], Action::Set(new)) => Change::Replace(new.clone()),
            (_, [], Action::Remove) if value.root == id => return Err("a whole document cannot be removed"),
            (_, [], Action::Remove) => Change::Remove,
            (Some(Change::Remove), ..) => return Err(OVERLAP),
            (_, [key, ..], _) if is_alias && hides_value(key) => return Err(INHERITED),
            (Some(Change::Replace(new)), ..) => return new.apply(path, action),
            _ => match (&value.kind, path, action) {
                (Kind::Map(_), [key], Action::Remove) if hides_value(key) => return Err(INHERITED),
                (Kind::Map(_), [key, rest @ ..], _) => {
                    return match (layout.own(id, key), rest, action) {
                        ([], ..) if hides_value(key) => Err(INHERITED),
                        ([], ..) => self.extend(id, path, action),
                        (all, [], Action::Remove) => {
                            all.iter().try_for_each(|it| self.apply(layout, *it, rest, action))
                        }
                        ([.., last], ..) => self.apply(layout, *last, rest, action),
                    };
                }
                (Kind::List, [name], Action::Set(_)) if name.ends_with('=') => return self.extend(id, path, action),
                (Kind::List, [index, rest @ ..], _) if !value.children.is_empty() => {
                    let item = index.parse().ok().and_then(|index: usize| value.children.get(index));
                    return self.apply(layout, *item.ok_or(WRONG_TYPE)?, rest, action);
                }
                (Kind::List, [], Action::Append(item)) => {
                    let identities = || value.children.iter().map(|it| layout.fragment(*it).identity()).collect();
                    let is_present = self.items.entry(id).or_insert_with(identities).contains(&item.identity());
                    return if is_present { Ok(()) } else { self.extend(id, path, action) };
                }
                (Kind::Literal(text), [], Action::AppendLine(_)) if !text.trim().is_empty() => {
                    return self.extend(id, path, action);
                }
                (.., Action::Remove) => return Ok(()),
                _ => {
                    let mut new = starting_point(layout, id, path)?;
                    new.apply(path, action)?;
                    Change::Replace(new)
                }
            },
        };
        self.by_value.insert(id, change);
        Ok(())
    }

    fn extend(&mut self, id: Id, path: &[String], action: &Action) -> Result<(), Refusal> {
        match self.by_value.entry(id).or_insert(Change::Extend(Fragment::null())) {
            Change::Extend(added) => added.apply(path, action),
            Change::Replace(_) | Change::Remove => Err(OVERLAP),
        }
    }
}

/// A fragment that equals a value which cannot be extended as it is written.
fn starting_point(layout: &Layout<'_>, id: Id, path: &[String]) -> Result<Fragment, Refusal> {
    let value = &layout.values[id];
    match &value.kind {
        Kind::Null => Ok(Fragment::null()),
        // Old versions of RabbitMQ export an empty map as `[]`.
        Kind::List if value.children.is_empty() && !path.is_empty() => Ok(Fragment::null()),
        // Charts write `""` for a map, list or text that is not set.
        Kind::Scalar(text) | Kind::Literal(text) if text.trim().is_empty() => Ok(Fragment::null()),
        Kind::Scalar(text) if path.is_empty() && !text.contains(|c: char| c.is_control() && c != '\n') => {
            let mut lines = Keyed::new();
            lines.insert("", text.trim_end_matches('\n').to_owned());
            Ok(Fragment::Lines(lines))
        }
        Kind::Alias(target) if matches!(layout.values[*target].kind, Kind::Map(_)) => {
            let alias = Fragment::Alias(layout.text.all[value.range.clone()].into());
            Ok(Fragment::Map([("<<".to_owned(), alias)].into_iter().collect()))
        }
        Kind::Alias(_) => Err(INHERITED),
        _ => Err(WRONG_TYPE),
    }
}
