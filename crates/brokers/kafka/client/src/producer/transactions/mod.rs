//! Runs a producer's transactions and sends their coordinator requests (KIP-98, KIP-447). With transactions version 2,
//! partition leaders add their partitions to the transaction, and each transaction has its own epoch (KIP-890).

mod requests;
mod state;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use host::{Address, Time};
use sorted::{Map, Set};
use trace::{EventKind, Name, Partition};
use wire::kafka::{ErrorCode, Request, Response};

use self::requests::{
    add_offsets, add_partitions, commit_offsets, end_txn, error_of, find_coordinator, init_producer_id,
};
pub(crate) use self::state::TransactionState;
use super::Shared;
use super::sequences::ProducerIdAndEpoch;
use crate::consumer::{CommitOffset, GroupMetadata};
use crate::error::TransactionError;
use crate::network::{Failure, FailureReason, Reply, timeout_at};

/// The short retry delay while the previous transaction is still completing (as in Java's client).
const CONCURRENT_TRANSACTIONS_BACKOFF: Duration = Duration::from_millis(20);

/// The transaction state of a producer with a `transactional.id`.
pub(super) struct TransactionManager {
    id: Name,
    timeout: Duration,
    state: Cell<TransactionState>,
    /// Whether a partition or a group's offsets may have been added to the open transaction, which then needs EndTxn.
    transaction_started: Cell<bool>,
    /// Whether AddPartitionsToTxn is in progress.
    adding_partitions: Cell<bool>,
    /// Coordinator node ids by key: `(true, transactional id)` or `(false, group id)`.
    coordinators: RefCell<Map<(bool, Name), i32>>,
}

impl TransactionManager {
    pub(super) fn new(id: Name, timeout: Duration) -> TransactionManager {
        TransactionManager {
            id,
            timeout,
            state: Cell::new(TransactionState::Uninitialized),
            transaction_started: Cell::new(false),
            adding_partitions: Cell::new(false),
            coordinators: RefCell::default(),
        }
    }

    /// Checks that records may be sent now.
    ///
    /// # Errors
    /// If no transaction is open, or it can only be aborted.
    pub(super) fn check_can_send(&self) -> Result<(), TransactionError> {
        self.state.get().check_open()
    }

    pub(super) fn fatal_error(&self) -> Option<Name> {
        match self.state.get() {
            TransactionState::FatalError(error) => Some(error),
            _ => None,
        }
    }

    pub(super) fn set_fatal_error(&self, error: Name) {
        self.state.set(TransactionState::FatalError(error));
    }

    /// Records an abortable error.
    fn fail(&self, reason: Name) {
        self.state.set(self.state.get().fail(reason));
    }
}

/// The key by which a coordinator is looked up.
#[derive(Clone, Copy)]
enum CoordinatorKey {
    /// A `transactional.id`.
    Transaction(Name),
    /// A `group.id`.
    Group(Name),
}

impl Shared {
    fn transaction_manager(&self) -> Result<&TransactionManager, TransactionError> {
        self.transactions.as_ref().ok_or(TransactionError::Misused("the producer has no transactional.id"))
    }

    /// Applies a coordinator's error, and returns the error for the caller.
    fn handle_coordinator_error(&self, transactions: &TransactionManager, error: ErrorCode) -> TransactionError {
        transactions
            .state
            .set(transactions.state.get().on_error(error, self.config.client.library.supports_transactions_v2()));
        match transactions.state.get() {
            TransactionState::FatalError(error) => {
                if self.config.is_librdkafka() {
                    self.raise_fatal_error(error);
                } else {
                    self.host.emit(self.last_cause.get(), EventKind::ClientFailed { error });
                }
                TransactionError::Over(error)
            }
            _ => TransactionError::Failed(Name::new(error.name())),
        }
    }

    fn producer(&self) -> Result<ProducerIdAndEpoch, TransactionError> {
        self.core.borrow().id_and_epoch.ok_or(TransactionError::Misused("init_transactions comes first"))
    }

