//! Gathers what a run with programs knows about the work on one flow.

use bytes::Bytes;
use plan::matching::{Field, Part};
use plan::secrets::Masker;
use plan::{Flow, FlowEnd, FlowKey, Plan, Times};
use sorted::Set;
use steps::Log;
use trace::Name;

use super::target::Target;
use super::trail::Hop;
use crate::collect::workers;
use crate::history::{Activity, Calls, Connections, FaultSpan, History};
use crate::ids::{Id, IdReader};
use crate::item::{End, Item, Stamp};

/// A fault or the end of a process this long after a step may still explain a lost output, in nanoseconds.
pub const AFTERMATH: u64 = 5_000_000_000;

/// Everything that a run with programs knows about the work on one flow.
pub struct Evidence<'a> {
    pub log: &'a Log,
    /// The names of the JSON fields that have the flow's ids.
    pub id_fields: Vec<String>,
    /// The ids of the flow's other traffic, whose steps say nothing about its inputs.
    pub other_ids: Vec<Bytes>,
    pub activity: &'a Activity,
    pub faults: &'a [FaultSpan],
    pub calls: &'a Calls,
    pub connections: &'a Connections,
    pub masker: Masker,
    /// The beginning of the final read.
    pub verify: Stamp,
    pub brokers: Set<Name>,
    pub servers: Set<Name>,
    /// The services that must write an output for each input that they get.
    pub workers: Vec<&'a str>,
    /// The workers, or else the services whose steps show that they get the inputs.
    pub readers: Vec<&'a str>,
    /// Never empty.
    pub targets: Vec<Target>,
    pub times: Times,
}

impl<'a> Evidence<'a> {
    /// Returns `None` for a plan without programs, whose runs have no steps.
    pub fn new(plan: &'a Plan, flow: &Flow, inputs: &End, history: &'a History, log: &'a Log) -> Option<Evidence<'a>> {
        let workers: Vec<&str> = match plan.lasting_programs().as_slice() {
            [] => return None,
            [only] => vec![only.service.as_str()],
            _ => workers(plan, flow).iter().map(|consumer| consumer.name.as_str()).collect(),
        };
        let readers = if workers.is_empty() { readers_of(&flow.from, log) } else { workers.clone() };
        let reader = IdReader::new(flow.part(0));
        Some(Evidence {
            log,
            readers,
            connections: &history.connections,
            masker: plan.masker(),
            id_fields: (0..flow.ends().count()).filter_map(|end| id_field(flow.part(end))).collect(),
            other_ids: inputs.other_traffic.iter().flat_map(|item| reader.ids(item).unwrap_or_default()).collect(),
            activity: &history.activity,
            faults: &history.faults,
            calls: &history.calls,
            verify: history.verify?,
            brokers: plan.group("brokers").iter().flatten().map(|node| Name::new(node)).collect(),
            servers: plan.servers.iter().map(|server| Name::new(&server.name)).collect(),
            workers,
            targets: flow.destinations().map(|to| Target::of(plan, to)).collect(),
            times: flow.times,
        })
    }

    pub fn id<'i>(&'i self, text: &'i [u8]) -> Id<'i> {
        Id { text, fields: &self.id_fields }
    }

    /// Whether an item's key, value or headers have the id. A number in a header does not count.
    pub fn has_id(&self, item: &Item, id: &[u8]) -> bool {
        let id = self.id(id);
        if id.is_in_key_or_value(item) {
            return true;
        }
        !id.is_number() && item.envelope.headers.iter().any(|(_, value)| id.is_in(value))
    }

    pub fn is_with_broker(&self, hop: &Hop<'_>) -> bool {
        hop.peer().is_some_and(|peer| self.brokers.contains(&peer))
    }

    pub fn is_with_server(&self, hop: &Hop<'_>) -> bool {
        hop.peer().is_some_and(|peer| self.servers.contains(&peer))
    }

    /// Whether the node belongs to one of the [`Evidence::readers`].
    pub fn is_reader(&self, node: Name) -> bool {
        self.readers.contains(&judge::service_of(node))
    }

    /// The end of the last fault, in nanoseconds.
    pub fn healed(&self) -> u64 {
        self.faults.iter().map(FaultSpan::end).max().unwrap_or(0)
    }
}

/// The services that have got a message from a topic or queue.
fn readers_of(place: &FlowEnd, log: &Log) -> Vec<&'static str> {
    let FlowEnd::Messages(place) = place else { return Vec::new() };
    let deliveries = log.steps.iter().filter(|logged| logged.step.source() == Some(place));
    let services: Set<&str> = deliveries.map(|delivery| judge::service_of(delivery.node)).collect();
    services.into_iter().collect()
}

fn id_field(part: Part) -> Option<String> {
    let Field::Content(FlowKey::Field(path)) = part.field else { return None };
    path.into_iter().rfind(|name| name != Field::EACH)
}
