//! Folds the parts of the cluster's metadata that only the deadlines need.

use judge::RecoverySpec;
use sorted::{Map, Set};
use trace::{BrokerList, Event, EventId, EventKind, Name, Partition, broker_id};

use crate::fold::{PartitionFold, World};
use crate::sparse::Table;

/// A reassignment in progress.
pub(super) struct Reassignment {
    pub event: EventId,
    pub removing: BrokerList,
}

#[derive(Default)]
pub(super) struct Metadata {
    reassignments: Map<Partition, Reassignment>,
    /// Each partition's ELR or, if that is empty, its last known leader; and the decision that they belong to.
    eligible: Map<Partition, (BrokerList, EventId)>,
    /// The same for the decision that is reported next.
    next_eligible: Option<BrokerList>,
    /// The last registration of each broker.
    registrations: Map<i32, EventId>,
    /// The topics whose replication may be throttled.
    throttled: Set<Name>,
    /// The partitions of `__consumer_offsets` that each broker has loaded.
    loaded: Set<(Name, Partition)>,
    /// The broker of each ZooKeeper session.
    sessions: Map<u64, i32>,
    /// The last event at which each broker stopped, was fenced or lost its session.
    departures: Map<i32, EventId>,
    /// The last event at which each broker joined or left the ISR of a partition.
    isr_changes: Table<(Partition, i32), EventId>,
}

impl Metadata {
    pub fn observe(&mut self, event: &Event, spec: &RecoverySpec) {
        let Event { id: event, node, ref kind, .. } = *event;
        match *kind {
            EventKind::ReplicasPlaced { partition, adding, removing, .. } => {
                self.reassignments.remove(&partition);
                if !adding.is_empty() || !removing.is_empty() {
                    self.reassignments.insert(partition, Reassignment { event, removing });
                }
            }
            EventKind::EligibleReplicasStored { eligible, last_known, .. } => {
                self.next_eligible = Some(if eligible.is_empty() { last_known } else { eligible });
            }
            EventKind::LeadershipDecided { partition, .. } => {
                self.eligible.extend(self.next_eligible.take().map(|replicas| (partition, (replicas, event))));
            }
            EventKind::FaultBegan { fault, .. } => self.throttled.extend(spec.throttles.get(&fault).copied()),
            EventKind::CoordinatorLoaded { partition, .. } => _ = self.loaded.insert((node, partition)),
            EventKind::CoordinatorUnloaded { partition, .. } => _ = self.loaded.remove(&(node, partition)),
            EventKind::BrokerRegistered { session, .. } => {
                let Some(broker) = broker_id(node) else { return };
                self.sessions.insert(session, broker);
                self.registrations.insert(broker, event);
            }
            EventKind::NodeStopped { .. } => {
                self.loaded.retain(|(broker, _)| *broker != node);
                self.departures.extend(broker_id(node).map(|broker| (broker, event)));
            }
            EventKind::BrokerFenced { broker, .. } => _ = self.departures.insert(broker, event),
            EventKind::SessionEnded { session, .. } => {
                self.departures.extend(self.sessions.remove(&session).map(|broker| (broker, event)));
            }
            _ => {}
        }
    }

    /// Takes an event, and the state before it.
    pub fn observe_isr(&mut self, event: &Event, world: &World) {
        let (EventKind::LeadershipDecided { partition, isr, .. } | EventKind::IsrChanged { partition, isr, .. }) =
            event.kind
        else {
            return;
        };
        let Some(before) = world.partition(partition).and_then(|fold| fold.decided) else { return };
        for broker in isr.iter().chain(before.isr.iter()).filter(|id| isr.contains(*id) != before.isr.contains(*id)) {
            self.isr_changes.insert((partition, broker), event.id);
        }
    }

    /// The last event at which the partition began a leader epoch, or the follower joined or left its ISR.
    pub fn follower_changed(&self, fold: &PartitionFold, follower: i32) -> Option<EventId> {
        self.isr_changes.get(&(fold.partition, follower)).copied().max(fold.newest_term().map(|term| term.event))
    }

    /// The replicas outside the ISR that the controller may elect (KIP-966). `elected` is the controller's election.
    pub fn eligible_replicas(&self, fold: &PartitionFold, elected: EventId) -> impl Iterator<Item = i32> {
        let known = self.eligible.get(&fold.partition).filter(|it| fold.decided.is_some_and(|last| last.event == it.1));
        known.into_iter().flat_map(move |(replicas, decided)| {
            // An earlier controller may have removed a restarted broker without reporting it.
            replicas.iter().filter(move |id| *decided > elected || self.registrations.get(id) < Some(decided))
        })
    }

    pub fn reassignment(&self, fold: &PartitionFold) -> Option<&Reassignment> {
        self.reassignments.get(&fold.partition).filter(|it| Some(it.event) > fold.recreated)
    }

    pub fn is_throttled(&self, topic: Name) -> bool {
        self.throttled.contains(&topic)
    }

    pub fn has_loaded(&self, broker: Name, partition: Partition) -> bool {
        self.loaded.contains(&(broker, partition))
    }

    /// The last event at which the broker stopped, was fenced or lost its session.
    pub fn left_at(&self, broker: i32) -> Option<EventId> {
        self.departures.get(&broker).copied()
    }
}
