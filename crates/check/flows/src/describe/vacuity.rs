//! Explains why a flow could not be judged, or only in part.

use plan::matching::Part;
use plan::{FlowEnd, FlowKey, Times};

use super::description::Description;
use super::phrases::{count, labelled, quote, stored, verb};
use crate::ids::{IdSearch, NoId};
use crate::item::{Item, Location, Progress};
use crate::matching::{Entry, Unmatched, best_by};

/// The reason why the flow could not have failed, if there is one.
pub fn obstacle(description: &Description<'_>) -> Option<String> {
    let flow = description.flow;
    let comparison = &description.matching.comparison;
    if description.input_count() == 0 {
        return Some(no_inputs(description));
    }
    if let Some(id) = unsearchable_id(description) {
        return Some(format!(
            "an output may have {} by chance, since it is short or a time. Give the inputs longer ids, or add `to` to `by`",
            labelled(&flow.part(0), id)
        ));
    }
    if flow.times == Times::AtMostOnce && description.output_count() == 0 {
        return Some(format!("{} has no outputs, so none could be repeated", flow.join_destinations(" or ")));
    }
    let has_own_outputs = comparison.groups.values().any(|group| group.output_count() > 0);
    if has_own_outputs && comparison.matched_ids() == 0 {
        return no_match(description);
    }
    None
}

/// The first id that a flow cannot search its outputs for.
fn unsearchable_id<'d>(description: &Description<'d>) -> Option<&'d [u8]> {
    if description.flow.part(1) != Part::ANYWHERE {
        return None;
    }
    let mut ids = description.matching.comparison.groups.keys();
    ids.find(|id| !IdSearch::is_possible(&String::from_utf8_lossy(id))).map(|id| &id[..])
}

fn no_inputs(description: &Description<'_>) -> String {
    let Description { flow, matching, .. } = *description;
    let from = &flow.from;
    if matching.selected.is_empty()
        && let Some((first, _)) = matching.excluded.first()
    {
        let first = quote(first.value.as_deref().unwrap_or_default());
        let inputs = count(matching.excluded.len(), "input");
        return format!("`where` selects none of {inputs} of {from}. The first is {first}");
    }
    if description.inputs().any(|input| input.progress != Progress::Optional) {
        return format!("the arrays at `{}` are empty in all inputs of {from}", flow.part(0).field);
    }
    if description.inputs().any(|input| matches!(input.location, Location::Request(_))) {
        return format!("no request of {from} was accepted");
    }
    if description.queries.contains(&from) {
        let rows = if matching.selected.is_empty() { "no row" } else { "only the rows of `init`" };
        return format!("the query of {from} returned {rows}");
    }
    match from {
        FlowEnd::Facts(name) => format!("no fact `{name}` was reported; check its pattern or its route"),
        FlowEnd::Messages(name) => format!("{name} has no inputs"),
    }
}

/// Explains that no output matches any input. `None` unless both ends have ids.
fn no_match(description: &Description<'_>) -> Option<String> {
    let input = description.matching.selected.iter().find_map(first_id)?;
    let output = description.matching.outputs.iter().find_map(first_id)?;
    let outputs = count(description.output_count(), "output");
    let advice = by_advice(description);
    Some(format!(
        "none of {outputs} matches an input. The first input has {input}, the first output {output}. {advice}"
    ))
}

fn first_id((item, reader): &Entry<'_>) -> Option<String> {
    let ids = reader.ids(item).ok()?;
    Some(labelled(&reader.part, ids.first()?))
}

/// Explains that the outputs without a known input may be duplicates, if they may.
pub fn ambiguity(description: &Description<'_>) -> Option<String> {
    let uncounted = &description.matching.uncounted;
    if uncounted.unmatched != Unmatched::Ambiguous {
        return None;
    }
    Some(format!(
        "{} {} an id that no response had. Such an output may belong to a request with an unknown outcome, or be a \
         duplicate that a retry caused. Set `by` to an id that the request has",
        count(uncounted.unknown_ids, "output"),
        verb(uncounted.unknown_ids, "has", "have")
    ))
}

/// Explains that some of the `total` items of one end lack the part that the flow compares, if any do.
pub fn no_id(description: &Description<'_>, items: &[(Entry<'_>, NoId)], total: usize, noun: &str) -> Option<String> {
    let ((item, reader), reason) = items.first()?;
    if unsearchable_id(description).is_some() {
        return None;
    }
    let Part { field, pattern } = &reader.part;
    let value = quote(item.value.as_deref().unwrap_or_default());
    let problem = match reason {
        NoId::NoKey if matches!(item.location, Location::Message(_)) => "has no correlation-id or message-id".into(),
        NoId::NoKey => "has no key".to_owned(),
        NoId::NoValue => "has no value".to_owned(),
        NoId::NotJson if item.value.as_deref().and_then(crate::ids::plain_text).is_none() => {
            format!("is not JSON, and fits no schema of the registry or of `expect.schemas`: {value}")
        }
        NoId::NotJson => format!("is not JSON: {value}"),
        NoId::NoField => format!("has no field `{field}`: {value}"),
        NoId::NoResponse | NoId::NoHeader | NoId::NoSegment => format!("has no {field}"),
        NoId::NoMatch if reader.part == Part::ANYWHERE => format!("has the id of no input: {value}"),
        NoId::NoMatch => format!("has no `{}` in `{field}`: {value}", pattern.as_deref().unwrap_or_default()),
    };
    let affected = items.len();
    let total = count(total, noun);
    let advice = by_advice(description);
    Some(format!("{affected} of {total} cannot be matched. The first {}, and {problem}. {advice}", stored(item)))
}

fn by_advice(description: &Description<'_>) -> String {
    let Description { flow, matching, .. } = *description;
    let is_current =
        |from: &FlowKey, to: &FlowKey| flow.part(0) == from.clone().into() && flow.part(1) == to.clone().into();
    if let Some((from, to)) = best_by(&matching.selected, &matching.outputs)
        && !is_current(&from, &to)
    {
        if from == to {
            return format!("Try by = \"{from}\"");
        }
        return format!("Try by = {{ from = \"{from}\", to = \"{to}\" }}");
    }
    if matching.outputs.first().is_some_and(|(output, _)| has_path_as_id(output)) {
        return "Mark the id in the stub's route, as in path = \"/charge/{id}\"".to_owned();
    }
    "Set `by` to a part that every input and output has: \"key\", \"value\" or a JSON field".to_owned()
}

fn has_path_as_id(output: &Item) -> bool {
    matches!(output.location, Location::Fact(_)) && output.key.as_ref().is_some_and(|id| id.starts_with(b"/"))
}
