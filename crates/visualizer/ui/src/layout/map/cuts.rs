//! Draws the links that a fault affects and that carry no flow.

use std::collections::BTreeSet;

use super::builder::{Builder, Column, Port};
use super::content::{Cut, End, Status};
use super::flows::{label_positions, sorted};
use super::geometry::{Path, point};
use super::shapes::{Tone, Wire, WireStyle};
use super::text::{Align, SMALL};

/// The distance from the brokers' left edge to the links between them.
const BROKER_LANE: f32 = 34.0;
/// With more lines than this for clients, none is drawn. The links of servers share lanes, and are always drawn.
const MAX_CLIENT_LINES: usize = 6;

fn is_client(port: &Port) -> bool {
    matches!(port.column, Column::Producers | Column::Consumers)
}

impl Builder<'_> {
    /// Adds a line for each affected link that has none yet.
    pub fn add_cuts(&mut self) {
        let content = self.content;
        let has_line: BTreeSet<_> = self.map.wires.iter().filter_map(|wire| wire.nodes).map(sorted).collect();
        // The frame of an isolated node says enough about its links to clients.
        let cards = self.map.cards.iter().filter(|card| matches!(card.status, Status::Isolated | Status::Absent));
        let is_evident: BTreeSet<_> = cards.filter_map(|card| card.node()).collect();
        let (mut pairs, mut servers, mut clients) = (BTreeSet::new(), Vec::new(), Vec::new());
        for cut in content.cuts.iter().filter(|cut| !has_line.contains(&sorted(cut.nodes))) {
            let [Some(one), Some(other)] = [cut.nodes.0, cut.nodes.1].map(|node| self.port_of(End::Node(node))) else {
                continue;
            };
            let key = |port: usize| (self.ports[port].column, port);
            let (from, to) = if key(one) < key(other) { (one, other) } else { (other, one) };
            if from == to || !pairs.insert((from, to)) {
                continue;
            }
            match [from, to].map(|port| (is_client(&self.ports[port]), self.ports[port].column)) {
                [(false, _), (false, _)] => servers.push((cut, from, to)),
                [(_, Column::Brokers), _] | [_, (_, Column::Brokers)]
                    if !is_evident.contains(&cut.nodes.0) && !is_evident.contains(&cut.nodes.1) =>
                {
                    clients.push((cut, from, to));
                }
                _ => {}
            }
        }
        if clients.len() <= MAX_CLIENT_LINES {
            servers.append(&mut clients);
        }
        servers.into_iter().for_each(|(cut, from, to)| self.add_cut(cut, from, to));
    }

    fn add_cut(&mut self, cut: &Cut, from: usize, to: usize) {
        let (from, to) = (&self.ports[from], &self.ports[to]);
        let path = if (from.column, to.column) == (Column::Brokers, Column::Brokers) {
            let [start, end] = [from, to].map(|port| point(port.rect.left, port.rect.centre().y));
            Path::bracket(start, end, start.x - BROKER_LANE)
        } else {
            self.route(from, to)
        };
        let cross = match (from.column, to.column) {
            (Column::Metadata, Column::Brokers) => path.at(path.length() - 15.0),
            (Column::Brokers, Column::Brokers) => path.at(path.length() - BROKER_LANE - 14.0),
            (Column::Metadata, Column::Metadata) => path.at(path.length() - 30.0),
            _ => path.along(0.5),
        };
        // Dashes begin at the broker, so that those of the lines in one lane coincide.
        let path = if from.column == Column::Metadata { self.route(to, from) } else { path };
        let wire = Wire {
            path: path.clone(),
            style: WireStyle::Broken,
            tone: if cut.is_blocked { Tone::Fault } else { Tone::Waiting },
            width: 1.3,
            cross: cut.is_blocked.then_some(cross),
            nodes: None,
            name: format!("{} to {}", from.name, to.name),
            state: cut.text.to_owned(),
        };
        self.map.wires.push(wire);
        self.label_cut(&path, cut);
    }

    /// Writes the effect of a fault on a line, unless the cross says it all. A few labels speak for the other lines.
    pub fn label_cut(&mut self, path: &Path, cut: &Cut) {
        if cut.text != "cut" && self.map.labels.iter().filter(|label| label.text == cut.text).count() < 3 {
            self.place_label(label_positions(path), cut.text, if cut.is_blocked { Tone::Fault } else { Tone::Waiting });
        }
    }

    /// Adds the last row: a summary of the affected links, because some may have no line, and the hint about faults.
    pub fn add_footer(&mut self) {
        let (cuts, can_inject) = (&self.content.cuts, self.options.can_inject);
        let blocked = cuts.iter().filter(|cut| cut.is_blocked).count();
        let summary = match (cuts.as_slice(), blocked) {
            ([], _) => String::new(),
            ([cut], _) => format!("{} to {}: {}", cut.nodes.0, cut.nodes.1, cut.text),
            (all, 0) => format!("{} links are impaired", all.len()),
            (_, 1) => "1 link is cut".to_owned(),
            (_, count) => format!("{count} links are cut"),
        };
        let mut line = self.line(self.rows.footer.band(3.0, 15.0));
        line.elided(&summary, SMALL, Align::Left, if blocked > 0 { Tone::Fault } else { Tone::Waiting });
        if can_inject {
            line.whole("Right-click a node or a line to break it", SMALL, Align::Right, Tone::Muted);
        }
    }
}
