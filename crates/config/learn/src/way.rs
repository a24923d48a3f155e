//! Follows the inputs of one caller or producer through the places of a run, also by the ids that the application gives them.

use std::collections::BTreeMap;

use flows::inventory::{Entry, Inventory, Place, PlaceKind, ProgramStep};
use plan::{Plan, ServerPreset};
use steps::Role;

use crate::ids::{self, Id, Reader};
use crate::places::{LOG, exclusion, label, preset, writes_rows};
use crate::plans::INTERVAL;
use crate::stop::Stop;
use crate::totals::Total;

/// The number of inputs below which equal values may be a coincidence.
const MIN_INPUTS: usize = 3;

/// The places that every input of one source has reached.
pub struct Way<'a> {
    /// The name of the caller or producer.
    pub source: String,
    /// The inputs themselves, and then the other places in the order of time.
    pub stops: Vec<Stop<'a>>,
    pub ids: Vec<Id>,
    pub totals: Vec<Total<'a>>,
    /// Whether the broker keeps an order only among the records with one key.
    pub has_partitions: bool,
    /// The steps since the first input.
    pub steps: &'a [ProgramStep],
}

/// The stop of any way at a place.
pub fn stop_at<'w, 'a>(ways: &'w [Way<'a>], place: &Place) -> Option<&'w Stop<'a>> {
    ways.iter().find_map(|way| way.stop_at(place))
}

/// The reason why a place is no destination. A way that stops there knows more than the place's name does.
pub fn exclusion_of(ways: &[Way<'_>], place: &Place) -> Option<&'static str> {
    stop_at(ways, place).map_or(exclusion(place), |stop| stop.exclusion)
}

/// The places that hold no result, by their labels, each with its kind.
pub fn exclusions(plan: &Plan, ways: &[Way<'_>], inventory: &Inventory) -> BTreeMap<String, &'static str> {
    let mut exclusions = BTreeMap::new();
    for place in inventory.places.iter().filter(|place| !place.entries.is_empty()) {
        let Some(kind) = exclusion_of(ways, place) else { continue };
        if ways.iter().any(|way| way.totals.iter().any(|total| total.place == place)) {
            continue;
        }
        let mut label = label(plan, place);
        // The comparison knows a generated queue by the stable part of its name.
        if place.kind == PlaceKind::Messages {
            label = label.replace(&place.name, &steps::labels::stable_name(&place.name));
        }
        exclusions.insert(label, kind);
    }
    exclusions
}

/// Each caller and producer with the place of its inputs.
fn sources<'p, 'a>(plan: &'p Plan, inventory: &'a Inventory) -> Vec<(&'p String, &'a Place)> {
    let mut sources = Vec::new();
    for caller in &plan.callers {
        let has_requests = |place: &&Place| place.kind == PlaceKind::Facts && place.name == caller.fact;
        sources.extend(inventory.places.iter().find(has_requests).map(|place| (&caller.name, place)));
    }
    for producer in &plan.producers {
        // An exchange may route the inputs to several queues.
        let with_first_input = |place| Some((sent_by(&producer.name, place).next()?.at, place));
        let first = inventory.places.iter().filter_map(with_first_input).min_by_key(|(at, _)| *at);
        sources.extend(first.map(|(_, place)| (&producer.name, place)));
    }
    sources
}

fn sent_by<'a>(producer: &str, place: &'a Place) -> impl Iterator<Item = &'a Entry> {
    place.entries.iter().filter(move |entry| entry.sender.as_ref().is_some_and(|sender| sender.producer == producer))
}

/// The messages of each input. Those of one history are one input.
fn by_thing<'a>(messages: impl Iterator<Item = &'a Entry>) -> Vec<Vec<&'a Entry>> {
    let thing_of = |entry: &'a Entry| entry.sender.as_ref()?.thing.as_ref();
    let mut inputs: Vec<Vec<&Entry>> = Vec::new();
    for message in messages {
        match inputs.iter_mut().find(|input| thing_of(message).is_some() && thing_of(input[0]) == thing_of(message)) {
            Some(history) => history.push(message),
            None => inputs.push(vec![message]),
        }
    }
    inputs
}

