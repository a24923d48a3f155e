//! Sends requests to a process of Kafka outside the run's network.

use bytes::Bytes;
use trace::Partition;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::{ListOffsetsRequest, ListOffsetsResponse, MetadataRequest, MetadataResponse};
use wire::kafka::{BrokerId, Request, RequestHeader, Response, StrBytes, TopicName, decode_response, encode_request};

/// The first version with topic ids (KIP-516). Kafka 3 and 4 both serve it.
const METADATA_VERSION: i16 = 10;

/// The ListOffsets timestamp that selects the high watermark.
pub const LATEST_TIMESTAMP: i64 = -1;
/// The ListOffsets timestamp that selects the log start offset.
pub const EARLIEST_TIMESTAMP: i64 = -2;
/// The replica id of a consumer. Only the leader serves requests with it.
pub const CONSUMER_REPLICA_ID: BrokerId = BrokerId(-1);
/// Kafka's debugging replica id. Followers also serve requests with it.
pub const DEBUGGING_REPLICA_ID: BrokerId = BrokerId(-2);

/// Sends one request at a time. Each method returns `None` on an error or a timeout, after which the connection is unusable.
#[allow(async_fn_in_trait)] // All callers run on one thread.
pub trait Requests {
    /// Sends a frame and returns the next one, each with its length prefix.
    async fn exchange(&mut self, frame: &[u8]) -> Option<Vec<u8>>;

    /// Sends a request and waits for its response.
    async fn call(&mut self, version: i16, request: impl Into<Request>) -> Option<Response> {
        let request = request.into();
        let frame = encode_request(&RequestHeader::new(request.api(), version, 1, None), &request).ok()?.join();
        let frame = self.exchange(&frame).await?;
        Some(decode_response(request.api().key(), version, Bytes::from(frame)).ok()?.1)
    }

    /// Fetches the metadata of all topics.
    async fn metadata(&mut self) -> Option<MetadataResponse> {
        match self.call(METADATA_VERSION, MetadataRequest::default().with_topics(None)).await? {
            Response::Metadata(response) => Some(response),
            _ => None,
        }
    }

    /// Sends ListOffsets for `partitions`, which must be sorted by topic.
    async fn list_offsets(
        &mut self,
        replica: BrokerId,
        partitions: &[Partition],
        timestamp: i64,
    ) -> Option<ListOffsetsResponse> {
        let to_request_partition =
            |it: &Partition| ListOffsetsPartition::default().with_partition_index(it.index).with_timestamp(timestamp);
        let topics = partitions.chunk_by(|a, b| a.topic == b.topic).map(|of_topic| {
            let topic = ListOffsetsTopic::default().with_name(topic_name(of_topic[0].topic.as_str()));
            topic.with_partitions(of_topic.iter().map(to_request_partition).collect())
        });
        match self.call(4, ListOffsetsRequest::default().with_replica_id(replica).with_topics(topics.collect())).await?
        {
            Response::ListOffsets(response) => Some(response),
            _ => None,
        }
    }
}

/// Converts a string to the protocol's string type.
pub fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Converts a string to the protocol's type for topics.
pub fn topic_name(name: &str) -> TopicName {
    TopicName(text(name))
}
