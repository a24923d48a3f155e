//! Maps a client's local transactions to those of the destinations.

use activemq_openwire::{self as openwire, LocalTransactionId, TransactionInfo, TransactionOperation};
use sorted::Map;

use crate::client::{Context, Progress};
use crate::destinations::{Refusal, TransactionId};

/// By the number in the client's id.
#[derive(Default)]
pub struct Transactions(Map<i64, TransactionId>);

fn local(id: &openwire::TransactionId) -> Result<&LocalTransactionId, Refusal> {
    match id {
        openwire::TransactionId::Local(id) => Ok(id),
        openwire::TransactionId::Xa(_) => Err(refuse_xa()),
    }
}

fn refuse_xa() -> Refusal {
    Refusal::not_modelled("XA transactions")
}

fn not_started(id: &LocalTransactionId) -> Refusal {
    Refusal::jms(format!("Transaction '{id}' has not been started."))
}

impl Transactions {
    /// Returns the transaction of a send or an acknowledgement, if it has one.
    pub fn find(&self, id: Option<&openwire::TransactionId>) -> Result<Option<TransactionId>, Refusal> {
        let Some(id) = id.map(local).transpose()? else { return Ok(None) };
        self.0.get(&id.value).map(|it| Some(*it)).ok_or_else(|| not_started(id))
    }

    pub fn apply(&mut self, context: &mut Context, info: &TransactionInfo) -> Result<Progress, Refusal> {
        // Only XA's `recover` names no transaction.
        let id = local(info.transaction_id.as_ref().ok_or_else(refuse_xa)?)?;
        match info.operation {
            // A client may repeat a command after a failover.
            TransactionOperation::Begin if self.0.contains_key(&id.value) => {}
            TransactionOperation::Begin => _ = self.0.insert(id.value, context.destinations.begin(context.id)?),
            TransactionOperation::CommitOnePhase => {
                let transaction = self.0.remove(&id.value).ok_or_else(|| not_started(id))?;
                context
                    .destinations
                    .commit(transaction)
                    .inspect_err(|_| _ = context.destinations.rollback(transaction))?;
                return Ok(Progress::Waiting);
            }
            TransactionOperation::Rollback => {
                context.destinations.rollback(self.0.remove(&id.value).ok_or_else(|| not_started(id))?);
            }
            _ => return Err(refuse_xa()),
        }
        Ok(Progress::Done)
    }
}
