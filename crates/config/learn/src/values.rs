//! Derives the `values` of a flow: each field of an output is a copy of the input's, a change by a fixed amount, a constant, or just present.

use std::collections::BTreeSet;

use flows::inventory::{Entry, Inventory};
use plan::write::{key, text};
use steps::StepName;

use crate::ids::{self, common_value, is_time};
use crate::links::Link;
use crate::names::{BOOKKEEPING, has_any, leaf};
use crate::places::writes_rows;
use crate::stop::Stop;
use crate::totals::rounded;
use crate::varying::{Dependence, Varying};
use crate::way::Way;

/// The number of a flow's fields that are checked.
const MAX_VALUES: usize = 16;
const MAX_CONSTANT_BYTES: usize = 60;
/// The words in the names of further fields that a retry or another instance may change without harm.
const CIRCUMSTANCES: &str = "count try delivery redelivered duplicate error worker instance host node owner";

/// The rule for one field of the outputs.
#[derive(Clone, PartialEq)]
pub enum Rule<'a> {
    /// A copy of this field of the input.
    Copy(&'a str),
    /// The row's number from before the input, plus this amount.
    Change(f64),
    /// A state that the application gives its row. It has a second value if a timer changes it.
    State(Vec<&'a str>),
    Constant(&'a str),
    /// A text that has this field of the input.
    Contains(&'a str),
    Present,
    /// A value that depends on earlier inputs, and that a repeat must keep.
    Same,
}

/// A field of the outputs with its rule.
pub struct Value<'a> {
    pub field: &'a str,
    pub rule: Rule<'a>,
}

impl Rule<'_> {
    /// Whether a run without faults that contradicts the rule shows a wrong guess, and no bug.
    pub fn is_guess(&self) -> bool {
        matches!(self, Rule::Constant(_) | Rule::Contains(_) | Rule::Present)
    }
}

impl Value<'_> {
    /// The entry of `values`, or of `same_in_repeats`.
    pub fn to_toml(&self) -> String {
        let literal = |value: &&str| match value.parse::<f64>() {
            Ok(number) if number.is_finite() && number.abs() < 1e15 && number.to_string() == *value => {
                number.to_string()
            }
            _ if ["true", "false"].contains(value) => (*value).to_owned(),
            _ => text(value),
        };
        let test = match &self.rule {
            Rule::Copy(source) => format!("{{ copy = {} }}", text(source)),
            Rule::Change(amount) => format!("{{ change = {amount} }}"),
            Rule::State(values) if values.len() > 1 => {
                format!("[{}]", Vec::from_iter(values.iter().map(literal)).join(", "))
            }
            Rule::State(values) => literal(&values[0]),
            Rule::Constant(value) => literal(value),
            Rule::Contains(source) => format!("{{ contains = {} }}", text(source)),
            Rule::Present => "{ present = true }".to_owned(),
            Rule::Same => return text(self.field),
        };
        format!("{} = {test}", key(self.field))
    }
}

/// The fields that the inputs have set in a link's outputs, and that have no parts.
pub fn written_fields<'a>(link: &Link<'a>, before: &Inventory) -> Vec<&'a str> {
    let (to, outputs) = (link.ends[1].0, link.outputs(link.ends[1].0));
    let is_seeded = |field: &str| {
        outputs
            .iter()
            .flatten()
            .all(|row| initial_row(link, row, before).is_some_and(|it| it.fields.get(field) == row.fields.get(field)))
    };
    let is_part = |field: &str| !["value", "key", "line"].contains(&field) && !field.contains(['*', '(']);
    let is_effect = |field: &str| !link.is_to_responses() || field.starts_with("response");
    let fields = ids::fields(outputs[0].iter().copied()).into_iter().map(String::as_str);
    fields.filter(|field| is_part(field) && is_effect(field) && !(to.has_rows() && is_seeded(field))).collect()
}

