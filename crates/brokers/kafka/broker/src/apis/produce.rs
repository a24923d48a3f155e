//! Produce: appends batches on the leader and, with acks=all, waits until the in-sync replicas have them.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use trace::{EventId, EventKind, Name, Partition};
use wire::batch::{BatchHeader, records};
use wire::kafka::messages::produce_response::{
    BatchIndexAndErrorMessage, PartitionProduceResponse, TopicProduceResponse,
};
use wire::kafka::messages::{ProduceRequest, ProduceResponse};
use wire::kafka::{Api, ErrorCode, StrBytes};

use super::Handled;
use super::client_quota::ClientQuota;
use super::transactional::{admission, downgrade_abortable};
use crate::Flaw;
use crate::coordinator::transactions::TransactionCoordinator;
use crate::coordinator::transactions::add_partitions::Admission;
use crate::coordinator::transactions::verification::{needs_verification, verify};
use crate::partitions::append::{AppendInfo, Entry};
use crate::partitions::purgatory::DelayedProduce;
use crate::partitions::replica::Replica;
use crate::partitions::table::Partitions;
use crate::request::Context;
use crate::util::{is_internal, is_legal_topic, throttle_time_ms};

/// One partition of the request.
struct PartitionAppend<'a> {
    topic: usize,
    entry: usize,
    name: &'a str,
    index: i32,
    result: Result<(Rc<Replica>, AppendInfo), ErrorCode>,
}

/// An acks=all partition that waits for the high watermark to reach `required`.
#[derive(Clone)]
struct PendingAck {
    part: usize,
    replica: Rc<Replica>,
    required: i64,
    leader_epoch: i32,
    first_epoch: i32,
}

impl PendingAck {
    /// The partition's error code; `None` while it must wait.
    fn outcome(&self, partitions: &Partitions) -> Option<ErrorCode> {
        if partitions.local.flaws.is_on(Flaw::AckAfterTermChange)
            && self.replica.has_records_of_earlier_epoch(self.required, self.leader_epoch)
        {
            return Some(ErrorCode::None);
        }
        self.replica.ack_outcome(self.required, self.first_epoch)
    }
}

/// With acks=0 there is no response, and an error closes the connection.
pub async fn handle(
    partitions: &Partitions,
    transactions: &Rc<TransactionCoordinator>,
    quota: Option<ClientQuota>,
    context: Context,
    request: ProduceRequest,
) -> Handled {
    let acks = request.acks;
    let mut cause = context.cause;
    let mut parts = append(partitions, transactions, context, &request, acks).await;
    if acks == -1 {
        cause = await_replication(partitions, &mut parts, request.timeout_ms, cause).await;
    }
    for part in &parts {
        cause = emit_result(partitions, part, acks, cause);
    }
    let wait = quota.map_or(Duration::ZERO, |it| it.record(records_size(&request), partitions.local.host.now()));
    match acks {
        0 if parts.iter().any(|part| part.result.is_err()) => Handled::Close,
        0 => Handled::NoResponse(wait),
        _ => {
            let response = respond(partitions, context, &request, &parts).with_throttle_time_ms(throttle_time_ms(wait));
            Handled::Respond((response.into(), cause))
        }
    }
}

/// The total size in bytes of a request's records.
fn records_size(request: &ProduceRequest) -> usize {
    let all = request.topic_data.iter().flat_map(|topic| &topic.partition_data);
    all.map(|partition| partition.records.as_ref().map_or(0, Bytes::len)).sum()
}

async fn append<'a>(
    partitions: &Partitions,
    transactions: &Rc<TransactionCoordinator>,
    context: Context,
    request: &'a ProduceRequest,
    acks: i16,
) -> Vec<PartitionAppend<'a>> {
    let mut parts = Vec::new();
    for (topic, data) in request.topic_data.iter().enumerate() {
        for (entry, partition) in data.partition_data.iter().enumerate() {
            let name = data.name.as_str();
            let records = partition.records.clone().unwrap_or_default();
            let id = request.transactional_id.as_ref().map(|id| id.as_str());
            let result =
                append_one(partitions, transactions, context, (name, partition.index), (id, records), acks).await;
            parts.push(PartitionAppend { topic, entry, name, index: partition.index, result });
        }
    }
    parts
}

