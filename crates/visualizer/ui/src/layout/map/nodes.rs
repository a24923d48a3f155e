//! Lays out the metadata nodes and the exchanges.

use super::builder::{Builder, Column, Port, describe, name_tone, trouble};
use super::content::{End, Node, Status};
use super::geometry::{Rect, point};
use super::shapes::{Card, Subject, Tone};
use super::text::{Align, BODY, SMALL, TITLE};

const METADATA_WIDTH: f32 = 122.0;
const METADATA_GAP: f32 = 12.0;
const EXCHANGE_HEIGHT: f32 = 38.0;

impl Builder<'_> {
    /// Adds the metadata nodes in a row above the brokers.
    pub fn add_metadata(&mut self) {
        let (nodes, row) = (&self.content.metadata, self.rows.metadata);
        let count = nodes.len() as f32;
        let pitch = (METADATA_WIDTH + METADATA_GAP).min((row.width() + METADATA_GAP) / count);
        let width = pitch * count - METADATA_GAP;
        let left = (self.columns.brokers.centre().x - width / 2.0).min(row.right - width).max(row.left);
        for (i, node) in nodes.iter().enumerate() {
            let rect = Rect::new(left + i as f32 * pitch, row.top, pitch - METADATA_GAP, row.height());
            self.add_metadata_node(node, rect);
        }
    }

    fn add_metadata_node(&mut self, node: &Node, rect: Rect) {
        let (name, status) = (node.name, node.status);
        let office = node.office.as_deref().map(|office| (office, Tone::Muted));
        let text = rect.inset(23.0, 4.0);
        self.line(text.band(2.0, 16.0)).elided(name.as_str(), BODY, Align::Left, name_tone(status, Tone::Text));
        if let Some((second, tone)) = trouble(node).or(office) {
            self.line(text.band(17.5, 14.0)).phrase(second, SMALL, Align::Left, tone);
        }
        let icon = Some(point(rect.left + 12.0, rect.top + 10.5));
        let description = describe(node);
        self.map.cards.push(Card { rect, subject: Subject::Node(name), status, icon, is_waiting: false, description });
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
            self.map.cards.push(Card { rect, subject, status: Status::Up, icon: None, is_waiting: false, description });
            let port = Port { rect, column: Column::Exchanges, node: None, name };
            self.add_port(port, members.iter().map(|one| End::Exchange(one.name)));
        }
    }
}