    /// Gets the producer id, which aborts any open transaction of an earlier producer with this `transactional.id`.
    pub(super) async fn init_transactions(&self, timeout: Duration) -> Result<(), TransactionError> {
        let transactions = self.transaction_manager()?;
        if transactions.state.get() != TransactionState::Uninitialized {
            return Err(TransactionError::Misused("init_transactions comes once"));
        }
        self.request_producer_id(transactions, None, self.host.now() + timeout).await?;
        transactions.state.set(TransactionState::Ready);
        Ok(())
    }

    async fn request_producer_id(
        &self,
        transactions: &TransactionManager,
        current: Option<ProducerIdAndEpoch>,
        deadline: Time,
    ) -> Result<(), TransactionError> {
        let request = init_producer_id(transactions.id, transactions.timeout, current);
        let reply = self
            .call_coordinator(transactions, CoordinatorKey::Transaction(transactions.id), request, deadline)
            .await?;
        let Some(Response::InitProducerId(response)) = reply.response else {
            unreachable!("the response matches the request")
        };
        let id_and_epoch = ProducerIdAndEpoch { id: response.producer_id.0, epoch: response.producer_epoch };
        self.core.borrow_mut().start_epoch(id_and_epoch);
        self.emit_producer_initialized(reply.cause, id_and_epoch);
        Ok(())
    }

    pub(super) fn begin_transaction(&self) -> Result<(), TransactionError> {
        let transactions = self.transaction_manager()?;
        transactions.state.set(transactions.state.get().begin()?);
        self.host.emit(self.last_cause.get(), EventKind::TransactionBegan { id: transactions.id });
        Ok(())
    }

    /// Adds the partitions that have batches waiting to the transaction. Those batches are held until then.
    pub(super) fn maybe_add_partitions(self: &Rc<Self>) {
        let Some(transactions) = &self.transactions else { return };
        let partitions = self.core.borrow().new_txn_partitions();
        let is_open = transactions.state.get() == TransactionState::InTransaction;
        if partitions.is_empty() || !is_open || transactions.adding_partitions.replace(true) {
            return;
        }
        transactions.transaction_started.set(true);
        if self.network.has_transactions_v2() {
            transactions.adding_partitions.set(false);
            self.core.borrow_mut().add_txn_partitions(partitions);
            return;
        }
        let shared = self.clone();
        self.host.spawn("kafka transaction", async move {
            let transactions = shared.transactions.as_ref().expect("the producer is transactional");
            let deadline = shared.host.now() + shared.config.max_block;
            let result = shared.add_partitions(transactions, &partitions, deadline).await;
            transactions.adding_partitions.set(false);
            shared.progress.notify_waiters();
            match result {
                Ok(()) => shared.core.borrow_mut().add_txn_partitions(partitions),
                Err(error) => shared.fail_transaction(error.name()),
            }
            shared.wake.notify_one();
        });
    }

    async fn add_partitions(
        &self,
        transactions: &TransactionManager,
        partitions: &Set<Partition>,
        deadline: Time,
    ) -> Result<(), TransactionError> {
        let request = add_partitions(transactions.id, self.producer()?, partitions);
        self.call_coordinator(transactions, CoordinatorKey::Transaction(transactions.id), request, deadline)
            .await
            .map(drop)
    }

    /// Records an abortable error if a transaction is open, and fails all unsent batches.
    pub(super) fn fail_transaction(&self, reason: Name) {
        if let Some(transactions) = &self.transactions
            && !self.config.flaws.renews_epoch_within_transaction
        {
            // A partition leader forwards this error from the coordinator.
            if reason.as_str() == ErrorCode::InvalidProducerIdMapping.name() {
                self.handle_coordinator_error(transactions, ErrorCode::InvalidProducerIdMapping);
            }
            transactions.fail(reason);
            self.drop_unsent();
        }
    }

    /// Fails the records of a transaction that will be aborted. librdkafka includes those that wait for a retry.
    fn drop_unsent(&self) {
        let error = Name::new("TRANSACTION_ABORTED");
        if self.config.is_librdkafka() {
            return self.purge_queue(error);
        }
        let dropped = self.core.borrow_mut().drop_unsent(error);
        self.apply_effects(dropped);
    }

