//! A fast codec for Produce and Fetch at the versions that Odradek's nodes send, which make up most frames of a run.
//!
//! It produces the same bytes and messages as kafka-protocol while executing far less code. Everything else falls back
//! to that crate: other versions, Kafka's own tagged fields, and malformed input.

mod fields;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use kafka_protocol::messages::fetch_response::{AbortedTransaction, FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::produce_response::{
    BatchIndexAndErrorMessage, PartitionProduceResponse, TopicProduceResponse,
};
use kafka_protocol::messages::{FetchRequest, FetchResponse, ProduceRequest, ProduceResponse};

use self::fields::{Field, Source, structure};
use super::apis::{Api, Request, Response};
use crate::codec::Writer;

/// Whether one of Kafka's tagged fields has its default value and is therefore omitted: both numbers are -1 and it has
/// no tags.
macro_rules! unset {
    ($field:expr, $one:ident, $other:ident) => {
        $field.$one == -1 && $field.$other == -1 && $field.unknown_tagged_fields.is_empty()
    };
}

structure!(ProduceRequest { transactional_id, acks, timeout_ms, topic_data });
structure!(TopicProduceData { name, partition_data });
structure!(PartitionProduceData { index, records });

structure!(ProduceResponse { responses, throttle_time_ms } if |it| it.node_endpoints.is_empty());
structure!(TopicProduceResponse { name, partition_responses });
structure!(PartitionProduceResponse {
    index, error_code, base_offset, log_append_time_ms, log_start_offset, record_errors, error_message
} if |it| unset!(it.current_leader, leader_id, leader_epoch));
structure!(BatchIndexAndErrorMessage { batch_index, batch_index_error_message });

structure!(FetchRequest {
    replica_id, max_wait_ms, min_bytes, max_bytes, isolation_level, session_id, session_epoch, topics, forgotten_topics_data, rack_id
} if |it| it.cluster_id.is_none());
structure!(FetchTopic { topic, partitions });
structure!(FetchPartition {
    partition,
    current_leader_epoch,
    fetch_offset,
    last_fetched_epoch,
    log_start_offset,
    partition_max_bytes
});
structure!(ForgottenTopic { topic, partitions });

structure!(FetchResponse { throttle_time_ms, error_code, session_id, responses });
structure!(FetchableTopicResponse { topic, partitions });
structure!(PartitionData {
    partition_index, error_code, high_watermark, last_stable_offset, log_start_offset, aborted_transactions, preferred_read_replica, records
} if |it| unset!(it.diverging_epoch, epoch, end_offset)
    && unset!(it.current_leader, leader_id, leader_epoch)
    && unset!(it.snapshot_id, epoch, end_offset));
structure!(AbortedTransaction { producer_id, first_offset });

/// Appends a request's body. Returns false, and appends nothing, if the caller must fall back to kafka-protocol.
pub(super) fn write_request(request: &Request, version: i16, writer: &mut Writer) -> bool {
    match (request, version) {
        (Request::Produce(body), 9..=12) => write(body, writer),
        (Request::Fetch(body), 12) => write(body, writer),
        _ => false,
    }
}

/// Like [`write_request`], for a response.
pub(super) fn write_response(response: &Response, version: i16, writer: &mut Writer) -> bool {
    match (response, version) {
        (Response::Produce(body), 9..=12) => write(body, writer),
        (Response::Fetch(body), 12) => write(body, writer),
        _ => false,
    }
}

/// Reads a request's body. Returns `None` if the caller must fall back to kafka-protocol.
#[inline]
pub(super) fn read_request(api: Api, body: &Bytes, version: i16) -> Option<Request> {
    match (api, version) {
        (Api::Produce, 9..=12) => read(body).map(Request::Produce),
        (Api::Fetch, 12) => read(body).map(Request::Fetch),
        _ => None,
    }
}

/// Like [`read_request`], for a response.
#[inline]
pub(super) fn read_response(api: Api, body: &Bytes, version: i16) -> Option<Response> {
    match (api, version) {
        (Api::Produce, 9..=12) => read(body).map(Response::Produce),
        (Api::Fetch, 12) => read(body).map(Response::Fetch),
        _ => None,
    }
}

fn write(body: &impl Field, writer: &mut Writer) -> bool {
    let start = writer.bytes.len();
    let is_written = body.write(writer).is_some();
    if !is_written {
        writer.bytes.truncate(start);
    }
    is_written
}

#[inline]
fn read<T: Field + Default>(bytes: &Bytes) -> Option<T> {
    let mut body = T::default();
    body.read(&mut Source::new(bytes))?;
    Some(body)
}
