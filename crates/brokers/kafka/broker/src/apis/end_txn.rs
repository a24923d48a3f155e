//! EndTxn: commits or aborts a transaction. The response is sent once the decision is replicated; the markers are
//! written afterwards.

use std::rc::Rc;

use trace::EventId;
use wire::kafka::messages::{EndTxnRequest, EndTxnResponse};
use wire::kafka::{Api, ErrorCode, ProducerId};

use super::init_producer_id::{ProducerIds, next_id};
use super::transactional::{downgrade_fenced, uses_transactions_v2};
use crate::Flaw;
use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::completion::transition;
use crate::coordinator::transactions::coordinator::TxnTransition;
use crate::metadata::store::MetadataStore;
use crate::request::{Context, Reply};

/// With transactions version 2, the response has the producer id and epoch for the next transaction.
pub async fn handle(
    ids: &ProducerIds,
    store: &dyn MetadataStore,
    transactions: &Rc<TransactionCoordinator>,
    context: Context,
    request: &EndTxnRequest,
) -> Reply {
    let bumps_epoch = uses_transactions_v2(Api::EndTxn, context);
    let ended = match bumps_epoch {
        true => end_with_epoch(ids, store, transactions, request, context.cause).await,
        false => end(transactions, request, context.cause).await,
    };
    let response = EndTxnResponse::default();
    match ended {
        Ok(TxnTransition { current, event, .. }) if bumps_epoch => {
            let (id, epoch) = current.next_producer();
            (response.with_producer_id(ProducerId(id)).with_producer_epoch(epoch).into(), event)
        }
        Ok(result) => (response.into(), result.event),
        Err(error) => {
            (response.with_error_code(downgrade_fenced(error, context.version, 2).code()).into(), context.cause)
        }
    }
}

async fn end(
    transactions: &Rc<TransactionCoordinator>,
    request: &EndTxnRequest,
    cause: EventId,
) -> Result<TxnTransition, ErrorCode> {
    let (producer, wall) = ((request.producer_id.0, request.producer_epoch), transactions.local.host.wall());
    transition(transactions, &request.transactional_id, cause, |current| {
        current.ok_or(ErrorCode::InvalidProducerIdMapping)?.end(producer, request.committed, wall)
    })
    .await
}

async fn end_with_epoch(
    ids: &ProducerIds,
    store: &dyn MetadataStore,
    transactions: &Rc<TransactionCoordinator>,
    request: &EndTxnRequest,
    mut cause: EventId,
) -> Result<TxnTransition, ErrorCode> {
    let (producer, wall) = ((request.producer_id.0, request.producer_epoch), transactions.local.host.wall());
    let known = transactions.get(&request.transactional_id)?;
    let producer = match &known {
        Some(known) if transactions.local.flaws.is_on(Flaw::DelayedEndtxn) => known.producer,
        _ => producer,
    };
    let is_exhausted = known.is_some_and(|known| known.is_exhausted() && known.producer == producer);
    let new_producer_id =
        if is_exhausted { Some(next_id(ids, store, &transactions.local.host, &mut cause).await?) } else { None };
    transition(transactions, &request.transactional_id, cause, |current| {
        current.ok_or(ErrorCode::InvalidProducerIdMapping)?.end_with_epoch(
            producer,
            request.committed,
            new_producer_id,
            wall,
        )
    })
    .await
}
