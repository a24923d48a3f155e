//! Paints the lanes below the replicas: the open transaction, and how far each consumer has read.

use egui::{Align2, Color32, Pos2, Rangef, Rect, Shape, Stroke};
use trace::{Name, Partition};

use super::frame::Frame;
use crate::layout::{ConsumerFlag, ReaderHealth, ReplicaLogs};
use crate::panels::{Scene, mark, small};
use crate::theme::thin;

pub(super) const LANE_HEIGHT: f32 = 21.0;
/// The limit on lanes for which the replicas give up height. Further lanes are reached by scrolling.
const MAX_RESERVED: usize = 3;

pub(super) enum Lane {
    /// The first offset of the oldest open transaction, if one is open.
    Transaction(Option<i64>),
    Consumer(ConsumerFlag),
    /// A group without a working owner of the partition, or whose owner records no events.
    Group(ReaderHealth),
    /// The note that the trace has only the brokers' events.
    NoKeys,
}

/// The height for the lanes. Depends on the whole run, so that the rows keep their size while consumers come and go.
pub(super) fn reserved_height(scene: &Scene, partition: Partition) -> f32 {
    let count = scene.model.reader_count(partition) + usize::from(scene.model.transactions().has_markers(partition));
    LANE_HEIGHT * (count + usize::from(lacks_keys(scene, partition))).min(MAX_RESERVED) as f32
}

/// The trace of `odradek serve` has no plan, and no events of clients.
fn lacks_keys(scene: &Scene, partition: Partition) -> bool {
    scene.model.plan().is_none() && scene.model.long_key(partition).is_none()
}

pub(super) fn lanes(scene: &Scene, logs: &ReplicaLogs) -> Vec<Lane> {
    let has_transactions = scene.model.transactions().has_markers(logs.partition) || logs.first_open.is_some();
    let transaction = has_transactions.then_some(Lane::Transaction(logs.first_open));
    let mut groups = scene.model.health(&scene.state, logs.partition).map_or(Vec::new(), |health| health.readers);
    let group_of = |consumer: &ConsumerFlag| scene.state.clients.get(&consumer.client)?.membership.group;
    groups.retain(|it| it.unread || !logs.consumers.iter().any(|consumer| group_of(consumer) == Some(it.group)));
    let mut consumers = logs.consumers.clone();
    consumers.retain(|consumer| !groups.iter().any(|it| Some(it.group) == group_of(consumer)));
    let readers = consumers.into_iter().map(Lane::Consumer).chain(groups.into_iter().map(Lane::Group));
    readers.chain(transaction).chain(lacks_keys(scene, logs.partition).then_some(Lane::NoKeys)).collect()
}

pub(super) fn paint(frame: &Frame, lanes: &[Lane], top: f32) {
    let tokens = frame.scene.tokens;
    for (i, lane) in lanes.iter().enumerate() {
        let top = top + LANE_HEIGHT * i as f32;
        let strip = Rangef::new(top, top + 8.0);
        let (long, short, colour) = match lane {
            Lane::Transaction(None) => ("no transaction is open".to_owned(), String::new(), tokens.muted),
            Lane::Transaction(Some(first)) => {
                paint_open_transaction(frame, *first, strip);
                let text = format!("open transaction from offset {first}");
                (format!("{text}: read_committed stops there"), text, tokens.muted)
            }
            Lane::Consumer(consumer) => {
                paint_consumer(frame, consumer, strip);
                let ConsumerFlag { client, processed_to, lag, .. } = consumer;
                // A group's lag counts from its commit, which may be behind the processed offset.
                let committed =
                    committed_offset(frame, *client).map_or(String::new(), |it| format!(", committed {it}"));
                let long = format!("{client}: processed up to {processed_to}{committed}, lag {lag}");
                (long, format!("{client}, lag {lag}"), tokens.muted)
            }
            Lane::Group(ReaderHealth { group, owner, unread, lag }) => {
                let (sign, colour) = if *unread { ("\u{25b2} ", tokens.waiting) } else { ("", tokens.muted) };
                (format!("{sign}group {group}: {owner}, lag {lag}"), format!("{sign}group {group}, lag {lag}"), colour)
            }
            Lane::NoKeys => ("This trace records no keys or values.".to_owned(), String::new(), tokens.muted),
        };
        let at = (Pos2::new(frame.area.left() + 2.0, top + LANE_HEIGHT), Align2::LEFT_BOTTOM);
        frame.first_that_fits(at, frame.area.width() - 4.0, &[&long, &short], small(), colour);
        let rect = Rect::from_x_y_ranges(frame.area.x_range(), top..=top + LANE_HEIGHT);
        mark(frame.ui, rect, ("reader", i), &long).on_hover_text(&long);
    }
}

/// The offset that a consumer's group has committed.
fn committed_offset(frame: &Frame, client: Name) -> Option<i64> {
    let state = &frame.scene.state;
    let group = state.groups.get(&state.clients.get(&client)?.membership.group?)?;
    Some(group.committed.get(&frame.view.partition)?.offset)
}

/// Underlines the offsets from the start of the oldest open transaction on.
fn paint_open_transaction(frame: &Frame, first: i64, strip: Rangef) {
    let (rect, stroke) = (frame.span(first, frame.logs.end, strip), Stroke::new(1.0, frame.scene.tokens.muted));
    if rect.is_positive() {
        frame.painter.extend(Shape::dashed_line(&[rect.left_center(), rect.right_center()], stroke, 3.0, 2.0));
        frame.painter.vline(frame.x(first), strip, stroke);
    }
}

/// Paints a hollow flag at the next offset to poll, a filled one after the last processed record, and a bar from there
/// to the high watermark.
fn paint_consumer(frame: &Frame, consumer: &ConsumerFlag, strip: Rangef) {
    let colour = frame.scene.tokens.text;
    let behind = frame.span(consumer.processed_to, frame.logs.full_hw.unwrap_or(0), strip.shrink(2.5));
    if behind.is_positive() && consumer.lag > 0 {
        frame.painter.rect_filled(behind, 0.0, thin(colour, 0.25));
    }
    for (offset, fill) in [(consumer.position, Color32::TRANSPARENT), (Some(consumer.processed_to), colour)] {
        let Some(x) = offset.map(|offset| frame.x(offset)).filter(|x| frame.is_visible(*x)) else { continue };
        let corners = vec![Pos2::new(x, strip.min), Pos2::new(x + 7.0, strip.min + 2.5), Pos2::new(x, strip.min + 5.0)];
        frame.painter.vline(x, strip, Stroke::new(1.0, colour));
        frame.painter.add(Shape::convex_polygon(corners, fill, Stroke::new(1.0, colour)));
    }
}
