//! `single-active-consumer` (Q2): reports a queue with `x-single-active-consumer` that turns to another consumer without
//! a reason.
//!
//! Sources: RabbitMQ's guide on consumers.
//! Legal: the active consumer is gone or has cancelled, even if it still holds messages; it holds nothing, and since its last
//! message a broker has stopped or lost another, or the queue has got a new leader, or consumers have priorities.

use judge::{Findings, ViolationDraft};
use plan::{Queue, Value};
use sorted::Map;
use trace::{Event, EventId, EventKind, Name};

use crate::judge::QueueOracle;
use crate::ledger::Ledger;

#[derive(Default)]
pub(super) struct SingleActiveConsumer {
    /// The consumer that got the last message and that event, by queue and by the broker of a copy without Raft.
    active: Map<(Name, Option<Name>), (u64, EventId)>,
    /// The last event at which a broker has lost another or has stopped, or a queue has got a leader or taken a message back.
    last_disruption: EventId,
}

pub(crate) fn is_enabled(queue: &Queue) -> bool {
    queue.arguments.get("x-single-active-consumer") == Some(&Value::Boolean(true))
}

impl QueueOracle for SingleActiveConsumer {
    fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) {
        let is_broker_stop =
            matches!(event.kind, EventKind::NodeStopped { .. }) && trace::broker_id(event.node).is_some();
        if is_broker_stop
            || matches!(
                event.kind,
                EventKind::PeerStatusChanged { reachable: false, .. }
                    | EventKind::QueueLeaderStarted { .. }
                    | EventKind::MessageRequeued { by_consumer: false, .. }
            )
        {
            self.last_disruption = event.id;
        }
        let EventKind::MessageAssigned { queue, consumer: id @ 1.., change, .. } = event.kind else { return };
        let state = ledger.state.queueing.queues.get(&queue);
        let Some(state) = state.filter(|_| ledger.context.queue(queue).is_some_and(is_enabled)) else { return };
        findings.count_check();
        let previous = self.active.insert((queue, (change == 0).then_some(event.node)), (id, event.id));
        let rival = previous.filter(|(previous, _)| *previous != id && state.consumers.contains_key(previous));
        let Some((previous, assigned)) = rival else {
            findings.count_occasion("two-active", false);
            return;
        };
        let active = &state.consumers[&previous];
        let is_busy = state.copy_of(event.node, change).is_some_and(|it| it.unacked.values().any(|id| *id == previous));
        let has_priorities = !ledger.context.programs.is_empty()
            || ledger.context.router.consumers.iter().flat_map(|it| &it.subscriber).any(|it| it.priority.is_some());
        let is_excused = !is_busy && (self.last_disruption > assigned || has_priorities);
        if !findings.count_occasion("two-active", is_excused) {
            let other = state.consumers.get(&id).map_or(format!("consumer {id}"), |it| it.client.to_string());
            let summary = format!("{queue}: {other} gets a message, although {} is the active consumer", active.client);
            findings.raise(ViolationDraft::at(event, None, "two-active", summary).with_evidence([assigned]));
        }
    }
}
