//! What the APIs of transactions have in common.

use wire::kafka::versions::transactions_v2;
use wire::kafka::{Api, ErrorCode};

use crate::coordinator::transactions::joining::Admission;
use crate::request::Context;

/// The error as a client of this version understands it: before `since` there was no `PRODUCER_FENCED` (KIP-588).
pub fn as_understood(error: ErrorCode, version: i16, since: i16) -> ErrorCode {
    if error == ErrorCode::ProducerFenced && version < since { ErrorCode::InvalidProducerEpoch } else { error }
}

/// The same of `TRANSACTION_ABORTABLE` (KIP-890).
pub fn as_abortable(error: ErrorCode, version: i16, since: i16) -> ErrorCode {
    if error == ErrorCode::TransactionAbortable && version < since { ErrorCode::InvalidTxnState } else { error }
}

/// Whether the client works by transactions version 2.
pub fn is_of_v2(api: Api, context: Context) -> bool {
    transactions_v2(api).is_some_and(|since| context.version >= since)
}

/// What a leader asks the coordinator for such a client: with version 2 it takes partitions into the transaction for it.
pub fn admission(api: Api, context: Context) -> Admission {
    if is_of_v2(api, context) { Admission::Join } else { Admission::Verify }
}
