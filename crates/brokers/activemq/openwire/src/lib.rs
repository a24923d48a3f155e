//! OpenWire, the protocol of ActiveMQ Classic's Java client, in its loose encoding. README.md lists the modules.

mod body;
mod command;
mod field;
mod framing;
mod id;
mod message;
mod primitive;
mod text;
mod wire_format;

use thiserror::Error;

pub use crate::body::{Body, MAX_INFLATED_LENGTH};
pub use crate::command::{
    AckType, BrokerInfo, Command, ConnectionControl, ConnectionError, ConnectionInfo, ConsumerControl, ConsumerInfo,
    DestinationInfo, DestinationOperation, Exception, ExceptionResponse, Kind, MessageAck, MessageDispatch,
    MessagePull, Password, ProducerAck, ProducerInfo, RemoveInfo, RemoveSubscriptionInfo, Response, SessionInfo,
    TransactionInfo, TransactionOperation,
};
pub use crate::framing::{MAX_FRAME_LENGTH, frame_label, frame_length};
pub use crate::id::{
    BrokerId, ConnectionId, ConsumerId, Destination, DestinationKind, LocalTransactionId, MessageId, ObjectId,
    ProducerId, SessionId, TransactionId, XaTransactionId,
};
pub use crate::message::{Blob, Message, MessageType};
pub use crate::primitive::{Primitive, PrimitiveMap};
pub use crate::wire_format::{CONNECTOR_OPTIONS, MAX_FRAME_SIZE, VERSIONS, WireFormatInfo};

/// Bytes that this codec cannot read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum DecodeError {
    /// A field extends beyond the end of the bytes.
    #[error("the data ends within a field")]
    Truncated,
    /// A command or an object is unknown, or does not belong where it is.
    #[error("unexpected data type {0}")]
    UnexpectedType(u8),
    /// The description of another fault.
    #[error("{0}")]
    Invalid(&'static str),
    /// The subject of a limit, and the limit.
    #[error("{0} exceeds the limit of {1}")]
    Limit(&'static str, usize),
}
