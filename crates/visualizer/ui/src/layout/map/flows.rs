//! Routes the flows. Flows between the same two shapes share a line.

use std::collections::{BTreeMap, BTreeSet};

use trace::Name;

use super::builder::{Builder, Column, Port, node_of, rate_text};
use super::content::{Cut, Flow, FlowKind};
use super::geometry::{Path, Point, Rect, point};
use super::shapes::{Pile, Tone, Wire, WireStyle};
use super::text::{SMALL, elide, text_width};

/// The distance from the brokers' right edge to the lines of replication.
const REPLICATION_LANE: f32 = 15.0;
/// The distance from the brokers' right edge to the lines that lead to metadata nodes.
pub(super) const METADATA_LANE: f32 = 30.0;
/// The lines of one client spread over twice this height.
const SPREAD: f32 = 9.0;

/// The flows that share a line.
#[derive(Default)]
struct Bundle<'a> {
    flows: Vec<&'a Flow>,
    cut: Option<&'a Cut>,
}

/// The two nodes of a link, in the order of their names.
pub(super) fn sorted((one, other): (Name, Name)) -> (Name, Name) {
    (one.min(other), one.max(other))
}

/// The points of a line at which a label is tried, from its middle outwards.
pub(super) fn label_positions(path: &Path) -> [Point; 7] {
    [0.5, 0.62, 0.38, 0.72, 0.28, 0.8, 0.2].map(|fraction| path.along(fraction))
}

/// The width of a flow. The scale is logarithmic, because rates range from 1 to 100,000 a second.
pub(super) fn flow_width(rate: f32) -> f32 {
    (1.2 + 0.62 * (1.0 + rate.max(0.0)).log2()).min(8.0)
}

