//! Finds the values that differ between equal inputs without any fault, from the repeats of the undisturbed run.

use std::collections::{BTreeMap, BTreeSet};

use flows::reference::{Change, Difference, Effects, compare, compare_with_itself};
use plan::Reference;
use strings::counted;

/// A place, with the field unless whole items differ.
pub type Subject = (String, Option<String>);

/// The harmless change with which a value has differed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dependence {
    /// Other random numbers, or a later end of the run.
    Chance,
    /// A delay, or the mark of a redelivery.
    Timing,
    /// The earlier inputs, or the input's id.
    Order,
    /// The value has the name of the node that wrote it.
    Instance,
}

/// The values that may vary.
#[derive(Clone, Default)]
pub struct Varying {
    pub subjects: BTreeMap<Subject, Dependence>,
    /// The places at which inputs have items of their own. Empty if no comparison is possible.
    pub places: BTreeSet<String>,
    /// The subjects that another schedule alone has changed, each with the number of those inputs.
    pub races: BTreeMap<Subject, usize>,
}

/// The effects of an undisturbed run and of its repeats.
pub struct Repeats<'a> {
    pub undisturbed: &'a Effects,
    /// The run with all harmless changes.
    pub changed: &'a Effects,
    /// Whether a program has ended in that run. A restart is no harmless change, so the run then excuses nothing by itself.
    pub has_restart: bool,
    /// A run with other random numbers, further inputs and a long end, in which no delay has had an effect.
    pub random: &'a Effects,
    /// The run with the same random numbers and other delays of the network, if it was made.
    pub rescheduled: Option<&'a Effects>,
}

impl Dependence {
    pub fn describe(self) -> &'static str {
        match self {
            Dependence::Chance => "differed with other random numbers and a longer wait",
            Dependence::Timing => "differed after a delay, or with a delivery that was marked as a redelivery",
            Dependence::Order => "differed between equal inputs",
            Dependence::Instance => "names the instance that did the work",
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

    /// Whether a value varies for another reason than chance, so that a race could be the cause.
    pub fn may_hide_race(&self) -> bool {
        self.subjects.values().any(|dependence| *dependence != Dependence::Chance)
    }

    /// Adds a subject, unless it or its whole place is known to vary or to race.
    fn add(&mut self, subject: Subject, dependence: Dependence) {
        if subject.1.is_none() && !self.races.contains_key(&subject) {
            self.subjects.retain(|(place, field), _| *place != subject.0 || field.is_none());
        }
        if !self.has(&subject) && !self.races.contains_key(&subject) {
            self.subjects.insert(subject, dependence);
        }
    }

    fn has(&self, subject: &Subject) -> bool {
        self.subjects.contains_key(subject) || self.subjects.contains_key(&(subject.0.clone(), None))
    }
}

impl Repeats<'_> {
    /// `settings` has the places that hold no result.
    pub fn find_varying(&self, settings: &Reference) -> Varying {
        let among_inputs = compare_with_itself(self.undisturbed, settings);
        if among_inputs.without_equal > 0 || among_inputs.inputs.is_empty() || !among_inputs.unread.is_empty() {
            return Varying::default();
        }
        let mut varying = Varying { places: among_inputs.places, ..Varying::default() };
        for difference in differences(self.undisturbed, self.random, settings) {
            varying.add(subject_of(&difference), Dependence::Chance);
        }
        // A missing or a further item is never the harmless result of a delay.
        let mut delayed = differences(self.undisturbed, self.changed, settings);
        delayed.retain(|difference| matches!(difference.change, Change::Value { is_repeat: false, .. }));
        let delayed: BTreeSet<Subject> = delayed.iter().map(subject_of).collect();

        let mut rescheduled =
            self.rescheduled.map(|run| differences(self.undisturbed, run, settings)).unwrap_or_default();
        // A number that a delay changes too is a measured time.
        rescheduled.retain(|difference| !(is_other_number(difference) && delayed.contains(&subject_of(difference))));
        rescheduled.retain(|difference| !varying.has(&subject_of(difference)));
        varying.races = count_inputs(&rescheduled);

        if !self.has_restart {
            delayed.into_iter().for_each(|subject| varying.add(subject, Dependence::Timing));
        }
        for difference in
            among_inputs.differences.iter().chain(&compare(self.undisturbed, self.random, settings).differences)
        {
            varying.add(subject_of(difference), Dependence::Order);
        }
        varying
    }
}

