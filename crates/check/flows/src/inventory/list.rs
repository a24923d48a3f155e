//! Defines the inventory, and fills it from a finished run.

use std::collections::{BTreeMap, BTreeSet};

use plan::{Flow, FlowEnd, FlowKey, Times};
use serde::{Deserialize, Serialize};
use steps::{LoggedStep, Role, StepName};
use trace::Name;

use super::entry::{Entry, Sender};
use crate::collect::{self, FinishedRun, Side};
use crate::history::{Activity, Change, ProcessChange};
use crate::item::{Location, Stamp};
use crate::reference::Effects;
use crate::unreached::Unreached;

/// The number of items above which a place is not searched.
pub const MAX_ITEMS: usize = 2000;
/// The number of lines that are quoted from before a program's exit.
const LAST_LINES: usize = 5;

/// The result of a run whose plan has `learning`. All times are nanoseconds since the start of the run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Inventory {
    /// The topics, queues, facts and tables.
    pub places: Vec<Place>,
    /// The places that could not be read, each with the reason.
    pub unread: Vec<String>,
    /// The programs' inputs, reads, writes, subscriptions and errors, in the order of time.
    pub steps: Vec<ProgramStep>,
    /// The first failure of each service that has one.
    pub problems: BTreeMap<String, String>,
    /// The first exit with a failure of each node, with the lines that it had printed last.
    pub exits: Vec<String>,
    /// The number of times that a program has started again.
    pub restarts: usize,
    /// The time at which each service first listened, or finished as a job.
    pub started: BTreeMap<String, u64>,
    /// Each service with each port on which other nodes can reach it.
    pub ports: BTreeSet<(String, u16)>,
    /// The inputs and all items, for a comparison with another run. A plan with `expect.reference` has them too.
    pub effects: Effects,
    /// The files that programs have written, each with its service, its path and its number of lines.
    #[serde(default)]
    pub written_files: BTreeSet<(String, String, usize)>,
    /// The places that were left unused. Every plan with programs and flows has them.
    #[serde(skip)]
    pub unreached: Vec<Unreached>,
}

/// A possible end of a flow. A place equals the same one in another run, whatever their items.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Place {
    /// The name of the topic, queue, fact, table or collection, or a pattern of Redis keys.
    pub name: String,
    /// The kind of place.
    pub kind: PlaceKind,
    /// The items, oldest first.
    pub entries: Vec<Entry>,
}

impl PartialEq for Place {
    fn eq(&self, other: &Place) -> bool {
        self.name == other.name && self.kind == other.kind
    }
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
    pub name: StepName,
    /// The step's part in the work.
    pub role: Role,
    /// The statement or the messages of a write, or the name of an error.
    pub content: String,
}

impl Inventory {
    /// The items that this run has at a place of another. Empty if it lacks the place.
    pub fn entries_at(&self, place: &Place) -> &[Entry] {
        self.places.iter().find(|own| *own == place).map_or(&[], |own| &own.entries)
    }

    /// Adds a place, or notes that it is too large.
    pub fn add(&mut self, name: String, kind: PlaceKind, entries: impl ExactSizeIterator<Item = Entry>) {
        if entries.len() > MAX_ITEMS {
            self.unread.push(format!("{name}: it has more than {MAX_ITEMS} items"));
        } else {
            self.places.push(Place { name, kind, entries: entries.collect() });
        }
    }

