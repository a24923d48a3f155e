//! Transactions of a producer: what it tells its coordinators, and when (KIP-98, KIP-447). With version 2 the leaders say for it where it writes,
//! and each transaction has an epoch of its own (KIP-890).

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

use self::requests::{add_offsets, add_partitions, commit_offsets, end, error_of, find_coordinator, init_producer_id};
pub(crate) use self::state::Stage;
use super::Shared;
use super::sequences::ProducerIdentity;
use crate::consumer::{CommitOffset, GroupMetadata};
use crate::error::TransactionError;
use crate::network::{Failure, FailureReason, Reply, until};

/// How long to wait while the last transaction is still ending: it ends soon (as in Kafka's client).
const SOON: Duration = Duration::from_millis(20);

/// What a producer with a `transactional.id` knows of its transaction.
pub(super) struct Transactions {
    id: Name,
    timeout: Duration,
    stage: Cell<Stage>,
    /// Whether a partition, or a group's offsets, may be in the open transaction: its coordinator must hear how it ends.
    has_begun: Cell<bool>,
    /// Whether partitions are being taken into it.
    enlisting: Cell<bool>,
    /// Coordinators by what they coordinate: the `transactional.id`, and groups.
    coordinators: RefCell<Map<(bool, Name), i32>>,
}

impl Transactions {
    pub(super) fn new(id: Name, timeout: Duration) -> Transactions {
        Transactions {
            id,
            timeout,
            stage: Cell::new(Stage::New),
            has_begun: Cell::new(false),
            enlisting: Cell::new(false),
            coordinators: RefCell::default(),
        }
    }

    /// Whether records may be sent now.
    ///
    /// # Errors
    /// If no transaction is open, or it can only be aborted.
    pub(super) fn may_send(&self) -> Result<(), TransactionError> {
        self.stage.get().join()
    }

    /// Something in the transaction failed.
    fn fail(&self, why: Name) {
        self.stage.set(self.stage.get().fail(why));
    }
}

/// What a coordinator coordinates.
#[derive(Clone, Copy)]
enum Of {
    /// A `transactional.id`.
    Transaction(Name),
    /// A group.
    Group(Name),
}

impl Shared {
    fn transactional(&self) -> Result<&Transactions, TransactionError> {
        self.transactions.as_ref().ok_or(TransactionError::Misused("the producer has no transactional.id"))
    }

    /// Applies a coordinator's error, and returns the error for the caller.
    fn refused(&self, transactions: &Transactions, error: ErrorCode) -> TransactionError {
        transactions.stage.set(transactions.stage.get().on_error(error, self.network.has_transactions_v2()));
        match transactions.stage.get() {
            Stage::Over(error) => {
                self.host.emit(self.last_notice.get(), EventKind::ClientFailed { error });
                TransactionError::Over(error)
            }
            _ => TransactionError::Failed(Name::new(error.name())),
        }
    }

    fn producer(&self) -> Result<ProducerIdentity, TransactionError> {
        self.core.borrow().identity.ok_or(TransactionError::Misused("init_transactions comes first"))
    }

    /// Gets the producer id, which aborts what a former producer of this `transactional.id` has left.
    pub(super) async fn init_transactions(&self, timeout: Duration) -> Result<(), TransactionError> {
        let transactions = self.transactional()?;
        if transactions.stage.get() != Stage::New {
            return Err(TransactionError::Misused("init_transactions comes once"));
        }
        self.get_identity(transactions, None, self.host.now() + timeout).await?;
        transactions.stage.set(Stage::Ready);
        Ok(())
    }

    async fn get_identity(
        &self,
        transactions: &Transactions,
        was: Option<ProducerIdentity>,
        deadline: Time,
    ) -> Result<(), TransactionError> {
        let request = init_producer_id(transactions.id, transactions.timeout, was);
        let reply = self.ask(transactions, Of::Transaction(transactions.id), request, deadline).await?;
        let Some(Response::InitProducerId(response)) = reply.response else { unreachable!("as asked") };
        let identity = ProducerIdentity { id: response.producer_id.0, epoch: response.producer_epoch };
        self.core.borrow_mut().begin_as(identity);
        self.emit_identity(reply.cause, identity);
        Ok(())
    }

    pub(super) fn begin_transaction(&self) -> Result<(), TransactionError> {
        let transactions = self.transactional()?;
        transactions.stage.set(transactions.stage.get().begin()?);
        self.host.emit(self.last_notice.get(), EventKind::TransactionBegan { id: transactions.id });
        Ok(())
    }

