//! Checks that `Map` and `Set` give the same results as `BTreeMap` and `BTreeSet` for any sequence of operations.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use odradek_sorted::{Map, Set};
use proptest::prelude::*;

/// One operation on a map. Keys come from a small range, so that they often collide.
#[derive(Clone, Debug)]
enum Operation {
    Insert(u8, u8),
    Remove(u8),
    Add(u8),
    Retain(u8),
    SplitOff(u8),
    Extend(Vec<(u8, u8)>),
}

fn operation() -> impl Strategy<Value = Operation> {
    let key = 0..24_u8;
    prop_oneof![
        4 => (key.clone(), any::<u8>()).prop_map(|(key, value)| Operation::Insert(key, value)),
        2 => key.clone().prop_map(Operation::Remove),
        2 => key.clone().prop_map(Operation::Add),
        1 => key.clone().prop_map(Operation::Retain),
        1 => key.clone().prop_map(Operation::SplitOff),
        1 => prop::collection::vec((key, any::<u8>()), 0..6).prop_map(Operation::Extend),
    ]
}

fn pairs<'a>(all: impl IntoIterator<Item = (&'a u8, &'a u8)>) -> Vec<(u8, u8)> {
    all.into_iter().map(|(key, value)| (*key, *value)).collect()
}

proptest! {
    #[test]
    fn map_matches_btree_map_for_any_operations(operations in prop::collection::vec(operation(), 0..60), low in 0..24_u8, high in 0..24_u8) {
        let (mut map, mut model) = (Map::new(), BTreeMap::new());
        for operation in operations {
            match operation {
                Operation::Insert(key, value) => prop_assert_eq!(map.insert(key, value), model.insert(key, value)),
                Operation::Remove(key) => prop_assert_eq!(map.remove(&key), model.remove(&key)),
                Operation::Add(key) => {
                    let (ours, theirs) = (map.entry(key).or_default(), model.entry(key).or_default());
                    (*ours, *theirs) = (ours.wrapping_add(1), theirs.wrapping_add(1));
                }
                Operation::Retain(min_key) => {
                    map.retain(|key, value| *key >= min_key || *value > 99);
                    model.retain(|key, value| *key >= min_key || *value > 99);
                }
                Operation::SplitOff(key) => prop_assert_eq!(pairs(&map.split_off(&key)), pairs(&model.split_off(&key))),
                Operation::Extend(more) => {
                    map.extend(more.iter().copied());
                    model.extend(more);
                }
            }
            prop_assert_eq!(pairs(&map), pairs(&model));
        }
        prop_assert_eq!(format!("{map:?}"), format!("{model:?}"));
        prop_assert_eq!(map.get(&low), model.get(&low));
        if low < high {
            prop_assert_eq!(pairs(map.range(low..high)), pairs(model.range(low..high)));
            let within = (Bound::Excluded(low), Bound::Included(high));
            prop_assert_eq!(pairs(map.range(within).rev()), pairs(model.range(within).rev()));
        }
    }

    #[test]
    fn set_matches_btree_set_for_any_operations(a in prop::collection::vec(0..24_u8, 0..30), b in prop::collection::vec(0..24_u8, 0..30), removed in 0..24_u8) {
        let pairs: Vec<(u8, usize)> = a.iter().copied().zip(0..).collect();
        prop_assert!(pairs.iter().copied().collect::<Map<_, _>>().into_iter().eq(pairs.into_iter().collect::<BTreeMap<_, _>>()));
        let (mut set, mut model) = (Set::new(), BTreeSet::new());
        for item in a {
            prop_assert_eq!(set.insert(item), model.insert(item));
        }
        prop_assert_eq!(set.remove(&removed), model.remove(&removed));
        let (other, other_model): (Set<u8>, BTreeSet<u8>) = (b.iter().copied().collect(), b.iter().copied().collect());
        prop_assert_eq!(set.is_subset(&other), model.is_subset(&other_model));
        prop_assert!(set.intersection(&other).eq(model.intersection(&other_model)));
        prop_assert!(set.difference(&other).eq(model.difference(&other_model)));
        set.extend(&other);
        model.extend(&other_model);
        prop_assert!(set.iter().eq(&model));
        prop_assert_eq!(format!("{set:?}"), format!("{model:?}"));
    }
}

#[test]
fn map_and_set_serialize_like_btree_map_and_btree_set() {
    let model = BTreeMap::from([("b".to_owned(), BTreeSet::from([2, 1])), ("a".to_owned(), BTreeSet::new())]);
    let text = serde_json::to_string(&model).unwrap();
    let map: Map<String, Set<i32>> = serde_json::from_str(&text).unwrap();
    assert_eq!(serde_json::to_string(&map).unwrap(), text);
    assert_eq!(map["b"], Set::from([1, 2]));
}
