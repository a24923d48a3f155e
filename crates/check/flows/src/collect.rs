//! Collects the items at the ends of a flow from the facts and the components.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use plan::{Consumer, Flow, FlowEnd, Plan};
use trace::Name;

use crate::contents::Contents;
use crate::history::History;
use crate::item::{End, Item, Location, Message, Progress, Stamp};
use crate::part::{IdReader, Selection};
use crate::{Fact, copies, initial};

/// Everything that a finished run knows about the ends of its flows.
pub struct FinishedRun<'a> {
    /// The plan that was run.
    pub plan: &'a Plan,
    /// The faults, the stops of services, and the requests of callers.
    pub history: &'a History,
    /// The keys and values.
    pub contents: &'a Contents,
    /// The facts that services and stubs reported.
    pub facts: &'a [Fact],
    /// Returns the items of a topic or queue.
    pub messages: &'a dyn Fn(Name, &Flow, Side) -> End,
    /// The messages of all topics and queues. Empty in a run without programs.
    pub all_messages: Vec<Message>,
    /// A description of the messages that still wait in a queue.
    pub backlog: Option<String>,
    /// The steps of programs, from which journeys are traced.
    pub steps: &'a steps::Log,
    /// Whether services kept running during the final read.
    pub services_keep_running: bool,
}

/// The end of a flow at which an item is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// The flow's `from`.
    Input,
    /// The flow's `to`.
    Output,
}

/// The consumers whose commits or acknowledgements show that an input is finished. Empty if the outputs come from a service further on.
pub fn workers<'a>(plan: &'a Plan, flow: &Flow) -> Vec<&'a Consumer> {
    let FlowEnd::Messages(from) = &flow.from else { return Vec::new() };
    let is_declared_writer = |consumer: &&Consumer| {
        flow.destinations().any(|to| match to {
            FlowEnd::Messages(to) => consumer.output.as_ref().is_some_and(|output| output.to == *to),
            FlowEnd::Facts(name) => plan.program(&consumer.name).is_some_and(|it| it.facts.contains_key(name)),
        })
    };
    // The only program of a scenario reads the inputs, even if it does not say so.
    let is_alone =
        |it: &Consumer| plan.consumers.len() == 1 && plan.lasting_programs().len() == 1 && it.topics.is_empty();
    let readers = plan.consumers.iter().filter(|consumer| consumer.topics.contains(from) || is_alone(consumer));
    if plan.consumers.iter().any(|consumer| is_declared_writer(&consumer)) {
        return readers.filter(is_declared_writer).collect();
    }
    let programs: Vec<_> = readers.clone().filter(|consumer| plan.program(&consumer.name).is_some()).collect();
    if programs.is_empty() && undeclared_readers(plan).next().is_none() { readers.collect() } else { programs }
}

/// The programs that may read any topic or queue, since the scenario does not say which.
fn undeclared_readers(plan: &Plan) -> impl Iterator<Item = &str> {
    let is_declared = |name: &&str| {
        plan.producers.iter().any(|it| it.name == *name)
            || plan.consumers.iter().any(|it| it.name == *name && !it.topics.is_empty())
    };
    plan.lasting_programs().into_iter().map(|program| program.service.as_str()).filter(move |name| !is_declared(name))
}

