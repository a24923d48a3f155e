//! Collects the items at one end of a flow, with their values decoded.

use bytes::Bytes;
use plan::{Flow, FlowEnd, Plan};
use sorted::Set;
use trace::Name;

use super::run::{FinishedRun, Side};
use super::{batches, facts};
use crate::ids::IdReader;
use crate::item::{End, Item, Progress};

/// The topics or queues at which a flow begins or ends.
pub fn ends(plan: &Plan) -> Set<Name> {
    let ends = plan.expect.flows.iter().flat_map(Flow::ends).filter_map(|end| match end {
        FlowEnd::Messages(name) => Some(Name::new(name)),
        FlowEnd::Facts(_) => None,
    });
    ends.collect()
}

/// The items of each of the flow's destinations.
pub fn outputs(run: &FinishedRun<'_>, flow: &Flow) -> Vec<End> {
    flow.destinations().map(|to| end(run, flow, to, Side::Output)).collect()
}

/// The items of a topic, a queue or a kind of fact, oldest first.
pub fn end(run: &FinishedRun<'_>, flow: &Flow, place: &FlowEnd, side: Side) -> End {
    let mut end = match place {
        FlowEnd::Facts(name) => facts::end(run, name, side, &IdReader::new(flow.part(0))),
        FlowEnd::Messages(name) => (run.messages)(Name::new(name), flow, side),
    };
    decode_values(run, place, &mut end.items);
    let index = match side {
        Side::Input => 0,
        Side::Output => 1 + flow.destinations().position(|to| to == place).unwrap_or_default(),
    };
    batches::split_for(flow.part(index), &mut end.items);
    if run.services_keep_running {
        set_late_items_aside(run, flow, &mut end.items);
    }
    sorted::sort_by_key(&mut end.items, |item| item.stored);
    end
}

/// Replaces each value that has a schema with its JSON form.
pub(super) fn decode_values(run: &FinishedRun<'_>, place: &FlowEnd, items: &mut [Item]) {
    let plain_decoder = formats::PlainDecoder::of(run.plan, &place.to_string());
    for item in items {
        let Some(value) = value_with_schema_id(item) else { continue };
        let decoded = match &plain_decoder {
            Some(decoder) => decoder.decode(&value),
            None => run.contents.schemas.borrow().decode(&value),
        };
        if let Some(formats::Decoded { json, floats }) = decoded {
            item.value = Some(json.to_string().into());
            item.envelope.float_bits = floats.into_iter().map(f32::to_bits).collect();
        }
    }
}

/// The item's value, after the id of its schema if a header has that.
fn value_with_schema_id(item: &Item) -> Option<Bytes> {
    let value = item.value.as_ref()?;
    match item.envelope.headers.iter().rfind(|(name, _)| name == formats::SCHEMA_ID_HEADER) {
        Some((_, schema_id)) => Some([&**schema_id, value].concat().into()),
        None => Some(value.clone()),
    }
}

/// The final read reaches the topics at different times, so it may have an item's output and not the item.
fn set_late_items_aside(run: &FinishedRun<'_>, flow: &Flow, items: &mut Vec<Item>) {
    let Some(verify) = run.history.verify else { return };
    let is_late = |item: &Item| item.stored >= verify && !item.location.is_row();
    // A query also returns the rows that programs wrote while they shut down.
    if flow.ends().any(|end| run.is_query(end)) {
        for item in items.iter_mut().filter(|item| is_late(item)) {
            item.progress = Progress::Optional;
        }
    } else {
        items.retain(|item| !is_late(item));
    }
}
