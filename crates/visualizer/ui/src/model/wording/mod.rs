//! Plain words for events, changes and nodes, where the text of `odradek show` is too terse for the app.

pub(crate) mod kafka;
pub(crate) mod node;

use plan::System;
use state::Change;
use trace::{Event, EventKind, FrameInfo, Protocol};

use super::Model;
use crate::typography::prose;

/// Describes an event in one line.
pub(crate) fn describe(model: &Model, event: &Event) -> String {
    let cause = model.index_of(event.cause).map(|index| &model.events()[index].kind);
    match (&event.kind, cause) {
        (EventKind::FaultEnded { fault }, Some(EventKind::FaultBegan { fault: begun, kind, target }))
            if fault == begun =>
        {
            format!("the fault ends: {kind} {target}")
        }
        (EventKind::Violation { .. } | EventKind::StepReached { .. }, _) => {
            prose(&describe_kind(model.system(), &event.kind))
        }
        (kind, _) => describe_kind(model.system(), kind),
    }
}

/// Describes an event in one line, without looking at the rest of the trace.
pub(crate) fn describe_kind(system: System, kind: &EventKind) -> String {
    use EventKind as K;
    match kind {
        K::FaultEnded { fault } => format!("the fault \"{fault}\" ends"),
        K::FrameSent(info) => format!("sent {} to {}", frame(info), info.peer),
        K::FrameDelivered(info) => format!("received {} from {}", frame(info), info.peer),
        K::FrameDropped(info) => format!("lost {} on a connection with {}", frame(info), info.peer),
        K::FrameHeld(info) => format!("held back {} on a connection with {}", frame(info), info.peer),
        K::ConnectionClosed { peer, reason, .. } => format!("connection with {peer} ended: {}", spaced(reason)),
        K::ConnectFailed { peer, reason } => format!("no connection to {peer}: {}", spaced(reason)),
        K::NodeStopped { reason } => format!("stops: {}", spaced(reason)),
        K::RequestTimedOut { peer, api, .. } => format!("{api} request to {peer} timed out"),
        _ => kafka::describe(kind).unwrap_or_else(|| state::describe(system, kind)),
    }
}

/// Names a frame. Its number, size and connection are left to the event's fields.
fn frame(info: &FrameInfo) -> String {
    // A message of HTTP may take several frames, and only the first has the method.
    let is_continuation = info.protocol == Protocol::Http && info.api.as_str() == "unknown";
    let api = if is_continuation { "more of the HTTP" } else { info.api.as_str() };
    format!("{api} {}", if info.response { "response" } else { "request" })
}

/// Writes a variant such as `PeerClosed` as `peer closed`.
fn spaced(variant: &impl std::fmt::Debug) -> String {
    let mut text = String::new();
    for letter in format!("{variant:?}").chars() {
        text.extend((letter.is_uppercase() && !text.is_empty()).then_some(' '));
        text.push(letter.to_ascii_lowercase());
    }
    text
}

/// Rewords the differences between two states, and omits those that are only one of order.
pub(crate) fn reword_changes(changes: Vec<Change>) -> Vec<Change> {
    changes.into_iter().map(kafka::reword_change).filter(|change| change.before != change.after).collect()
}

#[cfg(test)]
mod tests {
    use trace::{BrokerList, GroupState, Name};

    use super::*;
    use crate::model::tests::{TraceBuilder, orders};

    #[test]
    fn terse_events_are_described_in_plain_words() {
        let (peer, api, protocol) = (Name::new("zk-1"), Name::new("ping"), Protocol::ZooKeeper);
        let ping = FrameInfo { connection: 4, peer, api, correlation: -2, bytes: 12, protocol, response: false };
        let (group, state) = (Name::new("mail"), GroupState::PreparingRebalance);
        let isr = BrokerList::new([3, 1]);
        for (kind, text) in [
            (EventKind::FrameSent(ping), "sent ping request to zk-1"),
            (EventKind::NodeStopped { reason: trace::StopReason::PowerLoss }, "stops: power loss"),
            (EventKind::ZabProposed { zxid: 0x1_0000_0039 }, "proposes change 57 of epoch 1"),
            (
                EventKind::GroupStateChanged { group, state, generation: 2, members: 1 },
                "group mail is preparing a rebalance, generation 2, 1 member",
            ),
            (
                EventKind::BecameLeader { partition: orders(), leader_epoch: 1, log_end: 9, isr, partition_epoch: 0 },
                "leads orders/0 from offset 9, epoch 1, in sync: 1, 3",
            ),
        ] {
            assert_eq!(describe_kind(System::Kafka, &kind), text);
        }
    }

    #[test]
    fn the_end_of_a_fault_names_its_kind_and_target() {
        let mut builder = TraceBuilder::new();
        let began = builder.fault("killed", "kill-client", "billing-0");
        builder.emit("world", began, EventKind::FaultEnded { fault: Name::new("killed") });
        let model = builder.model();
        assert_eq!(model.describe(model.events().last().unwrap()), "the fault ends: kill-client billing-0");
    }

    #[test]
    fn a_change_of_the_isr_is_sorted_and_a_mere_reordering_is_omitted() {
        let change = |field, before: &str, after: &str| Change {
            subject: "email/0".into(),
            field,
            before: before.into(),
            after: after.into(),
        };
        let changes = vec![change("ISR", "2,3,1", "3,1"), change("ISR", "2,1", "1,2"), change("leader", "2", "-")];
        let expected = [change("in sync", "1, 2, 3", "1, 3"), change("leader", "broker-2", "none")];
        assert_eq!(reword_changes(changes), expected);
    }
}