    /// Takes the partitions into the transaction that have something to send. Their batches wait for it.
    pub(super) fn enlist(self: &Rc<Self>) {
        let Some(transactions) = &self.transactions else { return };
        let partitions = self.core.borrow().unlisted();
        let is_open = transactions.stage.get() == Stage::Open;
        if partitions.is_empty() || !is_open || transactions.enlisting.replace(true) {
            return;
        }
        transactions.has_begun.set(true);
        if self.network.has_transactions_v2() {
            transactions.enlisting.set(false);
            self.core.borrow_mut().enlist(partitions);
            return;
        }
        let shared = self.clone();
        self.host.spawn("kafka transaction", async move {
            let transactions = shared.transactions.as_ref().expect("it has some");
            let deadline = shared.host.now() + shared.config.max_block;
            let taken = shared.add_partitions(transactions, &partitions, deadline).await;
            transactions.enlisting.set(false);
            shared.progress.notify_waiters();
            match taken {
                Ok(()) => shared.core.borrow_mut().enlist(partitions),
                Err(error) => shared.fail_transaction(error.name()),
            }
            shared.wake.notify_one();
        });
    }

    async fn add_partitions(
        &self,
        transactions: &Transactions,
        partitions: &Set<Partition>,
        deadline: Time,
    ) -> Result<(), TransactionError> {
        let request = add_partitions(transactions.id, self.producer()?, partitions);
        self.ask(transactions, Of::Transaction(transactions.id), request, deadline).await.map(drop)
    }

    /// Something in the transaction failed, if one is open: what was not sent yet never will be.
    pub(super) fn fail_transaction(&self, why: Name) {
        if let Some(transactions) = &self.transactions
            && !self.config.flaws.renews_epoch_within_transaction
        {
            // A leader passes this error on from the coordinator.
            if why.as_str() == ErrorCode::InvalidProducerIdMapping.name() {
                self.refused(transactions, ErrorCode::InvalidProducerIdMapping);
            }
            transactions.fail(why);
            let dropped = self.core.borrow_mut().drop_unsent(Name::new("TRANSACTION_ABORTED"));
            self.apply(dropped);
        }
    }

    pub(super) async fn send_offsets(
        &self,
        offsets: &BTreeMap<Partition, CommitOffset>,
        group: &GroupMetadata,
        timeout: Duration,
    ) -> Result<(), TransactionError> {
        let transactions = self.transactional()?;
        transactions.may_send()?;
        if offsets.is_empty() {
            return Ok(());
        }
        let deadline = self.host.now() + timeout;
        let producer = self.producer()?;
        transactions.has_begun.set(true);
        if !self.network.has_transactions_v2() {
            let request = add_offsets(transactions.id, producer, group.group);
            self.ask(transactions, Of::Transaction(transactions.id), request, deadline).await?;
        }
        let request = commit_offsets(transactions.id, producer, group, offsets);
        self.ask(transactions, Of::Group(group.group), request, deadline).await.map(drop)
    }

    /// Ends the transaction, when every record in it has its outcome.
    pub(super) async fn end_transaction(&self, commit: bool, timeout: Duration) -> Result<(), TransactionError> {
        let transactions = self.transactional()?;
        let deadline = self.host.now() + timeout;
        transactions.stage.get().end(commit)?;
        if !commit {
            let dropped = self.core.borrow_mut().drop_unsent(Name::new("TRANSACTION_ABORTED"));
            self.apply(dropped);
        }
        if until(&self.host, deadline, self.quiesce(transactions)).await.is_none() {
            return Err(TransactionError::TimedOut);
        }
        if self.config.flaws.renews_epoch_within_transaction && commit && self.core.borrow().has_gaps() {
            self.get_identity(transactions, None, deadline).await?;
            transactions.has_begun.set(false);
        }
        let is_forgotten =
            transactions.stage.get() == Stage::Failed(Name::new(ErrorCode::InvalidProducerIdMapping.name()));
        transactions.stage.set(transactions.stage.get().end(commit)?);
        if is_forgotten {
            // No coordinator has a transaction that it could end.
            self.get_identity(transactions, Some(self.producer()?), deadline).await?;
            transactions.has_begun.set(false);
        } else if transactions.has_begun.get() {
            let request = end(transactions.id, self.producer()?, commit);
            let reply = self.ask(transactions, Of::Transaction(transactions.id), request, deadline).await?;
            transactions.has_begun.set(false);
            self.go_on_as(&reply);
        }
        self.core.borrow_mut().forget_partitions();
        let ended = EventKind::TransactionEnded { id: transactions.id, committed: commit };
        self.last_notice.set(self.host.emit(self.last_notice.get(), ended));
        if self.config.flaws.reuses_lost_sequences {
            self.core.borrow_mut().reuse_lost_sequences();
        }
        if self.core.borrow().has_gaps() {
            // KIP-360: sequence numbers may lack in some partition, so they begin again under another epoch.
            self.get_identity(transactions, Some(self.producer()?), deadline).await?;
        }
        transactions.stage.set(Stage::Ready);
        Ok(())
    }

