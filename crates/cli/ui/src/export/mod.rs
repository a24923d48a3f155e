//! Converts traces to the formats of other tools. Perfetto and CSV are streamed; ShiViz and SVG take a limited number
//! of events.

pub mod csv;
pub mod perfetto;
mod queue;
pub mod shiviz;
pub mod svg;

use trace::{Event, Name, NodeName};

/// Returns the nodes of these events: `world` first, and then in the order of [`sort_key`].
pub fn nodes(events: &[Event]) -> Vec<Name> {
    let mut nodes: Vec<Name> = events.iter().map(|event| event.node).collect::<sorted::Set<_>>().into_iter().collect();
    sort(&mut nodes);
    nodes
}

/// Sorts nodes into the order of [`nodes`].
fn sort(nodes: &mut [Name]) {
    nodes.sort_by_key(|node| (node.as_str() != "world", sort_key(NodeName::of(*node))));
}

/// Orders ZooKeeper nodes and controllers before brokers, brokers before clients, and `broker-9` before `broker-10`.
fn sort_key(node: NodeName) -> (u8, &'static str, u32) {
    let kind = match node.group() {
        NodeName::ZOOKEEPER | NodeName::CONTROLLER => 0,
        NodeName::BROKER => 1,
        _ => 2,
    };
    (kind, node.group(), node.index().unwrap_or(0))
}

/// Escapes text for XML and HTML, including quoted attributes.
pub fn escape_xml(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            // XML forbids most other control characters.
            '\t' | '\n' => escaped.push(character),
            control if state::is_unprintable(control) => escaped.push('\u{fffd}'),
            other => escaped.push(other),
        }
    }
    escaped
}

/// Events that the tests of all formats share.
#[cfg(test)]
pub mod examples {
    use trace::{Event, EventId, EventKind, FrameInfo, Name, Protocol};

    /// Returns a fault whose target needs escaping, a delivered frame and a dropped frame.
    pub fn events() -> Vec<Event> {
        let name = Name::new;
        let frame = |peer: &str| FrameInfo {
            connection: 1,
            peer: name(peer),
            api: name("Produce"),
            correlation: 7,
            bytes: 120,
            protocol: Protocol::Kafka,
            response: false,
        };
        let event = |id: u64, at: u64, node: &str, cause: u64, kind| Event {
            id: EventId(id),
            at: at * 1_000_000,
            node: name(node),
            cause: EventId(cause),
            kind,
        };
        let cut = EventKind::FaultBegan { fault: name("cut"), kind: name("partition"), target: name("a <-> \"b\", c") };
        vec![
            event(1, 0, "broker-2", 0, EventKind::NodeStarted { incarnation: 0 }),
            event(2, 1, "shop-0", 0, EventKind::FrameSent(frame("broker-2"))),
            event(3, 3, "broker-2", 2, EventKind::FrameDelivered(frame("shop-0"))),
            event(4, 4, "world", 0, cut),
            event(5, 5, "shop-0", 3, EventKind::FrameSent(frame("broker-2"))),
            event(6, 6, "broker-2", 4, EventKind::FrameDropped(frame("shop-0"))),
            event(7, 9, "world", 4, EventKind::FaultEnded { fault: name("cut") }),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_sorted_by_role_and_then_by_number() {
        let events: Vec<Event> = ["shop-0", "broker-10", "broker-2", "zk-1", "world"]
            .map(|node| Event { node: Name::new(node), ..examples::events()[0].clone() })
            .into();
        let names: Vec<String> = nodes(&events).iter().map(ToString::to_string).collect();
        assert_eq!(names, ["world", "zk-1", "broker-2", "broker-10", "shop-0"]);
    }

    #[test]
    fn markup_and_control_characters_are_escaped() {
        assert_eq!(escape_xml("<a href='x'>&\"\u{1}"), "&lt;a href=&#39;x&#39;&gt;&amp;&quot;\u{fffd}");
    }
}
