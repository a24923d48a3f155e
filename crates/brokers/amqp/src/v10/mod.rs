//! AMQP 1.0, for both ends of a connection. Section numbers in comments are those of the OASIS standard.

mod composite;
mod config;
mod connection;
mod decode;
mod encode;
mod error;
mod field;
mod frame;
mod framing;
mod handshake;
mod link;
mod links;
mod message;
mod output;
mod receiving;
mod sending;
mod session;
mod transaction;

pub use fe2o3_amqp_types::definitions::{
    AmqpError, ConnectionError, Error, ErrorCondition, Fields, Handle, LinkError, ReceiverSettleMode, Role,
    SenderSettleMode, SessionError,
};
pub use fe2o3_amqp_types::messaging::annotations::OwnedKey;
pub use fe2o3_amqp_types::messaging::{
    Accepted, Annotations, DeliveryState, DistributionMode, FilterSet, Header, MessageId, Modified, Outcome, Priority,
    Properties, Received, Rejected, Released, Source, Target, TargetArchetype, TerminusDurability,
    TerminusExpiryPolicy,
};
pub use fe2o3_amqp_types::performatives::{
    Attach, Begin, ChannelMax, Close, Detach, Disposition, End, Flow, MaxFrameSize, Open, Performative, Transfer,
};
pub use serde_amqp::Value;
pub use serde_amqp::described::Described;
pub use serde_amqp::descriptor::Descriptor;
pub use serde_amqp::primitives::{Array, Binary, OrderedMap, Symbol, Timestamp, Uuid};

pub use self::config::{Config, DeliveryTags};
pub use self::connection::Connection;
pub use self::decode::decode_value;
pub use self::encode::encode_value;
pub use self::error::{DecodeError, SendError, condition_name, error, error_text};
pub use self::frame::{Frame, PROTOCOL_HEADER, Payload, SASL_HEADER, Sasl};
pub use self::framing::{MAX_FRAME_LENGTH, frame_label, frame_length};
pub use self::handshake::Login;
pub use self::link::{LinkId, attach_request, attach_response, target_of};
pub use self::message::{ApplicationProperties, Body, Message, Sections};
pub use self::output::{Delivery, DetachCause, Detachment, Disconnect, Output};
pub use self::transaction::{Control, Transactional};
