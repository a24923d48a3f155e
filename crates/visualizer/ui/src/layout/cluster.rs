//! Lays out the panel Cluster: nodes, links, cuts and messages in flight. A node's position never changes.

use std::collections::{BTreeMap, BTreeSet};
use std::f32::consts::TAU;
use std::ops::Range;

use state::{ClusterState, ReplicaRole};
use trace::{Name, NodeName, Phase, StopReason, broker_id};

use super::is_controller;
use super::map::content::{Effect, Faults};
use crate::model::{Fate, Model, NodeRole, ProgramRole};

/// A node's maximum radius, in points.
const RADIUS: f32 = 11.0;
/// With more brokers than this, they are arranged in a grid, because they would overlap on a ring.
const MAX_IN_RING: usize = 6;
/// The height of a row of nodes with their names, in points.
const ROW_HEIGHT: f32 = 34.0;
/// With more rows of clients than this, there is no room for their names.
const MAX_CLIENT_ROWS: usize = 3;
/// The mean width of a letter in a name, in points.
const LETTER_WIDTH: f32 = 5.6;
const MAX_MESSAGES: usize = 500;

/// The layout of the cluster map.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Ring {
    /// The metadata nodes at the top, the brokers on a ring, and the clients at the bottom. Lacks the runner's own nodes.
    pub nodes: Vec<RingNode>,
    /// Links between nodes that a fault cuts or that carry a message.
    pub links: Vec<Link>,
    /// Messages in flight.
    pub messages: Vec<Flight>,
    /// The smaller side of each network partition.
    pub hulls: Vec<Hull>,
}

impl Ring {
    /// The height that a queue broker's nodes and chips are laid out for: that of a map with a single row of clients.
    pub(crate) fn upper_height(&self, height: f32) -> f32 {
        let clients = self.nodes.iter().filter(|node| node.role == NodeRole::Client);
        clients.map(|node| node.y).fold(height, f32::min) + super::queue::cluster::CLIENTS_HEIGHT - RADIUS
    }
}

/// An active fault on a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Badge {
    /// The fault's id.
    pub fault: Name,
    /// The name of the fault's kind.
    pub kind: Name,
}

/// A node on the map.
#[derive(Clone, PartialEq, Debug)]
pub struct RingNode {
    /// The node's name, such as `broker-1`.
    pub name: Name,
    /// Determines the node's row and shape.
    pub role: NodeRole,
    /// The x of the centre, in points.
    pub x: f32,
    /// The y of the centre, in points.
    pub y: f32,
    /// In points. Smaller if there are many nodes.
    pub radius: f32,
    /// Whether there is room for the node's name.
    pub named: bool,
    /// Whether the process is running.
    pub up: bool,
    /// Whether the process is paused.
    pub paused: bool,
    /// Whether the process is down without having failed: it has not started yet, or has exited normally.
    pub absent: bool,
    /// The active faults on the node.
    pub badges: Vec<Badge>,
    /// Whether the node is the active controller.
    pub controller: bool,
    /// Whether the node leads the ZooKeeper ensemble.
    pub zk_leader: bool,
    /// The number of queues that the node leads, or of partitions according to the stored metadata.
    pub leads: usize,
    /// The number of partitions that the node believes it leads, contrary to the stored metadata.
    pub believes_to_lead: usize,
}

impl RingNode {
    /// The label for screen readers.
    pub fn label(&self) -> String {
        let mut label = self.name.to_string();
        for (applies, word) in [
            (self.absent, ", does not run"),
            (!self.up && !self.absent, ", down"),
            (self.paused, ", paused"),
            (self.controller, ", controller"),
            (self.zk_leader, ", ensemble leader"),
        ] {
            if applies {
                label.push_str(word);
            }
        }
        if self.leads > 0 {
            label.push_str(&format!(", leads {}", self.leads));
        }
        for badge in &self.badges {
            label.push_str(&format!(", {}", badge.kind));
        }
        label
    }
}

/// A line between two nodes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Link {
    /// The lower index into [`Ring::nodes`].
    pub a: usize,
    /// The higher index into [`Ring::nodes`].
    pub b: usize,
    /// Whether frames from `a` to `b` are dropped.
    pub cut_ab: bool,
    /// Whether frames from `b` to `a` are dropped.
    pub cut_ba: bool,
}

/// A message in flight.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Flight {
    /// The sender's index into [`Ring::nodes`].
    pub from: usize,
    /// The receiver's index into [`Ring::nodes`].
    pub to: usize,
    /// The elapsed fraction of the flight, from 0 to 1.
    pub progress: f32,
    /// The current x, in points.
    pub x: f32,
    /// The current y, in points.
    pub y: f32,
    /// The API's name, such as `Fetch`.
    pub api: Name,
    /// Whether the message is a response.
    pub response: bool,
    /// Whether the message will be delivered, dropped or held.
    pub fate: Fate,
    /// The index of the `FrameSent` event.
    pub index: usize,
}

