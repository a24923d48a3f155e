//! Lays out many brokers as a grid of tiles, with the replicas of the selected partition or queue below it.

use trace::Name;

use super::brokers::{CHIP_GAP, CHIP_INSET, channel_of, describe_broker};
use super::builder::{Builder, Column, Port, name_tone, trouble};
use super::content::{Broker, Chip, ChipRole, End, Status};
use super::frame::{CARD_GAP, CARD_PADDING, HEADER_HEIGHT};
use super::geometry::{Rect, point};
use super::shapes::{Card, Subject, Tone};
use super::text::{Align, BODY, SMALL, TITLE, text_width, widest};

/// The height for the replicas, which holds three comfortably and five at most.
const REPLICAS_HEIGHT: f32 = 84.0;
const MIN_REPLICA_PITCH: f32 = 16.5;
/// The space between two tiles, and around the grid.
const TILE_GAP: f32 = 3.0;
const MAX_TILE_HEIGHT: f32 = 90.0;
/// The height of a zone's name above its tiles.
const ZONE_CAPTION: f32 = 14.0;
/// The preferred width of a tile, in heights.
const TILE_ASPECT: f32 = 1.5;

impl Builder<'_> {
    /// Adds the grid. All flows but those of the selected channel end at its frame.
    pub fn add_grid(&mut self) {
        let area = self.columns.brokers;
        let replicas = (HEADER_HEIGHT + REPLICAS_HEIGHT + CARD_PADDING).min(area.height() * 0.55);
        let frame = area.band(0.0, area.height() - replicas - CARD_GAP);
        let brokers = &self.content.brokers;
        let name = format!("{} brokers", brokers.len());
        self.add_frame(frame, name.clone());
        let port = Port { rect: frame, column: Column::Brokers, node: None, name };
        self.add_port(port, brokers.iter().map(|broker| End::Node(broker.node.name)));

        let inner = frame.inset(TILE_GAP, 0.0).band(TILE_GAP, frame.height() - TILE_GAP);
        let zones = Vec::from_iter(brokers.chunk_by(|one, next| one.zone == next.zone));
        let has_zones = brokers.iter().any(|broker| broker.zone.is_some());
        let has_captions = has_zones && zones.len() as f32 * ZONE_CAPTION <= inner.height() / 3.0;
        let caption = if has_captions { ZONE_CAPTION } else { 0.0 };
        let room = inner.height() - caption * zones.len() as f32;
        let rows = |columns: usize| zones.iter().map(|zone| zone.len().div_ceil(columns)).sum::<usize>() as f32;
        let pitch = |columns: usize| (inner.width() / columns as f32, room / rows(columns));
        let size = |columns: &usize| (pitch(*columns).0 / TILE_ASPECT).min(pitch(*columns).1);
        let Some(columns) = (1..=brokers.len()).max_by(|a, b| size(a).total_cmp(&size(b))) else { return };
        let (width, full_height) = pitch(columns);
        let height = full_height.min(MAX_TILE_HEIGHT);
        let mut top = inner.top + room * (1.0 - height / full_height) / 2.0;
        for zone in &zones {
            let name = zone[0].zone.map_or("no zone".to_owned(), |name| format!("zone {name}"));
            self.line(Rect::new(inner.left + 2.0, top - 1.0, inner.width() - 6.0, caption)).elided(
                &name,
                SMALL,
                Align::Left,
                Tone::Muted,
            );
            top += caption;
            for (i, broker) in zone.iter().enumerate() {
                let (x, y) = (inner.left + (i % columns) as f32 * width, top + (i / columns) as f32 * height);
                self.add_tile(broker, Rect::new(x, y, width - TILE_GAP, height - TILE_GAP));
            }
            top += zone.len().div_ceil(columns) as f32 * height;
        }
        self.add_replicas(area.band(area.height() - replicas, replicas));
    }

    fn add_frame(&mut self, rect: Rect, description: String) {
        let subject = Subject::Group;
        self.map.cards.push(Card::new(rect, subject, description));
    }

    fn add_tile(&mut self, broker: &Broker, rect: Rect) {
        let (node, text) = (&broker.node, rect.inset(2.0, 2.0));
        let leads = if broker.leads == 0 { "leads none".to_owned() } else { format!("leads {}", broker.leads) };
        let role = node.role.as_deref().map(|role| (role, Tone::Text));
        let second = trouble(node).or(role).unwrap_or((&leads, Tone::Muted));
        let has_name = text_width("broker-00", BODY) <= text.width();
        let has_two_lines = has_name && rect.height() >= 32.0;
        let first = if has_two_lines { text.band(rect.height() / 2.0 - 15.5, 16.0) } else { text };
        let id = trace::NodeName::of(node.name).suffix().unwrap_or(node.name.as_str());
        let (title, size) = if has_name { (node.name.as_str(), BODY) } else { (id, SMALL) };
        let selected = self.options.selected;
        let role =
            broker.chips.iter().find(|chip| selected.is_some() && channel_of(chip) == selected).map(|chip| chip.role);
        // A small tile has no room for words, so its edge shows the trouble of a running broker.
        let is_waiting = node.status == Status::Up && node.trouble.is_some();
        let is_filled =
            role == Some(ChipRole::Leader) && !is_waiting && matches!(node.status, Status::Up | Status::Isolated);
        let on_tile = |tone: Tone| if is_filled { Tone::OnBroker(node.name) } else { tone };
        self.line(first).whole(title, size, Align::Centre, on_tile(name_tone(node.status, Tone::Broker(node.name))));
        if has_two_lines {
            let (second, tone) = second;
            self.line(text.band(rect.height() / 2.0 + 0.5, 14.0)).phrase_about(
                node,
                second,
                SMALL,
                Align::Centre,
                on_tile(tone),
            );
        }
        let description = format!("{}, {leads}", describe_broker(broker));
        let icon = (node.status != Status::Up).then(|| point(rect.right - 4.0, rect.top + 4.0));
        let subject = Subject::Broker(node.name);
        self.map.cards.push(Card {
            status: node.status,
            icon,
            is_waiting,
            role,
            ..Card::new(rect, subject, description)
        });
    }

    fn add_replicas(&mut self, rect: Rect) {
        let (content, selected) = (self.content, self.options.selected);
        let chips = content.brokers.iter().flat_map(|broker| broker.chips.iter().map(|chip| (broker.node.name, chip)));
        let mut replicas: Vec<(Name, &Chip)> =
            chips.filter(|(_, chip)| selected.is_some() && channel_of(chip) == selected).collect();
        let Some(name) = replicas.first().map(|(_, chip)| chip.name.as_str()) else { return };
        self.add_frame(rect, format!("the replicas of {name}"));
        let height = rect.height() - HEADER_HEIGHT - CARD_PADDING;
        let (count, room) = (replicas.len(), (height / MIN_REPLICA_PITCH) as usize);
        // The leader keeps its row if some replicas have none.
        if let Some(leader) = replicas.iter().position(|(_, chip)| chip.role == ChipRole::Leader) {
            replicas.swap(leader, leader.min(room.saturating_sub(1)));
        }
        replicas.truncate(room);
        let mut line = self.line(rect.band(1.0, HEADER_HEIGHT - 1.0).inset(9.0, 9.0));
        line.elided(name, TITLE, Align::Left, Tone::Text);
        let note = if count > room { format!("{room} of {count} replicas") } else { "replicas".to_owned() };
        line.whole(&note, SMALL, Align::Left, Tone::Muted);
        let pitch = height / replicas.len().max(3.min(room)).max(1) as f32;
        let names = widest(replicas.iter().map(|(broker, _)| broker.as_str()), BODY);
        for (i, (broker, chip)) in replicas.into_iter().enumerate() {
            let row = rect.inset(CHIP_INSET, CHIP_INSET).band(HEADER_HEIGHT + i as f32 * pitch, pitch - CHIP_GAP);
            self.add_chip(broker, chip, row, (broker.as_str(), names));
        }
    }
}
