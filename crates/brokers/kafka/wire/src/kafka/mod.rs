//! Encodes and decodes Kafka's protocol: frames, headers, and one `Request` and `Response` variant per supported API.
//!
//! The messages are kafka-protocol's structs (re-exported as [`messages`]), plus those of [`crate::control`] for the
//! APIs that Kafka removed together with ZooKeeper.

mod apis;
mod body;
mod codec;
pub mod consumer_protocol;
mod error;
mod frame;
pub mod legacy;
mod names;
pub mod share;
pub mod share_offsets;
mod shared_records;
pub mod versions;

pub use apis::{Api, Request, Response};
pub(crate) use body::Body;
pub use codec::{
    EncodeError, RequestError, RequestHeader, ResponseError, decode_request, decode_response, encode_request,
    encode_response, unsupported_api_versions,
};
pub use error::ErrorCode;
pub use frame::{MAXIMUM_FRAME, describe_request, describe_response, frame_length, is_raw_token};
pub use kafka_protocol::messages;
pub use kafka_protocol::messages::{BrokerId, GroupId, ProducerId, TopicName, TransactionalId};
pub use kafka_protocol::protocol::StrBytes;
pub use names::api_name;
pub use slices::Slices;