impl Builder<'_> {
    /// Adds the flows, with a cross on those that a fault cuts.
    pub fn add_flows(&mut self) {
        let content = self.content;
        let cuts: BTreeMap<_, _> = content.cuts.iter().map(|cut| (sorted(cut.nodes), cut)).collect();
        // Lines with trouble come last, and are painted on top.
        let mut bundles: BTreeMap<_, Bundle> = BTreeMap::new();
        for flow in &content.flows {
            let Some((from, to)) = self.port_of(flow.from).zip(self.port_of(flow.to)) else { continue };
            let cut = node_of(flow.from).zip(node_of(flow.to)).and_then(|nodes| cuts.get(&sorted(nodes)).copied());
            if from != to {
                let bundle = bundles.entry((flow.is_stalled, cut.map(|cut| cut.is_blocked), from, to)).or_default();
                bundle.flows.push(flow);
                bundle.cut = cut;
            }
        }
        // A line to the frame of many brokers shows trouble only if no flow in it works. The tiles show which brokers fail.
        let is_healthy =
            |(is_stalled, is_blocked, ..): &(bool, Option<bool>, usize, usize)| !is_stalled && is_blocked.is_none();
        let healthy: BTreeSet<_> =
            bundles.keys().filter(|key| is_healthy(key)).map(|(.., from, to)| (*from, *to)).collect();
        let is_frame = |port: usize| self.ports[port].column == Column::Brokers && self.ports[port].node.is_none();
        bundles.retain(|key @ (.., from, to), _| {
            is_healthy(key) || !(healthy.contains(&(*from, *to)) && (is_frame(*from) || is_frame(*to)))
        });
        let first = self.map.wires.len();
        for ((_, _, from, to), bundle) in &bundles {
            self.add_bundle(bundle, *from, *to);
        }
        for (i, bundle) in bundles.values().enumerate() {
            self.label_bundle(bundle, first + i);
        }
    }

    fn add_bundle(&mut self, bundle: &Bundle, from: usize, to: usize) {
        let (from, to, flow) = (&self.ports[from], &self.ports[to], bundle.flows[0]);
        let rate: f32 = bundle.flows.iter().map(|flow| flow.rate).sum();
        let path = self.route(from, to);
        let is_blocked = bundle.cut.is_some_and(|cut| cut.is_blocked);
        let broker = [from, to].into_iter().find(|port| port.column == Column::Brokers).and_then(|port| port.node);
        let own = broker.map_or(Tone::Muted, Tone::Broker);
        let (style, tone, width, state) = match flow.kind {
            _ if flow.is_stalled => (WireStyle::Stalled, Tone::Waiting, 2.0, "stalled".to_owned()),
            _ if is_blocked => (WireStyle::Broken, Tone::Fault, 1.4, rate_text(rate)),
            FlowKind::Lock => (WireStyle::Lock, own, 1.6, "holds the lock".to_owned()),
            _ if rate < 0.05 => (WireStyle::Idle, own, 1.1, "no traffic".to_owned()),
            FlowKind::Replicate => (WireStyle::Flowing, own, 1.5, format!("replicates {}", rate_text(rate))),
            _ => (WireStyle::Flowing, own, flow_width(rate), rate_text(rate)),
        };
        let keys = bundle.flows.iter().map(|flow| flow.label.as_str()).filter(|key| !key.is_empty());
        let parts: Vec<&str> = [state.as_str()].into_iter().chain(bundle.cut.map(|cut| cut.text)).chain(keys).collect();
        // A narrow gap has room only for the pile of the client.
        let has_room = (to.rect.left - from.rect.right).max(from.rect.left - to.rect.right) > 70.0;
        if flow.is_stalled && has_room && matches!(to.column, Column::Brokers | Column::Exchanges) {
            let length = path.length();
            let boxes = [5.0, 12.0, 19.0].map(|back| Rect::around(path.at(length - back), 5.0, 8.0));
            self.map.piles.push(Pile { tray: None, boxes: boxes.into(), tone: Tone::Waiting });
        }
        // Near the end, where lines that share a lane have parted.
        let shares_lane = from.column == to.column || from.column == Column::Metadata;
        let cross = if shares_lane { path.at(path.length() - 26.0) } else { break_point(&path, from, to) };
        self.map.wires.push(Wire {
            style,
            tone,
            width,
            cross: is_blocked.then_some(cross),
            nodes: from.node.zip(to.node).filter(|(one, other)| one != other),
            name: format!("{} to {}", from.name, to.name),
            state: parts.join(", "),
            path,
        });
    }

    /// Writes a binding's routing key, or the effect of a fault that a cross does not express.
    fn label_bundle(&mut self, bundle: &Bundle, wire: usize) {
        let path = self.map.wires[wire].path.clone();
        if let Some(cut) = bundle.cut {
            self.label_cut(&path, cut);
        }
        let (first, last) = (path.along(0.0).x, path.along(1.0).x);
        let is_part = |end| node_of(end).is_some_and(|node| self.parts.contains_key(&node));
        let is_connection = is_part(bundle.flows[0].from) || is_part(bundle.flows[0].to);
        if !is_connection && first < self.columns.brokers.left && last > self.columns.brokers.right + 1.0 {
            self.place_label([point(self.columns.brokers.centre().x, path.along(0.5).y)], "direct call", Tone::Muted);
        }
        let mut keys = bundle.flows.iter().map(|flow| flow.label.as_str()).filter(|key| !key.is_empty());
        let Some(key) = keys.next() else { return };
        let text = match keys.count() {
            0 => key.to_owned(),
            more => format!("{key} +{more}"),
        };
        if let Some(text) = elide(&text, SMALL, self.columns.brokers.left - self.columns.exchanges.right - 14.0) {
            // Bindings have parted at their queues, so the key is best written there.
            let end = path.along(1.0);
            let at_queue = [-10.0, 10.0].map(|dy| point(end.x - 11.0 - text_width(&text, SMALL) / 2.0, end.y + dy));
            self.place_label(at_queue.into_iter().chain(label_positions(&path)), &text, Tone::Muted);
        }
    }

    /// The line from one port to another.
    pub fn route(&self, from: &Port, to: &Port) -> Path {
        let left = |port: &Port| point(port.rect.left, port.rect.centre().y);
        let right = |port: &Port| point(port.rect.right, port.rect.centre().y);
        let brokers = self.columns.brokers;
        match (from.column, to.column) {
            (Column::Metadata, Column::Metadata) => {
                let [start, end] = [from, to].map(|port| point(port.rect.centre().x, port.rect.bottom));
                Path::rounded(&[start, point(start.x, start.y + 9.0), point(end.x, end.y + 9.0), end])
            }
            (Column::Metadata, _) => {
                let start = point(from.rect.centre().x, from.rect.bottom);
                let (end, x) = match to.column {
                    Column::Brokers => (right(to), brokers.right + METADATA_LANE),
                    Column::Consumers => (left(to), to.rect.left - 16.0),
                    _ => (right(to), to.rect.right + 16.0),
                };
                Path::rounded(&[start, point(start.x, start.y + 9.0), point(x, start.y + 9.0), point(x, end.y), end])
            }
            (_, Column::Metadata) => Path(self.route(to, from).0.into_iter().rev().collect()),
            (Column::Producers, Column::Producers) if !self.parts.is_empty() => {
                Path::bracket(left(from), left(to), from.rect.left - self.outer_lane(from))
            }
            (Column::Consumers, Column::Consumers) if !self.parts.is_empty() => {
                Path::bracket(right(from), right(to), from.rect.right + self.outer_lane(from))
            }
            (Column::Consumers, Column::Consumers) => Path::bracket(left(from), left(to), from.rect.left - 22.0),
            (one, other) if one == other => Path::bracket(right(from), right(to), from.rect.right + REPLICATION_LANE),
            (Column::Producers | Column::Exchanges, Column::Consumers) => self.below_brokers(right(from), left(to)),
            (Column::Consumers, Column::Producers | Column::Exchanges) => self.below_brokers(left(from), right(to)),
            (one, other) if one < other => {
                Path::curve(self.spread(from, right(from), to), self.spread(to, left(to), from), leads(from, to))
            }
            // A processor writes back from right to left, below the lines that it reads.
            _ => {
                let (start, end) = (point(from.rect.left, from.rect.bottom - 5.0), right(to));
                Path::curve(start, point(end.x, end.y + 4.0), leads(from, to))
            }
        }
    }

    /// The distance from a card to the lane of its connections within its column. Adjacent cards have different lanes.
    fn outer_lane(&self, port: &Port) -> f32 {
        let above = self.ports.iter().filter(|other| other.column == port.column && other.rect.top < port.rect.top);
        [28.0, 21.0, 14.0][above.count() % 3]
    }

    /// Moves the end of a line towards `other`, so that the lines of one client lie side by side.
    fn spread(&self, port: &Port, end: Point, other: &Port) -> Point {
        let is_chip = port.column == Column::Brokers && port.node.is_some();
        let reach = if is_chip { 0.0 } else { SPREAD.max(port.rect.height() / 5.0) };
        let offset = (other.rect.centre().y - end.y) / self.rows.body.height().max(1.0) * 2.5;
        point(end.x, end.y + offset.clamp(-1.0, 1.0) * reach)
    }

    /// A line between two sides of the brokers.
    fn below_brokers(&self, from: Point, to: Point) -> Path {
        if self.content.brokers.is_empty() {
            return Path::curve(from, to, (16.0, 18.0));
        }
        let brokers = self.map.cards.iter().filter(|card| self.columns.brokers.contains(card.rect));
        let lowest = brokers.map(|card| card.rect.bottom).fold(0.0, f32::max);
        let (y, reach) = ((lowest + 22.0).min(self.rows.body.bottom + 6.0), 30f32.copysign(to.x - from.x));
        let (first, second) = (from.x + reach, to.x - reach);
        Path::rounded(&[from, point(first, from.y), point(first, y), point(second, y), point(second, to.y), to])
    }
}

/// The lengths of the straight pieces at the two ends of a curve.
fn leads(from: &Port, to: &Port) -> (f32, f32) {
    match (from.column, to.column) {
        // Routing keys are written above the last piece.
        (Column::Exchanges, _) => (2.0, 60.0),
        (_, Column::Exchanges) => (16.0, 6.0),
        _ if (to.rect.left - from.rect.right).abs() < 110.0 => (18.0, 12.0),
        // Piles stand on the piece beside a client.
        (Column::Producers, _) => (40.0, 20.0),
        (_, Column::Consumers) => (18.0, 36.0),
        _ => (16.0, 18.0),
    }
}

/// The position of the cross on a curve: near the broker, where the piles of clients do not reach.
fn break_point(path: &Path, from: &Port, to: &Port) -> Point {
    match (from.column, to.column) {
        (Column::Brokers, _) => path.along(0.4),
        (_, Column::Brokers) => path.along(0.65),
        _ => path.along(0.5),
    }
}
