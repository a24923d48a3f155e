//! Lays out the cluster map: nodes on rings, links, cuts and messages in flight. A node's position never changes.

use std::collections::BTreeSet;

use scenario::{FaultType, Plan};
use state::{ClusterState, ReplicaRole};
use trace::{Name, Phase, StopReason, broker_id};

use super::is_controller;
use crate::model::{Fate, Model, NodeRole, ProgramRole};

/// A node's maximum radius, in points.
const RADIUS: f32 = 11.0;
/// With more brokers than this, they are arranged in a grid, because they would overlap on a ring.
const MAX_IN_RING: usize = 12;
/// With more nodes than this in a group on the outer ring, there is no room for their names.
const MAX_NAMED: usize = 10;
const MAX_MESSAGES: usize = 500;

/// The layout of the cluster map.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Ring {
    /// Brokers on the inner ring, the ensemble and clients on the outer one.
    pub nodes: Vec<RingNode>,
    /// Links between nodes that a fault cuts or that carry a message.
    pub links: Vec<Link>,
    /// Messages in flight.
    pub messages: Vec<Flight>,
    /// The groups of nodes on each side of a network partition, each drawn as a convex hull.
    pub hulls: Vec<Hull>,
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
    /// Determines the node's ring and shape.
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
    if model.is_activemq() {
        super::queue::activemq::arrange_nodes(&mut ring.nodes, width, height);
    } else if model.has_queues() {
        super::queue::cluster::spread_nodes(&mut ring.nodes, width, height);
    }
    ring.nodes.iter_mut().for_each(|node| apply_node_state(node, state));
    // A program is meant to run until the services are stopped, so an earlier exit is a failure.
    if state.phase.is_some_and(|(phase, _)| phase != Phase::Verify) {
        let is_program = |name| model.programs().role(name) == Some(ProgramRole::Program);
        let started = ring.nodes.iter_mut().filter(|node| state.nodes.contains_key(&node.name));
        started.filter(|node| is_program(node.name)).for_each(|node| node.absent = false);
    }
    let mut cuts: BTreeSet<(usize, usize)> = BTreeSet::new();
    for (fault, active) in state.faults.iter().filter(|(_, fault)| fault.ended.is_none()) {
        let effect = FaultEffect::of(model.plan(), &ring.nodes, *fault, active.kind.as_str(), active.target.as_str());
        for index in effect.targets {
            ring.nodes[index].badges.push(Badge { fault: *fault, kind: active.kind });
        }
        cuts.extend(&effect.cuts);
        for nodes in effect.hulls {
            ring.hulls.push(Hull { fault: *fault, label: format!("{}: {}", fault, active.kind), nodes });
        }
    }
    let mut pairs: BTreeSet<(usize, usize)> = cuts.iter().map(|(a, b)| (*a.min(b), *a.max(b))).collect();
    for flying in model.flying(index, time).into_iter().take(MAX_MESSAGES) {
        let node_index = |name: Name| ring.nodes.iter().position(|node| node.name == name);
        let (Some(from), Some(to)) = (node_index(flying.from), node_index(flying.to)) else { continue };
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

/// Puts brokers on an inner ring. On the outer ring, the ensemble is at the top and clients are at the bottom.
fn position_nodes(model: &Model, width: f32, height: f32) -> Vec<RingNode> {
    let nodes = &model.outline().nodes;
    let count = |role: NodeRole| nodes.iter().filter(|node| node.role == role).count();
    let mut seen = [0usize; 4];
    let (centre_x, centre_y) = (width / 2.0, height / 2.0);
    let radius = (width.min(height) / 2.0 - 36.0).max(10.0);
    let x_scale = ((width / 2.0 - 40.0) / radius).clamp(1.0, 1.8);
    let position = |item: &crate::model::NodeItem| {
        let (role, tau) = (item.role, std::f32::consts::TAU);
        let nth = seen[role as usize] as f32;
        seen[role as usize] += 1;
        let role_count = count(role).max(1);
        let slots = role_count as f32;
        let (angle, ring) = match role {
            NodeRole::Broker => (-tau / 4.0 + tau * nth / slots, 0.5),
            NodeRole::ZooKeeper | NodeRole::Store => (-tau / 4.0 + tau * 0.36 * ((nth + 0.5) / slots - 0.5), 1.0),
            NodeRole::Client => (tau / 4.0 - tau * 0.44 * ((nth + 0.5) / slots - 0.5), 1.0),
        };
        let (mut x, mut y) = (radius * ring * angle.cos() * x_scale, radius * ring * angle.sin());
        let mut size = RADIUS;
        if role == NodeRole::Broker && role_count > MAX_IN_RING {
            // Use a grid over the area of the inner ring, with enough columns to make the cells square.
            let (grid_width, grid_height) = (radius * x_scale * 1.3, radius * 1.0);
            let columns = (slots * grid_width / grid_height).sqrt().ceil().max(1.0);
            let rows = (slots / columns).ceil();
            (x, y) = ((nth % columns + 0.5) / columns - 0.5, ((nth / columns).floor() + 0.5) / rows - 0.5);
            (x, y) = (x * grid_width, y * grid_height);
            size = (grid_width / columns).min(grid_height / rows) * 0.42;
        } else if role == NodeRole::Client {
            size = radius * x_scale * tau * 0.44 / slots * 0.42;
        }
        RingNode {
            name: item.name,
            role,
            x: centre_x + x,
            y: centre_y + y,
            radius: size.clamp(2.0, RADIUS),
            named: role_count <= if role == NodeRole::Broker { MAX_IN_RING } else { MAX_NAMED },
            up: false,
            paused: false,
            absent: true,
            badges: Vec::new(),
            controller: false,
            zk_leader: false,
            leads: 0,
            believes_to_lead: 0,
        }
    };
    nodes.iter().map(position).collect()
}

fn apply_node_state(node: &mut RingNode, state: &ClusterState) {
    if let Some(process) = state.nodes.get(&node.name) {
        (node.up, node.paused) = (process.up, process.paused);
        node.absent = !process.up && process.stopped == Some(StopReason::Exit);
    }
    node.controller = is_controller(state, node.name);
    node.zk_leader = state.zookeeper_leader() == Some(node.name);
    // ActiveMQ's primary serves all queues, so their number tells nothing.
    let Some(id) = broker_id(node.name).filter(|_| !state.queueing.store.is_in_use()) else { return };
    node.leads = state.partitions.values().filter(|partition| partition.leader == Some(id)).count()
        + state.queueing.queues.values().filter(|queue| queue.leader == Some(node.name)).count();
    let stale_leaderships = state.partitions.values().filter(|partition| {
        let replica = partition.replicas.get(&id);
        partition.leader != Some(id) && replica.is_some_and(|replica| replica.role == ReplicaRole::Leader)
    });
    node.believes_to_lead = if node.up { stale_leaderships.count() } else { 0 };
}

/// The nodes that a fault targets, the links that it cuts, and the sides of the cut.
#[derive(Default)]
struct FaultEffect {
    targets: Vec<usize>,
    cuts: Vec<(usize, usize)>,
    hulls: Vec<Vec<usize>>,
}

impl FaultEffect {
    fn of(plan: Option<&Plan>, nodes: &[RingNode], fault: Name, kind: &str, target: &str) -> FaultEffect {
        let arrow = [" <-> ", " -> ", " <- "].into_iter().find(|arrow| target.contains(arrow));
        let (first, second) = arrow.and_then(|arrow| target.split_once(arrow)).unwrap_or((target, ""));
        let node_indexes = |text: &str| -> Vec<usize> {
            let names: Vec<&str> = text.split(',').map(str::trim).collect();
            let matching = nodes.iter().enumerate().filter(|(_, node)| names.contains(&node.name.as_str()));
            matching.map(|(index, _)| index).collect()
        };
        let (first, mut second) = (node_indexes(first), node_indexes(second));
        let cuts_links = FaultType::parse(kind).is_some_and(FaultType::cuts_links);
        if !cuts_links {
            let targets = first.into_iter().chain(second).collect();
            return FaultEffect { targets, ..FaultEffect::default() };
        }
        if arrow.is_none() {
            let reachable = reachable_nodes(plan, fault);
            let is_cut_off = |(index, node): &(usize, &RingNode)| {
                !first.contains(index) && !reachable.iter().any(|name| *name == node.name.as_str())
            };
            second = nodes.iter().enumerate().filter(is_cut_off).map(|(index, _)| index).collect();
        }
        let mut cuts = Vec::new();
        for a in &first {
            for b in &second {
                if arrow != Some(" <- ") {
                    cuts.push((*a, *b));
                }
                if arrow != Some(" -> ") {
                    cuts.push((*b, *a));
                }
            }
        }
        FaultEffect { targets: first.clone(), cuts, hulls: vec![first, second] }
    }
}

/// The nodes that an isolated node can still reach. The plan's `except` names a group of nodes or a single node.
fn reachable_nodes(plan: Option<&Plan>, fault: Name) -> Vec<String> {
    let Some(plan) = plan else { return Vec::new() };
    let Some(fault) = plan.faults.iter().find(|known| known.id == fault.as_str()) else { return Vec::new() };
    let scenario::FaultKind::Isolate { except: Some(except), .. } = &fault.kind else { return Vec::new() };
    let selector = except.to_string();
    plan.group(&selector).unwrap_or_else(|| vec![selector])
}
