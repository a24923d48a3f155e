//! Lays out a few brokers as a stack of cards, each with its chips.

use trace::Name;

use super::builder::{Builder, Column, Port, describe, trouble};
use super::content::{Broker, Channel, Chip, ChipKey, ChipRole, End};
use super::frame::{CARD_GAP, CARD_PADDING, HEADER_HEIGHT};
use super::geometry::{Rect, point};
use super::shapes::{Card, ChipShape, Crown, Subject, Tone};
use super::text::{Align, BODY, SMALL, SPACE, TITLE, text_width, widest};

/// The greatest height of a chip with the space below it.
const MAX_CHIP_PITCH: f32 = 36.0;
const USUAL_CHIP_PITCH: f32 = 24.0;
/// The space between two brokers, if there is room.
const WIDE_GAP: f32 = 20.0;
/// The space between two chips.
pub(super) const CHIP_GAP: f32 = 2.0;
/// The space between a chip and the sides of its card.
pub(super) const CHIP_INSET: f32 = 5.0;
/// The width that a chip keeps for its crown.
const CROWN_WIDTH: f32 = 23.0;
/// The width of a leader's role with the previous leader, and of a figure. With less, a high chip takes two lines.
const DETAILS_WIDTH: f32 = 160.0;
/// The same for a queue, whose figure has a word.
const QUEUE_DETAILS_WIDTH: f32 = 185.0;

pub(super) fn channel_of(chip: &Chip) -> Option<Channel> {
    if let ChipKey::Channel(channel) = chip.key { Some(channel) } else { None }
}

/// The name, the role, the trouble and the zone of a broker.
pub(super) fn describe_broker(broker: &Broker) -> String {
    describe(&broker.node) + &broker.zone.map(|zone| format!(", in zone {zone}")).unwrap_or_default()
}