/// The row with the same id in the run without inputs.
pub fn initial_row<'a>(link: &Link<'_>, row: &Entry, before: &'a Inventory) -> Option<&'a Entry> {
    let (to, reader) = link.ends[1];
    let place = before.places.iter().find(|it| to.has_rows() && it.kind == to.place.kind)?;
    let ids = reader.read(row);
    place.entries.iter().find(|it| !ids.is_empty() && reader.read(it).first() == ids.first())
}

/// The rules that hold in the first run, and also at the end of the longer one, whose way is `later`.
pub fn derive<'a>(way: &Way<'a>, link: &Link<'a>, later: Option<&Way<'a>>, before: &Inventory) -> Vec<Value<'a>> {
    let [(from, _), (to, reader)] = link.ends;
    let value = |field: &'a str| {
        let first = Sample { way, link, from, to, before, field }.rule()?;
        let stops = later.and_then(|later| Some((later, later.stop_at(from.place)?, later.stop_at(to.place)?)));
        let Some((way, from, to)) = stops else { return Some(Value { field, rule: first }) };
        let rule = match (first, Sample { way, link, from, to, before, field }.rule()?) {
            (first, second) if first == second => first,
            (Rule::State(first), Rule::State(second)) => Rule::State([first, second].concat()),
            _ => to.has_rows().then_some(Rule::Present)?,
        };
        Some(Value { field, rule })
    };
    let is_selected_by = |field: &str| field == reader.field || link.kind.is_some_and(|it| it.field == field);
    let fields = written_fields(link, before).into_iter().filter(|field| !link.is_secondary && !is_selected_by(field));
    let mut values = Vec::from_iter(fields.filter_map(value));
    values.sort_by_key(|it| (it.rule == Rule::Present, it.rule.is_guess()));
    values.truncate(MAX_VALUES);
    values
}

/// The fields of messages and requests that depend on earlier inputs and have no formula, such as the number of an invoice.
pub fn kept_in_repeats<'a>(way: &Way<'a>, link: &Link<'a>, varying: &Varying, before: &Inventory) -> Vec<Value<'a>> {
    let to = link.ends[1].0;
    let is_single = link.outputs(to).iter().all(|outputs| outputs.len() == 1);
    if to.has_rows() || link.is_secondary || link.is_to_responses() || !is_single {
        return Vec::new();
    }
    let is_kept = |field: &&str| {
        varying.of_field(&to.label, field) == Some(Dependence::Order)
            && !way.has_total(to.place, field)
            && !is_circumstance(field)
    };
    written_fields(link, before).into_iter().filter(is_kept).map(|field| Value { field, rule: Rule::Same }).collect()
}

/// Whether a fault may change a field with this name without harm.
pub fn is_circumstance(field: &str) -> bool {
    [BOOKKEEPING, CIRCUMSTANCES].iter().any(|words| has_any(leaf(field), words))
}

/// One field of a link's outputs in one run.
struct Sample<'s, 'a> {
    way: &'s Way<'a>,
    link: &'s Link<'a>,
    from: &'s Stop<'a>,
    to: &'s Stop<'a>,
    before: &'s Inventory,
    field: &'a str,
}

