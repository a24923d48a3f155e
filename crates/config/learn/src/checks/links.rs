//! Writes the flow between two places at which each input has an item.

use flows::inventory::PlaceKind;
use plan::{FlowEnd, Terms};
use strings::counted;

use super::{Check, Checks, Stage, Subject};
use crate::names::leaf;
use crate::stop::Stop;
use crate::values::{Rule, Value};
use crate::way::Way;

impl<'a> Checks<'a> {
    pub(super) fn add_link(&mut self, way: &Way<'_>, (link, values): &Check<'a>, ends: [FlowEnd; 2], ways: &[Way<'_>]) {
        let [(from, reader), (to, _)] = link.ends;
        let owned = Vec::from_iter(ways.iter().flat_map(|way| &way.stops).flat_map(|stop| stop.entries.concat()));
        let has_other_outputs =
            link.outputs_without_input().iter().any(|entry| !owned.iter().any(|it| std::ptr::eq(*it, *entry)));
        let inputs = counted(way.input_count(), "input");
        let mut remark = match link.is_secondary {
            _ if link.is_to_responses() => format!("Learned: each of {inputs} got a response with its own values."),
            true if from.place.kind == PlaceKind::Messages && way.begins_at(from) => {
                format!("Learned: the records in {} have the keys of their inputs.", to.label)
            }
            true => format!(
                "Learned: each {} was followed by its row in {}. Remove this if the first may stay alone.",
                from.label, to.label
            ),
            false => format!(
                "Learned: each of {inputs} got from {} to {} ({}), found by its `{}`.",
                from.label,
                to.label,
                link.kind.map_or_else(|| self.amount(to), |kind| kind.text.trim().to_owned()),
                reader.field,
            ),
        };
        if has_other_outputs {
            remark += " Others write there too, so see `allow`.";
        }
        if way.has_histories() {
            remark += " A history is one input.";
        }
        if from.other_traffic() > 0 {
            let note = format!("{} has other traffic too, which the flows of {} do not judge", from.label, way.source);
            if !self.document.notes.contains(&note) {
                self.document.notes.push(note);
            }
        }
        if link.order.is_some() {
            remark += " Remove `order` if the readers do not rely on it.";
        }
        let entries = |is_same: bool| {
            let values = values.iter().filter(|value| (value.rule == Rule::Same) == is_same);
            Vec::from_iter(values.map(Value::to_toml)).join(", ")
        };
        let mut keys = link.keys(way);
        if !entries(false).is_empty() {
            keys += &format!("values = {{ {} }}\n", entries(false));
        }
        if !entries(true).is_empty() {
            keys += &format!("same_in_repeats = [{}]\n", entries(true));
        }
        let kind = link.kind.filter(|kind| !kind.is_prefix).map(|kind| format!(" ({})", kind.text)).unwrap_or_default();
        let subject = Subject {
            name: format!("{} to {}{kind}", ends[0], ends[1]),
            label: to.label.clone(),
            from: from.label.clone(),
            guesses: values.iter().filter(|it| it.rule.is_guess()).map(|it| it.field.to_owned()).collect(),
            reordered: link.order.map(|_| format!("flow/reordered/{}/{}", ends[0], ends[1])),
        };
        if self.add_flow(&ends, subject, &remark, &keys) && has_other_outputs {
            self.document.allow(&format!("flow/unexpected/{}/{}", ends[0], ends[1]));
        }
        let own =
            Vec::from_iter(self.plan.expect.flows.iter().filter(|flow| [&flow.from, &flow.to] == ends.each_ref()));
        if !own.is_empty() && own.iter().all(|flow| link.is_stricter_than(flow)) {
            let reason = "checks less than a learned one would; remove it and learn again";
            self.partly_covered.push(format!("{}: your flow {} {reason}", to.label, own[0].name()));
        }
        if !link.is_to_responses() {
            self.covered.push(to.place);
        }
    }

    /// The items of one input, as in `1 row`.
    fn amount(&self, stop: &Stop<'_>) -> String {
        let noun = match stop.place.kind {
            PlaceKind::Rows(..) => "row",
            PlaceKind::Messages => Terms::of(self.plan.system()).record,
            PlaceKind::Facts => "time",
        };
        stop.count().map_or_else(|| format!("1 or more {noun}s"), |count| counted(count, noun))
    }

    /// The destination's part of the way.
    pub(super) fn describe(&self, (link, values): &Check<'_>) -> Stage {
        let stop = link.ends[1].0;
        let state = |it: &Value<'_>| match &it.rule {
            Rule::State(states) => Some(format!("{} \"{}\"", leaf(it.field), states.join("\" and later \""))),
            _ => None,
        };
        let amount =
            link.kind.map(|kind| kind.text.trim().to_owned()).or_else(|| stop.has_rows().then(|| self.amount(stop)));
        let details = Vec::from_iter(amount.into_iter().chain(values.iter().filter_map(state)));
        Stage { place: stop.label.clone(), details }
    }
}
