//! Chooses the flow that leads to a place: where it begins, which id it compares, and how it counts.

use std::collections::BTreeSet;

use flows::inventory::{Entry, PlaceKind};
use plan::write::{key, text};
use plan::{Flow, Times};

use crate::ids::{self, Id, Reader, common_value};
use crate::names::{has_any, is_id, leaf};
use crate::stop::Stop;
use crate::varying::Varying;
use crate::way::Way;

const MAX_KIND_BYTES: usize = 100;

/// The words in the names of fields that tell the kinds of message apart.
pub const KINDS: &str = "type kind event action status state";
/// The words in the requests that only ask for something, and so leave nothing behind.
const QUESTIONS: &str = "auth authorize check lookup price query quote search token validate verify";

/// A flow between two stops of a way.
#[derive(Clone)]
pub struct Link<'a> {
    /// The stops of the inputs and of the outputs, each with the reader of the id.
    pub ends: [(&'a Stop<'a>, &'a Reader); 2],
    pub id: &'a Id,
    /// The way's source, if the flow must leave out other traffic or unfinished histories.
    pub sent_by: Option<&'a str>,
    /// The kind of the outputs, if their place may have several.
    pub kind: Option<Kind<'a>>,
    /// The field of the inputs within whose values the outputs keep their order.
    pub order: Option<&'a str>,
    /// Whether another link leads to the same outputs, and this one only ties them to an earlier effect.
    pub is_secondary: bool,
}

/// The text in one field by which some items of a place differ from the others.
#[derive(Clone, Copy)]
pub struct Kind<'a> {
    pub field: &'a str,
    pub text: &'a str,
    /// Whether the text is only the beginning of the field, which continues with an id.
    pub is_prefix: bool,
}

impl Kind<'_> {
    fn has(self, entry: &Entry) -> bool {
        let value = common_value(&[entry], self.field);
        value.is_some_and(|value| if self.is_prefix { value.starts_with(self.text) } else { value == self.text })
    }

    /// The entry of `where_output`.
    fn to_toml(self) -> String {
        if !self.is_prefix {
            return format!("{} = {}", key(self.field), text(self.text));
        }
        format!("{} = {{ pattern = {} }}", key(self.field), text(&format!("^{}", regex_lite::escape(self.text))))
    }
}

/// The usable links to all destinations. Each begins at the inputs or at an earlier destination.
pub fn links<'a>(way: &'a Way<'a>, varying: &Varying, is_usable: &dyn Fn(&Link<'_>) -> bool) -> Vec<Link<'a>> {
    let mut links: Vec<Link<'_>> = Vec::new();
    for to in way.stops[1..].iter().filter(|stop| stop.exclusion.is_none()) {
        let (source, reached) = (&way.stops[0], links.iter().map(|link| link.ends[1].0));
        let new = |from| Link::new(way, from, to).filter(|link| is_usable(link));
        let starts = [source].into_iter().chain(reached.clone().filter(|stop| stop.place.kind != PlaceKind::Facts));
        let rank = |link: &Link<'_>| (closeness(way, link.ends[0].0, to), link.ends[0].0.count() == Some(1));
        let Some(link) = starts.filter_map(new).max_by_key(rank) else { continue };
        // A message comes again after a failure, but a request need not. Its earlier effect must then not stay alone.
        let is_from_request = way.begins_at(link.ends[0].0) && source.place.kind == PlaceKind::Facts;
        let earlier = reached.rev().find(|from| is_from_request && obliges(from, to));
        let secondary = earlier.and_then(new).map(|link| Link { is_secondary: true, ..link });
        let mut own: Vec<Link> =
            kinds(way, to, varying).into_iter().map(|kind| Link { kind, ..link.clone() }).collect();
        if let Some(order) = kept_order(way, to) {
            if way.begins_at(link.ends[0].0) {
                own.iter_mut().for_each(|link| link.order = Some(order));
            } else {
                own.extend(new(source).map(|link| Link { order: Some(order), is_secondary: true, ..link }));
            }
        }
        links.extend(own.into_iter().chain(secondary));
    }
    links
}

/// The field of the inputs' shared key, if their records at a stop have that key too. Kafka keeps the order within a key, so the readers
/// of those records rely on it.
fn kept_order<'a>(way: &Way<'a>, to: &Stop<'a>) -> Option<&'a str> {
    let source = &way.stops[0];
    let keys = |stop: &Stop<'a>, field: &str| -> Option<Vec<&'a String>> {
        stop.entries.iter().map(|entries| common_value(entries, field)).collect()
    };
    let input_keys = keys(source, "key").filter(|keys| 2 * BTreeSet::from_iter(keys).len() <= keys.len())?;
    if !way.has_partitions || to.place.kind != PlaceKind::Messages || keys(to, "key")? != input_keys {
        return None;
    }
    let fields = ids::fields(source.entries[0].iter().copied());
    let named = fields.into_iter().find(|field| *field != "key" && keys(source, field).as_ref() == Some(&input_keys));
    Some(named.map_or("key", String::as_str))
}

