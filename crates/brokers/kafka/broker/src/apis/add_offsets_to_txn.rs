//! AddOffsetsToTxn: prepares a transaction for committing a group's offsets.

use std::rc::Rc;

use sorted::Set;
use wire::kafka::ErrorCode;
use wire::kafka::messages::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};

use super::transactional::downgrade_fenced;
use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::add_partitions::add_partitions;
use crate::request::{Context, Reply};

/// Adds the group's partition of `__consumer_offsets` to the transaction.
pub async fn handle(
    transactions: &Rc<TransactionCoordinator>,
    context: Context,
    request: &AddOffsetsToTxnRequest,
) -> Reply {
    let partition = transactions.groups.partition_for(&request.group_id);
    let producer = (request.producer_id.0, request.producer_epoch);
    let added =
        add_partitions(transactions, &request.transactional_id, producer, Set::from([partition]), context.cause).await;
    let (error, cause) = match added {
        Ok(event) => (ErrorCode::None, event),
        Err(error) => (downgrade_fenced(error, context.version, 2), context.cause),
    };
    (AddOffsetsToTxnResponse::default().with_error_code(error.code()).into(), cause)
}
