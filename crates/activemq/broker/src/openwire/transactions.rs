//! Maps a client's local transactions to those of the destinations.

use activemq_openwire::{self as openwire, LocalTransactionId, TransactionInfo, TransactionOperation};
use sorted::Map;

use super::Progress;
use crate::client::Context;
use crate::destinations::{Refusal, TransactionId};

struct Transaction {
    id: TransactionId,
    /// Whether a send or an acknowledgement has failed without a call that could throw its exception.
    is_rollback_only: bool,
}

/// By the number in the client's id.
#[derive(Default)]
pub struct Transactions(Map<i64, Transaction>);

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
        self.0.get(&id.value).map(|it| Some(it.id)).ok_or_else(|| not_started(id))
    }

    pub fn set_rollback_only(&mut self, id: Option<&openwire::TransactionId>) {
        if let Some(transaction) = id.and_then(|id| self.0.get_mut(&local(id).ok()?.value)) {
            transaction.is_rollback_only = true;
        }
    }

    pub fn apply(&mut self, context: &mut Context, info: &TransactionInfo) -> Result<Progress, Refusal> {
        // Only XA's `recover` names no transaction.
        let id = local(info.transaction_id.as_ref().ok_or_else(refuse_xa)?)?;
        match info.operation {
            // A client may repeat a command after a failover.
            TransactionOperation::Begin if self.0.contains_key(&id.value) => {}
            TransactionOperation::Begin => {
                let transaction = Transaction { id: context.destinations.begin(context.id), is_rollback_only: false };
                self.0.insert(id.value, transaction);
            }
            TransactionOperation::CommitOnePhase => {
                let transaction = self.0.remove(&id.value).ok_or_else(|| not_started(id))?;
                if transaction.is_rollback_only {
                    context.destinations.rollback(transaction.id);
                    let text = "COMMIT FAILED: Transaction marked rollback only xaErrorCode:100";
                    return Err(Refusal::jms(text).thrown_as("javax.transaction.xa.XAException"));
                }
                context.destinations.commit(transaction.id);
                return Ok(Progress::Waiting);
            }
            TransactionOperation::Rollback => {
                context.destinations.rollback(self.0.remove(&id.value).ok_or_else(|| not_started(id))?.id);
            }
            _ => return Err(refuse_xa()),
        }
        Ok(Progress::Done)
    }
}