    /// With version 2 the next transaction has another epoch, which the answer to the end of the last one brings.
    fn go_on_as(&self, reply: &Reply) {
        let Some(Response::EndTxn(response)) = &reply.response else { return };
        if response.producer_id.0 >= 0 {
            let identity = ProducerIdentity { id: response.producer_id.0, epoch: response.producer_epoch };
            self.core.borrow_mut().begin_as(identity);
            self.emit_identity(reply.cause, identity);
        }
    }

    /// Waits until every record has its outcome, and no partition is on its way into the transaction: one that came after its end would
    /// begin another.
    async fn quiesce(&self, transactions: &Transactions) {
        self.flush().await;
        loop {
            let progress = self.progress.notified();
            if !transactions.enlisting.get() {
                return;
            }
            progress.await;
        }
    }

    /// Asks a coordinator until it has settled the request.
    async fn ask(
        &self,
        transactions: &Transactions,
        of: Of,
        request: Request,
        deadline: Time,
    ) -> Result<Reply, TransactionError> {
        let mut failures = 0;
        let asking = async {
            loop {
                let wait = match self.ask_once(transactions, of, &request).await {
                    Ok(reply) => return Ok(reply),
                    Err(Some(ErrorCode::ConcurrentTransactions)) => SOON,
                    Err(Some(error)) if !passes(error) => return Err(self.refused(transactions, error)),
                    Err(_) if self.closed.get() => return Err(TransactionError::Closed),
                    Err(_) => {
                        failures += 1;
                        self.network.config().retry().after(failures, self.network.random())
                    }
                };
                self.host.sleep(wait).await;
            }
        };
        until(&self.host, deadline, asking).await.unwrap_or(Err(TransactionError::TimedOut))
    }

    /// One attempt; without an answer there is no error either.
    async fn ask_once(
        &self,
        transactions: &Transactions,
        of: Of,
        request: &Request,
    ) -> Result<Reply, Option<ErrorCode>> {
        let place = match of {
            Of::Transaction(name) => (true, name),
            Of::Group(name) => (false, name),
        };
        let known = transactions.coordinators.borrow().get(&place).copied();
        let node = match known {
            Some(node) => node,
            None => self.find(place).await.ok_or(None)?,
        };
        transactions.coordinators.borrow_mut().insert(place, node);
        let answer = self.network.call(node, self.last_notice.get(), request).await;
        let (Ok(Reply { cause, .. }) | Err(Failure { cause, .. })) = &answer;
        self.last_notice.set(self.last_notice.get().max(*cause));
        let error = match &answer {
            Ok(Reply { response: Some(response), .. }) => error_of(response),
            Err(Failure { reason: FailureReason::UnsupportedVersion, .. }) => ErrorCode::UnsupportedVersion,
            _ => ErrorCode::CoordinatorNotAvailable,
        };
        if matches!(error, ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable) {
            transactions.coordinators.borrow_mut().remove(&place);
        }
        match (answer, error) {
            (Ok(reply), ErrorCode::None) => Ok(reply),
            (Ok(_), error) | (Err(_), error @ ErrorCode::UnsupportedVersion) => Err(Some(error)),
            (Err(_), _) => Err(None),
        }
    }

    /// Asks any broker for a coordinator.
    async fn find(&self, (of_a_transaction, key): (bool, Name)) -> Option<i32> {
        let node = self.network.least_loaded()?;
        let request = find_coordinator(key, of_a_transaction);
        let reply = self.network.call(node, self.last_notice.get(), &request).await.ok()?;
        self.last_notice.set(self.last_notice.get().max(reply.cause));
        let Some(Response::FindCoordinator(response)) = reply.response else { return None };
        let found = response.coordinators.first().filter(|found| found.error_code == 0)?;
        let address = Address::new(found.host.as_str(), u16::try_from(found.port).ok()?);
        Some(self.network.with_metadata(|metadata| metadata.set_coordinator(found.node_id.0, address)))
    }
}

/// Whether a coordinator's error passes by itself.
fn passes(error: ErrorCode) -> bool {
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
