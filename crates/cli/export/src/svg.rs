//! Draws a space-time diagram as SVG: a column for each node, a row for each event, time downwards, an arrow for each
//! frame.
//!
//! Rows are evenly spaced rather than proportional to time, because events come in bursts and must not overlap. Times
//! are on the left.

use plan::System;
use sorted::Map;
use state::describe;
use trace::{Event, EventId, EventKind, FrameInfo};

use super::{escape_xml, nodes};

/// The maximum number of rows. A longer diagram is unreadable.
pub const MAX_ROWS: usize = 2_000;

const ROW_HEIGHT: usize = 16;
const TOP_MARGIN: usize = 40;
const LEFT_MARGIN: usize = 100;
const COLUMN_WIDTH: usize = 110;

/// Whether an event gets a row.
pub fn is_drawn(kind: &EventKind) -> bool {
    // Polled records add nothing to the event of the fetched batch, nor applied entries to the changes that they make.
    !matches!(
        kind,
        EventKind::SessionView { .. }
            | EventKind::RecordPolled { .. }
            | EventKind::RecordProcessed { .. }
            | EventKind::ShareRecordReceived { .. }
            | EventKind::ShareRecordProcessed { .. }
            | EventKind::RaftApplied { .. }
    )
}

/// Renders the events as an SVG document.
pub fn diagram(system: System, title: &str, events: &[Event]) -> String {
    let drawn: Vec<&Event> = events.iter().filter(|event| is_drawn(&event.kind)).collect();
    let nodes = nodes(events);
    let indices: Map<_, usize> = nodes.iter().copied().zip(0..).collect();
    let x = |index: usize| LEFT_MARGIN + COLUMN_WIDTH / 2 + index * COLUMN_WIDTH;
    let description_x = LEFT_MARGIN + nodes.len() * COLUMN_WIDTH + 10;
    let (width, height) = (description_x + 640, TOP_MARGIN + ROW_HEIGHT * (drawn.len() + 2));
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" viewBox=\"0 0 {width} {height}\">\n\
         <title>{}</title>\n<style>{STYLE}</style>\n<rect class=\"page\" width=\"{width}\" height=\"{height}\"/>\n",
        escape_xml(title)
    );
    for (index, node) in nodes.iter().enumerate() {
        let x = x(index);
        svg += &format!("<line class=\"life\" x1=\"{x}\" y1=\"{TOP_MARGIN}\" x2=\"{x}\" y2=\"{height}\"/>\n");
        svg +=
            &format!("<text class=\"node\" x=\"{x}\" y=\"{}\">{}</text>\n", TOP_MARGIN - 12, escape_xml(node.as_str()));
    }
    let rows: Map<EventId, usize> = drawn.iter().enumerate().map(|(row, event)| (event.id, row)).collect();
    let mut last = None;
    for (row, event) in drawn.iter().enumerate() {
        let (own_x, y) = (x(indices[&event.node]), row_y(row));
        if last != Some(event.at) {
            svg += &format!(
                "<text class=\"time\" x=\"{}\" y=\"{}\">{:.6}s</text>\n",
                LEFT_MARGIN - 10,
                y + 4,
                event.at as f64 / 1e9
            );
            last = Some(event.at);
        }
        match &event.kind {
            EventKind::FrameDelivered(frame) => {
                let sent = rows.get(&event.cause).zip(indices.get(&frame.peer));
                let from = sent.map(|(row, index)| (x(*index), row_y(*row)));
                svg += &from.map_or(String::new(), |from| arrow(event.cause, frame, from, (own_x, y)));
            }
            EventKind::FrameDropped(frame) => {
                let from_left = indices.get(&frame.peer).is_some_and(|index| x(*index) < own_x);
                svg += &dropped_frame(from_left, (own_x, y));
            }
            _ => {}
        }
        let class = class(&event.kind);
        svg += &format!(
            "<circle class=\"{class}\" cx=\"{own_x}\" cy=\"{y}\" r=\"3\"><title>event {}, because of {}</title></circle>\n",
            event.id, event.cause
        );
        let description = format!("{} {}", event.node, describe(system, &event.kind));
        svg += &format!(
            "<text class=\"{class}\" x=\"{description_x}\" y=\"{}\">{}</text>\n",
            y + 4,
            escape_xml(&description)
        );
    }
    svg + "</svg>\n"
}

fn row_y(row: usize) -> usize {
    TOP_MARGIN + ROW_HEIGHT + row * ROW_HEIGHT
}