/// Appends one partition's batch. Only a transactional batch involves the transaction coordinator, which verifies it first.
async fn append_one(
    partitions: &Partitions,
    transactions: &Rc<TransactionCoordinator>,
    context: Context,
    (topic, index): (&str, i32),
    (id, records): (Option<&str>, Bytes),
    acks: i16,
) -> Result<(Rc<Replica>, AppendInfo), ErrorCode> {
    if is_internal(topic) {
        return Err(ErrorCode::InvalidTopic);
    }
    let replica = partitions.find_or_error(topic, index)?;
    if !matches!(acks, -1..=1) {
        return Err(ErrorCode::InvalidRequiredAcks);
    }
    let mut cause = context.cause;
    if let Some(id) = id
        && let Some(header) = BatchHeader::parse(&records).ok().filter(BatchHeader::is_transactional)
    {
        let (producer, admission) = ((header.producer_id, header.producer_epoch), admission(Api::Produce, context));
        if needs_verification(transactions, &replica, producer, admission) {
            replica.expect_transaction(producer, header.base_sequence);
        }
        let verified = verify(transactions, &replica, (id, producer), admission, cause).await;
        cause = verified.map_err(|error| downgrade_abortable(error, context.version, 11))?;
        let must_start_at_zero = admission == Admission::Join && partitions.local.settings.starts_sequences_at_zero();
        if must_start_at_zero && header.base_sequence != 0 && !replica.has_sequence(producer.0) {
            return Err(ErrorCode::OutOfOrderSequenceNumber);
        }
    }
    let written = partitions.append(&replica, Entry::Produced(records), acks, cause).await?;
    Ok((replica, written))
}

