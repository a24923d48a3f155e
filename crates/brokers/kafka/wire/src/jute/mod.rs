//! Encodes and decodes both sides of ZooKeeper's client protocol, which uses the jute format.
//!
//! A session begins with [`ConnectRequest`] and [`ConnectResponse`], which have no header. After that, each request
//! starts with a [`RequestHeader`] and each reply with a [`ReplyHeader`]. A [`WatcherEvent`] is an unsolicited reply.
//! [`Encoder`] and [`Decoder`] are public because the members of an ensemble also use jute with each other.

mod code;
mod error;
mod frame;
mod multi;
mod primitives;
mod record;
mod request;
mod response;

pub use code::{AddWatchMode, CreateMode, EventType, KeeperState, OpCode, WatcherType, permission, xid};
pub use error::ErrorCode;
pub use frame::{MAXIMUM_FRAME, MAXIMUM_REQUEST, describe, four_letter_word, frame_length, text_length};
pub use multi::{Operation, OperationResult};
pub use primitives::{Decoder, Encoder, JuteError};
pub use record::{Acl, ConnectRequest, ConnectResponse, Id, ReplyHeader, RequestHeader, Stat, WatcherEvent};
pub use request::{Request, RequestError, decode_request, encode_request};
pub use response::{Reply, Response, decode_reply, encode_error, encode_event, encode_reply};
