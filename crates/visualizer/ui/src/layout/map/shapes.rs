//! Defines the positioned shapes that the panel paints.

use trace::Name;

use super::content::{Channel, ChipRole, Status};
use super::geometry::{Path, Point, Rect};
use super::text::Label;

/// The meaning of a colour.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Tone {
    Text,
    Muted,
    Waiting,
    Fault,
    /// The colour of this broker.
    Broker(Name),
    /// Text on the colour of this broker.
    OnBroker(Name),
}

/// The map with positions, in units of [`MapLayout::scale`] points.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct MapLayout {
    /// Points per unit.
    pub scale: f32,
    pub bounds: Rect,
    /// The areas behind the brokers of each zone.
    pub zones: Vec<Rect>,
    pub cards: Vec<Card>,
    pub chips: Vec<ChipShape>,
    pub wires: Vec<Wire>,
    pub piles: Vec<Pile>,
    /// The crowns that are moving to a new leader.
    pub crowns: Vec<(Point, Name)>,
    pub labels: Vec<Label>,
}

/// The subject of a card.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Subject {
    Broker(Name),
    /// A metadata node or a client.
    Node(Name),
    /// All instances of a service.
    Service(Name),
    Exchange,
    /// The frame around other shapes, or a summary of what has no card.
    Group,
}

/// A box for a node, a service or an exchange.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Card {
    pub rect: Rect,
    pub subject: Subject,
    pub status: Status,
    /// The centre of the status icon, if there is room for one.
    pub icon: Option<Point>,
    /// Whether a client waits, or the broker of a tile runs with trouble.
    pub is_waiting: bool,
    /// The role of a tile's broker in the selected partition or queue.
    pub role: Option<ChipRole>,
    /// The full text, for screen readers and the tooltip.
    pub description: String,
}

impl Card {
    /// A card without an icon, whose subject is running.
    pub fn new(rect: Rect, subject: Subject, description: String) -> Card {
        Card { rect, subject, status: Status::Up, icon: None, is_waiting: false, role: None, description }
    }

    /// The single node that the card stands for.
    pub fn node(&self) -> Option<Name> {
        match self.subject {
            Subject::Broker(name) | Subject::Node(name) => Some(name),
            _ => None,
        }
    }
}

/// The mark of a leader on its chip.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Crown {
    None,
    /// A former leader, or a new one whose crown is still on its way.
    Outlined,
    Filled,
}

/// A replica, or a summary of several.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct ChipShape {
    pub rect: Rect,
    pub broker: Name,
    pub channel: Option<Channel>,
    pub role: ChipRole,
    pub is_selected: bool,
    pub crown: Crown,
    pub description: String,
    /// The further lines of the tooltip.
    pub details: Vec<String>,
}

impl ChipShape {
    pub fn crown_centre(&self) -> Point {
        Point { x: self.rect.left + 12.0, y: self.rect.centre().y }
    }
}

/// The look of a line.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WireStyle {
    /// Records pass.
    Flowing,
    /// Nothing passes, and nothing waits.
    Idle,
    /// Records wait, and none passes.
    Stalled,
    /// A link that a fault affects.
    Broken,
    /// The broker holds the store's lock.
    Lock,
    /// The way from the previous leader to the present one.
    Move,
}

/// A line between two shapes.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Wire {
    pub path: Path,
    pub style: WireStyle,
    pub tone: Tone,
    pub width: f32,
    /// The position of the break, if a fault blocks the link.
    pub cross: Option<Point>,
    /// The two nodes, if the line is the link between exactly two.
    pub nodes: Option<(Name, Name)>,
    /// The two ends, such as `shop-0 to email/0 on broker-2`.
    pub name: String,
    /// The rate or the trouble.
    pub state: String,
}

/// Records that wait, beside a client or at the end of a stalled flow.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Pile {
    /// The background, if the pile has a number.
    pub tray: Option<Rect>,
    pub boxes: Vec<Rect>,
    pub tone: Tone,
}