    pub(super) fn prepare_abort(&self) -> Result<(), TransactionError> {
        let transactions = self.transaction_manager()?;
        transactions.state.get().end(false)?;
        transactions.fail(Name::new("TRANSACTION_ABORTED"));
        self.drop_unsent();
        Ok(())
    }

    pub(super) async fn send_offsets(
        &self,
        offsets: &BTreeMap<Partition, CommitOffset>,
        group: &GroupMetadata,
        timeout: Duration,
    ) -> Result<(), TransactionError> {
        let transactions = self.transaction_manager()?;
        transactions.check_can_send()?;
        if offsets.is_empty() {
            return Ok(());
        }
        let deadline = self.host.now() + timeout;
        let producer = self.producer()?;
        transactions.transaction_started.set(true);
        if !self.network.has_transactions_v2() {
            let request = add_offsets(transactions.id, producer, group.group);
            self.call_coordinator(transactions, CoordinatorKey::Transaction(transactions.id), request, deadline)
                .await?;
        }
        let request = commit_offsets(transactions.id, producer, group, offsets);
        self.call_coordinator(transactions, CoordinatorKey::Group(group.group), request, deadline).await.map(drop)
    }

    /// Commits or aborts the transaction once all its records have an outcome.
    pub(super) async fn end_transaction(&self, commit: bool, timeout: Duration) -> Result<(), TransactionError> {
        let transactions = self.transaction_manager()?;
        let deadline = self.host.now() + timeout;
        transactions.state.get().end(commit)?;
        if !commit {
            self.drop_unsent();
        }
        if timeout_at(&self.host, deadline, self.quiesce(transactions)).await.is_none() {
            return Err(TransactionError::TimedOut);
        }
        if self.config.flaws.renews_epoch_within_transaction && commit && self.core.borrow().has_gaps() {
            self.request_producer_id(transactions, None, deadline).await?;
            transactions.transaction_started.set(false);
        }
        let is_id_expired = transactions.state.get()
            == TransactionState::AbortableError(Name::new(ErrorCode::InvalidProducerIdMapping.name()));
        transactions.state.set(transactions.state.get().end(commit)?);
        if is_id_expired {
            // The coordinator no longer knows the `transactional.id`, so there is no transaction to end.
            self.request_producer_id(transactions, Some(self.producer()?), deadline).await?;
            transactions.transaction_started.set(false);
        } else if transactions.transaction_started.get() {
            let request = end_txn(transactions.id, self.producer()?, commit);
            let reply = self
                .call_coordinator(transactions, CoordinatorKey::Transaction(transactions.id), request, deadline)
                .await?;
            transactions.transaction_started.set(false);
            self.adopt_bumped_epoch(&reply);
        }
        self.core.borrow_mut().clear_txn_partitions();
        let ended = EventKind::TransactionEnded { id: transactions.id, committed: commit };
        self.last_cause.set(self.host.emit(self.last_cause.get(), ended));
        if self.config.flaws.reuses_lost_sequences {
            self.core.borrow_mut().reuse_lost_sequences();
        }
        if self.core.borrow().has_gaps() {
            // KIP-360: a partition may have a sequence gap, so restart the numbers under a new epoch.
            self.request_producer_id(transactions, Some(self.producer()?), deadline).await?;
        }
        transactions.state.set(TransactionState::Ready);
        Ok(())
    }

    /// With transactions version 2, the EndTxn response carries the epoch of the next transaction.
    fn adopt_bumped_epoch(&self, reply: &Reply) {
        let Some(Response::EndTxn(response)) = &reply.response else { return };
        if response.producer_id.0 >= 0 {
            let id_and_epoch = ProducerIdAndEpoch { id: response.producer_id.0, epoch: response.producer_epoch };
            self.core.borrow_mut().start_epoch(id_and_epoch);
            self.emit_producer_initialized(reply.cause, id_and_epoch);
        }
    }

    /// Waits until every record has its outcome and no AddPartitionsToTxn is in progress. One that arrived after EndTxn
    /// would begin another transaction.
    async fn quiesce(&self, transactions: &TransactionManager) {
        self.flush().await;
        loop {
            let progress = self.progress.notified();
            if !transactions.adding_partitions.get() {
                return;
            }
            progress.await;
        }
    }

