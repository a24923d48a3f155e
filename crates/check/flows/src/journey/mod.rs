//! Traces the first message of a flow's violation through the steps of the programs, and names the mistake that they prove.
//!
//! `trail` selects the steps of one message, `rows` puts them between the faults and the programs' output, and `diagnosis`
//! compares their order with the mistakes of `catalogue`. `cause` finds the step that is missing or repeated, and `difference` aligns
//! the steps with those of a message that succeeded.

mod activity;
mod catalogue;
mod causality;
mod cause;
mod diagnosis;
mod difference;
mod lock;
mod outbox;
mod rows;
mod standstill;
mod target;
#[cfg(test)]
mod tests;
mod trail;
mod words;
mod writes;

use bytes::Bytes;
use outcome::causes::Cause;
use plan::matching::{Field, Part};
use plan::secrets::Secrets;
use plan::{Flow, FlowEnd, FlowKey, Plan, Times};
use sorted::Set;
use steps::Log;
use trace::{Journey, Name};

pub use self::activity::{Activity, Change};
use self::catalogue::Context;
use self::diagnosis::Diagnosis;
use self::target::Target;
use self::trail::Trail;
use self::words::Id;
pub use self::words::has_word;
pub use self::writes::Write;
use crate::anomaly::{Anomaly, Case};
use crate::calls::Calls;
use crate::compare::{Comparison, Group};
use crate::connections::Connections;
use crate::history::{FaultSpan, History};
use crate::item::{Item, Stamp};

/// A fault or the end of a process this long after a step may still explain a lost output, in nanoseconds.
const AFTERMATH: u64 = 5_000_000_000;

/// The number of messages without the id that are followed.
const MAX_CAUSED_MESSAGES: usize = 16;

/// Everything that a run with programs knows about the work on one flow.
pub struct Evidence<'a> {
    log: &'a Log,
    /// The names of the JSON fields that have the flow's ids.
    id_fields: Vec<String>,
    activity: &'a Activity,
    faults: &'a [FaultSpan],
    calls: &'a Calls,
    connections: &'a Connections,
    secrets: Secrets,
    /// The beginning of the final read.
    verify: Stamp,
    brokers: Set<Name>,
    servers: Set<Name>,
    /// The services that must write an output for each input that they get.
    workers: Vec<&'a str>,
    /// The workers, or else the services whose steps show that they get the inputs.
    readers: Vec<&'a str>,
    /// Never empty.
    targets: Vec<Target>,
    times: Times,
}

/// One input with its steps.
struct Message<'a> {
    id: &'a Bytes,
    group: &'a Group<'a>,
    /// The input, or an output that has none.
    item: &'a Item,
    trail: Trail<'a>,
    /// Whether the id is in no other input.
    is_unique: bool,
    /// The time of the next input with the same id, in nanoseconds.
    until: u64,
}

