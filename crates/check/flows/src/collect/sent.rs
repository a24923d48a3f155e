//! Separates the inputs that the scenario has sent, and the items derived from them, from other traffic.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use judge::service_of;
use plan::input::HistoryPosition;
use plan::{Flow, FlowEnd};
use trace::Name;

use super::ends::end;
use super::run::{FinishedRun, Side};
use crate::ids::IdReader;
use crate::item::{End, Item, Location, Message, Stamp};

/// The messages of built-in producers, without those of unfinished histories. A history with an odd input is unfinished too, since
/// its service may reject the rest.
pub fn sent_messages<'r>(run: &'r FinishedRun<'_>) -> Vec<&'r Message> {
    let mut messages: Vec<&Message> =
        run.all_messages.iter().filter(|message| is_source(run, message.writer)).collect();
    let odd_bodies = run.contents.odd_bodies.borrow();
    let mut arrived: BTreeMap<(Name, u64), BTreeSet<usize>> = BTreeMap::new();
    for Message { item, writer, .. } in &messages {
        let is_odd = odd_bodies.iter().any(|odd| item.value.as_deref().unwrap_or_default() == &odd[..]);
        if let Some(position) = history_position(item)
            && !is_odd
        {
            arrived.entry((*writer, position.thing)).or_default().insert(position.index);
        }
    }
    messages.retain(|message| {
        let Some(position) = history_position(&message.item) else { return true };
        arrived.get(&(message.writer, position.thing)).is_some_and(|indexes| indexes.len() == position.length)
    });
    messages
}

/// `None` unless the item is a message of a producer's `histories`.
pub fn history_position(item: &Item) -> Option<HistoryPosition> {
    let (_, value) = item.envelope.headers.iter().find(|(name, _)| name == HistoryPosition::HEADER)?;
    HistoryPosition::parse(value)
}

fn is_source(run: &FinishedRun<'_>, node: Name) -> bool {
    run.plan.input_sources().any(|source| source == service_of(node))
}

/// Moves the inputs that `sent_by` leaves out to [`End::other_traffic`].
pub fn set_other_traffic_aside(run: &FinishedRun<'_>, flow: &Flow, inputs: &mut End) {
    if flow.sent_by.is_empty() {
        return;
    }
    let mut origins = Origins { run, senders: &flow.sent_by, positions: BTreeSet::new() };
    let messages = sent_messages(run).into_iter().filter(|message| origins.is_sender(message.writer));
    origins.positions = messages.map(|message| message.item.position()).collect();
    let items = std::mem::take(&mut inputs.items);
    (inputs.items, inputs.other_traffic) = origins.partition(&flow.from, items, &[]);
}

struct Origins<'a> {
    run: &'a FinishedRun<'a>,
    senders: &'a [String],
    /// Those of the senders' [`sent_messages`].
    positions: BTreeSet<(Location, Stamp)>,
}

impl Origins<'_> {
    fn is_sender(&self, node: Name) -> bool {
        self.senders.iter().any(|sender| sender == service_of(node))
    }

    /// Splits the items of a place into those that were sent or derived, and the others. `later` has the places that are being
    /// decided by this one, which ends a cycle of flows.
    fn partition(&self, place: &FlowEnd, items: Vec<Item>, later: &[&FlowEnd]) -> (Vec<Item>, Vec<Item>) {
        let later = [later, &[place]].concat();
        let mut derived = Vec::new();
        for flow in
            self.run.plan.expect.flows.iter().filter(|flow| !flow.is_aggregate() && !later.contains(&&flow.from))
        {
            let Some(index) = flow.destinations().position(|to| to == place) else { continue };
            let (inputs, _) = self.partition(&flow.from, end(self.run, flow, &flow.from, Side::Input).items, &later);
            let reader = IdReader::new(flow.part(0));
            let ids: BTreeSet<Bytes> = inputs.iter().flat_map(|input| reader.ids(input).unwrap_or_default()).collect();
            derived.push((IdReader::of_outputs(flow.part(1 + index), ids.iter()), ids));
        }
        items.into_iter().partition(|item| {
            let has_id = |(reader, ids): &(IdReader, BTreeSet<Bytes>)| {
                reader.ids(item).is_ok_and(|own| own.iter().any(|id| ids.contains(id)))
            };
            matches!(item.location, Location::Request(node) if self.is_sender(node))
                || self.positions.contains(&item.position())
                || derived.iter().any(has_id)
        })
    }
}
