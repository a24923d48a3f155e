//! Describes the selected node, partition, group, service, record, queue or message at an instant, for the inspector.

use state::ClusterState;
use trace::{EventId, Name, Partition};

use super::kafka::subject::{describe_group, describe_partition};
use super::queue::subject::{describe_message, describe_queue};
use super::{CountsIn, describe_waits, format_time, grouped};
use crate::model::wording::node::{condition, runner_job};
use crate::model::{Model, RecordId, Severity, service_of, text_of};

/// The limit on names in one list.
const MAX_LISTED: usize = 8;

/// An item that can be selected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Thing {
    /// A cluster node or a client.
    Node(Name),
    /// A topic partition.
    Partition(Partition),
    /// A consumer group.
    Group(Name),
    /// A user service, with all its nodes.
    Service(Name),
    /// A record, independent of its offset.
    Record(RecordId),
    /// A queue.
    Queue(Name),
    /// A queue broker's message, by its id in events.
    Message(u64),
}

/// The description of a selected item.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Subject {
    /// A heading such as `partition email/0`.
    pub title: String,
    /// The reason why the item is not working, and the index of the event that caused it.
    pub trouble: Option<(String, Option<usize>)>,
    /// Property names and values.
    pub facts: Vec<(String, String)>,
}

/// Describes `thing` as it is in `state`.
pub fn subject(model: &Model, state: &ClusterState, thing: Thing) -> Subject {
    match thing {
        Thing::Node(node) => describe_node(model, state, node),
        Thing::Partition(partition) => describe_partition(model, state, partition),
        Thing::Group(group) => describe_group(model, state, group),
        Thing::Service(service) => describe_service(model, state, service),
        Thing::Record(record) => describe_record(model, record),
        Thing::Queue(queue) => describe_queue(model, state, queue),
        Thing::Message(message) => describe_message(model, message),
    }
}

pub(super) fn trouble(model: &Model, obstacle: Option<state::Obstacle>) -> Option<(String, Option<usize>)> {
    obstacle.map(|it| {
        (it.words, Some(it.event).filter(|event| *event != EventId::ROOT).and_then(|event| model.index_of(event)))
    })
}

pub(super) fn fact(name: &str, value: impl Into<String>) -> (String, String) {
    (name.to_owned(), value.into())
}

pub(super) fn format_list<T: ToString>(all: impl Iterator<Item = T>) -> String {
    let all: Vec<String> = all.map(|one| one.to_string()).collect();
    match all.len() {
        0 => "none".to_owned(),
        count if count > MAX_LISTED => format!("{} and {} more", all[..MAX_LISTED].join(", "), count - MAX_LISTED),
        _ => all.join(", "),
    }
}

fn describe_node(model: &Model, state: &ClusterState, node: Name) -> Subject {
    let mut facts = Vec::from_iter(runner_job(model, node).map(|job| fact("job", job)));
    let process_status = match state.nodes.get(&node) {
        None => "not started".to_owned(),
        Some(node_state) => {
            let since = model.index_of(node_state.event).map_or(0, |index| model.at(index));
            let status = if node_state.paused {
                "paused"
            } else if node_state.up {
                "up"
            } else {
                "down"
            };
            format!("{status} since {}", format_time(since))
        }
    };
    facts.push(fact("process", process_status));
    facts.extend((model.layouts().node_facts)(state, node));
    if let Some(client) = state.clients.get(&node) {
        facts.extend(counts(model, service_of(node), std::iter::once(client)));
        if let Some((group, share)) = client.membership.group.and_then(|it| Some((it, state.share_groups.get(&it)?))) {
            facts.push(fact("share group", group.as_str()));
            facts.push(fact("unacknowledged", super::grouped(share.held_by(node))));
        } else if let Some(group) = client.membership.group {
            facts.push(fact("group", format!("{group}, generation {}", client.membership.generation)));
            facts.push(fact("owns", format_list(client.membership.owned.iter())));
        }
    }
    let (words, severity) = condition(model, state, node);
    let trouble = trouble(model, state.obstacle_of_node(node).filter(|_| severity > Severity::Normal));
    Subject { title: format!("node {node}"), trouble: trouble.map(|(_, event)| (words, event)), facts }
}

/// Sums the clients' record counts, omitting zeros.
fn counts<'a>(
    model: &Model,
    service: Option<Name>,
    clients: impl Iterator<Item = &'a state::ClientState>,
) -> Vec<(String, String)> {
    let mut sums = [0; 6];
    for client in clients {
        let client_counts = [client.sent, client.acked, client.failed, client.unknown, client.polled, client.processed];
        sums.iter_mut().zip(client_counts).for_each(|(sum, client_counts)| *sum += client_counts);
    }
    let names = (model.layouts().count_names)(model, service, CountsIn::Subject);
    let non_zero = names.into_iter().zip(sums).filter(|(_, count)| *count > 0);
    non_zero.map(|(name, count)| fact(name, grouped(count))).collect()
}

fn describe_record(model: &Model, record: RecordId) -> Subject {
    let mut facts = Vec::new();
    let sent = model.records().sent(record).map(|sent| &model.events()[sent]);
    if let Some(text) = sent.and_then(text_of) {
        facts.extend([fact("key", &text.key), fact("value", &text.value)]);
    }
    let partition = model.partition_of(record);
    facts.extend(partition.map(|partition| fact("partition", partition.to_string())));
    let offset = model.records().offset_of(model, record);
    facts.push(fact("offset", offset.map_or("none in the trace".to_owned(), |offset| offset.to_string())));
    Subject { title: record.to_string(), trouble: None, facts }
}

fn describe_service(model: &Model, state: &ClusterState, service: Name) -> Subject {
    let service_clients = state.clients.iter().filter(|(node, _)| service_of(**node) == Some(service));
    let mut facts = vec![fact("nodes", format_list(service_clients.clone().map(|(node, _)| node)))];
    facts.extend(counts(model, Some(service), service_clients.map(|(_, client)| client)));
    let waits = model.waits(service);
    for wait in &waits {
        facts.push((format!("at {}", format_time(wait.from)), describe_waits(&[*wait])));
    }
    if waits.is_empty() {
        facts.push(fact("waited", "never for more than a second"));
    }
    Subject { title: format!("service {service}"), trouble: None, facts }
}
