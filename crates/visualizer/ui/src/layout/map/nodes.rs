//! Lays out the metadata nodes and the exchanges.

use super::builder::{Builder, Column, Port, describe, name_tone, trouble};
use super::content::{End, Node};
use super::geometry::{Rect, point};
use super::shapes::{Card, Subject, Tone};
use super::text::{Align, BODY, SMALL, TITLE};

const METADATA_WIDTH: f32 = 150.0;
const METADATA_GAP: f32 = 12.0;
const EXCHANGE_HEIGHT: f32 = 38.0;

impl Builder<'_> {
    /// Adds the metadata nodes in a row above the brokers, which must have been added.
    pub fn add_metadata(&mut self) {
        let (nodes, rows) = (&self.content.metadata, self.rows);
        let brokers_top = self.map.cards.first().map_or(rows.body.top, |card| card.rect.top);
        let row = rows.metadata.band(brokers_top - rows.body.top, rows.metadata.height());
        let count = nodes.len() as f32;
        // The role of a store, which is always alone, names a broker.
        let usual = if nodes.len() == 1 { 190.0 } else { METADATA_WIDTH };
        let pitch = (usual + METADATA_GAP).min((row.width() + METADATA_GAP) / count);
        let width = pitch * count - METADATA_GAP;
        let left = (self.columns.brokers.centre().x - width / 2.0).min(row.right - width).max(row.left);
        for (i, node) in nodes.iter().enumerate() {
            let rect = Rect::new(left + i as f32 * pitch, row.top, pitch - METADATA_GAP, row.height());
            self.add_metadata_node(node, rect);
        }
        if nodes.len() > 1 {
            self.line(row.inset(0.0, row.right - left + 9.0)).whole("metadata", SMALL, Align::Right, Tone::Muted);
        }
    }

    fn add_metadata_node(&mut self, node: &Node, rect: Rect) {
        let (name, status) = (node.name, node.status);
        let role = node.role.as_deref().map(|role| (role, Tone::Muted));
        let mut line = self.line(rect.inset(23.0, 7.0));
        line.elided(name.as_str(), BODY, Align::Left, name_tone(status, Tone::Text));
        if let Some((text, tone)) = trouble(node).or(role) {
            line.phrase_about(node, text, SMALL, Align::Right, tone);
        }
        let icon = Some(point(rect.left + 12.0, rect.centre().y));
        let description = describe(node);
        self.map.cards.push(Card { status, icon, ..Card::new(rect, Subject::Node(name), description) });
        let port = Port { rect, column: Column::Metadata, node: Some(name), name: name.to_string() };
        self.add_port(port, [End::Node(name)]);
    }

    /// Adds the exchanges. Those that do not fit share the last card.
    pub fn add_exchanges(&mut self) {
        let (all, column) = (&self.content.exchanges, self.columns.exchanges);
        let count = all.len().min((column.height() / (EXCHANGE_HEIGHT + 6.0)).max(1.0) as usize);
        for (i, rect) in column.rows(count, EXCHANGE_HEIGHT, (6.0, 40.0)).enumerate() {
            let members = if i + 1 == count { &all[i..] } else { &all[i..=i] };
            let (name, kind) = match members {
                [one] => (one.name.to_string(), one.kind.as_str()),
                many => (format!("{} more", many.len()), ""),
            };
            let text = rect.inset(6.0, 6.0);
            self.line(text.band(4.0, 16.0)).elided(&name, TITLE, Align::Centre, Tone::Text);
            self.line(text.band(20.0, 14.0)).phrase(kind, SMALL, Align::Centre, Tone::Muted);
            let lines: Vec<String> = members.iter().map(|one| format!("{}: {}", one.name, one.kind)).collect();
            let (subject, description) = (Subject::Exchange, lines.join("\n"));
            self.map.cards.push(Card::new(rect, subject, description));
            let port = Port { rect, column: Column::Exchanges, node: None, name };
            self.add_port(port, members.iter().map(|one| End::Exchange(one.name)));
        }
    }
}
