//! Derives a producer's events from the requests and responses of one process. A frame that cannot be decoded gives no event.
//!
//! Each attempt gets an outcome, since the wire does not show whether the library will retry. A retry sends the same record again.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use harness::services::excerpt;
use sorted::Set;
use trace::{EventKind, Name, Partition, RecordText, Text};
use wire::batch::{Batch, BatchHeader, RecordView, batches, increment_sequence, record_iterator};
use wire::kafka::messages::{ProduceRequest, ProduceResponse};
use wire::kafka::{Api, ErrorCode, Request, Response, decode_request, decode_response};

use super::origins::{ContentHash, Origins, RecordIndex, content_hash};
use super::{api_of, correlation_of};

/// The records of a request for one partition, in order.
type Attempt = (Partition, Vec<RecordIndex>);

/// A request without a response.
enum InFlight {
    Produce(Vec<Attempt>),
    EndTransaction { id: Name, committed: bool },
}

/// The writes of one process, on all its connections.
pub(super) struct Writes {
    node: Name,
    wants_text: bool,
    /// By connection and correlation id, each with its API version.
    in_flight: BTreeMap<(u32, i32), (i16, InFlight)>,
    /// The records of idempotent producers, by producer id, epoch, sequence and content.
    by_sequence: BTreeMap<(i64, i16, i32, ContentHash), RecordIndex>,
    /// The records whose last attempt failed, oldest first. Without a sequence, a retry is known by its content.
    failed: BTreeMap<ContentHash, VecDeque<RecordIndex>>,
    /// The `transactional.id` of each open transaction.
    transactions: Set<Name>,
}

impl Writes {
    pub fn new(node: Name, wants_text: bool) -> Writes {
        let (in_flight, by_sequence, failed, transactions) = Default::default();
        Writes { node, wants_text, in_flight, by_sequence, failed, transactions }
    }

    pub fn on_request(&mut self, connection: u32, frame: &Bytes, origins: &mut Origins) -> Vec<EventKind> {
        let mut events = Vec::new();
        if !matches!(api_of(frame), Some(Api::Produce | Api::EndTxn | Api::InitProducerId)) {
            return events;
        }
        let Ok((header, request)) = decode_request(frame.clone()) else { return events };
        let in_flight = match request {
            Request::Produce(request) => self.on_produce(&request, origins, &mut events),
            Request::EndTxn(request) => Some(InFlight::EndTransaction {
                id: Name::bounded(&request.transactional_id),
                committed: request.committed,
            }),
            // A new epoch ends the open transaction, without a result for its producer.
            Request::InitProducerId(request) => {
                request.transactional_id.iter().for_each(|id| _ = self.transactions.remove(&Name::bounded(id)));
                None
            }
            _ => None,
        };
        self.in_flight.extend(in_flight.map(|it| ((connection, header.correlation_id), (header.api_version, it))));
        events
    }

    fn on_produce(
        &mut self,
        request: &ProduceRequest,
        origins: &mut Origins,
        events: &mut Vec<EventKind>,
    ) -> Option<InFlight> {
        if let Some(id) = request.transactional_id.as_ref().filter(|id| !id.is_empty()).map(|id| Name::bounded(id))
            && self.transactions.insert(id)
        {
            events.push(EventKind::TransactionBegan { id });
        }
        let mut attempts = Vec::new();
        for topic in &request.topic_data {
            for data in &topic.partition_data {
                let partition = Partition { topic: Name::bounded(&topic.name), index: data.index };
                let all = batches(data.records.clone().unwrap_or_default()).map_while(Result::ok);
                attempts.push((
                    partition,
                    all.flat_map(|batch| self.on_batch(partition, &batch, origins, events)).collect(),
                ));
            }
        }
        if request.acks != 0 {
            return Some(InFlight::Produce(attempts));
        }
        attempts.iter().for_each(|attempt| on_acked(attempt, -1, origins, events));
        None
    }

    fn on_batch(
        &mut self,
        partition: Partition,
        batch: &Batch,
        origins: &mut Origins,
        events: &mut Vec<EventKind>,
    ) -> Vec<RecordIndex> {
        let (mut indexes, Ok(mut records)) = (Vec::new(), record_iterator(&batch.bytes)) else { return Vec::new() };
        origins.begin_batch();
        while let Some(Ok(view)) = records.next_view() {
            let index = self.identify(&batch.header, indexes.len(), content_hash(partition, &view), origins);
            let record = origins.record(index);
            if record.in_flight == 0 && record.acked.is_none() {
                let key = view.borrowed_key().map_or(0, client::key_hash);
                let text = Text(self.wants_text.then(|| Box::new(text_of(&view))));
                events.push(EventKind::RecordSent { partition, sequence: record.number, key, text });
            }
            origins.on_attempt(index, view.timestamp);
            indexes.push(index);
        }
        indexes
    }

