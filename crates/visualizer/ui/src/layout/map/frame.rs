//! Divides the pane into its columns and rows.

use super::content::{MapContent, Parts};
use super::geometry::Rect;
use super::text::{TITLE, widest};

/// The size for which lengths and fonts are given, in points. Other sizes scale them.
const DESIGN_SIZE: (f32, f32) = (850.0, 420.0);
const MIN_SCALE: f32 = 0.8;
const MAX_SCALE: f32 = 1.6;
const MARGIN: f32 = 8.0;
/// The width beside each column of clients for the connections within that column.
const OUTER_LANES: f32 = 26.0;
const METADATA_HEIGHT: f32 = 24.0;
/// The height of the captions, and of the last row.
const CAPTION_HEIGHT: f32 = 18.0;

/// The height of a broker's name.
pub(super) const HEADER_HEIGHT: f32 = 23.0;
/// The space below a broker's last chip.
pub(super) const CARD_PADDING: f32 = 3.0;
/// The least space between two brokers.
pub(super) const CARD_GAP: f32 = 8.0;
/// The least height of a chip with the space below it.
const MIN_CHIP_PITCH: f32 = 17.0;
/// More chips in a broker would give more lines than anyone can follow.
const MAX_CHIPS: usize = 8;

/// The rows of the pane.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rows {
    pub scale: f32,
    pub bounds: Rect,
    pub metadata: Rect,
    pub captions: Rect,
    pub body: Rect,
    pub footer: Rect,
}

impl Rows {
    pub fn new((width, height): (f32, f32), has_metadata: bool) -> Rows {
        // Steps of 5 % keep the number of font sizes small while a window is resized.
        let scale = (width / DESIGN_SIZE.0).min(height / DESIGN_SIZE.1);
        let scale = ((scale * 20.0).round() / 20.0).clamp(MIN_SCALE, MAX_SCALE);
        let bounds = Rect::new(0.0, 0.0, width / scale, height / scale);
        let inner = bounds.inset(MARGIN, MARGIN);
        let metadata = inner.band(5.0, if has_metadata { METADATA_HEIGHT } else { 0.0 });
        let captions = inner.band(metadata.bottom, CAPTION_HEIGHT + if has_metadata { 12.0 } else { 0.0 });
        let body = inner.band(captions.bottom, bounds.bottom - captions.bottom - CAPTION_HEIGHT - 2.0);
        Rows { scale, bounds, metadata, captions, body, footer: inner.band(body.bottom + 2.0, CAPTION_HEIGHT) }
    }

    /// The number of chips that fit into each of so many stacked brokers.
    pub fn chips_per_broker(&self, brokers: usize) -> usize {
        let card = (self.body.height() + CARD_GAP) / brokers.max(1) as f32 - CARD_GAP;
        (((card - HEADER_HEIGHT - CARD_PADDING) / MIN_CHIP_PITCH) as usize).min(MAX_CHIPS)
    }
}

/// The columns of the body.
#[derive(Clone, Copy, Debug)]
pub(super) struct Columns {
    pub producers: Rect,
    pub exchanges: Rect,
    pub brokers: Rect,
    pub consumers: Rect,
}

impl Columns {
    pub fn new(body: Rect, content: &MapContent, parts: &Parts) -> Columns {
        let body = if parts.is_empty() { body } else { body.inset(OUTER_LANES, OUTER_LANES) };
        let (width, has_exchanges) = (body.width(), !content.exchanges.is_empty());
        let clients = content.producers.iter().chain(&content.consumers);
        let names = widest(clients.map(|client| client.node.name.as_str()), TITLE);
        let (usual, share) = if has_exchanges { (136.0, 0.17) } else { (156.0, 0.21) };
        let client = (names + 28.0).max(usual).min(width * share);
        let names = widest(content.exchanges.iter().map(|exchange| exchange.name.as_str()), TITLE);
        let exchange = if has_exchanges { (names + 16.0).max(64.0).min(width * 0.125) } else { 0.0 };
        // A narrow pane gives the brokers a larger share.
        let share = if has_exchanges { 0.27 } else { (264.0 / width).clamp(0.305, 0.4) };
        let broker = (width * share).min(340.0);
        // The gaps before the exchanges, before the brokers and before the consumers.
        let shares = if has_exchanges { [0.28, 0.39, 0.33] } else { [0.0, 0.5, 0.5] };
        let free = (width - 2.0 * client - exchange - broker).min(560.0);
        let column = |left: f32, width: f32| Rect::new(left, body.top, width, body.height());
        let producers = column(body.centre().x - client - (exchange + broker + free) / 2.0, client);
        let exchanges = column(producers.right + free * shares[0], exchange);
        let brokers = column(exchanges.right + free * shares[1], broker);
        Columns { producers, exchanges, brokers, consumers: column(brokers.right + free * shares[2], client) }
    }
}
