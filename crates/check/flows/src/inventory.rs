//! Lists everything that a run has sent and stored, with the ids that flows could read. `odradek new --learn` derives checks from it.

use std::collections::{BTreeMap, BTreeSet};

use plan::matching::{Field, Part};
use plan::{Flow, FlowEnd, FlowKey, Times};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use steps::{LoggedStep, Role};
use trace::Name;

use crate::collect::{FinishedRun, Side};
use crate::item::Item;
use crate::journey::Change;
use crate::part::{self, IdReader};

/// The number of items above which a place is not searched.
pub const MAX_ITEMS: usize = 2000;
/// The number of an item's fields that are listed.
const MAX_FIELDS: usize = 200;
/// The number of an array's elements that are listed by their index, and of a path's segments.
pub(crate) const MAX_POSITIONS: usize = 6;
/// The number of lines that are quoted from before a program's exit.
const LAST_LINES: usize = 5;

/// The result of a run whose plan has `learning`. All times are nanoseconds since the start of the run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Inventory {
    /// The topics, queues, facts and tables.
    pub places: Vec<Place>,
    /// The places that could not be read, each with the reason.
    pub unread: Vec<String>,
    /// The programs' inputs, writes, subscriptions and errors, in the order of time.
    pub steps: Vec<ProgramStep>,
    /// The first failure of each service that has one.
    pub problems: BTreeMap<String, String>,
    /// The first exit with a failure of each node, with the lines that it had printed last.
    pub exits: Vec<String>,
    /// The time at which each service first listened, or finished as a job.
    pub started: BTreeMap<String, u64>,
    /// Each service with each port on which other nodes can reach it.
    pub ports: BTreeSet<(String, u16)>,
}

/// A possible end of a flow.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Place {
    /// The name of the topic, queue, fact, table or collection, or a pattern of Redis keys.
    pub name: String,
    /// The kind of place.
    pub kind: PlaceKind,
    /// The items, oldest first.
    pub entries: Vec<Entry>,
}

/// The kind of a [`Place`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PlaceKind {
    /// A topic or a queue.
    Messages,
    /// The requests of a caller or to a stub, mails, or printed lines.
    Facts,
    /// Rows on the server with this name.
    Rows(String, plan::StoredTable),
}

/// One item.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// 0 for a row.
    pub at: u64,
    /// The ids that each value of `by` gives.
    pub fields: BTreeMap<String, Vec<String>>,
}

/// One step of a program.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ProgramStep {
    /// The time.
    pub at: u64,
    /// The program's service.
    pub service: String,
    /// The node at the other end.
    pub peer: String,
    /// As in the table of crash points.
    pub name: String,
    /// The step's part in the work.
    pub role: Role,
    /// The statement or the messages of a write, or the name of an error.
    pub content: String,
}

impl Entry {
    /// The entry of a query's row.
    pub fn of_row(row: &str) -> Entry {
        Entry::of(&Item::row(Name::new(""), row))
    }

    fn of(item: &Item) -> Entry {
        let mut keys = vec![FlowKey::Value];
        keys.extend((!item.location.is_fact()).then_some(FlowKey::Key));
        if let Some(json) = item.value.as_deref().and_then(part::parse) {
            [true, false].into_iter().for_each(|uses_star| add_paths(&json, Vec::new(), uses_star, &mut keys));
        }
        keys.extend(part::fields(item));
        let headers = item.envelope.headers.iter().map(|(name, _)| Field::Header(name.clone()));
        let segments = (1..=MAX_POSITIONS as i32).map(Field::Segment).filter(|_| item.envelope.url.is_some());
        let read = |field: Field| {
            let (name, ids) = (field.to_string(), IdReader::new(Part { field, pattern: None }).ids(item).ok()?);
            Some((name, ids.iter().map(|id| String::from_utf8_lossy(id).into_owned()).collect()))
        };
        let fields = keys.into_iter().take(MAX_FIELDS).map(Field::Content).chain(headers).chain(segments);
        Entry { at: item.stored.at, fields: fields.filter_map(read).collect() }
    }
}

