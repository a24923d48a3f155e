//! Finds the transactions that a working coordinator must abort or complete.

use plan::TRANSACTIONS_TOPIC;
use sorted::Map;
use trace::{Event, EventId, EventKind, Name, Partition, TransactionState};

use super::partitions::WorkingLeader;
use super::{Kind, Recovery, View};

/// A transaction that is ongoing or prepared.
struct OpenTransaction {
    is_prepared: bool,
    partitions: Box<[Partition]>,
    /// The first event with this state, and the last.
    began: EventId,
    stored: EventId,
    coordinator: Name,
}

/// The open transactions, by `transactional.id`.
#[derive(Default)]
pub(super) struct Transactions(Map<Name, OpenTransaction>);

impl Transactions {
    pub fn observe(&mut self, event: &Event) {
        let EventKind::TransactionStored { id, state, partitions, .. } = &event.kind else { return };
        let before = self.0.remove(id);
        let is_prepared = match state {
            TransactionState::Ongoing => false,
            TransactionState::PrepareCommit | TransactionState::PrepareAbort => true,
            _ => return,
        };
        let began = before.filter(|it| !it.is_prepared && !is_prepared).map_or(event.id, |it| it.began);
        let (partitions, stored, coordinator) = (partitions.clone(), event.id, event.node);
        self.0.insert(*id, OpenTransaction { is_prepared, partitions, began, stored, coordinator });
    }

    pub fn check(&self, view: &View, out: &mut Vec<Recovery>) {
        if self.0.is_empty() {
            return;
        }
        let topic = Name::new(TRANSACTIONS_TOPIC);
        let count = view.world.current().filter(|(_, fold)| fold.partition.topic == topic).count() as i32;
        // A coordinator has one connection to each leader, on which every other transaction's markers may time out first.
        let markers_ns = view.spec.marker_retry_ns * self.0.len() as u64;
        for (id, transaction) in self.0.iter() {
            let Some(index) = state::partition_for(id.as_str(), count) else { return };
            let recovery = transaction.check(view, Partition { topic, index }, markers_ns);
            out.extend(recovery.map(|it| it.of_node(*id).with_evidence(transaction.stored)));
        }
    }
}

impl OpenTransaction {
    fn check(&self, view: &View, state_partition: Partition, markers_ns: u64) -> Option<Recovery> {
        let (coordinator, mut ready, mut takes) = writable(view, state_partition)?;
        // A new coordinator reports every open transaction. Its predecessor may have completed this one unreported.
        let elected = view.world.partition(state_partition)?.newest_term()?.event;
        if view.name(coordinator.replica.broker) != self.coordinator || self.stored < elected {
            return None;
        }
        let mut version = coordinator.decision.event.max(self.began);
        if !self.is_prepared {
            let recovery = Recovery::new(Kind::TransactionNotAborted, ready).taking(takes + view.spec.transaction_ns?);
            return (!view.health.has_clock_offsets).then_some(Recovery { version: version.0, ..recovery });
        }
        let mut slowest = 0;
        for partition in &self.partitions {
            let (leader, commits, commit_takes) = writable(view, *partition)?;
            let linked = view.reaches_since(self.coordinator, leader.replica.broker)?;
            (ready, slowest) = (ready.max(commits).max(linked), commit_takes.max(slowest));
            version = version.max(leader.decision.event);
        }
        takes += slowest + markers_ns;
        Some(Recovery { version: version.0, ..Recovery::new(Kind::TransactionNotCompleted, ready).taking(takes) })
    }
}

/// The partition's leader, the time from which it must commit records, and the time that a commit may take.
fn writable<'a>(view: &View<'a>, partition: Partition) -> Option<(WorkingLeader<'a>, u64, u64)> {
    let fold = view.world.partition(partition).filter(|fold| view.exists(fold))?;
    let leader = view.working_leader(fold)?;
    let (ready, takes) = view.commits_at(fold, &leader)?;
    Some((leader, ready, takes))
}