/// The differences of the inputs that both runs have.
pub fn differences(undisturbed: &Effects, run: &Effects, settings: &Reference) -> Vec<Difference> {
    let mut differences = compare(undisturbed, run, settings).differences;
    differences.retain(|difference| difference.input < undisturbed.input_count());
    differences
}

/// The number of inputs that differ in each subject.
pub fn count_inputs(differences: &[Difference]) -> BTreeMap<Subject, usize> {
    let pairs: BTreeSet<(Subject, usize)> =
        differences.iter().map(|difference| (subject_of(difference), difference.input)).collect();
    let mut counts = BTreeMap::new();
    for (subject, _) in pairs {
        *counts.entry(subject).or_default() += 1;
    }
    counts
}

/// The finding about a subject in which so many inputs have differed.
pub fn describe_race(subject: &Subject, inputs: usize) -> String {
    let entry = entry_of(subject);
    format!(
        "equal inputs end differently: with another timing and the same random numbers, {entry} differs for {}. That is usually a \
         race. If it is intended, add \"{entry}\" to `except` of the reference",
        counted(inputs, "input"),
    )
}

/// The entry of `except` for a subject.
pub fn entry_of((place, field): &Subject) -> String {
    field.as_ref().map_or(place.clone(), |field| Reference::entry_for(place, field))
}

fn is_other_number(difference: &Difference) -> bool {
    let Change::Value { expected: Some(expected), found: Some(found), .. } = &difference.change else { return false };
    [expected, found].iter().all(|text| text.contains(|character: char| character.is_ascii_digit()))
}

fn subject_of(difference: &Difference) -> Subject {
    match &difference.change {
        Change::Value { field, .. } | Change::NewIdempotencyKey(field) => {
            (difference.place.clone(), Some(field.clone()))
        }
        Change::Missing(_) | Change::Extra(_) => (difference.place.clone(), None),
    }
}

#[cfg(test)]
mod tests {
    use plan::keys::Section;
    use serde_json::json;

    use super::*;

    /// Four inputs whose messages have this value in the field `result`.
    fn run(values: [&str; 4]) -> Effects {
        let input =
            |number| json!({ "source": "shop", "fields": { "id": format!("o-{number}") }, "is_accepted": true });
        let item = |number: usize| json!({ "id": format!("o-{number}"), "result": values[number] });
        let place = json!({ "kind": "Messages", "items": ([0, 1, 2, 3].map(item)), "finished": [] });
        let effects = json!({ "inputs": ([0, 1, 2, 3].map(input)), "places": { "queue done": place }, "unread": [] });
        serde_json::from_value(effects).unwrap()
    }

    /// The cause for `result` and the number of races, if the named runs have `other` for their last input.
    fn observe(usual: &str, other: &str, differing: &str, has_restart: bool) -> (Option<Dependence>, usize) {
        let of = |name: &str| run([usual, usual, usual, if differing.contains(name) { other } else { usual }]);
        let repeats = Repeats {
            undisturbed: &of("undisturbed"),
            changed: &of("changed"),
            has_restart,
            random: &of("random"),
            rescheduled: Some(&of("rescheduled")),
        };
        let varying = repeats.find_varying(&Reference { inputs: 2, ..Reference::blank() });
        (varying.of_field("queue done", "result"), varying.races.len())
    }

    #[test]
    fn a_value_that_other_random_numbers_change_is_no_race() {
        assert_eq!(observe("paid", "declined", "changed random", false), (Some(Dependence::Chance), 0));
        assert_eq!(observe("paid", "declined", "changed random rescheduled", false), (Some(Dependence::Chance), 0));
    }

    #[test]
    fn a_value_that_the_schedule_changes_is_a_race_unless_it_is_a_number_that_a_delay_changes_too() {
        assert_eq!(observe("paid", "unknown", "rescheduled changed", false), (None, 1));
        assert_eq!(observe("3", "4", "rescheduled", false), (None, 1));
        assert_eq!(observe("3 ms", "4 ms", "rescheduled changed", false), (Some(Dependence::Timing), 0));
    }

    #[test]
    fn a_delay_excuses_a_value_only_if_no_program_has_restarted() {
        assert_eq!(observe("30", "0", "changed", false), (Some(Dependence::Timing), 0));
        assert_eq!(observe("30", "0", "changed", true), (None, 0));
    }

    #[test]
    fn a_value_in_which_equal_inputs_differ_in_every_run_depends_on_their_order() {
        let all = "undisturbed changed random rescheduled";
        assert_eq!(observe("sold", "sold out", all, false), (Some(Dependence::Order), 0));
    }
}