impl<'a> Evidence<'a> {
    /// Returns `None` for a plan without programs, whose runs have no steps.
    pub fn new(plan: &'a Plan, flow: &Flow, history: &'a History, log: &'a Log) -> Option<Evidence<'a>> {
        let workers: Vec<&str> = match plan.lasting_programs().as_slice() {
            [] => return None,
            [only] => vec![only.service.as_str()],
            _ => super::workers(plan, flow).iter().map(|consumer| consumer.name.as_str()).collect(),
        };
        let readers = if workers.is_empty() { readers_of(&flow.from, log) } else { workers.clone() };
        Some(Evidence {
            log,
            readers,
            connections: &history.connections,
            secrets: plan.secrets(),
            id_fields: (0..flow.ends().count()).filter_map(|end| id_field(flow.part(end))).collect(),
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

    /// Traces a case. `proof` has the events of its violation. `may_accuse` is false if the violation has another explanation.
    pub fn trace(
        &self,
        flow: String,
        comparison: &Comparison<'_>,
        case: &Case<'_>,
        proof: &[Stamp],
        may_accuse: bool,
    ) -> Journey {
        let (failed, succeeded) = self.messages(comparison, case);
        let mut journey = Journey::default();
        journey.flow = flow;
        journey.messages.push(rows::of_failure(self, comparison, &failed, case.anomaly, proof));
        journey.messages.extend(succeeded.iter().map(|message| rows::of_success(self, comparison, message)));
        if !failed.is_unique {
            journey.caveats.push(SHARED_ID.to_owned());
        }
        if self.is_cut_off(&failed) {
            journey.caveats.push("There are too many steps, and the later ones were not kept.".to_owned());
        } else if failed.trail.hops().next().is_none() {
            journey.caveats.push("No program sent or received a step with this id.".to_owned());
        }
        journey.mistake = self.diagnose(comparison, case.anomaly, &failed, succeeded.as_ref(), may_accuse).mistake;
        journey
    }

    /// The distinct causes of these cases, in their order.
    pub fn causes<'c>(
        &self,
        comparison: &Comparison<'_>,
        cases: impl Iterator<Item = &'c Case<'c>>,
        may_accuse: bool,
    ) -> Vec<Cause> {
        let mut causes: Vec<Cause> = Vec::new();
        for case in cases {
            let (failed, succeeded) = self.messages(comparison, case);
            let cause = self.diagnose(comparison, case.anomaly, &failed, succeeded.as_ref(), may_accuse);
            if causes.iter().all(|known| known.name != cause.name) {
                causes.push(cause);
            }
        }
        causes
    }

    fn diagnose(
        &self,
        comparison: &Comparison<'_>,
        anomaly: Anomaly,
        failed: &Message<'_>,
        succeeded: Option<&Message<'_>>,
        may_accuse: bool,
    ) -> Cause {
        let no_trail = Trail::default();
        let usual = succeeded.map_or(&no_trail, |message| &message.trail);
        let diagnosis = Diagnosis { run: self, comparison, input: failed.item, trail: &failed.trail, usual };
        let proof = diagnosis.find(anomaly).filter(|_| may_accuse && failed.is_unique && !self.is_cut_off(failed));
        let mut cause = diagnosis.cause(anomaly, proof.as_ref());
        let context = Context {
            input: failed.item.location,
            target: &self.targets[0],
            times: self.times,
            is_wrong: anomaly == Anomaly::Wrong,
        };
        cause.mistake = proof.map(|it| it.into_mistake(context));
        cause.difference.stored_by = Some(failed.item.stored.event);
        (cause.difference.failed, cause.difference.succeeded) = (rows::id_of(failed), succeeded.map(rows::id_of));
        cause
    }

    fn is_cut_off(&self, message: &Message<'_>) -> bool {
        self.log.is_full() || message.trail.is_cut_off()
    }

    /// The message of a case, and the nearest one that succeeded.
    fn messages<'m>(
        &'m self,
        comparison: &'m Comparison<'m>,
        case: &'m Case<'m>,
    ) -> (Message<'m>, Option<Message<'m>>) {
        let item = match case.anomaly {
            Anomaly::Duplicate => {
                comparison.groups[&case.id].required().filter(|it| it.stored <= case.item.stored).last()
            }
            _ => None,
        };
        let failed = self.message(comparison, &case.id, item.unwrap_or(case.item));
        let nearest = nearest_successes(comparison, &failed, self.faults).into_iter();
        let mut others = nearest.map(|(id, input)| self.message(comparison, id, input));
        let first = others.next();
        // Inputs of another kind may take another way through the service, on which the acknowledgement comes at another place.
        let is_alike = |other: &Message| failed.trail.until_acknowledgement() == other.trail.until_acknowledgement();
        let differs = failed.trail.until_acknowledgement().is_some() && !first.as_ref().is_some_and(is_alike);
        let succeeded = differs.then(|| others.find(is_alike)).flatten().or(first);
        (failed, succeeded)
    }

    fn message<'m>(&'m self, comparison: &'m Comparison<'m>, id: &'m Bytes, item: &'m Item) -> Message<'m> {
        let group = &comparison.groups[id];
        let is_shared = group.required().count() > 1 && !item.location.is_row();
        let next = group.required().find(|input| is_shared && input.stored > item.stored);
        let until = next.map_or(u64::MAX, |input| input.stored.at);
        let trail = self.follow(comparison, id, if is_shared { item.stored.at } else { 0 }..until);
        let has_id =
            |input: &&Item| [&input.key, &input.value].into_iter().flatten().any(|text| self.id(id).is_in(text));
        // An input with several ids is in several groups.
        let is_own = |input: &&Item| group.inputs.iter().any(|own| std::ptr::eq(*own, *input));
        let mut others = comparison.groups.values().flat_map(|group| &group.inputs).filter(|input| !is_own(input));
        Message { id, group, item, trail, is_unique: group.required().count() <= 1 && !others.any(has_id), until }
    }

