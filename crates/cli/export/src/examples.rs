//! Events that the tests of all formats, and of the commands that use them, share.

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
    let cut = EventKind::FaultBegan {
        fault: name("cut"),
        kind: name("partition"),
        target: trace::FaultTarget::parse(name("partition"), name("a <-> \"b\", c")),
    };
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
