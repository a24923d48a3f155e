//! Follows the inputs of one caller or producer through the places of a run, also by the ids that the application gives them.

use std::collections::BTreeMap;

use flows::inventory::{Entry, Inventory, Place, PlaceKind, ProgramStep};
use plan::{FlowEnd, Plan, ServerPreset};
use steps::Role;

use crate::ids::{self, Id, Reader};
use crate::names::has_any;
use crate::plans::INTERVAL;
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

/// The [exclusion](Stop::exclusion) of a place whose name is that of a log.
const LOG: &str = "a log";

/// One place of a way.
pub struct Stop<'a> {
    pub place: &'a Place,
    pub label: String,
    /// The entries of each input.
    pub entries: Vec<Vec<&'a Entry>>,
    /// The reader for each of the way's ids that the place has.
    pub readers: Vec<Option<Reader>>,
    /// The step that brought the first input here.
    pub write: Option<&'a ProgramStep>,
    /// The reason why the place is no destination, such as `an outbox`.
    pub exclusion: Option<&'static str>,
}

/// Names a place for a reader.
pub fn label(plan: &Plan, place: &Place) -> String {
    match &place.kind {
        PlaceKind::Messages => plan.describe_end(&FlowEnd::Messages(place.name.clone())),
        PlaceKind::Facts => plan.describe_end(&FlowEnd::Facts(place.name.clone())),
        PlaceKind::Rows(server, _) => format!("{server}.{}", place.name),
    }
}

/// The product that has a place with rows.
pub fn preset(plan: &Plan, place: &Place) -> Option<ServerPreset> {
    let PlaceKind::Rows(server, _) = &place.kind else { return None };
    plan.servers.iter().find(|it| it.name == *server)?.preset
}

/// Whether a step writes to a place with rows. A script of Redis names its keys only in its content, and so may a bulk request.
pub fn writes_rows(step: &ProgramStep, place: &Place) -> bool {
    let name = place.name.split('*').next().unwrap_or_default().to_lowercase();
    let is_named = |word: &str| {
        word.rsplit('.').next() == name.rsplit('.').next()
            || (place.name.contains([':', '*']) && name.starts_with(word.trim_end_matches('*')))
    };
    let names_in_content = step.name.verb().starts_with("EVAL") || step.name.verb() == "bulk";
    matches!(&place.kind, PlaceKind::Rows(server, _) if *server == step.peer)
        && step.role == Role::Write
        && (step.name.object().is_some_and(|object| is_named(&object.to_lowercase()))
            || (names_in_content && step.content.to_lowercase().contains(&name)))
}

/// The reason why the name or the kind of a place makes it no destination.
pub fn exclusion(place: &Place) -> Option<&'static str> {
    match &place.kind {
        PlaceKind::Facts => None,
        PlaceKind::Messages if has_any(&place.name, "changelog repartition") => {
            Some("an internal topic of a stream processor")
        }
        PlaceKind::Messages if has_any(&place.name, "dlq dlt dlx dead") => Some("a place for dead letters"),
        PlaceKind::Messages if steps::labels::stable_name(&place.name).contains('*') => Some("temporary"),
        PlaceKind::Rows(..) if has_any(&place.name, "outbox") => Some("an outbox"),
        PlaceKind::Rows(_, table) if table.expires || has_any(&place.name, "cache cached lock") => Some("a cache"),
        _ => has_any(&place.name, "log logging audit metric trace").then_some(LOG),
    }
}