/// Adds the path of each value that has no parts. A path continues into a string that holds JSON.
fn add_paths(json: &Value, path: Vec<String>, uses_star: bool, keys: &mut Vec<FlowKey>) {
    let mut add = |name: &str, value| add_paths(value, [&path[..], &[name.to_owned()]].concat(), uses_star, keys);
    let inner = json.as_str().filter(|text| text.starts_with(['{', '['])).and_then(|text| part::parse(text.as_bytes()));
    match inner.as_ref().unwrap_or(json) {
        Value::Object(fields) => fields.iter().filter(|it| !it.0.contains('.')).for_each(|(name, it)| add(name, it)),
        Value::Array(elements) if uses_star => elements.iter().take(1).for_each(|it| add(Field::EACH, it)),
        Value::Array(elements) => (0..MAX_POSITIONS).zip(elements).for_each(|(index, it)| add(&index.to_string(), it)),
        _ if path.is_empty() || keys.len() >= MAX_FIELDS || keys.contains(&FlowKey::Field(path.clone())) => {}
        _ => keys.push(FlowKey::Field(path)),
    }
}

impl Inventory {
    /// Adds a place, or notes that it is too large.
    pub fn add(&mut self, name: String, kind: PlaceKind, entries: impl ExactSizeIterator<Item = Entry>) {
        match entries.len() {
            ..=MAX_ITEMS => self.places.push(Place { name, kind, entries: entries.collect() }),
            _ => self.unread.push(format!("{name}: it has more than {MAX_ITEMS} items")),
        }
    }

    /// Adds these topics or queues, all facts and the steps.
    pub fn add_run(&mut self, run: &FinishedRun<'_>, topics: impl Iterator<Item = Name>) {
        let of_stubs = run.plan.stubs.iter().flat_map(|stub| stub.facts().map(|name| name.to_owned()));
        let facts: sorted::Set<String> = run.facts.iter().map(|it| it.what.to_string()).chain(of_stubs).collect();
        let topics = topics.map(|name| FlowEnd::Messages(name.to_string()));
        for end in topics.chain(facts.into_iter().map(FlowEnd::Facts)) {
            let flow = Flow::new(end.clone(), end.clone(), FlowKey::Value, Times::AtLeastOnce);
            // An unread message is not an output unless the final read includes its queue.
            let (name, kind, side) = match end {
                FlowEnd::Messages(name) => (name, PlaceKind::Messages, Side::Input),
                FlowEnd::Facts(name) => (name, PlaceKind::Facts, Side::Output),
            };
            self.add(name, kind, run.end(&flow, &flow.to, side).items.iter().map(Entry::of));
        }
        let convert = |LoggedStep { step, at, node, connection, .. }: &LoggedStep| {
            let items = step.items.iter().filter(|_| step.role == Role::Write);
            ProgramStep {
                at: *at,
                service: judge::service_of(*node).to_owned(),
                peer: connection.map(|(_, peer)| peer.to_string()).unwrap_or_default(),
                name: step.name.clone(),
                role: step.role,
                content: match step.role {
                    Role::Error => step.detail.clone(),
                    _ => items.map(|item| String::from_utf8_lossy(&item.content)).collect(),
                },
            }
        };
        let is_listed =
            |it: &&LoggedStep| matches!(it.step.role, Role::Input | Role::Write | Role::Control | Role::Error);
        self.steps = run.steps.steps.iter().filter(is_listed).map(convert).collect();
        self.exits = describe_exits(run);
    }
}

fn describe_exits(run: &FinishedRun<'_>) -> Vec<String> {
    let (activity, secrets, mut seen) = (&run.history.activity, run.plan.secrets(), BTreeSet::new());
    let exits = activity.changes.iter().filter_map(|it| match it.change {
        Change::Exited { status, was_requested: false }
            if status.as_str() != "exit status 0" && seen.insert(it.node) =>
        {
            let lines = activity.lines.iter().filter(|line| line.node == it.node && line.stamp < it.stamp);
            let lines: Vec<&str> = lines.map(|line| line.text.as_str()).collect();
            let output: String =
                lines[lines.len().saturating_sub(LAST_LINES)..].iter().map(|line| format!("\n{line}")).collect();
            let remark = if output.is_empty() { "without any output" } else { "after these lines:" };
            Some(secrets.hide(format!("{} ended with {status} at {} {remark}{output}", it.node, it.stamp)))
        }
        _ => None,
    });
    exits.collect()
}