impl Builder<'_> {
    /// Adds the brokers as a stack if their chips fit, or else as a grid.
    pub fn add_brokers(&mut self) {
        let brokers = &self.content.brokers;
        if brokers.is_empty() {
            return;
        }
        let chips = brokers.iter().map(|broker| broker.chips.len()).max().unwrap_or(0).max(1);
        if chips > self.rows.chips_per_broker(brokers.len()) {
            return self.add_grid();
        }
        let height_at = |pitch: f32| HEADER_HEIGHT + chips as f32 * pitch + CARD_PADDING;
        // Spare room widens the gaps first, and then the chips.
        let spacious = (self.columns.brokers.height() + WIDE_GAP) / brokers.len() as f32 - WIDE_GAP;
        let height = spacious.clamp(height_at(USUAL_CHIP_PITCH), height_at(MAX_CHIP_PITCH));
        let names = widest(brokers.iter().flat_map(|broker| &broker.chips).map(|chip| chip.name.as_str()), BODY);
        let rects = Vec::from_iter(self.columns.brokers.rows(brokers.len(), height, (CARD_GAP, 60.0)));
        let mut first = 0;
        for zone in brokers.chunk_by(|one, next| one.zone == next.zone) {
            let (top, bottom) = (rects[first], rects[first + zone.len() - 1]);
            let area = Rect::new(top.left - 3.0, top.top - 3.0, top.width() + 6.0, bottom.bottom - top.top + 6.0);
            self.map.zones.extend(zone[0].zone.map(|_| area));
            first += zone.len();
        }
        for (broker, rect) in brokers.iter().zip(rects) {
            self.add_header(broker, rect);
            let pitch = (rect.height() - HEADER_HEIGHT - CARD_PADDING) / chips as f32;
            for (i, chip) in broker.chips.iter().enumerate() {
                let row = rect.inset(CHIP_INSET, CHIP_INSET).band(HEADER_HEIGHT + i as f32 * pitch, pitch - CHIP_GAP);
                self.add_chip(broker.node.name, chip, row, (&chip.name, names));
            }
        }
    }

    fn add_header(&mut self, broker: &Broker, rect: Rect) {
        let (node, header) = (&broker.node, rect.band(1.0, HEADER_HEIGHT - 1.0));
        let mut line = self.line(header.inset(CHIP_INSET + CROWN_WIDTH, 9.0));
        line.elided(node.name.as_str(), TITLE, Align::Left, Tone::Broker(node.name));
        if let Some((text, tone)) = trouble(node) {
            line.phrase_about(node, text, SMALL, Align::Right, tone);
        }
        line.whole(broker.zone.map_or("", Name::as_str), SMALL, Align::Left, Tone::Muted);
        line.whole(node.role.as_deref().unwrap_or(""), SMALL, Align::Left, Tone::Text);
        let icon = Some(point(rect.left + CHIP_INSET + 12.0, header.centre().y));
        let (subject, description) = (Subject::Broker(node.name), describe_broker(broker));
        self.map.cards.push(Card { status: node.status, icon, ..Card::new(rect, subject, description) });
        let port = Port { rect: header, column: Column::Brokers, node: Some(node.name), name: node.name.to_string() };
        self.add_port(port, [End::Node(node.name)]);
    }

    /// Adds a chip titled `title`. `title_width` is the width of the widest title, which aligns the roles.
    pub fn add_chip(&mut self, broker: Name, chip: &Chip, rect: Rect, (title, title_width): (&str, f32)) {
        let channel = channel_of(chip);
        let moves = self.content.moves.iter().filter(|_| chip.role == ChipRole::Leader);
        let origin = moves
            .filter(|change| change.from != broker)
            .find(|change| (Some(change.channel), change.to) == (channel, broker));
        let role = origin.map_or(chip.role_text.clone(), |change| format!("{}, from {}", chip.role_text, change.from));
        let (name_tone, role_tone, figure_tone) = match chip.role {
            ChipRole::Leader => (Tone::OnBroker(broker), Tone::OnBroker(broker), Tone::OnBroker(broker)),
            ChipRole::StaleLeader | ChipRole::Behind => (Tone::Text, Tone::Waiting, Tone::Muted),
            ChipRole::Follower | ChipRole::Summary => (Tone::Text, Tone::Muted, Tone::Muted),
            ChipRole::Offline => (Tone::Muted, Tone::Muted, Tone::Muted),
        };
        let text = rect.inset(CROWN_WIDTH, 5.0);
        // The name has priority, then the role, then the figure, then the previous leader.
        let details = if matches!(channel, Some(Channel::Queue(_))) { QUEUE_DETAILS_WIDTH } else { DETAILS_WIDTH };
        let (first, second) = if title_width + details > text.width() && text.height() >= 30.0 {
            let half = text.height() / 2.0;
            (text.band(half - 15.0, 15.5), text.band(half + 0.5, 14.0))
        } else {
            // A long name leaves room for the role, down to this share of the chip.
            let (min_share, max_share) = if text.width() < 120.0 { (1.0, 1.0) } else { (0.4, 0.65) };
            let beside_role = text.width() - text_width(&chip.role_text, SMALL) - SPACE;
            let title_width = title_width.min(beside_role.clamp(text.width() * min_share, text.width() * max_share));
            (text.inset(0.0, text.width() - title_width), text.inset(title_width + SPACE, 0.0))
        };
        self.line(first).elided(title, BODY, Align::Left, name_tone);
        let mut line = self.line(second);
        if text_width(&chip.role_text, SMALL) + SPACE + text_width(&chip.figure, SMALL) <= line.width() {
            line.whole(&chip.figure, SMALL, Align::Right, figure_tone);
        }
        line.whole_or(&role, &chip.role_text, SMALL, Align::Left, role_tone);

        let name = format!("{} on {broker}", chip.name);
        let figure = if chip.figure.is_empty() { String::new() } else { format!(", {}", chip.figure) };
        self.map.chips.push(ChipShape {
            rect,
            broker,
            channel,
            role: chip.role,
            is_selected: channel.is_some() && channel == self.options.selected,
            crown: match chip.role {
                ChipRole::Leader => Crown::Filled,
                ChipRole::StaleLeader => Crown::Outlined,
                ChipRole::Offline if chip.was_leader => Crown::Outlined,
                _ => Crown::None,
            },
            description: format!("{name}: {role}{figure}"),
            details: chip.details.clone(),
        });
        // Lines end at the edge of the card.
        let port =
            Port { rect: rect.inset(-CHIP_INSET, -CHIP_INSET), column: Column::Brokers, node: Some(broker), name };
        self.add_port(port, [End::Chip(broker, chip.key)]);
    }
}
