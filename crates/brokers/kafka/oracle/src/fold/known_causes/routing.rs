//! The causes that send requests to the wrong broker or address: `late-update-metadata` and `old-address`.

use plan::{Effect, TRANSACTIONS_TOPIC};
use sorted::{Map, Set};
use trace::{
    Event, EventId, EventKind, FaultTarget, FrameInfo, Name, NodeName, Partition, Phase, TransactionState, broker_id,
};

use super::Violation;
use crate::fold::{PartitionFold, TransactionStatus, World};

/// The time after healing in which a client may still try a former address, in nanoseconds.
const ADDRESS_REFRESH: u64 = 15_000_000_000;

#[derive(Default)]
pub(super) struct Routing {
    /// By connection, the event that caused the UpdateMetadata request in flight.
    requests: Map<u32, EventId>,
    caches: Map<Name, MetadataCache>,
    /// The clients that still connect to a broker's former address long after settle began, each with that broker.
    old_addresses: Set<(Name, Name)>,
    /// By topic, the operator that is to create it.
    creators: Map<Name, Name>,
}

/// The parts of a broker's metadata that a late request may have overwritten.
#[derive(Default)]
struct MetadataCache {
    /// The newest connection on which the broker got an UpdateMetadata request.
    connection: u32,
    /// Partitions with the leader epoch that the broker may have forgotten. The next epoch is sent to it again.
    stale_partitions: Set<(Partition, i32)>,
    /// The brokers that registered while the request was delayed. Every request lists all brokers.
    stale_brokers: Vec<i32>,
}

impl MetadataCache {
    fn lacks_leader_of(&self, fold: &PartitionFold) -> bool {
        fold.decided.is_some_and(|decided| {
            self.stale_partitions.contains(&(fold.partition, decided.epoch))
                || self.stale_brokers.contains(&decided.leader)
        })
    }
}

impl Routing {
    pub fn note_creator(&mut self, event: &Event) {
        if let EventKind::FaultBegan { fault, kind, target: FaultTarget::Topic { name, .. } } = &event.kind
            && kind.as_str() == "create-topic"
        {
            self.creators.insert(*name, NodeName::operator(fault.as_str()).name());
        }
    }

    /// Discards the state of a process that has ended.
    pub fn forget(&mut self, node: Name) {
        self.caches.remove(&node);
        self.old_addresses.retain(|(client, _)| *client != node);
    }
}

impl World {
    /// Applies an event of the network, which the oracles do not get.
    #[inline]
    pub fn apply_transport(&mut self, event: &Event) {
        let is_update = |info: &FrameInfo| !self.is_kraft && !info.response && info.api.as_str() == "UpdateMetadata";
        match &event.kind {
            _ if !self.has_faults => {}
            EventKind::FrameSent(info) if is_update(info) => {
                let built = if event.cause == EventId::ROOT { event.id } else { event.cause };
                self.causes.routing.requests.insert(info.connection, built);
            }
            EventKind::FrameDelivered(info) if is_update(info) => self.on_update_metadata(event, info.connection),
            EventKind::FrameDelivered(info) if !self.causes.routing.old_addresses.is_empty() => {
                self.causes.routing.old_addresses.remove(&(event.node, info.peer));
            }
            EventKind::ConnectFailed { peer, .. } if broker_id(event.node).is_none() => {
                let is_late = self.settle_at.is_some_and(|at| at + ADDRESS_REFRESH < event.at)
                    && self.phase == Some(Phase::Settle);
                if is_late && self.node(*peer).is_some_and(|it| it.alive && it.moved.is_some()) {
                    self.causes.routing.old_addresses.insert((event.node, *peer));
                }
            }
            _ => {}
        }
    }