    /// Whether an item's key, value or headers have the id.
    pub fn has_id(&self, item: &Item, id: &[u8]) -> bool {
        let headers = item.envelope.headers.iter().map(|(_, value)| value).filter(|_| !self.id(id).is_number());
        [&item.key, &item.value].into_iter().flatten().chain(headers).any(|text| self.id(id).is_in(text))
    }

    fn id<'i>(&'i self, text: &'i [u8]) -> Id<'i> {
        Id { text, fields: &self.id_fields }
    }

    /// Follows an id within `window`, in nanoseconds, and then the messages that it causes.
    fn follow(&self, comparison: &Comparison<'_>, id: &[u8], window: std::ops::Range<u64>) -> Trail<'a> {
        let mut bodies = Vec::new();
        loop {
            let trail = Trail::follow(&self.log.steps, self.id(id), &bodies, window.clone());
            let caused = self.bodies_caused_by(&trail, comparison);
            if caused.len() <= bodies.len() || bodies.len() >= MAX_CAUSED_MESSAGES {
                return trail;
            }
            bodies = caused;
        }
    }

    /// The noun for one output of the flow.
    fn noun(&self) -> String {
        match self.targets.as_slice() {
            [only] => only.noun(),
            _ => "output".to_owned(),
        }
    }
}

/// The services that have got a message from a topic or queue.
fn readers_of(place: &FlowEnd, log: &Log) -> Vec<&'static str> {
    let FlowEnd::Messages(place) = place else { return Vec::new() };
    let deliveries = log.steps.iter().filter(|it| it.step.source() == Some(place));
    deliveries.map(|it| judge::service_of(it.node)).collect::<Set<_>>().into_iter().collect()
}

fn id_field(part: Part) -> Option<String> {
    let Field::Content(FlowKey::Field(path)) = part.field else { return None };
    path.into_iter().rfind(|name| name != Field::EACH)
}

const SHARED_ID: &str = "Other inputs have this id too, so some rows may be theirs. Set `by` to an id of its own for each \
                         input, and known mistakes are named.";

/// Finds a few inputs with as many outputs as inputs: the latest earlier ones, and then the first later ones. Those that met no fault
/// come first, since they show the usual steps.
fn nearest_successes<'a>(
    comparison: &'a Comparison<'a>,
    failed: &Message<'_>,
    faults: &[FaultSpan],
) -> Vec<(&'a Bytes, &'a Item)> {
    const COUNT: usize = 8;
    let complete =
        comparison.groups.iter().filter(|(id, it)| *id != failed.id && it.outputs.len() == it.required().count());
    let inputs = complete.flat_map(|(id, group)| group.required().map(move |input| (id, group, input)));
    let own = failed.item.stored;
    let mut inputs = Vec::from_iter(inputs);
    inputs.sort_by_cached_key(|(_, group, input)| {
        let output = group.outputs.iter().find(|output| !output.location.is_row() && output.stored >= input.stored);
        let times = input.stored.at..=output.unwrap_or(input).stored.at;
        let has_fault = faults.iter().any(|fault| fault.overlaps(&times));
        (has_fault, input.stored > own, input.stored.event.0.abs_diff(own.event.0))
    });
    inputs.into_iter().take(COUNT).map(|(id, _, input)| (id, input)).collect()
}
