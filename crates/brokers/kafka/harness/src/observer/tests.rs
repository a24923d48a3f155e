use bytes::Bytes;
use trace::{EventKind, Name, Partition};
use wire::batch::{BatchBuilder, Compression, recompressed, record_iterator};
use wire::kafka::messages::produce_request::{PartitionProduceData, TopicProduceData};
use wire::kafka::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use wire::kafka::messages::{EndTxnRequest, EndTxnResponse, ProduceRequest, ProduceResponse};
use wire::kafka::{
    Api, ErrorCode, Request, RequestHeader, Response, StrBytes, TopicName, TransactionalId, encode_request,
    encode_response,
};

use super::{Origins, Writes};

/// One process of a program, whose requests have consecutive correlation ids from 1.
struct Process {
    writes: Writes,
    origins: Origins,
    version: i16,
    correlation: i32,
}

/// A batch with one record for each character of `values`. With `sequence`, it is an idempotent producer's.
fn batch(values: &str, timestamp: i64, sequence: Option<i32>) -> BatchBuilder {
    let mut builder = BatchBuilder::default();
    sequence.into_iter().for_each(|sequence| _ = builder.producer(7, 0, sequence));
    values.bytes().for_each(|value| _ = builder.append(timestamp, None, Some(&[value]), &[]));
    builder
}

fn topic() -> TopicName {
    TopicName(StrBytes::from_static_str("invoices"))
}

fn produce(records: Bytes, acks: i16) -> ProduceRequest {
    let partition = PartitionProduceData::default().with_records(Some(records));
    let topic = TopicProduceData::default().with_name(topic()).with_partition_data(vec![partition]);
    ProduceRequest::default().with_acks(acks).with_transactional_id(None).with_topic_data(vec![topic])
}

fn describe(events: Vec<EventKind>) -> String {
    let describe = |kind: EventKind| match kind {
        EventKind::RecordSent { sequence, .. } => format!("sent {sequence}"),
        EventKind::RecordAcked { sequence, offset, .. } => format!("acked {sequence} at {offset}"),
        EventKind::RecordFailed { sequence, .. } => format!("failed {sequence}"),
        EventKind::RecordUnknown { sequence, .. } => format!("unknown {sequence}"),
        EventKind::TransactionEnded { committed, .. } => format!("ended {committed}"),
        other => other.name().to_owned(),
    };
    events.into_iter().map(describe).collect::<Vec<_>>().join(", ")
}

impl Process {
    fn new() -> Process {
        Process {
            writes: Writes::new(Name::new("billing-0"), true),
            origins: Origins::default(),
            version: 9,
            correlation: 0,
        }
    }

    fn frame(&mut self, request: Request, version: i16) -> Bytes {
        self.correlation += 1;
        encode_request(&RequestHeader::new(request.api(), version, self.correlation, None), &request).unwrap().join()
    }

    fn request(&mut self, request: Request, version: i16) -> String {
        let frame = self.frame(request, version);
        describe(self.writes.on_request(1, &frame, &mut self.origins))
    }

    fn send(&mut self, batch: BatchBuilder) -> String {
        self.request(produce(batch.build(0, -1), -1).into(), self.version)
    }

    fn response(&mut self, response: Response, version: i16) -> String {
        let frame = encode_response(response.api().key(), version, self.correlation, &response).unwrap().join();
        describe(self.writes.on_response(1, &frame, &mut self.origins))
    }

    fn respond(&mut self, error: ErrorCode, offset: i64) -> String {
        let partition = PartitionProduceResponse::default().with_error_code(error.code()).with_base_offset(offset);
        let topic = TopicProduceResponse::default().with_name(topic()).with_partition_responses(vec![partition]);
        self.response(ProduceResponse::default().with_responses(vec![topic]).into(), self.version)
    }

    fn close(&mut self) -> String {
        describe(self.writes.on_closed(1, &mut self.origins))
    }

    /// The numbers of the batch's records for a consumer that reads it at `offset`.
    fn read(&mut self, batch: BatchBuilder, offset: i64) -> Vec<Option<u64>> {
        let (mut records, mut numbers) = (record_iterator(&batch.build(offset, 0)).unwrap(), Vec::new());
        while let Some(record) = records.next_view() {
            numbers
                .push(self.origins.find(Partition::new("invoices", 0), 0, &record.unwrap()).map(|(_, number)| number));
        }
        numbers
    }
}