impl<'a> Way<'a> {
    /// The way of each caller and producer whose inputs were accepted.
    pub fn all(plan: &Plan, inventory: &'a Inventory) -> Vec<Way<'a>> {
        let start = plan.phases.chaos_starts().nanos();
        let sources = sources(plan, inventory);
        let is_source = |place: &Place| sources.iter().any(|(_, source)| *source == place);
        let others: Vec<&Place> = inventory.places.iter().filter(|place| !is_source(place)).collect();
        let mut ways = Vec::new();
        for &(name, place) in &sources {
            let inputs = match place.kind {
                PlaceKind::Messages => by_thing(sent_by(name, place)),
                _ => place.entries.iter().filter(|request| request.at >= start).map(|request| vec![request]).collect(),
            };
            if inputs.len() < MIN_INPUTS {
                continue;
            }
            let mut way = Way {
                source: name.clone(),
                stops: Vec::new(),
                ids: Vec::new(),
                totals: Vec::new(),
                has_partitions: crate::destinations::has_topics(plan),
                steps: &inventory.steps[inventory.steps.partition_point(|step| step.at < start)..],
            };
            way.add_stop(plan, place, inputs);
            way.follow(plan, others.clone());
            way.exclude(plan);
            ways.push(way);
        }
        ways
    }

    fn add_stop(&mut self, plan: &Plan, place: &'a Place, entries: Vec<Vec<&'a Entry>>) {
        let label = label(plan, place);
        for id in
            ids::fields(entries[0].iter().copied()).into_iter().filter_map(|field| Id::new(&label, field, &entries))
        {
            let is_known = |known: &Id| {
                known.values == id.values
                    && (!id.is_counter() || known.find_in(place).is_some_and(|it| it.field == id.field))
            };
            if !self.ids.iter().any(is_known) {
                self.ids.push(id);
            }
        }
        self.stops.push(Stop { place, label, entries, readers: Vec::new(), write: None, exclusion: None });
    }

    /// Searches the places for each id. A place that has one may add further ids.
    fn follow(&mut self, plan: &Plan, mut places: Vec<&'a Place>) {
        let mut searched = Vec::new();
        while let Some(index) =
            (0..self.ids.len()).filter(|it| !searched.contains(it)).min_by_key(|it| self.ids[*it].is_counter())
        {
            searched.push(index);
            places.retain(|place| {
                let Some(reader) = self.ids[index].find_in(place) else { return true };
                let of_input = |value: &String| {
                    place.entries.iter().filter(|it| reader.read(it).contains(&value.as_str())).collect()
                };
                self.add_stop(plan, place, self.ids[index].values.iter().map(of_input).collect());
                false
            });
        }
        let writes = self.writes_of(0);
        for stop in &mut self.stops {
            // Seeded rows may have a counter's values without belonging to the inputs.
            let agrees = |id: &Id, reader: &Reader| {
                stop.entries.iter().zip(&id.values).all(|(own, value)| reader.read(own[0]).contains(&value.as_str()))
            };
            stop.readers =
                self.ids.iter().map(|id| id.find_in(stop.place).filter(|reader| agrees(id, reader))).collect();
            stop.write = match stop.has_rows() {
                true => writes.iter().copied().chain(self.steps).find(|step| writes_rows(step, stop.place)),
                false => self
                    .steps
                    .iter()
                    .chain(writes.iter().copied())
                    .rfind(|step| step.role == Role::Write && step.at <= stop.time()),
            };
        }
        self.stops[1..].sort_by_key(Stop::time);
    }

    /// The writes that contain an id of the input with this index.
    pub fn writes_of(&self, input: usize) -> Vec<&'a ProgramStep> {
        self.steps
            .iter()
            .filter(|step| self.ids.iter().any(|id| !id.is_counter() && step.content.contains(&id.values[input])))
            .collect()
    }

    fn exclude(&mut self, plan: &Plan) {
        let is_stored = self.stops.iter().any(|it| {
            preset(plan, it.place).is_some_and(|it| it != ServerPreset::Redis) && exclusion(it.place).is_none()
        });
        for stop in &mut self.stops[1..] {
            let is_copy = is_stored && preset(plan, stop.place) == Some(ServerPreset::Redis);
            stop.exclusion = exclusion(stop.place).or(is_copy.then_some("a cache"));
        }
        // An application that keeps nothing else exists to write its log.
        if self.stops[1..].iter().all(|it| it.exclusion.is_some() || it.place.kind == PlaceKind::Messages) {
            for stop in &mut self.stops {
                stop.exclusion.take_if(|kind| *kind == LOG);
            }
        }
    }

