//! Version handling shared by the transaction APIs.

use wire::kafka::versions::transactions_v2;
use wire::kafka::{Api, ErrorCode};

use crate::coordinator::transactions::add_partitions::Admission;
use crate::request::Context;

/// Replaces `PRODUCER_FENCED` with `INVALID_PRODUCER_EPOCH` for request versions before `since` (KIP-588).
pub fn downgrade_fenced(error: ErrorCode, version: i16, since: i16) -> ErrorCode {
    if error == ErrorCode::ProducerFenced && version < since { ErrorCode::InvalidProducerEpoch } else { error }
}

/// Replaces `TRANSACTION_ABORTABLE` with `INVALID_TXN_STATE` for request versions before `since` (KIP-890).
pub fn downgrade_abortable(error: ErrorCode, version: i16, since: i16) -> ErrorCode {
    if error == ErrorCode::TransactionAbortable && version < since { ErrorCode::InvalidTxnState } else { error }
}

/// Whether the request's version implies transactions version 2.
pub fn uses_transactions_v2(api: Api, context: Context) -> bool {
    transactions_v2(api).is_some_and(|since| context.version >= since)
}

/// Whether the leader adds the partition to the transaction (transactions version 2) or only verifies that it was
/// added.
pub fn admission(api: Api, context: Context) -> Admission {
    if uses_transactions_v2(api, context) { Admission::Join } else { Admission::Verify }
}
