//! DescribeProducers: lists a partition's active producers and their open transactions (KIP-664).

use wire::kafka::ProducerId;
use wire::kafka::messages::describe_producers_response::{PartitionResponse, ProducerState, TopicResponse};
use wire::kafka::messages::{DescribeProducersRequest, DescribeProducersResponse};

use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;

/// Describes each requested partition that has a replica on this broker.
pub fn handle(partitions: &Partitions, request: &DescribeProducersRequest) -> DescribeProducersResponse {
    let topics = request.topics.iter().map(|topic| {
        let results = topic.partition_indexes.iter().map(|index| {
            let response = PartitionResponse::default().with_partition_index(*index);
            match partitions.find_or_error(topic.name.as_str(), *index) {
                Ok(replica) => response.with_active_producers(producers(&replica)),
                Err(error) => response.with_error_code(error.code()),
            }
        });
        TopicResponse::default().with_name(topic.name.clone()).with_partitions(results.collect())
    });
    DescribeProducersResponse::default().with_topics(topics.collect())
}

fn producers(replica: &Replica) -> Vec<ProducerState> {
    let log = &replica.state().log;
    let describe_producer = |(id, state): (i64, &log::ProducerState)| {
        let (first, coordinator) = log.transaction_of(id);
        ProducerState::default()
            .with_producer_id(ProducerId(id))
            .with_producer_epoch(i32::from(state.epoch))
            .with_last_sequence(state.last_sequence())
            .with_last_timestamp(state.last_timestamp)
            .with_coordinator_epoch(coordinator.unwrap_or(-1))
            .with_current_txn_start_offset(first.unwrap_or(-1))
    };
    log.producers().iter().map(describe_producer).collect()
}
