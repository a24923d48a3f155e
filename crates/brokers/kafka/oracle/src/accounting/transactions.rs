//! Tracks transactions from their producers' side: how each ended, and why it was aborted.

use judge::{AbortReason, Context};
use sorted::Set;
use trace::{Event, EventId, EventKind, Name};

use crate::sparse::Table;

struct Transaction {
    id: Name,
    began: EventId,
    /// The producer's `TransactionEnded` event, and whether the transaction was committed.
    result: Option<(EventId, bool)>,
    /// The first error or timeout.
    failure: Option<AbortReason>,
    /// Whether another producer on the same node also had a transaction open. Events do not say which of the two a
    /// record belongs to.
    overlaps: bool,
}

/// The transactions of each node, oldest first.
#[derive(Default)]
pub(super) struct Transactions {
    by_node: Table<Name, Vec<Transaction>>,
    /// The node that began the last transaction of each `transactional.id`.
    owners: Table<Name, Name>,
    has_markers: bool,
    programs: Set<Name>,
}

impl Transactions {
    pub fn new(context: &Context) -> Transactions {
        Transactions { programs: context.programs.clone(), ..Transactions::default() }
    }

    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::TransactionBegan { id } => {
                let all = self.by_node.entry(event.node).or_default();
                let other = all.last_mut().filter(|last| last.id != *id && last.result.is_none());
                let overlaps = other.map(|other| other.overlaps = true).is_some();
                // A program may have a pool of producers, of which an earlier one is still in its transaction.
                let has_pool = self.programs.contains(&event.node) && all.last().is_some_and(|last| last.overlaps);
                let overlaps = overlaps || has_pool;
                all.push(Transaction { id: *id, began: event.id, result: None, failure: None, overlaps });
                self.owners.insert(*id, event.node);
            }
            EventKind::TransactionEnded { id, committed } => {
                if let Some(transaction) = self.last(event.node, |it| it.id == *id) {
                    transaction.result = Some((event.id, *committed));
                }
            }
            EventKind::TransactionTimedOut { id, timeout_ms } => {
                let owner = self.owners.get(id).copied();
                if let Some(transaction) = owner.and_then(|owner| self.last(owner, |it| it.id == *id)) {
                    // The timeout overrides the producer's earlier errors, which result from the same outage.
                    transaction.failure = Some(AbortReason::TimedOut(*timeout_ms));
                }
            }
            EventKind::RecordFailed { error, .. }
            | EventKind::RecordUnknown { error, .. }
            | EventKind::ClientFailed { error } => {
                // TRANSACTION_ABORTED is the result of an abort, never its reason.
                if let Some(last) = self.last(event.node, |_| true).filter(|it| it.result.is_none())
                    && error.as_str() != "TRANSACTION_ABORTED"
                {
                    last.failure.get_or_insert(AbortReason::Error(*error));
                }
            }
            EventKind::TransactionMarked { .. } => self.has_markers = true,
            _ => {}
        }
    }

    fn last(&mut self, node: Name, matches: impl Fn(&Transaction) -> bool) -> Option<&mut Transaction> {
        self.by_node.get_mut(&node)?.iter_mut().rfind(|it| matches(it))
    }

    /// Whether no transaction began.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.by_node.is_empty()
    }

    /// Whether the brokers report their transaction markers. Apache Kafka's own processes do not.
    pub fn has_markers(&self) -> bool {
        self.has_markers
    }

    /// How many transactions began, and how many were committed.
    pub fn counts(&self) -> (u64, u64) {
        let all = self.by_node.values().flatten();
        let committed = all.clone().filter(|it| it.result.is_some_and(|(_, committed)| committed));
        (all.count() as u64, committed.count() as u64)
    }

    /// The transaction that was open at `sent`.
    fn open_at(&self, node: Name, sent: EventId) -> Option<&Transaction> {
        let all = self.by_node.get(&node)?;
        let last = all[..all.partition_point(|it| it.began < sent)].last()?;
        (!last.overlaps && last.result.is_none_or(|(ended, _)| ended > sent)).then_some(last)
    }

    /// Whether the producer saw the transaction of the record sent at `sent` commit; `None` if it got no result.
    pub fn is_committed(&self, node: Name, sent: EventId) -> Option<bool> {
        self.open_at(node, sent)?.result.map(|(_, committed)| committed)
    }

    /// Why the transaction of the record sent at `sent` was aborted.
    pub fn abort_reason(&self, node: Name, sent: EventId) -> AbortReason {
        match self.open_at(node, sent) {
            Some(Transaction { failure: Some(reason), .. }) => *reason,
            Some(Transaction { result: None, .. }) => AbortReason::Abandoned,
            _ => AbortReason::Requested,
        }
    }
}