/// Whether an effect that cannot be taken back obliges its service to the later one, as a charge does to storing the order.
fn obliges(earlier: &Stop<'_>, later: &Stop<'_>) -> bool {
    let Some((first, second)) = earlier.write.zip(later.write) else { return false };
    let is_question = first.name.verb() == "GET" || first.name.parts().any(|part| has_any(part, QUESTIONS));
    !earlier.has_rows() && later.has_rows() && first.service == second.service && !is_question
}

/// The kinds of item that each input leaves at a stop, by a field that tells them apart. One `None` if no field does.
fn kinds<'a>(way: &Way<'a>, stop: &Stop<'a>, varying: &Varying) -> Vec<Option<Kind<'a>>> {
    let is_single = stop.count() == Some(1);
    let mut fields = ids::fields(stop.entries[0].iter().copied());
    // A message with one kind so far may get others after a failure.
    let names_kind = |field: &str| has_any(leaf(field), KINDS);
    fields.retain(|field| {
        *field != "value"
            && !field.contains('*')
            && varying.of_field(&stop.label, field).is_none()
            && (!is_single || (stop.place.kind == PlaceKind::Messages && names_kind(field)))
    });
    fields.sort_by_key(|field| (!names_kind(field), field.starts_with("header(")));
    let mut kinds = fields.iter().find_map(|field| kinds_by(stop, field, false, |_, value| Some(value)));
    let before_id = |input: usize, value: &'a str| {
        let start =
            way.ids.iter().filter(|id| !id.is_counter()).filter_map(|id| value.find(&id.values[input])).min()?;
        if start > 0 { Some(&value[..start]) } else { None }
    };
    if kinds.is_none() && !is_single {
        kinds = fields.iter().find_map(|field| kinds_by(stop, field, true, before_id));
    }
    kinds.map_or(vec![None], |kinds| kinds.into_iter().map(Some).collect())
}

/// The kinds, if each input has one item of each. `label` gets the index of an input and the value of the field in one of its items.
fn kinds_by<'a>(
    stop: &Stop<'a>,
    field: &'a str,
    is_prefix: bool,
    label: impl Fn(usize, &'a str) -> Option<&'a str>,
) -> Option<Vec<Kind<'a>>> {
    let of_input = |input: usize| {
        let entries = &stop.entries[input];
        let labels = entries.iter().map(|entry| label(input, common_value(&[entry], field)?));
        labels.collect::<Option<BTreeSet<&str>>>().filter(|labels| labels.len() == entries.len())
    };
    let first = of_input(0)?;
    let is_label = |text: &&str| text.len() <= MAX_KIND_BYTES && !ids::is_time(text);
    let overlap =
        is_prefix && first.iter().zip(first.iter().skip(1)).any(|(shorter, longer)| longer.starts_with(shorter));
    let are_common = (1..stop.entries.len()).all(|input| of_input(input).as_ref() == Some(&first));
    if overlap || !are_common || !first.iter().all(is_label) {
        return None;
    }
    Some(first.into_iter().map(|text| Kind { field, text, is_prefix }).collect())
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
        false => u8::from(way.begins_at(from)),
    }
}

