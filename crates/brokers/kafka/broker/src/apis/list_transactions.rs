//! ListTransactions: lists the transactional ids that this broker coordinates (KIP-664).

use wire::kafka::messages::list_transactions_response::TransactionState;
use wire::kafka::messages::{ListTransactionsRequest, ListTransactionsResponse};
use wire::kafka::{ProducerId, StrBytes};

use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::transaction::{Phase, Transaction};

/// Responds with the transactions that match every filter: state, producer id, and time open in ms.
pub fn handle(transactions: &TransactionCoordinator, request: &ListTransactionsRequest) -> ListTransactionsResponse {
    let response = ListTransactionsResponse::default();
    let is_known_state = |name: &StrBytes| Phase::ALL.iter().any(|phase| phase.name() == name.as_str());
    let unknown = request.state_filters.iter().filter(|name| !is_known_state(name)).cloned().collect();
    let wall = transactions.local.host.wall();
    let matches_filters = |it: &Transaction| {
        let matches_state = request.state_filters.iter().any(|name| name.as_str() == it.phase.name());
        let matches_producer = request.producer_id_filters.iter().any(|id| id.0 == it.producer.0);
        let age = if it.phase == Phase::Ongoing { wall - it.started } else { 0 };
        (request.state_filters.is_empty() || matches_state)
            && (request.producer_id_filters.is_empty() || matches_producer)
            && (request.duration_filter < 0 || age > request.duration_filter)
    };
    match transactions.list() {
        Ok(all) => {
            let states = all.into_iter().filter(|(_, it)| matches_filters(it)).map(|(id, it)| {
                TransactionState::default()
                    .with_transactional_id(StrBytes::from_string(id).into())
                    .with_producer_id(ProducerId(it.producer.0))
                    .with_transaction_state(StrBytes::from_static_str(it.phase.name()))
            });
            response.with_unknown_state_filters(unknown).with_transaction_states(states.collect())
        }
        Err(error) => response.with_error_code(error.code()),
    }
}