/// Draws a frame from its sender to its receiver.
fn arrow(sent: EventId, frame: &FrameInfo, from: (usize, usize), to: (usize, usize)) -> String {
    let class = if frame.response { "frame answer" } else { "frame" };
    let ((from_x, from_y), (x, y)) = (from, to);
    // The arrowhead is 7 units wide, on the sender's side.
    let head_base_x = if from_x < x { x - 7 } else { x + 7 };
    format!(
        "<line class=\"{class}\" data-frame=\"{sent}\" x1=\"{from_x}\" y1=\"{from_y}\" x2=\"{x}\" y2=\"{y}\"/>\n\
         <path class=\"head\" d=\"M{x} {y} L{head_base_x} {} L{head_base_x} {} Z\"/>\n",
        y - 4,
        y + 3
    )
}

/// Draws a dropped frame. Its cause is the event that dropped it, not the send, so only its direction is known.
fn dropped_frame(from_left: bool, (x, y): (usize, usize)) -> String {
    let from = if from_left { x - 30 } else { x + 30 };
    format!(
        "<line class=\"lost\" x1=\"{from}\" y1=\"{y}\" x2=\"{x}\" y2=\"{y}\"/>\n\
         <path class=\"lost\" d=\"M{} {} l8 8 m-8 0 l8 -8\"/>\n",
        x - 4,
        y - 4
    )
}

fn class(kind: &EventKind) -> &'static str {
    match kind {
        EventKind::FrameSent(_) | EventKind::FrameDelivered(_) => "quiet",
        EventKind::FrameDropped(_) | EventKind::FrameHeld(_) => "bad",
        EventKind::FaultBegan { .. }
        | EventKind::FaultEnded { .. }
        | EventKind::NodeStopped { .. }
        | EventKind::NodePaused
        | EventKind::NodePanicked { .. }
        | EventKind::Violation { .. } => "bad",
        EventKind::LeadershipDecided { .. }
        | EventKind::BecameLeader { .. }
        | EventKind::BecameFollower { .. }
        | EventKind::IsrChanged { .. }
        | EventKind::Truncated { .. }
        | EventKind::QueueLeaderStarted { .. }
        | EventKind::QueueLeaderStopped { .. }
        | EventKind::RaftRoleChanged { .. }
        | EventKind::ControllerElected { .. } => "turn",
        _ => "plain",
    }
}

const STYLE: &str = "\
text{font:11px ui-monospace,Menlo,Consolas,monospace;fill:#1f2328}.page{fill:#fff}.life{stroke:#d0d7de}.node{font-weight:700;text-anchor:middle}\
.time{text-anchor:end;fill:#656d76}text.quiet{fill:#8c959f}text.bad{fill:#cf222e}text.turn{fill:#0969da}circle.quiet{fill:#8c959f}\
circle.plain{fill:#57606a}circle.bad{fill:#cf222e}circle.turn{fill:#0969da}.frame{stroke:#8c959f}.answer{stroke-dasharray:4 3}.head{fill:#8c959f}\
.lost{stroke:#cf222e;stroke-width:1.5;fill:none}\
@media(prefers-color-scheme:dark){text{fill:#e6edf3}.page{fill:#0d1117}.life{stroke:#30363d}.time{fill:#8d96a0}text.bad{fill:#ff7b72}\
text.turn{fill:#79c0ff}circle.bad{fill:#ff7b72}circle.turn{fill:#79c0ff}circle.plain{fill:#8d96a0}.lost{stroke:#ff7b72}}";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::examples::events;

    /// Returns the names of a document's elements. Panics unless the tags are properly nested.
    fn elements(text: &str) -> Vec<String> {
        let (mut open, mut found) = (Vec::new(), Vec::new());
        for tag in text.split('<').skip(1) {
            let tag = tag.split('>').next().expect("a tag ends");
            match tag.strip_prefix('/') {
                Some(name) => assert_eq!(open.pop().as_deref(), Some(name), "closed in order"),
                None => {
                    let name = tag.split([' ', '/']).next().expect("a tag has a name").to_owned();
                    found.push(name.clone());
                    if !tag.ends_with('/') {
                        open.push(name);
                    }
                }
            }
        }
        assert!(open.is_empty(), "{open:?} is not closed");
        found
    }

    #[test]
    fn the_picture_is_well_formed_and_has_an_arrow_for_each_frame_that_arrives() {
        let svg = diagram(System::Kafka, "a <title> & \"more\"", &events());
        let found = elements(&svg);
        let count = |name: &str| found.iter().filter(|element| *element == name).count();
        assert_eq!(count("circle"), events().len());
        assert_eq!(svg.matches("data-frame=\"2\"").count(), 1, "the frame of event 2 arrives");
        assert_eq!(svg.matches("<path class=\"lost\"").count(), 1);
        assert!(
            svg.contains("cut: partition a &lt;-&gt; &quot;b&quot;, c") || svg.contains("a &lt;-&gt; &quot;b&quot;, c")
        );
    }
}
