//! Collects the nodes, chips and flows that the map shows at one instant.

mod chips;
mod flows;
pub(in crate::layout) mod kafka;
mod nodes;
mod parts;
pub(in crate::layout) mod queue;
#[cfg(test)]
mod tests;
mod types;

use std::collections::BTreeMap;

use state::ClusterState;
use trace::Name;

use crate::layout::MemberState;
use crate::model::Model;
use crate::model::faults::{Effect, Faults};
use chips::ChipPlan;
use nodes::{Roster, describe_node};
pub(crate) use parts::{PartKind, Parts, parts};
pub use types::*;

/// The inputs from which each part of the content is built.
struct Context<'a> {
    model: &'a Model,
    state: &'a ClusterState,
    query: &'a MapQuery,
    faults: Faults,
    parts: Parts,
    /// All nodes on the map.
    nodes: BTreeMap<Name, Node>,
}

impl Context<'_> {
    fn status(&self, node: Name) -> Status {
        self.nodes.get(&node).map_or(Status::Absent, |node| node.status)
    }

    /// The broker that led a channel last, as of the event `index`. The broker may have stopped since.
    fn last_leader(&self, channel: Channel, index: usize) -> Option<Name> {
        self.model.traffic().channels.get(&channel)?.leaders.at(index)
    }
}

/// Builds the map's content. `state` is the cluster after the event of `query`.
pub fn map_content(model: &Model, state: &ClusterState, query: &MapQuery) -> MapContent {
    let parts = parts(model, query);
    let roster = Roster::of(model, &parts);
    let names = roster.all();
    let faults = Faults::of(model.plan(), state, &names);
    let node = |name: &Name| (*name, describe_node(model, state, query.time, &faults, *name));
    let nodes = names.iter().map(node).collect();
    let context = Context { model, state, query, faults, parts, nodes };
    let plans: BTreeMap<Name, ChipPlan> = roster.brokers.iter().map(|it| (*it, ChipPlan::of(&context, *it))).collect();
    let (flows, loads) = flows::flows(&context, &plans);
    let node = |name: &Name| context.nodes[name].clone();
    let client = |name: &Name| {
        with_activity(&context, loads.get(name).cloned().unwrap_or_default().into_client(node(name), state, query.time))
    };
    let broker = |name: &Name| plans[name].broker(&context, node(name));
    MapContent {
        metadata: roster.metadata.iter().map(node).collect(),
        producers: roster.producers.iter().map(client).collect(),
        exchanges: (model.layouts().exchanges)(model),
        brokers: roster.brokers.iter().map(broker).collect(),
        consumers: roster.consumers.iter().map(client).collect(),
        flows,
        cuts: cuts(&context.faults),
        moves: moves(model, query.event),
    }
}

/// States why a running client makes no progress, in place of the records that it seems to wait for.
fn with_activity(context: &Context, mut client: Client) -> Client {
    let (model, query, name) = (context.model, context.query, client.node.name);
    let member = MemberState::of(model, context.state, (query.event, query.time), name);
    let label = member.label().map(str::to_owned);
    let activity = label.or_else(|| Some(model.activity().failing_at(name, query.time)?.describe_failure()));
    if activity.is_some() && client.node.status == Status::Up {
        (client.node.trouble, client.wait) = (activity, None);
        client.brief_trouble = member.is_busy.then_some(MemberState::BUSY);
    }
    client
}

fn moves(model: &Model, index: usize) -> Vec<LeaderMove> {
    let channels = model.traffic().channels.iter();
    let latest = channels.filter_map(|(channel, placement)| match *placement.leaders.until(index) {
        [.., (_, from), (index, to)] => Some(LeaderMove { channel: *channel, from, to, at: model.at(index) }),
        _ => None,
    });
    latest.collect()
}

/// Formats a count with its noun, such as `1 queue` or `1,200 queues`.
fn counted(count: usize, noun: &str) -> String {
    figures::text::counted(count as u64, noun)
}

/// One cut for each pair of nodes, in the direction of the worse effect.
fn cuts(faults: &Faults) -> Vec<Cut> {
    let mut cuts = Vec::new();
    for (&(from, to), effect) in &faults.links {
        let reverse = faults.links.get(&(to, from));
        if (Some(effect), to) > (reverse, from) {
            let text = effect.label(reverse != Some(effect));
            cuts.push(Cut { nodes: (from, to), text, is_blocked: *effect == Effect::Blocked });
        }
    }
    cuts
}
