//! AMQP 0-9-1 with RabbitMQ's extensions.

mod assembler;
mod channel;
mod client;
mod connection;
mod exception;
mod field;
mod frame;
mod framing;
mod handshake;
mod heartbeat;
mod method;
mod properties;

pub use amq_protocol_types::{AMQPValue, FieldTable, LongString, ShortString};

pub use self::assembler::{Assembler, Command, Content, PartialContent};
pub use self::channel::{Action, Channel, Prefetch, Publish, Settlement};
pub use self::client::{ClientConfig, ClientConnection, ClientOutput, CloseReply, Disconnect};
pub use self::connection::{Connection, Output, SilentClose};
pub use self::exception::{Exception, ReplyCode};
pub use self::frame::{Frame, FrameError, PROTOCOL_HEADER, Payload};
pub use self::framing::{MAX_FRAME_LENGTH, frame_label, frame_length};
pub use self::handshake::{AccessControl, ServerConfig, Session};
pub use self::method::{Method, MethodId};
pub use self::properties::Properties;