    /// The stop at a place, which may be that of another run.
    pub fn stop_at(&self, place: &Place) -> Option<&Stop<'a>> {
        self.stops.iter().find(|stop| stop.place == place)
    }

    /// Whether a stop has the inputs themselves.
    pub fn begins_at(&self, stop: &Stop<'_>) -> bool {
        self.stops[0].place == stop.place
    }

    pub fn has_total(&self, place: &Place, field: &str) -> bool {
        self.totals.iter().any(|total| total.place == place && total.field == field)
    }

    /// The same way among those of another run.
    pub fn among<'w>(&self, ways: &'w [Way<'w>]) -> Option<&'w Way<'w>> {
        ways.iter().find(|way| way.source == self.source)
    }

    /// Whether the same way in another run has the same places and totals.
    pub fn is_like(&self, other: &Way<'_>) -> bool {
        self.stops.len() == other.stops.len()
            && self.stops.iter().all(|stop| other.stop_at(stop.place).is_some())
            && self.totals.iter().all(|total| total.is_in(other))
    }

    /// Excludes the places that the inputs have left again at the end of a longer run, and the totals that do not hold there.
    pub fn confirm(&mut self, later: &[Way<'_>]) {
        let Some(later) = self.among(later) else { return };
        self.totals.retain(|total| total.is_in(later));
        let has_left = |stop: &&mut Stop<'_>| stop.has_rows() && later.stop_at(stop.place).is_none();
        for stop in self.stops[1..].iter_mut().filter(has_left) {
            stop.exclusion.get_or_insert("temporary");
        }
    }

    /// The service of each delivery from a topic or queue.
    pub fn readers_of(&self, stop: &Stop<'a>) -> impl Iterator<Item = &'a String> + use<'a> {
        let place = stop.place;
        let steps = if place.kind == PlaceKind::Messages { self.steps } else { &[] };
        let is_delivery =
            move |step: &&ProgramStep| step.role == Role::Input && step.name.source() == Some(place.name.as_str());
        steps.iter().filter(is_delivery).map(|step| &step.service)
    }

    pub fn input_count(&self) -> usize {
        self.stops[0].entries.len()
    }

    /// Whether an input has several messages.
    pub fn has_histories(&self) -> bool {
        self.stops[0].count() != Some(1)
    }

    /// The source that a flow from `stop` must name, if it would otherwise judge other traffic or an unfinished history.
    pub fn sent_by(&self, stop: &Stop<'_>) -> Option<&str> {
        (stop.other_traffic() > 0 || self.has_histories()).then_some(self.source.as_str())
    }

    pub fn has_destination(&self) -> bool {
        !self.totals.is_empty() || self.stops[1..].iter().any(|stop| stop.exclusion.is_none())
    }

    /// Describes a place whose items count for the inputs of another way too, so that they prove neither.
    pub fn confusion_with(&self, ways: &[Way<'_>]) -> Option<String> {
        ways.iter().filter(|other| other.source != self.source).find_map(|other| {
            let theirs = Vec::from_iter(other.stops[1..].iter().flat_map(|stop| stop.entries.concat()));
            let is_shared = |entry: &&Entry| theirs.iter().any(|it| std::ptr::eq(*it, *entry));
            let mut destinations = self.stops[1..].iter().filter(|stop| stop.exclusion.is_none());
            let stop = destinations.find(|stop| stop.entries.iter().flatten().any(is_shared))?;
            Some(format!(
                "the inputs of {} and {} have the same ids, so {} may come from either",
                self.source, other.source, stop.label
            ))
        })
    }

    /// A `rate` at which the services are at most about half busy.
    pub fn sustainable_rate(&self) -> String {
        let last = self.input_count() - 1;
        let [first_done, last_done] = [0, last].map(|input| self.writes_of(input).last().map_or(0, |step| step.at));
        let spacing = last_done.saturating_sub(first_done) / self.stops[0].entries[1..].concat().len() as u64;
        let has_fallen_behind = first_done > 0 && spacing > INTERVAL.nanos() * 5 / 4;
        if has_fallen_behind { format!("{}/m", (30_000_000_000 / spacing).max(1)) } else { "1/s".to_owned() }
    }
}
