//! How services work in transactions.

use std::time::Duration;

use client::{Producer, TransactionError};
use host::{Entropy, Host};
use scenario::Transactions;

/// How long one step of a transaction may take before the service asks again.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// The process can only end: another has its `transactional.id`.
pub struct Over;

/// The transaction that a service has open, or none.
pub struct Transacting {
    plan: Transactions,
    /// Records in the open transaction.
    records: u32,
    draws: Entropy,
}

impl Transacting {
    /// Becomes the only producer with its `transactional.id`.
    ///
    /// # Errors
    /// If that is refused.
    pub async fn begin(host: &Host, kafka: &Producer, plan: Transactions) -> Result<Transacting, Over> {
        begin(kafka).await?;
        Ok(Transacting { plan, records: 0, draws: host.entropy("aborts") })
    }

    /// Before a record is sent.
    ///
    /// # Errors
    /// If no transaction can begin any more.
    pub fn before(&mut self, kafka: &Producer) -> Result<(), Over> {
        if self.records == 0 {
            kafka.begin_transaction().map_err(|_| Over)?;
        }
        self.records += 1;
        Ok(())
    }

    /// After a record was sent: ends the transaction if it is full.
    ///
    /// # Errors
    /// If it cannot be ended.
    pub async fn after(&mut self, kafka: &Producer) -> Result<(), Over> {
        if self.records < self.plan.records { Ok(()) } else { self.end(kafka).await }
    }

    /// Ends the open transaction, if there is one. One that cannot be committed is aborted, and the service goes on with the next.
    ///
    /// # Errors
    /// If it cannot be ended.
    pub async fn end(&mut self, kafka: &Producer) -> Result<(), Over> {
        if std::mem::take(&mut self.records) == 0 {
            return Ok(());
        }
        let commit = self.draws.below(1_000_000) >= u64::from(self.plan.aborted.0);
        end(kafka, commit).await.map(drop)
    }
}

/// Becomes the only producer with its `transactional.id`.
///
/// # Errors
/// If that is refused.
pub async fn begin(kafka: &Producer) -> Result<(), Over> {
    loop {
        match kafka.init_transactions(PATIENCE).await {
            Ok(()) => return Ok(()),
            Err(TransactionError::TimedOut) => {}
            Err(_) => return Err(Over),
        }
    }
}

/// Commits the open transaction, or aborts it: also one that cannot be committed. Whether it is committed.
///
/// # Errors
/// If it cannot be ended.
pub async fn end(kafka: &Producer, mut commit: bool) -> Result<bool, Over> {
    loop {
        let ended = match commit {
            true => kafka.commit_transaction(PATIENCE).await,
            false => kafka.abort_transaction(PATIENCE).await,
        };
        match ended {
            Ok(()) => return Ok(commit),
            Err(TransactionError::TimedOut) => {}
            Err(TransactionError::Failed(_)) if commit => commit = false,
            Err(_) => return Err(Over),
        }
    }
}
