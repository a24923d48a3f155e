//! Reads the responses of a broker to its clients.

use bytes::Bytes;
use trace::{EventKind, Name, Partition};
use wire::batch::{BatchHeader, batches};
use wire::codec::{Malformed, Reader};
use wire::kafka::messages::{
    FetchResponse, ListOffsetsRequest, ListOffsetsResponse, OffsetCommitRequest, OffsetCommitResponse,
    OffsetFetchRequest, OffsetFetchResponse, ProduceRequest, ProduceResponse, TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
};
use wire::kafka::{Api, ErrorCode, Request, Response};

/// The APIs whose responses are read here.
pub const READ_APIS: [Api; 7] = [
    Api::Produce,
    Api::Fetch,
    Api::ListOffsets,
    Api::OffsetCommit,
    Api::OffsetFetch,
    Api::JoinGroup,
    Api::TxnOffsetCommit,
];
/// The further APIs that the observer of a program reads.
const PROGRAM_APIS: [Api; 2] = [Api::InitProducerId, Api::EndTxn];

/// The result of a request for one partition or group.
pub enum Answer {
    Acked {
        partition: Partition,
        base_offset: i64,
        batch: BatchHeader,
        acks: i16,
    },
    Fetched {
        partition: Partition,
        high_watermark: i64,
        batches: Vec<BatchHeader>,
    },
    Listed {
        partition: Partition,
        asked: i64,
        offset: i64,
    },
    /// A group's leader has learned of a generation.
    Generation {
        group: Name,
        generation: i32,
        members: u32,
    },
    /// An `OffsetCommitted` event that takes effect with the commit marker of this producer id.
    Staged(i64, EventKind),
    Event(EventKind),
}

fn partition(topic: &str, index: i32) -> Partition {
    Partition { topic: Name::bounded(topic), index }
}

/// Reads a response to `client`. A Fetch needs no request, but the names of topic ids.
pub fn read(
    request: Option<&Request>,
    response: &Response,
    client: Name,
    topic_name: impl Fn(u128) -> Option<Name>,
) -> Vec<Answer> {
    match (request, response) {
        (_, Response::Fetch(response)) => read_fetch(response, topic_name),
        (Some(Request::Produce(request)), Response::Produce(response)) => read_produce(request, response),
        (Some(Request::ListOffsets(request)), Response::ListOffsets(response)) => read_offsets(request, response),
        (Some(Request::OffsetFetch(request)), Response::OffsetFetch(response)) => {
            read_served(request, response, client)
        }
        (Some(Request::OffsetCommit(request)), Response::OffsetCommit(response)) => read_commit(request, response),
        (Some(Request::TxnOffsetCommit(request)), Response::TxnOffsetCommit(response)) => {
            read_staged(request, response)
        }
        (Some(Request::JoinGroup(request)), Response::JoinGroup(response)) if !response.members.is_empty() => {
            let (group, members) = (Name::bounded(&request.group_id), response.members.len() as u32);
            vec![Answer::Generation { group, generation: response.generation_id, members }]
        }
        _ => Vec::new(),
    }
}

fn headers(records: Option<&Bytes>) -> impl Iterator<Item = BatchHeader> + use<> {
    batches(records.cloned().unwrap_or_default()).map_while(Result::ok).map(|batch| batch.header)
}

/// The partitions of a Produce request, each with its batch.
pub fn produced(request: &ProduceRequest) -> impl Iterator<Item = (Partition, BatchHeader)> {
    request.topic_data.iter().flat_map(|topic| {
        let all = topic.partition_data.iter();
        all.filter_map(|it| Some((partition(&topic.name, it.index), headers(it.records.as_ref()).next()?)))
    })
}

fn read_produce(request: &ProduceRequest, response: &ProduceResponse) -> Vec<Answer> {
    let answer = |(partition, batch): (Partition, BatchHeader)| {
        let of_topic = response.responses.iter().filter(|topic| topic.name.as_str() == partition.topic.as_str());
        let result = of_topic.flat_map(|topic| &topic.partition_responses).find(|it| it.index == partition.index)?;
        Some(match result.error_code {
            0 => Answer::Acked { partition, base_offset: result.base_offset, batch, acks: request.acks },
            code => {
                let error = Name::new(ErrorCode::from_code(code).name());
                Answer::Event(EventKind::ProduceRefused { partition, error })
            }
        })
    };
    produced(request).filter_map(answer).collect()
}

fn read_fetch(response: &FetchResponse, topic_name: impl Fn(u128) -> Option<Name>) -> Vec<Answer> {
    let mut answers = Vec::new();
    for topic in &response.responses {
        let name = if topic.topic.is_empty() {
            topic_name(topic.topic_id.as_u128())
        } else {
            Some(Name::bounded(&topic.topic))
        };
        let Some(name) = name else { continue };
        for fetched in topic.partitions.iter().filter(|it| it.error_code == 0) {
            let batches: Vec<BatchHeader> = headers(fetched.records.as_ref()).collect();
            // `Partition.readRecords` takes the high watermark first, and may read up to a later one.
            let high_watermark = batches.iter().map(BatchHeader::next_offset).fold(fetched.high_watermark, i64::max);
            let partition = Partition { topic: name, index: fetched.partition_index };
            answers.push(Answer::Fetched { partition, high_watermark, batches });
        }
    }
    answers
}