impl<'a> Sample<'_, 'a> {
    /// The strongest rule. Only a row can lack a value and still exist, so other outputs get no rule that is just `Present`.
    fn rule(&self) -> Option<Rule<'a>> {
        let outputs = self.link.outputs(self.to);
        let is_present =
            outputs.iter().all(|it| !it.is_empty() && it.iter().all(|entry| entry.fields.contains_key(self.field)));
        let values: Option<Vec<&'a String>> = outputs.iter().map(|it| common_value(it, self.field)).collect();
        let values = values.filter(|values| !values.iter().any(|it| it.is_empty() || is_time(it)));
        let rule = values.and_then(|values| {
            let constant = Some(values[0].as_str()).filter(|first| values.iter().all(|it| it == first));
            let of_input = || self.copy(&values, constant).or_else(|| self.containment(&values));
            match self.link.is_to_responses() {
                // The response to a repeated request may differ in any constant.
                true => of_input().filter(|_| constant.is_none()),
                false => self.change(&outputs, &values).or_else(of_input).or_else(|| self.constant(constant?)),
            }
        });
        rule.or((is_present && self.to.has_rows()).then_some(Rule::Present))
    }

    /// The fields of the inputs whose values relate to those of the outputs in this way, that with the same name first.
    fn source(&self, values: &[&String], relates: impl Fn(&str, &str) -> bool) -> Option<&'a str> {
        let mut fields = ids::fields(self.from.entries[0].iter().copied());
        // A request that gets no response may still have its outputs.
        fields.retain(|it| !it.starts_with("response") && *it != "value" && !it.contains('*'));
        fields.sort_by_key(|it| (leaf(it) != leaf(self.field), it.contains('(')));
        let is_source = |field: &&String| {
            let mut pairs = self.from.entries.iter().zip(values);
            pairs.all(|(input, value)| common_value(input, field).is_some_and(|sent| relates(value, sent)))
        };
        fields.into_iter().find(is_source).map(String::as_str)
    }

    fn copy(&self, values: &[&String], constant: Option<&str>) -> Option<Rule<'a>> {
        let source = self.source(values, |value, sent| value == sent)?;
        let has_same_name = leaf(source) == leaf(self.field);
        let is_evident = match constant {
            // A row may change after its message was sent.
            Some(_) if self.from.has_rows() => false,
            Some(value) => has_same_name || !(["0", "1", "true", "false"].contains(&value) || self.is_circumstance()),
            // Any two counters agree until a failure.
            None => {
                BTreeSet::from_iter(values).len() < values.len()
                    || values.iter().any(|it| it.len() > 4 || it.parse::<u64>().is_err())
                    || (has_same_name && !self.is_circumstance())
            }
        };
        is_evident.then_some(Rule::Copy(source))
    }

    fn containment(&self, values: &[&String]) -> Option<Rule<'a>> {
        let are_distinct = BTreeSet::from_iter(values).len() == values.len();
        let is_id = |sent: &str| sent.len() > 4 && self.way.ids.iter().any(|id| id.values.iter().any(|it| it == sent));
        self.source(values, |value, sent| are_distinct && is_id(sent) && value.contains(sent)).map(Rule::Contains)
    }

    fn change(&self, outputs: &[Vec<&Entry>], values: &[&String]) -> Option<Rule<'a>> {
        let difference = |(rows, value): (&Vec<&Entry>, &&String)| {
            let initial = common_value(&[initial_row(self.link, rows[0], self.before)?], self.field)?;
            Some(rounded(value.parse::<f64>().ok()? - initial.parse::<f64>().ok()?)).filter(|it| it.is_finite())
        };
        let differences: Vec<f64> = outputs.iter().zip(values).map(difference).collect::<Option<_>>()?;
        (differences.iter().all(|it| *it == differences[0]) && !self.is_circumstance())
            .then_some(Rule::Change(differences[0]))
    }

    fn constant(&self, value: &'a str) -> Option<Rule<'a>> {
        let is_update = |step: &StepName| step.parts().any(|part| has_any(part, "update modify"));
        let mut writes = self.way.steps.iter().filter(|it| writes_rows(it, self.to.place) && is_update(&it.name));
        let is_updated = writes.any(|it| it.content.contains(leaf(self.field)));
        let is_word = value.chars().all(|it| it.is_alphabetic() || " _-".contains(it));
        let is_flag = ["0", "1"].contains(&value);
        if value.len() > MAX_CONSTANT_BYTES {
            None
        } else if self.to.has_rows()
            && (has_any(leaf(self.field), "status state")
                || (is_updated && (is_word || is_flag) && !self.is_circumstance()))
        {
            Some(Rule::State(vec![value]))
        } else {
            // A text with a digit may name the instance that did the work.
            let is_plain =
                !value.contains(|it: char| it.is_ascii_digit()) || (value.parse::<f64>().is_ok() && !is_flag);
            (is_plain && !self.is_circumstance()).then_some(Rule::Constant(value))
        }
    }

    fn is_circumstance(&self) -> bool {
        is_circumstance(self.field)
    }
}
