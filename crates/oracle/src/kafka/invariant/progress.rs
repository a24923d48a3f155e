//! Part of liveness: after everything is healed, every producer that has something to send gets at least one record acknowledged.
//!
//! One that stands still sends nothing, so no record of its is missing: only its silence shows that its buffer leaked, or that it waits
//! for what never comes. (A consumer that stands still lags, which liveness sees by itself.)

use trace::{Event, EventId, EventKind, EventRange, Name};

use crate::Context;
use crate::finding::{Charge, Findings};
use crate::kafka::fold::World;
use crate::kafka::records::Records;
use crate::sparse::Table;

#[derive(Default)]
pub(super) struct Progress {
    /// When each producer last had a record acknowledged.
    acked: Table<Name, (u64, EventId)>,
}

impl Progress {
    pub fn observe(&mut self, range: EventRange<'_>) {
        let event = range.first();
        if let EventKind::RecordAcked { .. } = event.kind {
            self.acked.insert(event.node, (event.at, range.last_id()));
        }
    }

    /// The clients have stopped.
    pub fn conclude(
        &self,
        world: &World,
        records: &Records,
        context: &Context,
        event: &Event,
        findings: &mut Findings,
    ) {
        let Some(settle) = world.settle_at else { return };
        for (name, facts) in &context.clients {
            // Services publish in the first half of settle.
            let has_work = facts.interval_ns > 0 && facts.interval_ns.saturating_mul(2) <= context.bounds.settle_ns / 2;
            let runs = world.node(*name).is_some_and(|node| node.alive);
            let Some(sender) = records.senders.get(name).filter(|_| has_work && runs) else { continue };
            let used = sender.records.iter().filter(|(_, record)| record.sent != EventId::ROOT);
            let mut used = used.map(|(_, record)| records.partition(record.partition));
            if used.all(|partition| world.is_deleted(partition)) {
                continue;
            }
            findings.fact();
            let last = self.acked.get(name).copied().unwrap_or((0, EventId::ROOT));
            if last.0 < settle {
                let summary = format!(
                    "{name} got no record acknowledged since everything was healed; the last one was at {:.3} s",
                    last.0 as f64 / 1e9
                );
                findings.raise(Charge::at(event, None, "stands-still", summary).proven_by([last.1]));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::kafka::story::Story;

    #[test]
    fn a_producer_goes_on_after_healing() {
        // buffer-memory-leak.
        let story = || {
            let mut story = Story::of("liveness");
            story.publishes_every(1).sent(0).produce(1, 1).acked(0, 0).settle().wait(31);
            story
        };
        story().verify().fires(&["stands-still"]);
        story().sent(1).failed(1).verify().fires(&["stands-still"]);
        story().sent(1).acked(1, 1).verify().quiet();
        story().kill_client("order-service-0").verify().quiet();
        // It publishes too seldom to have something to send.
        story().publishes_every(20).verify().quiet();
    }
}
