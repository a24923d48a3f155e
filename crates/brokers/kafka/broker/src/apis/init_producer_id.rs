//! InitProducerId: assigns ids to idempotent producers, and epochs to transactional ones.

use std::ops::Range;
use std::rc::Rc;

use host::Host;
use tokio::sync::Mutex;
use trace::EventId;
use wire::kafka::messages::{InitProducerIdRequest, InitProducerIdResponse};
use wire::kafka::{ErrorCode, ProducerId};

use super::transactional::downgrade_fenced;
use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::completion::transition;
use crate::coordinator::transactions::transaction::{InitOutcome, Producer, Transaction};
use crate::metadata::store::MetadataStore;
use crate::request::{Context, Reply};

/// The unused rest of this broker's block of producer ids.
#[derive(Default)]
pub struct ProducerIds(Mutex<Range<i64>>);

/// Responds with a new id at epoch 0, or with the next epoch of a transactional id, which fences the previous producer.
pub async fn handle(
    ids: &ProducerIds,
    store: &dyn MetadataStore,
    transactions: &Rc<TransactionCoordinator>,
    context: Context,
    request: &InitProducerIdRequest,
) -> Reply {
    let mut cause = context.cause;
    let producer = match &request.transactional_id {
        Some(empty) if empty.is_empty() => Err(ErrorCode::InvalidRequest),
        Some(id) => init_transactional(ids, store, transactions, id, request, &mut cause).await,
        None => next_id(ids, store, &transactions.local.host, &mut cause)
            .await
            .map(|id| (id, transactions.local.settings.first_producer_epoch())),
    };
    let response = match producer {
        Ok((id, epoch)) => {
            InitProducerIdResponse::default().with_producer_id(ProducerId(id)).with_producer_epoch(epoch)
        }
        Err(error) => InitProducerIdResponse::default()
            .with_error_code(downgrade_fenced(error, context.version, 4).code())
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1),
    };
    (response.into(), cause)
}

async fn init_transactional(
    ids: &ProducerIds,
    store: &dyn MetadataStore,
    transactions: &Rc<TransactionCoordinator>,
    id: &str,
    request: &InitProducerIdRequest,
    cause: &mut EventId,
) -> Result<Producer, ErrorCode> {
    let (timeout_ms, wall) = (request.transaction_timeout_ms, transactions.local.host.wall());
    if !(1..=transactions.local.settings.transaction_max_timeout_ms).contains(&i64::from(timeout_ms)) {
        return Err(ErrorCode::InvalidTransactionTimeout);
    }
    let expected = Some((request.producer_id.0, request.producer_epoch)).filter(|(id, _)| *id >= 0);
    let known = transactions.get(id)?;
    let needs_id =
        known.is_none_or(|known| known.init_producer(expected, timeout_ms, wall) == Ok(InitOutcome::Exhausted));
    let new_producer_id =
        if needs_id { Some(next_id(ids, store, &transactions.local.host, cause).await?) } else { None };
    let new =
        || new_producer_id.map(|id| Transaction::new(id, timeout_ms, wall)).ok_or(ErrorCode::ConcurrentTransactions);
    let mut is_aborting = false;
    let result = transition(transactions, id, *cause, |current| {
        let Some(current) = current else {
            let epoch = transactions.local.settings.first_producer_epoch();
            return new().map(|it| Some(Transaction { producer: (it.producer.0, epoch), ..it }));
        };
        match current.init_producer(expected, timeout_ms, wall)? {
            InitOutcome::Ready(next) => Ok(Some(next)),
            InitOutcome::Abort(next) => {
                is_aborting = true;
                // With transactions version 2, a producer that aborts its own transaction can repeat the request.
                let previous_producer = expected.filter(|_| transactions.local.settings.has_transactions_v2());
                Ok(Some(Transaction { previous_producer, ..next }))
            }
            InitOutcome::Exhausted => new().map(Some),
        }
    });
    let result = result.await?;
    *cause = result.event;
    if is_aborting { Err(ErrorCode::ConcurrentTransactions) } else { Ok(result.current.producer) }
}

/// Allocates an unused producer id.
///
/// # Errors
/// If the store cannot allocate a new block now.
pub(super) async fn next_id(
    ids: &ProducerIds,
    store: &dyn MetadataStore,
    host: &Host,
    cause: &mut EventId,
) -> Result<i64, ErrorCode> {
    // The lock keeps two requests from both allocating a block.
    let mut ids = ids.0.lock().await;
    if ids.is_empty() {
        *ids = store.allocate_producer_ids(cause).await?;
        let size = ids.end.abs_diff(ids.start);
        ids.end = ids.start + host.buggify_threshold("thresholds/producer-id-block", size, 1..4, *cause).cast_signed();
    }
    let id = ids.start;
    ids.start += 1;
    Ok(id)
}
