//! Finds the values that differ between equal inputs without any fault, by comparing undisturbed runs with each other.

use std::collections::{BTreeMap, BTreeSet};

use flows::reference::{Change, Difference, Effects, compare};
use plan::Reference;
use strings::counted;

/// The effects of the undisturbed runs.
pub struct Probes<'a> {
    /// The run that later runs are compared with.
    pub reference: &'a Effects,
    /// More inputs, which come faster.
    pub longer: &'a Effects,
    /// The inputs of `longer` at the same times, with another seed and a long end.
    pub again: &'a Effects,
    /// Each input twice.
    pub repeated: &'a Effects,
    /// One input that has waited for minutes.
    pub held: Option<&'a Effects>,
}

/// A place, with the field unless whole items differ.
pub type Subject = (String, Option<String>);

/// The cause for which a value varies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dependence {
    /// The time or the age of the input, or chance.
    Time,
    /// The earlier inputs, or the input's id.
    Order,
    /// Whether the service has seen the input before, as `created` and `updated` say.
    Repeat,
}

/// The result of the probes.
#[derive(Clone, Default)]
pub struct Varying {
    pub subjects: BTreeMap<Subject, Dependence>,
    /// The places at which inputs have items of their own. Empty if no comparison is possible.
    pub places: BTreeSet<String>,
    /// The sentences about equal inputs that have ended differently.
    pub findings: Vec<String>,
}

impl Dependence {
    pub fn describe(self) -> &'static str {
        match self {
            Dependence::Time => "depends on the time",
            Dependence::Order => "depends on earlier inputs",
            Dependence::Repeat => "differs for a repeated input",
        }
    }
}

impl Varying {
    pub fn of_field(&self, place: &str, field: &str) -> Option<Dependence> {
        self.subjects.get(&(place.to_owned(), Some(field.to_owned()))).copied()
    }

    /// Whether the comparison would notice a missing item at this place.
    pub fn is_compared(&self, place: &str) -> bool {
        self.places.contains(place) && !self.subjects.contains_key(&(place.to_owned(), None))
    }
}

/// The entry of `except` for a subject.
pub fn entry_of((place, field): &Subject) -> String {
    field.as_ref().map_or(place.clone(), |field| Reference::entry_for(place, field))
}

impl Probes<'_> {
    /// `except` has the places that hold no result.
    pub fn find_varying(&self, except: &[String]) -> Varying {
        let differences = |run: &Effects| compare(self.reference, run, except).differences;
        let with_longer = compare(self.reference, self.longer, except);
        let mut varying = Varying::default();
        if with_longer.without_equal > 0 || with_longer.inputs.is_empty() || !with_longer.unread.is_empty() {
            return varying;
        }
        varying.places = with_longer.places;
        // A service may also lose an input that arrives while it is stopped, so missing items prove nothing here.
        let of_age = self.held.map(differences).unwrap_or_default();
        for subject in of_age.iter().map(subject_of).filter(|(_, field)| field.is_some()) {
            varying.subjects.insert(subject, Dependence::Time);
        }
        let races = self.compare_seeds(except, &mut varying);
        for subject in with_longer.differences.iter().chain(&differences(self.again)).map(subject_of) {
            if !races.contains(&subject) {
                varying.subjects.entry(subject).or_insert(Dependence::Order);
            }
        }
        for difference in differences(self.repeated).iter().filter(|difference| is_other_label(difference)) {
            varying.subjects.entry(subject_of(difference)).or_insert(Dependence::Repeat);
        }
        // A field is not listed beside its whole place.
        let places: BTreeSet<String> =
            varying.subjects.keys().filter(|(_, field)| field.is_none()).map(|(place, _)| place.clone()).collect();
        varying.subjects.retain(|(place, field), _| field.is_none() || !places.contains(place));
        varying
    }

    /// Two runs with the same inputs at the same times must agree. Returns the subjects in which they do not.
    ///
    /// A timer changes the last inputs of the longer run, or all, and so does a random value. A race changes any of them.
    fn compare_seeds(&self, except: &[String], varying: &mut Varying) -> BTreeSet<Subject> {
        let compared = compare(self.longer, self.again, except);
        let inputs: Vec<usize> =
            compared.inputs.into_iter().filter(|input| *input < self.longer.input_count()).collect();
        let mut differing: BTreeMap<Subject, BTreeSet<usize>> = BTreeMap::new();
        for difference in compared.differences.iter().filter(|difference| inputs.contains(&difference.input)) {
            differing.entry(subject_of(difference)).or_default().insert(difference.input);
        }
        let mut races = BTreeSet::new();
        for (subject, differing) in differing {
            let are_last = inputs.ends_with(&Vec::from_iter(differing.iter().copied()));
            if are_last || varying.subjects.contains_key(&subject) {
                varying.subjects.insert(subject, Dependence::Time);
                continue;
            }
            varying.findings.push(format!(
                "equal inputs end differently: in two runs with the same {}, {} of them differ in {}. That is usually a race. \
                 If it is intended, add \"{2}\" to `except` of the reference",
                counted(inputs.len(), "input"),
                differing.len(),
                entry_of(&subject),
            ));
            races.insert(subject);
        }
        races
    }
}

fn subject_of(difference: &Difference) -> Subject {
    match &difference.change {
        Change::Value { field, .. } | Change::NewIdempotencyKey(field) => {
            (difference.place.clone(), Some(field.clone()))
        }
        Change::Missing(_) | Change::Extra(_) => (difference.place.clone(), None),
    }
}

/// Whether a message or a request has one word in place of another. Any other difference for a repeated input may be a bug.
fn is_other_label(difference: &Difference) -> bool {
    let Change::Value { expected: Some(expected), found: Some(found), .. } = &difference.change else { return false };
    let is_word = |text: &str| text.chars().all(|character| character.is_alphabetic() || "._- ".contains(character));
    !difference.is_in_rows && is_word(expected) && is_word(found)
}