fn read_offsets(request: &ListOffsetsRequest, response: &ListOffsetsResponse) -> Vec<Answer> {
    let mut answers = Vec::new();
    for topic in &response.topics {
        for listed in topic.partitions.iter().filter(|it| it.error_code == 0) {
            let mut asked = request.topics.iter().filter(|it| it.name == topic.name).flat_map(|it| &it.partitions);
            let Some(asked) = asked.find(|it| it.partition_index == listed.partition_index) else { continue };
            let partition = partition(&topic.name, listed.partition_index);
            answers.push(Answer::Listed { partition, asked: asked.timestamp, offset: listed.offset });
        }
    }
    answers
}

/// From version 8, a response has several groups (KIP-709).
fn read_served(request: &OffsetFetchRequest, response: &OffsetFetchResponse, client: Name) -> Vec<Answer> {
    let mut answers = Vec::new();
    let mut add = |group: &str, partition: Partition, offset: i64| {
        answers.push(Answer::Event(EventKind::OffsetServed { group: Name::bounded(group), partition, offset, client }));
    };
    for topic in response.topics.iter().filter(|_| response.error_code == 0) {
        for it in topic.partitions.iter().filter(|it| it.error_code == 0) {
            add(&request.group_id, partition(&topic.name, it.partition_index), it.committed_offset);
        }
    }
    for group in response.groups.iter().filter(|group| group.error_code == 0) {
        for topic in &group.topics {
            for it in topic.partitions.iter().filter(|it| it.error_code == 0) {
                add(&group.group_id, partition(&topic.name, it.partition_index), it.committed_offset);
            }
        }
    }
    answers
}

fn committed(group: &str, (member, generation): (&str, i32), partition: Partition, offset: i64) -> EventKind {
    let (group, member) = (Name::bounded(group), Name::bounded(member));
    EventKind::OffsetCommitted { group, partition, offset, member, generation, at: -1 }
}

fn read_commit(request: &OffsetCommitRequest, response: &OffsetCommitResponse) -> Vec<Answer> {
    let (mut answers, member) = (Vec::new(), (request.member_id.as_str(), request.generation_id_or_member_epoch));
    for topic in &request.topics {
        let results = response.topics.iter().filter(|it| it.name == topic.name).flat_map(|it| &it.partitions);
        let is_stored = |index| results.clone().any(|it| it.partition_index == index && it.error_code == 0);
        for it in topic.partitions.iter().filter(|it| is_stored(it.partition_index)) {
            let partition = partition(&topic.name, it.partition_index);
            answers.push(Answer::Event(committed(&request.group_id, member, partition, it.committed_offset)));
        }
    }
    answers
}

fn read_staged(request: &TxnOffsetCommitRequest, response: &TxnOffsetCommitResponse) -> Vec<Answer> {
    let (mut answers, member) = (Vec::new(), (request.member_id.as_str(), request.generation_id_or_member_epoch));
    for topic in &request.topics {
        let results = response.topics.iter().filter(|it| it.name == topic.name).flat_map(|it| &it.partitions);
        let is_stored = |index| results.clone().any(|it| it.partition_index == index && it.error_code == 0);
        for it in topic.partitions.iter().filter(|it| is_stored(it.partition_index)) {
            let partition = partition(&topic.name, it.partition_index);
            let commit = committed(&request.group_id, member, partition, it.committed_offset);
            answers.push(Answer::Staged(request.producer_id.0, commit));
        }
    }
    answers
}

/// Lowers the maximum versions in an ApiVersions response to those that the observers can decode.
///
/// # Errors
/// If the frame is malformed.
pub fn limit_versions(frame: &Bytes, version: i16) -> Result<Bytes, Malformed> {
    let (mut reader, mut limited) = (Reader::new(frame.clone()), frame.to_vec());
    let (_length, _correlation, error) = (reader.i32()?, reader.i32()?, reader.i16()?);
    // An error is sent in version 0 (KIP-511).
    let is_flexible = version >= 3 && error == 0;
    let count = if is_flexible { i64::from(reader.unsigned_varint()?) - 1 } else { reader.i32()?.into() };
    for _ in 0..count {
        let (key, _minimum, maximum) = (reader.i16()?, reader.i16()?, reader.i16()?);
        if let Some(api) = Api::from_key(key).filter(|api| READ_APIS.contains(api) || PROGRAM_APIS.contains(api)) {
            let end = frame.len() - reader.remaining();
            limited[end - 2..end].copy_from_slice(&maximum.min(api.range().maximum).to_be_bytes());
        }
        if is_flexible {
            reader.tagged_fields()?;
        }
    }
    Ok(limited.into())
}

#[cfg(test)]
mod tests {
    use wire::kafka::encode_response;
    use wire::kafka::messages::ApiVersionsResponse;
    use wire::kafka::messages::api_versions_response::ApiVersion;

    use super::*;

    #[test]
    fn only_the_versions_of_observed_apis_are_limited() {
        for version in [0, 3] {
            let frame = |maximum: [i16; 3]| {
                let keys = [Api::Produce, Api::Fetch, Api::Metadata].into_iter().zip(maximum);
                let keys = keys.map(|(api, it)| ApiVersion::default().with_api_key(api.key()).with_max_version(it));
                let response = ApiVersionsResponse::default().with_api_keys(keys.collect());
                encode_response(Api::ApiVersions.key(), version, 7, &response.into()).unwrap().join()
            };
            let offered = frame([13, 15, 13]);
            assert_eq!(limit_versions(&offered, version).ok(), Some(frame([12, 15, 13])));
            assert!((0..28).all(|length| limit_versions(&offered.slice(..length), version).is_err()));
        }
    }
}
