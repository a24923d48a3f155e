//! DescribeTransactions: reports the state of transactional ids (KIP-664).

use wire::kafka::messages::describe_transactions_response::{TopicData, TransactionState};
use wire::kafka::messages::{DescribeTransactionsRequest, DescribeTransactionsResponse};
use wire::kafka::{ErrorCode, ProducerId, StrBytes};

use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::transaction::Transaction;
use crate::util::{by_topic, topic_name};

pub fn handle(
    transactions: &TransactionCoordinator,
    request: &DescribeTransactionsRequest,
) -> DescribeTransactionsResponse {
    let states = request.transactional_ids.iter().map(|id| {
        let state = TransactionState::default().with_transactional_id(id.clone());
        match transactions.get(id).and_then(|found| found.ok_or(ErrorCode::TransactionalIdNotFound)) {
            Ok(found) => describe(state, &found),
            Err(error) => state.with_error_code(error.code()),
        }
    });
    DescribeTransactionsResponse::default().with_transaction_states(states.collect())
}

fn describe(state: TransactionState, found: &Transaction) -> TransactionState {
    let topics = by_topic(&found.partitions)
        .into_iter()
        .map(|(topic, partitions)| TopicData::default().with_topic(topic_name(topic)).with_partitions(partitions));
    state
        .with_transaction_state(StrBytes::from_static_str(found.phase.name()))
        .with_transaction_timeout_ms(found.timeout_ms)
        .with_transaction_start_time_ms(found.started)
        .with_producer_id(ProducerId(found.producer.0))
        .with_producer_epoch(found.producer.1)
        .with_topics(topics.collect())
}
