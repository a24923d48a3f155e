//! Transaction handling for the built-in producers and processors.

use std::time::Duration;

use client::{Producer, TransactionError};
use host::{Entropy, Host};
use plan::Transactions;

/// The timeout of one transactional call, after which the service retries it.
pub const TRANSACTION_CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// The process must exit, for example because another producer with its `transactional.id` has fenced it.
pub struct FatalError;

/// Groups a producer's records into transactions.
pub struct TransactionBatcher {
    plan: Transactions,
    /// The number of records in the open transaction.
    records: u32,
    entropy: Entropy,
}

impl TransactionBatcher {
    /// Initializes the producer's transactions; see [`init_transactions`].
    ///
    /// # Errors
    /// If the initialization is refused.
    pub async fn init(host: &Host, kafka: &Producer, plan: Transactions) -> Result<TransactionBatcher, FatalError> {
        init_transactions(kafka).await?;
        Ok(TransactionBatcher { plan, records: 0, entropy: host.entropy("aborts") })
    }

    /// Runs `send` in the open transaction, or in a new one. Ends the transaction if it is then full.
    ///
    /// # Errors
    /// If the transaction cannot be begun or ended.
    pub async fn add(&mut self, kafka: &Producer, send: impl Future<Output = ()>) -> Result<(), FatalError> {
        if self.records == 0 {
            kafka.begin_transaction().map_err(|_| FatalError)?;
        }
        self.records += 1;
        send.await;
        if self.records < self.plan.records { Ok(()) } else { self.end(kafka).await }
    }

    /// Ends the open transaction, if any. If the commit fails, the transaction is aborted and the service continues.
    ///
    /// # Errors
    /// If the transaction cannot be ended.
    pub async fn end(&mut self, kafka: &Producer) -> Result<(), FatalError> {
        if std::mem::take(&mut self.records) == 0 {
            return Ok(());
        }
        let commit = self.entropy.below(1_000_000) >= u64::from(self.plan.aborted.0);
        end_transaction(kafka, commit).await.map(drop)
    }
}

/// Fences earlier producers with the same `transactional.id`. Retries on timeouts.
///
/// # Errors
/// If the initialization is refused.
pub async fn init_transactions(kafka: &Producer) -> Result<(), FatalError> {
    loop {
        match kafka.init_transactions(TRANSACTION_CALL_TIMEOUT).await {
            Ok(()) => return Ok(()),
            Err(TransactionError::TimedOut) => {}
            Err(_) => return Err(FatalError),
        }
    }
}

/// Commits or aborts the open transaction, and aborts it if the commit fails. Returns whether it was committed.
///
/// # Errors
/// If the transaction cannot be ended.
pub async fn end_transaction(kafka: &Producer, mut commit: bool) -> Result<bool, FatalError> {
    loop {
        let ended = match commit {
            true => kafka.commit_transaction(TRANSACTION_CALL_TIMEOUT).await,
            false => kafka.abort_transaction(TRANSACTION_CALL_TIMEOUT).await,
        };
        match ended {
            Ok(()) => return Ok(commit),
            Err(TransactionError::TimedOut) => {}
            Err(TransactionError::Failed(_)) if commit => commit = false,
            Err(_) => return Err(FatalError),
        }
    }
}