    /// Finds the record that the one at this position of a batch repeats, or else adds it.
    fn identify(
        &mut self,
        batch: &BatchHeader,
        position: usize,
        content: ContentHash,
        origins: &mut Origins,
    ) -> RecordIndex {
        let key = (batch.has_producer_id() && batch.base_sequence >= 0).then(|| {
            (batch.producer_id, batch.producer_epoch, increment_sequence(batch.base_sequence, position as i32), content)
        });
        if let Some(index) = key.and_then(|key| self.by_sequence.get(&key)) {
            return *index;
        }
        // Equal content in a later transaction is another record, since the two may end differently.
        let mut failed = self.failed.get_mut(&content).filter(|_| !batch.is_transactional());
        let is_waiting = |index: &RecordIndex| {
            let record = origins.record(*index);
            record.in_flight == 0 && record.acked.is_none()
        };
        let retried = std::iter::from_fn(|| failed.as_mut()?.pop_front()).find(is_waiting);
        let index = retried.unwrap_or_else(|| origins.add(self.node, content));
        self.by_sequence.extend(key.map(|key| (key, index)));
        index
    }

    pub fn on_response(&mut self, connection: u32, frame: &Bytes, origins: &mut Origins) -> Vec<EventKind> {
        let mut events = Vec::new();
        let Some((version, request)) = correlation_of(frame).and_then(|id| self.in_flight.remove(&(connection, id)))
        else {
            return events;
        };
        let decode = |api: Api| decode_response(api.key(), version, frame.clone()).map(|(_, response)| response);
        match request {
            InFlight::Produce(attempts) => {
                let response =
                    if let Ok(Response::Produce(it)) = decode(Api::Produce) { it } else { ProduceResponse::default() };
                attempts.iter().for_each(|attempt| self.on_result(attempt, &response, origins, &mut events));
            }
            InFlight::EndTransaction { id, committed } => {
                if matches!(decode(Api::EndTxn), Ok(Response::EndTxn(it)) if it.error_code == 0)
                    && self.transactions.remove(&id)
                {
                    events.push(EventKind::TransactionEnded { id, committed });
                }
            }
        }
        events
    }

    fn on_result(
        &mut self,
        attempt: &Attempt,
        response: &ProduceResponse,
        origins: &mut Origins,
        events: &mut Vec<EventKind>,
    ) {
        let partition = attempt.0;
        let of_topic = response.responses.iter().filter(|topic| topic.name.as_str() == partition.topic.as_str());
        match of_topic.flat_map(|topic| &topic.partition_responses).find(|it| it.index == partition.index) {
            Some(result) if result.error_code == 0 => {
                if result.log_append_time_ms >= 0 {
                    origins.on_append_time(partition.topic);
                }
                on_acked(attempt, result.base_offset, origins, events);
            }
            result => {
                let error = result.map_or(ErrorCode::UnknownServerError, |it| ErrorCode::from_code(it.error_code));
                self.on_failed(attempt, error, origins, events);
            }
        }
    }

    pub fn on_closed(&mut self, connection: u32, origins: &mut Origins) -> Vec<EventKind> {
        let (mut events, range) = (Vec::new(), (connection, i32::MIN)..=(connection, i32::MAX));
        for (_, (_, request)) in self.in_flight.extract_if(range, |_, _| true).collect::<Vec<_>>() {
            if let InFlight::Produce(attempts) = request {
                attempts.iter().for_each(|it| self.on_failed(it, ErrorCode::NetworkException, origins, &mut events));
            }
        }
        events
    }

    fn on_failed(
        &mut self,
        (partition, indexes): &Attempt,
        code: ErrorCode,
        origins: &mut Origins,
        events: &mut Vec<EventKind>,
    ) {
        let (partition, error) = (*partition, Name::new(code.name()));
        for &index in indexes {
            let record = origins.record(index);
            record.in_flight -= 1;
            record.is_in_doubt |= may_have_appended(code);
            if record.in_flight == 0 && record.acked.is_none() {
                self.failed.entry(record.content).or_default().push_back(index);
                events.push(match record.is_in_doubt {
                    true => EventKind::RecordUnknown { partition, sequence: record.number, error },
                    false => EventKind::RecordFailed { partition, sequence: record.number, error },
                });
            }
        }
    }
}

/// Acknowledges the records of an attempt. `base_offset` is -1 if it is unknown.
fn on_acked((partition, indexes): &Attempt, base_offset: i64, origins: &mut Origins, events: &mut Vec<EventKind>) {
    for (&index, position) in indexes.iter().zip(0..) {
        let (record, offset) =
            (origins.record(index), if base_offset < 0 { -1 } else { base_offset.saturating_add(position) });
        record.in_flight -= 1;
        if record.acked.is_none() {
            record.acked = Some(offset);
            events.push(EventKind::RecordAcked { partition: *partition, offset, sequence: record.number });
        }
    }
}

/// Whether the batch can be in the log after this error.
fn may_have_appended(error: ErrorCode) -> bool {
    match error {
        ErrorCode::NotEnoughReplicas | ErrorCode::CorruptMessage => false,
        ErrorCode::UnknownServerError | ErrorCode::DuplicateSequenceNumber => true,
        error => error.retriable(),
    }
}

fn text_of(record: &RecordView<'_>) -> RecordText {
    let (key, value) =
        (excerpt(record.borrowed_key().unwrap_or_default()), excerpt(&record.value().unwrap_or_default()));
    RecordText { key, value, timestamp: record.timestamp }
}