#[test]
fn records_are_acknowledged_and_identified_in_every_version_and_compression() {
    let compressions = [Compression::None, Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd];
    let versions = Api::Produce.range();
    for (version, compression) in (versions.served_minimum..=versions.maximum).zip(compressions.into_iter().cycle()) {
        let mut process = Process { version, ..Process::new() };
        let records = recompressed(&batch("ab", 5, None).build(0, -1), compression).unwrap();
        assert_eq!(process.request(produce(records, 1).into(), version), "sent 0, sent 1");
        assert_eq!(process.respond(ErrorCode::None, 40), "acked 0 at 40, acked 1 at 41");
        assert_eq!(process.read(batch("abc", 5, None), 40), [Some(0), Some(1), None]);
    }
}

#[test]
fn a_retry_sends_the_same_records_even_with_a_new_timestamp() {
    for sequence in [None, Some(0)] {
        let mut process = Process::new();
        process.send(batch("a", 5, sequence));
        assert_eq!(process.respond(ErrorCode::NotEnoughReplicas, -1), "failed 0");
        assert_eq!((process.send(batch("a", 6, sequence)), process.close()), ("sent 0".into(), "unknown 0".into()));
        process.send(batch("a", 7, sequence));
        assert_eq!(process.respond(ErrorCode::NotEnoughReplicas, -1), "unknown 0", "the second attempt may be stored");
        assert_eq!(process.send(batch("ab", 8, sequence)), "sent 0, sent 1");
        assert_eq!(process.respond(ErrorCode::None, 1), "acked 0 at 1, acked 1 at 2");
        assert_eq!(process.read(batch("a", 6, sequence), 0), [Some(0)]);
    }
}

#[test]
fn a_repeated_sequence_is_acknowledged_once_and_equal_content_with_a_new_sequence_is_another_record() {
    let mut process = Process::new();
    process.send(batch("a", 5, Some(0)));
    process.respond(ErrorCode::None, 0);
    assert_eq!(process.send(batch("a", 5, Some(0))) + &process.respond(ErrorCode::None, 0), "");
    assert_eq!(process.send(batch("a", 5, Some(1))), "sent 1");
}

#[test]
fn equal_records_keep_their_identities_when_they_are_read_before_their_acknowledgement() {
    let mut process = Process::new();
    process.send(batch("aaa", 5, None));
    assert_eq!(process.read(batch("aa", 5, None), 10), [Some(0), Some(1)]);
    process.respond(ErrorCode::None, 10);
    assert_eq!(process.read(batch("aaa", 5, None), 10), [Some(0), Some(1), Some(2)]);
}

#[test]
fn a_record_is_identified_after_the_leader_has_replaced_its_timestamp() {
    let mut process = Process::new();
    process.send(batch("a", 5, None));
    assert_eq!(process.read(batch("a", 99, None), 0), [Some(0)]);
}

#[test]
fn without_acks_a_record_is_acknowledged_when_it_is_sent() {
    let mut process = Process::new();
    assert_eq!(process.request(produce(batch("a", 5, None).build(0, -1), 0).into(), 9), "sent 0, acked 0 at -1");
    assert_eq!((process.close(), process.read(batch("a", 5, None), 3)), (String::new(), vec![Some(0)]));
}

#[test]
fn a_transaction_begins_with_its_first_batch_and_a_failed_record_is_new_in_the_next_one() {
    let (mut process, id) = (Process::new(), TransactionalId(StrBytes::from_static_str("billing")));
    for (number, committed) in [(0, false), (1, true)] {
        let mut records = batch("a", 5, Some(number));
        records.transactional();
        let request = produce(records.build(0, -1), -1).with_transactional_id(Some(id.clone()));
        assert_eq!(process.request(request.into(), 9), format!("TransactionBegan, sent {number}"));
        process.close();
        for (error, expected) in
            [(ErrorCode::ConcurrentTransactions, String::new()), (ErrorCode::None, format!("ended {committed}"))]
        {
            process.request(
                EndTxnRequest::default().with_transactional_id(id.clone()).with_committed(committed).into(),
                3,
            );
            assert_eq!(process.response(EndTxnResponse::default().with_error_code(error.code()).into(), 3), expected);
        }
    }
}

#[test]
fn damaged_requests_never_panic_and_no_record_stays_without_an_outcome() {
    let mut process = Process::new();
    let frame = process.frame(produce(batch("ab", 5, Some(i32::MAX)).build(0, -1), -1).into(), 9);
    for (index, byte) in (0..frame.len()).flat_map(|index| [0, 0x7f, 0xff].map(|byte| (index, byte))) {
        let mut damaged = frame.to_vec();
        damaged[index] = byte;
        let Process { writes, origins, .. } = &mut Process::new();
        let sent = describe(writes.on_request(1, &damaged.into(), origins));
        assert_eq!(writes.on_request(1, &frame.slice(..index), origins), []);
        let outcomes = writes.on_closed(1, origins).len() + sent.matches("acked").count();
        assert_eq!(outcomes, sent.matches("sent").count(), "byte {index} as {byte}");
    }
}
