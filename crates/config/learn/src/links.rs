//! Chooses the flow that leads to a place: where it begins, which id it compares, and how it counts.

use std::collections::BTreeSet;

use flows::inventory::{Entry, PlaceKind};
use plan::write::{key, string_array, text};
use plan::{Flow, Times};

use crate::ids::{Id, Reader, regex};
use crate::names::is_id;
use crate::way::{Stop, Way};

/// The number of values that a `where` may exclude.
const MAX_EXCLUDED: usize = 20;

/// A flow between two stops of a way.
pub struct Link<'a> {
    /// The stops of the inputs and of the outputs, each with the reader of the id.
    pub ends: [(&'a Stop<'a>, &'a Reader); 2],
    pub id: &'a Id,
    /// A field and its test in TOML, which leave out the inputs that belong to no way through both ends.
    pub filter: Option<(&'a str, String)>,
}

/// The links to all destinations whose labels are not rejected. Each begins at the inputs or at an earlier destination.
pub fn links<'a>(way: &'a Way<'a>, is_rejected: impl Fn(&str) -> bool) -> Vec<Link<'a>> {
    let mut links: Vec<Link<'_>> = Vec::new();
    for to in way.stops[1..].iter().filter(|stop| stop.exclusion.is_none() && !is_rejected(&stop.label)) {
        // No service can undo a mail or a request to a stub, so neither obliges it to further outputs.
        let reached = links.iter().map(|link| link.ends[1].0).filter(|stop| stop.place.kind != PlaceKind::Facts);
        let candidates = [&way.stops[0]].into_iter().chain(reached).filter_map(|from| Link::new(way, from, to));
        links.extend(
            candidates.max_by_key(|link| (closeness(way, link.ends[0].0, to), link.ends[0].0.count() == Some(1))),
        );
    }
    links
}

/// Ranks the places at which the flow to a destination may begin; the latest of the best is chosen. A stored row obliges a service to send
/// its message, even if the request has failed. It does not oblige it to store another row.
fn closeness(way: &Way<'_>, from: &Stop<'_>, to: &Stop<'_>) -> u8 {
    let writer = to.write.map(|step| &step.service);
    let is_read = way.readers_of(from).any(|service| Some(service) == writer);
    match from.has_rows() {
        true if to.has_rows() => 0,
        true => 1 + u8::from(from.write.map(|step| &step.service) == writer),
        false if is_read => 2,
        false => u8::from(std::ptr::eq(from, &way.stops[0])),
    }
}

impl<'a> Link<'a> {
    fn new(way: &'a Way<'a>, from: &'a Stop<'a>, to: &'a Stop<'a>) -> Option<Link<'a>> {
        let link = |(index, id): (usize, &'a Id)| {
            let ends = [(from, from.readers[index].as_ref()?), (to, to.readers[index].as_ref()?)];
            // A request that fails has no response, and a message that is sent again may get a new id of its own.
            let is_of_response = ends[0].1.field.starts_with("response");
            let origin = way.stops.iter().position(|stop| stop.readers[index].is_some())?;
            let is_of_message = origin > 0 && !way.stops[origin].has_rows();
            let rank = (
                is_of_response,
                is_of_message,
                id.is_counter(),
                ends.iter().any(|it| it.1.pattern.is_some()),
                !is_id(&id.field),
            );
            Some((rank, Link { ends, id, filter: None }))
        };
        let (_, mut link) = way.ids.iter().enumerate().filter_map(link).min_by_key(|(rank, _)| *rank)?;
        let mut foreign = link.unmatched(0);
        foreign.extend(from.place.entries.iter().filter(|entry| link.ends[0].1.read(entry).is_empty()));
        if !foreign.is_empty() {
            link.filter = Some(link.filter_against(way, &foreign)?);
        }
        Some(link)
    }

    /// The entries at the end with this index that have an id which the other end lacks.
    pub fn unmatched(&self, end: usize) -> Vec<&'a Entry> {
        let ((stop, reader), (other, other_reader)) = (self.ends[end], self.ends[1 - end]);
        let known = BTreeSet::from_iter(other.place.entries.iter().flat_map(|entry| other_reader.read(entry)));
        stop.place.entries.iter().filter(|entry| reader.read(entry).iter().any(|id| !known.contains(id))).collect()
    }

    fn filter_against(&self, way: &Way<'_>, foreign: &[&Entry]) -> Option<(&'a str, String)> {
        let (from, reader) = self.ends[0];
        let values =
            |field: &str| Vec::from_iter(foreign.iter().filter_map(|entry| entry.fields.get(field)).flatten().cloned());
        let by_shape = way.ids.iter().zip(&from.readers).find_map(|(id, reader)| {
            let (field, shape) = (reader.as_ref()?.field.as_str(), regex(&id.shape()));
            let separates = shape.is_match(&id.values[0]) && !values(field).iter().any(|it| shape.is_match(it));
            separates.then(|| (field, format!("{{ pattern = {} }}", text(shape.as_str()))))
        });
        let by_values = || (reader.field.as_str(), format!("{{ not = {} }}", string_array(&values(&reader.field))));
        by_shape.or_else(|| (foreign.len() <= MAX_EXCLUDED).then(by_values))
    }

    fn times(&self) -> Times {
        let (to, _) = self.ends[1];
        if to.has_rows() && to.count() == Some(1) { Times::ExactlyOnce } else { Times::AtLeastOnce }
    }

    /// Whether a flow between the same ends permits something that this link would not.
    pub fn is_stricter_than(&self, flow: &Flow) -> bool {
        ![Times::ExactlyOnce, self.times()].contains(&flow.times) || (self.filter.is_none() && !flow.filters.is_empty())
    }

    /// The flow's keys after `from` and `to`.
    pub fn keys(&self, way: &Way<'_>) -> String {
        let [(from, input), (_, output)] = self.ends.map(|(stop, reader)| (stop, reader.to_toml()));
        let by = if input == output { input } else { format!("{{ from = {input}, to = {output} }}") };
        let is_once = self.times() == Times::ExactlyOnce;
        let identifies = (is_id(&self.id.field) && !self.id.field.ends_with(".key")) || self.id.field == "response";
        let per = match (&from.place.kind, std::ptr::eq(from, &way.stops[0])) {
            // Without an id from its client, a service cannot recognise a repeated request.
            (PlaceKind::Facts, _) if is_once && (!identifies || self.id.field.starts_with("response")) => {
                "per = \"request\"\n"
            }
            (_, false) if identifies || !is_once || from.count() != Some(1) => "per = \"id\"\n",
            _ => "",
        };
        let filter = self
            .filter
            .as_ref()
            .map(|(field, test)| format!("where = {{ {} = {test} }}\n", key(field)))
            .unwrap_or_default();
        format!("by = {by}\ntimes = \"{}\"\n{per}{filter}", if is_once { "exactly-once" } else { "at-least-once" })
    }
}
