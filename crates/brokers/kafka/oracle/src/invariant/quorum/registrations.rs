//! Part of `quorum` (O22): tracks the brokers' registrations, and checks that a broker that registers after an unclean
//! shutdown is no eligible leader replica any more.
//!
//! Sources: KIP-966.
//! Legal: a process that is killed after it has closed its logs, or before it has led or followed any partition.

use judge::{Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, Partition, broker_id};

use crate::judge::EventContext;

#[derive(Default)]
struct Broker {
    /// The highest broker epoch that a controller has committed.
    stored_epoch: i64,
    /// The broker epoch of the latest process, once that knows it.
    own_epoch: Option<i64>,
    /// The broker epoch of the latest controlled shutdown.
    shutdown_epoch: Option<i64>,
    /// The unclean shutdown that the next registration must report.
    unclean_stop: Option<EventId>,
    /// The epoch of the latest committed registration, and the partitions for which the broker stayed eligible.
    eligible_for: (i64, Vec<Partition>),
}

#[derive(Default)]
pub(super) struct Registrations {
    brokers: Map<i32, Broker>,
    /// The nodes whose current process has led or followed a partition, and so has deleted its clean-shutdown marker.
    serving: Set<Name>,
}

impl Registrations {
    /// The broker epoch that the broker's latest process sends in its fetches, once it has one.
    pub fn own_epoch(&self, broker: i32) -> Option<i64> {
        self.brokers.get(&broker)?.own_epoch
    }

    /// The broker epoch that the controller knows.
    pub fn stored_epoch(&self, broker: i32) -> i64 {
        self.brokers.get(&broker).map_or(0, |broker| broker.stored_epoch)
    }

    /// Whether the broker has begun a controlled shutdown, and has not registered again since.
    pub fn is_stopping(&self, broker: i32) -> bool {
        self.brokers.get(&broker).is_some_and(|it| it.shutdown_epoch >= Some(it.stored_epoch).max(it.own_epoch))
    }

    /// Records that the node has lost its clean-shutdown marker, and possibly records.
    pub fn forget(&mut self, node: Name, event: EventId) {
        if let Some(broker) = self.broker_on(node) {
            broker.unclean_stop = Some(event);
        }
    }

    fn broker_on(&mut self, node: Name) -> Option<&mut Broker> {
        Some(self.brokers.entry(broker_id(node)?).or_default())
    }

    pub fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. } => _ = self.serving.insert(event.node),
            EventKind::NodeStopped { .. } => {
                let has_closed_logs = ctx.world.node(event.node).is_some_and(|node| node.closed_logs);
                if self.serving.remove(&event.node) && !has_closed_logs {
                    self.forget(event.node, event.id);
                }
            }
            EventKind::NodeStarted { .. } => self.broker_on(event.node).into_iter().for_each(|it| it.own_epoch = None),
            EventKind::BrokerRegistered { broker_epoch, .. } => self.on_registered(ctx, *broker_epoch, findings),
            EventKind::RegistrationStored { broker, broker_epoch, eligible_for } => {
                let broker = self.brokers.entry(*broker).or_default();
                broker.stored_epoch = broker.stored_epoch.max(*broker_epoch);
                broker.eligible_for = (*broker_epoch, eligible_for.to_vec());
            }
            EventKind::BrokerUnfenced { broker, broker_epoch } => {
                let broker = self.brokers.entry(*broker).or_default();
                broker.stored_epoch = broker.stored_epoch.max(*broker_epoch);
            }
            EventKind::ControlledShutdownBegan { broker, broker_epoch } => {
                self.brokers.entry(*broker).or_default().shutdown_epoch = Some(*broker_epoch);
            }
            _ => {}
        }
    }

    fn on_registered(&mut self, ctx: &EventContext, broker_epoch: i64, findings: &mut Findings) {
        let Some(broker) = self.broker_on(ctx.event.node) else { return };
        broker.own_epoch = Some(broker_epoch);
        let (Some(stop), (stored_epoch, partitions)) = (broker.unclean_stop.take(), &broker.eligible_for) else {
            return;
        };
        if let Some(partition) = partitions.first().filter(|_| *stored_epoch == broker_epoch) {
            let summary = format!(
                "{partition}: {} has registered after an unclean shutdown, and is still an eligible leader replica",
                ctx.event.node
            );
            let draft = ViolationDraft::at(ctx.event, Some(*partition), "elr/unclean-shutdown", summary);
            findings.raise(draft.with_evidence([stop]));
        }
    }
}