/// The nodes on one side of a network partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hull {
    /// The id of the fault that cuts the links.
    pub fault: Name,
    /// The fault's id and kind, for display.
    pub label: String,
    /// Indexes into [`Ring::nodes`].
    pub nodes: Vec<usize>,
}

/// Lays out the cluster right after the event `index`.
pub fn cluster(model: &Model, state: &ClusterState, index: usize, width: f32, height: f32) -> Ring {
    cluster_at(model, state, index, model.at(index), width, height)
}

/// Lays out the cluster at `time` (ns), so that messages move between events. `index` is the last event at or before
/// `time`.
pub fn cluster_at(model: &Model, state: &ClusterState, index: usize, time: u64, width: f32, height: f32) -> Ring {
    let mut ring = Ring { nodes: position_nodes(model, width, height), ..Ring::default() };
    let upper_height = ring.upper_height(height);
    (model.layouts().arrange_nodes)(&mut ring.nodes, width, upper_height);
    ring.nodes.iter_mut().for_each(|node| apply_node_state(node, state));
    // A program is meant to run until the services are stopped, so an earlier exit is a failure.
    if state.phase.is_some_and(|(phase, _)| phase != Phase::Verify) {
        let is_program = |name| model.programs().role(name) == Some(ProgramRole::Program);
        let started = ring.nodes.iter_mut().filter(|node| state.nodes.contains_key(&node.name));
        started.filter(|node| is_program(node.name)).for_each(|node| node.absent = false);
    }
    let names: Vec<Name> = ring.nodes.iter().map(|node| node.name).collect();
    let indexes: BTreeMap<Name, usize> = names.iter().copied().zip(0..).collect();
    let faults = Faults::of(model, state, &names);
    for fault in &faults.active {
        for target in &fault.targets {
            ring.nodes[indexes[target]].badges.push(Badge { fault: fault.id, kind: fault.kind });
        }
        if fault.effect >= Some(Effect::Flapping) {
            let side = if fault.peers.len() < fault.targets.len() { &fault.peers } else { &fault.targets };
            let nodes = side.iter().map(|name| indexes[name]).collect();
            ring.hulls.push(Hull { fault: fault.id, label: format!("{}: {}", fault.id, fault.kind), nodes });
        }
    }
    let cut_links = faults.links.iter().filter(|(_, effect)| **effect >= Effect::Flapping);
    let cuts: BTreeSet<(usize, usize)> = cut_links.map(|((from, to), _)| (indexes[from], indexes[to])).collect();
    // A line from an isolated node to every other one would hide the messages.
    let is_drawn = |(a, b): &&(usize, usize)| [a, b].iter().all(|it| !faults.isolated.contains(&names[**it]));
    let mut pairs: BTreeSet<(usize, usize)> =
        cuts.iter().filter(is_drawn).map(|(a, b)| (*a.min(b), *a.max(b))).collect();
    for flying in model.flying(index, time).into_iter().take(MAX_MESSAGES) {
        let (Some(&from), Some(&to)) = (indexes.get(&flying.from), indexes.get(&flying.to)) else { continue };
        pairs.insert((from.min(to), from.max(to)));
        let (start, end) = (&ring.nodes[from], &ring.nodes[to]);
        // A dropped message stops halfway.
        let travelled_fraction = if flying.fate == Fate::Dropped { flying.progress * 0.5 } else { flying.progress };
        ring.messages.push(Flight {
            from,
            to,
            progress: flying.progress,
            x: start.x + (end.x - start.x) * travelled_fraction,
            y: start.y + (end.y - start.y) * travelled_fraction,
            api: flying.frame.api,
            response: flying.frame.response,
            fate: flying.fate,
            index: flying.sent,
        });
    }
    let link = |(a, b): (usize, usize)| Link { a, b, cut_ab: cuts.contains(&(a, b)), cut_ba: cuts.contains(&(b, a)) };
    ring.links = pairs.into_iter().filter(|(a, b)| a != b).map(link).collect();
    ring
}