impl<'a> Link<'a> {
    fn new(way: &'a Way<'a>, from: &'a Stop<'a>, to: &'a Stop<'a>) -> Option<Link<'a>> {
        let sent_by = way.sent_by(from);
        let link = |(index, id): (usize, &'a Id)| {
            let input = from.readers[index].as_ref().filter(|reader| reader.has_path())?;
            let ends = [(from, input), (to, to.readers[index].as_ref()?)];
            // A request that fails has no response, and a message that is sent again may get a new id of its own.
            let is_of_response = ends[0].1.field.starts_with("response");
            let origin = way.stops.iter().position(|stop| stop.readers[index].is_some())?;
            let is_of_message = origin > 0 && !way.stops[origin].has_rows();
            // One of an input's mails may go to its address, and another to a fixed one.
            let mut outputs = to.entries.iter().zip(&id.values);
            let is_in_all =
                outputs.all(|(own, value)| own.iter().all(|entry| ends[1].1.read(entry).contains(&value.as_str())));
            let rank = (
                !is_in_all,
                is_of_response,
                is_of_message,
                id.is_counter(),
                ends.iter().any(|it| it.1.pattern.is_some() || it.1.search.is_some()),
                !is_id(&id.field),
            );
            Some((rank, Link { ends, id, sent_by, kind: None, order: None, is_secondary: false }))
        };
        way.ids.iter().enumerate().filter_map(link).min_by_key(|(rank, _)| *rank).map(|(_, link)| link)
    }

    /// The link from a caller's requests to their own responses. `None` if only the responses tell the requests apart.
    pub fn to_responses(way: &'a Way<'a>) -> Option<Link<'a>> {
        let source = Some(&way.stops[0]).filter(|stop| stop.place.kind == PlaceKind::Facts)?;
        Link::new(way, source, source).filter(|link| !link.ends[0].1.field.starts_with("response"))
    }

    /// Whether the link is that of [`Link::to_responses`].
    pub fn is_to_responses(&self) -> bool {
        self.ends[0].0.place == self.ends[1].0.place
    }

    /// The outputs of each input at a stop like the link's destination.
    pub fn outputs<'s>(&self, stop: &Stop<'s>) -> Vec<Vec<&'s Entry>> {
        let is_of_kind = |entry: &&Entry| self.kind.is_none_or(|kind| kind.has(entry));
        stop.entries.iter().map(|entries| entries.iter().copied().filter(is_of_kind).collect()).collect()
    }

    /// Whether the inputs have an id from their source, by which a service can recognise a repeated one.
    pub fn has_identity(&self) -> bool {
        (is_id(&self.id.field) && !self.id.field.ends_with(".key")) || self.id.field == "response"
    }

    /// The entries at the destination with an id that no entry at the start has.
    pub fn outputs_without_input(&self) -> Vec<&'a Entry> {
        let [(from, input), (to, output)] = self.ends;
        let known = BTreeSet::from_iter(from.place.entries.iter().flat_map(|entry| input.read(entry)));
        to.place.entries.iter().filter(|entry| output.read(entry).iter().any(|id| !known.contains(id))).collect()
    }

    fn times(&self) -> Times {
        let (to, _) = self.ends[1];
        let is_single = self.outputs(to).iter().all(|outputs| outputs.len() == 1);
        // A list of attempts gets a row for each retry.
        let is_once =
            to.has_rows() && is_single && !self.is_secondary && !has_any(&to.place.name, "attempt try retry history");
        if is_once { Times::ExactlyOnce } else { Times::AtLeastOnce }
    }

    /// Whether a flow between the same ends permits something that this link would not.
    pub fn is_stricter_than(&self, flow: &Flow) -> bool {
        ![Times::ExactlyOnce, self.times()].contains(&flow.times)
            || (self.sent_by.is_none() && !flow.filters.is_empty())
    }

    /// The flow's keys after `from` and `to`.
    pub fn keys(&self, way: &Way<'_>) -> String {
        let [(from, input), (_, output)] = self.ends;
        let by = by_to_toml(&input.to_toml(), output);
        let is_once = self.times() == Times::ExactlyOnce;
        let identifies = self.has_identity();
        let per = match (&from.place.kind, way.begins_at(from)) {
            // Without an id from its client, a service cannot recognise a repeated request.
            (PlaceKind::Facts, _) if is_once && (!identifies || self.id.field.starts_with("response")) => {
                "per = \"request\"\n"
            }
            _ if way.has_histories() => "per = \"id\"\n",
            (_, false) if identifies || !is_once || from.count() != Some(1) => "per = \"id\"\n",
            _ => "",
        };
        let sent_by = self.sent_by.map(sent_by_to_toml);
        let kind = self.kind.map(|kind| format!("where_output = {{ {} }}\n", kind.to_toml()));
        let order = self.order.map(|field| format!("order = {}\n", text(field)));
        let filter: String = [sent_by, kind, order].into_iter().flatten().collect();
        format!("by = {by}\ntimes = \"{}\"\n{per}{filter}", if is_once { "exactly-once" } else { "at-least-once" })
    }
}

/// The value of `by`. `input` is in TOML.
pub fn by_to_toml(input: &str, output: &Reader) -> String {
    if output.search.is_some() {
        return format!("{{ from = {input} }}");
    }
    let output = output.to_toml();
    if input == output { output } else { format!("{{ from = {input}, to = {output} }}") }
}

/// The line that limits a flow to the inputs of one source.
pub fn sent_by_to_toml(source: &str) -> String {
    format!("sent_by = [{}]\n", text(source))
}