    fn on_update_metadata(&mut self, event: &Event, connection: u32) {
        let built = self.causes.routing.requests.remove(&connection).unwrap_or(event.cause);
        let mut cache = self.causes.routing.caches.remove(&event.node).unwrap_or_default();
        cache.stale_brokers.clear();
        if connection < cache.connection {
            let changed = self.current().filter(|(_, fold)| fold.has_new_leader_since(built));
            cache.stale_partitions.extend(changed.filter_map(|(_, fold)| Some((fold.partition, fold.decided?.epoch))));
            let is_new = |id: &i32| self.broker(*id).is_some_and(|node| node.registration > built);
            cache.stale_brokers.extend(self.brokers.keys().copied().filter(is_new));
        }
        cache.connection = cache.connection.max(connection);
        self.causes.routing.caches.insert(event.node, cache);
    }

    /// The outcome of a prepared transaction whose marker cannot reach `partition`, because its coordinator has applied a
    /// late UpdateMetadata request. No record is lost then, and `liveness` reports the transaction that does not complete.
    pub fn misrouted_outcome(&self, producer_id: i64, partition: Partition) -> Option<TransactionStatus> {
        let transaction = self.transactions.get(producer_id).filter(|it| it.partitions.contains(&partition))?;
        let outcome = match transaction.state {
            TransactionState::PrepareCommit => TransactionStatus::Committed,
            TransactionState::PrepareAbort => TransactionStatus::Aborted,
            _ => return None,
        };
        let coordinator = self.partition(self.coordinator_partition(TRANSACTIONS_TOPIC, transaction.id)?)?.leader()?;
        let mut caches = self.causes.routing.caches.iter();
        let (_, cache) = caches.find(|(node, _)| broker_id(**node) == Some(coordinator.broker))?;
        cache.lacks_leader_of(self.partition(partition)?).then_some(outcome)
    }

    /// Like [`World::transaction_status`], but an open transaction has its [`World::misrouted_outcome`].
    pub fn eventual_transaction_status(&self, partition: Partition, offset: i64) -> Option<TransactionStatus> {
        let misrouted = || self.misrouted_outcome(self.batch_at(partition, offset)?.producer_id, partition);
        match self.transaction_status(partition, offset)? {
            TransactionStatus::Open => misrouted().or(Some(TransactionStatus::Open)),
            ended => Some(ended),
        }
    }
}

impl PartitionFold {
    /// Whether the current leader epoch has replaced another one, or a deleted topic, after `event`.
    fn has_new_leader_since(&self, event: EventId) -> bool {
        let Some(decided) = self.decided.filter(|it| it.epoch > 0 || self.recreated.is_some()) else { return false };
        self.terms.iter().find(|term| term.epoch == decided.epoch).map_or(decided.event, |term| term.event) > event
    }
}

impl Violation<'_> {
    pub(super) fn by_late_metadata(&self) -> Option<String> {
        self.needed_partitions().find_map(|fold| {
            let partition = fold.partition;
            let (broker, _) = self.world.causes.routing.caches.iter().find(|(_, cache)| cache.lacks_leader_of(fold))?;
            Some(format!("{broker} has applied an UpdateMetadata request that is older than the leader of {partition}"))
        })
    }

    pub(super) fn by_old_address(&self) -> Option<String> {
        let routing = &self.world.causes.routing;
        let missing = self.draft.partition.filter(|partition| self.world.partition(*partition).is_none());
        let creator = missing.and_then(|partition| routing.creators.get(&partition.topic)).copied();
        let is_needed = |client: Name| self.clients().chain(creator).any(|needed| needed == client);
        if let Some((client, broker)) = routing.old_addresses.iter().find(|(client, _)| is_needed(*client)) {
            return Some(format!("{client} knows only the former address of {broker}"));
        }
        if self.effect == Effect::Leadership {
            return None;
        }
        // With KRaft, a new address starts a new leader epoch.
        self.needed_partitions().filter(|_| !self.world.is_kraft).find_map(|fold| {
            let (leader, epoch) = fold.decided.map(|decided| (decided.leader, decided.epoch))?;
            let term = fold.terms.iter().find(|term| term.epoch == epoch)?;
            self.world.broker(leader)?.moved.filter(|moved| *moved > term.event)?;
            self.needed_replica(fold, &fold.assigned.iter().filter(|id| *id != leader).collect::<Vec<_>>())?;
            Some(format!("broker {leader} has a new address, which followers learn with the next leader epoch"))
        })
    }
}
