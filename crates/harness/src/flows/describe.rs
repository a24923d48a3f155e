//! Words the results of a flow, and selects the events that prove them.

use plan::{Flow, FlowEnd, FlowKey, Times};
use trace::{DeadLetter, RemovalReason, StopReason};

use super::compare::{Anomaly, Case, Comparison, Group, best_by};
use super::history::Stop;
use super::item::{Item, Location, NoId, Progress, Stamp};

/// The maximum number of characters of a key or value in a sentence.
const MAX_QUOTED: usize = 60;
/// A service's stop is named with a missing output if it is at most this far from the commit, in nanoseconds.
const MAX_STOP_DISTANCE: u64 = 30_000_000_000;

/// A flow with its items.
pub struct Description<'a> {
    pub flow: &'a Flow,
    pub inputs: &'a [Item],
    pub outputs: &'a [Item],
    pub comparison: &'a Comparison<'a>,
    /// The names of the services that read the inputs and write the outputs.
    pub service: String,
    /// The stops of those services.
    pub stops: Vec<Stop>,
}

/// The flow's name, such as `orders to invoices`.
pub fn name(flow: &Flow) -> String {
    format!("{} to {}", flow.from, flow.to)
}

impl Description<'_> {
    /// The number of inputs that need an output.
    pub fn input_count(&self) -> usize {
        self.inputs.iter().filter(|input| input.progress != Progress::Optional).count()
    }

    /// States a flow that holds, with its counts. `allowed` has the anomalies that the scenario permits.
    pub fn success(&self, allowed: &[(Anomaly, usize)]) -> String {
        let (inputs, outputs) = (self.input_count(), self.outputs.len());
        let mut parts = vec![count(inputs, "input"), count(outputs, "output")];
        if self.inputs.len() > inputs {
            parts.push(format!("{} repeated or unconfirmed", count(self.inputs.len() - inputs, "more input")));
        }
        parts.extend(allowed.iter().map(|(anomaly, count)| format!("{count} {} as `allow` permits", anomaly.slug())));
        let ids = self.comparison.groups.values().filter(|group| group.required().next().is_some()).count();
        if ids < inputs {
            parts.push(format!("compared by the counts of {}", count(ids, "distinct id")));
        }
        format!("{} {} ({})", name(self.flow), self.flow.times.to_string().replace('-', " "), parts.join(", "))
    }

    /// Describes the cases of one anomaly by the first of them. The latest of the returned events is the cause.
    pub fn violation(&self, cases: &[Case<'_>]) -> (String, Vec<Stamp>) {
        let (first, total) = (&cases[0], cases.len());
        let group = &self.comparison.groups[&first.id];
        let (headline, (detail, mut evidence)) = match first.anomaly {
            Anomaly::Duplicate => (
                format!("{total} of {} {} too many", count(self.outputs.len(), "output"), verb(total, "is", "are")),
                self.duplicate(first, group),
            ),
            Anomaly::Unexpected => (
                format!("{total} of {} {} no input", count(self.outputs.len(), "output"), verb(total, "has", "have")),
                (format!("The first, with {}, {}", self.id(&first.id), stored(first.item)), Vec::new()),
            ),
            anomaly => {
                let inputs = count(self.input_count(), "input");
                let yet = if anomaly == Anomaly::Unfinished { " yet at the end of the run" } else { "" };
                let (reason, evidence) = self.reason(first);
                let detail = format!("{}; {reason}{}", self.input(first, group), self.empty_end_advice());
                (format!("{total} of {inputs} {} no output{yet}", verb(total, "has", "have")), (detail, evidence))
            }
        };
        evidence.push(first.item.stored);
        sorted::sort(&mut evidence);
        evidence.dedup();
        (format!("{}: {headline}. {detail}", name(self.flow)), evidence)
    }

    fn input(&self, case: &Case<'_>, group: &Group<'_>) -> String {
        let (id, stored) = (self.id(&case.id), stored(case.item));
        match (group.required().count(), group.outputs.len()) {
            (inputs, outputs @ 1..) => {
                let outputs = count(outputs, "output");
                format!("There are {inputs} inputs and {outputs} with {id}. The first without one probably {stored}")
            }
            _ => format!("The first, with {id}, {stored}"),
        }
    }

    /// Says what became of an input without output.
    fn reason(&self, Case { anomaly, item, .. }: &Case<'_>) -> (String, Vec<Stamp>) {
        let service = &self.service;
        let finished = if matches!(item.location, Location::Record(..)) { "committed" } else { "acknowledged" };
        let advice = "If the service is only slow, make `settle` longer";
        match (anomaly, item.progress) {
            (Anomaly::Unfinished, Progress::Pending) => (format!("{service} had not {finished} it. {advice}"), vec![]),
            (Anomaly::Unfinished, _) => (format!("{service} was still at work. {advice}"), vec![]),
            (_, Progress::Done(commit)) => {
                self.with_stop(format!("{service} {finished} it at {commit}"), item.stored, commit)
            }
            (_, Progress::Skipped(commit)) => {
                let advice =
                    "A group without a committed offset starts at the end unless auto.offset.reset is `earliest`";
                (
                    format!("{service} never fetched it, and committed a later offset at {commit}. {advice}"),
                    vec![commit],
                )
            }
            (_, Progress::Removed(reason, dead_letter, removal)) => {
                let removed = if dead_letter == DeadLetter::No { "dropped" } else { "dead-lettered" };
                (format!("the queue {removed} it at {removal}, because {}", removal_reason(reason)), vec![removal])
            }
            (_, Progress::DeadLettered(to, copy)) => {
                (format!("{service} dead-lettered it to {to} at {copy}"), vec![copy])
            }
            (_, Progress::Lost) => ("the broker confirmed it and then lost it".to_owned(), vec![]),
            _ => self.with_stop("the flow was idle at the end of the run".to_owned(), item.stored, item.stored),
        }
    }

    /// Adds the stop after the input's arrival that is nearest to its commit, if there is one.
    fn with_stop(&self, text: String, arrival: Stamp, commit: Stamp) -> (String, Vec<Stamp>) {
        let distance = |stop: &&Stop| stop.stamp.at.abs_diff(commit.at);
        let near = self.stops.iter().filter(|stop| stop.stamp > arrival && distance(stop) <= MAX_STOP_DISTANCE);
        match near.min_by_key(distance) {
            Some(stop) => (format!("{text}, and {}", stopped(stop)), vec![commit, stop.stamp]),
            None => (text, vec![commit]),
        }
    }

    fn empty_end_advice(&self) -> String {
        match &self.flow.to {
            _ if !self.outputs.is_empty() => String::new(),
            FlowEnd::Facts(name) => format!(". No fact `{name}` was reported at all: check its pattern or its route"),
            FlowEnd::Messages(name) => format!(". Nothing at all was written to {name}"),
        }
    }

    fn duplicate(&self, case: &Case<'_>, group: &Group<'_>) -> (String, Vec<Stamp>) {
        let before = |items: &[&Item]| items.iter().map(|it| it.stored).rfind(|it| *it < case.item.stored);
        let (input, earlier) = (before(&group.inputs), before(&group.outputs));
        let stop = self.stops.iter().rfind(|stop| Some(stop.stamp) > input && stop.stamp < case.item.stored);
        let (inputs, outputs) = (count(group.inputs.len(), "input"), count(group.outputs.len(), "output"));
        let (id, stored) = (self.id(&case.id), stored(case.item));
        let mut text = match earlier.filter(|_| group.inputs.len() == 1) {
            Some(earlier) => format!("The input with {id} has {outputs}: one at {earlier}, and another {stored}"),
            None => format!("There are {inputs} and {outputs} with {id}. The first extra one probably {stored}"),
        };
        text.extend(stop.map(|stop| format!(", after {}", stopped(stop))));
        (text, [input, earlier, stop.map(|stop| stop.stamp)].into_iter().flatten().collect())
    }

    /// Explains that the flow has no inputs.
    pub fn no_inputs(&self) -> String {
        match &self.flow.from {
            FlowEnd::Facts(name) => format!("no fact `{name}` was reported; check its pattern or its route"),
            FlowEnd::Messages(name) => format!("{name} has no inputs"),
        }
    }

    /// Explains that a flow which needs no outputs has none.
    pub fn no_outputs(&self) -> Option<String> {
        let is_idle = self.flow.times == Times::AtMostOnce && self.outputs.is_empty();
        is_idle.then(|| format!("{} has no outputs, so none could be repeated", self.flow.to))
    }

    /// Explains that no output matches any input, if both ends have ids and that is so.
    pub fn no_match(&self) -> Option<String> {
        let first_id = |items: &[Item]| items.iter().find_map(|item| item.id(&self.flow.by).ok());
        let (input, output) = (first_id(self.inputs)?, first_id(self.outputs)?);
        let (input, output, outputs) = (self.id(&input), self.id(&output), count(self.outputs.len(), "output"));
        (self.comparison.matched_ids() == 0).then(|| {
            let advice = self.by_advice();
            format!(
                "none of {outputs} matches an input. The first input has {input}, the first output {output}. {advice}"
            )
        })
    }

    /// Explains that some of the `total` items of one end lack the part that the flow compares, if any do.
    pub fn no_id(&self, items: &[(&Item, NoId)], total: usize, noun: &str) -> Option<String> {
        let (item, reason) = items.first()?;
        let value = quote(item.value.as_deref().unwrap_or_default());
        let problem = match reason {
            NoId::NoKey if matches!(item.location, Location::Message(_)) => {
                "has no correlation-id or message-id".into()
            }
            NoId::NoKey => "has no key".to_owned(),
            NoId::NoValue => "has no value".to_owned(),
            NoId::NotJson => format!("is not JSON: {value}"),
            NoId::NoField => format!("has no field `{}`: {value}", self.flow.by),
        };
        let (affected, total, stored) = (items.len(), count(total, noun), stored(item));
        Some(format!(
            "{affected} of {total} cannot be matched. The first {stored}, and {problem}. {}",
            self.by_advice()
        ))
    }

    fn by_advice(&self) -> String {
        let is_path = |it: &Item| {
            matches!(it.location, Location::Fact(_)) && it.key.as_ref().is_some_and(|id| id.starts_with(b"/"))
        };
        match best_by(self.inputs, self.outputs).filter(|by| *by != self.flow.by) {
            Some(by) => format!("Try by = \"{by}\""),
            None if self.outputs.first().is_some_and(is_path) => {
                "Mark the id in the stub's route, as in path = \"/charge/{id}\"".to_owned()
            }
            None => "Set `by` to a part that every input and output has: \"key\", \"value\" or a JSON field".to_owned(),
        }
    }

    /// For example ``key `customer-3` ``.
    fn id(&self, id: &[u8]) -> String {
        match &self.flow.by {
            FlowKey::Field(path) => format!("{} {}", path.join("."), quote(id)),
            by => format!("{by} {}", quote(id)),
        }
    }
}

