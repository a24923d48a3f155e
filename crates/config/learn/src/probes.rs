//! Finds the values that differ between equal inputs without any fault, by comparing runs that differ in a harmless change.

use std::collections::{BTreeMap, BTreeSet};

use flows::reference::{Change, Difference, Effects, compare};
use plan::Reference;
use strings::counted;

/// The effects of an undisturbed run, and of its repeats with one harmless change each.
pub struct Probes<'a> {
    /// The run that later runs are compared with.
    pub reference: &'a Effects,
    /// More inputs, which come faster.
    pub longer: &'a Effects,
    /// The inputs of `longer` at the same times, with other random numbers in the programs and a long end.
    pub random: &'a Effects,
    /// The inputs of `longer` at the same times, with the same random numbers and other delays of the network.
    pub rescheduled: &'a Effects,
    /// Old inputs, late responses, and first deliveries that are marked as redeliveries.
    pub delayed: &'a Effects,
    /// Whether a program has ended in that run. A restart is no harmless change, so the run then excuses nothing by itself.
    pub has_restart: bool,
    /// Each input twice.
    pub repeated: &'a Effects,
}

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
    /// Whether the service has seen the input before, as `created` and `updated` say.
    Repeat,
    /// The value has the name of the node that wrote it.
    Instance,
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
            Dependence::Chance => "differed with other random numbers and a longer wait",
            Dependence::Timing => "differed after a delay, or with a delivery that was marked as a redelivery",
            Dependence::Order => "differed between equal inputs",
            Dependence::Instance => "names the instance that did the work",
            Dependence::Repeat => "differed for a repeated input",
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
    /// `settings` has the places that hold no result.
    pub fn find_varying(&self, settings: &Reference) -> Varying {
        let differences = |run: &Effects| compare(self.reference, run, settings).differences;
        let with_longer = compare(self.reference, self.longer, settings);
        let mut varying = Varying::default();
        if with_longer.without_equal > 0 || with_longer.inputs.is_empty() || !with_longer.unread.is_empty() {
            return varying;
        }
        varying.places = with_longer.places;
        for difference in self.differences_from_longer(self.random, settings) {
            varying.subjects.insert(subject_of(&difference), Dependence::Chance);
        }
        // A missing or a further item is never the harmless result of a delay.
        let is_first_value =
            |difference: &&Difference| matches!(difference.change, Change::Value { is_repeat: false, .. });
        let of_timing: BTreeSet<Subject> =
            differences(self.delayed).iter().filter(is_first_value).map(subject_of).collect();
        let races = self.find_races(settings, &of_timing, &mut varying);
        let mut add = |subject: Subject, dependence| {
            if !races.contains(&subject) {
                varying.subjects.entry(subject).or_insert(dependence);
            }
        };
        if !self.has_restart {
            of_timing.into_iter().for_each(|subject| add(subject, Dependence::Timing));
        }
        for difference in with_longer.differences.iter().chain(&differences(self.random)) {
            add(subject_of(difference), Dependence::Order);
        }
        for difference in differences(self.repeated).iter().filter(|difference| is_other_label(difference)) {
            add(subject_of(difference), Dependence::Repeat);
        }
        // A field is not listed beside its whole place.
        let places: BTreeSet<String> =
            varying.subjects.keys().filter(|(_, field)| field.is_none()).map(|(place, _)| place.clone()).collect();
        varying.subjects.retain(|(place, field), _| field.is_none() || !places.contains(place));
        varying
    }

    /// The differences of the inputs that both runs have.
    fn differences_from_longer(&self, run: &Effects, settings: &Reference) -> Vec<Difference> {
        let mut differences = compare(self.longer, run, settings).differences;
        differences.retain(|difference| difference.input < self.longer.input_count());
        differences
    }

    /// Reports and returns the subjects that the schedule alone changes. A number that a delay changes too is a measured time.
    fn find_races(
        &self,
        settings: &Reference,
        of_timing: &BTreeSet<Subject>,
        varying: &mut Varying,
    ) -> BTreeSet<Subject> {
        let mut races: BTreeMap<Subject, BTreeSet<usize>> = BTreeMap::new();
        for difference in self.differences_from_longer(self.rescheduled, settings) {
            let subject = subject_of(&difference);
            if is_other_number(&difference) && of_timing.contains(&subject) {
                varying.subjects.entry(subject).or_insert(Dependence::Timing);
            } else if !varying.subjects.contains_key(&subject)
                && !varying.subjects.contains_key(&(subject.0.clone(), None))
            {
                races.entry(subject).or_default().insert(difference.input);
            }
        }
        for (subject, inputs) in &races {
            varying.findings.push(format!(
                "equal inputs end differently: in two runs with the same {} and random numbers, {} of them differ in {}. That is \
                 usually a race. If it is intended, add \"{2}\" to `except` of the reference",
                counted(self.longer.input_count(), "input"),
                inputs.len(),
                entry_of(subject),
            ));
        }
        races.into_keys().collect()
    }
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

/// Whether a message or a request has one word in place of another. Any other difference for a repeated input may be a bug.
fn is_other_label(difference: &Difference) -> bool {
    let Change::Value { expected: Some(expected), found: Some(found), .. } = &difference.change else { return false };
    let is_word = |text: &str| text.chars().all(|character| character.is_alphabetic() || "._- ".contains(character));
    !difference.is_in_rows && is_word(expected) && is_word(found)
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
        let place = json!({ "kind": "Messages", "items": ([0, 1, 2, 3].map(item)), "is_consumed": false });
        let effects = json!({ "inputs": ([0, 1, 2, 3].map(input)), "places": { "queue done": place }, "unread": [] });
        serde_json::from_value(effects).unwrap()
    }

    /// The cause for `result` and the number of races, if the named runs have `other` for their second input.
    fn observe(usual: &str, other: &str, changed: &str, has_restart: bool) -> (Option<Dependence>, usize) {
        let of = |name: &str| run([usual, if changed.contains(name) { other } else { usual }, usual, usual]);
        let probes = Probes {
            reference: &of("reference"),
            longer: &of("longer"),
            random: &of("random"),
            rescheduled: &of("rescheduled"),
            delayed: &of("delayed"),
            has_restart,
            repeated: &of("repeated"),
        };
        let varying = probes.find_varying(&Reference::blank());
        (varying.of_field("queue done", "result"), varying.findings.len())
    }

    #[test]
    fn a_value_that_other_random_numbers_change_is_no_race() {
        assert_eq!(observe("paid", "declined", "random", false), (Some(Dependence::Chance), 0));
        assert_eq!(observe("paid", "declined", "random rescheduled", false), (Some(Dependence::Chance), 0));
    }

    #[test]
    fn a_value_that_the_schedule_changes_is_a_race_unless_it_is_a_number_that_a_delay_changes_too() {
        assert_eq!(observe("paid", "unknown", "rescheduled delayed", false), (None, 1));
        assert_eq!(observe("3", "4", "rescheduled", false), (None, 1));
        assert_eq!(observe("3 ms", "4 ms", "rescheduled delayed", false), (Some(Dependence::Timing), 0));
    }

    #[test]
    fn a_delay_excuses_a_value_only_if_no_program_has_restarted() {
        assert_eq!(observe("30", "0", "delayed", false), (Some(Dependence::Timing), 0));
        assert_eq!(observe("30", "0", "delayed", true), (None, 0));
    }
}
