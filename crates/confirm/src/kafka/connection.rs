//! Connects to a Kafka or ZooKeeper process outside the run: faults do not cut the connection, and the trace does not
//! record it.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use trace::Partition;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::{ListOffsetsRequest, ListOffsetsResponse, MetadataRequest, MetadataResponse};
use wire::kafka::{
    BrokerId, MAXIMUM_FRAME, Request, RequestHeader, Response, StrBytes, TopicName, decode_response, encode_request,
};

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
pub struct Connection {
    stream: TcpStream,
    timeout: Duration,
}

impl Connection {
    /// Connects. `limit` is the timeout for connecting and for each request.
    pub async fn open(socket: SocketAddr, limit: Duration) -> Option<Connection> {
        let stream = timeout(limit, TcpStream::connect(socket)).await.ok()?.ok()?;
        stream.set_nodelay(true).ok()?;
        Some(Connection { stream, timeout: limit })
    }

    /// Sends a request and waits for its response.
    pub async fn call(&mut self, version: i16, request: impl Into<Request>) -> Option<Response> {
        let request = request.into();
        let frame = encode_request(&RequestHeader::new(request.api(), version, 1, None), &request).ok()?;
        let exchange = async {
            self.stream.write_all(&frame).await.ok()?;
            let length = self.stream.read_u32().await.ok().filter(|length| *length as usize <= MAXIMUM_FRAME)?;
            let mut frame = length.to_be_bytes().to_vec();
            frame.resize(4 + length as usize, 0);
            self.stream.read_exact(&mut frame[4..]).await.ok()?;
            Some(frame)
        };
        let frame = timeout(self.timeout, exchange).await.ok()??;
        Some(decode_response(request.api().key(), version, frame.into()).ok()?.1)
    }

    /// Fetches the metadata of all topics.
    pub async fn metadata(&mut self) -> Option<MetadataResponse> {
        match self.call(METADATA_VERSION, MetadataRequest::default().with_topics(None)).await? {
            Response::Metadata(response) => Some(response),
            _ => None,
        }
    }

    /// Sends ListOffsets for `partitions`, which must be sorted by topic.
    pub async fn list_offsets(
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

    /// The output of ZooKeeper's `srvr` command.
    pub async fn zookeeper_status(mut self) -> Option<String> {
        let mut status = String::new();
        self.stream.write_all(b"srvr").await.ok()?;
        timeout(self.timeout, self.stream.read_to_string(&mut status)).await.ok()?.ok()?;
        Some(status)
    }
}

/// Converts a string to the protocol's string type.
pub fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

pub fn topic_name(name: &str) -> TopicName {
    TopicName(text(name))
}
