//! An AMQP 0-9-1 client that runs on a `Host`.
//!
//! ```text
//! let connection = Connection::open(&host, address, ClientConfig::default(), timeout, cause).await?;
//! let mut channel = connection.open_channel(cause).await?;
//! channel.call(cause, request::declare_queue("mail", true, FieldTable::default())).await?;
//! channel.call(cause, request::consume("mail", false, FieldTable::default())).await?;
//! while let (Event::Delivery(delivery), cause) = channel.next().await? {
//!     channel.send(cause, request::ack(delivery.delivery_tag));
//! }
//! ```
//!
//! The client neither reconnects nor retries, and a call waits as long as the connection lasts.

mod channel;
mod connection;
mod error;
mod event;
mod framing;
pub mod request;
mod state;

pub use amqp::v091::{
    AMQPValue, ClientConfig, CloseReply, Command, Content, Disconnect, FieldTable, Method, Properties, ShortString,
};

pub use self::channel::{Channel, Sender};
pub use self::connection::Connection;
pub use self::error::{Error, ErrorKind};
pub use self::event::{Delivery, Event};
pub use self::framing::framing;