/// The places that hold no result, by their labels, each with its kind.
pub fn exclusions(plan: &Plan, ways: &[Way<'_>], inventory: &Inventory) -> BTreeMap<String, &'static str> {
    let mut exclusions = BTreeMap::new();
    for place in inventory.places.iter().filter(|place| !place.entries.is_empty()) {
        let stop = ways.iter().flat_map(|way| &way.stops).find(|stop| std::ptr::eq(stop.place, place));
        let has_total = ways.iter().flat_map(|way| &way.totals).any(|total| std::ptr::eq(total.place, place));
        if let Some(kind) = stop.map_or(exclusion(place), |stop| stop.exclusion)
            && !has_total
        {
            // The comparison knows a generated queue by the stable part of its name.
            let label = label(plan, place);
            let label = if place.kind == PlaceKind::Messages {
                label.replace(&place.name, &steps::labels::stable_name(&place.name))
            } else {
                label
            };
            exclusions.insert(label, kind);
        }
    }
    exclusions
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

impl Stop<'_> {
    /// The number of the place's items that belong to no input of this way.
    pub fn other_traffic(&self) -> usize {
        let is_own = |entry: &Entry| self.entries.iter().flatten().any(|own| std::ptr::eq(*own, entry));
        self.place.entries.iter().filter(|entry| !is_own(entry)).count()
    }

    pub fn has_rows(&self) -> bool {
        matches!(self.place.kind, PlaceKind::Rows(..))
    }

    /// The number of entries that each input has, unless it varies.
    pub fn count(&self) -> Option<usize> {
        Some(self.entries[0].len()).filter(|count| self.entries.iter().all(|it| it.len() == *count))
    }

    /// The time at which the first input arrived. A row that a trigger or a procedure has written comes last.
    fn time(&self) -> u64 {
        if self.has_rows() { self.write.map_or(u64::MAX, |step| step.at) } else { self.entries[0][0].at }
    }
}

impl<'a> Way<'a> {
    /// The way of each caller and producer whose inputs were accepted.
    pub fn all(plan: &Plan, inventory: &'a Inventory) -> Vec<Way<'a>> {
        let start = plan.phases.chaos_starts().nanos();
        let of_kind = |kind| inventory.places.iter().filter(move |place| place.kind == kind);
        let callers =
            plan.callers.iter().map(|it| (&it.name, of_kind(PlaceKind::Facts).find(|place| place.name == it.fact)));
        // An exchange may route the inputs to several queues.
        let first_input = |name: &str| {
            let times = of_kind(PlaceKind::Messages).filter_map(|place| Some((sent_by(name, place).next()?.at, place)));
            times.min_by_key(|(at, _)| *at).map(|(_, place)| place)
        };
        let producers = plan.producers.iter().map(|producer| (&producer.name, first_input(&producer.name)));
        let sources = Vec::from_iter(callers.chain(producers).filter_map(|(name, place)| Some((name, place?))));
        let others = Vec::from_iter(
            inventory.places.iter().filter(|place| !sources.iter().any(|it| std::ptr::eq(it.1, *place))),
        );
        let steps = &inventory.steps[inventory.steps.partition_point(|step| step.at < start)..];
        let has_partitions = crate::destinations::has_topics(plan);
        let follow = |(name, place): (&String, &'a Place)| {
            let inputs = match place.kind {
                PlaceKind::Messages => by_thing(sent_by(name, place)),
                _ => place.entries.iter().filter(|it| it.at >= start).map(|it| vec![it]).collect(),
            };
            let mut way = Way {
                source: name.clone(),
                stops: Vec::new(),
                ids: Vec::new(),
                totals: Vec::new(),
                has_partitions,
                steps,
            };
            way.add_stop(plan, place, Some(inputs).filter(|it| it.len() >= MIN_INPUTS)?);
            way.follow(plan, others.clone());
            way.exclude(plan);
            Some(way)
        };
        sources.into_iter().filter_map(follow).collect()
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
            self.stops.iter_mut().for_each(|stop| _ = stop.exclusion.take_if(|it| *it == LOG));
        }
    }

    /// The stop at the same place as one of another run.
    pub fn stop_like(&self, other: &Stop<'_>) -> Option<&Stop<'a>> {
        self.stops.iter().find(|stop| (&stop.place.name, &stop.place.kind) == (&other.place.name, &other.place.kind))
    }

    /// The same way among those of another run.
    pub fn among<'w>(&self, ways: &'w [Way<'w>]) -> Option<&'w Way<'w>> {
        ways.iter().find(|way| way.source == self.source)
    }

    /// Whether the same way in another run has the same places and totals.
    pub fn is_like(&self, other: &Way<'_>) -> bool {
        self.stops.len() == other.stops.len()
            && self.stops.iter().all(|stop| other.stop_like(stop).is_some())
            && self.totals.iter().all(|total| total.is_in(other))
    }

    /// Excludes the places that the inputs have left again at the end of a longer run, and the totals that do not hold there.
    pub fn confirm(&mut self, later: &[Way<'_>]) {
        let Some(later) = self.among(later) else { return };
        self.totals.retain(|total| total.is_in(later));
        let has_left = |stop: &&mut Stop<'_>| stop.has_rows() && later.stop_like(stop).is_none();
        self.stops[1..].iter_mut().filter(has_left).for_each(|stop| _ = stop.exclusion.get_or_insert("temporary"));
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