    /// Sends a request to a coordinator, retrying until it succeeds, fails with a non-retriable error or `deadline`
    /// passes.
    async fn call_coordinator(
        &self,
        transactions: &TransactionManager,
        coordinator: CoordinatorKey,
        request: Request,
        deadline: Time,
    ) -> Result<Reply, TransactionError> {
        let mut failures = 0;
        let retry_loop = async {
            loop {
                let wait = match self.call_coordinator_once(transactions, coordinator, &request).await {
                    Ok(reply) => return Ok(reply),
                    Err(Some(ErrorCode::ConcurrentTransactions)) => CONCURRENT_TRANSACTIONS_BACKOFF,
                    Err(Some(error)) if !is_retriable(error) => {
                        return Err(self.handle_coordinator_error(transactions, error));
                    }
                    Err(_) if self.closed.get() => return Err(TransactionError::Closed),
                    Err(_) => {
                        failures += 1;
                        self.network.config().retry_policy().delay(failures, self.network.random())
                    }
                };
                self.host.sleep(wait).await;
            }
        };
        timeout_at(&self.host, deadline, retry_loop).await.unwrap_or(Err(TransactionError::TimedOut))
    }

    /// Makes one attempt. The error is `None` if there was no response.
    async fn call_coordinator_once(
        &self,
        transactions: &TransactionManager,
        coordinator: CoordinatorKey,
        request: &Request,
    ) -> Result<Reply, Option<ErrorCode>> {
        let key = match coordinator {
            CoordinatorKey::Transaction(name) => (true, name),
            CoordinatorKey::Group(name) => (false, name),
        };
        let cached_node = transactions.coordinators.borrow().get(&key).copied();
        let node = match cached_node {
            Some(node) => node,
            None => self.lookup_coordinator(key).await.ok_or(None)?,
        };
        transactions.coordinators.borrow_mut().insert(key, node);
        let result = self.network.call(node, self.last_cause.get(), request).await;
        let (Ok(Reply { cause, .. }) | Err(Failure { cause, .. })) = &result;
        self.last_cause.set(self.last_cause.get().max(*cause));
        let error = match &result {
            Ok(Reply { response: Some(response), .. }) => error_of(response),
            Err(Failure { reason: FailureReason::UnsupportedVersion, .. }) => ErrorCode::UnsupportedVersion,
            _ => ErrorCode::CoordinatorNotAvailable,
        };
        if matches!(error, ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable) {
            transactions.coordinators.borrow_mut().remove(&key);
        }
        match (result, error) {
            (Ok(reply), ErrorCode::None) => Ok(reply),
            (Ok(_), error) | (Err(_), error @ ErrorCode::UnsupportedVersion) => Err(Some(error)),
            (Err(_), _) => Err(None),
        }
    }

    /// Sends FindCoordinator to any broker and returns the coordinator's node id.
    async fn lookup_coordinator(&self, (is_transaction, key): (bool, Name)) -> Option<i32> {
        let node = self.network.least_loaded()?;
        let request = find_coordinator(key, is_transaction);
        let reply = self.network.call(node, self.last_cause.get(), &request).await.ok()?;
        self.last_cause.set(self.last_cause.get().max(reply.cause));
        let Some(Response::FindCoordinator(response)) = reply.response else { return None };
        let found = response.coordinators.first().filter(|found| found.error_code == 0)?;
        let address = Address::new(found.host.as_str(), u16::try_from(found.port).ok()?);
        Some(self.network.with_metadata(|metadata| metadata.set_coordinator(found.node_id.0, address)))
    }
}

fn is_retriable(error: ErrorCode) -> bool {
    use ErrorCode as E;
    matches!(
        error,
        E::NotCoordinator
            | E::CoordinatorNotAvailable
            | E::CoordinatorLoadInProgress
            | E::ConcurrentTransactions
            | E::UnknownTopicOrPartition
            | E::OperationNotAttempted
            | E::RequestTimedOut
            | E::NetworkException
    )
}
