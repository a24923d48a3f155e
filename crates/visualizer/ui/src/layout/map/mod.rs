//! Lays out the map: producers on the left, brokers in the middle, consumers on the right, and metadata nodes above.
//!
//! [`content`] says what the map shows at an instant, for any kind of broker. The other modules give it positions.

mod brokers;
mod builder;
mod clients;
pub mod content;
mod cuts;
mod flows;
mod frame;
mod geometry;
mod grid;
mod moves;
mod nodes;
mod shapes;
mod text;

use state::ClusterState;

pub(crate) use geometry::{Path, Point, Rect};
pub(crate) use shapes::{Card, ChipShape, Crown, MapLayout, Pile, Subject, Tone, Wire, WireStyle};
pub(crate) use text::{Align, Label, elide};

use crate::model::{Model, NodeRole};
use builder::Builder;
use content::{Channel, MapContent, MapQuery, Parts, map_content, parts};
use frame::Rows;

/// The pane, the instant and the selection for which the map is laid out.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MapOptions {
    /// The pane's size in points.
    pub size: (f32, f32),
    /// The playback time in ns.
    pub time: u64,
    pub selected: Option<Channel>,
    pub reduced_motion: bool,
    /// Whether the trace can be rerun with another fault.
    pub can_inject: bool,
}

/// Lays out the map after the event with the index `event`. `state` is the cluster at that event.
pub(crate) fn map_at(model: &Model, state: &ClusterState, event: usize, options: &MapOptions) -> MapLayout {
    let count = |roles: &[NodeRole]| model.outline().nodes.iter().filter(|node| roles.contains(&node.role)).count();
    let rows = Rows::new(options.size, count(&[NodeRole::ZooKeeper, NodeRole::Store]) > 0);
    let max_chips = rows.chips_per_broker(count(&[NodeRole::Broker])).max(2);
    let query = MapQuery { event, time: options.time, selected: options.selected, max_chips };
    arrange(&map_content(model, state, &query), options, model.texts().exchanges, &parts(model, &query))
}

/// Gives `content` positions. `exchanges` is the caption of the column of exchanges.
fn arrange(content: &MapContent, options: &MapOptions, exchanges: &str, parts: &Parts) -> MapLayout {
    let mut builder = Builder::new(content, parts, options);
    builder.add_brokers();
    builder.add_metadata();
    builder.add_exchanges();
    builder.add_clients();
    add_captions(&mut builder, exchanges);
    builder.add_footer();
    builder.add_flows();
    builder.add_cuts();
    builder.add_moves();
    builder.map
}

fn add_captions(builder: &mut Builder, exchanges: &str) {
    let content = builder.content;
    let (columns, row) = (builder.columns, builder.rows.captions);
    let is_stack = builder.map.cards.first().is_some_and(|card| card.subject != Subject::Group);
    let is_partition = |chip: &ChipShape| matches!(chip.channel, Some(Channel::Partition(_)));
    let has_offsets = is_stack && columns.brokers.width() > 200.0 && builder.map.chips.iter().any(is_partition);
    let clients = builder.sections().into_iter().map(|section| (section.caption, section.area, false));
    for (caption, column, is_empty) in [
        (exchanges, columns.exchanges, content.exchanges.is_empty()),
        ("brokers", columns.brokers, content.brokers.is_empty()),
    ]
    .into_iter()
    .chain(clients)
    {
        // A caption stands on the first card of its column.
        let cards = builder.map.cards.iter().filter(|card| column.contains(card.rect));
        // Metadata nodes may reach into the column of the brokers.
        let cards = cards.filter(|card| column != columns.brokers || !matches!(card.subject, Subject::Node(_)));
        let top = cards.map(|card| card.rect.top).reduce(f32::min).unwrap_or(row.bottom);
        let mut line = builder.line(Rect::new(column.left + 2.0, top - 18.0, (column.width() - 11.0).max(60.0), 14.0));
        if !is_empty {
            line.whole(caption, text::SMALL, Align::Left, Tone::Muted);
        }
        if column == columns.brokers && has_offsets {
            line.whole("end offset", text::SMALL, Align::Right, Tone::Muted);
        }
    }
}

/// The pairs of labels that overlap when a pane of `size` points shows the map at `time_ns`, with the partition or
/// queue selected that the app opens with. A label that leaves the pane is paired with `the edge of the pane`.
pub fn overlapping_labels(model: &Model, time_ns: u64, size: (f32, f32)) -> Vec<(String, String)> {
    let event = model.index_at(time_ns);
    let partition = || super::partitions_by_need(model, &Default::default()).first().copied().map(Channel::Partition);
    let selected = model.queues().by_need().first().copied().map(Channel::Queue).or_else(partition);
    let options = MapOptions { size, time: time_ns, selected, reduced_motion: false, can_inject: true };
    overlaps(&map_at(model, &model.state_at(event), event, &options))
}

fn overlaps(map: &MapLayout) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (i, label) in map.labels.iter().enumerate() {
        if !map.bounds.contains(label.rect) {
            found.push((label.text.clone(), "the edge of the pane".to_owned()));
        }
        let others = map.labels[..i].iter().filter(|other| other.rect.overlaps(label.rect));
        found.extend(others.map(|other| (other.text.clone(), label.text.clone())));
    }
    found
}

#[cfg(test)]
mod tests;