/// Waits until every appended batch is replicated, has failed or has timed out. Returns the event that ended the wait.
async fn await_replication(
    partitions: &Partitions,
    parts: &mut [PartitionAppend<'_>],
    timeout_ms: i32,
    cause: EventId,
) -> EventId {
    let waiting: Vec<PendingAck> = parts
        .iter()
        .enumerate()
        .filter_map(|(part, it)| {
            let (replica, written) = it.result.as_ref().ok()?;
            let AppendInfo { last_offset, leader_epoch, first_epoch, .. } = *written;
            Some(PendingAck { part, replica: replica.clone(), required: last_offset + 1, leader_epoch, first_epoch })
        })
        .collect();
    let watch = partitions.produce_purgatory.watch(waiting.iter().map(|it| it.replica.partition).collect());
    // A batch that is already replicated never times out: an earlier batch must not stay in doubt while later ones are
    // acknowledged.
    let times_out_at_once = partitions.local.host.buggify("broker/produce-times-out", cause);
    let wait_ms = if times_out_at_once { 0 } else { u64::try_from(timeout_ms).unwrap_or(0) };
    let deadline = partitions.local.host.now() + Duration::from_millis(wait_ms);
    let mut delayed = DelayedProduce::new(waiting);
    let mut ended_by = cause;
    loop {
        apply_outcomes(parts, delayed.take_completed(|it| it.outcome(partitions)));
        if delayed.is_complete() {
            return ended_by;
        }
        match partitions.local.host.timeout(deadline - partitions.local.host.now(), watch.changed()).await {
            Ok(changed) => ended_by = changed,
            Err(_elapsed) => {
                apply_outcomes(parts, delayed.expire());
                return cause;
            }
        }
    }
}

fn apply_outcomes(parts: &mut [PartitionAppend], completed: Vec<(PendingAck, ErrorCode)>) {
    for (waiting, error) in completed {
        if !error.is_none() {
            parts[waiting.part].result = Err(error);
        }
    }
}

/// Emits `ProduceAcked` or `ProduceRefused` for one partition. Returns the cause of the response.
fn emit_result(partitions: &Partitions, part: &PartitionAppend, acks: i16, cause: EventId) -> EventId {
    match &part.result {
        Ok((_, written)) if acks == 0 => written.event,
        Ok((replica, written)) => {
            let acked = EventKind::ProduceAcked {
                partition: replica.partition,
                base_offset: written.base_offset,
                records: u32::try_from(written.last_offset - written.base_offset + 1).unwrap_or(u32::MAX),
                leader_epoch: written.leader_epoch,
                acks,
            };
            partitions.local.host.emit(if acks == -1 { cause } else { written.event }, acked)
        }
        Err(error) if is_legal_topic(part.name) => {
            let partition = Partition { topic: Name::bounded(part.name), index: part.index };
            partitions.local.host.emit(cause, EventKind::ProduceRefused { partition, error: Name::new(error.name()) })
        }
        Err(_) => cause,
    }
}

/// The errors for records without a key in a compacted topic, and for those whose timestamps are too far ahead. The
/// producer may resend the other records.
fn refused_records(
    partitions: &Partitions,
    request: &ProduceRequest,
    part: &PartitionAppend,
) -> Vec<BatchIndexAndErrorMessage> {
    let Ok(replica) = partitions.find_or_error(part.name, part.index) else { return Vec::new() };
    let (settings, now) = (replica.settings.borrow(), partitions.local.host.wall());
    let sent = request.topic_data[part.topic].partition_data[part.entry].records.clone();
    let sent = sent.and_then(|sent| records(&sent).ok()).unwrap_or_default();
    let refused = (0..).zip(sent).filter_map(|(entry, record)| {
        let message = if settings.is_compacted() && record.key.is_none() {
            format!("Compacted topic cannot accept message without key in topic partition {}-{}", part.name, part.index)
        } else if settings.is_too_far_ahead(record.timestamp, now) {
            let (timestamp, offset) = (record.timestamp, record.offset);
            let (earliest, latest) =
                (now.wrapping_sub(i64::MAX), now.wrapping_add(settings.message_timestamp_after_max_ms));
            format!(
                "Timestamp {timestamp} of message with offset {offset} is out of range. The timestamp should be \
                 within [{earliest}, {latest}]"
            )
        } else {
            return None;
        };
        let refused = BatchIndexAndErrorMessage::default().with_batch_index(entry);
        Some(refused.with_batch_index_error_message(Some(StrBytes::from_string(message))))
    });
    refused.collect()
}

/// Kafka's error message for a batch with rejected records.
fn record_errors_message(error: ErrorCode, refused: &[BatchIndexAndErrorMessage]) -> StrBytes {
    if error == ErrorCode::InvalidTimestamp {
        return StrBytes::from_static_str("One or more records have been rejected due to invalid timestamp");
    }
    let first = refused.iter().take(3).map(|record| {
        let message = record.batch_index_error_message.as_deref().unwrap_or_default();
        format!("RecordError(batchIndex={}, message='{message}')", record.batch_index)
    });
    StrBytes::from_string(format!(
        "One or more records have been rejected due to {} record errors in total, and only showing the first three errors at most: [{}]",
        refused.len(),
        first.collect::<Vec<_>>().join(", ")
    ))
}

fn respond(
    partitions: &Partitions,
    context: Context,
    request: &ProduceRequest,
    parts: &[PartitionAppend],
) -> ProduceResponse {
    let mut topics: Vec<TopicProduceResponse> =
        request.topic_data.iter().map(|topic| TopicProduceResponse::default().with_name(topic.name.clone())).collect();
    for part in parts {
        let response = PartitionProduceResponse::default().with_index(part.index);
        let response = match &part.result {
            Ok((_, written)) => response
                .with_base_offset(written.base_offset)
                .with_log_append_time_ms(written.log_append_time)
                .with_log_start_offset(written.log_start),
            Err(error) => {
                // The leader hint of KIP-951 (version 10) is omitted. Clients find the new leader with Metadata.
                let refused = response.with_error_code(error.code()).with_base_offset(-1);
                let refused = refused.with_log_append_time_ms(-1).with_log_start_offset(-1);
                let has_record_errors =
                    context.version >= 8 && matches!(error, ErrorCode::InvalidRecord | ErrorCode::InvalidTimestamp);
                match has_record_errors.then(|| refused_records(partitions, request, part)).filter(|it| !it.is_empty())
                {
                    Some(records) => {
                        let message = record_errors_message(*error, &records);
                        refused.with_record_errors(records).with_error_message(Some(message))
                    }
                    None => refused,
                }
            }
        };
        let responses = &mut topics[part.topic].partition_responses;
        assert_eq!(responses.len(), part.entry, "parts keep their request's order");
        responses.push(response);
    }
    ProduceResponse::default().with_responses(topics)
}