/// The location and time of an item, as the predicate of a sentence.
fn stored(item: &Item) -> String {
    match item.location {
        Location::Record(partition, offset) => format!("reached {partition} offset {offset} at {}", item.stored),
        Location::Message(queue) => format!("entered {queue} at {}", item.stored),
        Location::Fact(node) => format!("was reported by {node} at {}", item.stored),
    }
}

fn stopped(Stop { node, reason, stamp }: &Stop) -> String {
    let verb = match reason {
        StopReason::Crash => "was killed",
        StopReason::PowerLoss => "lost power",
        StopReason::Panic => "panicked",
        StopReason::Exit => "exited",
    };
    format!("{node} {verb} at {stamp}")
}

fn removal_reason(reason: RemovalReason) -> &'static str {
    match reason {
        RemovalReason::Acked => "a consumer acknowledged it",
        RemovalReason::Rejected => "a consumer rejected it",
        RemovalReason::Expired => "it had expired",
        RemovalReason::MaxLength => "the queue was over its length limit",
        RemovalReason::DeliveryLimit => "it had reached the delivery limit",
        RemovalReason::Purged => "a client purged the queue",
    }
}

fn quote(bytes: &[u8]) -> String {
    let text = match str::from_utf8(bytes) {
        Ok(text) if !text.contains(state::is_unprintable) => text.to_owned(),
        _ => bytes.escape_ascii().to_string(),
    };
    let ellipsis = if text.chars().count() > MAX_QUOTED { "..." } else { "" };
    format!("`{}{ellipsis}`", text.chars().take(MAX_QUOTED).collect::<String>())
}

fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", verb(count, "", "s"))
}

fn verb(count: usize, singular: &'static str, plural: &'static str) -> &'static str {
    if count == 1 { singular } else { plural }
}