impl FinishedRun<'_> {
    /// The items of each of the flow's destinations.
    pub(crate) fn outputs(&self, flow: &Flow) -> Vec<End> {
        flow.destinations().map(|to| self.end(flow, to, Side::Output)).collect()
    }

    /// The items of the flow's `from`, before `where` is applied.
    pub(crate) fn inputs(&self, flow: &Flow) -> End {
        let mut end = self.end(flow, &flow.from, Side::Input);
        copies::remove_from_inputs(self, &mut end.items, &IdReader::new(flow.part(0)));
        if self.is_query(&flow.from) {
            self.add_origins(&flow.from, &mut end.items, &mut Vec::new());
            // Without a flow that fills the table, the rows of `init` are the work that the scenario gives its services.
            if self.plan.flows.iter().flat_map(Flow::destinations).any(|to| *to == flow.from) {
                initial::make_optional(&mut end, &IdReader::new(flow.part(0)));
            }
        }
        // The lost response to an earlier attempt may have passed `where`.
        let selection = Selection::new(&flow.filters);
        for input in &mut end.items {
            let is_uncertain = end.requests.get(&input.stored.event).is_some_and(|it| it.uncertain_attempts > 0);
            if is_uncertain && selection.selects(input) == Ok(false) {
                input.progress = Progress::Optional;
            }
        }
        end
    }

    pub(crate) fn end(&self, flow: &Flow, place: &FlowEnd, side: Side) -> End {
        let mut end = match place {
            FlowEnd::Facts(name) => self.facts(name, side, &IdReader::new(flow.part(0))),
            FlowEnd::Messages(name) => (self.messages)(Name::new(name), flow, side),
        };
        // Flows read a value that has a schema as its JSON form.
        let plain = formats::plain_decoder(self.plan, &place.to_string());
        let decode = |value: Bytes| {
            plain.as_ref().map_or_else(|| self.contents.schemas.borrow().to_json(&value), |decode| decode(&value))
        };
        for item in &mut end.items {
            let schema_id = item.envelope.headers.iter().rfind(|(name, _)| name == formats::SCHEMA_ID_HEADER);
            let value = item
                .value
                .as_ref()
                .map(|value| schema_id.map_or(value.clone(), |(_, id)| [&**id, value].concat().into()));
            if let Some(json) = value.and_then(decode) {
                item.value = Some(json.to_string().into());
            }
        }
        // The final read reaches the topics at different times, so it may have an item's output and not the item.
        if let Some(verify) = self.history.verify.filter(|_| self.services_keep_running) {
            let is_late = |item: &Item| item.stored >= verify && !item.location.is_row();
            // A query also returns the rows that programs wrote while they shut down.
            if !flow.ends().any(|end| self.is_query(end)) {
                end.items.retain(|item| !is_late(item));
            }
            end.items.iter_mut().filter(|item| is_late(item)).for_each(|item| item.progress = Progress::Optional);
        }
        sorted::sort_by_key(&mut end.items, |item| item.stored);
        end
    }

    /// The time at which a built-in producer last sent to the flow's `from`, in nanoseconds.
    pub(crate) fn last_sent(&self, flow: &Flow) -> Option<u64> {
        let FlowEnd::Messages(from) = &flow.from else { return None };
        let is_source = |node: Name| {
            let service = judge::service_of(node);
            self.plan.program(service).is_none()
                && self.plan.producers.iter().any(|it| it.name == service && it.topic == *from)
        };
        self.history.last_sent.iter().filter(|(node, _)| is_source(**node)).map(|(_, at)| *at).max()
    }

    pub(crate) fn is_query(&self, end: &FlowEnd) -> bool {
        matches!(end, FlowEnd::Facts(name) if self.history.queries.iter().any(|(query, _)| query.as_str() == name))
    }

    fn facts(&self, name: &str, side: Side, input_id: &IdReader) -> End {
        let (calls, requests) = (&self.history.calls, self.contents.requests.borrow());
        let mut items = calls.items(name);
        let callers =
            items.iter().filter_map(|it| if let Location::Request(node) = it.location { Some(node) } else { None });
        let mut unreported = Some(calls.count_open(&callers.collect()));
        items.retain(|item| side == Side::Input || item.progress != Progress::Optional);
        let server = self.history.queries.iter().find(|(query, _)| query.as_str() == name).map(|(_, server)| *server);
        let (mut seen, mut refused) = (BTreeSet::new(), Vec::new());
        for fact in self.facts.iter().filter(|fact| fact.what.as_str() == name && !calls.is_caller(fact.node)) {
            let server = server.filter(|_| self.history.verify.is_some_and(|verify| fact.event > verify.event));
            // A write may be stored although its service failed or died before it could report the fact.
            unreported = unreported.filter(|_| server.is_some());
            let (id, envelope) = (Some(Bytes::from(fact.id.clone())), requests.get(&fact.event));
            let mut item = Item {
                key: id.clone(),
                value: id,
                envelope: envelope.cloned().unwrap_or_default(),
                location: server
                    .map_or(Location::Fact(fact.node), |server| Location::Row { server, has_origin: false }),
                stored: Stamp { event: fact.event, at: fact.at },
                progress: Progress::Unknown,
            };
            let status = self.contents.refused.borrow().get(&fact.event).copied();
            // A refused request has had no effect. Equal rows are separate inputs, but a program may print or send the same fact again.
            if status.is_some() || (server.is_none() && !seen.insert((&fact.id, input_id.envelope_ids(&item)))) {
                item.progress = Progress::Optional;
            }
            match status {
                Some(status) if side == Side::Output => refused.push((item, status)),
                _ => items.push(item),
            }
        }
        End {
            gap: self.mixed_sources(name, side, &items),
            items,
            unreported,
            requests: calls.requests(self.plan, name, self.contents),
            refused,
            initial: server.map(|server| self.initial_rows(name, server)).unwrap_or_default(),
        }
    }

    /// Explains that a fact has sources of which one could hide a loss at the other, if it has.
    fn mixed_sources(&self, name: &str, side: Side, items: &[Item]) -> Option<String> {
        let mut reporters = items.iter().filter_map(|item| match item.location {
            Location::Fact(node) | Location::Request(node) => Some(node),
            _ => None,
        });
        let (source, other) = match self.history.queries.iter().find(|(query, _)| query.as_str() == name) {
            Some((_, server)) => (format!("a query of {server}"), reporters.next()?),
            None => {
                let stubs = &self.plan.stubs;
                let stub = stubs.iter().find(|stub| side == Side::Output && stub.facts().any(|it| it == name))?;
                let other = reporters.find(|node| stubs.iter().all(|stub| stub.name != node.as_str()))?;
                (format!("the requests to {}", stub.name), other)
            }
        };
        Some(format!(
            "`{name}` names both {source} and a fact of {other}, so one could hide a loss of the other. Give each its own name"
        ))
    }

    fn initial_rows(&self, query: &str, server: Name) -> Vec<Item> {
        self.contents.initial_rows.borrow().get(query).into_iter().flatten().map(|row| Item::row(server, row)).collect()
    }

    /// Gives each row the stamp of its input in a flow that leads to the query, since a row has no time of its own.
    /// `visited` has the queries whose rows are not used, which ends a cycle of flows.
    fn add_origins(&self, query: &FlowEnd, rows: &mut [Item], visited: &mut Vec<FlowEnd>) {
        visited.push(query.clone());
        for flow in &self.plan.flows {
            let Some(index) = flow.destinations().position(|to| to == query) else { continue };
            let (input_id, row_id) = (IdReader::new(flow.part(0)), IdReader::new(flow.part(1 + index)));
            let (mut origins, mut inputs) = (BTreeMap::new(), self.end(flow, &flow.from, Side::Input).items);
            if self.is_query(&flow.from) && !visited.contains(&flow.from) {
                self.add_origins(&flow.from, &mut inputs, visited);
            }
            for input in inputs.into_iter().filter(|it| !matches!(it.location, Location::Row { has_origin: false, .. }))
            {
                input_id.ids(&input).into_iter().flatten().for_each(|id| _ = origins.entry(id).or_insert(input.stored));
            }
            for row in rows.iter_mut() {
                let origin = row_id.ids(row).into_iter().flatten().find_map(|id| origins.get(&id));
                if let (Some(origin), Location::Row { has_origin, .. }) = (origin, &mut row.location) {
                    (row.stored, *has_origin) = (*origin, true);
                }
            }
        }
        sorted::sort_by_key(rows, |row| row.stored);
    }
}
