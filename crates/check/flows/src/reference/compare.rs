//! Finds the differences between the effects of an input and those of its equal in the reference.

use std::collections::BTreeSet;

use plan::Reference;

use super::changes::{Change, Matcher};
use super::effects::{Effects, Kind};
use super::masking::{InputEffects, Masked, Rules};
use crate::ids::Owners;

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

/// Compares each input of a run with the one at its position in the reference if that is equal, and otherwise with the first equal one.
///
/// An input without any effect is left to the flows.
pub fn compare(reference: &Effects, run: &Effects, settings: &Reference) -> Compared {
    compare_with_first(reference.inputs.len(), reference, run, settings)
}

/// Compares the later inputs of a run with its earlier ones, as if those were a reference with these settings.
pub fn compare_with_itself(run: &Effects, settings: &Reference) -> Compared {
    let sources: BTreeSet<&String> = run.inputs.iter().map(|input| &input.source).collect();
    compare_with_first(run.inputs.len().min(settings.inputs as usize * sources.len()), run, run, settings)
}

/// Only the first `count` inputs of the reference can be the equal of another.
fn compare_with_first(count: usize, reference: &Effects, run: &Effects, settings: &Reference) -> Compared {
    let rules = Rules::new(reference, settings);
    let expected = rules.assign(reference);
    let found = rules.assign(run);
    let classes: Vec<_> = (0..count).map(|input| rules.class_of(reference, input)).collect();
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
            let items = items_at(effects, place);
            let is_consumed = !items.is_empty() && items.iter().all(|item| item.is_finished);
            // Inputs get to such a topic or queue only after a failure, and this one has been read again. Other traffic may be there too.
            let has_only_retries = is_consumed && !compared.places.contains(place);
            if is_shared || has_only_retries || is_unread(place) || !rules.compares_place(place) {
                continue;
            }
            let kind = run.places.get(place).or(reference.places.get(place)).expect("one run has the place").kind;
            let matcher = Matcher { kind, may_lack_id: rules.has_returned_ids(&run.inputs[input].source), is_consumed };
            for change in matcher.changes(items_at(wanted, place), items) {
                compared.differences.push(Difference {
                    input,
                    id: id.clone(),
                    place: place.to_owned(),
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

fn items_at<'a, 'e>(effects: &'a InputEffects<'e>, place: &str) -> &'a [Masked<'e>] {
    effects.items.get(place).map_or(&[], Vec::as_slice)
}