/// Puts the metadata nodes in a row at the top, the clients in rows at the bottom, and the brokers between them.
fn position_nodes(model: &Model, width: f32, height: f32) -> Vec<RingNode> {
    let shown = model.outline().nodes.iter().filter(|item| !NodeName::of(item.name).is_runner());
    let node = |item: &crate::model::NodeItem| RingNode {
        name: item.name,
        role: item.role,
        x: 0.0,
        y: 0.0,
        radius: RADIUS,
        named: true,
        up: false,
        paused: false,
        absent: true,
        badges: Vec::new(),
        controller: false,
        zk_leader: false,
        leads: 0,
        believes_to_lead: 0,
    };
    let mut nodes: Vec<RingNode> = shown.map(node).collect();
    // The outline lists the brokers first and the clients last.
    let (brokers, rest) = nodes.split_at_mut(model.outline().nodes.partition_point(|it| it.role == NodeRole::Broker));
    let (metadata, clients) = rest.split_at_mut(rest.partition_point(|it| it.role != NodeRole::Client));
    let top = if metadata.is_empty() { 0.0 } else { ROW_HEIGHT + 14.0 };
    fill_grid(metadata, metadata.len(), width, 2.0..2.0 + ROW_HEIGHT);
    let columns = named_columns(clients, width);
    let rows = clients.len().div_ceil(columns);
    let bottom = (height - 2.0 - rows.min(MAX_CLIENT_ROWS) as f32 * ROW_HEIGHT).max(0.0);
    if rows <= MAX_CLIENT_ROWS {
        fill_grid(clients, clients.len().div_ceil(rows.max(1)), width, bottom..height - 2.0);
    } else {
        // The last line is left for a caption.
        fill_square_grid(clients, width, bottom..(height - 16.0).max(bottom));
    }
    if brokers.len() > MAX_IN_RING {
        let heights = top + 8.0..(bottom - 6.0).max(top + 8.0);
        let rows = brokers.len().div_ceil(named_columns(brokers, width));
        fill_grid(brokers, brokers.len().div_ceil(rows), width, heights.clone());
        if !brokers[0].named {
            fill_square_grid(brokers, width, heights);
        }
    } else {
        // The lowest brokers leave room for their names and two notes.
        fill_ring(brokers, width, top + 22.0..(bottom - 52.0).max(top + 22.0));
    }
    nodes
}

/// The number of these nodes whose names fit side by side.
fn named_columns(nodes: &[RingNode], width: f32) -> usize {
    let letters = nodes.iter().map(|node| node.name.as_str().chars().count()).max().unwrap_or(0);
    ((width / (letters as f32 * LETTER_WIDTH + 4.0)) as usize).max(1)
}

/// Arranges nodes in rows between two heights. The nodes are named if each cell has room for a name.
fn fill_grid(nodes: &mut [RingNode], columns: usize, width: f32, heights: Range<f32>) {
    let columns = columns.max(1);
    let cell_height = (heights.end - heights.start) / nodes.len().div_ceil(columns).max(1) as f32;
    let named = columns <= named_columns(nodes, width) && cell_height >= ROW_HEIGHT - 0.5;
    let shape_height = if named { (cell_height - 14.0).min(2.2 * RADIUS) } else { cell_height };
    for (row, nodes) in nodes.chunks_mut(columns).enumerate() {
        let cell_width = width / nodes.len().max(if named { 1 } else { columns }) as f32;
        for (column, node) in nodes.iter_mut().enumerate() {
            node.x = (column as f32 + 0.5) * cell_width;
            node.y = heights.start + row as f32 * cell_height + shape_height / 2.0;
            (node.radius, node.named) = ((cell_width.min(shape_height) * 0.48).clamp(2.0, RADIUS), named);
        }
    }
}

fn fill_square_grid(nodes: &mut [RingNode], width: f32, heights: Range<f32>) {
    let columns = (nodes.len() as f32 * width / (heights.end - heights.start).max(1.0)).sqrt().ceil() as usize;
    fill_grid(nodes, columns.min(nodes.len()), width, heights);
}

fn fill_ring(nodes: &mut [RingNode], width: f32, heights: Range<f32>) {
    let count = nodes.len();
    let angle = |nth: usize| TAU * nth as f32 / count as f32;
    for (nth, node) in nodes.iter_mut().enumerate() {
        let depth = (1.0 - angle(nth).cos()) / (1.0 - angle(count / 2).cos()).max(1.0);
        node.x = width / 2.0 + angle(nth).sin() * width * 0.36;
        node.y = heights.start + depth * (heights.end - heights.start);
    }
}

fn apply_node_state(node: &mut RingNode, state: &ClusterState) {
    if let Some(process) = state.nodes.get(&node.name) {
        (node.up, node.paused) = (process.up, process.paused);
        node.absent = !process.up && process.stopped == Some(StopReason::Exit);
    }
    node.controller = is_controller(state, node.name);
    node.zk_leader = state.zookeeper_leader() == Some(node.name);
    // A primary serves all queues and a standby none, so their number tells nothing.
    let Some(id) = broker_id(node.name).filter(|_| state.broker_role(node.name).is_none()) else { return };
    node.leads = state.partitions.values().filter(|partition| partition.leader == Some(id)).count()
        + state.queueing.queues.values().filter(|queue| queue.leader == Some(node.name)).count();
    let stale_leaderships = state.partitions.values().filter(|partition| {
        let replica = partition.replicas.get(&id);
        partition.leader != Some(id) && replica.is_some_and(|replica| replica.role == ReplicaRole::Leader)
    });
    node.believes_to_lead = if node.up { stale_leaderships.count() } else { 0 };
}
