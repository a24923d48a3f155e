//! Converts traces to the formats of other tools. Perfetto and CSV are streamed; ShiViz and SVG take a limited number
//! of events.

pub mod csv;
pub mod examples;
pub mod perfetto;
mod queue;
pub mod shiviz;
pub mod svg;

use trace::{Event, Name, NodeName};

/// Returns the nodes of these events: `world` first, and then in the order of [`sort_key`].
fn nodes(events: &[Event]) -> Vec<Name> {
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
fn escape_xml(text: &str) -> String {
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
