//! Collects the shapes of the map, and the ports at which lines end.

use std::collections::BTreeMap;

use trace::Name;

use super::MapOptions;
use super::content::{End, MapContent, Node, Parts, Status};
use super::frame::{Columns, Rows};
use super::geometry::{Point, Rect};
use super::shapes::{MapLayout, Tone};
use super::text::{Align, LINE, Label, Line, SMALL, text_width};

/// The part of the map that a port is in, in the order of the flow of records.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Column {
    Metadata,
    Producers,
    Exchanges,
    Brokers,
    Consumers,
}

/// A shape at which lines end.
#[derive(Clone, Debug)]
pub(super) struct Port {
    pub rect: Rect,
    pub column: Column,
    /// The node, unless the shape stands for several or for none.
    pub node: Option<Name>,
    pub name: String,
}

/// A map under construction.
pub(super) struct Builder<'a> {
    pub content: &'a MapContent,
    pub parts: &'a Parts,
    pub options: &'a MapOptions,
    pub rows: Rows,
    pub columns: Columns,
    pub map: MapLayout,
    pub ports: Vec<Port>,
    /// Indexes into `ports`. Merged ends share a port.
    ends: BTreeMap<End, usize>,
}

impl<'a> Builder<'a> {
    pub fn new(content: &'a MapContent, parts: &'a Parts, options: &'a MapOptions) -> Builder<'a> {
        let rows = Rows::new(options.size, !content.metadata.is_empty());
        let map = MapLayout { scale: rows.scale, bounds: rows.bounds, ..MapLayout::default() };
        let columns = Columns::new(rows.body, content, parts);
        Builder { content, parts, options, rows, columns, map, ports: Vec::new(), ends: BTreeMap::new() }
    }

    pub fn add_port(&mut self, port: Port, ends: impl IntoIterator<Item = End>) {
        self.ends.extend(ends.into_iter().map(|end| (end, self.ports.len())));
        self.ports.push(port);
    }

    /// The index of the port of `end`. A chip that is not shown has the port of its broker.
    pub fn port_of(&self, end: End) -> Option<usize> {
        self.ends.get(&end).or_else(|| self.ends.get(&End::Node(node_of(end)?))).copied()
    }

    /// Starts a line of text. A line outside the pane takes no labels.
    pub fn line(&mut self, rect: Rect) -> Line<'_> {
        let free = if self.map.bounds.contains(rect) { rect } else { Rect::default() };
        Line::new(&mut self.map.labels, free)
    }

    /// Writes `text` around the first of these points at which it covers nothing.
    pub fn place_label(&mut self, centres: impl IntoIterator<Item = Point>, text: &str, tone: Tone) {
        let map = &self.map;
        let is_free = |rect: &Rect| {
            let cards = map.cards.iter().map(|card| card.rect);
            let trays = map.piles.iter().filter_map(|pile| pile.tray);
            let crosses = map.wires.iter().filter_map(|wire| Some(Rect::around(wire.cross?, 14.0, 14.0)));
            let mut taken = map.labels.iter().map(|label| label.rect).chain(cards).chain(trays).chain(crosses);
            map.bounds.contains(*rect) && !taken.any(|other| other.overlaps(*rect))
        };
        let rect_at = |centre| Rect::around(centre, text_width(text, SMALL), SMALL * LINE);
        let Some(rect) = centres.into_iter().map(rect_at).find(is_free) else { return };
        let label = Label { text: text.to_owned(), rect, size: SMALL, align: Align::Centre, tone, is_backed: true };
        self.map.labels.push(label);
    }
}

/// The node at this end of a flow.
pub(super) fn node_of(end: End) -> Option<Name> {
    match end {
        End::Node(node) | End::Chip(node, _) => Some(node),
        End::Exchange(_) => None,
    }
}

/// The trouble of a node in words, with its colour.
pub(super) fn trouble(node: &Node) -> Option<(&str, Tone)> {
    let (default, tone) = match node.status {
        Status::Up => (None, Tone::Waiting),
        Status::Isolated => (Some("cut off"), Tone::Fault),
        Status::Paused => (Some("paused"), Tone::Waiting),
        Status::Down => (Some("down"), Tone::Fault),
        Status::Absent => (Some("not running"), Tone::Muted),
    };
    Some((node.trouble.as_deref().or(default)?, tone))
}

/// The name, the role and the trouble of a node, such as `broker-1: controller, up`.
pub(super) fn describe(node: &Node) -> String {
    let role = node.role.as_ref().map_or(String::new(), |role| format!("{role}, "));
    format!("{}: {role}{}", node.name, node.with_duration(trouble(node).map_or("up", |(text, _)| text)))
}

/// The colour of a node's name.
pub(super) fn name_tone(status: Status, running: Tone) -> Tone {
    if matches!(status, Status::Down | Status::Absent) { Tone::Muted } else { running }
}

/// A rate such as `0.5/s` or `1,200/s`.
pub(super) fn rate_text(rate: f32) -> String {
    format!("{}/s", rate_number(rate))
}

/// A rate without its unit.
pub(super) fn rate_number(rate: f32) -> String {
    match rate {
        0.05..0.95 => format!("{rate:.1}"),
        _ => crate::layout::grouped(rate.round() as u64),
    }
}