    /// Adds these topics or queues, all facts and the steps.
    pub fn add_run(&mut self, run: &FinishedRun<'_>, topics: impl Iterator<Item = Name>) {
        let mut senders = BTreeMap::new();
        for message in collect::sent_messages(run) {
            let thing = collect::history_position(&message.item).map(|it| (message.writer.to_string(), it.thing));
            senders
                .insert(message.item.position(), Sender { producer: judge::service_of(message.writer).into(), thing });
        }
        for topic in topics {
            self.add_end(run, FlowEnd::Messages(topic.to_string()), &senders);
        }
        let of_stubs = run.plan.stubs.iter().flat_map(|stub| stub.facts().map(|name| name.to_owned()));
        let facts: sorted::Set<String> = run.facts.iter().map(|fact| fact.what.to_string()).chain(of_stubs).collect();
        for fact in facts {
            self.add_end(run, FlowEnd::Facts(fact), &senders);
        }
        let acknowledgements = run.steps.steps.iter().filter(|logged| logged.step.role == Role::Acknowledge);
        let acknowledgements: BTreeSet<&str> = acknowledgements.map(|logged| logged.step.name.request_text()).collect();
        let is_listed = |logged: &&LoggedStep| match logged.step.role {
            Role::Input | Role::Read | Role::Write | Role::Control | Role::Error | Role::Acknowledge => true,
            Role::Response => acknowledgements.contains(logged.step.name.request_text()),
            _ => false,
        };
        self.steps = run.steps.steps.iter().filter(is_listed).map(ProgramStep::of).collect();
        self.exits = describe_exits(run);
        let restarts = run.history.activity.changes.iter().filter(|change| change.change == Change::Restarted);
        self.restarts = restarts.filter(|restart| run.plan.program(judge::service_of(restart.node)).is_some()).count();
    }

    /// `senders` has the positions of the messages of built-in producers.
    fn add_end(&mut self, run: &FinishedRun<'_>, end: FlowEnd, senders: &BTreeMap<(Location, Stamp), Sender>) {
        let flow = Flow::new(end.clone(), end.clone(), FlowKey::Value, Times::AtLeastOnce);
        // An unread message is not an output unless the final read includes its queue.
        let (name, kind, side) = match end {
            FlowEnd::Messages(name) => (name, PlaceKind::Messages, Side::Input),
            FlowEnd::Facts(name) => (name, PlaceKind::Facts, Side::Output),
        };
        // The sample is one input, even if it is a batch.
        let mut entries = Vec::new();
        for item in collect::end(run, &flow, &flow.to, side).items {
            let sender = senders.get(&item.position()).cloned();
            if sender.is_some() || matches!(item.location, Location::Request(_)) {
                entries.push(Entry { sender, ..Entry::of(&item) });
            } else {
                entries.extend(collect::items_of(&item).iter().map(Entry::of));
            }
        }
        self.add(name, kind, entries.into_iter());
    }
}

impl ProgramStep {
    fn of(LoggedStep { step, at, node, connection, .. }: &LoggedStep) -> ProgramStep {
        ProgramStep {
            at: *at,
            service: judge::service_of(*node).to_owned(),
            peer: connection.map(|(_, peer)| peer.to_string()).unwrap_or_default(),
            name: step.name.clone(),
            role: step.role,
            content: match step.role {
                Role::Error => step.detail.clone(),
                Role::Write => step.items.iter().map(|item| String::from_utf8_lossy(&item.content)).collect(),
                _ => String::new(),
            },
        }
    }
}

fn describe_exits(run: &FinishedRun<'_>) -> Vec<String> {
    let activity = &run.history.activity;
    let masker = run.plan.masker();
    let mut nodes = BTreeSet::new();
    let mut exits = Vec::new();
    for exit in &activity.changes {
        let Change::Exited { status, was_requested: false } = exit.change else { continue };
        if status.as_str() != "exit status 0" && nodes.insert(exit.node) {
            let output = last_lines(activity, exit);
            let remark = if output.is_empty() { "without any output" } else { "after these lines:" };
            exits.push(masker.hide(format!("{} ended with {status} at {} {remark}{output}", exit.node, exit.stamp)));
        }
    }
    exits
}

/// The lines that a node printed last before its exit, each after a line break.
fn last_lines(activity: &Activity, exit: &ProcessChange) -> String {
    let lines: Vec<_> =
        activity.lines.iter().filter(|line| line.node == exit.node && line.stamp < exit.stamp).collect();
    lines[lines.len().saturating_sub(LAST_LINES)..].iter().map(|line| format!("\n{}", line.text)).collect()
}
