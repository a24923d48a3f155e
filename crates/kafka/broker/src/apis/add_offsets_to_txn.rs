//! AddOffsetsToTxn: a producer is about to commit a group's offsets within its transaction.

use std::rc::Rc;

use sorted::Set;
use wire::kafka::ErrorCode;
use wire::kafka::messages::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};

use super::transactional::as_understood;
use crate::coordinator::transactions::Transactions;
use crate::coordinator::transactions::joining::join;
use crate::request::{Context, Reply};

/// Takes the group's partition of `__consumer_offsets` into the transaction.
pub async fn handle(transactions: &Rc<Transactions>, context: Context, request: &AddOffsetsToTxnRequest) -> Reply {
    let partition = transactions.groups.partition_for(&request.group_id);
    let producer = (request.producer_id.0, request.producer_epoch);
    let added = join(transactions, &request.transactional_id, producer, Set::from([partition]), context.cause).await;
    let (error, cause) = match added {
        Ok(event) => (ErrorCode::None, event),
        Err(error) => (as_understood(error, context.version, 2), context.cause),
    };
    (AddOffsetsToTxnResponse::default().with_error_code(error.code()).into(), cause)
}
